/**
 * Turns an action into an approval request, checks it again when a person opens and confirms it,
 * and reports the outcome to the requester once.
 */

import { type Clock, hours } from '../base/clock.ts'
import { AppError, toAppError } from '../base/errors.ts'
import type { Bus } from '../base/event-bus.ts'
import type { Events } from '../base/events/types.ts'
import { clean } from '../base/log.ts'
import type { Requester } from '../base/requester.ts'
import { jobSentence } from '../base/sentences/jobs.ts'
import { paths } from '../base/urls.ts'
import type { Rights } from '../safety/accounts/rights.ts'
import type {
  Approval,
  ApprovingPerson,
  CardAnswer,
  OpenedCard,
  Recheck,
  Rechecked,
} from '../safety/approvals.ts'
import type { AuditLog } from '../safety/audit/audit-log.ts'
import type { KillSwitch } from '../safety/kill-switch.ts'
import type { Decision } from '../safety/policy.ts'
import type { Safety } from '../safety/safety.ts'
import type { Tier } from '../safety/tiers.ts'
import { type Action, type ActionStore, auditEntry } from './action-store.ts'
import { type Approver, hasRoleToApprove, requireDecider, whyNotApprove } from './approvers.ts'
import type { ClusterJobs } from './cluster-jobs.ts'
import {
  type ActionTool,
  type OnBehalfOf,
  type Plan,
  type PreparedAction,
  refusal,
} from './define-tool.ts'
import { type Outputs, withOutput } from './outputs.ts'
import { limitedAs } from './policy-input.ts'
import { requireNotStopped, requireQuorum, requireTool } from './preconditions.ts'
import { scopeFor, toolNamed } from './registry.ts'
import type { SiteScopes } from './site-scopes.ts'
import type { ConfirmingPerson, ExecutorResult, ToolRequest } from './types.ts'

type Options = {
  safety: Safety
  stop: Pick<KillSwitch, 'state'>
  outputs: Outputs
  clusterJobs?: Pick<ClusterJobs, 'jobs'> | undefined
  scopes: SiteScopes
  actions: Pick<ActionStore, 'find'>
  clock: Pick<Clock, 'now'>
  auditLog: Pick<AuditLog, 'write'>
  bus: Pick<Bus<Events>, 'emit'>
  rights?: Pick<Rights, 'whyWithdrawn'> | undefined
}

/** A person's approval of one action, with the tier at the last check. */
export type GrantedApproval = {
  id: number
  askedBy: string
  tainted: boolean
  /** The very action that was compared with the card. */
  prepared: PreparedAction
  tier: Tier
}

type ApprovalRequest = {
  args: Record<string, unknown>
  key: string
  prepared: PreparedAction
  verdict: Decision
  request: ToolRequest
  /** The requester has read text written by others; the approval is marked as tainted. */
  tainted: boolean
}

/**
 * How long a machine is told the outcome of its earlier request. After that, the same call is a new
 * request.
 */
export const REPORT_OUTCOME_MS = hours(24)

/** Per machine. */
const MAX_PENDING = 20

