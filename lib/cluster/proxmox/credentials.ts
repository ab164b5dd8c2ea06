/** Authorization header for API tokens. Secrets never appear in URLs, logs or errors. */

import type { Token, TokenRole } from '../../base/config/connections.ts'
import { AppError } from '../../base/errors.ts'
import { isTokenId } from '../../base/token-id.ts'

/** Throws `forbidden` if no token is configured for the role. */
export const authorization = (
  role: TokenRole,
  token: Token | undefined,
): Record<string, string> => {
  if (!token)
    throw new AppError('forbidden', `No token is configured for the role ${role}.`, {
      next: `Create one with jarvis setup --add ${role}, or add the role ${role} to an existing token in jarvis.yaml.`,
    })
  if (!isTokenId(token.id) || !/^[!-~]+$/.test(token.secret))
    throw new AppError('invalid', `The token for the role ${role} has the wrong format.`, {
      next: 'Its id is USER@REALM!NAME, its secret a UUID.',
    })
  return { Authorization: `PVEAPIToken=${token.id}=${token.secret}` }
}
