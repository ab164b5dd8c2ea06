/** A file beside the database tells the next start that the database comes from a backup. */
import { existsSync, rmSync, writeFileSync } from 'node:fs'

const markOf = (database: string): string => `${database}.restored`

export const markRestored = (database: string): void =>
  writeFileSync(markOf(database), '', { mode: 0o600, flush: true })

export const isRestored = (database: string): boolean => existsSync(markOf(database))

export const forgetRestored = (database: string): void => rmSync(markOf(database), { force: true })
