/**
 * Explains missing permissions and gives the commands that grant them. Proxmox names path and
 * privilege: `Permission check failed (/vms/103, VM.PowerMgmt)`, alternatives as `A|B` (PVE
 * 9.2.11).
 */

import type { TokenRole } from '../../base/config/connections.ts'
import { AppError } from '../../base/errors.ts'
import { clean } from '../../base/log.ts'
import { isTokenId, tokenUser } from '../../base/token-id.ts'
import type { ProxmoxCall } from './errors.ts'

/** Adds a full stop unless the text ends with punctuation. */
export const sentence = (words: string) => (/[.!?…]$/.test(words) ? words : `${words}.`)

type Missing = { path: string; privileges: string[] }

/** Path and privileges from the message; undefined for other refusals. */
export const missingPrivilege = (words: string): Missing | undefined => {
  const found = /\((\/[\w./@!-]*), ([A-Za-z.]+(?:\|[A-Za-z.]+)*)\)/.exec(words)
  return found ? { path: found[1]!, privileges: found[2]!.split('|') } : undefined
}

/**
 * PVEAuditor contains all read privileges. For others a role with only that privilege is created.
 */
const auditor = new Set(
  ['Datastore', 'Mapping', 'Pool', 'SDN', 'Sys', 'VM'].map((area) => `${area}.Audit`),
).add('VM.GuestAgent.Audit')

/** Safe in single quotes on a shell. */
const isSafeId = (id: string) => isTokenId(id) && /^[!-&(-~]+$/.test(id)

const quoted = (user: string) => (/^[\w.@-]+$/.test(user) ? user : `'${user}'`)

/** A Proxmox role; `privileges` is undefined for built-in ones. */
export type ProxmoxRole = { name: string; privileges?: string[] | undefined }

/**
 * Commands for a root shell that grant a role to the token and its user, because a token with
 * privilege separation has only what both have. An unknown or invalid id becomes a placeholder.
 */
export const grantRole = (request: {
  path: string
  role: ProxmoxRole
  id?: string | undefined
}) => {
  const { path, role, id } = request
  const to =
    id && isSafeId(id)
      ? `${id.startsWith('root@pam!') ? '' : `--users ${quoted(tokenUser(id))} `}--tokens '${id}'`
      : "--users USER@REALM --tokens 'USER@REALM!NAME'"
  const grant = `pveum acl modify ${path} ${to} --roles ${role.name}`
  if (!role.privileges) return [grant]
  const privs = role.privileges.join(',')
  // `role add` fails if the role exists; then the privileges are added to it.
  return [
    `pveum role add ${role.name} --privs ${privs} || pveum role modify ${role.name} --append 1 --privs ${privs}`,
    grant,
  ]
}

/**
 * Commands that grant these privileges. For `audit` and `operate` they are granted on `/`: a
 * permission on a deeper path replaces the inherited ones (pveum(1), "Inheritance"), so granting on
 * /vms/103 would remove PVEAuditor there.
 */
export const grantLines = (
  { path, privileges }: Missing,
  { role, token }: { role: TokenRole; token?: { id: string } | undefined },
): string[] => {
  const builtIn = privileges.every((p) => auditor.has(p))
  const where = role === 'audit' || role === 'operate' ? '/' : path
  return grantRole({
    path: where,
    role: builtIn ? { name: 'PVEAuditor' } : { name: `Jarvis.${privileges[0]}`, privileges },
    id: token?.id,
  })
}

/** The same as a sentence; mentions deeper paths whose own permissions must be extended as well. */
export const grantInstruction = (...[missing, call]: Parameters<typeof grantLines>): string => {
  const deep = /^\/[^/]+\//.test(missing.path) && missing.path
  const there = deep
    ? ` (a rule of its own on ${deep} replaces this one there: grant it there too)`
    : ''
  return `On a node, as root: ${grantLines(missing, call).join('; ')}${there}`
}

export const forbidden = (call: ProxmoxCall, words: string): AppError => {
  const who = call.token ? `The token ${clean(call.token.id)} (${call.role})` : 'This login'
  const about = `${call.method} ${clean(call.path)} on ${call.host}: 403 ${words}`
  const missing = missingPrivilege(words)
  if (/not available with API token/.test(words))
    return new AppError('forbidden', `${sentence(about)} No API token may do this.`, {
      next: 'It needs a login with a password.',
      details: { status: '403' },
    })
  if (!missing)
    return new AppError('forbidden', `${who} may not: ${sentence(about)}`, {
      details: { status: '403' },
    })
  const lacks = missing.privileges.join(' or ')
  return new AppError('forbidden', `${who} lacks ${lacks} on ${missing.path}: ${sentence(about)}`, {
    next: grantInstruction(
      { path: missing.path, privileges: missing.privileges.slice(0, 1) },
      call,
    ),
    details: { status: '403', path: missing.path, privilege: missing.privileges.join('|') },
  })
}

/** `apl_download` of PVE/API2/Nodes.pm. */
export const DOWNLOAD_PRIVILEGE = 'Datastore.AllocateTemplate'

/** With Datastore.Audit, because a permission on a storage replaces the inherited ones. */
export const TEMPLATES_ROLE = {
  name: 'JarvisTemplates',
  privileges: [DOWNLOAD_PRIVILEGE, 'Datastore.Audit'],
}

/** What the privilege allows, and the commands that grant it to a token. */
export const allowDownloads = (tokenId: string | undefined, storage: string): string => {
  const path = `/storage/${/^[\w.-]+$/.test(storage) ? storage : 'STORAGE'}`
  const commands = grantRole({ path, role: TEMPLATES_ROLE, id: tokenId }).join('; ')
  return `To let Jarvis download missing templates, grant ${DOWNLOAD_PRIVILEGE}, which also allows uploading and replacing templates and ISO images on that storage. On a node, as root: ${commands}`
}
