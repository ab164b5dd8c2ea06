/** What a service has logged with a change that did not help. After the return, its log ends with the former error again. */

import { machineKey } from '../cluster/machine.ts'
import { once } from '../job-steps/step.ts'
import type { Jobs } from '../jobs/jobs.ts'
import type { Cure } from '../judge/cure.ts'
import { findError } from '../outages/errors/decisive-line.ts'
import { examinedIn } from '../outages/evidence/target.ts'
import { CHECK, type TrialRun } from './types.ts'

const NAME = 'new error'

/** `since`: when the change was approved (ms). */
export const keepNewError = (
  { site, guest, step }: TrialRun,
  { services }: Cure,
  since: number,
): Promise<string[]> =>
  once(step, NAME, async () => {
    await site.lookAgain(machineKey(guest.ref))
    const inside = site.insideOf(machineKey(guest.ref))
    return services.flatMap((service) => {
      const examined = examinedIn(inside, service)
      if (!examined) return []
      const log = examined.log.filter(({ lastAt = since }) => lastAt >= since)
      return findError({ ...examined, log }, inside, examined.workedAt)?.lines ?? []
    })
  })

/** These lines come from a log, so they are not for viewers. */
export const readNewError = (jobs: Pick<Jobs, 'saved'>, job: number): string[] =>
  (jobs.saved(job, CHECK) as Record<string, string[]> | undefined)?.[NAME] ?? []
