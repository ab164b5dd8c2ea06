/** Guests: frozen, locked, out of disk or memory. */

import { minutes, seconds } from '../../../base/clock.ts'
import { percent } from '../../../base/format.ts'
import { parseKey } from '../../../base/keys.ts'
import { nameOf } from '../../../base/sanitize.ts'
import { defineProbe, matches } from '../../../cluster/probes/command.ts'
import { findGuest, guestKey, guestName } from '../../../cluster/state/find-guest.ts'
import { hasStaleLock } from '../../../cluster/state/locks.ts'
import type { GuestState } from '../../../cluster/state/types.ts'
import { seesGuest, shareOf } from '../../diagnosis/scene.ts'
import { revertChange, rollBackUpdate } from '../../repairs/guest.ts'
import { bootFormerKernel } from '../../repairs/node.ts'
import { buildGuestButton, type Repair, vmidOf } from '../../repairs/repair.ts'
import { advice, failure, LOAD, lasting, STATE, subject, twice } from '../define.ts'
import { nodeFactRule } from '../fact-rules.ts'
import { type ManualFor, onlineNode, type Reasoned, sh } from '../manual.ts'
import { guestRule, hasTasks, realGuests } from '../scene.ts'
import type { ProblemRule, Scene } from '../types.ts'
import { describeFill, nameDisk, pageLine } from '../words.ts'
import { MAKE_ROOM, makeRoomInPool, storageLimiting } from '../zfs.ts'
import { raiseMemory, unwantedEnd } from './guests-down.ts'
import { emptyLog } from './inside-file-systems.ts'

/**
 * Virtual machines that run on the node without a configuration there, so that Proxmox does not show them.
 * A machine that is arriving by migration looks the same for a moment. Proxmox, too, knows its machines
 * by the pid file in their arguments.
 */
export const strayMachines = defineProbe<number[]>({
  name: 'strayMachines',
  every: minutes(15),
  readsLog: false,
  program: 'ps',
  lines: /^(?:qemu-server\/\d+\.pid|[\w.~-]+)$/,
  script: `command -v ps >/dev/null || exit 3
ps -eww -o args= | grep -E '^[^ ]*(kvm|qemu-system-[^ ]+) ' | grep -oE 'qemu-server/[0-9]+[.]pid'
ls /etc/pve/qemu-server/`,
  parse(output) {
    const known = new Set(matches(output, /^(\d+)\.conf$/gm))
    return matches(output, /^qemu-server\/(\d+)/gm)
      .filter((vmid) => !known.has(vmid))
      .map(Number)
  },
})

/** QEMU freezes a machine that cannot write; it runs on once there is room. */
const ioError = guestRule(({ word }) =>
  word !== 'io-error'
    ? undefined
    : {
        says: 'is frozen, because it cannot write to its disk',
        words: { past: 'It could not write to its disk' },
        severity: 'crit',
        evidence: [pageLine('State', word)],
        nextStep: 'Check whether its storage is full or has errors, then resume it.',
      },
)

const PANICS = new Set(['guest-panicked', 'internal-error'])

const panicked = guestRule(({ word }) =>
  PANICS.has(word)
    ? {
        says: word === 'guest-panicked' ? 'has a kernel panic' : 'was halted by a QEMU error',
        words: {
          past:
            word === 'guest-panicked'
              ? 'It had a kernel panic'
              : 'It had been halted by a QEMU error',
        },
        severity: 'crit',
        evidence: [pageLine('State', word)],
        nextStep: 'Reset the VM.',
      }
    : undefined,
)

const haError = guestRule(({ ha }) =>
  ha === 'error' || ha === 'fence' || ha === 'recovery'
    ? {
        says: ha === 'error' ? 'is in HA error state' : 'is being recovered by HA',
        severity: ha === 'error' ? 'crit' : 'warn',
        evidence: [ha === 'error' ? pageLine('HA state', ha) : { label: 'HA state', value: ha }],
        nextStep:
          ha === 'error' ? 'Disable it in HA, fix the cause, then enable it again.' : undefined,
      }
    : undefined,
)

/** Jarvis removes a lock that a task of his own work has left, which takes a while on a slow node. */
const canJudgeLock = (scene: Scene, vmid: number): boolean =>
  hasTasks(scene) && !scene.isWorkedOn?.(vmid)

const locked: ProblemRule = {
  ...guestRule((guest, scene) =>
    canJudgeLock(scene, guest.vmid) &&
    guest.condition !== 'unknown' &&
    hasStaleLock(guest, scene.snapshot.tasks)
      ? {
          says: `is locked (${nameOf(guest.lock)}) although no task works on it`,
          evidence: [pageLine('Lock', nameOf(guest.lock))],
          nextStep: 'Unlock the guest if its task is no longer running.',
        }
      : undefined,
  ),
  sees: (scene, object) =>
    seesGuest(scene, object) && canJudgeLock(scene, Number(parseKey(object).ref)),
}

