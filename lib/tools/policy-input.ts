/**
 * Asks the policy about a tool call, with its requester, taint and limits. Limits depend on the
 * tier, so the policy runs a second time when one is reached.
 */

import { keyOf } from '../base/keys.ts'
import type { Requester } from '../base/requester.ts'
import { isRunToken } from '../base/requester.ts'
import { keyIn, refIn } from '../base/sites.ts'
import { isExempt } from '../base/tools/declared.ts'
import type { ToolRules } from '../base/tools/types.ts'
import type { Decision, PolicyCaller, PolicyContext, PolicyQuestion } from '../safety/policy.ts'
import type { Safety } from '../safety/safety.ts'
import type { Target, TierRule } from '../safety/tiers.ts'
import { siteOfArgs } from './site-arguments.ts'

export type PolicyInput = {
  tool: string
  rules: ToolRules
  args: Record<string, unknown>
  targets: readonly Target[]
  caller: Requester
  /** The conversation, such as `conversation/12`. Without it, the caller's own session or token. */
  context?: string | undefined
  /** See `ToolRequest`. */
  doubt?: string | undefined
  approved?: boolean | undefined
  /** See `PreparedAction`. */
  minimum?: TierRule | undefined
  interruptsNothing?: boolean | undefined
  mayRunUnanswered?: boolean | undefined
  stopped: boolean
  /** True if quorum was just checked. Dry runs assume it. */
  quorate: boolean
}

/**
 * The machine whose limits count: a token shares them with the machine that made it, or a new token
 * would be a way around them.
 */
export const limitedAs = ({ token, name }: Requester): string => token?.family ?? token?.id ?? name

/** A runbook bounds its own tries, so its actions that interrupt nothing count for no hourly limit. */
export const isLimited = (
  { kind, runbook, isSchedule, obeysLimits = !isSchedule }: Requester,
  { interruptsNothing }: Pick<PolicyInput, 'interruptsNothing'>,
): boolean => kind === 'machine' && obeysLimits && !(runbook && interruptsNothing)

/** Limits count for all sites together, so their targets are refs. */
export const targetsIn = (args: PolicyInput['args'], targets: readonly Target[]): Target[] => {
  const site = siteOfArgs(args)
  return targets.map((t) => ({ ...t, id: refIn(site, t.id), node: t.node && refIn(site, t.node) }))
}

/** The key under which taint is stored. */
export const taintContextOf = ({
  caller,
  context,
}: Pick<PolicyInput, 'caller' | 'context'>): string => {
  if (context !== undefined) return context
  const { token, session, kind, name } = caller
  // Unlike that of other tokens, this taint never ends.
  if (isRunToken(token)) return limitedAs(caller)
  if (token && token.family !== COMMAND_LINE) return `token/${limitedAs(caller)}`
  return `session/${session?.id ?? `${kind} ${token?.family ?? name}`}`
}

/** The name of the command line as a requester, and the family of the tokens that it made. */
export const COMMAND_LINE = 'command line'

export const decide = (safety: Safety, input: PolicyInput): Decision => {
  const { caller } = input
  const question = questionOf(safety, input)
  const first = safety.judge(question)
  if (!isLimited(caller, input) || first.tier === 'GREEN' || first.verdict === 'refuse')
    return first
  const limit = safety.limits.findLimit({
    caller: limitedAs(caller),
    name: caller.name,
    tool: input.tool,
    rules: input.rules,
    tier: first.tier,
    targets: targetsIn(input.args, input.targets),
  })
  if (!limit) return first
  return safety.judge({ ...question, context: { ...question.context, limit } })
}

/** For tools that have no approvals of their own: an override that would ask for one refuses them. */
export const decideWithoutApproval = (safety: Safety, input: PolicyInput): Decision => {
  const decision = decide(safety, input)
  if (decision.verdict !== 'ask' || decision.tier === input.rules.tier.lowest) return decision
  const what = input.rules.tier.lowest === 'GREEN' ? 'a read-only tool' : 'this tool'
  return {
    ...decision,
    verdict: 'refuse',
    reason: `An override makes ${input.tool} ${decision.tier}, and ${what} cannot be approved. ${decision.reason}`,
    next: 'An admin can remove the override on /settings/automation.',
  }
}

const questionOf = (safety: Safety, input: PolicyInput): PolicyQuestion => {
  const { tool, rules, args, targets, caller, stopped, quorate, approved, minimum } = input
  const taintedBy = safety.taint.taintedBy(taintContextOf(input))
  const context: PolicyContext = {
    ...safety.policyContext(siteOfArgs(args)),
    tainted: taintedBy !== undefined,
    taintedBy,
    quorate,
    stopped,
  }
  return {
    tool,
    rules,
    args,
    targets,
    caller: policyCaller(caller),
    isMandated: isMandated(input),
    context,
    approved,
    minimum,
    doubt: input.doubt,
    interruptsNothing: input.interruptsNothing,
    mayRunUnanswered: input.mayRunUnanswered,
  }
}

const isMandated = ({ caller: { mandate }, args, targets, rules }: PolicyInput): boolean =>
  mandate !== undefined &&
  isExempt(rules, 'as mandated') &&
  targets.length === 1 &&
  targets[0]!.kind === 'guest' &&
  keyIn(siteOfArgs(args), keyOf('guest', targets[0]!.id)) === mandate.guest

const policyCaller = ({
  kind,
  scope,
  runbook,
  choice,
  isUnanswered,
  isSchedule,
  asked,
}: Requester): PolicyCaller => ({
  kind,
  scope,
  runbook,
  choice,
  isUnanswered,
  isSchedule,
  asked,
})
