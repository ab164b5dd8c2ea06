/** apt in the simulated guests and nodes, as the scripts of lib/updates/ show it. */
import { hasAilment, setAilment } from '../world/ailments.ts'
import { insideOf } from '../world/insides.ts'
import { kernelOf } from '../world/kernels.ts'
import { type Answer, lines, type Place } from '../world/place.ts'
import type { World } from '../world/world.ts'

type LabPackage = { name: string; from?: string; to?: string }

const OUTDATED = ['openssl', 'libssl3t64', 'curl']
const upgrade = (name: string): LabPackage => ({ name, from: '1.0', to: '1.1' })

const CONTAINER_TOOL = { name: 'pve-container', from: '6.1.10', to: '6.1.11' }
const WITH_KERNEL = [
  { name: 'openssl', from: '3.5.1-1', to: '3.5.4-1' },
  { name: 'proxmox-kernel-6.17.4-2-pve-signed', to: '6.17.4-2' },
  CONTAINER_TOOL,
]

/** The number of a guest decides how many of its packages are outdated. */
export const waitingIn = ({ guest, node }: Place): LabPackage[] => {
  if (!guest)
    return hasAilment(node, 'updates-waiting') ? WITH_KERNEL : (node.waiting ?? [CONTAINER_TOOL])
  const { isUpdated, isUpdateBad } = guest.data ?? {}
  const names = OUTDATED.slice(0, guest.vmid % (OUTDATED.length + 1))
  const service = insideOf(guest).units[0]!.name.replace('.service', '').toLowerCase()
  return isUpdated ? [] : [...names, ...(isUpdateBad ? [service] : [])].map(upgrade)
}

const planOf = (place: Place): string[] =>
  waitingIn(place).map(({ name, from, to }) =>
    to
      ? `Inst ${name} ${from ? `[${from}] ` : ''}(${to} Debian:13.2/stable [amd64])`
      : `Remv ${name} [${from}]`,
  )

const installAll = ({ guest, node }: Place): void => {
  if (!guest) {
    if (hasAilment(node, 'updates-waiting')) kernelOf(node).installed = '6.17.4-2-pve'
    node.waiting = []
    setAilment(node, 'updates-waiting', false)
    return
  }
  const isServiceBroken = Boolean(guest.data?.isUpdateBad || guest.data?.isServiceBroken)
  guest.data = { ...guest.data, isUpdated: true, isServiceBroken }
  if (isServiceBroken) Object.assign(insideOf(guest).units[0]!, { state: 'failed', isBroken: true })
}

type Run = { endsAt: number; code: number; log: string; plan: string[] }
const runs = new WeakMap<World, Map<string, Run>>()
const TAKES_MS = 1000

const begin = (verb: string, place: Place, world: World): Run => {
  const endsAt = world.now() + TAKES_MS
  if (place.guest?.data?.isAptLocked) {
    const log =
      'E: Could not get lock /var/lib/dpkg/lock-frontend. It is held by process 412 (apt-get)\n'
    return { endsAt, code: verb === 'install' ? 75 : 100, log, plan: [] }
  }
  const says = verb === 'install' ? 'Setting up' : 'Get:'
  const log = waitingIn(place).map(({ name, to }) => `${says} ${name} (${to})\n`)
  if (verb === 'install') installAll(place)
  return { endsAt, code: 0, log: log.join(''), plan: planOf(place) }
}

type Script = (args: string[], place: Place, world: World) => Answer

export const updateScripts: Record<string, Script> = {
  'updates-waiting': (_, place) =>
    lines(`manager ${place.guest?.data?.hasApk ? 'apk' : 'apt'}`, ...planOf(place)),
  'updates-run'([name = '', known, verb = ''], place, world) {
    const all = runs.get(world) ?? new Map<string, Run>()
    const run = all.get(name) ?? begin(verb, place, world)
    runs.set(world, all.set(name, run))
    const more = Buffer.from(run.log).subarray(Number(known)).toString('base64')
    return world.now() < run.endsAt
      ? lines('running', more)
      : lines(`exit ${run.code}`, more, ...run.plan)
  },
}
