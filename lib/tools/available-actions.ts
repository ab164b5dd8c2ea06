/**
 * Lists the actions that a page can offer for a guest, with the reason where one is not possible.
 * Uses the last snapshot, which may be seconds old; the tool executor checks again with fresh data.
 */

import { duration } from '../base/format.ts'
import { keyOf } from '../base/keys.ts'
import { clean } from '../base/log.ts'
import type { Requester } from '../base/requester.ts'
import { guestRef } from '../base/sites.ts'
import { type GuestAction, guestActions } from '../base/urls.ts'
import { whyNot } from '../cluster/proxmox/guest-actions.ts'
import { clusterOf } from '../cluster/sites/rows.ts'
import type { ClusterSnapshot, GuestState } from '../cluster/state/types.ts'
import type { StopState } from '../safety/kill-switch.ts'
import { higher, type Tier } from '../safety/tiers.ts'
import type { Action } from './action-store.ts'
import { runningPhrase, toolNamed } from './registry.ts'

export type AvailableAction = {
  verb: GuestAction
  /** The tier of its tool; at least RED if it interrupts a protected guest. */
  tier: Tier
  /** Undefined if the action is possible. */
  whyNot?: string | undefined
}

export type GuestActions = {
  name: string
  offers: AvailableAction[]
  /** The running action: `being restarted by alice (started 3 s ago)`. */
  busy?: string | undefined
}

export type Circumstances = {
  snapshot: Pick<ClusterSnapshot, 'cluster' | 'sites' | 'nodes' | 'now'>
  stop: StopState
  running: readonly Action[]
  caller: Pick<Requester, 'kind' | 'scope'> | undefined
  isProtected?: ((ref: string) => boolean) | undefined
}

export const availableActions = (guest: GuestState, circumstances: Circumstances): GuestActions => {
  const busy = runningActionOn(guest, circumstances)
  const blocked = reasonAgainstAll(guest, circumstances) ?? (busy && `It is ${busy}.`)
  const { node } = guest
  const reach = circumstances.snapshot.nodes.find((n) => n.name === node)?.reach
  const nodeOnline = reach === 'unknown' || reach === undefined ? undefined : reach === 'online'
  const seen = {
    vmid: guest.vmid,
    kind: guest.kind,
    name: guest.name,
    status: guest.word,
    lock: guest.lock,
    template: guest.template,
    nodeOnline,
  }
  return {
    name: guest.name ?? '',
    offers: guestActions.map((verb) => ({
      verb,
      tier: tierOf(verb, guest, circumstances),
      whyNot: blocked ?? whyNot(verb === 'delete' ? 'destroy' : verb, seen),
    })),
    ...(busy && { busy }),
  }
}

/** Whether a backup freezes a container shows only in its configuration, which the tool reads. */
const HARMLESS: readonly GuestAction[] = ['start', 'snapshot', 'backup']

const tierOf = (verb: GuestAction, guest: GuestState, { isProtected }: Circumstances): Tier => {
  const tier = toolNamed(`guest_${verb}`)?.rules.tier.lowest ?? 'RED'
  return isProtected?.(guestRef(guest)) && !HARMLESS.includes(verb) ? higher(tier, 'RED') : tier
}

/** The most important reason that blocks every action. */
const reasonAgainstAll = (
  { site }: GuestState,
  { caller, stop, snapshot }: Circumstances,
): string | undefined => {
  if (!caller || caller.kind === 'wall' || caller.scope === 'view')
    return 'You have read-only access.'
  if (stop.pressed) return `${clean(stop.by)} pressed STOP.`
  return clusterOf(snapshot, site).quorate === false ? 'The cluster has no quorum.' : undefined
}

const runningActionOn = (guest: GuestState, { running, snapshot }: Circumstances) => {
  const action = running.find((d) => d.target === keyOf('guest', guestRef(guest)))
  if (!action) return undefined
  const doing = runningPhrase(action.tool) ?? 'being worked on'
  return `${doing} by ${clean(action.who)} (started ${duration((snapshot.now - action.startedAt) / 1000)} ago)`
}
