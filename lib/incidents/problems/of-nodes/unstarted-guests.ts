/** pve-guests fails with the services of Proxmox, and nothing repeats its task `startall` after their repair. Pure. */
import { minutes, seconds } from '../../../base/clock.ts'
import { guestKey } from '../../../cluster/state/find-guest.ts'
import type { GuestState, NodeState } from '../../../cluster/state/types.ts'
import { nodeKey, realGuestsOn } from '../scene.ts'
import type { Scene } from '../types.ts'

/** Two readings of the same boot differ by less. */
const SAME_BOOT_MS = seconds(90)
/** A check-up finds the fault of a boot within this time. */
const FOUND_WITHIN_MS = minutes(15)

/** The API lacks the uptime until pvestatd runs again. */
const findBoot = ({ name, uptime }: NodeState, { now, probes }: Scene): number | undefined => {
  if (uptime) return now - seconds(uptime)
  const read = probes.node('checkup', name)
  return read.isKnown && !read.failure ? read.at - seconds(read.value.uptime) : undefined
}

/** Returns the time (ms) of the last boot, unless Proxmox has worked since then. */
const findSickBoot = (node: NodeState, scene: Scene): number | undefined => {
  const { now, boots, seenAtOf } = scene
  const [known, at] = [boots?.get(node.name), findBoot(node, scene)]
  if (!known || at === undefined) return undefined
  const sickAt = seenAtOf?.(`node.sick ${nodeKey(node)}`) ?? now
  const isUnknownToApi = at > known.at + SAME_BOOT_MS
  return isUnknownToApi || sickAt < (known.noticedAt ?? 0) + FOUND_WITHIN_MS ? at : undefined
}

/** Returns the guests that should have started at the boot of a sick node, in the order of their start. */
export const listUnstarted = (node: NodeState, scene: Scene): GuestState[] => {
  const bootAt = findSickBoot(node, scene)
  if (bootAt === undefined) return []
  const hasTried = scene.snapshot.tasks.some(
    (task) =>
      task.node === node.name && task.type === 'startall' && task.start > bootAt - SAME_BOOT_MS,
  )
  if (hasTried) return []
  const isUnstarted = (guest: GuestState): boolean => {
    const { vmid, ha, condition } = guest
    if (ha || !scene.hardwareOf?.(vmid)?.startsAtBoot) return false
    if (condition !== 'stopped' && condition !== 'unknown') return false
    const { at = 0, by, sign = 'node-restart' } = scene.ends.get(vmid) ?? {}
    const hasOtherEnd = at > bootAt && (by !== undefined || sign !== 'node-restart')
    return !hasOtherEnd && !scene.isMuted?.({ kind: 'guest.stopped', object: guestKey(guest) })
  }
  // A start that fails ends the repair, so that guest must not hold up the others again.
  const rank = ({ vmid }: GuestState): number =>
    scene.ends.get(vmid)?.failedStart
      ? Number.MAX_VALUE
      : (scene.hardwareOf!(vmid)!.startOrder ?? 0)
  return realGuestsOn(scene, node.name)
    .filter(isUnstarted)
    .sort((a, b) => rank(a) - rank(b) || a.vmid - b.vmid)
}
