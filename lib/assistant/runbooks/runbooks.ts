/**
 * Mends problems by itself: looks after each poll for problems with a runbook, and starts it as a job. The
 * level decides in the tool executor what a step may do without a question.
 */

import { isDeepStrictEqual } from 'node:util'
import { minutes, seconds } from '../../base/clock.ts'
import type { Db } from '../../base/db/db.ts'
import { AppError, messageOf, type OutcomeCode } from '../../base/errors.ts'
import type { Bus } from '../../base/event-bus.ts'
import type { Events } from '../../base/events/types.ts'
import { asOuter, type Job, type JobRequester } from '../../base/job.ts'
import { isKeyOf, parseKey } from '../../base/keys.ts'
import type { Log } from '../../base/log.ts'
import { isServiceOutage, sentenceOf } from '../../base/sentences/problem.ts'
import { refIn, type SiteId, siteOfKey, splitKey } from '../../base/sites.ts'
import { isAccepted } from '../../incidents/acknowledged.ts'
import type { RepairStatus } from '../../incidents/alerts/types.ts'
import { isReported } from '../../incidents/diagnosis/record.ts'
import { findFault, isOfOtherService, isOnItsWay } from '../../incidents/diagnosis/same-fault.ts'
import type { Incidents, PresentProblem } from '../../incidents/incidents.ts'
import type { StepOf } from '../../incidents/next-step.ts'
import type { NextStep, Problem } from '../../incidents/problems/problems.ts'
import { kindInfo } from '../../incidents/problems/registry.ts'
import { type Course, deriveCourse } from '../../incidents/repairs/course.ts'
import { findFileToEdit } from '../../incidents/repairs/faulty-file.ts'
import type { RunbookInput, RunbookPlan } from '../../incidents/repairs/plan.ts'
import { inputOf, isAttemptOf, isRequested } from '../../incidents/repairs/plan.ts'
import type { RepairOutcome } from '../../incidents/repairs/repair.ts'
import type { Incident } from '../../incidents/store.ts'
import type { JobSite } from '../../jobs/steps/types.ts'
import { whyNoUndo } from '../../jobs/trials/kept.ts'
import { findHarmful } from '../../jobs/trials/script/record.ts'
import { findLastUndo } from '../../jobs/trials/taken-back.ts'
import type { AutomationLevel } from '../../safety/levels.ts'
import type { ToolExecutor } from '../../tools/types.ts'
import { INVESTIGATION, mandateOf } from '../investigations/kind.ts'
import { createAnnounced } from './announced.ts'
import { createAnnouncer } from './announcer.ts'
import { createAnswers } from './answers.ts'
import { createAttempts } from './attempts.ts'
import { createRunbookJob, isRepair, RUNBOOK_JOB } from './job.ts'
import { switchedOff } from './names.ts'
import { describeCourse, describeHarm, describeWithoutRepair } from './next-step.ts'
import { createOffers } from './offers.ts'
import type { OwnRunbook } from './own-runbooks.ts'
import { createPlanner, type RunbookPlanOptions } from './plans.ts'
import { createPreconditions } from './preconditions.ts'
import { runbooks as allRunbooks } from './registry.ts'
import { createReports, type ReportOptions } from './reports.ts'
import {
  hasOnlyDetachedSteps,
  joinsRepair,
  RUNBOOK_CALLER,
  type StillFits,
  type ToolStepOptions,
  withdrawRequest,
} from './tool-step.ts'
import type { Runbook } from './types.ts'
import { planWanted } from './wanted.ts'

