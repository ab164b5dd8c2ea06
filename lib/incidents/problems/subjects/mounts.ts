/** File systems of a node that are not mounted, or that their users do not see yet. */

import { minutes, seconds } from '../../../base/clock.ts'
import { list } from '../../../base/format.ts'
import { parseKey } from '../../../base/keys.ts'
import { harmless, nameOf } from '../../../base/sanitize.ts'
import type { FolderKeeper } from '../../../cluster/probes/commands/bare-folders.ts'
import { mountPathOf } from '../../../cluster/probes/commands/failed-units.ts'
import { type FstabMount, isMissing } from '../../../cluster/probes/commands/fstab-mounts.ts'
import { isStartTask } from '../../../cluster/proxmox/tasks/task-types.ts'
import { guestName } from '../../../cluster/state/find-guest.ts'
import type { MachineState } from '../../../cluster/state/machines.ts'
import type { NodeState } from '../../../cluster/state/types.ts'
import { guestOf } from '../../diagnosis/evidence/failing-checks.ts'
import { isOpen } from '../../diagnosis/scene.ts'
import { mountAgain, mountByHand, nameKeeper, revertAndMount } from '../../repairs/mount.ts'
import { listGuestsOn, listStoragesOn, needsMount } from '../causes/mounts.ts'
import { FACT, failure, subject } from '../define.ts'
import { about, isKnownOn } from '../fact-rules.ts'
import { nodeKey, onlineNodes, seesNode } from '../scene.ts'
import type { Finding, ProblemRule, Scene } from '../types.ts'
import { essentialLine, pageLine, reasonLine } from '../words.ts'
import { unwantedEnd } from './guests-down.ts'

/** A `bare` one is mounted, but something that has started without it does not see it. */
type Cause = 'failed' | 'bare' | FstabMount['state']

/** systemd calls a mount failed only if it has tried it, and not after `umount` or without its disk. */
const listMissing = (node: string, { probes }: Scene): Map<string, Cause> => {
  const missing = new Map<string, Cause>()
  const [mounts, units] = [probes.node('fstabMounts', node), probes.node('failedUnits', node)]
  for (const mount of mounts.isKnown ? mounts.value : [])
    if (isMissing(mount)) missing.set(mount.path, mount.state)
    else if (mount.keepers) missing.set(mount.path, 'bare')
  for (const path of units.isKnown ? units.value.map(mountPathOf) : [])
    if (path) missing.set(path, 'failed')
  return missing
}

const findMount = (path: string, node: string, { probes }: Scene): FstabMount | undefined => {
  const mounts = probes.node('fstabMounts', node)
  return mounts.isKnown ? mounts.value.find((one) => one.path === path) : undefined
}

const listKeepers = (path: string, node: string, scene: Scene): FolderKeeper[] =>
  findMount(path, node, scene)?.keepers ?? []

const isApplication = ({ kind }: FolderKeeper): boolean => kind !== 'guest'

/** It only continues an incident, because a namespace may also hide a disk on purpose. */
const judgeBare = (path: string, node: NodeState, scene: Scene): Finding | [] => {
  if (!isOpen(scene, 'mount.failed', nodeKey(node), path)) return []
  const all = listKeepers(path, node.name, scene)
  const keepers = all.filter(isApplication)
  const guests = listGuestsOn(path, node.name, scene).filter(
    ({ vmid, condition }) =>
      condition === 'running' &&
      all.some(({ kind, name }) => kind === 'guest' && name === String(vmid)),
  )
  const names = [...guests.map(guestName), ...keepers.map(nameKeeper)]
  if (names.length === 0) return []
  return about(node, {
    says: `has mounted ${harmless(path)}, but ${list(names)} ${names.length > 1 ? 'do' : 'does'} not see it yet`,
    severity: 'crit',
    evidence: [pageLine('Mount point', harmless(path))],
    nextStep: `Restart ${list(names)}. What has started without the disk sees it only after a restart.`,
    detail: path,
    cause: 'bare',
    guests: guests.map(({ vmid }) => vmid),
    keepers,
    mayRepair: false,
  })
}

