/**
 * A runbook as a job: each step is a tool call on behalf of Jarvis, judged like any other. The job waits
 * for approvals, takes in the steps of a trial or restore that a tool starts, and is done when the problem is over
 * and the judge has seen its application work.
 */

import { hours, minutes, seconds, sleep } from '../../base/clock.ts'
import { AppError, type OutcomeCode } from '../../base/errors.ts'
import type { Job } from '../../base/job.ts'
import { isKeyOf } from '../../base/keys.ts'
import { isMerged } from '../../base/sentences/facts.ts'
import { type SiteId, siteOfKey } from '../../base/sites.ts'
import { machineKey } from '../../cluster/machine.ts'
import type { Incidents } from '../../incidents/incidents.ts'
import { isAboutData } from '../../incidents/recovered-data.ts'
import { inputOf, type RunbookInput } from '../../incidents/repairs/plan.ts'
import type { RepairOutcome } from '../../incidents/repairs/repair.ts'
import type { Incident } from '../../incidents/store.ts'
import { NOTHING } from '../../jobs/judge/health.ts'
import { awaitVerdict } from '../../jobs/judge/verdict.ts'
import { patiently } from '../../jobs/patience.ts'
import type { JobSite } from '../../jobs/steps/types.ts'
import { defineJob, type JobKind, type JobStep, type StepContext } from '../../jobs/types.ts'
import {
  actionOf,
  approvalOf,
  createToolSteps,
  hasActed,
  hasOnlyDetachedSteps,
  joinsRepair,
  LOOK_EVERY_MS,
  type StillFits,
  type ToolStepOptions,
  withdrawRequest,
} from './tool-step.ts'
import { isErrorBack, type WantedHealth } from './wanted.ts'

export const RUNBOOK_JOB = 'runbook'
export const isRepair = (job: Job | undefined): boolean => (job?.outer ?? job)?.kind === RUNBOOK_JOB
export const PROOF = 'Check that the problem is over'

/** Only the repair of an outage in a machine has `wanted`. */
type Input = RunbookInput & { wanted?: WantedHealth | undefined }

export type RunbookJobOptions = ToolStepOptions & {
  incidents: Pick<Incidents, 'active' | 'find'>
  /** Reads a site again now. */
  refresh(site: SiteId): Promise<void>
  /** Repeats the reading behind an incident, which may not be due for hours. */
  readAgain(incident: Incident): Promise<void>
  siteOf(id: SiteId): JobSite
  stillFits: StillFits
  reviewStep(incident: number): void
  outcomeOf(input: RunbookInput): RepairOutcome
  onEnd(job: Job, code?: OutcomeCode): void
  reportsItself(job: Job, code?: OutcomeCode): boolean
  /** Receives the approval that each job waits for, by job. */
  awaited: Map<number, number>
}

const RESTARTS = ['guest_unit_restart', 'guest_docker_start', 'guest_docker_restart']

const REFRESH_EVERY_MS = seconds(5)
/** For one poll and the log of one task. A slower node only makes the advice late. */
const READS_TASK_MS = seconds(2)
/** How much longer a repair waits for a service that is starting. */
const STARTING_MS = minutes(30)
/** After a longer wait for an approval, the neighbours may no longer be as the job has found them. */
const FOUND_MS = minutes(5)

