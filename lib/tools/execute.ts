/**
 * Runs every tool call, from pages, chat, API, MCP and runbooks: validates it, checks scope and
 * policy, then runs it, requests an approval or refuses it.
 */

import { AppError, errorText, messageOf, toAppError } from '../base/errors.ts'
import { visibleTo } from '../base/hidden-commands.ts'
import { clean } from '../base/log.ts'
import type { Requester } from '../base/requester.ts'
import type { Decision } from '../safety/policy.ts'
import type { Safety } from '../safety/safety.ts'
import { taintOfResult, taintOfWords } from '../safety/taint-sources.ts'
import { auditEntry, createActionStore } from './action-store.ts'
import { createApprovalFlow, type GrantedApproval } from './approval-flow.ts'
import { createClaims } from './claim.ts'
import type {
  ActionTool,
  ForwardingTool,
  OnBehalfOf,
  PreparedAction,
  ReadOnlyTool,
  ReadResult,
} from './define-tool.ts'
import { whyHeld } from './held.ts'
import { createOutputs } from './outputs.ts'
import { decide, decideWithoutApproval, limitedAs, taintContextOf } from './policy-input.ts'
import {
  requireInTime,
  requireNoRunningAction,
  requireNotRefused,
  requireNotStopped,
  requirePossible,
  requireQuorum,
  requireRights,
  requireScope,
  requireTool,
  requireUnchanged,
} from './preconditions.ts'
import { toolNamed } from './registry.ts'
import { createRunner } from './runner.ts'
import { createSiteScopes, type SiteScopes } from './site-scopes.ts'
import {
  type DryRun,
  type ExecutorResult,
  MAX_WAIT_MS,
  type Reader,
  type ToolExecutor,
  type ToolExecutorOptions,
  type ToolRequest,
} from './types.ts'

/** What is known about a request so far, for the audit log. */
type RequestDetails = { args?: Record<string, unknown>; target?: string; tier?: string }