/** A guest that is off gives no reading. `isOver`: whether its problem ends with it all the same. */
const whileMeasured = (
  rule: ProblemRule,
  isOver: (guest: GuestState, scene: Scene) => boolean,
): ProblemRule => ({
  ...rule,
  sees(scene, object) {
    const guest = findGuest(scene.snapshot, Number(parseKey(object).ref))
    return seesGuest(scene, object) && (!guest || isOver(guest, scene))
  },
})

const disk = guestRule((guest, scene) => {
  const share = shareOf(guest.disk)
  const { diskWarn, diskCrit } = scene.thresholds(guestKey(guest))
  if (guest.condition !== 'running' || share === undefined || share < diskWarn) return undefined
  const isPool = storageLimiting(guest, scene) !== undefined
  return {
    says: `has a disk that is ${percent(share)} full`,
    severity: share >= diskCrit ? 'crit' : 'warn',
    evidence: [
      { label: 'Disk', value: percent(share), sentence: `${percent(share)} of it is used.` },
    ],
    words: { headline: describeFill(nameDisk('/'), share >= diskCrit) },
    nextStep: isPool
      ? `Its ZFS pool is short of room. ${MAKE_ROOM}`
      : 'See what takes the space and free it, or make its disk larger.',
    cause: isPool ? 'pool-full' : undefined,
  }
})

const memory = guestRule((guest, { thresholds }) => {
  const share = shareOf(guest.memory)
  // The host sees the memory of a virtual machine as full once it was touched.
  if (guest.kind === 'qemu' || guest.condition !== 'running' || guest.lock) return undefined
  if (share === undefined || share < thresholds(guestKey(guest)).memory) return undefined
  return {
    says: 'is low on memory',
    evidence: [{ label: 'Memory', value: percent(share) }],
    nextStep: 'Increase its memory, or check what uses it.',
  }
})

/** Its configuration file was left in the folder of a node that was removed from the cluster. */
const homeless: ProblemRule = {
  reads: 'poll',
  find: (scene) => {
    const { parts, nodes } = scene.snapshot
    if (parts.status.failure || nodes.length === 0) return []
    const names = new Set(nodes.map((n) => n.name))
    return realGuests(scene)
      .filter(({ node, condition }) => !names.has(node) && condition === 'unknown')
      .map((guest) => ({
        object: guestKey(guest),
        name: guestName(guest),
        says: `belongs to ${nameOf(guest.node)}, which is no longer in the cluster`,
        severity: 'warn',
        evidence: [pageLine('Node', nameOf(guest.node))],
        nextStep: `Move its file to a node that exists: /etc/pve/nodes/${nameOf(guest.node)}/${guest.kind === 'lxc' ? 'lxc' : 'qemu-server'}/${guest.vmid}.conf`,
      }))
  },
  sees: ({ snapshot: { parts } }) => !parts.status.failure && !parts.guests.failure,
}

const stray = nodeFactRule(strayMachines, (vmids) =>
  vmids.map((vmid) => ({
    says: `runs a virtual machine that Proxmox does not know (${vmid})`,
    evidence: [{ label: 'Missing', value: `/etc/pve/qemu-server/${vmid}.conf` }],
    nextStep: `Restore its configuration from a backup, or end it: kill $(cat /run/qemu-server/${vmid}.pid)`,
    detail: String(vmid),
  })),
)

export const resumeGuest: Repair = {
  name: 'resume-guest',
  title: 'Resume VM',
  phrase: [['resume', 'it']],
  when: 'A virtual machine is frozen because it could not write, and its storage has room again. Or it has gone to sleep, and it has a check or starts at boot. A paused VM waits for a click.',
  tools: ['guest_resume'],
  does: 'resume',
  steps: (problem) => [{ tool: 'guest_resume', args: { vmid: vmidOf(problem) } }],
  losesNothing: true,
  overWithinMs: minutes(1),
  needsGuest: true,
  onRealNode: 'yes',
}

const resetGuest: Repair = {
  name: 'reset-guest',
  title: 'Reset VM',
  phrase: [['reset', 'the VM']],
  when: 'A virtual machine has a kernel panic, or QEMU has halted it with an internal error.',
  tools: ['guest_reset'],
  steps: (problem) => [{ tool: 'guest_reset', args: { vmid: vmidOf(problem) } }],
  overWithinMs: minutes(1),
  onRealNode: 'yes',
}

const growDisk: Repair = {
  name: 'grow-disk',
  title: 'Resize disk',
  when: 'The disk of a container is full.',
  tools: ['guest_disk_grow'],
  // A disk never shrinks again, so its alert leads to what can be freed.
  needsClick: true,
  steps: (problem, { snapshot }) => {
    const vmid = vmidOf(problem)
    const isContainer = snapshot.guests.find((g) => g.vmid === vmid)?.kind === 'lxc'
    return isContainer && problem.cause !== 'pool-full'
      ? [{ tool: 'guest_disk_grow', args: { vmid } }]
      : undefined
  },
  onRealNode: 'yes',
}

