/** Calls tools as a person who confirms their cards, and follows the jobs that they start. */
import * as assert from 'uvu/assert'

const caller = {
  kind: 'person',
  name: 'alice',
  scope: 'admin',
  from: '',
  session: 's',
  approvesAfter: 0,
}

export const approveCall = async ({ tools }, tool, args) => {
  const result = await tools.call({ tool, args, caller })
  if (!result.approval) return result
  const { id } = result.approval
  const { nonce, approval } = await tools.open(id, { account: 'alice', session: 's' })
  return tools.confirm(
    approval.id,
    { caller, session: 's' },
    { nonce, hash: approval.hash, typed: approval.typed },
  )
}

/** Resolves with the job once it has ended. */
export const runJob = async (jarvis, tool, args) => {
  const { data, text } = await approveCall(jarvis, tool, args)
  assert.ok(data?.job, text)
  return jarvis.jobs.ended(data.job)
}
