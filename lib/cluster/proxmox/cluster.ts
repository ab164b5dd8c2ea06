/** Calls about the cluster as a whole, which any node can answer. */
import type { Clock } from '../../base/clock.ts'
import { AppError } from '../../base/errors.ts'
import { commas, filled, flag, number, row, rows, sorted, tags, text } from './decode.ts'
import type { Failover } from './failover.ts'
import { createStatusReader } from './quorum/status.ts'
import type { CallOptions, Calls } from './request.ts'
import { resources } from './resources.ts'
import { taskRows } from './tasks/tasks.ts'
import type {
  BackupJob,
  ClusterLogRow,
  ClusterStatus,
  NotBackedUp,
  QuorumDevice,
  Resources,
  TaskRow,
  Vmid,
} from './types.ts'

/** The datacenter option `next-id`. Since 9.3, Proxmox can refuse a new guest that does not heed it. */
export type VmidRules = {
  lower: Vmid
  /** The first number above the range. */
  upper: Vmid
  isEnforced: boolean
  /** No number is given twice. */
  isUnique: boolean
}

export type DatacenterSettings = {
  description: string
  allowedTags: string[]
  macPrefix?: string | undefined
  /** Of HA: `conditional` unless it is set. */
  shutdownPolicy: string
  vmids: VmidRules
}
export type HaStatus = {
  quorate?: boolean | undefined
  /** After `disarm-ha`, which PVE has since 9.2. */
  isDisarmed: boolean
  /** Guests managed by HA: `ct:101`, `vm:200`. */
  services: { sid: string; state: string; node?: string | undefined; status: string }[]
}

export type ClusterCalls = {
  /** Needs Sys.Audit on `/`. `node` asks exactly that node, to compare the quorum of two nodes. */
  status(options?: CallOptions): Promise<ClusterStatus>
  /**
   * Contains only what the token may see. Up to 10 s old; guests of a dead node are up to 5 minutes
   * old.
   */
  resources(options?: CallOptions): Promise<Resources>
  /** About the newest 25 of each node; without Sys.Audit only the token's own. */
  tasks(options?: CallOptions): Promise<TaskRow[]>
  /** Newest first. Without Sys.Syslog on `/` only the caller's own lines. */
  log(max?: number, options?: CallOptions): Promise<ClusterLogRow[]>
  /** A free vmid. It is not reserved: creating the guest may still fail. */
  nextid(options?: CallOptions): Promise<Vmid>
  options(options?: CallOptions): Promise<DatacenterSettings>
  backupJobs(options?: CallOptions): Promise<BackupJob[]>
  /** Guests without a backup job. */
  notBackedUp(options?: CallOptions): Promise<NotBackedUp[]>
  haStatus(options?: CallOptions): Promise<HaStatus>
  /** Votes by node from corosync.conf; needs Sys.Audit on `/`. Empty for a standalone node. */
  votes(options?: CallOptions): Promise<Map<string, number>>
  /** Undefined without one. Needs Sys.Audit on `/`. */
  quorumDevice(options?: CallOptions): Promise<QuorumDevice | undefined>
}

