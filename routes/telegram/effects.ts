/** What a button in Telegram may stand for, and what its press does. All of it passes the tool executor. */
import { createHash } from 'node:crypto'
import { isDeepStrictEqual } from 'node:util'
import { hours, minutes } from '../../lib/base/clock.ts'
import { AppError } from '../../lib/base/errors.ts'
import { withStop } from '../../lib/base/format.ts'
import { keyOf, parseKey } from '../../lib/base/keys.ts'
import type { Requester } from '../../lib/base/requester.ts'
import type { ButtonEffect, Card } from '../../lib/incidents/alerts/pairings.ts'
import type { PresentProblem } from '../../lib/incidents/incidents.ts'
import type { Mute } from '../../lib/incidents/mutes.ts'
import { whyNoUndo } from '../../lib/jobs/trials/kept.ts'
import type { Caller } from '../../lib/safety/accounts/auth.ts'
import type { Approval } from '../../lib/safety/approvals.ts'
import { riskOf } from '../../lib/safety/risk.ts'
import type { Plan, ToolCall } from '../../lib/tools/define-tool.ts'
import { requireNotStopped } from '../../lib/tools/preconditions.ts'
import type { DryRun } from '../../lib/tools/types.ts'
import { machineArgs } from '../cluster/machines.ts'
import type { AppContext } from '../context.ts'
import { approvalOf } from '../incidents/awaited-approval.ts'
import { findScope } from '../incidents/left-alone.ts'
import { recordLeaveAlone } from '../incidents/mute.ts'
import { startOffered } from '../incidents/repair.ts'
import { USUAL_RULES } from '../incidents/shown-plan.ts'

/** `warnings` are those of its plan, which have to be read before the press. */
export type ButtonOffer = { effect: ButtonEffect; warnings: readonly string[] }

/** A message may be read by several people, so its buttons are planned for an admin. Each press has its own role. */
export const READER: Requester = {
  kind: 'person',
  name: 'Jarvis',
  scope: 'admin',
  from: '',
  via: 'job',
}

/** The plan of a revert reads the guest. */
const PLANNING_MS = minutes(1)
const MUTE_MS = hours(8)

const sortKeys = (_: string, value: unknown): unknown =>
  value && typeof value === 'object' && !Array.isArray(value)
    ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => a.localeCompare(b)))
    : value

const digest = (value: unknown): string =>
  createHash('sha256').update(JSON.stringify(value, sortKeys)).digest('base64url')

const digestPlan = ({ calls, differences, listings, goes, permanent }: Question['plan']): string =>
  digest({ calls, differences, listings, goes, permanent })

type Question = Parameters<typeof riskOf>[0]

/**
 * A tap confirms what a person may order without a question, a revert that can be undone, and what asks only because its
 * guest is protected: that guest may be the VPN. Every other confirmation needs the login, as does an override of the owner.
 */
const mayConfirm = (question: Question): boolean => {
  const { tier, rule, plan } = question
  if (tier === 'YELLOW') return true
  if (plan.isUndoable === true) return USUAL_RULES.includes(rule)
  return rule === 'protection' && riskOf(question) !== 'RED'
}

const isConfirmable = (approval: Approval): boolean =>
  mayConfirm(approval) && !approval.plan.tainted && approval.typed === undefined

const listWarnings = ({ plan, rule }: Question): string[] => {
  const { isUndoable, goes, permanent, warnings = [] } = plan as Partial<Plan>
  const stakes = isUndoable ? [] : [goes !== 'Nothing' && goes, rule !== 'level' && plan.whyAsked]
  return [...stakes, permanent, ...warnings].flatMap((one) =>
    typeof one === 'string' ? withStop(one) : [],
  )
}

export const findProblem = (app: AppContext, id: number): PresentProblem | undefined =>
  app.incidents.problemsOf(app.incidents.find(id)?.object ?? '').find((one) => one.incident === id)

const tryOut = (app: AppContext, { tool, args }: ToolCall): Promise<DryRun | undefined> =>
  app.tools.dryRun({ tool, args, caller: READER }).catch(() => undefined)

/** Returns the question that the call would ask, if a tap may answer it. */
const findOneTap = ({ args }: ToolCall, run: DryRun | undefined): Question | undefined => {
  if (run?.verdict.verdict !== 'ask' || run.whyNot) return undefined
  const { tier, rule, reason } = run.verdict
  const target = typeof args.vmid === 'number' ? keyOf('guest', args.vmid) : ''
  const question = { tier, rule, target, plan: { ...run.plan, whyAsked: reason } }
  return mayConfirm(question) ? question : undefined
}

const listCalls = (app: AppContext, problem: PresentProblem): readonly ToolCall[] => {
  const { runbook, call } = problem.step?.button ?? {}
  if (call) return [call]
  return (runbook && app.runbooks.planFor(problem, runbook)?.steps) || []
}

/** A repair whose later step would ask gets no button, because it would stop halfway. */
export const offerStep = async (
  app: AppContext,
  incident: number,
): Promise<ButtonOffer | undefined> => {
  const problem = findProblem(app, incident)
  const calls = problem ? listCalls(app, problem) : []
  if (calls.length === 0) return undefined
  const runs = await Promise.all(calls.map((call) => tryOut(app, call)))
  const steps = digest([problem?.step?.button?.path, calls])
  if (runs.every((run) => run?.verdict.verdict === 'run'))
    return { effect: { is: 'step', incident, steps }, warnings: [] }
  const question = runs.length === 1 && findOneTap(calls[0]!, runs[0])
  if (!question) return undefined
  const effect: ButtonEffect = { is: 'step', incident, steps, plan: digestPlan(question.plan) }
  return { effect, warnings: listWarnings(question) }
}

