/** Guests: frozen, locked, out of disk or memory. */

import { percent } from '../../base/format.ts'
import { parseKey } from '../../base/keys.ts'
import { nameOf } from '../../base/sanitize.ts'
import { findGuest } from '../../cluster/state/find-guest.ts'
import { hasStaleLock } from '../../cluster/state/locks.ts'
import type { GuestState } from '../../cluster/state/types.ts'
import { nodeFactRule } from '../fact-rules.ts'
import {
  guestKey,
  guestName,
  guestRule,
  hasTasks,
  realGuests,
  seesGuest,
  shareOf,
} from '../scene.ts'
import type { Rule, Scene } from '../types.ts'
import { unwantedEnd } from './guests-down.ts'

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

const locked: Rule = {
  ...guestRule('guest.locked', (guest, scene) =>
    hasTasks(scene) && guest.condition !== 'unknown' && hasStaleLock(guest, scene.snapshot.tasks)
      ? {
          says: `is locked (${nameOf(guest.lock)}) although no task works on it`,
          evidence: [{ label: 'Lock', value: nameOf(guest.lock) }],
          nextStep: 'Unlock it, if its job is dead.',
        }
      : undefined,
  ),
  sees: (scene, object) => seesGuest(scene, object) && hasTasks(scene),
}

/** A guest that is off gives no reading. `isOver`: whether its problem ends with it all the same. */
const whileMeasured = (rule: Rule, isOver: (guest: GuestState, scene: Scene) => boolean): Rule => ({
  ...rule,
  sees(scene, object) {
    const guest = findGuest(scene.snapshot, Number(parseKey(object).ref))
    return seesGuest(scene, object) && (!guest || isOver(guest, scene))
  },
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
  ioError,
  panicked,
  haError,
  whileMeasured(disk, (guest) => guest.condition === 'running' && guest.disk !== undefined),
  locked,
  whileMeasured(memory, (guest, scene) => !guest.lock && !unwantedEnd(guest, scene)),
  homeless,
  stray,
]
