/**
 * The policy: decides whether a call runs, needs an approval or is refused. It reads no clock,
 * database or network, so the same question always gets the same decision. Tiers, quorum,
 * protection and BLACK apply to everyone; levels, limits and taint only to machines.
 */

import { clean } from '../base/log.ts'
import type { RepairChoice } from '../base/requester.ts'
import { isExempt, rulesOf } from '../base/tools/declared.ts'
import type { ToolRules } from '../base/tools/types.ts'
import type { CommandDecision, CommandPolicy } from './commands/command-policy.ts'
import type { Protection } from './dependencies.ts'
import { findException, type GuestException, permits } from './exceptions.ts'
import { type AutomationLevel, levels } from './levels.ts'
import {
  higher,
  isApiService,
  type Override,
  rankOf,
  type Target,
  type Tier,
  type TierRule,
  tierFor,
  withOverrides,
} from './tiers.ts'

export type PolicyCaller = {
  /**
   * A browser session, or the command line with a password, is a person. Everything else is a
   * machine.
   */
  kind: 'person' | 'machine' | 'wall'
  scope: 'view' | 'operate' | 'admin'
  /** A step of a runbook, which a person has read and enabled. */
  runbook?: boolean | undefined
  /** What the owner has chosen for the repair that this step belongs to. */
  choice?: RepairChoice | undefined
  /** Jarvis has announced this repair, and nobody has answered in the time that an admin has allowed. */
  isUnanswered?: boolean | undefined
  /** A schedule that a person has approved. */
  isSchedule?: boolean | undefined
  /** False: no person asked; the machine acts on its own. */
  asked?: boolean | undefined
}

export type PolicyContext = {
  level: AutomationLevel
  /** The context has read text written by others: logs, notes, web pages, mail. */
  tainted: boolean
  /** What it has read: `read_log`, `the name of guest/108`. */
  taintedBy?: string | undefined
  /** Undefined if unknown, which counts as no quorum. A standalone node is quorate. */
  quorate: boolean | undefined
  /** Undefined if the dependency graph could not be built. Then every change is RED. */
  protection: Protection | undefined
  /** The limit that a machine has reached. */
  limit?: { rule: string; reason: string } | undefined
  readOnly: boolean
  stopped: boolean
  /** Local hour, 0 to 23. */
  hour: number
  /** Hours in which level 4 asks first. */
  night?: readonly [from: number, until: number] | undefined
  overrides?: readonly Override[] | undefined
  exceptions?: readonly GuestException[] | undefined
}

export type PolicyQuestion = {
  tool: string
  /** From the definition of the tool. Default: those that the tool of this name declares. */
  rules?: ToolRules | undefined
  args: Record<string, unknown>
  targets: readonly Target[]
  caller: PolicyCaller
  context: PolicyContext
  /** The lowest tier that is safe at the target, whatever the call itself has. */
  minimum?: TierRule | undefined
  /** See `PreparedAction`. */
  interruptsNothing?: boolean | undefined
  mayRunUnanswered?: boolean | undefined
  /** See `ToolRequest`. */
  doubt?: string | undefined
  /** A person has approved exactly this call. Set by the tool executor, never by an argument. */
  approved?: boolean | undefined
  /** The caller has a mandate for the one guest of this call, and the tool runs under a mandate. */
  isMandated?: boolean | undefined
}

export type Decision = {
  verdict: 'run' | 'ask' | 'refuse'
  tier: Tier
  /** Id of the rule that decided, for the audit log. */
  rule: string
  reason: string
  /** The next step. */
  next?: string | undefined
  /** For commands: what exactly will run. */
  line?: string | undefined
  argv?: string[] | undefined
}

export type Policy = (question: PolicyQuestion) => Decision

const isExemptFrom = (check: 'quorum' | 'protection', { rules, args }: PolicyQuestion): boolean =>
  isExempt(rules, check) || (isExempt(rules, 'as API repair') && isApiService(String(args.service)))

