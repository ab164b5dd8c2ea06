/** The newest entries of one application, which all its viewers share. */
import { randomBytes } from 'node:crypto'
import type { ServiceOwner } from '../../inside/types.ts'
import { createEntryMaker, describeGap, type EntryMaker } from './entries.ts'
import type { LogReading } from './parse.ts'
import type { AppLogEntry, LogExcerpt, LogFilter } from './types.ts'

const MOST_KEPT = 2000
/** A follower gets more, so that the flood of one part does not push out the lines of the others. */
const MOST_SENT = { first: 500, further: 1000 }

export type Tail = {
  /** The second with which the next reading begins. It is undefined before the first one. */
  since(): number | undefined
  add(parts: readonly ServiceOwner[], reading: LogReading): void
  select(filter: LogFilter): LogExcerpt
}

const countLines = (entries: readonly AppLogEntry[]): number =>
  entries.reduce((sum, { gap }) => sum + (gap?.lines ?? 1), 0)

/** A gap may hide what is searched for, so it passes every filter. */
const matches = ({ part = '', text, level, gap }: AppLogEntry, filter: LogFilter): boolean => {
  if (gap) return true
  if (filter.errorsOnly && level !== 'error') return false
  return !filter.search || `${part} ${text}`.toLowerCase().includes(filter.search.toLowerCase())
}

const explainUnread = ({ kind, name }: ServiceOwner): string =>
  kind === 'unit'
    ? `The log of ${name} cannot be read, because its machine has no journal.`
    : `Docker has sent no log of ${name}.`

export const createTail = (maskKnown: (line: string) => string): Tail => {
  /** A cursor of an earlier tail counts other entries. */
  const id = randomBytes(4).toString('hex')
  const makers = new Map<string, EntryMaker>()
  let entries: AppLogEntry[] = []
  let total = 0
  let since: number | undefined
  let unread: ServiceOwner[] = []

  const add: Tail['add'] = (parts, reading) => {
    const fresh = parts.flatMap(({ kind, name }, index) => {
      const part = reading.parts[index]
      if (!part) return []
      if (!makers.has(name)) makers.set(name, createEntryMaker(name, maskKnown))
      // Docker gives each line of the standard error the priority of an error.
      if (kind === 'container') for (const line of part.lines) line.priority = undefined
      // What lies before the first reading is the past, and no gap.
      const gap = since === undefined && !part.gap?.isAtLeast ? undefined : part.gap
      return makers.get(name)!({ ...part, gap }, reading.until * 1000)
    })
    if (reading.parts.length > 0)
      unread = parts.filter((_, index) => reading.parts[index]?.isUnread)
    entries = entries.concat(fresh.sort((a, b) => a.at - b.at)).slice(-MOST_KEPT)
    total += fresh.length
    since = reading.until
  }

  const select: Tail['select'] = (filter) => {
    const [tail, count] = filter.after?.split('-') ?? []
    const unseen = total - Number(count)
    const continues = tail === id && unseen >= 0
    const found = entries
      .slice(continues ? Math.max(0, entries.length - unseen) : 0)
      .filter((entry) => matches(entry, filter))
    const most = continues ? MOST_SENT.further : MOST_SENT.first
    const sent = found.slice(-most)
    const skipped = found.slice(0, -most)
    const isBehind = unseen > entries.length
    if (continues && (isBehind || skipped.length > 0)) {
      const isAtLeast = isBehind || skipped.some(({ gap }) => gap?.isAtLeast)
      const gap = { lines: countLines(skipped), isAtLeast }
      sent.unshift(describeGap((sent[0] ?? entries[0]!).at, undefined, gap))
    }
    const notes = unread
      .filter(({ name }) => !entries.some(({ part }) => part === name))
      .map(explainUnread)
    const lacksJournal = unread.some(({ kind }) => kind === 'unit')
    return { entries: sent, next: `${id}-${total}`, continues, notes, lacksJournal }
  }

  return { since: () => since, add, select }
}
