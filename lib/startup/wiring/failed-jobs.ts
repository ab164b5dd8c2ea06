/** Makes an incident of each job that needs attention, and ends it when nothing is left to do. */

import { isRepair, RUNBOOK_JOB } from '../../assistant/runbooks/job.ts'
import { actionPhrase, type Phrase } from '../../base/action-names.ts'
import type { OnStop } from '../../base/cleanup.ts'
import { isWithin, minutes, seconds } from '../../base/clock.ts'
import { withStop } from '../../base/format.ts'
import { type Job, leavesNoTask } from '../../base/job.ts'
import { keyOf, parseKey } from '../../base/keys.ts'
import { harmless } from '../../base/sanitize.ts'
import type { EndCause, JobResult } from '../../base/sentences/facts.ts'
import { jobSentence, nameUpdate } from '../../base/sentences/jobs.ts'
import { siteNamed, siteOfKey, splitKey } from '../../base/sites.ts'
import { paths } from '../../base/urls.ts'
import { listUpdates } from '../../incidents/diagnosis/record.ts'
import { listFailing } from '../../incidents/other-application.ts'
import type { FailedJob } from '../../incidents/problems/types.ts'
import { inputOf } from '../../incidents/repairs/plan.ts'
import { buttonOf } from '../../jobs/next-step.ts'
import { readNextError } from '../../jobs/trials/new-error.ts'
import { findRestarted, isOwnRepair, listVainReverts } from '../../jobs/trials/origin.ts'
import { mayLackData } from '../../jobs/trials/script/record.ts'
import { toolNamed } from '../../tools/registry.ts'
import { failureOf } from '../../workspaces/agents/alerts.ts'
import type { Needs } from './services.ts'

type Watched = Needs<
  | 'clock'
  | 'bus'
  | 'sites'
  | 'jobs'
  | 'incidents'
  | 'claude'
  | 'environments'
  | 'probations'
  | 'applications'
>

/** Targets of jobs that can leave a guest or a node broken. */
const OF_THE_CLUSTER = ['guest', 'node', 'updates']
const BRINGS_DATA_BACK = ['rollback', 'restore-over']
/** The list of guests is up to 10 s old, and polled every few seconds. */
const LIST_LAG_MS = seconds(30)
/** Checks and looks get this long to confirm the outage that a restart has run into. */
const OUTAGE_LAG_MS = minutes(3)

const saysOf = ({ state, code }: Job): string => {
  if (state === 'cancelled') return 'was cancelled'
  return code === 'restored' ? 'may have failed' : 'failed'
}

/** Returns the result of an update of one guest that works again after its rollback. */
const findUndone = ({ state, results = [], left, input }: Job): JobResult | undefined => {
  const [only] = results
  const { guests } = input as { guests?: unknown[] }
  const isUndone = state === 'failed' && left?.isAsBefore && guests?.length === 1
  return isUndone && only?.outcome.endsWith('rolled-back') ? only : undefined
}

const describeUndone = ({ outcome, fault, update, savedState }: JobResult): string => {
  const { from, to } = update ?? {}
  const how = outcome === 'rolled-back' ? 'did not work' : 'could not be installed'
  const why = withStop(`${to ? `Version ${to}` : 'The update'} ${how}${fault ? `: ${fault}` : ''}`)
  const saved = savedState
    ? ` What the guest had written since the update is in the backup ${harmless(savedState, 200)}.`
    : ''
  return `${why} Everything works again with ${from ?? 'the versions from before'}.${saved}`
}

