/** Installs and removes the systemd service. Each step can be repeated. */
import { existsSync, mkdirSync, readFileSync, realpathSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { AppError, messageOf, toAppError } from '../../lib/base/errors.ts'
import type { Io } from '../io.ts'
import { outputOfService, startAndCheck } from './health.ts'
import {
  COMMAND,
  CURRENT,
  DATA,
  PREVIOUS,
  replaceFile,
  run,
  SETTINGS,
  UNIT_FOLDER,
  UNITS,
  USER,
  VERSIONS,
} from './layout.ts'
import { activate, copyProgram, removeUnused, versionIn } from './versions.ts'

/** A unit that was installed by hand keeps its configuration in the data folder. */
export const configFile = (): string =>
  [DATA, SETTINGS].map((folder) => join(folder, 'jarvis.yaml')).find(existsSync) ??
  join(SETTINGS, 'jarvis.yaml')

/** The command `jarvis`. Root becomes the user of the service, so that no file of root is left in the data. */
const commandScript = (node: string): string => `#!/bin/sh
# Written by \`jarvis service install\`.
node='${node.replaceAll("'", `'\\''`)}'
export JARVIS_DATA="\${JARVIS_DATA:-${DATA}}" JARVIS_CONFIG="\${JARVIS_CONFIG:-${configFile()}}"
[ -e "$JARVIS_CONFIG" ] || export JARVIS_SETUP=1
case "$(id -u) $*" in
  '0 update --finish') exec "$node" ${PREVIOUS}/jarvis "$@" ;;
  '0 update'* | '0 service'*) ;;
  0*) HOME=${DATA} exec setpriv --reuid=${USER} --regid=${USER} --init-groups "$node" ${CURRENT}/jarvis "$@" ;;
esac
exec "$node" ${CURRENT}/jarvis "$@"
`

const hasUser = (): boolean => {
  try {
    return run('id', '-u', USER) !== ''
  } catch {
    return false
  }
}

const requireUsableNode = (): string => {
  const node = realpathSync(process.execPath)
  if (!/^\/(root|home)\//.test(node)) return node
  throw new AppError(
    'conflict',
    `Node is in a home folder (${node}), which the service cannot read.`,
    {
      next: 'Install Node 20 or newer for the whole system, for example with: apt-get install nodejs',
    },
  )
}

/** A unit that none of the `programs` has brought may hold settings and secrets of its owner. */
export const requireNoOwnUnit = (unitFolder: string, programs: string[]): void => {
  const read = (path: string): string | undefined =>
    existsSync(path) ? readFileSync(path, 'utf8') : undefined
  for (const unit of UNITS) {
    const path = join(unitFolder, unit)
    const text = read(path)
    if (text && !programs.some((program) => read(join(program, 'docs/deploy', unit)) === text))
      throw new AppError(
        'conflict',
        `${path} differs from the unit of Jarvis. Nothing was changed.`,
        {
          next: `Copy the lines that you have added into: systemctl edit ${unit}. Then move the file away, and try again.`,
        },
      )
  }
}

const OTHER_PORT =
  'Free the port, or add Environment=JARVIS_PORT=4001 below [Service] with systemctl edit jarvis'

/** Returns the lines with the address and the welcome link, if the service was started. */
export const installService = async (
  io: Io,
  { start }: { start: boolean },
): Promise<string | undefined> => {
  const node = requireUsableNode()
  if (!existsSync(join(io.root, 'dist/jarvis.js')))
    throw new AppError('conflict', 'This checkout has no bundle.', { next: 'Run: npm ci' })
  if (existsSync(CURRENT) && versionIn(CURRENT) !== io.version)
    throw new AppError('conflict', `Jarvis ${versionIn(CURRENT)} is installed as a service.`, {
      next: 'Update it with: jarvis update PACKAGE',
    })
  requireNoOwnUnit(UNIT_FOLDER, [io.root, CURRENT, PREVIOUS])
  const folder = existsSync(CURRENT) ? realpathSync(CURRENT) : await copyProgram(io.root)
  if (!hasUser())
    run(
      'useradd',
      '--system',
      '--user-group',
      '--home-dir',
      DATA,
      '--shell',
      '/usr/sbin/nologin',
      USER,
    )
  for (const own of [DATA, ...(configFile().startsWith(SETTINGS) ? [SETTINGS] : [])]) {
    mkdirSync(own, { recursive: true, mode: 0o700 })
    run('chown', '-R', `${USER}:${USER}`, own)
  }
  replaceFile(COMMAND, commandScript(node), 0o755)
  activate(folder)
  removeUnused()
  run('systemctl', 'enable', ...UNITS)
  if (!start) return undefined
  await startAndCheck(io.clock).catch((cause) => {
    throw new AppError('failed', messageOf(cause), {
      next: `The service is installed. ${toAppError(cause).code === 'port-in-use' ? OTHER_PORT : 'Fix the cause'}, then run: jarvis service install`,
    })
  })
  return /^Jarvis is ready.*(\n *(first visit:|from other devices:|Your browser) .*)*/m.exec(
    outputOfService(),
  )?.[0]
}

/** `purge`: also data, configuration and the user. */
export const removeService = ({ purge }: { purge: boolean }): void => {
  const units = UNITS.filter((unit) => existsSync(join(UNIT_FOLDER, unit)))
  if (units.length > 0) run('systemctl', 'disable', '--now', ...units)
  const own = purge ? [DATA, SETTINGS, join(UNIT_FOLDER, 'jarvis.service.d')] : []
  for (const path of [...units.map((unit) => join(UNIT_FOLDER, unit)), ...own])
    rmSync(path, { recursive: true, force: true })
  run('systemctl', 'daemon-reload')
  if (purge && hasUser()) run('userdel', USER)
  for (const path of [COMMAND, VERSIONS]) rmSync(path, { recursive: true, force: true })
}
