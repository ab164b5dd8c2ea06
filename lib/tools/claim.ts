/** Claims a target for an action: its row, its approval and the limits of machines in one transaction. */
import { AppError, messageOf, toAppError } from '../base/errors.ts'
import type { Decision } from '../safety/policy.ts'
import type { Action, ActionStore } from './action-store.ts'
import type { GrantedApproval } from './approval-flow.ts'
import type { ActionTool, PreparedAction } from './define-tool.ts'
import { type ActionEnding, isKnown } from './outcome.ts'
import { isLimited, limitedAs, targetsIn } from './policy-input.ts'
import { requireNoRunningAction } from './preconditions.ts'
import type { ToolExecutorOptions, ToolRequest } from './types.ts'

type Claim = {
  args: Record<string, unknown>
  /** The target. */
  key: string
  request: ToolRequest
  approval: GrantedApproval | undefined
  prepared: PreparedAction
  verdict: Decision
}

type ClaimsOptions = Pick<ToolExecutorOptions, 'db' | 'clock' | 'log' | 'safety'> & {
  actions: ActionStore
}

/** `claim` throws `conflict` if the target is taken or the approval used, `halted` if nothing can be stored. */
export const createClaims = ({ db, clock, log, safety, actions }: ClaimsOptions) => {
  const { limits } = safety
  /** By action id: the running actions of machines whose failure would count against their limits. */
  const counted = new Map<number, { limitId: number; prepared: PreparedAction }>()

  /** Writes the action and its audit entry before anything runs. If that fails, nothing runs. */
  const claim = (tool: ActionTool, claimed: Claim): Action => {
    const { args, key, prepared, request, verdict, approval } = claimed
    const { caller } = request
    const action = requireRecorded(() =>
      db.tx(() => {
        if (
          approval &&
          !safety.approvals.redeem(approval.id, { tool: tool.name, args, target: key })
        )
          throw approvalUsed()
        const begun = actions.begin({
          tool: tool.name,
          args,
          target: key,
          label: prepared.label,
          caller,
          tier: verdict.tier,
          rule: verdict.rule,
          before: prepared.plan.before,
          approval: approval?.id,
          askedBy: approval?.askedBy,
          effect: prepared.effect,
        })
        if (begun && approval) safety.approvals.linkAction(approval.id, begun.id)
        if (begun && isLimited(caller, prepared)) countForLimits(tool, begun, claimed)
        return begun
      }),
    )
    if (action) return action
    requireNoRunningAction(tool, actions.runningOn(key), clock.now())
    throw new AppError('conflict', `Not done: another action was running on ${prepared.label}.`, {
      next: 'It has ended now. Try again.',
    })
  }

  /** Runs in the transaction of the claim, so that simultaneous calls see each other's counts. */
  const countForLimits = (
    { name: tool }: ActionTool,
    { id }: Action,
    { args, request, verdict: { tier }, prepared }: Claim,
  ): void => {
    const targets = targetsIn(args, prepared.targets)
    const caller = limitedAs(request.caller)
    const limitId = limits.started({ caller, tool, tier, targets })
    // An action that interrupts nothing, such as a start, does no harm when it fails.
    if (!prepared.interruptsNothing) counted.set(id, { limitId, prepared })
  }

  const onEnd = (action: number, { state, hasKnownCause }: ActionEnding): void => {
    const { limitId, prepared } = counted.get(action) ?? {}
    counted.delete(action)
    if (limitId === undefined) return
    if (state === 'failed' && !hasKnownCause) limits.failed(limitId)
    prepared
      ?.awaitWork?.()
      .then((work) => work?.result === 'failed' && !isKnown(work.text) && limits.failed(limitId))
      .catch((error) => log.warn('tools: a failure was not counted', { reason: messageOf(error) }))
  }

  return { claim, onEnd }
}

const approvalUsed = () =>
  new AppError('conflict', 'Not done: this approval was already used or has expired.', {
    next: 'Request a new approval.',
    details: { rule: 'approval' },
  })

const requireRecorded = <T>(work: () => T): T => {
  try {
    return work()
  } catch (cause) {
    if (cause instanceof AppError && cause.details?.rule === 'approval') throw cause
    throw new AppError(
      'halted',
      `${messageOf(cause)} Nothing was changed, because the action could not be recorded.`,
      {
        cause,
        next: toAppError(cause).next ?? 'See the server log.',
        details: { rule: 'record' },
      },
    )
  }
}