/** Creates the policy. `shell` decides about commands. */
export const createPolicy =
  ({ shell }: { shell: Pick<CommandPolicy, 'judge'> }): Policy =>
  (asked) => {
    const rules = asked.rules ?? rulesOf(asked.tool)
    const question = { ...asked, rules }
    const by = rules && 'by' in rules.tier ? rules.tier.by : undefined
    if (by !== 'node command' && by !== 'guest command') return decide(question, undefined)
    const { command } = question.args
    if (typeof command !== 'string')
      return refuse('RED', 'arguments', 'The command is missing.', 'Set the argument "command".')
    return decide(question, shell.judge(command, by === 'guest command' ? 'guest' : 'node'))
  }

const decide = (question: PolicyQuestion, shell: CommandDecision | undefined): Decision => {
  const { tool, rules } = question
  const targets = [...question.targets, ...(shell?.targets ?? []).map((t) => ({ ...t }))]
  const line: TierRule | undefined = shell
    ? { tier: shell.tier, reason: shell.reason }
    : tierFor({ tool, rules, args: question.args, targets })
  if (!line) return refuse('RED', 'tool', `Unknown tool ${plain(tool)}.`, 'See the list of tools.')
  const isIrreversible = rules?.destroysGuest === true || shell?.destroys !== undefined
  const tierDecision = finalTier({ ...question, targets }, line, isIrreversible)
  const refusal = shell && shellRefusal(shell, tierDecision.tier)
  const verdict = refusal ?? decideByTier({ ...question, targets }, tierDecision)
  return shell?.runnable && verdict.verdict !== 'refuse'
    ? { ...verdict, ...commandOf(shell) }
    : verdict
}

const commandOf = ({ line, argv }: CommandDecision) => ({
  ...(line !== undefined && { line }),
  ...(argv && { argv }),
})

const shellRefusal = (shell: CommandDecision, tier: Tier): Decision | undefined =>
  shell.runnable
    ? undefined
    : refuse(higher(shell.tier, tier), shell.rule, `Not run: ${shell.reason}.`, shell.next)

type TierDecision = TierRule & {
  rule: string
  /** Set if protection keeps a script or a model from an action that interrupts nothing. */
  guardedBecause?: string | undefined
}

/** Applies overrides and protection, which can only raise the tier. */
const finalTier = (
  question: PolicyQuestion,
  line: TierRule,
  isIrreversible: boolean,
): TierDecision => {
  const { tool, rules, targets, context, minimum, caller } = question
  const strict = withOverrides(line, context.overrides ?? [], { tool, targets, hour: context.hour })
  let tierDecision: TierDecision = { ...strict, rule: strict === line ? 'tier' : 'settings' }
  const raise = (tier: Tier, rule: string, reason: string) => {
    if (rankOf(tier) > rankOf(tierDecision.tier)) tierDecision = { tier, rule, reason }
  }
  if (minimum) raise(minimum.tier, 'target', minimum.reason)
  if (tierDecision.tier === 'GREEN' || isExemptFrom('protection', question)) return tierDecision
  if (!context.protection)
    raise('RED', 'protection', 'the dependencies in the cluster are unknown now')
  // Protection guards only what works.
  if (question.interruptsNothing && (caller.runbook || caller.kind === 'person'))
    return tierDecision
  for (const target of targets) {
    const protectedObject = context.protection?.of(target)
    if (!protectedObject) continue
    // A start takes nothing from those who depend on the guest, so a runbook may, and others if
    // the owner allows it.
    const isAllowed = caller.runbook || permits(exceptionFor([target], context), tool, rules)
    if (isExempt(rules, 'as guest start') && isAllowed) continue
    const reason = `${protectedObject.label} is protected: ${protectedObject.why[0]}`
    if (question.interruptsNothing) tierDecision.guardedBecause = reason
    else raise('RED', 'protection', reason)
    if (protectedObject.vital && isIrreversible && !target.keepsRunning)
      raise(
        'BLACK',
        'protection',
        `Jarvis itself depends on ${protectedObject.label}: ${protectedObject.why[0]}`,
      )
  }
  return tierDecision
}

