/**
 * Mends problems by itself: looks after each poll for problems with a runbook, and starts it as a job. The
 * level decides in the tool executor what a step may do without a question.
 */

import { isWithin, minutes } from '../base/clock.ts'
import { AppError, messageOf, type OutcomeCode } from '../base/errors.ts'
import type { Bus } from '../base/event-bus.ts'
import { isKeyOf, parseKey } from '../base/keys.ts'
import type { Log } from '../base/log.ts'
import { keyIn, refIn, type SiteId, siteOfKey, splitKey } from '../base/sites.ts'
import type { ClusterSnapshot } from '../cluster/state/types.ts'
import type { Events } from '../events/types.ts'
import { asItsSiteSees } from '../incidents/in-site.ts'
import type { Incidents, PresentProblem } from '../incidents/incidents.ts'
import type { Jobs } from '../jobs/jobs.ts'
import type { Job, JobRequester } from '../jobs/types.ts'
import { sentenceOf } from '../problems/problems.ts'
import { kindInfo } from '../problems/registry.ts'
import type { Level } from '../safety/levels.ts'
import type { ToolExecutor } from '../tools/types.ts'
import { inputOf, isAwaitingReading, isExhausted } from './attempts.ts'
import { createRunbookJob, RUNBOOK_JOB } from './job.ts'
import { switchedOff } from './names.ts'
import type { OwnRunbook, OwnRunbooks } from './own-runbooks.ts'
import { createPreconditions } from './preconditions.ts'
import { runbooks as allRunbooks } from './registry.ts'
import { stepIn } from './step-in-site.ts'
import { actionOf, hasActed, RUNBOOK_CALLER, type ToolStepOptions, wasHeld } from './tool-step.ts'
import type { Runbook, RunbookScene, ToolStep } from './types.ts'

export type RunbookPlan = {
  runbook: Pick<Runbook, 'name' | 'title' | 'overWithinMs' | 'needsClick'>
  steps: ToolStep[]
}

/** `repairing`: a repair is being checked or runs. `blocked`: it cannot run; `why` is a sentence. */
export type RepairStatus =
  | { is: 'repairing' }
  | { is: 'approval'; approval: number }
  | { is: 'blocked'; why: string }

export type Runbooks = {
  all(): readonly Runbook[]
  /** Those that the owner has written, also with mistakes. */
  own(): readonly OwnRunbook[]
  /** What would mend a problem, if there is a runbook for it. */
  planFor(problem: PresentProblem): RunbookPlan | undefined
  /**
   * Starts the runbook of an incident, or another plan, for a person, whatever was tried before. Throws
   * `conflict`.
   */
  start(incident: number, by: JobRequester, plan?: RunbookPlan): Job
  /** The newest job that worked on an incident. */
  jobOf(incident: number, object: string): Job | undefined
  /** What runbooks do about an incident now; undefined = nothing. */
  statusOf(incident: number): RepairStatus | undefined
  close(): void
}

export type RunbooksOptions = ToolStepOptions & {
  jobs: Jobs
  incidents: Pick<Incidents, 'problems' | 'problemsOf' | 'active' | 'find' | 'setState' | 'note'>
  tools: Pick<ToolExecutor, 'dryRun' | 'last'>
  log: Log
  bus: Pick<Bus<Events>, 'on' | 'emit'>
  snapshot(site: SiteId): ClusterSnapshot
  nodeOf(site: SiteId, vmid: number): string | undefined
  /** The node of a guest that has just ended is not ready to start it; a poll follows when it is. */
  isCleaningUp(site: SiteId, vmid: number): boolean
  refresh(site: SiteId): Promise<void>
  /** The level that holds now; 1 while the circuit breaker is open. */
  level(): Level
  isStopped(): boolean
  /** Without the operate token Jarvis changes nothing. */
  canOperate(site: SiteId): boolean
  /** By the ref of the node. */
  macOf?: RunbookScene['macOf']
  /** Names of runbooks that never start by themselves, or `all`. */
  off: readonly string[]
  own: OwnRunbooks
}

