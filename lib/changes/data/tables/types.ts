/** What Jarvis notes about the tables of a database server. No value of a row leaves the machine. Times are in ms. */
import type { Owner } from '../../../cluster/inside/types.ts'

export type Table = {
  /** The checksum of the names and types of its columns. */
  columns: string
  /** The checksums of its first rows, without their dates and times. */
  rows: string[]
  /** The last reading that has found none of the rows from the reading before. */
  rewrittenAt?: number | undefined
}

/** The tables of a server, by the name of their database and their own name. */
export type Reading = Record<string, Record<string, Table>>

/** The reading at `at` was the first to find this table changed. */
export type TableChange = { table: string; at: number }

export type Database = {
  tables: Record<string, Table>
  /** The last table that has gone or got other columns. */
  altered?: TableChange | undefined
  /** The last table that has lost all its first rows, although that is not its habit. */
  rewritten?: TableChange | undefined
}

/** `since` is the time of the first reading. A server that has never let Jarvis in has neither field. */
export type ServerRecord = Owner & {
  since?: number | undefined
  databases?: Record<string, Database> | undefined
}
