/** One step of a runbook: calls a tool, waits for its approval, and follows the action to its end. */

import { isDeepStrictEqual } from 'node:util'
import { type Clock, hours, minutes, sleep } from '../../base/clock.ts'
import { AppError, errorText, type OutcomeCode } from '../../base/errors.ts'
import type { Bus } from '../../base/event-bus.ts'
import type { Events } from '../../base/events/types.ts'
import type { RepairChoice, Requester } from '../../base/requester.ts'
import { nameRefusal } from '../../base/sentences/actions.ts'
import type { Presence } from '../../incidents/diagnosis/presence/presence.ts'
import type { Incidents } from '../../incidents/incidents.ts'
import type { NoRoom, RunbookInput, ToolStep } from '../../incidents/repairs/plan.ts'
import type { Jobs } from '../../jobs/jobs.ts'
import { mayPass, patiently } from '../../jobs/patience.ts'
import { requireApproval } from '../../jobs/steps/guard.ts'
import type { JobStep, StepContext } from '../../jobs/types.ts'
import type { Approval, Approvals } from '../../safety/approvals.ts'
import { toolNamed } from '../../tools/registry.ts'
import type { ToolExecutor, ToolRequest } from '../../tools/types.ts'

export type ToolStepOptions = {
  tools: Pick<ToolExecutor, 'call' | 'action' | 'since'>
  approvals: Pick<Approvals, 'current' | 'withdraw' | 'markReported'>
  incidents: Pick<Incidents, 'problemsOf'>
  jobs: Pick<Jobs, 'find' | 'cancel'>
  bus: Pick<Bus<Events>, 'emit'>
  clock: Clock
  presence: Presence
  choiceOf(runbook: string): RepairChoice | undefined
  fixesWhenAway(): boolean
}

/** Whether the runbook of a job is still one for the cause of its problem. */
export type StillFits = (input: RunbookInput) => boolean

/** Runbooks act as Jarvis itself, with the rights that the level gives them. */
export const RUNBOOK_CALLER: Requester = {
  kind: 'machine',
  name: 'Jarvis',
  scope: 'operate',
  from: 'runbook',
  via: 'job',
  runbook: true,
  asked: false,
}

export const LOOK_EVERY_MS = 500
/** An approval is open for a day. */
const STEP_MS = hours(25)
/** How long a call is repeated that fails on a read, or on a node that does not answer. */
const PATIENCE_MS = minutes(10)

/** Refusals that a detached step passes over: another action works on its target, or has done so. */
const NEEDLESS_CALL = new Set<unknown>(['one-at-a-time', 'state'])

/** What a step has begun; stored so that it goes on after a restart. */
type Begun = {
  since: number
  approval?: number | undefined
  action?: number | undefined
  /** It has given way: another job holds its target, somebody works there, or the cause has changed. */
  wasHeld?: true
  noRoom?: NoRoom
}
type Context = StepContext<RunbookInput>

/** The action that a step has started, by what it has saved. */
export const actionOf = (saved: unknown): number | undefined => (saved as Begun | undefined)?.action
export const approvalOf = (saved: unknown): number | undefined =>
  (saved as Begun | undefined)?.approval
export const noRoomOf = (saved: unknown): NoRoom | undefined => (saved as Begun | undefined)?.noRoom
export const hasActed = (saved: unknown): boolean => actionOf(saved) !== undefined
export const wasHeld = (saved: unknown): boolean => (saved as Begun | undefined)?.wasHeld === true

export const joinsRepair = ({ tool }: ToolStep): boolean => {
  const found = toolNamed(tool)
  return found?.kind === 'action' && found.joinsRepair === true
}

/** Detached steps do not build on each other, so their repair can end after any of them. */
export const hasOnlyDetachedSteps = ({ steps }: RunbookInput): boolean =>
  steps.every(({ isDetached }) => isDetached)

/** `1. Start a guest` */
const titleOf = ({ tool }: ToolStep) => toolNamed(tool)?.title ?? tool
/** Steps with the same tool are told apart by the arguments in which they differ. */
const describeStep = (step: ToolStep, all: readonly ToolStep[]): string => {
  const own = Object.entries(step.args).filter(
    ([name, value]) =>
      typeof value !== 'object' &&
      all.some(({ tool, args }) => tool === step.tool && args[name] !== value),
  )
  const values = own.map(([, value]) => value).join(', ')
  return values ? `${titleOf(step)}: ${values}` : titleOf(step)
}
/** A stored job resumes by this name, so a tool that gets another title needs a migration. */
const stepName = (step: ToolStep, i: number) => `${i + 1}. ${titleOf(step)}`

/**
 * A person who starts a runbook acts in person; their click is the consent for what can be undone. A script or a
 * model is judged by its own rights and taint until the first change. Jarvis finishes the rest, as a stop needs its start.
 */
