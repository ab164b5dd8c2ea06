/**
 * Groups audit rows by action: its first row and the rows that complete it. An action appears on
 * the page of its newest matching row.
 */
import type { Db } from '../../base/db/db.ts'
import type { AuditEntry } from './audit-log.ts'
import type { Stored } from './chain.ts'
import { withTodaysFields } from './former-names.ts'
import {
  type AuditFilter,
  byIds,
  endsOf,
  type IdRange,
  matching,
  searchPart,
  spanOf,
} from './search.ts'

/** `head`: the first row of the action, or the oldest that retention has left. */
export type StoredAction = { head: Stored; ends: Stored[] }
export type ActionsPage = {
  actions: StoredAction[]
  /** The `before` for the next page; undefined = no more rows. */
  next: number | undefined
  /** The search reached its limit of rows; older ones were not searched yet. */
  isIncomplete: boolean
}

/** Rows searched per query and per step. */
const MAX_SEARCHED_ROWS = 20_000
const ROWS_PER_STEP = 5000
/** Rows per step of an export, which must not block the event loop for long. */
const EXPORT_STEP = 1000

export const actionsOf = (
  db: Db,
  wanted: AuditFilter,
  { limit, before }: { limit: number; before?: number | undefined },
): ActionsPage => {
  const span = spanOf(db, wanted)
  let below = Math.min(span.below, before ?? Number.MAX_SAFE_INTEGER)
  const actions: StoredAction[] = []
  for (let seen = 0; seen < MAX_SEARCHED_ROWS; seen += ROWS_PER_STEP) {
    const part = searchPart(
      db,
      wanted,
      { ...span, below },
      {
        direction: 'newest',
        size: ROWS_PER_STEP,
        // Most actions have two rows.
        most: limit * 2,
      },
    )
    for (const { row, action } of grouped(db, wanted, part.rows)) {
      if (actions.length === limit) return { actions, next: row.id + 1, isIncomplete: false }
      actions.push(action)
    }
    if (part.edge === undefined) return { actions, next: undefined, isIncomplete: false }
    below = part.edge
    if (actions.length === limit) return { actions, next: below, isIncomplete: false }
  }
  return { actions, next: below, isIncomplete: true }
}

/** The actions of these rows, in order. Actions whose newer row also matches were shown there. */
const grouped = (
  db: Db,
  wanted: AuditFilter,
  rows: Stored[],
): { row: Stored; action: StoredAction }[] => {
  const begunBy = new Map(rows.map((row) => [row.id, headOf(row)]))
  const known = new Map(rows.map((row) => [row.id, row]))
  const missing = [...new Set(begunBy.values())].filter((id) => !known.has(id))
  for (const row of byIds(db, missing)) known.set(row.id, row)
  const ends = new Map<number, Stored[]>()
  for (const row of endsOf(db, [...new Set(begunBy.values())])) {
    const head = headOf(row)
    ends.set(head, [...(ends.get(head) ?? []), row])
  }
  const later = (row: Stored) =>
    (ends.get(begunBy.get(row.id)!) ?? []).map((end) => end.id).filter((id) => id > row.id)
  const shownLater = matching(db, wanted, rows.flatMap(later))
  return rows
    .filter((row) => !later(row).some((id) => shownLater.has(id)))
    .map((row) => {
      const id = begunBy.get(row.id)!
      const head = known.get(id) ?? row
      return { row, action: { head, ends: (ends.get(id) ?? []).filter((end) => end !== head) } }
    })
}

const headOf = (row: Stored): number => {
  const { of } = entryIn(row.entry)
  return typeof of === 'number' && of < row.id ? of : row.id
}

/** Parses an entry. Damaged ones must be shown as well, not break the page. */
export const entryIn = (text: string): AuditEntry => {
  const broken = { who: '?', from: '?', what: '?', verdict: '?' }
  try {
    const entry: unknown = JSON.parse(text)
    if (entry === null) return { ...broken, reason: text }
    const members = Object.entries(withTodaysFields(entry as Record<string, unknown>)).filter(
      ([name, value]) =>
        name === 'args'
          ? typeof value === 'object'
          : typeof value === (numericFields.has(name) ? 'number' : 'string'),
    )
    return { ...broken, ...Object.fromEntries(members) }
  } catch {
    return { ...broken, reason: text.slice(0, 200) }
  }
}

const numericFields = new Set(['of', 'approval', 'action', 'job', 'tookS'])

/** All matching rows, oldest first, in parts; a part may be empty. */
export function* partsOf(db: Db, wanted: AuditFilter): Generator<Stored[], void> {
  const span: IdRange = spanOf(db, wanted)
  for (let above: number | undefined = span.above; above !== undefined; ) {
    const { rows, edge }: { rows: Stored[]; edge: number | undefined } = searchPart(
      db,
      wanted,
      { ...span, above },
      { direction: 'oldest', size: EXPORT_STEP, most: 500 },
    )
    yield rows
    above = edge
  }
}