export const createToolExecutor = (options: ToolExecutorOptions): ToolExecutor => {
  const { stop, clock, auditLog, safety } = options
  const { limits } = safety
  const actions = createActionStore({ ...options, findJob: options.clusterJobs?.jobs.find })
  const { claim, onEnd } = createClaims({ ...options, actions })
  const scopes = createSiteScopes({ ...options, actions })
  const outputs = createOutputs()
  const runner = createRunner({ ...options, actions, outputs, scopes, onEnd })
  const approvalFlow = createApprovalFlow({ ...options, actions, outputs, scopes })

  const execute = async (
    request: ToolRequest,
    approval?: GrantedApproval,
  ): Promise<ExecutorResult> => {
    const details: RequestDetails = {}
    const result = await attempt(request, approval, details)
    return details.args ? scopes.naming(requireTool(request.tool), details.args, result) : result
  }

  const attempt = async (
    request: ToolRequest,
    approval: GrantedApproval | undefined,
    details: RequestDetails,
  ): Promise<ExecutorResult> => {
    const since = clock.monotonic()
    try {
      const tool = requireTool(request.tool)
      // An approval is for the site that it was requested for.
      const raw = approval ? request.args : scopes.complete(tool, request.args, request.caller)
      const { args, key } = tool.parse(raw)
      Object.assign(details, { args, ...(key && { target: key }) })
      requireRights(tool, request.caller, options.rights)
      if (tool.kind === 'forward') return await forward(tool, args, request)
      return tool.kind === 'read'
        ? await runReadOnlyTool(tool, args, request, since)
        : await runActionTool(tool, { args, key, request, approval, details, since })
    } catch (thrown) {
      const appError = notCallers(toAppError(thrown))
      auditRefusal(options, { tool: request.tool, ...details }, request.caller, appError)
      if (appError.kind === 'broken') throw appError
      const took = (clock.monotonic() - since) / 1000
      return { state: 'refused', text: appError.message, took, error: appError }
    }
  }

  const runReadOnlyTool = async (
    tool: ReadOnlyTool,
    args: ReadCall['args'],
    request: ToolRequest,
    since: number,
  ) => {
    const { caller } = request
    const input = {
      tool: tool.name,
      rules: tool.rules,
      args,
      targets: [],
      caller,
      stopped: false,
      quorate: true,
    }
    const verdict = decideWithoutApproval(safety, { ...input, context: request.context })
    requireNotRefused(verdict)
    const { context } = scopes.of(tool, args)
    const read = () => tool.read(context, args, { caller, context: request.context })
    return runReadOnly(tool.name, read, { args, request, verdict, since })
  }

  /** The calls that it makes are judged one by one, so only a refusal of the tool itself counts here. */
  const forward = async (tool: ForwardingTool, args: ReadCall['args'], request: ToolRequest) => {
    const { name, rules } = tool
    const { caller, context } = request
    requireNotStopped(stop)
    const input = { tool: name, rules, args, targets: [], stopped: false, quorate: true }
    requireNotRefused(decideWithoutApproval(safety, { ...input, caller, context }))
    return tool.forward(scopes.of(tool, args).context, args, request)
  }

  /** Runs a read-only call and records it in the audit log. */
  const runReadOnly = async (tool: string, work: () => Promise<ReadResult>, call: ReadCall) => {
    const { args, request, verdict, since } = call
    const { caller } = request
    const { text, data, taintedBy } = await work()
    const took = (clock.monotonic() - since) / 1000
    const { tier, rule } = verdict
    const entry = auditEntry({ tool, args }, caller)
    auditLog.write({ ...entry, verdict: 'run', tier, rule, outcome: 'done', tookS: took })
    return { state: 'done', text, data, took, taintedBy } satisfies ExecutorResult
  }

  const requireFree = (tool: ActionTool, key: string, prepared: PreparedAction): void => {
    for (const one of [key, ...(prepared.holds?.changes ?? [])])
      requireNoRunningAction(tool, actions.runningOn(one), clock.now())
    const held = whyHeld(options, tool, key, prepared)
    if (held) throw held
  }

  const runActionTool = async (tool: ActionTool, call: ActionCall): Promise<ExecutorResult> => {
    const { args, key, request, approval, details, since } = call
    const { caller } = request
    if (!tool.mayOnlyRead) requireNotStopped(stop)
    const wasStopped = stop.state().pressed
    const before =
      approval || wasStopped
        ? undefined
        : approvalFlow.outcomeOfEarlierRequest(tool, args, key, request)
    if (before) return before
    const onBehalf = onBehalfOf(safety, request, approval)
    const site = scopes.of(tool, args)
    const prepared = approval?.prepared ?? (await site.prepare(tool, args, onBehalf))
    taintReader(safety, request, taintOfWords(prepared.label))
    const input = {
      tool: tool.name,
      rules: tool.rules,
      args,
      targets: prepared.targets,
      minimum: prepared.minimum,
      interruptsNothing: prepared.interruptsNothing,
      mayRunUnanswered: prepared.mayRunUnanswered,
      caller,
      context: request.context,
      doubt: request.doubt,
      approved: approval !== undefined,
      stopped: false,
      quorate: true,
    }
    const verdict = withOtherWay(decide(safety, input), prepared)
    details.tier = verdict.tier
    if (verdict.tier === 'BLACK' && caller.kind === 'machine' && !prepared.otherWay)
      limits.triedForbidden(limitedAs(caller), tool.name, caller.name)
    requireNotRefused(verdict)
    if (verdict.tier === 'GREEN' && prepared.read) {
      const stopped = wasStopped ? runner.closing : stop.signal()
      const signals = { stopped, closing: runner.closing }
      return runReadOnly(tool.name, () => prepared.read!(signals), {
        args,
        request,
        verdict,
        since,
      })
    }
    requireNotStopped(stop)
    requireFree(tool, key, prepared)
    requirePossible(prepared, caller)
    if (!tool.withoutQuorum && !prepared.withoutQuorum) await requireQuorum(site)
    // Check again: nothing is awaited between here and the claim, so no other call can get in
    // between.
    requireInTime(caller)
    requireRights(tool, caller, options.rights)
    requireNotStopped(stop)
    requireFree(tool, key, prepared)
    const decided = decide(safety, input)
    requireNotRefused(decided)
    requireUnchanged(prepared, decided, approval)
    if (decided.verdict === 'ask')
      return approvalFlow.ask(tool, {
        args,
        key,
        prepared,
        verdict: decided,
        request,
        tainted: onBehalf.tainted,
      })
    const action = claim(tool, { args, key, prepared, request, verdict: decided, approval })
    // The checks before count too, so that the answer comes before the time limit of a request.
    const waited = Math.max(0, clock.monotonic() - since)
    const waitMs = Math.max(0, (request.waitMs ?? MAX_WAIT_MS) - waited)
    return await runner.runAction(tool, action, prepared, waitMs)
  }

  return {
    async call(request) {
      const result = await execute(request)
      taintReader(safety, request, taintOf(request.tool, result))
      return result
    },
    schemaOf: scopes.schemaOf,
    dryRun: (request) => dryRun({ safety, stop, scopes }, request),
    open: approvalFlow.open,
    setOption: approvalFlow.setOption,
    async confirm(id, who, answer) {
      const { tool, args, approval } = await approvalFlow.confirm(id, who, answer)
      const { caller, waitMs } = who
      const result = await execute({ tool, args, caller, waitMs }, approval)
      if (result.state === 'refused') safety.approvals.cancelApproved(id, result.text)
      approvalFlow.announceEnd(id, caller.name)
      return result
    },
    deny: approvalFlow.deny,
    endWithoutRights: approvalFlow.endWithoutRights,
    action(id, reader) {
      const action = actions.find(id)
      if (!action || !reader) return action
      taintReader(safety, reader, taintOf(action.tool, action))
      const output = outputs.read(action, reader.caller)
      const visible = visibleTo(reader.caller, action)
      return output ? { ...visible, output } : visible
    },
    last: actions.latestOn,
    running: () => actions.running().filter(isShown),
    since: (at) => actions.startedSince(at).filter(isShown),
    async recover() {
      approvalFlow.endOfRemovedSites()
      await runner.recover()
    },
    sweep: actions.deleteOld,
    close: runner.close,
  }
}

