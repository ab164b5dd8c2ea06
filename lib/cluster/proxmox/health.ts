/**
 * Slow facts about the health of nodes and cluster. Every value is a number, a state or a name; messages
 * of Proxmox are left out, because others can write into them. The exception is the line in a `Reason`.
 */

import type { Clock } from '../../base/clock.ts'
import { toAppError } from '../../base/errors.ts'
import { type FailureReason, reasonIn } from '../../base/failures/reasons.ts'
import { createBackupProgress, type RunningBackup } from './backup-progress.ts'
import { type CephReading, cephHealthReader } from './ceph/health.ts'
import { filled, flag, number, present, row, text } from './decode.ts'
import { listOf, needed, objectOf, unlessMissing } from './decode-strictly.ts'
import { type BridgePorts, bridgePorts } from './network/bridge-ports.ts'
import { path } from './path.ts'
import type { CallOptions, Calls } from './request.ts'
import { type StorageConfig, storageConfigs } from './storage.ts'
import { logLines } from './tasks/tasks.ts'
import type { Upid, Vmid } from './types.ts'
import { type ZfsPool, type ZfsStatus, zfsPools, zfsStatus } from './zfs/pools.ts'

export type DiskHealth = {
  /** `sda`, `nvme0n1`. */
  name: string
  /** What SMART says. */
  state: 'ok' | 'failing' | 'unknown'
  /** Remaining life of an SSD as a fraction. */
  lifeLeft?: number | undefined
}
/** Used fractions of data and metadata; `name` is `pve/data`. */
export type ThinPool = { name: string; data: number; metadata: number }
export type NodeCertificate = {
  file: string
  /** Milliseconds since 1970. */
  expiresAt: number
  /** Proxmox renews it through ACME, for example at Let's Encrypt. */
  isAcme: boolean
}
/** Only a job that fails has the optional fields. */
export type ReplicationJob = {
  id: string
  guest: Vmid
  failures: number
  target?: string
  isDisabled?: boolean
  reason?: FailureReason
}
export type ReplicationState = ReplicationJob & {
  target: string
  isDisabled: boolean
  isRunning: boolean
  /** Start of its last run in seconds since 1970; 0 before the first, and after `schedule-now`. */
  lastTry: number
  /** Whether a run has ever succeeded. */
  hasSynced: boolean
}
/** A backup task for a guest, or for several (`guest` undefined). Times in ms. */
export type BackupRun = {
  upid?: Upid | undefined
  guest?: Vmid | undefined
  endedAt: number
  hasFailed: boolean
}

type NodeCall<T> = (node: string, options?: CallOptions) => Promise<T>
type ClusterCall<T> = (options?: CallOptions) => Promise<T>

export type NodeHealth = {
  /** How far the clock of the node is ahead of ours, in ms, to about a second. */
  clockAhead: NodeCall<number>
  thinPools: NodeCall<ThinPool[]>
  zfsPools: NodeCall<ZfsPool[]>
  /** Runs smartctl for each disk, which can wake sleeping ones. */
  disks: NodeCall<DiskHealth[]>
  replication: NodeCall<ReplicationJob[]>
  bridgePorts: NodeCall<BridgePorts>
  backups: NodeCall<BackupRun[]>
  runningBackups: NodeCall<RunningBackup[]>
  certificates: NodeCall<NodeCertificate[]>
  /** Names of services of Proxmox that have failed. Starts a process for each of about 20 services. */
  failedServices(node: string, options?: CallOptions, known?: readonly string[]): Promise<string[]>
  /** The number of packages with a newer version. Needs Sys.Modify, so it uses the token for actions. */
  updates: NodeCall<number>
  /** Packages come from the enterprise repository, but there is no subscription: no updates arrive. */
  lacksSubscription: NodeCall<boolean>
}

/** `expiresAt` in ms. */
export type TokenExpiry = { id: string; expiresAt: number }

export type ClusterHealth = {
  /** Nodes that HA has put into maintenance. */
  maintenance: ClusterCall<string[]>
  ceph: ClusterCall<CephReading>
  storageConfigs: ClusterCall<StorageConfig[]>
  hasFirewall: ClusterCall<boolean>
  /** False if there is no such token, as in an installation that only watches. */
  rejectsOperateToken: ClusterCall<boolean>
  tokenExpiries: ClusterCall<TokenExpiry[]>
}

export type HealthApi = {
  node: NodeHealth
  cluster: ClusterHealth
  zfsStatus(node: string, pool: string, options?: CallOptions): Promise<ZfsStatus>
}

type Options = {
  read: Calls['read']
  clock: Pick<Clock, 'now'>
  canOperate(): boolean
  tokenIds(): string[]
}

export const createHealth = (options: Options): HealthApi => ({
  node: nodeHealth(options),
  cluster: clusterHealth(options),
  zfsStatus: async (node, pool, o) =>
    zfsStatus(await options.read(path`/nodes/${node}/disks/zfs/${pool}`, {}, o)),
})