export const createRunbookJob = (options: RunbookJobOptions): JobKind<Input> => {
  const { clock, incidents } = options
  // A problem that was dismissed or put on hold is still there, and its incident may go on with another part.
  const isOver = ({ problem, incident }: Input): boolean =>
    !incidents.active().some((one) => one.problem === problem || one.id === incident)
  const toolStep = createToolSteps(options, options.awaited, options.stillFits, options.reviewStep)

  const hasFailedTask = (saved: unknown): boolean => {
    const action = options.tools.action(actionOf(saved) ?? 0)
    return action?.state === 'failed' && action.upid !== undefined
  }

  /** No step waits for a detached action. Once all have failed, nothing is left to verify. */
  const throwIfAllFailed = (input: RunbookInput, savedBy: (step: string) => unknown): void => {
    if (!hasOnlyDetachedSteps(input)) return
    const actions = input.steps.flatMap(
      (step, i) => options.tools.action(actionOf(savedBy(toolStep(step, i).name)) ?? 0) ?? [],
    )
    if (actions.length > 0 && actions.every(({ state }) => state === 'failed'))
      throw new AppError('failed', actions[0]!.text ?? 'Its actions have failed.')
  }

  const hasMerged = ({ incident }: Input): boolean => isMerged(incidents.find(incident))

  /** Returns false if the outage goes on with another cause or in another incident, and throws for any other fault. */
  const awaitWorking = async (
    step: StepContext<Input>,
    wanted: WantedHealth,
    isLate: () => boolean,
  ): Promise<boolean> => {
    const { input, job, signal } = step
    const { ref, before, cure, holdsMs } = wanted
    const restartedAt = clock.now()
    const site = options.siteOf(siteOfKey(input.object))
    const hasMovedOn = (): boolean => options.outcomeOf(input) === 'other-cause' || hasMerged(input)
    const found = clock.now() - options.jobs.find(job)!.startedAt < FOUND_MS ? before : NOTHING
    const isImpatient = (): boolean =>
      hasMovedOn() || isLate() || isErrorBack(site, wanted, restartedAt)
    const verdict = await patiently({ clock, signal, limitMs: STARTING_MS }, () =>
      awaitVerdict(site, step, ref, found, { goal: cure, holdsMs, isImpatient }),
    )
    const look = site.lookAgain(machineKey(ref))
    if (verdict.is === 'works' || hasMovedOn()) return verdict.is === 'works'
    // The last look may show the service just started, and the alert would then name the wrong next step.
    await look
    site.cluster.lookAgain()
    const code = verdict.is === 'unsure' && isOver(input) ? 'unsure' : 'persists'
    throw new AppError('failed', `After the repair, ${verdict.text}.`, { code })
  }

  const proof: JobStep<Input> = {
    name: PROOF,
    title: 'Verify the fix',
    timeoutMs: hours(2),
    isDone: ({ input }) => !input.wanted && isOver(input),
    async run(context) {
      const { input, signal, save, savedBy } = context
      const until = clock.monotonic() + (input.overWithinMs ?? 0)
      const isLate = (): boolean =>
        clock.monotonic() >= until + (options.outcomeOf(input) === 'starting' ? STARTING_MS : 0)
      const hasRun = input.steps.some((step, i) => hasActed(savedBy(toolStep(step, i).name)))
      const goOn = (): string => {
        if (hasMerged(input)) return 'The problem goes on as part of another incident.'
        save('other-cause')
        return 'This cause is gone, but the problem has another one.'
      }
      if (input.wanted && hasRun && !(await awaitWorking(context, input.wanted, isLate)))
        return goOn()
      if (input.fault?.reason === 'reported-broken')
        return 'No check shows whether such a step helps, so Jarvis goes by your answer.'
      if (input.fault?.reason === 'flapping') return 'Only time will tell whether it has helped.'
      // The facts of a node are read only every few minutes, and the data of a service more rarely still.
      const open = input.startsJob && incidents.find(input.incident)
      if (open && (isKeyOf('node', input.object) || isAboutData(open)))
        void options.readAgain(open).catch(() => undefined)
      let hasAsked = false
      let isRead = false
      for (let next = 0; !isOver(input); ) {
        throwIfAllFailed(input, savedBy)
        if (options.outcomeOf(input) === 'other-cause') return goOn()
        if (isLate()) {
          const incident = incidents.find(input.incident)
          if (isRead || !incident)
            throw new AppError('failed', 'The problem persists.', { code: 'persists' })
          // Not awaited, so that STOP need not wait for a reading that hangs.
          if (!hasAsked)
            void options
              .readAgain(incident)
              .catch(() => undefined)
              .then(() => {
                isRead = true
              })
          hasAsked = true
        }
        if (clock.monotonic() >= next && clock.monotonic() < until) {
          await options.refresh(siteOfKey(input.object)).catch(() => undefined)
          next = clock.monotonic() + REFRESH_EVERY_MS
        }
        await sleep(clock, LOOK_EVERY_MS, signal)
      }
      if (hasMerged(input)) return goOn()
      // Only the incident says that an outage is resolved, because it also waits for a look at the data.
      if (input.wanted) return 'The application is up again.'
      return incidents.find(input.incident)?.end?.awaitsData
        ? 'It runs again, and its data is compared next.'
        : 'The problem is resolved.'
    },
  }

  return defineJob<Input>({
    kind: RUNBOOK_JOB,
    target: ({ object, problem, isBeside }) => (isBeside ? problem : object),
    // A title outlasts the problem, so it does not state it.
    title: ({ title, subject }) => (subject ? `${title} (${subject})` : title),
    steps: (input) => [
      ...input.steps.map(toolStep),
      ...(input.overWithinMs === undefined ? [] : [proof]),
    ],
    takesWork: ({ startsJob, steps }, name) =>
      startsJob === true &&
      steps.some((one, i) => toolStep(one, i).name === name && joinsRepair(one)),
    canGiveWay(job) {
      if (options.awaited.has(job.id)) return job.steps[0]?.state === 'running'
      return (
        inputOf(job).steps.every(({ tool }) => RESTARTS.includes(tool)) &&
        job.steps.some(({ name, state }) => name === PROOF && state === 'running')
      )
    },
    // Its steps act as the person who started it, with the rights of that time.
    whyNotContinued({ by: starter }, by) {
      return starter.kind === 'person' && (starter.name !== by.name || starter.scope !== by.scope)
        ? `This repair acts in the name of ${starter.name} (${starter.scope}). Start it again from its incident.`
        : undefined
    },
    async windUp({ job, input, savedBy }) {
      const calls = job.steps.slice(0, input.steps.length)
      // After an absence, the step that waited for a request does not run again.
      for (const approval of calls.flatMap(({ name }) => approvalOf(savedBy(name)) ?? []))
        withdrawRequest(options, approval, 'its repair has ended')
      // The log of a failed task can change the advice that the owner is about to get.
      if (calls.some(({ name }) => hasFailedTask(savedBy(name)))) {
        options.refresh(siteOfKey(input.object)).catch(() => undefined)
        await sleep(clock, READS_TASK_MS)
      }
      const done = calls.filter(({ name, state }) => state === 'done' && hasActed(savedBy(name)))
      if (done.length === 0 || calls.every(({ state }) => state === 'done')) return undefined
      return {
        text: `Only a part of the repair has run. ${done.map(({ text }) => text).join(' ')}`,
      }
    },
    reportsItself: options.reportsItself,
    onEnd: options.onEnd,
  })
}
