/**
 * Calls for containers and virtual machines. Does not check whether an action makes sense; see
 * guest-actions.ts. Every call that frees a disk first proves that the cluster takes writes.
 */

import type { GuestKind } from '../../base/conditions.ts'
import { AppError } from '../../base/errors.ts'
import { type Agent, createAgent } from './agent.ts'
import { containerParams, type NewContainer } from './container.ts'
import {
  type GuestConfig,
  guestConfig,
  guestStatus,
  networkAddresses,
  pendingKeys,
  snapshots,
} from './guest-decode.ts'
import { type MigrationConditions, migrationConditions } from './migration-conditions.ts'
import { type ProxmoxParams, path } from './path.ts'
import type { ProveWritable } from './quorum/writable-cluster.ts'
import type { CallOptions, Calls } from './request.ts'
import { guestRows } from './resources.ts'
import { samples } from './samples.ts'
import type { StartWrite } from './tasks/start-task.ts'
import type {
  GuestResource,
  GuestStatus,
  NetworkAddress,
  RrdSample,
  Snapshot,
  Timeframe,
  Vmid,
  Write,
  WriteOptions,
  WriteOutcome,
} from './types.ts'

/**
 * Read the location again before a write: a start on the wrong node returns 200 and a failing task.
 */
export type GuestRef = { node: string; kind: GuestKind; vmid: Vmid }

/**
 * Time limit of the guest in seconds (default 60 for containers), and whether it is stopped hard
 * afterwards.
 */
export type ShutdownOptions = { seconds?: number | undefined; thenStop?: boolean | undefined }
export type Clone = {
  newid: Vmid
  name?: string | undefined
  target?: string | undefined
  storage?: string | undefined
  snapname?: string | undefined
  full?: boolean | undefined
  pool?: string | undefined
  description?: string | undefined
}
export type Migrate = {
  target: string
  /** A running VM is migrated live; a running container is restarted. */
  running?: boolean | undefined
  withLocalDisks?: boolean | undefined
  targetStorage?: string | undefined
}
export type BackupParams = {
  storage: string
  mode?: 'snapshot' | 'suspend' | 'stop' | undefined
  notes?: string | undefined
  protected?: boolean | undefined
  /** Deletes older backups by the storage's retention; needs Datastore.Allocate. */
  prune?: boolean | undefined
}
export type Destroy = {
  purge?: boolean | undefined
  unreferencedDisks?: boolean | undefined
  /** Stops a running container first; a virtual machine must be stopped. */
  force?: boolean | undefined
}

type Verb = (ref: GuestRef, options?: WriteOptions) => Promise<Write>