/** `zfs send` logs a line a second. */
const LOG_LINES = 5000

const nodeHealth = ({ read, clock }: Options): NodeHealth => {
  const get = (path: string, options?: CallOptions) => read(path, {}, options)
  const progressOf = createBackupProgress(read, clock)
  return {
    async clockAhead(node, o) {
      const askedAt = clock.now()
      const time = needed(number(row(await get(path`/nodes/${node}/time`, o)).time), 'time')
      // The node read its clock at some moment of the call, so only what lies outside is certain.
      const nearest = Math.min(Math.max(time * 1000, askedAt), clock.now())
      return time * 1000 - nearest
    },
    thinPools: async (node, o) => thinPools(await get(path`/nodes/${node}/disks/lvmthin`, o)),
    zfsPools: (node, o) =>
      unlessMissing(NO_ZFS, [], async () => zfsPools(await get(path`/nodes/${node}/disks/zfs`, o))),
    async runningBackups(node, o) {
      const active = { typefilter: 'vzdump', source: 'active' }
      const tasks = listOf(await read(path`/nodes/${node}/tasks`, active, o))
      return progressOf(
        node,
        tasks.map((r) => needed(text(r.upid), 'task')),
        o,
      )
    },
    disks: async (node, o) => diskHealth(await get(path`/nodes/${node}/disks/list`, o)),
    async replication(node, o) {
      const jobs = replication(await get(path`/nodes/${node}/replication`, o))
      for (const job of jobs) {
        if (!job.reason || job.reason.hasCause || job.isDisabled) continue
        // The state of a job names only the command that failed. Its output is in the log of the last run.
        const log = read(path`/nodes/${node}/replication/${job.id}/log`, { limit: LOG_LINES }, o)
        const lines = await log.then(logLines).catch(() => [])
        const reason = reasonIn(lines.map(({ t }) => t))
        if (reason.hasCause) job.reason = reason
      }
      return jobs
    },
    async bridgePorts(node, o) {
      const rows = listOf(await get(path`/nodes/${node}/network`, o))
      for (const { iface } of rows) needed(text(iface), 'interface')
      return bridgePorts(rows)
    },
    backups: async (node, o) =>
      backupRuns(await read(path`/nodes/${node}/tasks`, { typefilter: 'vzdump', limit: 50 }, o)),
    async certificates(node, o) {
      const list = certificates(await get(path`/nodes/${node}/certificates/info`, o))
      if (!list.some(({ file }) => file === CUSTOM)) return list
      const isAcme = usesAcme(await get(path`/nodes/${node}/config`, o))
      return list.map((c) => ({ ...c, isAcme: isAcme && c.file === CUSTOM }))
    },
    failedServices: async (node, o, known) =>
      failedServices(await get(path`/nodes/${node}/services`, o), known),
    updates: async (node, o) =>
      listOf(await get(path`/nodes/${node}/apt/update`, { role: 'operate', ...o })).map((r) =>
        needed(r.Package, 'package'),
      ).length,
    async lacksSubscription(node, o) {
      if (!usesEnterprise(await get(path`/nodes/${node}/apt/repositories`, o))) return false
      const { status } = objectOf(await get(path`/nodes/${node}/subscription`, o))
      return needed(text(status), 'status').toLowerCase() !== 'active'
    },
  }
}

const clusterHealth = ({ read, canOperate, tokenIds }: Options): ClusterHealth => ({
  maintenance: async (o) => maintenance(await read('/cluster/ha/status/current', {}, o)),
  ceph: cephHealthReader(read),
  storageConfigs: async (o) =>
    storageConfigs(
      listOf(await read('/storage', {}, o)).filter((r) => needed(r.storage, 'storage')),
    ),
  hasFirewall: async (o) => flag(objectOf(await read('/cluster/firewall/options', {}, o)).enable),
  tokenExpiries: async (o) => expiriesIn(await read('/access/users', { full: 1 }, o), tokenIds()),
  async rejectsOperateToken(o) {
    try {
      if (!canOperate()) return false
      const { version } = objectOf(await read('/version', {}, { ...o, role: 'operate' }))
      needed(text(version), 'version')
      return false
    } catch (thrown) {
      if (toAppError(thrown).kind === 'unauthorized') return true
      throw thrown
    }
  },
})

/** `users`: the answer of `/access/users` with `full`. Returns those of `ids` that expire, the earliest first. */
const expiriesIn = (users: unknown, ids: readonly string[]): TokenExpiry[] =>
  listOf(users)
    .filter((user) => needed(user.userid, 'userid'))
    .flatMap((user) =>
      listOf(user.tokens ?? []).map((token) => ({
        id: `${user.userid}!${token.tokenid}`,
        // A token also ends with its user, and 0 stands for never.
        expiresAt:
          Math.min(number(token.expire) || Infinity, number(user.expire) || Infinity) * 1000,
      })),
    )
    .filter(({ id, expiresAt }) => ids.includes(id) && Number.isFinite(expiresAt))
    .sort((a, b) => a.expiresAt - b.expiresAt)

