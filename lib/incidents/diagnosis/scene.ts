/** What the diagnosis of an outage looks at. The scene of the rules in lib/incidents/problems builds on it. */

import { isFresh } from '../../base/clock.ts'
import { isKeyOf, parseKey } from '../../base/keys.ts'
import type { Evidence } from '../../base/sentences/problem.ts'
import type { ApplicationsOf } from '../../cluster/applications/types.ts'
import type { Changes } from '../../cluster/changes/changes.ts'
import type { TimeSpan, VainRevert } from '../../cluster/changes/types.ts'
import type { CheckState } from '../../cluster/checks/types.ts'
import type { GuestInventory } from '../../cluster/guest-inventory.ts'
import type { Insides } from '../../cluster/inside/types.ts'
import type { VirtualHosts } from '../../cluster/inside/virtual-hosts.ts'
import type { Vmid } from '../../cluster/proxmox/types.ts'
import { findGuest } from '../../cluster/state/find-guest.ts'
import { findMachine } from '../../cluster/state/machines.ts'
import type { GuestEnd, RecentUpdate, RestartPolicy } from '../../cluster/state/past.ts'
import type { ClusterSnapshot, Use } from '../../cluster/state/types.ts'
import type { Examination } from './evidence/types.ts'
import type { WithOutage } from './record.ts'
import type { FailingProblem } from './suspects/types.ts'

export type OutageScene = {
  snapshot: ClusterSnapshot
  now: number
  /** How guests that are off have ended, as far as Jarvis saw it. */
  ends: ReadonlyMap<Vmid, GuestEnd>
  restartPolicy?: ((vmid: Vmid) => RestartPolicy) | undefined
  /** When the problem with this id began (ms); undefined unless it has an open incident. */
  sinceOf?: ((problem: string) => number | undefined) | undefined
  /** When Jarvis first saw the problem with this id (ms), also if it does not count yet. */
  seenAtOf?: ((problem: string) => number | undefined) | undefined
  /** When a problem that has come back first opened its incident (ms). */
  relapsesSince?(problem: FailingProblem): number | undefined
  /** The open incidents of this kind on the object, as the last look or, after a restart, the database has them. */
  openOn?(kind: string, object: string): (WithOutage & { id: string; evidence: Evidence[] })[]
  /** The last look into a guest. */
  inside?: Insides['of'] | undefined
  /** Why there can be none, as a sentence without its full stop. */
  whyUnseen?: ((machine: string) => string | undefined) | undefined
  obstacleOf?: Insides['obstacleOf'] | undefined
  /** The agent of the VM has run since its start, and is silent now. Its network and disks are too. */
  hasFallenSilent?: ((vmid: Vmid) => boolean) | undefined
  /** By the name of a check that is down. */
  examinationOf?: ((check: string) => Examination | undefined) | undefined
  addressOf?: ((vmid: Vmid) => string | undefined) | undefined
  /** The address that a guest last told, also if it is off now. */
  lastAddressOf?: ((vmid: Vmid) => string | undefined) | undefined
  /** The guest gets its address by DHCP, and has none. */
  lacksAddress?: ((vmid: Vmid) => boolean) | undefined
  applicationsOf?: ApplicationsOf | undefined
  connectionsOf?: Insides['connectionsOf'] | undefined
  virtualHostsOf?: VirtualHosts['of'] | undefined
  changes?:
    | Pick<
        Changes,
        | 'of'
        | 'snapshotsOf'
        | 'startsOf'
        | 'surveyOf'
        | 'copies'
        | 'surveyor'
        | 'versions'
        | 'startComparisons'
      >
    | undefined
  /** The checks of this site; their `guest` is a bare VMID. */
  checks?: readonly CheckState[] | undefined
  /** From the configuration of a guest; undefined until that is read. */
  hardwareOf?: GuestInventory['of'] | undefined
  /** Whether a container has the feature `nesting`. */
  hasNesting?: ((vmid: Vmid) => boolean) | undefined
  /** Whether Jarvis was writing a repair into the machine at the time of a change, or has put its files back since. */
  isOwnRepair?: ((machine: string, change: TimeSpan) => boolean) | undefined
  /** When an outage of one of these services has last ended (ms), or 0 if none has after `since`. */
  lastBackAt?: ((machine: string, services: readonly string[], since: number) => number) | undefined
  /** The reverts in the machine that have not helped, since the last change of Jarvis that has stayed there. */
  listVainReverts?: ((machine: string) => readonly VainRevert[]) | undefined
  /** Those on probation, the newest first. */
  recentUpdates?: readonly RecentUpdate[] | undefined
  /** Whether Jarvis restores, updates or rolls back the guest now. */
  isWorkedOn?: ((machine: Vmid | string) => boolean) | undefined
}

export const hasLists = ({ snapshot: { parts }, now }: OutageScene) =>
  isFresh(parts.resources, now) && !parts.resources.failure

/** A guest whose state is known, or that no longer exists. */
export const seesGuest = (scene: OutageScene, object: string): boolean => {
  if (!hasLists(scene)) return false
  const guest = findGuest(scene.snapshot, Number(parseKey(object).ref))
  return guest
    ? guest.condition !== 'unknown' && !guest.isSeenBySsh
    : !scene.snapshot.parts.guests.failure
}

export const seesMachine = (scene: OutageScene, object: string): boolean => {
  const machine = findMachine(scene.snapshot, object)
  if (machine?.isSeenBySsh) return true
  return isKeyOf('node', object)
    ? hasLists(scene) && machine?.condition !== 'unknown'
    : seesGuest(scene, object)
}

/** Tells whether a job of Jarvis changes the machine with this key now. */
export const isUnderWork = (
  key: string,
  { isWorkedOn }: Pick<OutageScene, 'isWorkedOn'>,
): boolean => isWorkedOn?.(key) === true

/** The used fraction; undefined without a total. */
export const shareOf = (use: Use | undefined): number | undefined =>
  use && use.total > 0 ? use.used / use.total : undefined

export const isOpen = (scene: OutageScene, ...id: string[]): boolean =>
  scene.sinceOf?.(id.join(' ')) !== undefined
