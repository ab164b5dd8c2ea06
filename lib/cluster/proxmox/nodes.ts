/**
 * Calls for one node: status, services, power, network, disks, journal. The node must be up, except
 * for history and wake-on-LAN.
 */

import { isTimeZone } from '../../base/format.ts'
import { filled, flag, number, row, rows, sorted, text } from './decode.ts'
import type { Failover } from './failover.ts'
import { type ReplicationState, replicationStates } from './health.ts'
import { path } from './path.ts'
import type { ProveWritable } from './quorum/writable-cluster.ts'
import type { CallOptions, Calls } from './request.ts'
import { nodeRows } from './resources.ts'
import { samples } from './samples.ts'
import { createStorages, type Storages } from './storage.ts'
import type { StartWrite } from './tasks/start-task.ts'
import { type TaskFilter, taskQuery, taskRows } from './tasks/tasks.ts'
import type {
  CertificateInfo,
  NodeConfig,
  NodeResource,
  NodeService,
  NodeStatus,
  RrdSample,
  TaskRow,
  Timeframe,
  Write,
  WriteOptions,
} from './types.ts'

export type Interface = {
  name: string
  type: string
  active: boolean
  cidr?: string | undefined
  gateway?: string | undefined
  ports: string[]
}
export type PhysicalDisk = {
  path: string
  /** Bytes. */
  size?: number | undefined
  model: string
  serial?: string | undefined
  type: string
  /** PASSED, OK, FAILED or UNKNOWN. */
  health: string
  /** Remaining life as a fraction; undefined if the disk does not report it. */
  lifeLeft?: number | undefined
  used?: string | undefined
}
export type JournalRange = { since?: number; until?: number; last?: number }
export type ServiceAction = 'start' | 'stop' | 'restart' | 'reload'

export type Nodes = Storages & {
  list(options?: CallOptions): Promise<NodeResource[]>
  status(node: string, options?: CallOptions): Promise<NodeStatus>
  config(node: string, options?: CallOptions): Promise<NodeConfig>
  /** Such as `Europe/Berlin`; undefined if it is not one that this program knows. */
  timeZone(node: string, options?: CallOptions): Promise<string | undefined>
  /** Any node can answer, even for a dead one. */
  rrd(node: string, timeframe: Timeframe, options?: CallOptions): Promise<RrdSample[]>
  services(node: string, options?: CallOptions): Promise<NodeService[]>
  /** The current state of one service, to check the result of an action. */
  serviceState(node: string, service: string, options?: CallOptions): Promise<NodeService>
  service(
    node: string,
    service: string,
    action: ServiceAction,
    options?: WriteOptions,
  ): Promise<Write>
  /** Returns immediately without a task; the node goes down 2 s later. */
  power(node: string, command: 'reboot' | 'shutdown', options?: WriteOptions): Promise<Write>
  network(node: string, options?: CallOptions): Promise<Interface[]>
  tasks(node: string, filter?: TaskFilter, options?: CallOptions): Promise<TaskRow[]>
  replication(node: string, options?: CallOptions): Promise<ReplicationState[]>
  certificates(node: string, options?: CallOptions): Promise<CertificateInfo[]>
  /**
   * Lets another node send the magic packet; returns the MAC address. Does not mean that the node
   * woke up.
   */
  wake(node: string, options?: CallOptions): Promise<string>
  /** Lines of text. Needs Sys.Syslog. */
  journal(node: string, range?: JournalRange, options?: CallOptions): Promise<string[]>
  disks(node: string, options?: CallOptions): Promise<PhysicalDisk[]>
  /** The packages with a newer version. Needs Sys.Modify, so it uses the token for actions. */
  updates(node: string, o?: CallOptions): Promise<{ name: string; from?: string; to?: string }[]>
}

