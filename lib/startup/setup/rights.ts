/**
 * The Proxmox privileges that each role needs, with the reason. Used to plan, to check tokens and
 * by the doctor.
 */

import type { TokenRole } from '../../base/config/connections.ts'
import { RESTORE_POOL } from '../../cluster/backups/restore-pool.ts'

export type RequiredPrivilege = { path: string; privilege: string; why: string }

const onPath = (path: string, rights: Record<string, string>): RequiredPrivilege[] =>
  Object.entries(rights).map(([privilege, why]) => ({ path, privilege, why }))

/** The pool and storages that the operator chose for environments. */
export type Places = {
  pool: string
  storages: string[]
  /** Other storages, from which templates are only read. */
  templates?: string[]
}
export const defaultPlaces: Places = { pool: 'jarvis', storages: [] }

/** The privileges of a role. Only `environments` depends on `places`. */
export const privilegesOf = (
  role: TokenRole,
  places: Places = defaultPlaces,
): RequiredPrivilege[] => {
  if (role === 'audit')
    return [
      ...onPath('/', {
        'Sys.Audit': 'load of nodes, quorum and the tasks of all users',
        'Sys.Syslog': 'the journal of the nodes',
      }),
      ...onPath('/vms', { 'VM.Audit': 'guests and their state' }),
      ...onPath('/storage', { 'Datastore.Audit': 'storages and backups' }),
      ...onPath('/pool', { 'Pool.Audit': 'pools' }),
    ]
  if (role === 'operate')
    return [
      ...onPath('/vms', {
        'VM.PowerMgmt': 'start, shut down, reboot guests',
        'VM.Snapshot': 'make and delete snapshots',
        'VM.Snapshot.Rollback': 'roll back to a snapshot',
        'VM.Backup': 'back up guests',
        'VM.Migrate': 'move guests',
      }),
      ...onPath('/nodes', {
        'Sys.PowerMgmt': 'reboot, shut down and wake nodes',
        'Sys.Modify': 'restart services, stop tasks of other users',
      }),
      ...onPath('/storage', { 'Datastore.AllocateSpace': 'write backups' }),
    ]
  // `check_ct_modify_config_perm` of pve-container, `$check_vm_modify_config_perm` of qemu-server,
  // and `resize_vm` and `check_bridge_access` of both.
  if (role === 'manage')
    return [
      ...onPath('/vms', {
        'VM.Console': 'open the consoles of guests',
        'VM.Config.CPU': 'edit cores without SSH',
        'VM.Config.Memory': 'edit memory without SSH',
        'VM.Config.Options': 'edit tags and start at boot without SSH',
        'VM.Config.Disk': 'enlarge disks and revert the boot order without SSH',
        'VM.Config.Network': 'revert network changes without SSH',
      }),
      ...onPath('/storage', { 'Datastore.AllocateSpace': 'enlarge disks without SSH' }),
      ...onPath('/sdn/zones', { 'SDN.Use': 'revert changes of network cards without SSH' }),
    ]
  if (role === 'restore')
    return [
      ...onPath(`/pool/${RESTORE_POOL}`, {
        'VM.Allocate': 'create restored guests, and delete the copies of tests',
        'VM.Config.Network': 'disconnect their cards',
        'VM.PowerMgmt': 'start the copies',
      }),
      ...onPath('/vms', { 'VM.Backup': 'read the backups of all guests, and restore over them' }),
      ...onPath('/storage', { 'Datastore.AllocateSpace': 'read backups, and create disks' }),
      ...onPath('/sdn/zones', { 'SDN.Use': 'restore their network cards' }),
    ]
  if (role === 'backups')
    return [
      ...onPath('/', { 'Sys.Modify': 'add guests to backup jobs' }),
      ...onPath('/storage', { 'Datastore.Allocate': 'the same, for the storage of the job' }),
    ]
  if (role === 'destroy')
    return [
      ...onPath('/vms', {
        'VM.Allocate': 'delete guests',
        'VM.Config.Disk': 'see afterwards whether their disks are gone',
      }),
      ...onPath('/storage', { 'Datastore.Audit': 'the same, on the storages' }),
    ]
  return [
    ...onPath(`/pool/${places.pool}`, {
      'VM.Allocate': 'create and delete containers of environments',
      'VM.Config.Network': 'give them a network',
      'VM.Config.Options': 'mark them with a tag',
      'VM.PowerMgmt': 'start and stop them',
      'VM.Snapshot': 'save their clean state',
      'VM.Snapshot.Rollback': 'reset them',
      'VM.Clone': 'clone prepared templates',
    }),
    ...places.storages.flatMap((s) =>
      onPath(`/storage/${s}`, { 'Datastore.AllocateSpace': 'their disks' }),
    ),
    ...onPath('/sdn/zones/localnetwork', { 'SDN.Use': 'plug them into a bridge' }),
  ]
}

/** A Proxmox role to grant on a path; `privileges` is undefined for Proxmox's built-in roles. */
export type RoleGrant = { path: string; roles: { name: string; privileges?: string[] }[] }

/** The Proxmox roles to grant; names and privileges are the same on Proxmox VE 8 and 9. */
export const grantsOf = (role: TokenRole, places: Places = defaultPlaces): RoleGrant[] => {
  if (role === 'audit')
    return [
      {
        path: '/',
        roles: [{ name: 'PVEAuditor' }, { name: 'JarvisAudit', privileges: ['Sys.Syslog'] }],
      },
    ]
  if (role === 'environments')
    return [
      { path: `/pool/${places.pool}`, roles: [{ name: 'PVEVMAdmin' }] },
      ...places.storages.map((s) => ({
        path: `/storage/${s}`,
        roles: [{ name: 'PVEDatastoreUser' }],
      })),
      ...(places.templates ?? []).map((s) => ({
        path: `/storage/${s}`,
        roles: [{ name: 'PVEAuditor' }],
      })),
      { path: '/sdn/zones/localnetwork', roles: [{ name: 'PVESDNUser' }] },
    ]
  if (role === 'restore')
    return [
      { path: `/pool/${RESTORE_POOL}`, roles: [{ name: 'PVEVMAdmin' }] },
      { path: '/vms', roles: [{ name: 'JarvisRestore', privileges: ['VM.Backup'] }] },
      { path: '/storage', roles: [{ name: 'PVEDatastoreUser' }] },
      { path: '/sdn/zones', roles: [{ name: 'PVESDNUser' }] },
    ]
  const privileges = [...new Set(privilegesOf(role).map((r) => r.privilege))].sort()
  const name = {
    operate: 'JarvisOperate',
    manage: 'JarvisManage',
    destroy: 'JarvisDestroy',
    backups: 'JarvisBackups',
  }[role]
  return [{ path: '/', roles: [{ name, privileges }] }]
}
