export const LEVELS = ['error', 'warning', 'info'] as const
export type AppLogLevel = (typeof LEVELS)[number]

/** `isAtLeast`: more lines may be missing than were counted. */
export type Gap = { lines: number; isAtLeast: boolean }

/** One masked line, or with `gap` the sentence that stands for the lines that were left out. */
export type AppLogEntry = {
  /** By the clock of its machine, in ms since 1970. */
  at: number
  /** The name of its unit or container. A gap that concerns all parts has none. */
  part: string | undefined
  level: AppLogLevel
  text: string
  gap?: Gap | undefined
}

export type LogFilter = {
  /** The `next` of an earlier excerpt. */
  after?: string | undefined
  search?: string | undefined
  errorsOnly?: boolean | undefined
}

export type LogExcerpt = {
  /** The oldest comes first. */
  entries: readonly AppLogEntry[]
  next: string
  /** The entries follow those of `after`. Otherwise they replace what the reader has. */
  continues: boolean
  /** Sentences about the parts whose log is missing. */
  notes: readonly string[]
  /** A unit has no lines, because its machine has no journal. */
  lacksJournal: boolean
}
