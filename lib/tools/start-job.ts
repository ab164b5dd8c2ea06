/** The part of an action that starts a job of lib/jobs/backups/ or lib/jobs/updates/, and tells where to follow it. */
import { seconds, sleep } from '../base/clock.ts'
import { asWork, type Job, type JobState } from '../base/job.ts'
import { paths } from '../base/urls.ts'
import type { WriteOutcome } from '../cluster/proxmox/types.ts'
import type { JobSite } from '../jobs/steps/types.ts'
import type { ClusterJobs, InputOf, KindName } from './cluster-jobs.ts'
import { type OnBehalfOf, type PreparedAction, refusal, type ToolContext } from './define-tool.ts'
import { jobRequester } from './environments/target.ts'

/** The jobs take minutes. Only a failure at once is worth waiting for. */
const WAIT_MS = seconds(1)

const STATES: Record<JobState, string> = {
  running: 'is running',
  done: 'is done',
  failed: 'has failed',
  cancelled: 'was cancelled',
}

const toOutcome = ({ state, text = '' }: Job): WriteOutcome =>
  state === 'failed' ? { result: 'failed', text } : { result: 'ok' }

export const clusterJobsOf = ({
  clusterJobs,
  site,
}: ToolContext): { clusterJobs: ClusterJobs; site: JobSite } => {
  if (clusterJobs) return { clusterJobs, site: clusterJobs.siteOf(site) }
  throw refusal('state', 'conflict', 'This server runs no jobs.')
}

/**
 * `whyNot` names a job that works on the same target. The result has `job` and `url`. With `awaitsEnd`, the action
 * lasts as long as its job; in a repair it ends at once, and a failure of the work still counts for the circuit breaker.
 * With `goesFirst`, it ends a job on its target that can give way.
 */
export const startsJob = <Name extends KindName>(
  context: ToolContext,
  name: Name,
  given: Omit<InputOf<Name>, 'site'>,
  onBehalfOf: OnBehalfOf,
  { awaitsEnd = false, goesFirst = false } = {},
): Pick<
  PreparedAction,
  'run' | 'awaitWork' | 'resume' | 'readBack' | 'whyNot' | 'code' | 'holds' | 'displaces'
> => {
  const { clusterJobs, site } = clusterJobsOf(context)
  const input = { ...given, site: site.id } as InputOf<Name>
  const target = clusterJobs.targetOf(name, input)
  const open = clusterJobs.jobs.openOn(target)
  const givesWay = goesFirst && open && clusterJobs.jobs.canGiveWay(open)
  const follow = async (id: number, closing?: AbortSignal): Promise<WriteOutcome> => {
    const waited = sleep(context.clock, WAIT_MS, closing).catch(() => undefined)
    const ended = clusterJobs.jobs.ended(id)
    const job = await (awaitsEnd ? ended : Promise.race([ended, waited]))
    return job ? toOutcome(job) : { result: 'ok' }
  }
  let repair: number | undefined
  return {
    whyNot:
      open && !givesWay ? `${open.title} is still running. See ${paths.job(open.id)}.` : undefined,
    code: open && !givesWay ? 'job-running' : undefined,
    displaces: givesWay ? target : undefined,
    holds: clusterJobs.holdsOf(name, input),
    async run({ closing }) {
      if (goesFirst) await clusterJobs.jobs.clearWay(target, jobRequester(onBehalfOf))
      const { id, outer } = clusterJobs.start(name, input, jobRequester(onBehalfOf), onBehalfOf.job)
      if (outer && awaitsEnd) repair = id
      // A repair that has taken the work in begins it only after this action.
      return { outcome: outer ? Promise.resolve({ result: 'ok' }) : follow(id, closing) }
    },
    awaitWork: async () =>
      repair === undefined ? undefined : toOutcome(asWork(await clusterJobs.jobs.ended(repair))),
    resume: async () => (open && !open.outer && awaitsEnd ? follow(open.id) : { result: 'ok' }),
    async readBack(since) {
      const job = clusterJobs.newestOf(name, input)
      if (!job || job.startedAt < since) return { asExpected: false, text: 'No job was started.' }
      const { id, title, state } = job
      return {
        asExpected: state === 'running' || state === 'done',
        job: id,
        text: `${title} ${STATES[state]}. See ${paths.job(id)}.`,
        data: { job: id, state, url: paths.job(id) },
      }
    },
  }
}