export type Guests = Agent & {
  list(node: string, kind: GuestKind, options?: CallOptions): Promise<GuestResource[]>
  config(ref: GuestRef, options?: CallOptions): Promise<GuestConfig>
  /** The keys whose new value waits for the next start. `config` has the new values already. */
  pending(ref: GuestRef, options?: CallOptions): Promise<string[]>
  /** At most a second old, unlike `/cluster/resources`. */
  status(ref: GuestRef, options?: CallOptions): Promise<GuestStatus>
  /** Any node can answer, even if the guest's node is dead. */
  rrd(ref: GuestRef, timeframe: Timeframe, options?: CallOptions): Promise<RrdSample[]>
  start: Verb
  /** Containers only. The log of the task then has the output of LXC and of its hooks. */
  startWithDebug: Verb
  /** Immediately, like pulling the power cord. */
  stop: Verb
  shutdown(ref: GuestRef, options?: WriteOptions & ShutdownOptions): Promise<Write>
  reboot(ref: GuestRef, options?: WriteOptions & Pick<ShutdownOptions, 'seconds'>): Promise<Write>
  suspend: Verb
  resume: Verb
  /** Virtual machines only. */
  reset: Verb
  /** Oldest first; without the entry "current". */
  snapshots(ref: GuestRef, options?: CallOptions): Promise<Snapshot[]>
  /** The configuration that a rollback to this snapshot brings back. */
  snapshotConfig(ref: GuestRef, name: string, options?: CallOptions): Promise<GuestConfig>
  snapshot(
    ref: GuestRef,
    what: { name: string; description?: string | undefined; vmstate?: boolean | undefined },
    options?: WriteOptions,
  ): Promise<Write>
  deleteSnapshot(ref: GuestRef, name: string, options?: WriteOptions): Promise<Write>
  rollback(
    ref: GuestRef,
    name: string,
    options?: WriteOptions & { start?: boolean },
  ): Promise<Write>
  clone(ref: GuestRef, what: Clone, options?: WriteOptions): Promise<Write>
  /** Virtual machines only. Needs VM.Migrate, and fails while the VM is locked. */
  migrationConditions(ref: GuestRef, options?: CallOptions): Promise<MigrationConditions>
  migrate(ref: GuestRef, what: Migrate, options?: WriteOptions): Promise<Write>
  /**
   * If the guest is on another node, Proxmox reports "OK" and does nothing; here that is a failure.
   */
  backup(ref: GuestRef, what: BackupParams, options?: WriteOptions): Promise<Write>
  /** Read from a container, or from a VM through its agent. Empty for a stopped container. */
  interfaces(ref: GuestRef, options?: CallOptions): Promise<NetworkAddress[]>
  createContainer(node: string, what: NewContainer, options?: WriteOptions): Promise<Write>
  /**
   * Changes configuration keys. `delete: 'a,b'` removes keys; `digest` refuses the change if
   * somebody else changed the configuration.
   */
  configure(ref: GuestRef, changes: ProxmoxParams, options?: WriteOptions): Promise<Write>
  /** Cannot be undone. Refused while the guest runs or has snapshots. */
  makeTemplate(ref: GuestRef, options?: WriteOptions): Promise<Write>
  resize(
    ref: GuestRef,
    disk: string,
    size: string,
    options?: WriteOptions & { digest?: string | undefined },
  ): Promise<Write>
  destroy(ref: GuestRef, what?: Destroy, options?: WriteOptions): Promise<Write>
}

const at = ({ node, kind, vmid }: GuestRef) => path`/nodes/${node}/${kind}/${vmid}`

export const createGuests = (
  calls: Calls,
  write: StartWrite,
  proveWritable: ProveWritable,
): Guests => ({
  ...createAgent(calls),
  ...reads(calls),
  ...power(write),
  ...copies(write, proveWritable),
  createContainer: (node, what, options) =>
    write('POST', path`/nodes/${node}/lxc`, containerParams(what), {
      role: 'environments',
      ...options,
    }),
  async configure(ref, changes, options) {
    if (DISKS.test(String(changes.delete ?? ''))) await proveWritable(ref.node)
    return write('PUT', `${at(ref)}/config`, changes, { role: 'environments', ...options })
  },
  makeTemplate: (ref, options) =>
    write('POST', `${at(ref)}/template`, {}, { role: 'environments', ...options }),
  resize: (ref, disk, size, { digest, ...options } = {}) =>
    write('PUT', `${at(ref)}/resize`, { disk, size, digest }, { role: 'environments', ...options }),
  async destroy(ref, { purge = true, unreferencedDisks = false, force } = {}, options) {
    await proveWritable(ref.node)
    const what = { purge, 'destroy-unreferenced-disks': unreferencedDisks, force }
    return write('DELETE', at(ref), what, { role: 'destroy', ...options })
  },
})

/** Keys whose deletion can free a disk. */
const DISKS = /(?:^|,)(?:rootfs|(?:mp|unused|ide|sata|scsi|virtio|efidisk|tpmstate)\d+)(?:,|$)/

const reads = ({
  read,
}: Calls): Pick<
  Guests,
  | 'list'
  | 'config'
  | 'pending'
  | 'status'
  | 'rrd'
  | 'snapshots'
  | 'snapshotConfig'
  | 'interfaces'
  | 'migrationConditions'
> => ({
  list: async (node, kind, options) =>
    guestRows(await read(path`/nodes/${node}/${kind}`, {}, options), node, kind),
  config: async (ref, options) => guestConfig(await read(`${at(ref)}/config`, {}, options)),
  pending: async (ref, options) => pendingKeys(await read(`${at(ref)}/pending`, {}, options)),
  status: async (ref, options) =>
    guestStatus(ref.vmid, await read(`${at(ref)}/status/current`, {}, options)),
  rrd: async (ref, timeframe, options) =>
    samples(await read(`${at(ref)}/rrddata`, { timeframe, cf: 'AVERAGE' }, options)),
  snapshots: async (ref, options) => snapshots(await read(`${at(ref)}/snapshot`, {}, options)),
  snapshotConfig: async (ref, name, options) =>
    guestConfig(await read(at(ref) + path`/snapshot/${name}/config`, {}, options)),
  migrationConditions: async (ref, options) =>
    migrationConditions(await read(`${at(ref)}/migrate`, {}, { role: 'operate', ...options })),
  interfaces: async (ref, options) => {
    const below = ref.kind === 'lxc' ? 'interfaces' : 'agent/network-get-interfaces'
    return networkAddresses(await read(`${at(ref)}/${below}`, {}, options))
  },
})

