/** Sends the alarms that no change of their incident would send any more. */
import type { Clock } from '../../base/clock.ts'
import type { PresentProblem } from '../incidents.ts'
import { AFTER_BOOT } from '../problems/details/node-restart.ts'
import type { Incident } from '../store.ts'
import type { Outbox } from './outbox.ts'

type Options = {
  clock: Pick<Clock, 'now'>
  outbox: Pick<Outbox, 'hasAbout'>
  problems?: (() => readonly PresentProblem[]) | undefined
  findIncident(id: number): Incident | undefined
  storyEndOf?: ((incident: Incident) => number) | undefined
  alarm(incident: Incident): void
}

/**
 * An incident and its alert are stored one after the other, so a crash or a full disk can come between,
 * and nothing else would tell of a failed job. What a boot has left down is due when its story ends.
 */
export const createMissedAlarms = (options: Options): (() => void) => {
  const { clock, outbox, findIncident, storyEndOf, alarm } = options
  /** For each incident that needs no further look: when its problem began (ms). */
  const checked = new Map<number, number>()
  return () => {
    for (const { kind, incident: id, since, affected, state } of options.problems?.() ?? []) {
      const isOwed = kind === 'job.failed' || AFTER_BOOT.includes(kind) || affected !== undefined
      if (!isOwed || state === 'dismissed') continue
      const incident = checked.get(id) === since ? undefined : findIncident(id)
      if (!incident) continue
      const storyEnd = storyEndOf?.(incident) ?? 0
      if (clock.now() < storyEnd) continue
      // A problem that flaps has had its alarm in an earlier round.
      const isOwedAnew = kind === 'job.failed' || storyEnd > 0
      if (!outbox.hasAbout(id, isOwedAnew ? since : 0)) alarm(incident)
      checked.set(id, since)
    }
  }
}
