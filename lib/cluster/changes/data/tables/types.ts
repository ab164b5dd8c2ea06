/** What Jarvis notes about the tables of a database server. No value of a row leaves the machine. Times are in ms. */
import type { ServiceOwner } from '../../../inside/types.ts'

/** This stands for the columns of a group of keys in Redis. */
export const KEYS = 'keys'

/** A conversion changes many rows of a table, so this many of them show it. */
export const SAMPLED_ROWS = 8

export type DatabaseTable = {
  /** The checksum of the names and types of its columns. */
  columns: string
  /** The checksums of its first rows, without their dates and times. */
  rows: string[]
  /** The last reading that has found none of the rows from the reading before. */
  rewrittenAt?: number | undefined
  /** The last reading that has missed one of those rows, and the last that has done so against the habit of the table. */
  editedAt?: number | undefined
  oddlyEditedAt?: number | undefined
}

/** The tables of a server, by the name of their database and their own name. */
export type DatabaseTables = Record<string, Record<string, DatabaseTable>>

/** The reading at `at` was the first to find that this table is no longer as it `was`, or is new. */
export type TableChange = { table: string; at: number; was?: DatabaseTable }

export type Database = {
  tables: Record<string, DatabaseTable>
  /** The tables that have come with rows, gone, got other columns, or lost all their first rows against their habit, the earliest first. */
  changes?: TableChange[] | undefined
}

/** `since` is the time of the first reading. A server that has never let Jarvis in has neither field. */
export type ServerRecord = ServiceOwner & {
  since?: number | undefined
  databases?: Record<string, Database> | undefined
}
