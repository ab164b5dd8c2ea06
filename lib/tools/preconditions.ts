/** Checks before a tool call runs. Each throws an error with the id of its rule. */

import { AppError, type AppErrorKind } from '../base/errors.ts'
import { duration } from '../base/format.ts'
import { clean } from '../base/log.ts'
import type { Requester } from '../base/requester.ts'
import { limitAdvice } from '../base/requester.ts'
import type { Proxmox } from '../cluster/proxmox/client.ts'
import type { ClusterSnapshot } from '../cluster/state/types.ts'
import type { Rights } from '../safety/accounts/rights.ts'
import { type KillSwitch, stopError } from '../safety/kill-switch.ts'
import type { Decision } from '../safety/policy.ts'
import { rankOf } from '../safety/tiers.ts'
import type { Action } from './action-store.ts'
import type { GrantedApproval } from './approval-flow.ts'
import { type ActionTool, type PreparedAction, refusal, type Tool } from './define-tool.ts'
import { canUse, nearestTool, runningPhrase, scopeFor, toolNamed } from './registry.ts'

export const requireTool = (name: string): Tool => {
  const tool = toolNamed(name)
  if (tool) return tool
  const similar = nearestTool(name)
  throw refusal(
    'tool',
    'not-found',
    `Unknown tool ${JSON.stringify(clean(name).slice(0, 60))}.`,
    similar ? `Did you mean ${similar}?` : 'GET /api/tools lists them.',
  )
}

export const requireScope = (tool: Tool, caller: Requester): void => {
  if (canUse(tool, caller)) return
  throw refusal(
    'scope',
    'forbidden',
    tool.kind !== 'read' && caller.scope === 'view'
      ? `${clean(caller.name)} has read-only access; ${tool.name} changes something.`
      : `${clean(caller.name)} may not use ${tool.name}.`,
    limitAdvice(caller) ||
      `Create a token with the scope for it: jarvis token create --name NAME --scope ${scopeFor(tool)}`,
  )
}

/** The caller may be stored with a conversation or a job, so its present rights count. */
export const requireRights = (tool: Tool, caller: Requester, rights: Rights | undefined): void => {
  requireScope(tool, caller)
  const ended = rights?.whyEnded(caller, scopeFor(tool))
  if (ended) throw refusal('access', 'forbidden', ended, 'Ask an admin for access.')
}

/** Error kind for each policy rule, which decides the HTTP status. */
const ERROR_KINDS: Record<string, AppErrorKind> = {
  scope: 'forbidden',
  black: 'forbidden',
  stop: 'halted',
  rate: 'busy',
  'blast-radius': 'invalid',
  arguments: 'invalid',
  shape: 'invalid',
}

/** Throws if the policy refused the call. */
export const requireNotRefused = ({ verdict, tier, rule, reason, next }: Decision): void => {
  if (verdict !== 'refuse') return
  const kind = tier === 'BLACK' ? 'forbidden' : (ERROR_KINDS[rule] ?? 'conflict')
  throw refusal(rule, kind, reason, next)
}

export const requireNotStopped = (stop: Pick<KillSwitch, 'state'>): void => {
  const state = stop.state()
  if (state.pressed) throw stopError(state)
}

export const requireInTime = ({ hasTimedOut }: Requester): void => {
  if (hasTimedOut?.())
    throw refusal(
      'too-late',
      'timeout',
      'The plan took longer than its request could wait, so nothing was changed.',
      'Try again.',
    )
}

export const requireNoRunningAction = (
  tool: ActionTool,
  other: Action | undefined,
  now: number,
): void => {
  if (!other) return
  const doing = runningPhrase(other.tool) ?? tool.words.doing
  const since = duration((now - other.startedAt) / 1000)
  throw refusal(
    'one-at-a-time',
    'conflict',
    `${other.label} is ${doing} by ${clean(other.who)} (started ${since} ago).`,
    'Wait until it has finished.',
  )
}

export const requirePossible = (
  prepared: PreparedAction,
  { kind }: Pick<Requester, 'kind'>,
): void => {
  const { whyNot, code, notForMachines, label } = prepared
  if (whyNot !== undefined)
    throw new AppError('conflict', whyNot, {
      // A person has the state on the page, and the reason is often an entry of the form.
      ...(kind !== 'person' &&
        code !== 'nothing-to-mend' && { next: `Check the state of ${label}.` }),
      code,
      details: { rule: 'state' },
    })
  if (kind === 'machine' && notForMachines !== undefined)
    throw refusal('hazard', 'conflict', notForMachines, 'A person can still do it.')
}

/** Throws if the tier has risen since a person approved the action. */
export const requireUnchanged = (
  { label }: Pick<PreparedAction, 'label'>,
  { tier }: Pick<Decision, 'tier'>,
  approval: Pick<GrantedApproval, 'tier'> | undefined,
): void => {
  if (!approval || rankOf(tier) <= rankOf(approval.tier)) return
  throw refusal(
    'approval',
    'conflict',
    `${label} has changed since it was allowed.`,
    'Request a new approval.',
  )
}

/**
 * Reads quorum right before the write. Without quorum, a stopped guest cannot be started again, a
 * reboot leaves it down, and a delete destroys its disks (measured on PVE 9.2.11).
 */
export const requireQuorum = async (site: {
  proxmox: Pick<Proxmox, 'cluster'>
  cluster: { snapshot(): ClusterSnapshot }
}): Promise<void> => {
  const { nodes } = site.cluster.snapshot()
  // A single node has no quorum to lose, and its API could not be asked now.
  if (nodes.length === 1 && nodes[0]!.isProvedAlone) return
  const status = await site.proxmox.cluster.status()
  if (!status.cluster || status.cluster.quorate) return
  const online = status.nodes.filter((n) => n.online).length
  // A node without corosync keeps its last list of members.
  if (online === status.nodes.length)
    throw refusal(
      'quorum',
      'conflict',
      'The cluster has no quorum.',
      'Check that corosync runs on each node.',
    )
  throw refusal(
    'quorum',
    'conflict',
    `The cluster has no quorum: ${online} of ${status.nodes.length} nodes are online.`,
    'Bring nodes back until a majority is online.',
  )
}
