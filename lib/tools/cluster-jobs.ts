/** The jobs that restore and update, and the clean-up after them. */

import type { Job, JobRequester } from '../base/job.ts'
import { restoreBesideJob } from '../jobs/backups/beside-job.ts'
import {
  createLeftovers,
  type LeftoverOptions,
  type RestoreLeftovers,
} from '../jobs/backups/leftovers.ts'
import { restoreOverJob } from '../jobs/backups/over-job.ts'
import { pruneJob } from '../jobs/backups/prune-job.ts'
import { type RollbackInput, rollbackJob } from '../jobs/backups/rollback-job.ts'
import { backupSearchJob, restoreTestJob } from '../jobs/backups/test-job.ts'
import type { Holds } from '../jobs/holds.ts'
import type { Jobs } from '../jobs/jobs.ts'
import { freeJob } from '../jobs/space/free-job.ts'
import type { SpaceLooks } from '../jobs/space/looks.ts'
import { guestKey } from '../jobs/steps/holds.ts'
import { trialJob } from '../jobs/trials/job.ts'
import type { JobKind } from '../jobs/types.ts'
import { guestUpdateJob } from '../jobs/updates/guest-job.ts'
import { nodeUpdateJob } from '../jobs/updates/node-job.ts'
import { acceptJob } from '../jobs/updates/probation/accept-job.ts'
import { noteRollback } from '../jobs/updates/probation/rolled-back.ts'
import { needsProtection } from '../jobs/updates/probation/store.ts'
import { rehearsalJob } from '../jobs/updates/rehearsal-job.ts'
import type { ScheduleServices } from '../jobs/updates/schedule/standing.ts'
import type { Consent } from '../jobs/versions/consent.ts'

type Services = Omit<ScheduleServices, 'jobs'> & { spaceLooks: SpaceLooks; versionConsent: Consent }

const kindsOf = (services: Services) => ({
  restoreTest: restoreTestJob(services),
  backupSearch: backupSearchJob(services),
  backupPrune: pruneJob(services),
  restoreBeside: restoreBesideJob(services),
  restoreOver: restoreOverJob(services),
  rollback: rollbackJob(services),
  guestUpdate: guestUpdateJob(services),
  updateRehearsal: rehearsalJob(services),
  updateAccept: acceptJob(services),
  updateRevert: trialJob(services, 'update-revert'),
  changeRevert: trialJob(services, 'change-revert'),
  applicationRestart: trialJob(services, 'application-restart'),
  spaceFree: freeJob(services),
  nodeUpdate: nodeUpdateJob(services),
})

type Kinds = ReturnType<typeof kindsOf>
export type KindName = keyof Kinds
export type InputOf<Name extends KindName> = Parameters<Kinds[Name]['target']>[0]

export type ClusterJobs = Services &
  RestoreLeftovers & {
    jobs: Pick<
      Jobs,
      | 'find'
      | 'list'
      | 'openOn'
      | 'ended'
      | 'saved'
      | 'whyHeld'
      | 'canGiveWay'
      | 'clearWay'
      | 'needingAttention'
      | 'objectsOf'
    >
    /** Only tools call it. Throws like `Jobs.start`. */
    start<Name extends KindName>(
      name: Name,
      input: InputOf<Name>,
      by: JobRequester,
      within?: number,
    ): Job
    newestOf<Name extends KindName>(name: Name, input: InputOf<Name>): Job | undefined
    targetOf<Name extends KindName>(name: Name, input: InputOf<Name>): string
    holdsOf<Name extends KindName>(name: Name, input: InputOf<Name>): Holds
  }

type Options = LeftoverOptions & {
  /** Stores which checks have passed. Without that, a job would go on without them after `kill -9`. */
  saveChecks(): void
  jobs: Jobs
}

export const createClusterJobs = (services: Services, options: Options): ClusterJobs => {
  const { jobs, saveChecks } = options
  const leftovers = createLeftovers(services, options, ({ site, vmid, until }) =>
    services.probations.of(site, vmid).some((one) => needsProtection(one, until)),
  )
  const kinds = kindsOf(services) as unknown as Record<KindName, JobKind<unknown>>
  for (const kind of Object.values(kinds))
    jobs.register({
      ...kind,
      holds(input, job) {
        const { changes, needs } = kind.holds!(input)
        const copies = services.copies.open().filter((copy) => copy.job === job)
        return { changes: [...changes, ...copies.map((c) => guestKey(c.site, c.vmid))], needs }
      },
      onEnd(job, code) {
        services.work.end(job.id)
        void leftovers.removeLeftovers()
        if (kind === kinds.rollback && job.state === 'done')
          noteRollback(services, job.input as RollbackInput)
        kind.onEnd?.(job, code)
      },
    })
  return {
    ...services,
    ...leftovers,
    jobs,
    start(name, input, by, within) {
      saveChecks()
      return jobs.start(kinds[name], input, by, within)
    },
    newestOf: (name, input) =>
      jobs.list({ kind: kinds[name].kind, target: kinds[name].target(input), limit: 1 })[0],
    targetOf: (name, input) => kinds[name].target(input),
    holdsOf: (name, input) => kinds[name].holds!(input),
  }
}
