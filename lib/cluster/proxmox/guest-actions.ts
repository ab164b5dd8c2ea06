/**
 * Which actions are possible in which state of a guest, for buttons, tools and the lab. Proxmox
 * checks some of this too late or not at all (starting a guest on the wrong node returns 200 and a
 * failing task).
 */

import type { GuestKind } from '../../base/conditions.ts'
import { clean } from '../../base/log.ts'

/** `other`: a QEMU status that is neither on nor off, such as prelaunch. */
export type PowerState = 'running' | 'stopped' | 'paused' | 'other' | 'unknown'

export type ActionGuest = {
  vmid: number
  kind: GuestKind
  name?: string | undefined
  /** As sent by `/cluster/resources` or `status/current`. */
  status: string
  /** `qmpstatus`: only this shows that a VM is paused; its status is "running". */
  qmp?: string | undefined
  lock?: string | undefined
  template?: boolean | undefined
  /** Undefined = unknown, treated as offline. */
  nodeOnline: boolean | undefined
}

type Rule = {
  in: PowerState[]
  kinds?: GuestKind[]
  template?: true
  /** Locks that do not prevent the action. */
  despite?: string[]
}

const on: PowerState[] = ['running', 'paused']
const any: PowerState[] = ['running', 'paused', 'stopped']

const rules = {
  // A VM suspended to disk has this lock and is resumed by start (qemu-server PVE/QemuServer.pm).
  start: { in: ['stopped'], despite: ['suspended'] },
  shutdown: { in: ['running'] },
  reboot: { in: ['running'] },
  stop: { in: [...on, 'other'] },
  reset: { in: on, kinds: ['qemu'] },
  suspend: { in: ['running'] },
  resume: { in: ['paused'] },
  snapshot: { in: any },
  deleteSnapshot: { in: any },
  rollback: { in: any },
  // A running container cannot be fully cloned (pve-container PVE/API2/LXC.pm); see `whyNot`.
  clone: { in: any, template: true },
  migrate: { in: any, template: true },
  backup: { in: any, template: true },
  // Proxmox refuses: "unable to destroy CT 101 - container is running" (measured, 500).
  destroy: { in: ['stopped'], template: true },
} satisfies Record<string, Rule>

export type GuestVerb = keyof typeof rules
export const guestVerbs = Object.keys(rules) as GuestVerb[]

/**
 * The reliable state: guests on an offline node are unknown, although Proxmox reports "running" for
 * another 290 s (measured).
 */
export const stateOf = ({
  status,
  qmp,
  nodeOnline,
}: Pick<ActionGuest, 'status' | 'qmp' | 'nodeOnline'>): PowerState => {
  if (!nodeOnline || status === 'unknown') return 'unknown'
  const word = status === 'running' && qmp ? qmp : status
  return word === 'running' || word === 'stopped' || word === 'paused' ? word : 'other'
}

/** Why the action is not possible now, as a sentence; undefined if it is. */
export const whyNot = (verb: GuestVerb, guest: ActionGuest): string | undefined => {
  const rule: Rule = rules[verb]
  const who = guest.name ? clean(guest.name) : `Guest ${guest.vmid}`
  const state = stateOf(guest)
  if (guest.nodeOnline === false) return `The node of ${who} is offline.`
  if (state === 'unknown') return `The state of ${who} is unknown.`
  if (rule.kinds && !rule.kinds.includes(guest.kind))
    return `${who} is a container; this works only for virtual machines.`
  if (guest.template && !rule.template) return `${who} is a template.`
  if (guest.lock && !rule.despite?.includes(guest.lock))
    return `${who} is locked (${clean(guest.lock)}).`
  if (verb === 'clone' && guest.kind === 'lxc' && state !== 'stopped')
    return `${who} is ${state}; a container must be stopped to be cloned.`
  if (!rule.in.includes(state))
    return `${who} is ${state === 'other' ? clean(guest.qmp ?? guest.status) : state}.`
  return undefined
}

export const can = (verb: GuestVerb, guest: ActionGuest): boolean =>
  whyNot(verb, guest) === undefined
