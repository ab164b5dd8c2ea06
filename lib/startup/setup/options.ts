/** Validates the operator's choices: roles, pool, storages and tokens. */

import { TOKEN_ROLES, type TokenRole } from '../../base/config/connections.ts'
import { AppError } from '../../base/errors.ts'
import { isTokenId } from '../../base/token-id.ts'
import type { RoleToken } from './apply-plan.ts'
import { defaultPlaces, type Places } from './rights.ts'

export const roles: readonly TokenRole[] = TOKEN_ROLES

/** Parses roles; `audit` is always included, because every read needs it. Throws `invalid`. */
export const rolesFrom = (words: string[]): TokenRole[] => {
  const wrong = words.find((word) => !roles.includes(word as TokenRole))
  if (wrong !== undefined)
    throw new AppError('invalid', `"${wrong}" is not a role.`, {
      next: `Use ${roles.join(', ')}.`,
    })
  return roles.filter((role) => role === 'audit' || words.includes(role))
}

/**
 * Characters that Proxmox allows in pool and storage ids. They become part of root shell commands.
 */
const ID = /^[a-z0-9][\w.-]*$/i

/** Validates the names of the pool and the storages. Throws `invalid`. */
export const placesFrom = (pool: string | undefined, storages: string[]): Places => {
  const places = { pool: pool || defaultPlaces.pool, storages }
  const wrong = [places.pool, ...storages].find((name) => !ID.test(name))
  if (wrong !== undefined)
    throw new AppError('invalid', `"${wrong}" is not a valid name for a pool or storage.`, {
      next: 'Use letters, digits, dots, dashes and underscores, for example jarvis or local-zfs.',
    })
  return places
}

/** Proxmox' rule for the part after `!` (pve-access-control, `token_subid_regex`). Throws `invalid`. */
export const tokenNameFrom = (name: string | undefined): string | undefined => {
  if (name === undefined || /^[a-z][\w.-]+$/i.test(name)) return name
  throw new AppError('invalid', `"${name}" is not a valid name for a token.`, {
    next: 'Begin with a letter, then use letters, digits, dots, dashes and underscores.',
  })
}

export type GivenToken = { role: TokenRole; id: string; secret: string }

/**
 * Collects tokens that were created by hand. Roles without a secret are left out; one token may
 * serve several roles. Throws `invalid`; messages never contain a secret.
 */
export const tokensFrom = (entries: GivenToken[]): RoleToken[] => {
  const tokens: RoleToken[] = []
  for (const { role, id, secret } of entries) {
    if (!secret) continue
    if (!isTokenId(id))
      throw new AppError('invalid', `"${id}" is not a token id.`, {
        next: 'Write it as user@realm!name, for example jarvis-audit@pve!jarvis.',
      })
    if (!/^[\x21-\x7e]+$/.test(secret))
      throw new AppError('invalid', `The secret of ${id} contains characters that no secret has.`, {
        next: 'Copy the text behind "value" in the output of pveum.',
      })
    const existing = tokens.find((t) => t.id === id && t.secret === secret)
    if (existing) existing.roles.push(role)
    else tokens.push({ id, secret, roles: [role] })
  }
  if (!tokens.some((t) => t.roles.includes('audit')))
    throw new AppError('invalid', 'The secret of the audit token is missing.', {
      next: 'Jarvis needs it for every read. The other roles can stay empty.',
    })
  return tokens
}