const judgeMount = (path: string, cause: Cause, node: NodeState, scene: Scene): Finding | [] => {
  if (cause === 'bare') return judgeBare(path, node, scene)
  const keepers = listKeepers(path, node.name, scene).filter(isApplication)
  const storages = listStoragesOn(path, node.name, scene)
  const all = listGuestsOn(path, node.name, scene)
  const waiting = all.filter((guest) => {
    const { shouldRun, failedStart } = unwantedEnd(guest, scene) ?? {}
    return shouldRun && failedStart
  })
  const guests = all.filter((guest) => guest.condition === 'running' || waiting.includes(guest))
  const users = [
    ...guests.map(guestName),
    ...keepers.map(nameKeeper),
    ...storages.map(({ storage }) => `the storage ${nameOf(storage)}`),
  ]
  const isKnown = cause === 'failed' || isOpen(scene, 'mount.failed', nodeKey(node), path)
  if (!isKnown && (users.length === 0 || node.isGoingDown)) return []

  const evidence = [pageLine('Mount point', harmless(path))]
  if (cause === 'absent') evidence.push(reasonLine('its disk is not connected'))
  if (waiting.length > 0)
    evidence.push(
      essentialLine('Waiting', `${list(waiting.map(guestName))} cannot start without it`),
    )
  if (storages.some(({ condition }) => condition === 'available'))
    evidence.push(essentialLine('Risk', 'New backups and files land on the root disk meanwhile'))
  const usedBy = `, which ${list(users)} ${users.length > 1 ? 'use' : 'uses'}`
  const isLeftOff = waiting.some(({ vmid }) => scene.restartPolicy?.(vmid) === 'no')
  return about(node, {
    says: `has not mounted ${harmless(path)}${users.length > 0 ? usedBy : ''}`,
    severity: users.length > 0 ? 'crit' : 'warn',
    evidence,
    nextStep: 'Check that its disk or its server is there, then mount it again.',
    detail: path,
    cause,
    guests: guests.map(({ vmid }) => vmid),
    waitingGuests: waiting.map(({ vmid }) => vmid),
    keepers,
    // Somebody may have unmounted it to check or to change the disk.
    mayRepair: cause === 'failed' && !isLeftOff ? undefined : false,
  })
}

/** A service that is still down this long after the start of its guest gets an incident of its own. */
const STARTS_MS = minutes(3)

/** The list of the cluster shows the old state and uptime for some seconds after a start, so the tasks count too. */
const findLastStart = ({ vmid, uptime }: MachineState, { snapshot, now }: Scene): number => {
  const ends = snapshot.tasks
    .filter(({ object, outcome }) => object === String(vmid) && outcome !== 'failed')
    .filter((task) => isStartTask(task) || task.type === 'vzreboot')
    .map(({ end = now }) => end)
  return Math.max(uptime ? now - seconds(uptime) : 0, ...ends)
}

const awaitsService = (path: string, node: string, scene: Scene): boolean =>
  (scene.checks ?? []).some((state) => {
    const { isPaused, check, last } = state
    const guest = guestOf(state, scene)
    if (!guest?.vmid || guest.node !== node || isPaused || check.type === 'push') return false
    if (!needsMount(guest.vmid, path, node, scene)) return false
    const startedAt = findLastStart(guest, scene)
    const hasAnswered = last?.code === 'ok' && last.at > startedAt
    return !hasAnswered && scene.now - startedAt < STARTS_MS
  })

const failed: ProblemRule = {
  reads: 'failedUnits',
  find: (scene) =>
    onlineNodes(scene).flatMap((node) =>
      [...listMissing(node.name, scene)].flatMap(([path, cause]) =>
        judgeMount(path, cause, node, scene),
      ),
    ),
  sees: (scene, object) =>
    seesNode(scene, object) &&
    isKnownOn(scene, 'failedUnits', object) &&
    isKnownOn(scene, 'fstabMounts', object),
  seesPart(scene, object, path) {
    const node = parseKey(object).ref
    if (scene.probes.node('fstabMounts', node).failure) return false
    const { state } = findMount(path, node, scene) ?? {}
    // The option noauto retires a disk only if nothing uses it any more.
    const users = [...listGuestsOn(path, node, scene), ...listStoragesOn(path, node, scene)]
    if (state === 'off' && users.length > 0) return false
    return state !== 'unknown' && state !== 'idle' && !awaitsService(path, node, scene)
  },
}

export const mountProblems = subject({
  'mount.failed': failure('Mount failed', failed, FACT, {
    recovery: (detail) => `${detail} is no longer missing on {name}`,
    repair: mountAgain,
    sequence: [mountAgain, revertAndMount],
    manual: mountByHand,
  }),
})