const chooseCaller = (
  { by, job, input: { requestedIn } }: Context,
  hasBegun: boolean,
  choice?: RepairChoice,
  isUnanswered?: boolean,
): Pick<ToolRequest, 'caller' | 'context'> => {
  const context = `job/${job}`
  if (by.kind === 'person') return { caller: { ...by, via: 'job' }, context }
  const isByItself = choice === 'by-itself'
  // The owner's question holds for every machine, but only Jarvis has his permission.
  if (requestedIn && !hasBegun)
    return {
      caller: { ...by, via: 'job', choice: isByItself ? undefined : choice },
      context: requestedIn,
    }
  // A repair that is set to ask does so once, so that no stopped guest waits for a second answer.
  if (hasBegun && !isByItself) return { caller: RUNBOOK_CALLER, context }
  return { caller: { ...RUNBOOK_CALLER, choice, isUnanswered }, context }
}

/** Also the request that has taken its place. False if it has ended. */
export const withdrawRequest = (
  { approvals, bus }: Pick<ToolStepOptions, 'approvals' | 'bus'>,
  first: number,
  why: string,
): boolean => {
  const { id = first } = approvals.current(first) ?? {}
  if (!approvals.withdraw(id, why)) return false
  const { tool, label, state } = approvals.current(id)!
  bus.emit('approval.ended', { id, tool, label, state, by: RUNBOOK_CALLER.name })
  return true
}

/** A card shows one tool, so it would hide the start that follows a stop. */
const describeReason = ({ text, steps, action, title }: RunbookInput): string =>
  steps.length > 1 ? `${text} This is one step of "${action ?? title}".` : text

