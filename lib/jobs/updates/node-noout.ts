/**
 * Keeps Ceph from rebalancing while a node reboots, with `noout` on its OSDs, as the rolling restart of
 * Proxmox does. The step of the reboot remembers which flags are Jarvis' own. That step is never tried
 * again, which would erase them.
 */
import { minutes, seconds, sleep } from '../../base/clock.ts'
import { cephDaemonsOn, nameDaemons } from '../../cluster/proxmox/ceph/daemons.ts'
import { requireApproval } from '../steps/guard.ts'
import type { JobSite, Step } from '../steps/types.ts'
import { clearNoout, readOsds, setNoout } from './node-ceph.ts'
import { nodeRecord } from './node-record.ts'
import { awaitNode } from './node-safety.ts'

/** OSDs that are down for longer than this after the boot need a person, or a rebalancing. */
const OSDS_UP_MS = minutes(5)

/** The OSDs on which that step has set the flag, or was about to, and has not cleared it. */
export const ownNoout = (step: Pick<Step, 'savedBy'>, name: string): string[] =>
  nodeRecord.of(step, name).noout ?? []

export const beginNoout = async (site: JobSite, step: Step, node: string): Promise<void> => {
  if (!site.ssh) return
  requireApproval(step)
  // Stored before it is set: afterwards, Jarvis could not tell its flags from those of the owner.
  const ids = await nodeRecord.once(step, 'noout', async () => {
    const { nodes } = await site.proxmox.cluster.status()
    const here = nodes.length > 1 ? (await cephDaemonsOn(site.proxmox, node)).osd : []
    const osds = here.length > 0 ? await readOsds(site, node) : []
    return osds
      .filter((osd) => here.includes(osd.id) && osd.isUp && !osd.hasNoout)
      .map(({ id }) => id)
  })
  if (ids.length === 0) return
  step.signal.throwIfAborted()
  await setNoout(site, node, ids)
  step.log(`The flag noout is set on ${nameDaemons('osd', ids)}.`)
}

const awaitOsds = async (site: JobSite, step: Step, node: string, ids: string[]): Promise<void> => {
  const end = site.clock.monotonic() + OSDS_UP_MS
  for (;;) {
    const osds = await readOsds(site, node).catch(() => [])
    const down = ids.filter((id) => !osds.some((osd) => osd.id === id && osd.isUp))
    if (down.length === 0) return
    const reason = `Ceph does not report ${nameDaemons('osd', down)} as up.`
    if (site.clock.monotonic() > end) return step.log(reason)
    step.report(`waits: ${reason}`)
    await sleep(site.clock, seconds(5), step.signal)
  }
}

export const endNoout = async (site: JobSite, step: Step, node: string): Promise<void> => {
  const ids = nodeRecord.get(step, 'noout') ?? []
  if (ids.length === 0) return
  await awaitOsds(site, step, node, ids)
  await awaitNode(site, step, OSDS_UP_MS, async () => {
    step.signal.throwIfAborted()
    await clearNoout(site, node, ids)
    return undefined
  })
  nodeRecord.set(step, 'noout', [])
  step.log(`The flag noout is cleared on ${nameDaemons('osd', ids)}.`)
}