const power = (write: StartWrite) => {
  const verb =
    (name: string): Verb =>
    (ref, options) =>
      write('POST', `${at(ref)}/status/${name}`, {}, options)
  const reset = verb('reset')
  return {
    start: verb('start'),
    startWithDebug: (ref: GuestRef, options?: WriteOptions) =>
      write('POST', `${at(ref)}/status/start`, { debug: 1 }, options),
    stop: verb('stop'),
    suspend: verb('suspend'),
    resume: verb('resume'),
    shutdown: (
      ref: GuestRef,
      { seconds, thenStop, ...options }: WriteOptions & ShutdownOptions = {},
    ) =>
      write(
        'POST',
        `${at(ref)}/status/shutdown`,
        { timeout: seconds, forceStop: thenStop },
        options,
      ),
    reboot: (ref: GuestRef, { seconds, ...options }: WriteOptions & ShutdownOptions = {}) =>
      write('POST', `${at(ref)}/status/reboot`, { timeout: seconds }, options),
    reset: async (ref: GuestRef, options?: WriteOptions) => {
      if (ref.kind === 'lxc')
        throw new AppError('invalid', 'A container has no reset; reboot it instead.')
      return reset(ref, options)
    },
  }
}

const copies = (
  write: StartWrite,
  proveWritable: ProveWritable,
): Pick<Guests, 'snapshot' | 'deleteSnapshot' | 'rollback' | 'clone' | 'migrate' | 'backup'> => ({
  snapshot: (ref, { name, description, vmstate }, options) =>
    write(
      'POST',
      `${at(ref)}/snapshot`,
      { snapname: name, description, ...(ref.kind === 'qemu' ? { vmstate } : {}) },
      options,
    ),
  async deleteSnapshot(ref, name, options) {
    await proveWritable(ref.node)
    return write('DELETE', at(ref) + path`/snapshot/${name}`, {}, options)
  },
  async rollback(ref, name, { start, ...options } = {}) {
    await proveWritable(ref.node)
    return write('POST', at(ref) + path`/snapshot/${name}/rollback`, { start }, options)
  },
  clone: (ref, { name, ...what }, options) =>
    write(
      'POST',
      `${at(ref)}/clone`,
      { ...what, [ref.kind === 'lxc' ? 'hostname' : 'name']: name },
      { role: 'environments', ...options },
    ),
  migrate: (ref, what, options) =>
    write('POST', `${at(ref)}/migrate`, migration(ref, what), options),
  async backup(
    { node, vmid },
    { storage, mode = 'snapshot', notes, prune = false, ...what },
    options,
  ) {
    if (prune) await proveWritable(node)
    const started = await write(
      'POST',
      path`/nodes/${node}/vzdump`,
      {
        vmid,
        storage,
        mode,
        compress: 'zstd',
        'notes-template': notes,
        protected: what.protected,
        // By default Proxmox deletes old backups.
        remove: prune,
      },
      options,
    )
    // "silent exit if specified VMs run on other nodes" (pve-manager PVE/API2/VZDump.pm).
    return started.upid ? started : { outcome: Promise.resolve(nothingDone(node, vmid)) }
  },
})

const nothingDone = (node: string, vmid: Vmid): WriteOutcome => ({
  result: 'failed',
  text: `Nothing was backed up: guest ${vmid} is not on node ${node}.`,
})

const migration = ({ kind }: GuestRef, what: Migrate): ProxmoxParams =>
  kind === 'lxc'
    ? { target: what.target, restart: what.running, 'target-storage': what.targetStorage }
    : {
        target: what.target,
        online: what.running,
        'with-local-disks': what.withLocalDisks,
        targetstorage: what.targetStorage,
      }