/** Returns a function that makes the job step for the tool call at an index. */
export const createToolSteps = (
  options: ToolStepOptions,
  awaited: Map<number, number>,
  stillFits: StillFits,
  reviewStep: (incident: number) => void,
) => {
  const { tools, approvals, incidents, jobs, bus, clock, presence, choiceOf } = options
  /** A runbook that has changed something goes on to its end: a stop may need its start. */
  const hasBegun = ({ input, savedBy }: Context): boolean =>
    input.steps.some((step, i) => hasActed(savedBy(stepName(step, i))))
  const isPresent = ({ input }: Context): boolean =>
    incidents.problemsOf(input.object).some((p) => p.id === input.problem)
  const isNeeded = (context: Context): boolean =>
    isPresent(context) || (hasBegun(context) && !hasOnlyDetachedSteps(context.input))
  const isOutdated = (context: Context): boolean =>
    isPresent(context) && !hasBegun(context) && !stillFits(context.input)
  /** A preparation works in a copy, and leaves the guest alone. */
  const yieldsToWork = (context: Context): boolean => {
    const { by, input } = context
    return by.kind === 'machine' && !input.requestedIn && !input.isPreparation && !hasBegun(context)
  }
  const giveWay = (context: Context, why: string): AppError => {
    context.save({ since: clock.now(), wasHeld: true } satisfies Begun)
    return new AppError('conflict', why)
  }
  const outdated = (context: Context): AppError =>
    giveWay(context, 'The cause has changed, so this step no longer fits.')

  const call = async (step: ToolStep, context: Context): Promise<Begun> => {
    const { object } = context.input
    // A restore goes on after an absence of Jarvis, but the steps behind it must not.
    requireApproval(context)
    if (yieldsToWork(context)) await presence.read(object)
    context.signal.throwIfAborted()
    const since = clock.now()
    if (!isNeeded(context)) return { since }
    if (isOutdated(context)) throw outdated(context)
    if (yieldsToWork(context) && presence.of(object))
      throw giveWay(context, 'Somebody is working in the guest, so this step waits.')
    context.save({ since } satisfies Begun)
    const isUnanswered = context.input.isAnnounced && options.fixesWhenAway()
    const result = await tools.call({
      tool: step.tool,
      args: step.args,
      waitMs: step.isDetached ? 0 : undefined,
      ...chooseCaller(context, hasBegun(context), choiceOf(context.input.runbook), isUnanswered),
      job: context.job,
      reason: describeReason(context.input),
    })
    const { state, text, error = new AppError('failed', text) } = result
    // A step that meets a limit has not had its turn, and is announced again once the limit has passed.
    const meetsLimit = isUnanswered && error.details?.rule === 'rate'
    if (error.code === 'held' || meetsLimit) context.save({ since, wasHeld: true } satisfies Begun)
    const { node, fullStorage: storage } = error.details ?? {}
    if (node && storage)
      context.save({ since, noRoom: { node, storage, text: error.message } } satisfies Begun)
    if (step.isDetached && NEEDLESS_CALL.has(error.details?.rule)) return { since }
    const hasNotRun = state === 'refused' || (state === 'failed' && mayPass(error))
    if (hasNotRun && isNeeded(context) && error.code !== 'nothing-to-mend')
      // An hourly limit does not pass within minutes.
      throw error.kind === 'busy' ? new AppError('conflict', errorText(error)) : error
    return { since, approval: result.approval?.id, action: result.id }
  }

  const callPatiently = (step: ToolStep, context: Context): Promise<Begun> => {
    const onPause = ({ message }: AppError) => context.report(`tries again: ${message}`)
    const patience = { clock, signal: context.signal, limitMs: PATIENCE_MS, onPause }
    return patiently(patience, () => call(step, context))
  }

  /** An action is recorded before it has an effect, so without a record nothing was done. */
  const begunBeforeRestart = (step: ToolStep, context: Context): Begun | undefined => {
    const begun = context.saved as Begun | undefined
    if (!begun || begun.action || begun.approval) return begun
    const args = toolNamed(step.tool)?.parse(step.args).args
    const { name } = chooseCaller(context, hasBegun(context)).caller
    const action = tools
      .since(begun.since - 1)
      .find((a) => a.tool === step.tool && a.who === name && isDeepStrictEqual(a.args, args))
    return action && { ...begun, action: action.id }
  }

  const withdraw = (id: number, why: string) => withdrawRequest({ approvals, bus }, id, why)

  /** Returns the action that a person allowed, or undefined if the problem ended meanwhile. */
  const waitForApproval = async (first: number, context: Context): Promise<number | undefined> => {
    // The step reads the outcome itself. Otherwise the same call would get it again tomorrow.
    approvals.markReported(first)
    for (;;) {
      const approval = approvals.current(first)
      const id = approval?.id ?? first
      if (awaited.get(context.job) !== id) {
        awaited.set(context.job, id)
        reviewStep(context.input.incident)
        context.report(`waits for approval #${id}`, { approval: id })
      }
      if (approval?.action !== undefined) return approval.action
      const isPending = approval?.state === 'open' || approval?.state === 'approved'
      if (!isNeeded(context) && (!isPending || withdraw(id, 'the problem is resolved')))
        return undefined
      if (!isPending) throw endOf(approval)
      if (isOutdated(context) && withdraw(id, 'the cause has changed')) throw outdated(context)
      await sleep(clock, LOOK_EVERY_MS, context.signal).catch((reason) => {
        // A server that stops gives no AppError, and keeps its requests.
        if (reason instanceof AppError) withdraw(id, reason.message)
        throw reason
      })
    }
  }

  const findVerdict = (job = 0): OutcomeCode | undefined => {
    const { code } = jobs.find(job) ?? {}
    return code === 'persists' || code === 'unsure' ? code : undefined
  }

  /** Throws if the action did not do what it should. Work that the job has taken in has its own steps. */
  const follow = async (
    id: number,
    signal: AbortSignal,
    isTakenIn: () => boolean,
  ): Promise<string> => {
    while (!isTakenIn()) {
      const action = tools.action(id)
      if (!action) throw new AppError('failed', 'The action is unknown.')
      // The title of the step names the action already.
      if (action.state === 'done' && action.seen) return action.seen
      if (action.state === 'done' || action.state === 'warnings') return action.text ?? 'done'
      if (action.state !== 'running')
        throw new AppError('failed', action.text ?? action.state, { code: findVerdict(action.job) })
      await sleep(clock, LOOK_EVERY_MS, signal)
    }
    return 'started'
  }

  /** For work that the repair could not take in, such as an update. Cancelling the repair cancels that job too. */
  const followJob = async (id: number, { signal, report, by }: Context): Promise<string> => {
    report(`follows job ${id}`)
    for (;;) {
      const job = jobs.find(id)
      if (job?.state === 'done') return job.steps.at(-1)?.text ?? job.text ?? 'done'
      if (job?.code === 'nothing-to-mend') return job.text ?? 'not needed'
      if (job?.state !== 'running')
        throw new AppError('failed', job?.text ?? 'The job is unknown.', { code: findVerdict(id) })
      await sleep(clock, LOOK_EVERY_MS, signal).catch((reason) => {
        if (reason instanceof AppError && jobs.find(id)?.state === 'running') jobs.cancel(id, by)
        throw reason
      })
    }
  }

  return (step: ToolStep, i: number, all: readonly ToolStep[] = []): JobStep<RunbookInput> => ({
    name: stepName(step, i),
    title: `${i + 1}. ${describeStep(step, all)}`,
    timeoutMs: STEP_MS,
    isOpenEnded: true,
    // `run` goes on with what it has saved.
    isDone: () => false,
    async run(context) {
      const begun = begunBeforeRestart(step, context) ?? (await callPatiently(step, context))
      context.save(begun)
      const { approval } = begun
      let { action } = begun
      if (!action && approval)
        action = await waitForApproval(approval, context).finally(() => awaited.delete(context.job))
      if (!action) return 'not needed'
      context.save({ ...begun, action } satisfies Begun)
      if (step.isDetached) return 'started'
      const isTakenIn = (): boolean => jobs.find(context.job)?.outer?.step === stepName(step, i)
      const text = await follow(action, context.signal, isTakenIn)
      const job = context.input.startsJob && !isTakenIn() ? tools.action(action)?.job : undefined
      return job === undefined ? text : followJob(job, context)
    },
  })
}

const endOf = (approval: Approval | undefined): AppError => {
  if (approval?.state === 'void')
    return new AppError('conflict', `The request has ended: ${approval.endedWhy}`)
  return approval?.state === 'denied'
    ? new AppError('conflict', `${nameRefusal(approval)} by ${approval.endedBy}.`, {
        code: 'denied',
      })
    : new AppError('conflict', 'Not approved: nobody answered.', { code: 'unanswered' })
}
