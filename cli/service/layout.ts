/** Where the systemd service keeps its files. The units in docs/deploy/ name the same places. */
import { spawnSync } from 'node:child_process'
import { existsSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { AppError } from '../../lib/base/errors.ts'

/** A folder for each version, and the links `current` and `previous`. */
export const VERSIONS = '/usr/local/lib/jarvis'
export const CURRENT = `${VERSIONS}/current`
export const PREVIOUS = `${VERSIONS}/previous`
export const COMMAND = '/usr/local/bin/jarvis'
export const DATA = '/var/lib/jarvis'
export const SETTINGS = '/etc/jarvis'
export const UNIT_FOLDER = '/etc/systemd/system'
export const UNITS = ['jarvis.service', 'jarvis-update.service']
export const USER = 'jarvis'

/** Returns what the program has printed. Throws `failed` with its last lines. */
export const run = (program: string, ...args: string[]): string => {
  const { status, stdout, stderr, error } = spawnSync(program, args, { encoding: 'utf8', cwd: '/' })
  if (status === 0) return stdout.trim()
  const said = error?.message ?? `${stderr || stdout}`.trim().split('\n').slice(-4).join(' ')
  throw new AppError('failed', said || `${program} ${args[0] ?? ''} has failed.`)
}

/** Throws unless root runs this on a machine with systemd. */
export const requireRootOnSystemd = (command: string): void => {
  if (!existsSync('/run/systemd/system'))
    throw new AppError('conflict', 'This machine does not run systemd.', {
      next: 'docs/install.md in the folder of the program has the other ways to install and update Jarvis.',
    })
  if (process.getuid?.() !== 0)
    throw new AppError('forbidden', 'Only root can do this.', {
      next: `Run: sudo jarvis ${command}`,
    })
}

/** Like `link`, it leaves either the old or the new state behind, whenever it is interrupted. */
export const replaceFile = (path: string, text: string, mode = 0o644): void => {
  rmSync(`${path}.new`, { force: true })
  const mask = process.umask(0)
  try {
    writeFileSync(`${path}.new`, text, { mode, flush: true })
  } finally {
    process.umask(mask)
  }
  renameSync(`${path}.new`, path)
}

export const link = (path: string, target: string): void => {
  rmSync(`${path}.new`, { force: true })
  symlinkSync(target, `${path}.new`)
  renameSync(`${path}.new`, path)
}