/** While a person acts on an object, runbooks leave it alone. */
const PERSON_MS = minutes(5)

const NO_TOKEN = 'Jarvis has no operate token, so it cannot repair this. Run: jarvis setup'

export const createRunbooks = (options: RunbooksOptions): Runbooks => {
  const { jobs, incidents, tools, clock, log, bus, snapshot } = options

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
  let isClosed = false

  /** The newest first. */
  const jobsFor = (problem: string, object: string): Job[] =>
    [object, problem]
      .flatMap((target) => jobs.list({ kind: RUNBOOK_JOB, target, limit: 20 }))
      .sort((a, b) => b.id - a.id)
  const savedBy = ({ id, steps }: Job): unknown[] => steps.map(({ name }) => jobs.saved(id, name))
  /** Another job held its target, so it has tried nothing. */
  const hasGivenWay = (job: Job): boolean =>
    job.state === 'failed' && savedBy(job).some(wasHeld) && !savedBy(job).some(hasActed)
  /** Its calls were carried out, and did not help. One that could not run, or may not have, is no reason for a harsher one. */
  const hasRunInVain = (job: Job): boolean => {
    const actions = savedBy(job).slice(0, inputOf(job).steps.length).map(actionOf)
    const states = actions.map((id) => (id === undefined ? undefined : tools.action(id)?.state))
    const hasRunAll = states.every((state) => state === 'done' || state === 'warnings')
    return job.state === 'failed' && (hasRunAll || states.includes('failed'))
  }
  /** Three failed units of a node are three problems, each with attempts of its own. */
  const attemptsOf = (problem: string, object: string, runbook: string): Job[] =>
    jobsFor(problem, object).filter(
      (job) =>
        inputOf(job).runbook === runbook && inputOf(job).problem === problem && !hasGivenWay(job),
    )
  const failuresOf = ({ id, object, incident }: PresentProblem, runbook: string): number => {
    const { times } = incidents.find(incident) ?? {}
    return attemptsOf(id, object, runbook).filter(
      (job) =>
        hasRunInVain(job) && inputOf(job).incident === incident && inputOf(job).times === times,
    ).length
  }
  const jobOf: Runbooks['jobOf'] = (incident, object) =>
    jobsFor(incidents.find(incident)?.problem ?? '', object).find(
      (job) => inputOf(job).incident === incident,
    )

  const awaited = new Map<number, number>()
  /** By incident: the jobs that were open when its runbook gave way. One of them holds its target. */
  const holders = new Map<number, number[]>()
  const isStillHeld = ({ incident }: PresentProblem): boolean =>
    holders.get(incident)?.every((id) => jobs.find(id)?.state === 'running') ?? false
  /** A job that only waits for an approval does not hold up the other problems of its object. */
  const isTaken = ({ id, object }: PresentProblem): boolean => {
    const open = jobs.openOn(id) ?? jobs.openOn(object)
    return open !== undefined && (!awaited.has(open.id) || inputOf(open).problem === id)
  }

  /** `isVeto`: a person has said no, and needs no alert about it. */
  const escalate = (incident: number, target: string, text: string, isVeto = false): void => {
    incidents.setState(incident, 'escalated')
    bus.emit('incident.changed', { incident, target, text })
    if (!isVeto) bus.emit('incident.escalated', { incident, target, text })
  }

  const reportRepair = (job: Job) => {
    const { incident, object, text } = inputOf(job)
    const changes = job.steps.filter((step) => hasActed(jobs.saved(job.id, step.name)))
    if (changes.length === 0) return
    const after = changes.map((step) => step.text).join(' ')
    incidents.note(incident, `Repaired. ${after}`, job.by.name)
    if (job.by.kind === 'machine')
      bus.emit('incident.repaired', { incident, target: object, before: text, after })
  }

  /** A person has said no, so Jarvis does not try or ask again. */
  const isVetoed = ({ state }: Job, code?: OutcomeCode) =>
    state === 'cancelled' ? !options.isStopped() : code === 'denied'

  const reportFailure = (job: Job, code?: OutcomeCode) => {
    const { incident, problem, object, title, runbook } = inputOf(job)
    const state = incidents.find(incident)?.state
    if (state === undefined || state === 'resolved' || state === 'dismissed') return
    const text = `${title}: ${job.text ?? job.state} (job ${job.id})`
    incidents.note(incident, text, RUNBOOK_CALLER.name)
    const others = code === 'held' ? jobs.open().map(({ id }) => id) : []
    if (others.length > 0) holders.set(incident, others)
    const isVeto = isVetoed(job, code)
    const attempts = attemptsOf(problem, object, runbook)
    if (isVeto || code === 'unanswered' || isExhausted(attempts, clock.now()))
      escalate(incident, object, text, isVeto)
    else incidents.setState(incident, 'open')
  }
  const onEnd = (job: Job, code?: OutcomeCode) =>
    job.state === 'done' ? reportRepair(job) : reportFailure(job, code)

  /** Its incident has the failure in its timeline, and sends the alerts. */
  const reportsItself = (job: Job, code?: OutcomeCode): boolean => {
    const incident = incidents.find(inputOf(job).incident)
    // The problem is gone or accepted, but a half-done repair may have left another one.
    if (!incident || incident.state === 'resolved' || incident.state === 'dismissed')
      return !savedBy(job).some(hasActed)
    if (job.by.kind === 'machine' || code === 'denied' || code === 'unanswered') return true
    // Nobody was alerted to advice, and nobody tries again what a person has started.
    return incident.severity !== 'info' && !kindInfo(incident.kind).isAdvice
  }

  const kind = createRunbookJob({ ...options, onEnd, reportsItself, awaited })
  jobs.register(kind)

  // The owner knows best, so what they wrote comes first.
  const candidates = () => [
    ...options.own.all().flatMap(({ runbook }) => runbook ?? []),
    ...allRunbooks,
  ]

  const planFor = (problem: PresentProblem, runbooks = candidates()): RunbookPlan | undefined => {
    const site = siteOfKey(problem.object)
    const own = asItsSiteSees(problem)
    const problemsOf = (object: string) =>
      incidents.problemsOf(keyIn(site, object)).map(asItsSiteSees)
    const macOf = (node: string) => options.macOf?.(refIn(site, node))
    const scene = { snapshot: snapshot(site), problems: problemsOf(own.object), problemsOf, macOf }
    for (const runbook of runbooks) {
      const fits = runbook.kinds.includes(problem.kind) && (runbook.isForSite?.(site) ?? true)
      const failures = () => failuresOf(problem, runbook.name)
      const steps = fits ? runbook.steps(own, { ...scene, failures }) : undefined
      if (steps) return { runbook, steps: steps.map((step) => stepIn(site, step)) }
    }
    return undefined
  }

  const isWithPerson = ({ object, since, mayRepair }: PresentProblem): boolean => {
    const last = tools.last(object)
    if (last?.whoKind !== 'person') return false
    if (last.state === 'running') return true
    // A guest that goes down afterwards is restarted as its policy says.
    if (mayRepair && since > (last.endedAt ?? 0)) return false
    return isWithin(last.endedAt ?? 0, PERSON_MS, clock.now())
  }

  const run = (problem: PresentProblem, { runbook, steps }: RunbookPlan, by: JobRequester): Job =>
    jobs.start(
      kind,
      {
        runbook: runbook.name,
        title: runbook.title,
        incident: problem.incident,
        times: incidents.find(problem.incident)?.times,
        problem: problem.id,
        object: problem.object,
        isBeside: (!isTaken(problem) && jobs.openOn(problem.object) !== undefined) || undefined,
        text: sentenceOf(problem),
        steps,
        overWithinMs: runbook.overWithinMs,
      },
      by,
    )

  const startsByItself = ({ runbook: { name, needsClick } }: RunbookPlan) => {
    const off = options.off.length > 0 ? switchedOff(options.off, options.own.all()) : []
    return !needsClick && !off.includes(name) && !off.includes('all')
  }

  const mayRepair = () => !options.isStopped() && options.level() > 1

  /** The plan that may start by itself now. */
  const duePlan = (problem: PresentProblem, runbooks?: Runbook[]): RunbookPlan | undefined => {
    if (isClosed || problem.isUncertain || problem.mayRepair === false) return undefined
    const plan = planFor(problem, runbooks)
    const incident = plan && startsByItself(plan) ? incidents.find(problem.incident) : undefined
    if (!plan || !incident || incident.state === 'escalated' || !mayRepair()) return undefined
    if (isTaken(problem) || isStillHeld(problem) || isWithPerson(problem)) return undefined
    const attempts = attemptsOf(problem.id, problem.object, plan.runbook.name)
    return isAwaitingReading(attempts, incident) ? undefined : plan
  }

  const hasNoAttemptLeft = ({ id, object }: PresentProblem, { runbook }: RunbookPlan): boolean =>
    isExhausted(attemptsOf(id, object, runbook.name), clock.now())

  const statusOf: Runbooks['statusOf'] = (incident) => {
    const object = incidents.find(incident)?.object ?? ''
    const job = jobOf(incident, object)
    if (job?.state === 'running') {
      const approval = awaited.get(job.id)
      return approval === undefined ? { is: 'repairing' } : { is: 'approval', approval }
    }
    const problem = incidents.problemsOf(object).find((p) => p.incident === incident)
    const plan = problem && duePlan(problem)
    if (!plan || hasNoAttemptLeft(problem, plan)) return undefined
    const why = options.canOperate(siteOfKey(object))
      ? preconditions.obstacleOf(incident)
      : NO_TOKEN
    return why === undefined ? { is: 'repairing' } : { is: 'blocked', why }
  }

  const consider = async (problem: PresentProblem, runbooks: Runbook[]) => {
    const { incident, id, object } = problem
    const due = preconditions.isDue(problem) && duePlan(problem, runbooks)
    if (!due || due.steps.length === 0 || isCleaningUp(object)) return
    if (hasNoAttemptLeft(problem, due)) {
      const text = `${due.runbook.title}: the problem is back after all attempts of this hour.`
      incidents.note(incident, text, RUNBOOK_CALLER.name)
      return escalate(incident, object, text)
    }
    const obstacle = await preconditions.check(problem, due.steps[0]!)
    // Anything may have changed during the check.
    const present = !isClosed && incidents.problemsOf(object).find((p) => p.id === id)
    const plan = present && duePlan(present)
    if (!plan) return
    if (!obstacle) run(present, plan, RUNBOOK_CALLER)
    else if (obstacle.isNew)
      incidents.note(incident, `The repair waits: ${obstacle.why}`, RUNBOOK_CALLER.name)
  }

  const look = ({ site }: Events['cluster.polled']) => {
    if (!mayRepair() || !options.canOperate(site)) return
    const runbooks = candidates()
    const kinds = new Set(runbooks.flatMap((runbook) => runbook.kinds))
    const problems = incidents
      .problems()
      .filter((p) => kinds.has(p.kind) && siteOfKey(p.object) === site)
    for (const problem of preconditions.inTurn(problems))
      consider(problem, runbooks).catch((error) =>
        log.warn('runbooks: not started', { problem: problem.id, reason: messageOf(error) }),
      )
  }

  const stopListening = [
    bus.on('cluster.polled', look),
    bus.on('incident.ended', ({ incident }) => {
      preconditions.forget(incident)
      holders.delete(incident)
    }),
    // The action may have removed what a repair waits for, such as a lock.
    bus.on('action.finished', ({ target }) => {
      for (const { incident } of incidents.problemsOf(target)) preconditions.hurry(incident)
    }),
  ]

  return {
    all: () => allRunbooks,
    own: options.own.all,
    planFor: (problem) => planFor(problem),
    start(incident, by, given) {
      const problem = incidents.problems().find((p) => p.incident === incident)
      const plan = problem && (given ?? planFor(problem))
      if (!plan) throw new AppError('conflict', 'There is no runbook for this problem.')
      return run(problem, plan, by)
    },
    jobOf,
    statusOf,
    close() {
      isClosed = true
      for (const stop of stopListening) stop()
    },
  }
}
