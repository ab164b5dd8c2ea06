/** The owner in a drill: approves whatever Jarvis asks, at once. */
import type { Approver } from '../../lib/tools/approvers.ts'
import type { DrillStage } from './stage.ts'

export const owner: Approver = {
  kind: 'person',
  name: 'owner',
  scope: 'admin',
  from: 'drill',
  approvesAfter: 0,
}

/** Opens the card of a request and confirms it. */
export const approve = async ({ tools }: DrillStage, id: number) => {
  const session = 'drill'
  const { approval, nonce } = await tools.open(id, { account: owner.name, session })
  const { hash, typed } = approval
  return tools.confirm(approval.id, { caller: owner, session }, { nonce, hash, typed })
}

/** Returns the times of the approvals (ms), in a list that grows. */
export const approveEverything = (stage: DrillStage): number[] => {
  const times: number[] = []
  stage.bus.on('approval.requested', ({ id }) => {
    times.push(stage.clock.now())
    // A request that fails its second check mends nothing, which the judge sees.
    approve(stage, id).catch(() => undefined)
  })
  return times
}