/** The certificate that replaces the one of the cluster's own CA. */
const CUSTOM = 'pveproxy-ssl.pem'
/** Recorded on PVE 9.2.11. */
const NO_ZFS = /zfsutils-linux not installed/

export const diskHealth = (data: unknown): DiskHealth[] =>
  listOf(data).map((r) => {
    const health = text(r.health) ?? ''
    const left = number(r.wearout)
    return {
      name: needed(text(r.devpath), 'device').replace(/^\/dev\//, ''),
      // ATA and NVMe: `PASSED`, `FAILED!`; SCSI: `OK`, `FAILURE PREDICTION THRESHOLD EXCEEDED` (smartctl).
      state: /fail|exceeded/i.test(health)
        ? 'failing'
        : /^(PASSED|OK)$/.test(health)
          ? 'ok'
          : 'unknown',
      lifeLeft: left === undefined ? undefined : left / 100,
    }
  })

export const thinPools = (data: unknown): ThinPool[] =>
  listOf(data).map((r) => ({
    name: `${text(r.vg) ?? ''}/${needed(text(r.lv), 'volume')}`,
    data: share(r.used, r.lv_size),
    metadata: share(r.metadata_used, r.metadata_size),
  }))

const share = (used: unknown, size: unknown) =>
  needed(number(used), 'usage') / (needed(number(size), 'size') || 1)

export const certificates = (data: unknown): NodeCertificate[] =>
  present(
    listOf(data).map((r) => {
      const [file, end] = [needed(filled(r.filename), 'file'), number(r.notafter)]
      return end ? { file, expiresAt: end * 1000, isAcme: false } : undefined
    }),
  )

/** `acme: domains=…` or `acmedomain0: …` in the options of the node (man pvenode). */
const usesAcme = (config: unknown) => Object.keys(row(config)).some((key) => key.startsWith('acme'))

const usesEnterprise = (repositories: unknown) =>
  listOf(row(repositories)['standard-repos']).some(
    (r) => r.handle === 'enterprise' && flag(r.status),
  )

/**
 * A failure of the last reading lasts while systemd tries to start its unit. Without such a reading, as after a start of
 * Jarvis, a unit counts as failed while it waits for its restart.
 */
export const isStillFailed = (
  unit: string,
  subState: unknown,
  known: readonly string[] | undefined,
): boolean => (known ? known.includes(unit) : subState === 'auto-restart')

export const failedServices = (data: unknown, known?: readonly string[]): string[] =>
  present(
    listOf(data).map((r) =>
      [needed(r.state, 'state'), r['active-state']].includes('failed') ||
      (r['active-state'] === 'activating' && isStillFailed(`${r.service}`, r.state, known))
        ? filled(r.service)
        : undefined,
    ),
  )

export const replication = (data: unknown): ReplicationJob[] =>
  listOf(data).map((r) => ({
    id: needed(text(r.id), 'job'),
    guest: needed(number(r.guest), 'guest'),
    failures: needed(number(r.fail_count), 'fail count'),
    ...(Boolean(number(r.fail_count)) && {
      target: text(r.target) ?? '',
      isDisabled: flag(r.disable),
      reason: reasonIn([text(r.error) ?? '']),
    }),
  }))

export const replicationStates = (data: unknown): ReplicationState[] =>
  listOf(data).map((r) => ({
    ...replication([r])[0]!,
    target: text(r.target) ?? '',
    isDisabled: flag(r.disable),
    isRunning: r.pid !== undefined,
    lastTry: number(r.last_try) ?? 0,
    hasSynced: (number(r.last_sync) ?? 0) > 0,
  }))

/** Stopped by a person: during the backup of a guest, or between two. */
const STOPPED = /^(?:received interrupt|interrupted by signal)$/

/** Jobs have no name in the list, and a node may have several. */
const MOST_JOBS = 10

/** The newest run for each guest, and the newest jobs for several; Proxmox lists the newest first. */
export const backupRuns = (data: unknown): BackupRun[] => {
  const runs: BackupRun[] = []
  for (const r of listOf(data)) {
    const [guest, status, end] = [number(text(r.id) ?? ''), text(r.status), number(r.endtime)]
    needed(text(r.type), 'type')
    if (!status || end === undefined || STOPPED.test(status)) continue
    if (runs.filter((run) => run.guest === guest).length >= (guest ? 1 : MOST_JOBS)) continue
    const hasFailed = status !== 'OK' && !status.startsWith('WARNINGS')
    runs.push({ upid: text(r.upid), guest, endedAt: end * 1000, hasFailed })
  }
  return runs
}

/** `pve1 (maintenance mode, Fri Nov 20 …)` (PVE/API2/HA/Status.pm). */
export const maintenance = (data: unknown): string[] =>
  present(
    listOf(data).map((r) =>
      needed(r.type, 'type') === 'lrm' && /\(maintenance mode,/.test(text(r.status) ?? '')
        ? filled(r.node)
        : undefined,
    ),
  )