const decideByTier = (question: PolicyQuestion, tierDecision: TierDecision): Decision => {
  const { caller, context } = question
  const { tier } = tierDecision
  if (tier === 'BLACK')
    return refuse(
      tier,
      tierDecision.rule === 'tier' ? 'black' : tierDecision.rule,
      sentence('Forbidden', tierDecision.reason),
      'A person can do it in a terminal.',
    )
  if (tier === 'GREEN') return decideGreen(caller, context, tierDecision)
  const refusal = refusalForEveryone(question, tier)
  if (refusal) return refusal
  if (question.approved) return run(tier, 'approval', 'A person has approved exactly this.')
  if (caller.kind === 'person') return decideForPerson(tierDecision)
  return decideForMachine(question, tierDecision)
}

const decideGreen = (
  caller: PolicyCaller,
  { level }: PolicyContext,
  { tier, reason }: TierDecision,
): Decision =>
  level === 1 && caller.kind === 'machine' && caller.asked === false
    ? refuse(
        tier,
        'level',
        'At level 1, Jarvis reads only what a person asks for.',
        'Raise the level in the settings.',
      )
    : run(tier, 'tier', sentence('Runs', reason))

/** Reasons to refuse that apply to everyone, most important first. */
const refusalForEveryone = (question: PolicyQuestion, tier: Tier): Decision | undefined => {
  const { caller, context } = question
  if (caller.kind === 'wall' || caller.scope === 'view')
    return refuse(
      tier,
      'scope',
      'The caller has read-only access.',
      'Use a session or a token with the scope operate.',
    )
  if (context.stopped)
    return refuse(tier, 'stop', 'STOP is pressed.', 'Only a person can release it.')
  if (context.readOnly)
    return refuse(
      tier,
      'read-only',
      'Read-only mode is on.',
      'A person can turn it off in the settings.',
    )
  if (context.quorate !== true && !isExemptFrom('quorum', question))
    return refuse(
      tier,
      'quorum',
      context.quorate === false
        ? 'The cluster has no quorum.'
        : 'It is unknown whether the cluster has quorum.',
      'Bring nodes back until a majority is online.',
    )
  return undefined
}

const decideForPerson = ({ tier, rule, reason }: TierDecision): Decision =>
  tier === 'YELLOW'
    ? run(tier, 'consent', 'A person requested it, and it can be undone.')
    : ask(tier, rule, whyRed(rule, reason))

/** The reason of an override is free text, which may not be a clause. */
const whyRed = (rule: string, reason: string): string =>
  rule === 'settings' ? `an override in the settings asks for it (${reason})` : reason

const exceptionFor = (targets: readonly Target[], { exceptions = [], hour }: PolicyContext) =>
  findException(exceptions, targets, hour)

const exceptionText = ({ vmid, why }: GuestException) => `the exception for guest ${vmid} (${why})`