export type Runbooks = {
  all(): readonly Runbook[]
  /** Those that the owner has written, also with mistakes. */
  own(): readonly OwnRunbook[]
  /** Whether `jarvis.yaml` keeps this runbook from starting by itself. */
  isOffInFile(name: string): boolean
  /** The runbook that comes next for a problem; if all have failed, the first again. */
  planFor(problem: PresentProblem, name?: string): RunbookPlan | undefined
  /**
   * Starts the runbook of an incident, or another plan, whatever was tried before. A script or a model names the
   * context that holds its taint. Throws `conflict`.
   */
  start(incident: number, by: JobRequester, plan?: RunbookPlan, requestedIn?: string): Job
  /** Names the next step of one incident again, between two polls. */
  reviewStep(incident: number): NextStep | undefined
  /** The step as a page has shown it until a try of Jarvis fell due. That try has not begun, so its buttons still hold. */
  stepBeforeDue(problem: PresentProblem): NextStep | undefined
  /** The newest job that worked on an incident. */
  jobOf(incident: number): Job | undefined
  /** What runbooks do about an incident now; undefined = nothing. */
  statusOf(incident: number): RepairStatus | undefined
  /** A repair runs, or Jarvis will soon take a step that it has not tried yet. */
  isRepairAhead(incident: number): boolean
  /** The approval that its repair waits for. Cheaper than `statusOf`. */
  approvalOf(incident: number): number | undefined
  /** A person has had it checked again: what has failed is offered again, and what waits is tried. */
  reconsider(incident: number): void
  /** A person has answered the incident, which ends its unasked revert. */
  takeAnswer(incident: Incident): void
  close(): void
}

export type RunbooksOptions = ToolStepOptions &
  RunbookPlanOptions &
  ReportOptions & {
    incidents: Pick<
      Incidents,
      | 'problems'
      | 'check'
      | 'active'
      | 'isOnHold'
      | 'repairsMuted'
      | 'mutes'
      | 'setSteps'
      | 'setStep'
      | 'watchOwnRunbooks'
    >
    tools: Pick<ToolExecutor, 'dryRun' | 'last'>
    log: Log
    db: Db
    bus: Pick<Bus<Events>, 'on'>
    nodeOf(site: SiteId, vmid: number): string | undefined
    /** The node of a guest that has just ended is not ready to start it; a poll follows when it is. */
    isCleaningUp(site: SiteId, vmid: number): boolean
    siteOf(id: SiteId): JobSite
    refresh(site: SiteId): Promise<void>
    readAgain(incident: Incident): Promise<void>
    /** The level that the owner has set. */
    level(): AutomationLevel
    isBreakerTripped(): boolean
    isStopped(): boolean
    timeZone: string
    /** Without the operate token Jarvis changes nothing. */
    canOperate(site: SiteId): boolean
    /** Names of runbooks that never start by themselves, or `all`. */
    off: readonly string[]
  }

/** A repair that waits for another one on its object is considered again with the next poll. */
const NEXT_POLL_MS = seconds(1)

const SOON_MS = minutes(10)

const NO_TOKEN = 'Jarvis has no operate token, so it cannot repair this. Run: jarvis setup'
const TRIPPED = 'Its repairs are off until you reset the circuit breaker.'

const hasStepsLeft = (job: Job): boolean =>
  job.steps.slice(0, inputOf(job).steps.length).some(({ state }) => state !== 'done')

