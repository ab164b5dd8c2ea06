/** Tells from two readings of a database server which tables have been migrated. Pure. */
import { days } from '../../../base/clock.ts'
import type { Database, Reading, Table } from './types.ts'

/** An application replaces the rows of its queues and sessions as it works, and is known to do so for this long. */
const HABIT_MS = days(7)

const isRewritten = (was: Table, is: Table): boolean =>
  was.rows.length > 0 && !was.rows.some((row) => is.rows.includes(row))

/** A new table is no migration, because the former version does not look at it. */
const compareDatabase = (
  known: Database | undefined,
  present: Record<string, Table>,
  at: number,
): Database => {
  const database: Database = { ...known, tables: { ...present } }
  for (const [table, was] of Object.entries(known?.tables ?? {})) {
    const is = present[table]
    if (is?.columns !== was.columns) database.altered = { table, at }
    else if (!isRewritten(was, is)) database.tables[table] = { ...is, rewrittenAt: was.rewrittenAt }
    else {
      database.tables[table] = { ...is, rewrittenAt: at }
      if (at - (was.rewrittenAt ?? -Infinity) > HABIT_MS) database.rewritten = { table, at }
    }
  }
  return database
}

/** Returns the databases as the reading at `at` (ms) has found them. One that is gone stays, without tables. */
export const addReading = (
  known: Record<string, Database>,
  reading: Reading,
  at: number,
): Record<string, Database> =>
  Object.fromEntries(
    Object.keys({ ...known, ...reading }).map((name) => [
      name,
      compareDatabase(known[name], reading[name] ?? {}, at),
    ]),
  )

/** Names a table that has been migrated after `since` (ms). The rows that a working version has written are people's work. */
export const findMigrated = (
  { altered, rewritten }: Database,
  since: number,
  hasWorked: boolean,
): string | undefined =>
  [altered, hasWorked ? undefined : rewritten].find((one) => one && one.at > since)?.table
