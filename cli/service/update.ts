/**
 * Updates the service. `beginUpdate` only adds files. `finishUpdate` runs as jarvis-update.service and
 * records each step before it takes it, so that it can start again at any point.
 */
import { existsSync, readFileSync, realpathSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { type Clock, seconds, sleep } from '../../lib/base/clock.ts'
import { readMigrations } from '../../lib/base/db/migrate.ts'
import { AppError, messageOf } from '../../lib/base/errors.ts'
import { paths } from '../../lib/base/urls.ts'
import { passingChecks, startAndCheck } from './health.ts'
import { COMMAND, CURRENT, DATA, link, PREVIOUS, replaceFile, run, VERSIONS } from './layout.ts'
import { activate, removeUnused, unpack, versionIn } from './versions.ts'

const PENDING = join(VERSIONS, 'update.json')
const ENDED = join(VERSIONS, 'last-update.json')
export const BACKUP = join(DATA, 'before-update.db')
/** Two polls and the first periodic tasks. */
const STEADY_MS = seconds(12)

export type SelfUpdate = {
  /** Folders of versions. */
  from: string
  to: string
  /** The checks of /readyz that passed before. */
  expected: string[]
  /** `switch`: the backup is complete, and the new version may have changed the data. */
  step: 'backup' | 'switch' | 'roll back' | 'updated' | 'not updated'
  why?: string
}

const read = (file: string): SelfUpdate => JSON.parse(readFileSync(file, 'utf8'))
const schemaOf = (folder: string): number => readMigrations(join(folder, 'migrations')).length

/** Throws if the package cannot be used; the installation is then as it was. */
export const beginUpdate = async (source: string): Promise<SelfUpdate> => {
  if (existsSync(PENDING)) {
    run('systemctl', 'start', 'jarvis-update')
    throw new AppError('conflict', 'Another update has not ended yet.', {
      next: 'Follow it with: journalctl -fu jarvis-update',
    })
  }
  removeUnused()
  const from = realpathSync(CURRENT)
  const to = await unpack(source)
  if (schemaOf(to) < schemaOf(from)) {
    const message = `Jarvis ${versionIn(to)} cannot read the data of ${versionIn(from)}, which is newer.`
    removeUnused()
    throw new AppError('conflict', message, {
      next: `To go back with a backup, open ${paths.manual('install', 'go-back-to-an-older-version')} in Jarvis.`,
    })
  }
  const update: SelfUpdate = { from, to, expected: await passingChecks(), step: 'backup' }
  link(PREVIOUS, from)
  replaceFile(PENDING, JSON.stringify(update))
  run('systemctl', 'start', 'jarvis-update')
  return update
}

/** Waits for `finishUpdate`. */
export const outcomeOfUpdate = async (clock: Clock): Promise<SelfUpdate> => {
  while (existsSync(PENDING)) {
    const state = run('systemctl', 'show', 'jarvis-update', '--value', '--property=ActiveState')
    if (['failed', 'inactive'].includes(state) && existsSync(PENDING))
      throw new AppError('failed', 'The update has stopped halfway.', {
        next: 'The reason: journalctl -u jarvis-update. To go on: systemctl start jarvis-update',
      })
    await sleep(clock, 500)
  }
  return read(ENDED)
}

export const finishUpdate = async (clock: Clock, say: (line: string) => void): Promise<void> => {
  let update = read(PENDING)
  const next = (step: SelfUpdate['step'], why = update.why) => {
    update = { ...update, step, ...(why && { why }) }
    say(why ? `${step}: ${why}` : step)
    replaceFile(PENDING, JSON.stringify(update))
  }
  /** Nothing is written between the backup and the switch, so that going back loses nothing. */
  const backUp = () => {
    run('systemctl', 'stop', 'jarvis')
    rmSync(BACKUP, { force: true })
    run(COMMAND, 'backup', BACKUP, '--with-secrets')
  }
  const rollBack = () => {
    run('systemctl', 'stop', 'jarvis')
    activate(update.from)
    removeUnused()
    try {
      run(COMMAND, 'restore', BACKUP)
      return update.why
    } catch (error) {
      // Not tried again later, when it would overwrite newer data.
      return `${update.why} Its data is not restored yet, run: jarvis restore ${BACKUP} (${messageOf(error)})`
    }
  }

  try {
    if (update.step === 'backup')
      try {
        backUp()
        next('switch')
      } catch (error) {
        // Makes room for the next record if the disk is full.
        removeUnused()
        next('not updated', `The backup has failed: ${messageOf(error)}`)
      }
    if (update.step === 'switch')
      try {
        activate(update.to)
        await startAndCheck(clock, { expected: update.expected, steadyMs: STEADY_MS })
        next('updated')
      } catch (error) {
        next('roll back', messageOf(error))
      }
    if (update.step === 'roll back') next('not updated', rollBack())
  } catch (error) {
    // An update that cannot go on must not leave the cluster unwatched.
    run('systemctl', 'start', 'jarvis')
    throw error
  }
  if (update.step === 'not updated')
    await startAndCheck(clock).catch((error) =>
      next(
        'not updated',
        `${update.why} The old version does not start either. ${messageOf(error)}`,
      ),
    )
  renameSync(PENDING, ENDED)
  removeUnused()
}