export const createApprovalFlow = (options: Options) => {
  const { safety, scopes, clock, auditLog, bus } = options
  const { approvals } = safety

  /** Limits pending approvals per machine, so that people keep reading them. */
  const requirePendingLimit = (
    asked: Pick<Approval, 'tool' | 'args' | 'target'>,
    caller: Requester,
  ): void => {
    const { name } = caller
    const count = approvals.waiting().filter((a) => a.askedFamily === limitedAs(caller)).length
    if (count < MAX_PENDING || approvals.latest(asked, name)?.state === 'open') return
    throw refusal(
      'rate',
      'busy',
      `${count} requests by ${clean(name)}${caller.token ? ' and related tokens' : ''} are already waiting for approval.`,
      'Wait until some of them are approved or denied.',
    )
  }

  /** A replacement comes first, so that listeners can follow the old request to it. */
  const announce = (approval: Approval, caller?: Requester) => {
    const { id, tool, target, label, askedBy: by, askedKind, plan, replaces } = approval
    const isByPerson = askedKind === 'person'
    const isQuestion =
      plan.isQuestion === true ||
      (isByPerson && !plan.job && caller?.name === by && hasRoleToApprove(approval, caller))
    bus.emit('approval.requested', {
      id,
      tool,
      target,
      label,
      by,
      isByPerson,
      isQuestion,
      ...(isQuestion && plan.job !== undefined && { holdsUpJob: true }),
      replaces,
    })
    if (replaces !== undefined) announceEnd(replaces, 'Jarvis')
  }

  /** A later step of a job may ask when nobody looks, and requests that share a card are reviewed from a list. */
  const isAnsweredAtOnce = (
    tool: ActionTool,
    prepared: PreparedAction,
    request: ToolRequest,
  ): boolean => {
    const { caller, card, job } = request
    const asked = { tool: tool.name, typed: prepared.typed, plan: planOf(prepared) }
    if (caller.kind !== 'person' || card || !hasRoleToApprove(asked, caller)) return false
    if (job === undefined) return caller.session !== undefined && !caller.via
    return options.clusterJobs?.jobs.find(job)?.steps[0]?.state === 'running'
  }

  /** Creates the approval request. The same call by the same caller with the same plan reuses the open one. */
  const ask = (
    tool: ActionTool,
    { args, key, prepared, verdict, request, tainted }: ApprovalRequest,
  ): ExecutorResult => {
    const { caller } = request
    const now = clock.now()
    if (caller.kind === 'machine')
      requirePendingLimit({ tool: tool.name, args, target: key }, caller)
    const earlier = approvals.latest({ tool: tool.name, args, target: key }, caller.name)
    const approval = approvals.request({
      tool: tool.name,
      args,
      target: key,
      label: prepared.label,
      plan: {
        ...planOf(prepared),
        tainted: tainted || undefined,
        whyAsked: verdict.reason,
        job: request.job,
        isQuestion: (!tainted && isAnsweredAtOnce(tool, prepared, request)) || undefined,
      },
      reason: request.reason === undefined ? undefined : clean(request.reason).slice(0, 1000),
      tier: verdict.tier,
      rule: verdict.rule,
      typed: prepared.typed,
      targetState: prepared.fingerprint,
      card: request.card,
      by: {
        name: caller.name,
        kind: caller.kind,
        from: caller.from,
        family: limitedAs(caller),
        tokenId: caller.token?.id,
      },
    })
    const { id, target } = approval
    const { tier, rule } = verdict
    auditLog.write({
      ...auditEntry({ tool: tool.name, args, target }, caller),
      verdict: 'ask',
      tier,
      rule,
      approval: id,
      reason: verdict.reason,
    })
    if (id !== earlier?.id) announce(approval, caller)
    return pendingResult(tool, approval, verdict.reason, (clock.now() - now) / 1000)
  }

  /**
   * Tells a machine that repeats a call how its earlier request ended, once. A person sees it on
   * the page.
   */
  const outcomeOfEarlierRequest = (
    tool: ActionTool,
    args: Record<string, unknown>,
    target: string,
    { caller }: ToolRequest,
  ): ExecutorResult | undefined => {
    if (caller.kind !== 'machine') return undefined
    const last = approvals.latest({ tool: tool.name, args, target }, caller.name)
    if (!last || last.state === 'open' || last.toldAt !== undefined) return undefined
    if ((last.endedAt ?? 0) < clock.now() - REPORT_OUTCOME_MS) return undefined
    if (last.state === 'expired' || last.state === 'approved') return undefined
    const action = last.action === undefined ? undefined : options.actions.find(last.action)
    if (action?.state === 'running') return runningResult(tool, action, clock.now())
    approvals.markReported(last.id)
    if (!action) return deniedResult(last)
    // The row of an action says for ever that its job is running.
    const job = options.clusterJobs?.jobs.find(action.job ?? 0)
    const text =
      job && job.state !== 'running'
        ? `${jobSentence(job)}${job.state === 'failed' ? ` ${job.text}` : ''} See ${paths.job(job.id)}.`
        : action.text
    return endedResult({ ...action, text, output: options.outputs.read(action, caller) })
  }

  /** Withdraws a request if who asked could no longer ask for it. Returns the reason. */
  const withdrawIfWithoutRights = (approval: Approval): string | undefined => {
    const { id, tool, args, target, askedBy: name, askedFrom: from, askedToken } = approval
    const kind = approval.askedKind as Requester['kind']
    const scope = scopeFor(toolNamed(tool) ?? { kind: 'action' })
    const token = askedToken === undefined ? undefined : { id: askedToken }
    const reason = options.rights?.whyWithdrawn({ kind, name, scope, token }, scope)
    if (!reason || !approvals.withdraw(id, reason)) return reason
    // Nobody refused it, so the same call by somebody of this name is a new request.
    approvals.markReported(id)
    auditLog.write({
      ...auditEntry({ tool, args, target }, { name, kind, from }),
      verdict: 'refuse',
      rule: 'access',
      outcome: 'refused',
      approval: id,
      reason,
    })
    announceEnd(id, 'Jarvis')
    return reason
  }

  const check = async (approval: Approval, onBehalfOf: OnBehalfOf) => {
    const { tool: name, args } = approval
    requireNotStopped(options.stop)
    const tool = requireTool(name)
    if (tool.kind !== 'action') throw new AppError('not-found', `${name} needs no approval.`)
    const site = scopes.of(tool, args)
    const prepared = await site.prepare(tool, tool.parse(args).args, onBehalfOf)
    if (!tool.withoutQuorum && !prepared.withoutQuorum) await requireQuorum(site)
    const ended = withdrawIfWithoutRights(approval)
    if (ended) throw refusal('access', 'conflict', `This request was cancelled: ${ended}`)
    const verdict = safety.judge({
      tool: name,
      rules: tool.rules,
      args,
      targets: prepared.targets,
      minimum: prepared.minimum,
      interruptsNothing: prepared.interruptsNothing,
      // Only people open cards. A call that a person may not make either is refused.
      caller: { kind: 'person', scope: 'admin' },
      context: { ...safety.policyContext(site.id), tainted: false, quorate: true, stopped: false },
    })
    const { label, typed, whyNot, fingerprint } = prepared
    const now: Rechecked = {
      verdict: whyNot === undefined ? verdict.verdict : 'refuse',
      tier: verdict.tier,
      reason: whyNot ?? verdict.reason,
      targetState: fingerprint,
      label,
      plan: planOf(prepared),
      typed,
    }
    return { now, prepared }
  }
  const recheck: Recheck = async (approval) => (await check(approval, requesterOf(approval))).now

  /** Records and announces a request that a check has put in the place of another. */
  const announceReplacement = (approval: Approval) => {
    const { id, tool, args, target, tier, askedBy: name, askedFrom: from, replaces } = approval
    const kind = approval.askedKind as Requester['kind']
    auditLog.write({
      ...auditEntry({ tool, args, target }, { name, kind, from }),
      verdict: 'ask',
      tier,
      rule: 'approval',
      approval: id,
      reason: `The plan of request ${replaces} has changed.`,
    })
    announce(approval)
  }

  const open = async (id: number, person: ApprovingPerson): Promise<OpenedCard> => {
    const before = approvals.current(id)
    const opened = await approvals.open(id, person, recheck)
    if (opened.approval.id !== before?.id) announceReplacement(opened.approval)
    return opened
  }

  const setOption = async (id: number, by: Approver, isOn: boolean): Promise<void> => {
    requireDecider(by)
    const asked = approvals.find(id)
    const option = (asked?.plan as Partial<Plan> | undefined)?.option
    if (!asked || !option) throw new AppError('conflict', 'This request has nothing to tick.')
    const whyNot = whyNotApprove(asked, by)
    if (whyNot) throw whyNot
    const args = { ...asked.args, [option.argument]: isOn }
    announceReplacement(await approvals.amend(id, args, recheck))
  }

  /** Throws `forbidden` for machines, and whatever `approvals.confirm` throws. */
  const confirm = async (id: number, who: ConfirmingPerson, answer: CardAnswer) => {
    requireNotStopped(options.stop)
    requireDecider(who.caller)
    const asked = approvals.find(id)
    const whyNot = asked && whyNotApprove(asked, who.caller)
    if (whyNot) throw whyNot
    const person = { account: who.caller.name, session: who.session }
    let checked: { now: Rechecked; prepared: PreparedAction } | undefined
    const { tool, args, askedBy, plan } = await approvals
      .confirm(id, person, answer, async (a) => {
        const by = { name: who.caller.name, kind: 'person' } as const
        checked = await check(a, { ...requesterOf(a), by, job: Number(a.plan.job) || undefined })
        return checked.now
      })
      .catch((thrown) => {
        if (toAppError(thrown).code === 'plan-changed') announceReplacement(approvals.current(id)!)
        throw thrown
      })
    const { now, prepared } = checked!
    return {
      tool,
      args,
      approval: { id, askedBy, tainted: plan.tainted === true, prepared, tier: now.tier },
    }
  }

  const announceEnd = (id: number, by: string) => {
    const approval = approvals.find(id)
    if (!approval) return
    const { tool, label, state, askedKind, askedBy, plan } = approval
    const isQuestion = askedKind === 'person' && askedBy === by && !plan.job
    bus.emit('approval.ended', { id, tool, label, state, by, isQuestion })
  }

  return {
    ask,
    outcomeOfEarlierRequest,
    open,
    setOption,
    confirm,
    announceEnd,
    endOfRemovedSites() {
      for (const { id, tool: name, args } of approvals.waiting()) {
        const tool = toolNamed(name)
        if (tool && !scopes.exists(tool, args) && approvals.withdraw(id, 'its site was removed'))
          announceEnd(id, 'Jarvis')
      }
    },
    endWithoutRights() {
      for (const approval of approvals.waiting()) withdrawIfWithoutRights(approval)
    },
    deny(id: number, by: Requester) {
      requireDecider(by)
      approvals.deny(id, by.name)
      const { tool, args, target, askedBy, askedKind } = approvals.find(id)!
      // Leaving the page of one's own question ends it too.
      const isOwn = askedKind === 'person' && askedBy === by.name
      auditLog.write({
        ...auditEntry({ tool, args, target }, by),
        verdict: 'refuse',
        rule: 'approval',
        outcome: 'refused',
        approval: id,
        reason: `${by.name} ${isOwn ? 'did not confirm' : 'denied'} it.`,
      })
      announceEnd(id, by.name)
    },
  }
}