const withOtherWay = (verdict: Decision, { otherWay }: PreparedAction): Decision =>
  otherWay ? { ...verdict, next: otherWay } : verdict

const isShown = (action: { tool: string }): boolean => {
  const tool = toolNamed(action.tool)
  return tool?.kind !== 'action' || !tool.isQuiet
}

/** Says what a call would do and how it would be judged; runs nothing. */
const dryRun = async (
  options: Pick<ToolExecutorOptions, 'safety' | 'stop'> & { scopes: SiteScopes },
  { tool: name, args: raw, caller, context: taintContext }: ToolRequest,
): Promise<DryRun> => {
  const { safety, stop, scopes } = options
  const tool = requireTool(name)
  const { args } = tool.parse(scopes.complete(tool, raw, caller))
  requireScope(tool, caller)
  const site = scopes.of(tool, args)
  if (tool.kind === 'forward') {
    const call = await tool.resolve(site.context, args)
    return dryRun(options, { ...call, caller, context: taintContext })
  }
  const prepared =
    tool.kind === 'action'
      ? await site.prepare(
          tool,
          args,
          onBehalfOf(safety, { tool: name, args: raw, caller, context: taintContext }),
        )
      : undefined
  taintReader(
    safety,
    { caller, context: taintContext },
    taintOfWords([prepared?.label, prepared?.plan]),
  )
  const stopped = tool.kind === 'action' && stop.state().pressed
  const targets = prepared?.targets ?? []
  const input = {
    tool: tool.name,
    rules: tool.rules,
    args,
    targets,
    minimum: prepared?.minimum,
    interruptsNothing: prepared?.interruptsNothing,
    mayRunUnanswered: prepared?.mayRunUnanswered,
    caller,
    context: taintContext,
    stopped,
    quorate: true,
  }
  return {
    tool: tool.name,
    site: scopes.nameOf(tool, args),
    label: prepared?.label ?? tool.title,
    plan: prepared?.plan,
    whyNot: prepared?.whyNot,
    code: prepared?.code,
    verdict: prepared
      ? withOtherWay(decide(safety, input), prepared)
      : decideWithoutApproval(safety, input),
  }
}

const taintOf = (tool: string, result: Parameters<typeof taintOfResult>[1]): string | undefined =>
  taintOfResult(tool, result, toolNamed(tool)?.rules)

/** Taints a machine with what it reads, before it gets it. People read as they like. */
const taintReader = (
  safety: Pick<Safety, 'taint'>,
  reader: Reader,
  source: string | undefined,
): void => {
  if (source !== undefined && reader.caller.kind === 'machine')
    safety.taint.taint(taintContextOf(reader), source)
}

type ReadCall = {
  args: Record<string, unknown>
  request: ToolRequest
  verdict: Decision
  since: number
}

type ActionCall = {
  args: Record<string, unknown>
  key: string
  request: ToolRequest
  approval: GrantedApproval | undefined
  details: RequestDetails
  since: number
}

/**
 * A person's own request is not tainted; an approved request keeps the taint that it was made
 * with.
 */
const onBehalfOf = (
  { taint }: Pick<Safety, 'taint'>,
  request: ToolRequest,
  approval?: GrantedApproval,
): OnBehalfOf => {
  const { name, kind, token, via, mandate } = request.caller
  const { job } = request
  if (kind === 'person')
    return {
      by: { name, kind },
      job,
      askedBy: approval?.askedBy,
      tainted: approval?.tainted ?? false,
    }
  const tainted = taint.taintedBy(taintContextOf(request)) !== undefined
  return { by: { name, kind: 'machine', ...(token && { token }) }, via, mandate, job, tainted }
}

const auditRefusal = (
  { auditLog, log }: Pick<ToolExecutorOptions, 'auditLog' | 'log'>,
  what: RequestDetails & { tool: string },
  caller: Requester,
  appError: AppError,
) => {
  try {
    auditLog.write({
      ...auditEntry({ ...what, tool: clean(what.tool).slice(0, 60) }, caller),
      verdict: 'refuse',
      tier: what.tier,
      rule: appError.details?.rule,
      outcome: 'refused',
      reason: errorText(appError).slice(0, 500),
    })
  } catch (error) {
    log.error('tools: cannot write a refusal to the audit log', { reason: messageOf(error) })
  }
}

/** Proxmox refuses the API token of Jarvis, not that of the caller, who would throw a good one away. */
const notCallers = (error: AppError): AppError =>
  error.kind === 'unauthorized'
    ? new AppError('failed', error.message, {
        ...(error.next && { next: error.next }),
        ...(error.details && { details: error.details }),
        cause: error,
      })
    : error