const unlockGuest: Repair = {
  name: 'unlock-guest',
  title: 'Unlock guest',
  phrase: [['unlock', 'the guest']],
  when: 'A guest is locked, although no task or process works on it.',
  tools: ['guest_unlock'],
  steps: (problem) => [{ tool: 'guest_unlock', args: { vmid: vmidOf(problem) } }],
  overWithinMs: minutes(2),
  onRealNode: 'yes',
}

const resume: ManualFor = ({ vmid }) => ({
  commands: [
    ['Find the storage that is full or offline', 'pvesm status'],
    ['Resume it', sh`qm resume ${vmid}`],
  ],
  tab: 'guest/hardware',
})

const reset: ManualFor = ({ vmid }) => ({
  commands: [['Reset it', sh`qm reset ${vmid}`]],
  tab: 'guest/console',
})

const recoverInHa: Reasoned = ({ cli, vmid }) => {
  const id = `${cli === 'pct' ? 'ct' : 'vm'}:${vmid}`
  return {
    why: 'HA manages this guest. In its error state, it waits for a person to remove the cause.',
    commands: [
      ['See what HA tried', 'journalctl -e -u pve-ha-lrm -u pve-ha-crm'],
      ['Clear the error state; this stops the guest', sh`ha-manager set ${id} --state disabled`],
      ['Start it once the cause is gone', sh`ha-manager set ${id} --state started`],
    ],
    tab: 'dc/ha',
  }
}

const resize: ManualFor = ({ cli, vmid }) => ({
  why: 'The partition and file system of a VM must be enlarged inside it.',
  commands:
    cli === 'pct'
      ? [['Enlarge its root disk', sh`pct resize ${vmid} rootfs +4G`]]
      : [
          ['Find the disk', sh`qm config ${vmid}`],
          ['Enlarge it', sh`qm disk resize ${vmid} DISK +4G`],
        ],
  tab: 'guest/hardware',
})

const unlock: ManualFor = ({ cli, vmid }) => ({
  commands: [
    ['Check that no task works on it', 'pvenode task list --source active'],
    ['Unlock it', sh`${cli} unlock ${vmid}`],
  ],
  tab: 'guest/tasks',
})

const addMemory: ManualFor = ({ cli, vmid }) => ({
  commands: [['Set its memory, in MiB', sh`${cli} set ${vmid} --memory SIZE`]],
  tab: 'guest/hardware',
})

const adopt: Reasoned = ({ cli, vmid, node, snapshot }) => {
  const [on, folder] = [onlineNode(snapshot), cli === 'pct' ? 'lxc' : 'qemu-server']
  return {
    why: 'Only you know that the old node is off for good, and which node has the disks of the guest.',
    commands: [
      [
        'Move it to this node',
        sh`mv /etc/pve/nodes/${node}/${folder}/${vmid}.conf /etc/pve/nodes/${on}/${folder}/`,
      ],
    ],
    on,
    tab: 'dc/cluster',
  }
}

const endStray: Reasoned = ({ detail }) => ({
  why: 'Its process is the last record of its settings, and ending it cuts its power.',
  commands: [
    ['Save its settings', sh`ps -ww -o args= -p "$(cat /run/qemu-server/${detail}.pid)"`],
    ['End it', sh`kill "$(cat /run/qemu-server/${detail}.pid)"`],
  ],
  tab: 'node/jsconsole',
})

export const guestProblems = subject({
  'guest.io-error': failure('Guest frozen on an I/O error', ioError, STATE, {
    recovery: '{name} is no longer frozen',
    repair: resumeGuest,
    manual: resume,
  }),
  'guest.panicked': failure('Guest kernel panic', panicked, STATE, {
    recovery: '{name} is no longer halted',
    repair: resetGuest,
    sequence: [resetGuest, revertChange, bootFormerKernel, rollBackUpdate],
    manual: reset,
  }),
  'guest.ha-error': failure('HA error state', haError, STATE, {
    recovery: 'HA no longer reports an error for {name}',
    manual: recoverInHa,
  }),
  'guest.disk': advice(
    'Guest disk full',
    whileMeasured(disk, (guest) => guest.condition === 'running' && guest.disk !== undefined),
    lasting(minutes(2), minutes(1)),
    {
      recovery: 'The disk of {name} has room again',
      repair: growDisk,
      sequence: [emptyLog, growDisk],
      manual: (target) =>
        target.problem.cause === 'pool-full' ? makeRoomInPool() : resize(target),
    },
  ),
  'guest.locked': failure('Guest locked', locked, lasting(seconds(30)), {
    recovery: '{name} is no longer locked',
    repair: unlockGuest,
    button: (ref) => buildGuestButton('Unlock', 'unlock', ref),
    manual: unlock,
  }),
  'guest.memory': advice(
    'Guest memory full',
    whileMeasured(memory, (guest, scene) => !guest.lock && !unwantedEnd(guest, scene)),
    LOAD,
    {
      recovery: '{name} is no longer low on memory',
      repair: raiseMemory,
      manual: addMemory,
    },
  ),
  'guest.orphaned': failure('Guest without a node', homeless, lasting(minutes(5)), {
    manual: adopt,
  }),
  'guest.stray': failure('VM without a configuration', stray, twice(15), { manual: endStray }),
})
