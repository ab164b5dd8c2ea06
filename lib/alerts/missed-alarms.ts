/**
 * An incident and its alert are stored one after the other, so a crash or a full disk can come between.
 * Other problems are seen by looking at the cluster; that of a job would stay unknown.
 */
import type { PresentProblem } from '../incidents/incidents.ts'
import type { Outbox } from './outbox.ts'

type Options = {
  outbox: Pick<Outbox, 'hasAbout'>
  problems?: (() => readonly PresentProblem[]) | undefined
  alarm(incident: number): void
}

/** Returns a function that sends the alarms of failed jobs that were never queued. */
export const createMissedAlarms = ({ outbox, problems, alarm }: Options): (() => void) => {
  /** For each incident that was checked: when its job ended (ms). */
  const checked = new Map<number, number>()
  return () => {
    for (const { kind, incident, since } of problems?.() ?? []) {
      if (kind !== 'job.failed' || incident === 0 || checked.get(incident) === since) continue
      if (!outbox.hasAbout(incident, since)) alarm(incident)
      checked.set(incident, since)
    }
  }
}