const planOf = ({ plan, interruptsNothing = false }: PreparedAction): Plan => ({
  ...plan,
  isHarmless: plan.isHarmless ?? interruptsNothing,
})

const requesterOf = ({ askedBy, askedKind, plan }: Approval): OnBehalfOf => ({
  by: { name: askedBy, kind: askedKind === 'person' ? 'person' : 'machine' },
  askedBy,
  tainted: plan.tainted === true,
})

const pendingResult = (
  tool: ActionTool,
  approval: Approval,
  reason: string,
  took: number,
): ExecutorResult => ({
  state: 'needs-approval',
  text: `${tool.words.noun} of ${approval.label} is waiting for approval. ${reason}`,
  took,
  approval: { id: approval.id, expires: approval.expiresAt },
})

export const runningResult = (tool: ActionTool, action: Action, now: number): ExecutorResult => ({
  state: 'running',
  id: action.id,
  text: `${action.label} is ${tool.words.doing}.`,
  took: (now - action.startedAt) / 1000,
})

/** The result of an ended action, read from its row. */
export const endedResult = (action: Action): ExecutorResult => {
  const took = ((action.endedAt ?? action.startedAt) - action.startedAt) / 1000
  const text = withOutput(action.text ?? '', action)
  if (action.state === 'done' || action.state === 'warnings')
    return { state: action.state, id: action.id, text, took }
  const next =
    actionToolNamed(action.tool)?.words.afterFailure ?? 'Check the target before you try again.'
  return {
    state: 'failed',
    id: action.id,
    text,
    took,
    error: new AppError('failed', text, { next }),
  }
}

const actionToolNamed = (name: string): ActionTool | undefined => {
  const tool = toolNamed(name)
  return tool?.kind === 'action' ? tool : undefined
}

const deniedResult = ({
  label,
  state: fingerprint,
  endedBy,
  endedWhy,
}: Approval): ExecutorResult => {
  const why =
    fingerprint === 'denied'
      ? `${clean(endedBy ?? 'Someone')} denied the request. Nothing was changed on ${label}.`
      : `The request for ${label} was cancelled: ${toAppError(endedWhy ?? 'it has ended').message}`
  return {
    state: 'refused',
    text: why,
    took: 0,
    error: refusal(
      'approval',
      'conflict',
      why,
      'Do not repeat the request unless a person asks for it.',
    ),
  }
}
