/** The roles of a backup server that Jarvis uses (pbs-api-types, acl.rs). */
import type { Permissions } from '../proxmox/types.ts'
import type { MissingRight, PbsJob } from './types.ts'

export type PbsGrant = { path: string; role: string }

/** Without one of these, the server answers with an empty list and no error. */
const TO_WATCH = [
  { path: '/datastore', role: 'DatastoreAudit', privilege: 'Datastore.Audit', hides: 'datastores' },
  { path: '/remote', role: 'RemoteAudit', privilege: 'Remote.Audit', hides: 'sync jobs' },
  { path: '/system/tasks', role: 'Audit', privilege: 'Sys.Audit', hides: 'tasks' },
] as const

export const roles = {
  audit: { allows: 'reads usage, lists of backups, jobs and tasks, but no data', grants: TO_WATCH },
  verify: {
    allows: 'also starts verifications; the token can then read the data of every backup',
    grants: [{ path: '/datastore', role: 'DatastoreReader' }],
  },
  maintain: {
    allows:
      'also runs garbage collection, verify, prune and pull jobs; the token can then read and delete every backup',
    grants: [
      { path: '/datastore', role: 'DatastoreAdmin' },
      { path: '/remote', role: 'RemoteSyncOperator' },
    ],
  },
} as const satisfies Record<string, { allows: string; grants: readonly PbsGrant[] }>

export type PbsRole = keyof typeof roles

/** The nearest listed path decides; the value of a privilege says whether it propagates. */
export const holds = (permissions: Permissions, path: string, privilege: string): boolean => {
  for (let at = path; ; at = at.slice(0, at.lastIndexOf('/')) || '/') {
    const held = permissions[at]
    if (held) return at === path ? privilege in held : held[privilege] === true
    if (at === '/') return false
  }
}

/** A token that is limited to some datastores on purpose lacks nothing. */
export const missingRights = (permissions: Permissions): MissingRight[] =>
  TO_WATCH.filter(({ path, privilege }) =>
    [path, ...Object.keys(permissions).filter((other) => other.startsWith(`${path}/`))].every(
      (one) => !holds(permissions, one, privilege),
    ),
  ).map(({ path, role, hides }) => ({ path, role, hides }))

const TO_RUN = {
  verify: 'Datastore.Verify',
  gc: 'Datastore.Modify',
  prune: 'Datastore.Modify',
  sync: 'Datastore.Modify',
} as const

/** The role to add before the token may run this; undefined if it may. */
export const roleToRun = (
  permissions: Permissions,
  { kind, store, namespace }: Pick<PbsJob, 'kind' | 'store' | 'namespace'>,
): PbsRole | undefined => {
  const path = `/datastore/${store}${namespace && `/${namespace}`}`
  if (holds(permissions, path, TO_RUN[kind])) return undefined
  return kind === 'verify' ? 'verify' : 'maintain'
}
