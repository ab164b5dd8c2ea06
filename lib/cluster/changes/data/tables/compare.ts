/** Tells from two readings of a database server which tables have been migrated. Pure. */
import { hours } from '../../../../base/clock.ts'
import {
  type Database,
  type DatabaseTable,
  type DatabaseTables,
  KEYS,
  SAMPLED_ROWS,
} from './types.ts'

/** An application replaces the rows of its queues and sessions as it works. A habit ends before the next nightly update. */
const HABIT_MS = hours(12)

/** Some applications create and drop tables as they work, so the list of changes needs an end. */
const MOST_CHANGES = 500

const hasSameRow = (was: DatabaseTable, is: DatabaseTable): boolean =>
  was.rows.some((row) => is.rows.includes(row))

/** A group of keys is sampled by its lowest checksums, so new keys push out old ones that still exist. */
const listGone = (was: DatabaseTable, is: DatabaseTable): string[] => {
  const highest = is.columns === KEYS ? is.rows[SAMPLED_ROWS - 1] : undefined
  return was.rows.filter((row) => !is.rows.includes(row) && (!highest || row < highest))
}

const isRewritten = (was: DatabaseTable, is: DatabaseTable): boolean =>
  listGone(was, is).length > 0 && !hasSameRow(was, is)

const dateEdits = (was: DatabaseTable, is: DatabaseTable, at: number): DatabaseTable => {
  const { rewrittenAt, editedAt, oddlyEditedAt } = was
  const isUnchanged = listGone(was, is).length === 0 && (!was.rows[0] || hasSameRow(was, is))
  if (isUnchanged) return { ...is, rewrittenAt, editedAt, oddlyEditedAt }
  const isOdd = at - (editedAt ?? -Infinity) > HABIT_MS
  return { ...is, rewrittenAt, editedAt: at, oddlyEditedAt: isOdd ? at : oddlyEditedAt }
}

/** A new table is a migration only with rows, which may have left another table beyond its first rows. */
const compareDatabase = (
  known: Database | undefined,
  present: Record<string, DatabaseTable>,
  at: number,
): Database => {
  const [tables, changes] = [{ ...present }, [...(known?.changes ?? [])]]
  const before = known?.tables ?? {}
  const filled = Object.keys(present).filter((one) => !before[one] && present[one]!.rows.length > 0)
  if (Object.keys(before).length > 0)
    for (const table of filled) if (present[table]!.columns !== KEYS) changes.push({ table, at })
  for (const [table, was] of Object.entries(before)) {
    const is = present[table]
    // Queues and caches come and go, so a group of keys has been migrated only if another has taken its place.
    if (!is && was.columns === KEYS && filled.length === 0) continue
    if (is?.columns !== was.columns) changes.push({ table, at, was })
    else if (!isRewritten(was, is)) tables[table] = dateEdits(was, is, at)
    else {
      // A conversion and its restore make no habit, or the second try of that update would pass.
      const isRestored = changes.some(
        (one) => one.table === table && one.was && hasSameRow(one.was, is),
      )
      tables[table] = isRestored ? is : { ...dateEdits(was, is, at), rewrittenAt: at }
      if (at - (was.rewrittenAt ?? -Infinity) > HABIT_MS) changes.push({ table, at, was })
    }
  }
  return { tables, changes: changes.slice(-MOST_CHANGES) }
}

/** Returns the databases as the reading at `at` (ms) has found them. One that is gone stays, without tables. */
export const addReading = (
  known: Record<string, Database>,
  reading: DatabaseTables,
  at: number,
): Record<string, Database> =>
  Object.fromEntries(
    Object.keys({ ...known, ...reading }).map((name) => [
      name,
      compareDatabase(known[name], reading[name] ?? {}, at),
    ]),
  )

/**
 * Names a table that has been migrated after `since` (ms), and that no restore has brought back. The rows that a working
 * version has written are people's work, unless they have left one table empty for a new one.
 */
export const findMigrated = (
  { tables, changes = [] }: Database,
  since: number,
  hasWorked: boolean,
): string | undefined => {
  const later = changes.filter(({ at }) => at > since)
  const hasNewTable = later.some(({ table, was }) => !was && tables[table])
  return later
    .filter((change) => later.find(({ table }) => table === change.table) === change)
    .find(({ table, was }) => {
      const is = tables[table]
      if (!was) return !hasWorked && is !== undefined
      if (is?.columns !== was.columns) return true
      // The rows of a group of keys are its names, which no edit changes. A single key may be named after a run.
      const isRenamed = was.columns === KEYS && was.rows.length > 1
      const isMoved = isRenamed || (hasNewTable && is.rows.length === 0)
      return isRewritten(was, is) && (!hasWorked || isMoved)
    })?.table
}

/** Names a table that has lost some of its rows after `since` (ms), which may be a conversion as well as somebody's edit. */
export const findEdited = (
  { tables }: Database,
  since: number,
  hasWorked: boolean,
): string | undefined =>
  Object.entries(tables).find(
    ([, { columns, oddlyEditedAt = 0 }]) =>
      oddlyEditedAt > since && (!hasWorked || columns === KEYS),
  )?.[0]