export const createClusterCalls = (
  { read }: Calls,
  failover: Failover,
  clock: Clock,
): ClusterCalls => ({
  status: createStatusReader({ read }, failover, clock),
  resources: async (options) => resources(await read('/cluster/resources', {}, options)),
  tasks: async (options) => taskRows(await read('/cluster/tasks', {}, options)),
  log: async (max = 50, options) => logRows(await read('/cluster/log', { max }, options)),
  // All releases seen return a string, although the schema says integer.
  async nextid(options) {
    const vmid = number(await read('/cluster/nextid', {}, options))
    if (vmid === undefined) throw new AppError('failed', 'Proxmox returned no free guest id.')
    return vmid
  },
  async options(options) {
    const r = row(await read('/cluster/options', {}, options))
    const allowed = Array.isArray(r['allowed-tags'])
      ? r['allowed-tags'].join(';')
      : r['allowed-tags']
    const nextId = row(r['next-id'])
    return {
      description: text(r.description) ?? '',
      allowedTags: tags(allowed),
      macPrefix: filled(r.mac_prefix),
      shutdownPolicy: text(row(r.ha).shutdown_policy) ?? 'conditional',
      vmids: {
        lower: number(nextId.lower) ?? 100,
        upper: number(nextId.upper) ?? 1_000_000,
        isEnforced: flag(nextId.enforce),
        isUnique: flag(nextId.unique),
      },
    }
  },
  backupJobs: async (options) => backupJobs(await read('/cluster/backup', {}, options)),
  async notBackedUp(options) {
    const list = rows(await read('/cluster/backup-info/not-backed-up', {}, options))
    return sorted(
      list.flatMap((r): NotBackedUp[] => {
        const vmid = number(r.vmid)
        if (vmid === undefined) return []
        return [{ vmid, name: filled(r.name), type: r.type === 'lxc' ? 'lxc' : 'qemu' }]
      }),
      (g) => g.vmid,
    )
  },
  haStatus: async (options) => haStatus(await read('/cluster/ha/status/current', {}, options)),
  votes: async (options) => votes(await read('/cluster/config/nodes', {}, options)),
  quorumDevice: async (options) => quorumDevice(await read('/cluster/config/qdevice', {}, options)),
})

export const logRows = (data: unknown): ClusterLogRow[] =>
  sorted(
    rows(data).map((r) => ({
      at: number(r.time) ?? 0,
      node: text(r.node) ?? '',
      user: text(r.user) ?? '',
      text: text(r.msg) ?? '',
      severity: number(r.pri) ?? 6,
      tag: text(r.tag) ?? '',
    })),
    (r) => -r.at,
    (r) => r.node,
    (r) => r.text,
  )

export const backupJobs = (data: unknown): BackupJob[] =>
  sorted(
    rows(data).flatMap((r) => {
      const id = filled(r.id)
      if (!id) return []
      const paths = [r['exclude-path']].flat().flatMap((one) => filled(one) ?? [])
      return [
        {
          id,
          // Enabled by default (PVE/API2/Backup.pm).
          enabled: r.enabled === undefined || flag(r.enabled),
          schedule: filled(r.schedule),
          storage: filled(r.storage),
          vmids: commas(r.vmid)
            .map(Number)
            .filter(Number.isFinite)
            .sort((a, b) => a - b),
          all: flag(r.all),
          ...(filled(r.exclude) && { exclude: commas(r.exclude).map(Number) }),
          ...(paths.length > 0 && { excludedPaths: paths }),
          ...(filled(r.pool) && { pool: String(r.pool) }),
          ...(filled(r.node) && { node: String(r.node) }),
          nextRun: number(r['next-run']),
        },
      ]
    }),
    (job) => job.id,
  )

export const votes = (data: unknown): Map<string, number> =>
  new Map(
    rows(data).flatMap((r) => {
      const [name, count] = [filled(r.node) ?? filled(r.name), number(r.quorum_votes)]
      return name && count !== undefined ? [[name, count] as const] : []
    }),
  )

/**
 * Status of corosync-qdevice; empty if none runs. The algorithm `ffsplit` has one vote. Others have as
 * many as corosync.conf says, which the API does not show.
 */
export const quorumDevice = (data: unknown): QuorumDevice | undefined => {
  const { Algorithm: algorithm, State: state } = row(data)
  if (algorithm === undefined && state === undefined) return undefined
  return {
    votes: algorithm === 'Fifty-Fifty split' ? 1 : undefined,
    isConnected: state === 'Connected',
  }
}

/** One list with several kinds of rows: quorum, master, lrm, service, fencing. */
export const haStatus = (data: unknown): HaStatus => {
  const all = rows(data)
  const quorum = all.find((r) => r.type === 'quorum')
  return {
    quorate: quorum && flag(quorum.quorate),
    isDisarmed: all.some(
      (r) => r['armed-state'] === 'disarming' || r['armed-state'] === 'disarmed',
    ),
    services: sorted(
      all
        .filter((r) => r.type === 'service')
        .map((r) => ({
          sid: text(r.sid) ?? '',
          state: text(r.state) ?? '',
          node: filled(r.node),
          status: text(r.status) ?? '',
        })),
      (s) => s.sid,
    ),
  }
}