const decideForMachine = (
  question: PolicyQuestion,
  { tier, rule, reason, guardedBecause }: TierDecision,
): Decision => {
  const { tool, rules, targets, caller, context, doubt, isMandated } = question
  const { level, limit, tainted, taintedBy } = context
  const line = levels[level] ?? levels[1]
  const may = tier === 'YELLOW' ? line.YELLOW : line.RED
  if (may === 'refuse')
    return refuse(
      tier,
      'level',
      `Machines may not do this at level ${level}.`,
      'A person can do it, or raise the level in the settings.',
    )
  const exception = exceptionFor(targets, context)
  if (exception?.allows === 'nothing')
    return refuse(
      tier,
      'exception',
      `Not allowed by ${exceptionText(exception)}.`,
      'A person can do it.',
    )
  if (isMandated)
    return (
      refuseIfStricter(question, tier) ??
      run(tier, 'mandate', 'An admin has let a model work in this guest.')
    )
  if (caller.isSchedule && isExempt(rules, 'as scheduled') && !limit && rule !== 'settings')
    return exception && exception.allows !== 'reversible'
      ? refuse(tier, 'exception', `Not allowed by ${exceptionText(exception)}.`)
      : run(tier, 'schedule', 'A person has approved the schedule.')
  // A repair that stops silently is worse than one more question, unless nobody is there to answer.
  if (limit?.rule === 'rate' && (caller.runbook || caller.isSchedule) && !caller.isUnanswered)
    return ask(tier, limit.rule, `an hourly limit is reached (${limit.reason.replace(/\.$/, '')})`)
  if (limit?.rule === 'blast-radius')
    return refuse(tier, limit.rule, limit.reason, 'Call it for each, or ask a person to do it.')
  if (limit) return refuse(tier, limit.rule, limit.reason, 'Wait, or ask a person to do it.')
  if (caller.isUnanswered && question.mayRunUnanswered && caller.choice !== 'ask')
    return (
      refuseIfStricter(question, tier) ??
      run(tier, 'no-answer', 'Nobody has answered, and an admin allows what can be undone.')
    )
  if (tier !== 'YELLOW') return ask(tier, rule, whyRed(rule, reason))
  if (guardedBecause) return ask(tier, 'protection', guardedBecause)
  if (rules?.asksMachines) return ask(tier, 'tier', 'only a person may make this change')
  if (tainted)
    return ask(
      tier,
      'taint',
      `the requester has read text written by others${taintedBy === undefined ? '' : ` (${clean(taintedBy)})`}`,
    )
  if (doubt) return ask(tier, 'doubt', doubt)
  if (caller.choice && caller.choice !== 'by-itself')
    return ask(tier, 'repair', 'this repair is set to ask first')
  if (exception)
    return permits(exception, tool, rules)
      ? run(tier, 'exception', `Allowed by ${exceptionText(exception)}.`)
      : ask(tier, 'exception', `${exceptionText(exception)} asks for it`)
  if (caller.choice) return run(tier, 'repair', 'This repair is set to run by itself.')
  const isMildRepair = level >= 3 && caller.runbook && isExempt(rules, 'asking at level 3')
  // A higher level must not leave a service down that level 3 would restart.
  if (level === 4 && isNight(context) && !isMildRepair)
    return ask(tier, 'night', 'automation level 4 asks first at night')
  if (may === 'run' || isMildRepair)
    return run(tier, 'level', `Allowed at level ${level}: ${reason}.`)
  return ask(tier, 'level', `automation level ${level} asks before such a change`)
}

/** A standing permission yields to the owner's stricter rules. An override cannot raise RED, so it is asked whether it would raise a reversible change. */
const refuseIfStricter = (
  { tool, targets, caller, context }: PolicyQuestion,
  tier: Tier,
): Decision | undefined => {
  const { overrides = [], hour } = context
  const exception = exceptionFor(targets, context)
  const strict = withOverrides({ tier: 'YELLOW', reason: '' }, overrides, { tool, targets, hour })
  if (caller.asked === false && exception && exception.allows !== 'reversible')
    return refuse(tier, 'exception', `Not allowed by ${exceptionText(exception)}.`)
  if (caller.asked === false && strict.tier !== 'YELLOW')
    return refuse(tier, 'settings', `Not run, because ${whyRed('settings', strict.reason)}.`)
  return undefined
}

const isNight = ({ night, hour }: PolicyContext): boolean => {
  if (!night) return false
  const [from, until] = night
  return from <= until ? from <= hour && hour < until : hour >= from || hour < until
}

const run = (tier: Tier, rule: string, reason: string): Decision => ({
  verdict: 'run',
  tier,
  rule,
  reason,
})
const ask = (tier: Tier, rule: string, because: string): Decision => ({
  verdict: 'ask',
  tier,
  rule,
  reason: `This needs approval because ${because}.`,
  next: 'Review the request on /approvals.',
})
const refuse = (tier: Tier, rule: string, reason: string, next?: string): Decision => ({
  verdict: 'refuse',
  tier,
  rule,
  reason,
  ...(next !== undefined && { next }),
})

const sentence = (start: string, reason: string) => `${start}: ${reason}.`
const plain = (text: string) =>
  JSON.stringify(
    String(text)
      .replace(/[^\x20-\x7e]/g, '?')
      .slice(0, 60),
  )
