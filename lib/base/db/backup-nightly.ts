/** One backup a day, of which the newest are kept. */
import { existsSync, mkdirSync, readdirSync, rmSync, statfsSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { hours } from '../clock.ts'
import type { Config } from '../config/config.ts'
import { AppError, messageOf } from '../errors.ts'
import { bytes } from '../format.ts'
import { backup } from './backup.ts'

/** Its name in the schedule. */
export const NIGHTLY_BACKUP = 'backup: write the nightly one'

/** The day of backups begins at 03:00. */
const DAY_BEGINS_MS = hours(3)
/** Backups must not fill the disk that Jarvis itself writes to. */
const SPARE_BYTES = 100 * 1024 ** 2
/** Other files in the folder are never deleted. */
const OWN = /^jarvis-nightly-\d{4}-\d\d-\d\d\.db(\.part(-wal|-shm)?)?$/

/** Returns the new file, or undefined if today has one. Deletes older ones only after it is complete. */
export const backUpIfDue = async (config: Config, now: number): Promise<string | undefined> => {
  const { data, timeZone } = config
  const { folder, count, withSecrets } = config.backups
  // Sweden writes dates as ISO 8601 does.
  const day = new Date(now - DAY_BEGINS_MS).toLocaleDateString('sv-SE', { timeZone })
  const name = `jarvis-nightly-${day}.db`
  const [source, file] = [join(data, 'jarvis.db'), join(folder, name)]
  if (existsSync(file)) return undefined
  demandRoom(folder, statSync(source).size + SPARE_BYTES)
  await backup(source, file, { withSecrets, config })
  const others = readdirSync(folder).filter((other) => OWN.test(other) && other !== name)
  const complete = others.filter((other) => other.endsWith('.db')).sort()
  const kept = complete.reverse().slice(0, count - 1)
  for (const other of others) if (!kept.includes(other)) rmSync(join(folder, other))
  return file
}

const demandRoom = (folder: string, needed: number): void => {
  try {
    // Not its parents: they are missing when a share is not mounted.
    if (!existsSync(folder)) mkdirSync(folder, { mode: 0o700 })
  } catch (cause) {
    throw new AppError('failed', `The folder cannot be made: ${messageOf(cause)}.`, { cause })
  }
  const { bavail, bsize } = statfsSync(folder)
  if (bavail * bsize < needed)
    throw new AppError('failed', `The disk of ${folder} has less than ${bytes(needed)} free.`)
}
