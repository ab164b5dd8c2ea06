/**
 * Plans the roles, users, permissions and tokens that Jarvis needs in Proxmox, as commands for a
 * root shell and as the same API calls. Each role has its own user: a permission on a deeper path
 * replaces the inherited ones of that user (pveum(1)), so a single user would lose permissions.
 */

import type { TokenRole } from '../../base/config/connections.ts'
import { AppError } from '../../base/errors.ts'
import { RESTORE_POOL } from '../../cluster/backups/restore-pool.ts'
import type { Method } from '../../cluster/proxmox/errors.ts'
import { type StorageConfig, storageConfigs } from '../../cluster/proxmox/storage.ts'
import type { ProxmoxVersion } from '../../cluster/proxmox/types.ts'
import type { SetupParams, SetupSession } from './first-connection.ts'
import { placesFrom } from './options.ts'
import { defaultPlaces, grantsOf, type Places } from './rights.ts'
import { type TokenTerms, termsIn } from './token-policy.ts'

/** A command for a root shell and the equivalent API call. */
export type SetupStep = {
  why: string
  command: string
  call: { method: Method; path: string; params: SetupParams }
  /** The step returns the secret of this new token. */
  token?: { id: string; roles: TokenRole[] } | undefined
  /** Id of the existing token that this step deletes. */
  replaces?: string | undefined
}

/** What already exists in Proxmox; see `readExistingAccess`. */
export type ExistingAccess = {
  version: ProxmoxVersion
  roles: Map<string, Set<string>>
  users: Set<string>
  tokens: Set<string>
  acl: Set<string>
  pools: Set<string>
  storages: Pick<StorageConfig, 'storage' | 'content'>[]
  tokenTerms: TokenTerms
}

export const userOf = (role: TokenRole) => `jarvis-${role}@pve`
/** Installations share the users; each has tokens of its own if it uses another `name`. */
export const tokenIdOf = (role: TokenRole, name = 'jarvis') => `${userOf(role)}!${name}`

/** Returns a name that no role uses yet, so that its tokens replace none. */
export const findFreeTokenName = ({ tokens }: Pick<ExistingAccess, 'tokens'>): string => {
  const taken = [...tokens].filter((id) => id.startsWith('jarvis-')).map((id) => id.split('!')[1])
  let name = 'jarvis'
  for (let number = 2; taken.includes(name); number++) name = `jarvis-${number}`
  return name
}

/** Marks the users and the pool that the set-up has made. install.sh looks for it too. */
export const commentOf = (role: TokenRole): string => `Jarvis: ${role}`
const aclKey = (path: string, user: string, role: string) => `${path} ${user} ${role}`

/** Reads what exists. The login must be allowed to see users and permissions, as root is. */
export const readExistingAccess = async (session: SetupSession): Promise<ExistingAccess> => {
  const get = <T>(path: string, params?: SetupParams) => session.call<T>('GET', path, params)
  const version = versionOf(await get<{ version: string }>('/version'))
  const roles = await get<{ roleid: string; privs?: string }[]>('/access/roles')
  const users = await get<UserRow[]>('/access/users', { full: true })
  const acl = await get<{ path: string; ugid: string; roleid: string }[]>('/access/acl')
  const pools = await get<{ poolid: string }[]>('/pools')
  return {
    version,
    roles: new Map(roles.map((r) => [r.roleid, new Set((r.privs ?? '').split(/[,\s]+/))])),
    users: new Set(users.map((u) => u.userid)),
    tokens: new Set(users.flatMap((u) => (u.tokens ?? []).map((t) => `${u.userid}!${t.tokenid}`))),
    acl: new Set(acl.map((a) => aclKey(a.path, a.ugid, a.roleid))),
    pools: new Set(pools.map((p) => p.poolid)),
    storages: storageConfigs(await get('/storage')).filter((s) => !s.disabled),
    tokenTerms: termsIn(await get('/cluster/options'), session.clock.now()),
  }
}

type UserRow = { userid: string; tokens?: { tokenid: string }[] }

