/** State of each node: reachability from `/cluster/status`, load from its resource row. */
import { isFresh } from '../../base/clock.ts'
import type { NodeReach } from '../../base/conditions.ts'
import type { PollReadings } from '../poll/readings.ts'
import type { Checkup } from '../probes/checkup/parse.ts'
import { grantInstruction } from '../proxmox/grants.ts'
import { holds } from '../proxmox/rights.ts'
import { isConsoleTask } from '../proxmox/tasks/task-types.ts'
import type { ClusterNode, NodeResource } from '../proxmox/types.ts'
import { mayBeShutDown, plannedDown } from './last-known.ts'
import type { ClusterSnapshot, NodeState, Use } from './types.ts'

/** Milliseconds. Rates of nodes are read once a minute; older ones are not shown. */
const RATES_LIMIT_MS = 200_000

/** Every node, in the order of the configuration, then by name. */
export const nodeStates = (
  previous: ClusterSnapshot,
  readings: PollReadings,
  now: number,
): NodeState[] => {
  const rows = new Map(readings.resources.value?.nodes.map((row) => [row.node, row]))
  const members = new Map(readings.status.value?.nodes.map((node) => [node.name, node]))
  const known = new Map(readings.nodes.map((node) => [node.name.toLowerCase(), node]))
  const before = new Map(previous.nodes.map((node) => [node.name, node]))
  return namesOf(readings).map((name) => {
    const row = rows.get(name)
    const member = members.get(name)
    const config = known.get(name.toLowerCase())
    const reach = reachOf(row, member, readings, now)
    const justBack = reach !== 'offline' && readings.nodeReports.get(name)?.isOld === true
    const current = reach === 'offline' || justBack ? undefined : row
    const isPermitted = hasPermission(name, reach, row, readings)
    const rates = reach === 'offline' ? undefined : ratesOf(name, readings, now)
    const isDown = reach === 'offline' || (reach === 'unknown' && !isFresh(readings.resources, now))
    const asked = plannedDown(readings.memory, name, now)
    const planned = isDown ? asked : undefined
    const checkup = asked ? undefined : findStandIn(name, reach, readings, now)
    // No object spread: it costs 8 µs per node (measured on Node 20.20).
    return {
      name,
      aliases: config?.aliases ?? [],
      address: member?.ip,
      reach,
      answersSsh: checkup && true,
      isProvedAlone: (checkup?.isStandalone && !readings.status.value?.cluster) || undefined,
      justBack: justBack || undefined,
      planned,
      plannedBy: planned && readings.memory.nodes.get(name)?.planned?.by,
      plannedAt: planned && readings.memory.nodes.get(name)?.planned?.at,
      mayBeShutDown:
        (reach === 'offline' && mayBeShutDown(readings.memory, name, now)) || undefined,
      isGoingDown: (!isDown && asked !== undefined) || undefined,
      isSilent: (reach === 'online' && isSilent(name, readings)) || undefined,
      since: sinceOf(before.get(name), name, reach, row, readings, now),
      permitted: isPermitted,
      grant: isPermitted ? undefined : grantFor(name, readings),
      cpu: current?.cpu,
      cores: current?.maxcpu,
      memory: useOf(current?.mem, current?.maxmem),
      root: useOf(current?.disk, current?.maxdisk),
      uptime: checkup ? checkup.uptime + Math.round((now - checkup.at) / 1000) : current?.uptime,
      net: rates && { in: rates.in, out: rates.out },
      ioWait: rates?.ioWait,
      swap: rates?.swap,
      zfsCache: rates?.zfsCache,
      mac: config?.mac,
      votes: member && readings.status.value?.cluster ? readings.votes?.get(name) : undefined,
      clockOffset: readings.clocks.get(name),
      temperatures: reach === 'offline' ? undefined : temperaturesOf(name, readings, now),
    }
  })
}

/** Check-ups follow each other within 20 s while the API is in doubt, and one may take 45 s. */
const CHECKUP_LIMIT_MS = 75_000

