/** What the rules about the inside of guests share. */

import { minutes, seconds } from '../base/clock.ts'
import { parseKey } from '../base/keys.ts'
import type { Inside, InsidePart } from '../cluster/inside/types.ts'
import { findGuest, guestKey, guestName } from '../cluster/state/find-guest.ts'
import type { GuestState } from '../cluster/state/types.ts'
import { decideStep, isUnasked } from '../outages/decide.ts'
import type { Outage } from '../outages/record.ts'
import { isOpen, seesGuest } from '../outages/scene.ts'
import { lasting } from './define.ts'
import { sh, type Target } from './manual.ts'
import type { Assessment, Finding, Rule, Scene } from './types.ts'

/** The look that confirms a new finding follows after a minute. */
export const CONFIRMED = lasting(seconds(90), minutes(2))

/** Per kind, so that one guest cannot flood the incidents. `guest.many-problems` names the rest. */
export const MAX_PER_GUEST = 5

export type Judge = (inside: Inside, guest: GuestState, scene: Scene) => Assessment[]

/** Services end with their guest, while a disk stays full. */
const isOnDisk = (part: InsidePart): boolean => part === 'fileSystems' || part === 'readOnly'

export const insideRule = (
  parts: readonly InsidePart[],
  judge: Judge,
  { outlastsStop } = { outlastsStop: parts.some(isOnDisk) },
): Rule => ({
  reads: 'inside',
  find: (scene) =>
    scene.snapshot.guests.flatMap((guest) => {
      // The job judges the guest itself, and rolls back what it has broken.
      const inside = scene.isWorkedOn?.(guest.vmid) ? undefined : scene.inside?.(guestKey(guest))
      return (inside ? judge(inside, guest, scene) : []).map(
        (one): Finding => ({
          object: guestKey(guest),
          name: guestName(guest),
          severity: 'warn',
          ...one,
        }),
      )
    }),
  sees(scene, object) {
    if (!seesGuest(scene, object)) return false
    const guest = findGuest(scene.snapshot, Number(parseKey(object).ref))
    if (!guest || !scene.inside) return true
    if (scene.isWorkedOn?.(guest.vmid)) return false
    if (guest.condition === 'stopped') return !outlastsStop
    const inside = scene.inside(guestKey(guest))
    if (inside?.isFromAgent && !(inside.fileSystems && parts.includes('fileSystems'))) return false
    return inside !== undefined && !parts.some((part) => inside.incomplete?.includes(part))
  },
})

/** A kind of problem that a guest can have many times. `plural` names its findings. */
export type Repeated = {
  kind: string
  parts: readonly [InsidePart, ...InsidePart[]]
  plural: string
  judge: Judge
}

/** An open incident keeps its place, or it would be reported as resolved. Then the worst come first. */
export const inOrder =
  ({ kind, judge }: Repeated): Judge =>
  (inside, guest, scene) => {
    const rankOf = ({ detail = '', severity, mayRepair }: Assessment): number => {
      if (isOpen(scene, kind, guestKey(guest), detail)) return 0
      if (severity === 'crit') return 1
      return mayRepair === false ? 3 : 2
    }
    return judge(inside, guest, scene).sort((a, b) => rankOf(a) - rankOf(b))
  }

export const limitedRule = (repeated: Repeated): Rule =>
  insideRule(repeated.parts, (...look) => inOrder(repeated)(...look).slice(0, MAX_PER_GUEST))

export const enter = ({ cli, vmid }: Target): string =>
  cli === 'pct' ? sh`pct exec ${vmid} --` : sh`qm guest exec ${vmid} --`

/** A runbook of the owner may run unasked only where Jarvis would start the service itself. */
export const allowRepair = (outage: Outage, { now }: Scene): Finding['mayRepair'] =>
  isUnasked(decideStep('service', { now, outage })) ? undefined : false
