/**
 * For each file that a token or a model has changed: its text from before, empty for a new one. The
 * copies lie beside the files, so that they outlast a restored database as the files do.
 */
import { existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { writePrivateFile } from '../../../base/private-file.ts'

export type Unreviewed = {
  /** Undefined if a person has written or seen all of the file. */
  before(name: string): string | undefined
  keep(name: string, before: string): void
  clear(name: string): void
}

export const createUnreviewed = (folder: string): Unreviewed => {
  const pathOf = (name: string) => join(folder, `${name}.yaml`)
  return {
    before: (name) => (existsSync(pathOf(name)) ? readFileSync(pathOf(name), 'utf8') : undefined),
    keep(name, before) {
      mkdirSync(folder, { recursive: true, mode: 0o700 })
      writePrivateFile(pathOf(name), before)
    },
    clear: (name) => rmSync(pathOf(name), { force: true }),
  }
}
