/** The entries of the memory, and the part of the memory that its tools use. */

export type MemoryTier =
  | 'preference'
  | 'fact'
  | 'outcome'
  | 'conversation'
  | 'summary'
  | 'observation'
  | 'untrusted'
  | 'dismissal'

/** Tiers that can be requested. Jarvis creates entries in the others itself. */
export const rememberable = ['preference', 'fact', 'outcome', 'observation'] as const

export type Rememberable = (typeof rememberable)[number]

/** Who changes the memory. */
export type Editor = { name: string; kind: 'person' | 'machine' }

/** All times in milliseconds since 1970. */
export type MemoryEntry = {
  id: number
  tier: MemoryTier
  text: string
  /** The subject, such as `guest/303` or `node/pve`. */
  about?: string | undefined
  /**
   * The property of the subject, such as `ip`. A newer entry with the same subject and key replaces
   * this one.
   */
  key?: string | undefined
  /** Who or what it comes from. */
  source: string
  /** 0 to 1. */
  confidence: number
  /** Contains text written by others; reading it taints the reader. */
  tainted: boolean
  madeAt: number
  madeBy: string
  edited?: { at: number; by: string } | undefined
  /** When it was last confirmed. */
  checkedAt: number
  /** False if its tier needs regular confirmation and the last one is too old. */
  verified: boolean
  /** When it was last recalled. */
  usedAt?: number | undefined
  uses: number
  pinned?: { at: number; by: string } | undefined
  /** Undefined if it never expires. */
  expiresAt?: number | undefined
  forgotten?: { at: number; by: string } | undefined
  /** The newer entry that replaced it. */
  replaced?: { at: number; by: number } | undefined
}

export type NewEntry = {
  tier: Rememberable
  text: string
  about?: string | undefined
  key?: string | undefined
  source: string
  confidence: number
  /** Whether the requesting context is tainted. */
  tainted: boolean
}

/** `known`: an entry with the same text existed and is now confirmed. */
export type Remembered = {
  entry: MemoryEntry
  was: 'new' | 'known'
  replaced?: MemoryEntry | undefined
}

export type MemoryOfTools = {
  /**
   * Stores an entry, or an untrusted observation if the context is tainted. Throws `invalid` with
   * all errors, `conflict` if the tier is full or a person has pinned the old entry.
   */
  remember(entry: NewEntry, who: Editor): Remembered
  /** Hides the entry and the summaries that repeat it, and deletes them after 10 minutes. */
  forget(id: number, who: Editor): MemoryEntry
  /** Throws `not-found` for unknown, deleted or expired entries. */
  find(id: number): MemoryEntry
  /** Best match first. Does not count as a use. `all`: also entries that a model may have invented. */
  search(question: string, limit: number, which?: 'all'): MemoryEntry[]
}
