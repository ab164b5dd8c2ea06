/** The copies of the database from before an update hold secrets, some of which later releases encrypt. */
import { readdirSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { days } from '../clock.ts'

const KEEP_MS = days(30)
const COPY = /^(?:before-update\.db|jarvis\.db\.before-\d+)$/

/** Returns how many were deleted. */
export const deleteOldUpdateCopies = (data: string, now: number): number => {
  const old = readdirSync(data)
    .filter((name) => COPY.test(name))
    .map((name) => join(data, name))
    .filter((file) => statSync(file).mtimeMs < now - KEEP_MS)
  for (const file of old) rmSync(file)
  return old.length
}