export const createNodes = (
  calls: Calls,
  failover: Failover,
  write: StartWrite,
  proveWritable: ProveWritable,
): Nodes => {
  const { read } = calls
  return {
    ...createStorages(calls, write, proveWritable),
    async list(options) {
      const data = rows(await read('/nodes', {}, options))
      const list = nodeRows(data)
      const pins = new Map(data.map((r) => [r.node, filled(r.ssl_fingerprint)]))
      failover.updateMembers(list.map(({ node }) => ({ name: node, fingerprint: pins.get(node) })))
      return list
    },
    status: async (node, options) =>
      nodeStatus(await read(path`/nodes/${node}/status`, {}, options)),
    async config(node, options) {
      const r = row(await read(path`/nodes/${node}/config`, {}, options))
      // Proxmox adds a newline to the description.
      return { description: filled(r.description), wakeonlan: filled(r.wakeonlan) }
    },
    async timeZone(node, options) {
      const zone = filled(row(await read(path`/nodes/${node}/time`, {}, options)).timezone)
      return zone && isTimeZone(zone) ? zone : undefined
    },
    rrd: async (node, timeframe, options) =>
      samples(await read(path`/nodes/${node}/rrddata`, { timeframe, cf: 'AVERAGE' }, options)),
    services: async (node, options) =>
      services(await read(path`/nodes/${node}/services`, {}, options)),
    async serviceState(node, service, options) {
      const data = row(await read(path`/nodes/${node}/services/${service}/state`, {}, options))
      return services([{ ...data, service: filled(data.service) ?? service }])[0]!
    },
    service: (node, service, action, options) =>
      write('POST', path`/nodes/${node}/services/${service}/${action}`, {}, options),
    power: (node, command, options) =>
      write('POST', path`/nodes/${node}/status`, { command }, options),
    network: async (node, options) =>
      interfaces(await read(path`/nodes/${node}/network`, {}, options)),
    tasks: async (node, filter = {}, options) =>
      taskRows(await read(path`/nodes/${node}/tasks`, taskQuery(filter), options)),
    replication: async (node, options) =>
      replicationStates(await read(path`/nodes/${node}/replication`, {}, options)),
    certificates: async (node, options) =>
      certificates(await read(path`/nodes/${node}/certificates/info`, {}, options)),
    async wake(node, options) {
      // A node refuses to wake itself ("cannot wake my self"), so another one must be asked.
      const asked = { role: 'operate' as const, ...options, notNode: node }
      return text((await calls.page('POST', path`/nodes/${node}/wakeonlan`, {}, asked)).data) ?? ''
    },
    async journal(node, { since, until, last = 200 } = {}, options) {
      const range = { since, until, ...(since === undefined ? { lastentries: last } : {}) }
      const data = await read(path`/nodes/${node}/journal`, range, options)
      return Array.isArray(data)
        ? data.filter((line): line is string => typeof line === 'string')
        : []
    },
    updates: async (node, o) =>
      rows(await read(path`/nodes/${node}/apt/update`, {}, { role: 'operate', ...o })).map((r) => ({
        name: text(r.Package) ?? '',
        from: text(r.OldVersion),
        to: text(r.Version),
      })),
    disks: async (node, options) => disks(await read(path`/nodes/${node}/disks/list`, {}, options)),
  }
}

export const nodeStatus = (data: unknown): NodeStatus => {
  const r = row(data)
  const memory = row(r.memory)
  const swap = row(r.swap)
  const rootfs = row(r.rootfs)
  const cpu = row(r.cpuinfo)
  const kernel = row(r['current-kernel'])
  return {
    uptime: number(r.uptime) ?? 0,
    cpu: number(r.cpu) ?? 0,
    loadavg: Array.isArray(r.loadavg) ? r.loadavg.map((l) => number(l) ?? 0) : [],
    memory: {
      used: number(memory.used) ?? 0,
      total: number(memory.total) ?? 0,
      available: number(memory.available),
    },
    swap: number(swap.total)
      ? { used: number(swap.used) ?? 0, total: number(swap.total)! }
      : undefined,
    rootfs: { used: number(rootfs.used) ?? 0, total: number(rootfs.total) ?? 0 },
    cpuinfo: {
      model: text(cpu.model) ?? '',
      cpus: number(cpu.cpus) ?? 0,
      cores: number(cpu.cores) ?? 0,
      sockets: number(cpu.sockets) ?? 0,
      mhz: number(cpu.mhz),
    },
    pveversion: text(r.pveversion) ?? '',
    kernel: text(kernel.release) ?? text(r.kversion) ?? '',
  }
}

export const services = (data: unknown): NodeService[] =>
  sorted(
    rows(data).flatMap((r) => {
      const service = filled(r.service)
      if (!service) return []
      return [
        {
          service,
          name: text(r.name) ?? service,
          state: text(r.state) ?? 'unknown',
          desc: text(r.desc) ?? '',
          active: filled(r['active-state']),
        },
      ]
    }),
    (s) => s.service,
  )

export const interfaces = (data: unknown): Interface[] =>
  sorted(
    rows(data).map((r) => ({
      name: text(r.iface) ?? '',
      type: text(r.type) ?? '',
      active: flag(r.active),
      cidr: filled(r.cidr),
      gateway: filled(r.gateway),
      ports: (filled(r.bridge_ports) ?? filled(r.slaves) ?? '').split(/\s+/).filter(Boolean),
    })),
    (i) => i.name,
  )

export const certificates = (data: unknown): CertificateInfo[] =>
  sorted(
    rows(data).map((r) => ({
      filename: text(r.filename) ?? '',
      fingerprint: text(r.fingerprint) ?? '',
      subject: text(r.subject) ?? '',
      san: Array.isArray(r.san) ? r.san.flatMap((name) => text(name) ?? []) : [],
      notafter: number(r.notafter) ?? 0,
      pem: filled(r.pem),
    })),
    (c) => c.filename,
  )

export const disks = (data: unknown): PhysicalDisk[] =>
  sorted(
    rows(data).map((r) => {
      // Percentage of life LEFT (PVE/Diskmanage.pm: 100 − percentage used), or "N/A".
      const left = number(r.wearout)
      return {
        path: text(r.devpath) ?? '',
        size: number(r.size),
        model: (text(r.model) ?? '').trim(),
        serial: filled(r.serial),
        type: text(r.type) ?? 'unknown',
        health: text(r.health) ?? 'UNKNOWN',
        lifeLeft: left === undefined ? undefined : left / 100,
        used: filled(r.used),
      }
    }),
    (d) => d.path,
  )
