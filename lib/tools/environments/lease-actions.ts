/** What the end of a lease does: tool calls, with the checks and the record of every other one. */
import { randomUUID } from 'node:crypto'
import type { Requester } from '../../base/requester.ts'
import type { LeaseActions } from '../../workspaces/environments/leases.ts'
import type { ToolExecutor } from '../types.ts'

/** A person has approved the lease with the environment, as with a runbook. */
const LEASES: Requester = {
  kind: 'machine',
  name: 'leases',
  scope: 'operate',
  from: '',
  runbook: true,
}

export const leaseActions = (
  tools: Pick<ToolExecutor, 'call'>,
): Pick<LeaseActions, 'expire' | 'start'> => {
  const call = (tool: string) => async (name: string) => {
    // No call depends on the result of another, so the error of one must not taint the next.
    const context = `session/lease ${randomUUID()}`
    const { state, text } = await tools.call({ tool, args: { name }, caller: LEASES, context })
    return state === 'done' || state === 'running' ? undefined : text
  }
  return { expire: call('environment_expire'), start: call('environment_start') }
}
