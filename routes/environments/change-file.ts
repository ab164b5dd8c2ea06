/** Changes an environment file through its tool, so that STOP, levels and the audit log apply. */
import { actionOutcomes, answerStarted, asFailure, type StartedJson } from '../cluster/actions.ts'
import type { AppContext } from '../context.ts'
import { callerIn } from '../http/request.ts'
import type { Ctx } from '../http/respond.ts'

export const fileOutcomes = {
  202: { ...actionOutcomes[202], summary: 'The change waits for an approval.' },
  307: actionOutcomes[307],
  503: 'STOP is pressed.',
}

/** The response if the change has to wait; undefined if it is done. Throws why it was refused. */
export const changeFile = async (
  c: Ctx<StartedJson>,
  { tools, environmentFiles }: AppContext,
  action: 'write' | 'rename' | 'delete',
  args: { name: string; text?: string; version?: string; copy?: string; to?: string },
): Promise<Response | undefined> => {
  // The audit log keeps the arguments of refused calls, and a mistake may be a secret in the text.
  if (args.text !== undefined) environmentFiles.requireValid(args.name, args.text)
  const result = await tools.call({ tool: `environment_file_${action}`, args, caller: callerIn(c) })
  if (result.error) throw asFailure(result)
  const isDone = result.state === 'done' || result.state === 'warnings'
  return isDone ? undefined : answerStarted(c, result, () => '', undefined)
}
