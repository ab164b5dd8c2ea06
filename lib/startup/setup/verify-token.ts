/** Compares the privileges of a token with what its roles need. */

import type { Token, TokenRole } from '../../base/config/connections.ts'
import { grantRole } from '../../cluster/proxmox/grants.ts'
import { held } from '../../cluster/proxmox/rights.ts'
import type { Permissions } from '../../cluster/proxmox/types.ts'
import type { RoleToken } from './apply-plan.ts'
import { loginByToken, type SessionOptions } from './first-connection.ts'
import {
  defaultPlaces,
  grantsOf,
  type Places,
  privilegesOf,
  type RequiredPrivilege,
} from './rights.ts'

export type LackingPrivilege = RequiredPrivilege & {
  role: TokenRole
  /** Granted on some paths below only: lists would be incomplete without an error from Proxmox. */
  partly: boolean
  mend: string
}

/**
 * Logs in with the token and returns its missing privileges, each with the command that grants it.
 * Throws `unauthorized` if Proxmox refuses the token. Without `places`, its own pool counts.
 */
export const checkToken = async (
  options: SessionOptions,
  token: RoleToken,
  places?: Places,
): Promise<LackingPrivilege[]> => {
  const session = loginByToken(options, token)
  try {
    const permissions = await session.call<Record<string, Record<string, number>>>(
      'GET',
      '/access/permissions',
    )
    const own = Object.keys(permissions ?? {}).find((path) => path.startsWith('/pool/'))
    const pool = own?.slice('/pool/'.length) ?? defaultPlaces.pool
    return verify(token, flagsOf(permissions), places ?? { pool, storages: [] })
  } finally {
    session.close()
  }
}

/** Converts `{"/vms": {"VM.Audit": 1}}`: 1 = also for paths below, 0 = for this path only. */
export const flagsOf = (permissions: Record<string, Record<string, number>>): Permissions =>
  Object.fromEntries(
    Object.entries(permissions ?? {}).map(([path, privileges]) => [
      path,
      Object.fromEntries(Object.entries(privileges).map(([name, on]) => [name, Number(on) === 1])),
    ]),
  )

/** Compares the response of `/access/permissions` with the required privileges. */
export const verify = (
  token: Pick<Token, 'id'> & { roles: TokenRole[] },
  permissions: Permissions,
  places: Places = defaultPlaces,
): LackingPrivilege[] =>
  token.roles.flatMap((role) =>
    privilegesOf(role, places).flatMap((right) => {
      const state = held(permissions, right.path, right.privilege)
      if (state === 'yes') return []
      return [
        {
          ...right,
          role,
          partly: state === 'partly',
          mend: grantCommand(token.id, role, right, places),
        },
      ]
    }),
  )

/** Grants the whole role where the plan grants it; granting it again changes nothing. */
const grantCommand = (
  id: string,
  role: TokenRole,
  right: RequiredPrivilege,
  places: Places,
): string => {
  const grants = grantsOf(role, places)
  const grant =
    grants.find((g) => right.path === g.path || right.path.startsWith(`${g.path}/`)) ?? grants[0]!
  const exactRole = grant.roles.find((r) => r.privileges?.includes(right.privilege))
  return grantRole({ path: grant.path, role: exactRole ?? grant.roles[0]!, id }).join('; ')
}