/** Parses `9.2.11`, and `6.2-4` of old releases, into major and minor version. */
export const versionOf = ({ version }: { version: string }): ProxmoxVersion => {
  const [major = 0, minor = 0] = version.split(/[.-]/).map(Number)
  return { version, release: `${major}.${minor}`, major, minor }
}

/** An empty state: plans every step, for people who run the commands themselves. */
export const nothingExists = (version: ProxmoxVersion): ExistingAccess => ({
  version,
  roles: new Map(),
  users: new Set(),
  tokens: new Set(),
  acl: new Set(),
  pools: new Set(),
  tokenTerms: {},
  // Those that the installer of Proxmox makes.
  storages: [
    { storage: 'local', content: ['vztmpl'] },
    { storage: 'local-lvm', content: ['rootdir'] },
    { storage: 'local-zfs', content: ['rootdir'] },
  ],
})

/** The missing steps for these roles. Throws `invalid` if the release is too old. */
export const plan = (
  existing: ExistingAccess,
  roles: TokenRole[],
  chosen: Places = defaultPlaces,
  tokenName?: string,
): SetupStep[] => {
  const places = completePlaces(chosen, existing)
  if (existing.version.major < 8)
    throw new AppError('invalid', `Proxmox VE ${existing.version.version} is too old for Jarvis.`, {
      next: 'It needs release 8 or newer.',
    })
  return roles.flatMap((role) => [
    ...(role === 'environments' ? poolStep(existing, places.pool, role) : []),
    ...(role === 'restore' ? poolStep(existing, RESTORE_POOL, role) : []),
    ...roleSteps(existing, role, places),
    ...userStep(existing, role),
    ...aclSteps(existing, role, places),
    ...tokenSteps(existing, role, tokenIdOf(role, tokenName)),
    ...tokenAclSteps(existing, role, tokenIdOf(role, tokenName), places),
  ])
}

/** The pool and storages that the role environments has now; undefined if it has none. */
export const grantedPlaces = ({ acl }: ExistingAccess): Places | undefined => {
  const granted = (folder: string, role: string) =>
    [...acl]
      .map((key) => key.split(' ')[0]!)
      .filter(
        (path) => path.startsWith(folder) && acl.has(aclKey(path, userOf('environments'), role)),
      )
      .map((path) => path.slice(folder.length))
  const [pool] = granted('/pool/', 'PVEVMAdmin')
  return pool ? placesFrom(pool, [...new Set(granted('/storage/', 'PVEDatastoreUser'))]) : undefined
}

/** Without a choice, disks may lie on every storage for containers. */
const completePlaces = ({ pool, storages: named }: Places, existing: ExistingAccess): Places => {
  const holding = (content: string) => {
    const names = existing.storages.filter((s) => s.content.includes(content)).map((s) => s.storage)
    return placesFrom(pool, names).storages
  }
  const storages = named.length > 0 ? named : holding('rootdir')
  return { pool, storages, templates: holding('vztmpl').filter((s) => !storages.includes(s)) }
}

export const step = (
  why: string,
  command: string,
  method: Method,
  path: string,
  params: SetupParams = {},
): SetupStep => ({ why, command, call: { method, path, params } })

const poolStep = (existing: ExistingAccess, pool: string, role: TokenRole): SetupStep[] =>
  existing.pools.has(pool)
    ? []
    : [
        step(
          `a pool for ${role === 'restore' ? 'restored guests' : 'the environments'}`,
          `pveum pool add ${pool} --comment '${commentOf(role)}'`,
          'POST',
          '/pools',
          {
            poolid: pool,
            comment: commentOf(role),
          },
        ),
      ]

const roleSteps = (existing: ExistingAccess, role: TokenRole, places: Places): SetupStep[] =>
  grantsOf(role, places)
    .flatMap((grant) => grant.roles)
    .flatMap(({ name, privileges }) => {
      if (!privileges) return []
      const current = existing.roles.get(name)
      const missing = privileges.filter((p) => !current?.has(p))
      if (missing.length === 0) return []
      const privs = (current ? missing : privileges).join(',')
      return current
        ? [
            step(
              `${name} lacks ${missing.join(', ')}`,
              `pveum role modify ${name} --append 1 --privs ${privs}`,
              'PUT',
              `/access/roles/${name}`,
              { append: true, privs },
            ),
          ]
        : [
            step(
              `the role ${name}`,
              `pveum role add ${name} --privs ${privs}`,
              'POST',
              '/access/roles',
              { roleid: name, privs },
            ),
          ]
    })