const describe = ({ jobs, claude }: Watched, job: Job): FailedJob => {
  const { id, title, endedAt, text = '', left, results = [] } = job
  const button = buttonOf(jobs, job)
  const failed: FailedJob = {
    id,
    title,
    says: saysOf(job),
    result: results.length > 0 ? jobSentence(job) : undefined,
    endedAt,
    reason: left?.text ? text.slice(0, -left.text.length) : text,
    left: left?.text,
    isHarmless:
      !left || left.isAsBefore === true || !OF_THE_CLUSTER.includes(parseKey(job.target).kind),
    nextStep: button.isPage
      ? 'The log of the job shows what happened. Dismiss this incident once you have dealt with it.'
      : `Choose "${button.text}", or read the log of the job first.`,
    button,
  }
  const undone = findUndone(job)
  if (undone)
    return {
      ...failed,
      title: `The update of ${nameUpdate(undone)}`,
      says: 'was rolled back',
      result: describeUndone(undone),
      left: undefined,
      nextStep: 'There is nothing to do. A schedule will not try this update again.',
    }
  const run = job.kind === 'claude' && claude.runOfJob(job)
  if (!run) return failed
  // Its error may quote the environment, whose text goes into no alert.
  return {
    ...failed,
    says: failureOf(run),
    reason: undefined,
    left: `Run ${run.id} has cost $${run.usd.toFixed(2)}. Its changes to files stay.`,
    nextStep: 'Review the run, and resume it or discard its changes.',
    button: { text: 'Review the run', path: paths.claudeRun(run.id), isPage: true },
  }
}

/** The tool of its button, and the key of what that works on. */
const followUpOf = ({ jobs }: Watched, job: Job) => {
  const { tool = '', args } = jobs.followUp(job) ?? {}
  try {
    return { tool, key: toolNamed(tool)?.parse(args).key }
  } catch {
    // Arguments that another release has stored. The button will say what is wrong with them.
    return { tool, key: undefined }
  }
}

const isRunning = (sites: Watched['sites'], object: string): boolean => {
  const { site, key } = splitKey(object)
  const { kind, ref } = parseKey(key)
  return kind === 'guest' && sites.find(site)?.cluster.guest(Number(ref))?.condition === 'running'
}

/** A half-done repair, or one that has left its guest off, can have ended its problem by making another. */
const isRepairOver = ({ sites, incidents }: Watched, job: Job): boolean => {
  if (!isRepair(job) || !leavesNoTask(job)) return false
  const incident = incidents.find(inputOf(job).incident)
  return incident?.endedAt !== undefined && isRunning(sites, incident.object)
}

/** Why nothing is left to do about it; undefined while something is. */
const whyMoot = (watched: Watched, job: Job): string | undefined => {
  const { clock, sites, environments } = watched
  const { kind, ref } = parseKey(job.target)
  const itsSite = kind === 'updates' ? siteNamed(ref) : siteOfKey(job.target)
  if (itsSite !== undefined && !sites.find(itsSite)) return 'its site was removed'
  if (kind === 'environment' && environments?.list().every(({ name }) => name !== ref))
    return 'its environment is gone'
  if (watched.probations.all().some((one) => one.job === job.id && one.hasRecovered))
    return 'all that worked before the update works again'
  if (isWithin(job.endedAt ?? 0, LIST_LAG_MS, clock.now())) return undefined
  if (findUndone(job)) return 'the guest works again'
  if (isRepairOver(watched, job)) return 'the problem that it was meant to repair is over'
  const { tool, key = '' } = followUpOf(watched, job)
  return tool === 'guest_start' && isRunning(sites, key) ? 'its guest runs again' : undefined
}

/** Returns the incident of an outage that blames this update, and whose main button is that of its job. */
const findOutageOf = (watched: Watched, job: Job): number | undefined => {
  const { tool, key = '' } = followUpOf(watched, job)
  if (tool !== 'guest_update_revert') return undefined
  return watched.incidents
    .problemsOf(key)
    .filter(
      ({ severity, step }) => severity === 'crit' && step?.button?.runbook === 'revert-images',
    )
    .find(({ outage }) => listUpdates(outage?.suspects).some((one) => one.job === job.id))?.incident
}

/** Returns the incident of the application that this job has restarted in vain. */
const findOutageAfterRestart = (
  { applications, incidents }: Watched,
  job: Job,
): number | undefined => {
  const restarted = findRestarted(job)
  if (!restarted) return undefined
  const { site, key } = splitKey(job.target)
  const own = applications
    .of(site, key)
    .filter(({ services }) => services.some(({ name }) => name === restarted))
  return incidents
    .problemsOf(job.target)
    .find((one) => one.severity !== 'info' && listFailing(own, one).length > 0)?.incident
}

