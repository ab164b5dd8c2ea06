/** Backups that still run, but no longer get on. */

import { hours, minutes, seconds } from '../../../base/clock.ts'
import { keyOf } from '../../../base/keys.ts'
import { nameOf } from '../../../base/sanitize.ts'
import type { BackupStep, RunningBackup } from '../../../cluster/proxmox/backup-progress.ts'
import { findGuest, guestKey, guestName } from '../../../cluster/state/find-guest.ts'
import type { GuestState } from '../../../cluster/state/types.ts'
import type { Repair } from '../../repairs/repair.ts'
import { FACT, failure, subject } from '../define.ts'
import { about, isKnownOn } from '../fact-rules.ts'
import { type ManualFor, sh } from '../manual.ts'
import { onlineNodes, seesNode, storageKey } from '../scene.ts'
import type { Finding, ProblemRule, Scene } from '../types.ts'
import { pageLine } from '../words.ts'

const STALLED_MS = minutes(30)
/** Bytes a second that a backup which works is taken to copy at least. */
const SLOWEST = 5 * 1024 ** 2
/** The size of mount points is not known here. */
const WITH_MOUNT_POINTS_MS = hours(12)

/** While it copies, a virtual machine logs once per percent, and a container perhaps not at all. */
const patienceFor = ({ step, total = 0, hasMountPoints }: RunningBackup, guest?: GuestState) => {
  if (step !== 'copy') return STALLED_MS
  if (hasMountPoints) return WITH_MOUNT_POINTS_MS
  const unlogged = guest?.kind === 'lxc' ? (guest.disk?.used ?? 0) : total / 100
  return STALLED_MS + seconds(unlogged / SLOWEST)
}

/** A hard mount of NFS waits for its server for ever, and the writes of a VM wait for its backup. */
const WITHOUT_TARGET_MS = minutes(5)

const findLostTarget = ({ storage }: RunningBackup, node: string, scene: Scene) =>
  scene.snapshot.storages.find(
    (one) =>
      one.storage === storage &&
      one.nodes.includes(node) &&
      scene.sinceOf?.(`storage.away ${storageKey(one)}`) !== undefined,
  )?.storage

const doing: Record<Exclude<BackupStep, 'queue'>, string> = {
  prepare: 'preparing',
  freeze: 'freezing its file systems',
  thaw: 'thawing its file systems',
  snapshot: 'taking its snapshot',
  stop: 'stopping the guest',
  copy: 'copying',
  finish: 'finishing',
}

const hasEnded = ({ snapshot }: Scene, { upid }: RunningBackup): boolean =>
  snapshot.tasks.some((task) => task.upid === upid && task.outcome !== 'running')

const stalled: ProblemRule = {
  reads: 'runningBackups',
  find: (scene) =>
    onlineNodes(scene).flatMap((node) => {
      const read = scene.probes.node('runningBackups', node.name)
      return (read.isKnown ? read.value : []).flatMap((backup): Finding | [] => {
        const { upid, step, quietSince, readAt } = backup
        const guest = findGuest(scene.snapshot, backup.guest ?? 0)
        // One that waits for another backup is not the one to cancel.
        const lost = findLostTarget(backup, node.name, scene)
        const patienceMs = lost ? WITHOUT_TARGET_MS : patienceFor(backup, guest)
        if (step === 'queue' || readAt - quietSince < patienceMs) return []
        if (hasEnded(scene, backup)) return []
        const found = about(node, {
          says: lost
            ? `has stalled, because its storage ${nameOf(lost)} does not answer`
            : `has stalled while ${doing[step]}`,
          // Frozen file systems accept no writes.
          severity: step === 'freeze' || step === 'thaw' ? 'crit' : 'warn',
          since: quietSince,
          evidence: [lost ? { label: 'Step', value: doing[step] } : pageLine('Step', doing[step])],
          nextStep: 'Cancel the backup. This also skips the remaining guests of its job.',
          detail: upid,
          cause: step,
        })
        return guest
          ? { ...found, object: guestKey(guest), name: `Backup of ${guestName(guest)}` }
          : { ...found, name: `The backup job on ${found.name}` }
      })
    }),
  sees(scene, object) {
    const guest = scene.snapshot.guests.find((one) => guestKey(one) === object)
    const node = guest ? keyOf('node', guest.node) : object
    return seesNode(scene, node) && isKnownOn(scene, 'runningBackups', node)
  },
}

const cancelBackup: Repair = {
  name: 'cancel-backup',
  title: 'Cancel backup',
  phrase: [['cancel', 'the backup']],
  when: 'A backup has made no progress for 30 minutes, or for 5 while its storage does not answer.',
  tools: ['cancel_task'],
  steps: ({ detail }) => [{ tool: 'cancel_task', args: { upid: detail } }],
  needsClick: true,
  onRealNode: 'in part: progress and `cancel_task`, for a container whose tar was stopped',
}

const stopTask: ManualFor = ({ node, vmid, detail, problem: { object, cause } }) => ({
  commands: [
    ['Read its log', sh`pvenode task log ${detail}`],
    ['Cancel it', sh`pvesh delete /nodes/${node}/tasks/${detail}`],
    ...(cause === 'freeze' || cause === 'thaw'
      ? [['If the VM stays frozen, thaw it', sh`qm guest cmd ${vmid} fsfreeze-thaw`] as const]
      : []),
  ],
  tab: object === keyOf('node', node) ? 'node/tasks' : 'guest/backup',
})

export const stalledBackupProblems = subject({
  'backup.stalled': failure('Backup stalled', stalled, FACT, {
    recovery: '{name} no longer hangs',
    isSeenLate: true,
    repair: cancelBackup,
    manual: stopTask,
  }),
})