export const createRunbooks = (options: RunbooksOptions): Runbooks => {
  const { jobs, incidents, clock, log, bus } = options

  const placeOf = (object: string): string => {
    const { site, key } = splitKey(object)
    const node = isKeyOf('guest', key) && options.nodeOf(site, Number(parseKey(key).ref))
    return node ? refIn(site, node) : object
  }
  const isCleaningUp = (object: string): boolean => {
    const { site, key } = splitKey(object)
    return isKeyOf('guest', key) && options.isCleaningUp(site, Number(parseKey(key).ref))
  }
  const preconditions = createPreconditions({ ...options, placeOf })
  const attempts = createAttempts(options)
  const onChecked = (incident: number): void => {
    try {
      if (!isClosed) reviewStep(incident)
    } catch (error) {
      log.warn('runbooks: a step was not reviewed', { incident, reason: messageOf(error) })
    }
  }
  const mayFixUnanswered = (): boolean =>
    options.fixesWhenAway() && mayRepair() && options.level() > 2 && !options.isBreakerTripped()
  const offers = createOffers({ ...options, onChecked, mayFixUnanswered })
  const announced = createAnnounced(options)
  const planner = createPlanner(options, offers, announced)
  let isClosed = false

  const awaited = new Map<number, number>()
  /** By incident: when a person last had it checked again (ms). */
  const checkedAt = new Map<number, number>()
  /** By incident: the jobs that were open when its runbook gave way. One of them holds its target. */
  const holders = new Map<number, number[]>()

  /** A job that waits for an approval, for its proof or for a search does not hold up other repairs. */
  const isActing = (job: Job): boolean =>
    !awaited.has(job.id) && !inputOf(job).isPreparation && hasStepsLeft(job)
  const isTaken = ({ id, object }: Problem, incident?: Incident, leftOut?: Job): boolean => {
    const held = holders.get(incident?.id ?? 0)
    if (held?.every((job) => jobs.find(job)?.state === 'running')) return true
    // A start would let the application begin anew, with empty data.
    if (findHarmful(jobs, object)) return true
    return jobs.open().some((job) => {
      if (job.id === leftOut?.id) return false
      if (job.kind === INVESTIGATION) return mandateOf(job)?.guest === object
      // The work of a repair may lie on another machine than its problem.
      if (job.kind !== RUNBOOK_JOB && !job.workEnd && job.target === object) return true
      if (!isRepair(job)) return false
      const input = inputOf(job)
      return input.problem === id || (input.object === object && isActing(asOuter(job)))
    })
  }

  const isOffInFile: Runbooks['isOffInFile'] = (name) =>
    options.off.length > 0 &&
    switchedOff(options.off, options.own.all()).some((off) => off === 'all' || off === name)

  /** An owner who switches off the usual repair of a problem wants none of the harsher ones either. */
  const isOff = ({ kind }: Problem, { runbook }: RunbookPlan): boolean => {
    const isBuiltIn = allRunbooks.some((one) => one === runbook)
    const usual = (isBuiltIn && kindInfo(kind).repair?.name) || runbook.name
    return isOffInFile(runbook.name) || isOffInFile(usual) || options.choiceOf(usual) === 'never'
  }

  const mayRepair = (): boolean => !isClosed && !options.isStopped() && options.level() > 1

  const isLeftToJarvis = (problem: Problem, incident: Incident | undefined, plan: RunbookPlan) =>
    mayRepair() &&
    !isAccepted(incident) &&
    !incidents.isOnHold(problem) &&
    !incidents.repairsMuted(problem) &&
    !isOff(problem, plan)

  /** Undefined if no runbook is for its kind. `incident`: undefined while it is being opened. */
  const findCourse = (
    problem: Problem,
    incident: Incident | undefined,
    written: readonly Runbook[] = planner.ownRunbooks(),
    leftOut?: Job,
  ): Course | undefined => {
    if (!planner.hasRunbook(problem, written)) return undefined
    const now = clock.now()
    const tried = attempts.on(problem, incident).filter(({ job }) => job.id !== leftOut?.id)
    return deriveCourse({
      now,
      since: incident?.seenSince ?? now,
      plans: planner.listPlans(problem, incident, tried, written),
      attempts: tried,
      fileToEdit: findFileToEdit(problem, options.surveyOf?.(problem.object)),
      approvalOf: ({ id }) => awaited.get(id),
      isAllowed: (plan) =>
        incident?.phase !== 'uncertain' && isLeftToJarvis(problem, incident, plan),
      heldUntil: () => (isTaken(problem, incident, leftOut) ? now + NEXT_POLL_MS : 0),
      findObstacle() {
        if (options.isBreakerTripped()) return TRIPPED
        if (!options.canOperate(siteOfKey(problem.object))) return NO_TOKEN
        return incident && preconditions.obstacleOf(incident.id)
      },
    })
  }
  const courseOf = (problem: PresentProblem, written?: readonly Runbook[]) =>
    findCourse(problem, incidents.find(problem.incident), written)
  const findCourseOfIncident = (incident: Incident): Course | undefined => {
    const problem = incidents
      .problemsOf(incident.object)
      .find((one) => one.incident === incident.id)
    return problem && findCourse(problem, incident)
  }

  const statusOf: Runbooks['statusOf'] = (id) => {
    const incident = incidents.find(id)
    const job = incident && attempts.newestOf(incident)
    // The job of a problem that is gone may still wait for its proof.
    if (job?.state === 'running') {
      const approval = awaited.get(job.id)
      return approval === undefined ? { is: 'repairing' } : { is: 'approval', approval }
    }
    const course = incident && findCourseOfIncident(incident)
    const { state, deadline = 0 } = course ?? {}
    const isNext = state === 'waiting' && deadline <= clock.now() + NEXT_POLL_MS
    if (state === 'due' || isNext) return { is: 'repairing' }
    return course && offers.check(id, course) ? { is: 'checking' } : undefined
  }

  const announcer = createAnnouncer({
    ...options,
    announced,
    answers: createAnswers(options),
    offers,
    mayFixUnanswered,
    isLeftToJarvis,
    isClosed: () => isClosed,
  })

  const describeStep = (
    problem: Problem,
    incident: Incident | undefined,
    written: Runbook[],
    isDueIgnored = false,
  ): NextStep => {
    const harmful = isServiceOutage(problem) && findHarmful(jobs, problem.object)
    if (harmful) return describeHarm(harmful)
    const found = findCourse(problem, incident, written)
    if (!found) return describeWithoutRepair(problem)
    if (incident && !isClosed) offers.check(incident.id, found)
    const hasChanged = incident && !isClosed && announcer.review(problem, incident, found)
    const course = hasChanged ? findCourse(problem, incident, written)! : found
    const state = isDueIgnored && course.state === 'due' ? 'waiting' : course.state
    const step = describeCourse(
      { ...course, state },
      {
        refusals: offers.listRefusals(incident?.id),
        undo: isServiceOutage(problem) ? findLastUndo(jobs, problem.object) : undefined,
        canUndo: ({ id }) => !whyNoUndo(jobs, jobs.find(id)!, clock.now(), options.siteOf),
        problem,
        incident: incident?.id,
        promised: incident && announced.of(incident.id),
        now: clock.now(),
        checkedAt: checkedAt.get(incident?.id ?? 0) ?? 0,
        isSomebodyAtWork: options.presence.of(problem.object) !== undefined,
        timeZone: options.timeZone,
        whyProtected: () => options.guestFacts?.(problem.object, incident)?.whyProtected(),
      },
    )
    const { job, approval } = course
    // A problem that ends while the first step waits for its approval needs no repair.
    const isUnderWay =
      job && inputOf(job).steps.length > 1 && (!approval || attempts.hasChangedAnything(job))
    step.isUnfinished = isUnderWay && hasStepsLeft(job) && !hasOnlyDetachedSteps(inputOf(job))
    if (job && !approval) step.runningTools = inputOf(job).steps.map(({ tool }) => tool)
    return step
  }
  incidents.watchOwnRunbooks(planner.hasOwnRunbook)
  const createStepOf = (): StepOf => {
    const written = planner.ownRunbooks()
    return (problem, incident) => describeStep(problem, incident, written)
  }
  const reviewStep: Runbooks['reviewStep'] = (id) => incidents.setStep(id, createStepOf())

  const reports = createReports(options, { attempts, findCourse: findCourseOfIncident, reviewStep })
  const onEnd = (job: Job, code?: OutcomeCode) => {
    const others = code === 'held' ? jobs.open().map(({ id }) => id) : []
    if (others.length > 0) holders.set(inputOf(job).incident, others)
    // The rules are blind while a job works in a guest, so the report would describe the state before that job.
    if (inputOf(job).startsJob && job.state === 'failed') incidents.check()
    if (inputOf(job).startsJob) offers.hurry(inputOf(job).incident)
    // The policy is asked anew, or an announced step that it has just refused would be due again at once.
    if (inputOf(job).isAnnounced && !attempts.hasChangedAnything(job))
      offers.forget(inputOf(job).incident)
    reports.onEnd(job, code)
  }
  const problemOf = ({ object, problem }: RunbookInput): PresentProblem | undefined =>
    incidents.problemsOf(object).find(({ id }) => id === problem)
  const builtInOf = ({ runbook }: RunbookInput): Runbook | undefined =>
    allRunbooks.find(({ name }) => name === runbook)
  /** While a guest is worked on or cannot be seen, its problem has no diagnosis to go by. */
  const stillFits: StillFits = (input) => {
    const problem = problemOf(input)
    if (!problem?.outage?.diagnoses.length || problem.keepsWords || !builtInOf(input)) return true
    const plan = courseOf(problem)?.plans.find(({ runbook }) => runbook.name === input.runbook)
    return (
      isDeepStrictEqual(plan?.steps, input.steps) &&
      (!plan?.decision.isDiscouraged || input.isDiscouraged === true)
    )
  }
  const outcomeOf = (input: RunbookInput): RepairOutcome => {
    const problem = problemOf(input)
    if (problem) return builtInOf(input)?.outcome?.(problem, input.steps)
    const next = incidents.problemsOf(input.object).find((one) => one.incident === input.incident)
    if (next && isReported(next)) return 'other-cause'
    if (next && isOnItsWay(next)) return 'starting'
    return next && isOfOtherService(input.fault, findFault(next)) ? 'other-cause' : undefined
  }
  const kind = createRunbookJob({
    ...options,
    onEnd,
    reviewStep,
    stillFits,
    outcomeOf,
    reportsItself: reports.reportsItself,
    awaited,
  })
  jobs.register(kind)

  const run = (
    problem: PresentProblem,
    plan: RunbookPlan,
    by: JobRequester,
    requestedIn?: string,
  ): Job => {
    const { runbook, steps, words } = plan
    const open = jobs.openOn(problem.object)
    const isShared =
      open?.kind === RUNBOOK_JOB && inputOf(open).problem !== problem.id && !isActing(open)
    const startsJob = steps.some(joinsRepair) || undefined
    const job = jobs.start(
      kind,
      {
        runbook: runbook.name,
        title: runbook.title,
        action: words?.action,
        phrase: words?.phrase ?? runbook.phrase,
        past: words?.past ?? problem.words?.past,
        fault: findFault(problem),
        flaw: plan.flaw,
        faultyVersion: plan.faultyVersion,
        incident: problem.incident,
        times: incidents.find(problem.incident)?.times,
        problem: problem.id,
        object: problem.object,
        isBeside: startsJob || isShared || undefined,
        subject: problem.name,
        text: sentenceOf(problem),
        steps,
        overWithinMs: runbook.overWithinMs,
        isPreparation: runbook.isPreparation,
        startsJob,
        decided: plan.decision?.code,
        isDiscouraged: plan.decision?.isDiscouraged,
        isAnnounced: plan.isAnnounced,
        wasNext: courseOf(problem)?.next?.runbook === runbook,
        requestedIn,
        wanted: planWanted(options.siteOf, problem, plan),
      },
      by,
    )
    const reason = problem.outage?.diagnoses[0]?.reason
    log.info('repair started', {
      problem: problem.id,
      runbook: runbook.name,
      by: by.name,
      reason,
      decided: plan.decision?.code,
    })
    reviewStep(problem.incident)
    return job
  }

  const reportSpentTries = (
    { incident, object }: PresentProblem,
    { runbook }: RunbookPlan,
  ): void => {
    if (incidents.find(incident)?.stage === 'escalated') return
    const text = `${runbook.title}: the problem is back after all attempts of this hour.`
    incidents.note(incident, text, RUNBOOK_CALLER.name)
    reports.escalate(incident, object, { text, failure: text })
  }

  /** The obstacle of a blocked plan may be gone, so that plan is checked again too. */
  const selectDue = (course: Course | undefined): RunbookPlan | undefined =>
    course?.state === 'due' || course?.state === 'blocked' ? course.automatic : undefined

  /** The request of a script or a model may wait for a day, which must not delay Jarvis' own first try. */
  const isInTheWay = (problem: PresentProblem, job: Job, written: Runbook[]): boolean => {
    if (!isRequested(job) || attempts.hasChangedAnything(job)) return false
    const course = findCourse(problem, incidents.find(problem.incident), written, job)
    const due = course?.state === 'due' ? course.automatic : undefined
    return due !== undefined && !course?.attempts.some((one) => isAttemptOf(one, due))
  }

  const consider = async (problem: PresentProblem, written: Runbook[]) => {
    const { incident, id, object } = problem
    options.presence.follow(object)
    const course = incident && preconditions.isDue(problem) ? courseOf(problem, written) : undefined
    if (course?.spent) return reportSpentTries(problem, course.spent)
    if (course?.job && course.approval && isInTheWay(problem, course.job, written))
      return void withdrawRequest(options, course.approval, 'Jarvis takes the next step by itself')
    const due = selectDue(course)
    if (!due || due.steps.length === 0 || isCleaningUp(object)) return
    // What stands in the way of a preparation is its result, and the owner has to hear it.
    if (due.runbook.isPreparation) return void run(problem, due, RUNBOOK_CALLER)
    // What stands in the way of one detached step says nothing about the others.
    if (due.steps[0]!.isDetached) return void run(problem, due, RUNBOOK_CALLER)
    const obstacle = await preconditions.check(problem, due.steps[0]!)
    // Anything may have changed during the check.
    const present = !isClosed && incidents.problemsOf(object).find((p) => p.id === id)
    const plan = present && selectDue(courseOf(present))
    if (!present) return
    if (!plan) return void reviewStep(incident)
    if (!obstacle) return void run(present, plan, RUNBOOK_CALLER)
    if (obstacle.isNew)
      incidents.note(incident, `The repair waits: ${obstacle.why}`, RUNBOOK_CALLER.name)
    reviewStep(incident)
  }

  const look = ({ site }: Events['cluster.polled']) => {
    if (!mayRepair() || options.isBreakerTripped() || !options.canOperate(site)) return
    const written = planner.ownRunbooks()
    const kinds = new Set([...written, ...allRunbooks].flatMap((runbook) => runbook.kinds))
    const problems = incidents
      .problems()
      .filter((p) => kinds.has(p.kind) && siteOfKey(p.object) === site)
    for (const problem of preconditions.inTurn(problems))
      consider(problem, written).catch((error) =>
        log.warn('runbooks: not started', { problem: problem.id, reason: messageOf(error) }),
      )
  }

  const stopListening = [
    announcer.close,
    bus.on('problems.found', ({ site }) => incidents.setSteps(site, createStepOf())),
    // A button needs the number of its incident.
    bus.on('incident.opened', ({ incident }) => reviewStep(incident)),
    bus.on('cluster.polled', look),
    bus.on('incident.ended', ({ incident }) => {
      preconditions.forget(incident)
      holders.delete(incident)
      offers.forget(incident)
      announced.withdraw(incident)
      checkedAt.delete(incident)
    }),
    // A new rule may forbid a step that is announced.
    bus.on('safety.changed', () => {
      for (const { incident, step } of incidents.problems())
        if (step?.fixesAt) offers.hurry(incident)
    }),
    // The action may have removed what a repair waits for, such as a lock.
    bus.on('action.finished', ({ target }) => {
      for (const { incident } of incidents.problemsOf(target)) preconditions.hurry(incident)
    }),
  ]

  const planFor: Runbooks['planFor'] = (problem, name) => {
    const { plans = [], next } = courseOf(problem) ?? {}
    return name
      ? plans.find(({ runbook }) => runbook.name === name)
      : (next ?? plans.find(({ decision }) => !decision.isDiscouraged))
  }

  return {
    all: () => allRunbooks,
    own: options.own.all,
    isOffInFile,
    planFor,
    reviewStep,
    stepBeforeDue: (problem) =>
      courseOf(problem)?.state === 'due'
        ? describeStep(problem, incidents.find(problem.incident!), planner.ownRunbooks(), true)
        : undefined,
    start(incident, by, given, requestedIn) {
      const problem = incidents.problems().find((p) => p.incident === incident)
      const plan = problem && (given ?? planFor(problem))
      if (!plan) throw new AppError('conflict', 'There is no runbook for this problem.')
      const beside = jobs.openOn(problem.id)
      if (beside) throw new AppError('conflict', `${beside.title} is still running.`)
      return run(problem, plan, by, requestedIn)
    },
    jobOf(id) {
      const incident = incidents.find(id)
      const newest = incident && attempts.newestOf(incident)
      return newest && jobs.find(newest.id)
    },
    statusOf,
    isRepairAhead(id) {
      const status = statusOf(id)
      if (status) return status.is !== 'approval'
      const incident = incidents.find(id)
      const course = incident && findCourseOfIncident(incident)
      if (course?.state !== 'waiting' || course.deadline! > clock.now() + SOON_MS) return false
      return !course.attempts.some((one) => isAttemptOf(one, course.automatic!))
    },
    approvalOf(id) {
      const status = awaited.size > 0 ? statusOf(id) : undefined
      return status?.is === 'approval' ? status.approval : undefined
    },
    reconsider(incident) {
      checkedAt.set(incident, clock.now())
      offers.hurry(incident)
      preconditions.hurry(incident)
    },
    takeAnswer(incident) {
      announcer.takeAnswer(incident)
      reviewStep(incident.id)
    },
    close() {
      isClosed = true
      for (const stop of stopListening) stop()
    },
  }
}
