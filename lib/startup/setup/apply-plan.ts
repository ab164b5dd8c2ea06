/** Runs the steps of a plan in order and stops at the first failure. */

import type { Token, TokenRole } from '../../base/config/connections.ts'
import { AppError, toAppError } from '../../base/errors.ts'
import type { SetupSession } from './first-connection.ts'
import { readExistingAccess, type SetupStep } from './plan.ts'

export type RoleToken = Token & { roles: TokenRole[] }

/** Returns the new tokens. Throws `failed` with the failed command and the ones still to do. */
export const applyPlan = async (
  session: SetupSession,
  steps: SetupStep[],
  onStep?: (step: SetupStep) => void,
): Promise<RoleToken[]> => {
  const tokens: RoleToken[] = []
  for (const [index, step] of steps.entries()) {
    const { method, path, params } = step.call
    onStep?.(step)
    try {
      const answer = await session.call<{ value?: string } | null>(method, path, params)
      if (step.token)
        tokens.push({ id: step.token.id, roles: step.token.roles, secret: secretOf(answer) })
    } catch (error) {
      throw planError(toAppError(error), steps.slice(index))
    }
  }
  return tokens
}

const secretOf = (answer: { value?: string } | null): string => {
  if (!answer?.value)
    throw new AppError('failed', 'Proxmox created a token but returned no secret.')
  return answer.value
}

const planError = (cause: AppError, remaining: SetupStep[]) =>
  new AppError('failed', `${cause.message}\nThe command that failed: ${remaining[0]!.command}`, {
    cause,
    next: `${cause.next ?? ''}\nStill to do:\n${remaining.map((s) => `  ${s.command}`).join('\n')}`.trim(),
  })

/** Deletes the tokens, users, roles and pools that these steps create. Returns whether all are gone. */
export const undoSteps = async (session: SetupSession, steps: SetupStep[]): Promise<boolean> => {
  try {
    const { tokens, users, roles, pools } = await readExistingAccess(session)
    for (const { call, token } of [...steps].reverse()) {
      const id = String(token?.id ?? call.params.userid ?? call.params.roleid ?? call.params.poolid)
      const isMade =
        call.method === 'POST' && [tokens, users, roles, pools].some((all) => all.has(id))
      if (isMade) await session.call('DELETE', token ? call.path : `${call.path}/${id}`)
    }
    return true
  } catch {
    return false
  }
}