const awaitsOutage = ({ clock }: Watched, job: Job): boolean =>
  findRestarted(job) !== undefined &&
  job.code === 'persists' &&
  isWithin(job.endedAt ?? 0, OUTAGE_LAG_MS, clock.now())

const byButton = (who: string | undefined, button: string, phrase: Phrase): EndCause => ({
  is: 'action',
  who: who ?? '',
  actions: [button],
  phrase,
})

export const watchFailedJobs = (watched: Watched, onStop: OnStop): void => {
  const { bus, jobs, incidents } = watched
  incidents.watchJobs({
    listFailed: () =>
      jobs
        .needingAttention()
        .filter((job) => !awaitsOutage(watched, job))
        .map((job) => describe(watched, job)),
    isOwnRepair: (machine, change) => isOwnRepair(change, jobs.latestOn('change-revert', machine)),
    listVainReverts: (machine) =>
      listVainReverts(jobs.latestOn('change-revert', machine), (id) => readNextError(jobs, id)),
    mayLackData: (machine) => mayLackData(jobs, machine),
    isRepairing: (incident) =>
      jobs
        .open()
        .filter(isRepair)
        .map(inputOf)
        .some((input) => input.incident === incident && !input.isPreparation),
    listEndedRepairs: () =>
      jobs.latestOn(RUNBOOK_JOB).flatMap((job) => {
        const { incident, problem } = inputOf(job)
        const { endedAt, state } = job
        return endedAt === undefined
          ? []
          : { incident, problem, endedAt, hasFailed: state === 'failed' }
      }),
  })
  let known = jobs.needingAttention()

  /** `why`: what has ended the jobs that no longer need attention. */
  const catchUp = (why: (job: Job) => EndCause) => {
    const before = known
    known = jobs.needingAttention()
    const over = before.filter(({ id }) => !known.some((job) => job.id === id))
    if (over.length === 0 && known.length === before.length) return
    for (const job of over) incidents.credit(keyOf('job', job.id), why(job))
    incidents.check()
  }
  const settle = (job: Job, why: EndCause) => {
    jobs.dismiss(job.id)
    catchUp(() => why)
  }
  const whyOver = ({ id }: Job): EndCause => {
    const job = jobs.find(id)
    return job?.state === 'running'
      ? byButton(job.by.continuedBy?.name, 'Try again', [['try', 'again']])
      : { is: 'moot', why: 'a later job has succeeded' }
  }

  onStop(jobs.onChange(() => catchUp(whyOver)))
  onStop(
    bus.on('action.finished', ({ tool, target, label, state, by }) => {
      if (state !== 'done') return
      for (const job of jobs.needingAttention()) {
        const followUp = followUpOf(watched, job)
        if (followUp.tool !== tool || followUp.key !== target) continue
        // The action has only started the job that brings the data back, and that job may yet fail.
        if (job.left?.mayLackData && jobs.openOn(job.target)) continue
        const { text = '', args } = jobs.followUp(job) ?? {}
        settle(job, byButton(by, text, actionPhrase({ tool, label, args })))
      }
    }),
  )
  for (const event of ['job.work-ended', 'job.ended'] as const)
    onStop(
      bus.on(event, ({ kind, target, state }) => {
        if (state !== 'done' || !BRINGS_DATA_BACK.includes(kind)) return
        for (const job of jobs.needingAttention())
          if (job.target === target && job.left?.mayLackData)
            settle(job, { is: 'moot', why: 'its guest is back in an earlier state' })
      }),
    )
  onStop(
    bus.on('incident.changed', ({ incident, target }) => {
      const job = jobs.needingAttention().find(({ id }) => keyOf('job', id) === target)
      if (job && incidents.find(incident)?.state === 'dismissed')
        settle(
          job,
          byButton(incidents.entries(incident).at(-1)?.who, 'Dismiss', [['dismiss', 'it']]),
        )
    }),
  )
  onStop(
    bus.on('cluster.polled', () => {
      for (const job of jobs.needingAttention()) {
        const why = whyMoot(watched, job)
        const into = findOutageOf(watched, job) ?? findOutageAfterRestart(watched, job)
        if (why) settle(job, { is: 'moot', why })
        else if (into) settle(job, { is: 'merged', into })
      }
    }),
  )
}
