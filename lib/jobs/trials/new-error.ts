/** What the services of a trial log. After an undo, their logs end with the former error again. */

import { seconds, sleep } from '../../base/clock.ts'
import { machineKey } from '../../cluster/machine.ts'
import { findError, type ServiceError } from '../../incidents/diagnosis/errors/decisive-line.ts'
import { examinedIn } from '../../incidents/diagnosis/evidence/target.ts'
import type { Jobs } from '../jobs.ts'
import type { Goal } from '../judge/goal.ts'
import { once } from '../steps/step.ts'
import { CHECK, type TrialPlace, type TrialRun } from './types.ts'

const NAME = 'new error'
export const IS_OTHER = 'is another error'

type Place = Pick<TrialPlace, 'site'> & { guest: Pick<TrialPlace['guest'], 'ref'> }

const listErrors = (
  { site, guest }: Place,
  { services }: Pick<Goal, 'services'>,
  since: number,
): ServiceError[] => {
  const inside = site.insideOf(machineKey(guest.ref))
  return services.flatMap((service) => {
    const examined = examinedIn(inside, service)
    if (!examined) return []
    const log = examined.log.filter(({ lastAt = since }) => lastAt >= since)
    return findError({ ...examined, log }, inside, examined.workedAt) ?? []
  })
}

/** Returns ids for the words of the errors, because a log may repeat a password. Numbers differ from run to run. */
export const identifyErrors = (run: Place, goal: Pick<Goal, 'services'>, since = 0): string[] => {
  const text = listErrors(run, goal, since)
    .flatMap(({ lines, around = [] }) => lines.concat(around))
    .join(' ')
  return [...new Set(text.match(/\b[a-z_]{3,}\b/gi))].map(run.site.changes.copies.identify)
}

/** A look fails while another runs in the guest, and the look after a failure reads no logs. */
const MORE_LOOKS = 3
/** An undo waits for these looks, so a slow guest gets no further look after this time. */
const LOOKS_MS = seconds(15)

/** Looks until a look since that time (ms) has read the log of a service, or gives up. */
export const awaitLogs = async (
  { site, step, guest }: TrialRun,
  { services }: Pick<Goal, 'services'>,
  since = 0,
): Promise<void> => {
  const key = machineKey(guest.ref)
  const hasLogs = (): boolean => {
    const inside = site.insideOf(key)
    return (inside?.at ?? 0) >= since && services.some((one) => examinedIn(inside, one))
  }
  if (services.length === 0) return
  const until = site.clock.monotonic() + LOOKS_MS
  for (let left = MORE_LOOKS; left > 0 && !hasLogs() && site.clock.monotonic() < until; left--) {
    await sleep(site.clock, seconds(1), step.signal)
    await site.lookAgain(key)
  }
}

/** `since`: when the change was made (ms). */
export const keepNewError = (run: TrialRun, goal: Goal, since: number): Promise<string[]> =>
  once(run.step, NAME, async () => {
    await run.site.lookAgain(machineKey(run.guest.ref))
    await awaitLogs(run, goal, since)
    return listErrors(run, goal, since).flatMap(({ lines }) => lines)
  })

/** These lines come from a log, so they are not for viewers. */
export const readNewError = (jobs: Pick<Jobs, 'saved'>, job: number): string[] =>
  (jobs.saved(job, CHECK) as Record<string, string[]> | undefined)?.[NAME] ?? []

/** Returns those lines only if files have gone back, and the former error has given way to them. */
export const readNextError = (jobs: Pick<Jobs, 'saved'>, job: number): string[] | undefined =>
  (jobs.saved(job, CHECK) as Record<string, unknown> | undefined)?.[IS_OTHER]
    ? readNewError(jobs, job)
    : undefined
