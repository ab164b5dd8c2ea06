/**
 * Builds the snapshot from the readings. Pure: the same readings at the same time give the same
 * snapshot.
 */
import { isFresh } from '../../base/clock.ts'
import type { PollReading, PollReadings } from '../poll/readings.ts'
import { grantInstruction } from '../proxmox/grants.ts'
import { held, holds } from '../proxmox/rights.ts'
import type { Permissions } from '../proxmox/types.ts'
import { backupStates, deletedGuests } from './backups.ts'
import { guestStates } from './guests.ts'
import { nodeStates } from './nodes.ts'
import { storageStates } from './storages.ts'
import { taskStates } from './tasks.ts'
import type { ClusterSnapshot, ClusterState, SourceStatus } from './types.ts'
import { countVotes } from './votes.ts'

/** The snapshot before anything was read. */
export const emptySnapshot = (readings: PollReadings, now: number): ClusterSnapshot => ({
  version: 0,
  now,
  parts: partsOf(readings),
  cluster: { standalone: false },
  nodes: [],
  guests: [],
  storages: [],
  tasks: [],
  backups: [],
})

/**
 * The snapshot at `now` (ms). Names, tags and `since` that the readings lack are taken from
 * `previous`.
 */
export const readSnapshot = (
  previous: ClusterSnapshot,
  readings: PollReadings,
  now: number,
): ClusterSnapshot => {
  const nodes = nodeStates(previous, readings, now)
  const guests = guestStates(previous, readings, nodes, now)
  const tasks = taskStates(previous, readings)
  return {
    version: previous.version + 1,
    now,
    parts: partsOf(readings),
    cluster: clusterState(readings, now),
    nodes,
    guests,
    storages: storageStates(readings, nodes, now),
    tasks,
    backups: backupStates(previous, readings, guests, tasks, now),
    deletedGuests: deletedGuests(readings, guests),
  }
}

const clusterState = (readings: PollReadings, now: number): ClusterState => {
  const { status, entry } = readings
  if (!status.value) return { standalone: false, entry }
  const { cluster } = status.value
  if (!isFresh(status, now)) return { name: cluster?.name, standalone: !cluster, entry }
  if (!cluster) return { standalone: true, quorate: true, entry }
  return {
    name: cluster.name,
    standalone: false,
    quorate: cluster.quorate,
    votes: countVotes(status.value, { votes: readings.votes, device: readings.quorumDevice }),
    entry,
  }
}

const partsOf = (readings: PollReadings): ClusterSnapshot['parts'] => ({
  resources: part(readings.resources),
  guests: partWithPermissions(readings.resources, readings, missingForGuests),
  storages: partWithPermissions(readings.resources, readings, missingForStorages),
  status: part(readings.status),
  tasks: partWithPermissions(readings.tasks, readings, missingForTasks),
  storage: part(readings.storage),
  backups: partWithPermissions(readings.backups, readings, missingForBackups),
  temperatures: part(readings.temperatures),
})

const part = ({ at, failure, limit }: PollReading<unknown>): SourceStatus => ({
  at,
  failure,
  limit,
})

/**
 * Proxmox answers 200 with an incomplete list if permissions are missing; report that as a failure.
 */
const partWithPermissions = (
  reading: PollReading<unknown>,
  readings: PollReadings,
  missing: (r: PollReadings) => MissingPermission | undefined,
): SourceStatus => {
  if ((reading.failure && !reading.failure.storages) || reading.value === undefined)
    return part(reading)
  const found = missing(readings)
  if (!found) return part(reading)
  return {
    ...part(reading),
    failure: { kind: 'forbidden', ...found, since: readings.permissionsSince },
  }
}

type MissingPermission = { text: string; next: string }

const missingForGuests = ({ permissions, tokens }: PollReadings): MissingPermission | undefined =>
  permissions && missingPermission('guests', permissions, '/vms', 'VM.Audit', tokens.audit)

const missingForStorages = ({ permissions, tokens }: PollReadings): MissingPermission | undefined =>
  permissions &&
  missingPermission('storages', permissions, '/storage', 'Datastore.Audit', tokens.audit)

/** Some rows do not prove full access: a permission on one pool or guest shows only that. */
const missingPermission = (
  what: string,
  permissions: Permissions,
  path: string,
  privilege: string,
  id: string | undefined,
): MissingPermission | undefined => {
  const access = held(permissions, path, privilege)
  if (access === 'yes') return undefined
  return {
    text:
      access === 'no'
        ? `The token may not see ${what} (${privilege} on ${path} is missing).`
        : `The token sees only some of the ${what} (${privilege} is not granted on all of ${path}).`,
    next: grantInstruction(
      { path, privileges: [privilege] },
      { role: 'audit', token: id ? { id } : undefined },
    ),
  }
}

const missingForTasks = ({
  permissions,
  tokens: { audit: id },
}: PollReadings): MissingPermission | undefined =>
  permissions && !holds(permissions, '/', 'Sys.Audit')
    ? {
        text: 'The token may not see the tasks of other users (Sys.Audit on / is missing).',
        next: grantInstruction(
          { path: '/', privileges: ['Sys.Audit'] },
          { role: 'audit', token: id ? { id } : undefined },
        ),
      }
    : undefined

/**
 * Proxmox lists only backups that the caller may restore, so PVEAuditor alone sees none. Needed are
 * Datastore.AllocateSpace on the storage and VM.Backup on the guest (pve-storage
 * src/PVE/Storage.pm, check_volume_access).
 */
const missingForBackups = ({
  backupPermissions,
  tokens,
}: PollReadings): MissingPermission | undefined => {
  if (!backupPermissions || held(backupPermissions, '/vms', 'VM.Backup') !== 'no') return undefined
  const id = tokens.operate ?? tokens.audit
  return {
    text: 'The token may not see backups (VM.Backup on /vms and Datastore.AllocateSpace are missing).',
    next: grantInstruction(
      { path: '/vms', privileges: ['VM.Backup', 'Datastore.AllocateSpace'] },
      { role: 'operate', token: id ? { id } : undefined },
    ),
  }
}