/** Returns the check-up that takes the place of the API. An owner who revokes the token means to lock Jarvis out. */
const findStandIn = (
  name: string,
  reach: NodeReach,
  { checkups, resources }: PollReadings,
  now: number,
): (Checkup & { at: number }) | undefined => {
  const checkup = checkups.get(name)
  if (!checkup || !isFresh({ at: checkup.at, limit: CHECKUP_LIMIT_MS }, now)) return undefined
  if (isFresh(resources, now)) return reach === 'offline' ? checkup : undefined
  const { kind = 'unreachable' } = resources.failure ?? {}
  const isBroken = checkup.faults.some(({ subject }) => subject === 'pve-cluster')
  return isBroken || kind === 'unreachable' || kind === 'failed' ? checkup : undefined
}

/** pvestatd reports every 10 s. A task can block it for a minute (58 s measured on PVE 9.2.11). */
const SILENT_MS = 35_000
const SILENT_WITH_TASK_MS = 180_000

const isSilent = (name: string, { nodeReports, resources, tasks }: PollReadings): boolean => {
  const report = nodeReports.get(name)
  if (report?.uptime === undefined || report.isOld) return false
  const silence = (resources.at ?? 0) - report.at
  if (silence <= SILENT_MS) return false
  const isBusy = tasks.value?.some(
    (t) =>
      t.node === name && t.endtime === undefined && !isConsoleTask(t) && t.type !== 'srvrestart',
  )
  return !isBusy || silence > SILENT_WITH_TASK_MS
}

/** Until the cluster has answered, the configured nodes are listed as unknown. */
const namesOf = ({ resources, status, nodes }: PollReadings): string[] => {
  const seen = new Set<string>()
  for (const row of resources.value?.nodes ?? []) seen.add(row.node)
  for (const member of status.value?.nodes ?? []) seen.add(member.name)
  if (seen.size === 0) return nodes.map((n) => n.name)
  const order = new Map(nodes.map((n, i) => [n.name.toLowerCase(), i]))
  const place = (name: string) => order.get(name.toLowerCase()) ?? order.size
  return [...seen].sort((a, b) => place(a) - place(b) || (a < b ? -1 : 1))
}

const reachOf = (
  row: NodeResource | undefined,
  member: ClusterNode | undefined,
  { status, resources }: PollReadings,
  now: number,
): NodeReach => {
  if (member && isFresh(status, now)) return member.online ? 'online' : 'offline'
  if (row && isFresh(resources, now)) return row.status
  return 'unknown'
}

const sinceOf = (
  before: NodeState | undefined,
  name: string,
  reach: NodeReach,
  row: NodeResource | undefined,
  { memory }: PollReadings,
  now: number,
): number => {
  if (before?.reach === reach) return before.since
  const remembered = memory.nodes.get(name)
  if (remembered?.reach === reach) return remembered.since
  return reach === 'online' && !before && row?.uptime ? now - row.uptime * 1000 : now
}

/** Nodes that the token may not read are listed without load values (Proxmox VE 9.2). */
const hasPermission = (
  name: string,
  reach: NodeReach,
  row: NodeResource | undefined,
  { permissions }: PollReadings,
) => {
  if (permissions) return holds(permissions, `/nodes/${name}`, 'Sys.Audit')
  return !row || reach !== 'online' || row.maxcpu !== undefined || row.maxmem !== undefined
}

const grantFor = (name: string, { tokens: { audit: id } }: PollReadings) =>
  grantInstruction(
    { path: `/nodes/${name}`, privileges: ['Sys.Audit'] },
    { role: 'audit', token: id ? { id } : undefined },
  )

const ratesOf = (name: string, { nodeRates }: PollReadings, now: number) => {
  const rates = nodeRates.get(name)
  return rates && isFresh({ at: rates.at, limit: RATES_LIMIT_MS }, now) ? rates : undefined
}

/** Temperatures are dropped after three missed readings. */
const temperaturesOf = (name: string, { temperatures }: PollReadings, now: number) => {
  const read = temperatures.value?.get(name)
  return read && isFresh({ at: read.at, limit: temperatures.limit }, now) ? read : undefined
}

/** Used and total bytes; undefined unless both are known. */
export const useOf = (used: number | undefined, total: number | undefined): Use | undefined =>
  used === undefined || !total ? undefined : { used, total }
