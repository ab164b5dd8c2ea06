/** Guests: crashed, frozen, locked, out of disk or memory. */

import { percent } from '../../base/format.ts'
import { nameOf } from '../../base/sanitize.ts'
import { isConsoleTask } from '../../base/task-types.ts'
import type { GuestState } from '../../cluster/state/types.ts'
import { nodeFactRule } from '../fact-rules.ts'
import type { GuestEnd } from '../guest-ends.ts'
import type { ProblemKind } from '../problem-kinds.ts'
import { guestKey, guestName, realGuests, seesGuest, shareOf } from '../scene.ts'
import type { Assessment, Finding, Rule, Scene } from '../types.ts'

const titleOf = (guest: GuestState) => ({ object: guestKey(guest), name: guestName(guest) })

/** A rule about single guests; `warn` unless it says otherwise. */
const guestRule = (
  kind: ProblemKind,
  judge: (guest: GuestState, scene: Scene) => Assessment | undefined,
): Rule => ({
  kind,
  find(scene) {
    const findings: Finding[] = []
    for (const guest of scene.snapshot.guests) {
      const found = !guest.template && judge(guest, scene)
      if (found) findings.push({ severity: 'warn', ...titleOf(guest), ...found })
    }
    return findings
  },
  sees: seesGuest,
})

/** How a stopped guest ended, if no task stopped it. */
const ownEnd = (guest: GuestState, { ends }: Scene): GuestEnd | undefined => {
  const end = guest.condition === 'stopped' ? ends.get(guest.vmid) : undefined
  return end?.by === undefined ? end : undefined
}

const isCrash = ({ sign }: GuestEnd) => sign !== undefined && sign !== 'clean'

const crashed = guestRule('guest.crashed', (guest, scene) => {
  const end = ownEnd(guest, scene)
  if (!end || !isCrash(end)) return undefined
  return {
    since: end.at,
    says: end.sign === 'oom-kill' ? 'ran out of memory and crashed' : 'crashed',
    severity: end.shouldRun ? 'crit' : 'warn',
    evidence: [{ label: 'Result', value: end.sign! }],
    nextStep: 'Start it again.',
  }
})

const LOOP = 3

const crashLoop = guestRule('guest.crash-loop', (guest, { crashes }) => {
  const times = crashes.get(guest.vmid) ?? 0
  if (times < LOOP) return undefined
  return {
    says: `stops again and again: ${times} times in the last hour`,
    severity: 'crit',
    evidence: [{ label: 'Stopped by', value: 'no task of Proxmox' }],
    nextStep: 'Leave it off until you know why. Read its log on the node.',
  }
})

/** A guest that was shut down from inside leaves no task either, so Jarvis asks what was meant. */
const stopped = guestRule('guest.stopped', (guest, scene) => {
  const end = ownEnd(guest, scene)
  if (!end?.shouldRun || isCrash(end)) return undefined
  return {
    since: end.at,
    says: 'stopped by itself',
    evidence: [
      { label: 'Stopped by', value: 'no task of Proxmox' },
      ...(end.sign ? [{ label: 'Result', value: 'a clean end, as from a shutdown inside' }] : []),
    ],
    nextStep: 'Start it, or say that it is meant to be off.',
  }
})

/** QEMU freezes a machine that cannot write; it runs on once there is room. */
const ioError = guestRule('guest.io-error', ({ word }) =>
  word !== 'io-error'
    ? undefined
    : {
        says: 'is frozen, because it cannot write to its disk',
        severity: 'crit',
        evidence: [{ label: 'State', value: word }],
        nextStep: 'Make room on its storage, then resume it.',
      },
)

const PANICS = new Set(['guest-panicked', 'internal-error'])

const panicked = guestRule('guest.panicked', ({ word }) =>
  PANICS.has(word)
    ? {
        says: word === 'guest-panicked' ? 'has a kernel panic' : 'was halted by an error of QEMU',
        severity: 'crit',
        evidence: [{ label: 'State', value: word }],
        nextStep: 'Reset it.',
      }
    : undefined,
)

const haError = guestRule('guest.ha-error', ({ ha }) =>
  ha === 'error' || ha === 'fence' || ha === 'recovery'
    ? {
        says: ha === 'error' ? 'was given up by HA' : 'is being recovered by HA',
        severity: ha === 'error' ? 'crit' : 'warn',
        evidence: [{ label: 'HA state', value: ha }],
        nextStep: ha === 'error' ? 'Disable it in HA, mend it, then enable it again.' : undefined,
      }
    : undefined,
)

/** A lock without a running task is what a job leaves behind that died. */
const locked = guestRule('guest.locked', ({ vmid, lock }, { snapshot }) => {
  if (!lock) return undefined
  const isWorking = snapshot.tasks.some(
    (t) => t.outcome === 'running' && t.object === `${vmid}` && !isConsoleTask(t),
  )
  if (isWorking) return undefined
  return {
    says: `is locked (${nameOf(lock)}) although no task works on it`,
    evidence: [{ label: 'Lock', value: nameOf(lock) }],
    nextStep: 'Unlock it, if its job is dead.',
  }
})

const disk = guestRule('guest.disk', (guest, { thresholds }) => {
  const share = shareOf(guest.disk)
  const { diskWarn, diskCrit } = thresholds(guestKey(guest))
  if (guest.condition !== 'running' || share === undefined || share < diskWarn) return undefined
  return {
    says: `has a disk that is ${percent(share)} full`,
    severity: share >= diskCrit ? 'crit' : 'warn',
    evidence: [{ label: 'Disk', value: percent(share) }],
    nextStep: 'Delete files in it, or make its disk larger.',
  }
})

const memory = guestRule('guest.memory', (guest, { thresholds }) => {
  const share = shareOf(guest.memory)
  // The host sees the memory of a virtual machine as full once it was touched.
  if (guest.kind === 'qemu' || guest.condition !== 'running' || guest.lock) return undefined
  if (share === undefined || share < thresholds(guestKey(guest)).memory) return undefined
  return {
    says: 'has hardly any memory left',
    evidence: [{ label: 'Memory', value: percent(share) }],
    nextStep: 'Give it more memory, or look at what uses it.',
  }
})

/** Its configuration file was left in the folder of a node that was removed from the cluster. */
const homeless: Rule = {
  kind: 'guest.orphaned',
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
        evidence: [{ label: 'Node', value: nameOf(guest.node) }],
        nextStep: `Move its file to a node that exists: /etc/pve/nodes/${nameOf(guest.node)}/${guest.kind === 'lxc' ? 'lxc' : 'qemu-server'}/${guest.vmid}.conf`,
      }))
  },
  sees: ({ snapshot: { parts } }) => !parts.status.failure && !parts.guests.failure,
}

const stray = nodeFactRule('guest.stray', 'strayMachines', (vmids) =>
  vmids.map((vmid) => ({
    says: `runs a virtual machine that Proxmox does not know (${vmid})`,
    evidence: [{ label: 'Missing', value: `/etc/pve/qemu-server/${vmid}.conf` }],
    nextStep: `Restore its configuration from a backup, or end it: kill $(cat /run/qemu-server/${vmid}.pid)`,
    detail: String(vmid),
  })),
)

export const guestRules: readonly Rule[] = [
  crashLoop,
  crashed,
  ioError,
  panicked,
  haError,
  stopped,
  disk,
  locked,
  memory,
  homeless,
  stray,
]
