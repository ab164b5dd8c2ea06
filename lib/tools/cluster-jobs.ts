/** The jobs that restore and update, and the removal of the copies that they leave. */
import { errorText, toAppError } from '../base/errors.ts'
import type { Log } from '../base/log.ts'
import type { Jobs } from '../jobs/jobs.ts'
import type { Job, JobKind, JobRequester } from '../jobs/types.ts'
import { removeCopy } from '../restores/copies/copies.ts'
import { restoreBesideJob, restoreOverJob } from '../restores/restore-job.ts'
import type { JobServices } from '../restores/services.ts'
import { backupSearchJob, restoreTestJob } from '../restores/test-job.ts'
import type { KillSwitch } from '../safety/kill-switch.ts'
import { guestUpdateJob } from '../updates/guest-job.ts'
import { nodeUpdateJob } from '../updates/node-job.ts'
import { rehearsalJob } from '../updates/rehearsal-job.ts'

const kindsOf = (services: JobServices) => ({
  restoreTest: restoreTestJob(services),
  backupSearch: backupSearchJob(services),
  restoreBeside: restoreBesideJob(services),
  restoreOver: restoreOverJob(services),
  guestUpdate: guestUpdateJob(services),
  updateRehearsal: rehearsalJob(services),
  nodeUpdate: nodeUpdateJob(services),
})

type Kinds = ReturnType<typeof kindsOf>
export type KindName = keyof Kinds
export type InputOf<Name extends KindName> = Parameters<Kinds[Name]['target']>[0]

export type ClusterJobs = JobServices & {
  jobs: Pick<Jobs, 'find' | 'list' | 'openOn' | 'ended' | 'saved'>
  /** Only tools call it. Throws like `Jobs.start`. */
  start<Name extends KindName>(name: Name, input: InputOf<Name>, by: JobRequester): Job
  targetOf<Name extends KindName>(name: Name, input: InputOf<Name>): string
  /** Deletes the copies whose job has ended, unless STOP is pressed. Never rejects. */
  removeLeftovers(): Promise<void>
  /** Copies that could not be deleted, as sentences. */
  stuck(): string[]
}

type Options = JobServices & {
  /** Stores which checks have passed. Without that, a job would go on without them after `kill -9`. */
  saveChecks(): void
  jobs: Jobs
  stop: Pick<KillSwitch, 'state'>
  log: Pick<Log, 'warn'>
}

export const createClusterJobs = ({
  jobs,
  stop,
  log,
  saveChecks,
  ...services
}: Options): ClusterJobs => {
  const stuck = new Map<string, string>()
  let removing = Promise.resolve()
  const remove = async (): Promise<void> => {
    for (const copy of services.copies.open()) {
      if (stop.state().pressed || jobs.find(copy.job)?.state === 'running') continue
      try {
        await removeCopy(services, copy)
        stuck.delete(copy.marker)
      } catch (thrown) {
        const reason = errorText(toAppError(thrown))
        stuck.set(
          copy.marker,
          `The copy ${copy.vmid} on ${copy.node} is not deleted yet. ${reason}`,
        )
        log.warn('restores: a copy is not deleted yet', { vmid: copy.vmid, reason })
      }
    }
  }
  const removeLeftovers = (): Promise<void> => {
    // It rejects only if the database has been closed.
    removing = removing.then(remove).catch(() => undefined)
    return removing
  }

  const kinds = kindsOf(services) as unknown as Record<KindName, JobKind<unknown>>
  for (const kind of Object.values(kinds))
    jobs.register({
      ...kind,
      onEnd(job, code) {
        services.work.end(job.id)
        void removeLeftovers()
        kind.onEnd?.(job, code)
      },
    })
  return {
    ...services,
    jobs,
    start(name, input, by) {
      saveChecks()
      return jobs.start(kinds[name], input, by)
    },
    targetOf: (name, input) => kinds[name].target(input),
    removeLeftovers,
    stuck: () => [...stuck.values()],
  }
}