const userStep = (existing: ExistingAccess, role: TokenRole): SetupStep[] => {
  const userid = userOf(role)
  const comment = commentOf(role)
  return existing.users.has(userid)
    ? []
    : [
        step(
          `the user ${userid}, without a password, so nobody can log in with it`,
          `pveum user add ${userid} --comment '${comment}'`,
          'POST',
          '/access/users',
          { userid, comment },
        ),
      ]
}

const aclSteps = (existing: ExistingAccess, role: TokenRole, places: Places): SetupStep[] =>
  grantsOf(role, places).flatMap(({ path, roles }) => {
    const user = userOf(role)
    const missing = roles.filter(({ name }) => !existing.acl.has(aclKey(path, user, name)))
    if (missing.length === 0) return []
    const names = missing.map((r) => r.name).join(',')
    return [
      step(
        `${user} gets ${names} on ${path}${agentNote(role, existing.version)}`,
        `pveum acl modify ${path} --users ${user} --roles ${names}`,
        'PUT',
        '/access/acl',
        { path, users: user, roles: names },
      ),
    ]
  })

/**
 * On release 8 the guest agent answers only users with VM.Monitor, which also allows monitor
 * commands, so it is not requested. Release 9 has VM.GuestAgent.Audit, which is part of PVEAuditor.
 */
const agentNote = (role: TokenRole, { major }: ProxmoxVersion) =>
  role === 'audit' && major < 9
    ? ' (on release 8 the IP addresses of VMs stay hidden: they need VM.Monitor)'
    : ''

/** A token's secret is returned only when it is created, so an existing token is replaced. */
const tokenSteps = (existing: ExistingAccess, role: TokenRole, id: string): SetupStep[] => {
  const [user, name] = id.split('!') as [string, string]
  const path = `/access/users/${user}/token/${name}`
  const { expire, isSeparated = false } = existing.tokenTerms
  const rights = isSeparated ? 'permissions of its own' : 'the permissions of its user'
  const until = expire
    ? `; the token policy lets it last until ${new Date(expire * 1000).toISOString().slice(0, 10)}`
    : ''
  const add: SetupStep = {
    ...step(
      `the token ${id}, with ${rights}${until}`,
      `pveum user token add ${user} ${name} --privsep ${Number(isSeparated)}${expire ? ` --expire ${expire}` : ''}`,
      'POST',
      path,
      { privsep: isSeparated, expire },
    ),
    token: { id, roles: [role] },
  }
  if (!existing.tokens.has(id)) return [add]
  const remove: SetupStep = {
    ...step(
      'delete the old token: its secret cannot be read again',
      `pveum user token ${deleteWord(existing.version)} ${user} ${name}`,
      'DELETE',
      path,
    ),
    replaces: id,
  }
  return [remove, add]
}

/** A token with privilege separation may do only what both it and its user are granted. */
const tokenAclSteps = (
  { tokenTerms }: ExistingAccess,
  role: TokenRole,
  id: string,
  places: Places,
): SetupStep[] => {
  if (!tokenTerms.isSeparated) return []
  return grantsOf(role, places).map(({ path, roles }) => {
    const names = roles.map(({ name }) => name).join(',')
    return step(
      `${id} gets ${names} on ${path}, because the token policy demands privilege separation`,
      `pveum acl modify ${path} --tokens '${id}' --roles ${names}`,
      'PUT',
      '/access/acl',
      { path, tokens: id, roles: names },
    )
  })
}

/** The word of `pveum user token` that deletes one. */
export const deleteWord = ({ major }: ProxmoxVersion): string => (major < 9 ? 'remove' : 'delete')
