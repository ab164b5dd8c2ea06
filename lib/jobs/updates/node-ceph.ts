/** What the API of Proxmox does not offer of Ceph: `ok-to-stop` for several daemons, and flags of single OSDs. */
import { seconds } from '../../base/clock.ts'
import { AppError } from '../../base/errors.ts'
import { harmless } from '../../base/sanitize.ts'
import { guestScript, nodeMachine, runOn } from '../../cluster/machine.ts'
import { nameDaemons, whyCephNeeds } from '../../cluster/proxmox/ceph/daemons.ts'
import { flag, text } from '../../cluster/proxmox/decode.ts'
import { listOf, needed } from '../../cluster/proxmox/decode-strictly.ts'
import type { JobSite } from '../steps/types.ts'

type Site = Pick<JobSite, 'proxmox' | 'ssh'>

/**
 * Without its monitors, the client waits for five minutes. The lock keeps a cancelled job from clearing
 * a flag before it is set.
 */
const CEPH = guestScript('ceph', 'exec timeout -k 2 20 flock /run/jarvis-ceph.lock ceph "$@"')
const TIMED_OUT = 124
/** EBUSY, and EAGAIN while the state of a placement group is unknown. */
const NOT_NOW = [16, 11]

/** Throws unless the command ends with 0, or with one of `codes`. */
const runCeph = async ({ ssh }: Site, node: string, args: string[], codes: number[] = []) => {
  const command = harmless(`ceph ${args.join(' ')}`, 200)
  if (!ssh)
    throw new AppError('conflict', `Jarvis needs SSH to run "${command}" on ${node}.`, {
      next: 'See /settings/ssh.',
      details: { rule: 'state' },
    })
  const call = { script: CEPH, args, timeoutMs: seconds(30) }
  const { code, stdout, stderr } = await runOn(ssh, nodeMachine(node), call)
  if (code === null || code === TIMED_OUT)
    throw new AppError('timeout', `Ceph does not answer "${command}" on ${node}.`)
  if (code === 0 || codes.includes(code)) return { code, stdout }
  const cause = harmless(stderr.trim().split('\n').at(-1) ?? '', 200)
  throw new AppError('failed', `"${command}" failed on ${node}: ${cause}`)
}

/** Continues a sentence. Throws if Ceph cannot be asked. */
export const whyCephObjects = (site: Site, node: string): Promise<string | undefined> =>
  whyCephNeeds(site.proxmox, node, async (service, ids) => {
    const { code } = await runCeph(site, node, [service, 'ok-to-stop', ...ids], NOT_NOW)
    return code === 0
  })

export type Osd = { id: string; isUp: boolean; hasNoout: boolean }

export const readOsds = async (site: Site, node: string): Promise<Osd[]> => {
  const { stdout } = await runCeph(site, node, ['osd', 'info', '--format', 'json'])
  return listOf(JSON.parse(stdout)).map(({ osd, up, state }) => ({
    id: needed(text(osd), 'OSD'),
    isUp: flag(up),
    hasNoout: needed(Array.isArray(state) ? state : undefined, 'state').includes('noout'),
  }))
}

/** A flag of single OSDs leaves those of their host and of the cluster alone. */
export const setNoout = async (site: Site, node: string, ids: string[]): Promise<void> => {
  await runCeph(site, node, ['osd', 'set-group', 'noout', ...ids])
}

/** Any node with Ceph can clear it, so it also ends for a node that has not come back. */
export const clearNoout = async (site: Site, node: string, ids: string[]): Promise<void> => {
  const { nodes } = await site.proxmox.cluster.status()
  const others = nodes.filter(({ name, online }) => online && name !== node).map(({ name }) => name)
  const isOnline = nodes.some(({ name, online }) => online && name === node)
  let failure: unknown
  for (const host of isOnline || others.length === 0 ? [node, ...others] : others)
    try {
      await runCeph(site, host, ['osd', 'unset-group', 'noout', ...ids])
      return
    } catch (thrown) {
      failure ??= thrown
    }
  throw failure
}

export const describeNoout = (ids: string[]): string =>
  `The flag noout may still be set on ${nameDaemons('osd', ids)}. Clear it with "ceph osd unset-group noout ${ids.join(' ')}".`
