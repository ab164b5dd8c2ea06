/**
 * The copies of configuration files. They hold passwords, so they lie outside the database, in a folder that only
 * Jarvis can read. Jarvis keeps none until the owner has agreed.
 */
import { createHmac, randomBytes } from 'node:crypto'
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { gunzipSync, gzipSync } from 'node:zlib'
import { lazy } from '../../base/lazy.ts'
import { writePrivateFile } from '../../base/private-file.ts'

export type FileCopies = {
  isOn(): boolean
  /** Switching them off deletes all copies. */
  setOn(isOn: boolean): void
  /** Returns the id of a content from its SHA-256 in hex. The plain hash would let a password be guessed. */
  identify(sha256: string): string
  has(id: string | undefined): boolean
  /** Undefined if there is no copy, or it is damaged. */
  read(id: string | undefined): Buffer | undefined
  keep(id: string, content: Buffer): void
  /** Deletes the copies that are not in use, and were made before `at` (ms). */
  sweep(used: ReadonlySet<string>, at: number): void
}

export const createFileCopies = (data: string): FileCopies => {
  // After a downgrade, this prefix still keeps the copies out of a backup without secrets.
  const folder = join(data, 'secrets.file-copies')
  const readKey = lazy(() => {
    const path = join(data, 'secrets.file-copies.key')
    if (!existsSync(path)) writePrivateFile(path, randomBytes(32).toString('hex'))
    return readFileSync(path)
  })
  const isOn = (): boolean => existsSync(folder)
  const has = (id = ''): boolean => /^[0-9a-f]{32}$/.test(id) && existsSync(join(folder, id))
  return {
    isOn,
    has,
    setOn(isWanted) {
      if (isWanted) mkdirSync(folder, { recursive: true, mode: 0o700 })
      else rmSync(folder, { recursive: true, force: true })
    },
    identify: (sha256) => createHmac('sha256', readKey()).update(sha256).digest('hex').slice(0, 32),
    read(id) {
      try {
        return has(id) ? gunzipSync(readFileSync(join(folder, id!))) : undefined
      } catch {
        return undefined
      }
    },
    keep(id, content) {
      if (!isOn() || has(id)) return
      writeFileSync(join(folder, 'new'), gzipSync(content), { mode: 0o600, flush: true })
      renameSync(join(folder, 'new'), join(folder, id))
    },
    sweep(used, at) {
      for (const id of isOn() ? readdirSync(folder) : [])
        if (!used.has(id) && statSync(join(folder, id)).mtimeMs < at) rmSync(join(folder, id))
    },
  }
}
