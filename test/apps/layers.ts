/** Installs and sets up guests, and keeps the outcome by the hash of their scripts. */
import { execFile } from 'node:child_process'
import { existsSync, mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { prepareSystem, RELEASE } from '../../lab/containers/system.ts'
import { silentLog } from '../../lib/base/log.ts'
import { CACHE } from '../support/containers.ts'
import { type GuestFile, hash } from './guest-files.ts'
import { openBed } from './open-bed.ts'
import type { BedGuest } from './plan.ts'

const LAYERS = '/var/cache/jarvis/apps'
const OWN_PROCESSES = '--pdeathsig KILL unshare --mount-proc --pid --fork --kill-child'.split(' ')

const making = new Map<string, Promise<void>>()

const makeOnce = async (name: string, make: (folder: string) => Promise<void>): Promise<string> => {
  const folder = join(LAYERS, name)
  if (!existsSync(folder) && !making.has(name)) {
    console.error(`Making ${folder}`)
    mkdirSync(LAYERS, { recursive: true })
    making.set(name, make(folder))
  }
  await making.get(name)
  return folder
}

const makeLayer = async (
  bundle: string,
  folder: string,
  below: string,
  commands: string,
): Promise<void> => {
  const script = join(bundle, 'scripts/layer.sh')
  const args = [...OWN_PROCESSES, 'flock', `${folder}.lock`, 'sh', script, folder, below, commands]
  const running = promisify(execFile)('setpriv', args, { maxBuffer: 2 ** 27 })
  running.child.stdin?.end()
  await running.catch(({ stdout, stderr }) => {
    throw new Error(
      `${folder} could not be installed.\n${stdout.slice(-1500)}${stderr.slice(-2500)}`,
    )
  })
}

const install = async (
  bundle: string,
  name: string,
  below: string,
  commands: string,
): Promise<string> => {
  const layer = await makeOnce(`${name}.install.${hash(below, commands)}`, (folder) =>
    makeLayer(bundle, folder, below, commands),
  )
  return `${layer}:${below}`
}

const installBase = async (bundle: string): Promise<string> => {
  const system = await makeOnce(RELEASE, async (folder) =>
    makeLayer(bundle, folder, await prepareSystem(CACHE, silentLog), ''),
  )
  return install(bundle, 'base', system, readFileSync(join(bundle, 'scripts/base.sh'), 'utf8'))
}

/**
 * A set-up may write into the guests that it needs, as into a database. So the files of all guests that are
 * connected by their needs are kept together. `wanted` has each guest after those that it needs.
 */
export const prepareGuests = async (
  bundle: string,
  wanted: GuestFile[],
  hosts: string,
): Promise<BedGuest[]> => {
  const base = await installBase(bundle)
  let groups: BedGuest[][] = []
  for (const guest of wanted) {
    const layers = await install(bundle, guest.name, base, guest.install)
    const needed = groups.filter((group) => group.some(({ name }) => guest.needs.includes(name)))
    const guests: BedGuest[] = [...needed.flat(), { ...guest, layers }]
    const key = hash(...guests.flatMap((one) => [one.layers, one.setup]))
    const folder = await makeOnce(`${guest.name}.setup.${key}`, async (saveTo) => {
      const { right, why } = await openBed(bundle, { job: { is: 'setup', saveTo }, guests, hosts })
        .result
      if (!right) throw new Error(`${guest.name} could not be set up. ${why.join(' ')}`)
    })
    groups = groups.filter((group) => !needed.includes(group))
    groups.push(guests.map((one) => ({ ...one, files: join(folder, one.name) })))
  }
  return groups.flat()
}