const findUndo = ({ jobs, clock, sites }: AppContext, id: number): ToolCall | undefined => {
  const job = jobs.find(id)
  if (!job || whyNoUndo(jobs, job, clock.now(), sites.find)) return undefined
  return { tool: 'change_revert', args: { ...machineArgs(parseKey(job.target).ref), undo: id } }
}

export const canUndo = (app: AppContext, job: number): boolean => findUndo(app, job) !== undefined

export const offerUndo = async (app: AppContext, job: number): Promise<ButtonOffer | undefined> => {
  const call = findUndo(app, job)
  const question = call && findOneTap(call, await tryOut(app, call))
  if (!question) return undefined
  const effect: ButtonEffect = { is: 'undo', job, plan: digestPlan(question.plan) }
  return { effect, warnings: listWarnings(question) }
}

/** The plan of a request never changes, so its id stands for it. */
export const offerApproval = (approval: Approval): ButtonOffer | undefined =>
  isConfirmable(approval)
    ? {
        effect: { is: 'approve', approval: approval.id },
        warnings: listWarnings(approval),
      }
    : undefined

/** Only an admin confirms with a tap. */
export const roleFor = (effect: ButtonEffect): 'operate' | 'admin' =>
  effect.is === 'mute' || effect.is === 'unmute' || (effect.is === 'step' && !effect.plan)
    ? 'operate'
    : 'admin'

const outdated = (): AppError =>
  new AppError('conflict', 'The plan has changed since this button was made, so nothing was done.')

const confirm = async (app: AppContext, id: number, by: Caller, plan?: string): Promise<void> => {
  const asked = app.safety.approvals.find(id)
  if (!asked || !isConfirmable(asked) || (plan && plan !== digestPlan(asked.plan))) throw outdated()
  const caller = { ...by, approvesAfter: by.approvesAfter ?? Number.POSITIVE_INFINITY }
  const session = `telegram/${by.name}`
  const { approval, nonce } = await app.tools.open(id, { account: by.name, session })
  if (approval.id !== id || !isConfirmable(approval)) throw outdated()
  const answer = { nonce, hash: approval.hash }
  const { error } = await app.tools.confirm(id, { caller, session, waitMs: 0 }, answer)
  if (error) throw error
}

const follow = (card: Card, work: Pick<Card, 'job' | 'action' | 'approval'>): void =>
  void Object.assign(card, { job: work.job, action: work.action, approval: work.approval })

const makeCall = async (
  app: AppContext,
  card: Card,
  { tool, args }: ToolCall,
  by: Caller,
  plan: string | undefined,
): Promise<void> => {
  const { id, approval, error } = await app.tools.call({ tool, args, caller: by, waitMs: 0 })
  if (error) throw error
  follow(card, { action: id, approval: approval?.id })
  if (approval && plan) await confirm(app, approval.id, by, plan)
}

const mute = (app: AppContext, id: number, by: Caller): void => {
  const incident = findProblem(app, id) && app.incidents.find(id)
  if (!incident) throw new AppError('conflict', 'The problem is over or muted.')
  const added = app.incidents.mutes.add({
    ...findScope(app, incident),
    until: app.clock.now() + MUTE_MS,
    reason: 'left alone',
    madeBy: by.name,
  })
  recordLeaveAlone(app, by, added.object, { after: added })
}

/** Returns the mute that was set for this incident itself. A maintenance window stays. */
export const findOwnMute = (app: AppContext, id: number): Mute | undefined =>
  app.incidents.mutes.list().find(({ incident, repeats }) => incident === id && !repeats)

const unmute = (app: AppContext, id: number, madeAt: number, by: Caller): void => {
  const own = findOwnMute(app, id)
  if (own?.madeAt !== madeAt) throw new AppError('conflict', 'That mute has ended or was replaced.')
  app.incidents.mutes.remove(own.id)
  recordLeaveAlone(app, by, own.object, { before: own })
}

/** Makes the card follow the work that it starts. Throws if the effect is refused or no longer the same. */
export const perform = async (
  app: AppContext,
  card: Card,
  effect: ButtonEffect,
  by: Caller,
): Promise<void> => {
  if (effect.is === 'mute') return mute(app, effect.incident, by)
  if (effect.is === 'unmute') return unmute(app, effect.incident, effect.madeAt, by)
  requireNotStopped(app.stop)
  if (effect.is === 'approve') return confirm(app, effect.approval, by)
  const present = await (effect.is === 'undo'
    ? offerUndo(app, effect.job)
    : offerStep(app, effect.incident))
  if (!isDeepStrictEqual(present?.effect, effect)) throw outdated()
  if (effect.is === 'undo') return makeCall(app, card, findUndo(app, effect.job)!, by, effect.plan)
  const problem = findProblem(app, effect.incident)
  const { runbook, call } = problem?.step?.button ?? {}
  // A poll may have ended during the dry run.
  if (!problem || digest([problem.step?.button?.path, listCalls(app, problem)]) !== effect.steps)
    throw outdated()
  if (call) return makeCall(app, card, call, by, effect.plan)
  const job = startOffered(app, app.incidents.find(effect.incident)!, runbook!, by)
  follow(card, { job: job.id })
  const approval = effect.plan && (await approvalOf(app, job, PLANNING_MS))
  if (approval) await confirm(app, approval, by, effect.plan)
}
