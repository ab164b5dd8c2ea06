/**
 * State of each guest, from its row and the state of its node. Proxmox reports `running` for 290 s
 * after a node died, and then drops the name (measured on PVE 9.2.11), so the node's state decides.
 */

import type { GuestCondition } from '../../base/conditions.ts'
import { statusOf } from '../poll/direct-states.ts'
import type { Net, PollReadings } from '../poll/readings.ts'
import type { GuestResource, Vmid } from '../proxmox/types.ts'
import { useOf } from './nodes.ts'
import type { ClusterSnapshot, GuestState, NodeState } from './types.ts'

/** Below this IO delay, the disk rate of a guest would only make its state change with each poll. */
export const NOTABLE_IO_WAIT = 0.05

/** Every guest of the last successful poll, sorted by vmid. */
export const guestStates = (
  previous: ClusterSnapshot,
  readings: PollReadings,
  nodes: NodeState[],
  now: number,
): GuestState[] => {
  const byName = new Map(nodes.map((node) => [node.name, node]))
  const before = createLookup(previous.guests)
  return byVmid(readings.resources.value?.guests ?? []).map((row) =>
    guestState(row, before(row.vmid), byName.get(row.node), readings, now),
  )
}

/** The rows are usually sorted; checking 800 rows is cheaper than sorting them again. */
const byVmid = (rows: GuestResource[]): GuestResource[] =>
  rows.every((row, i) => i === 0 || rows[i - 1]!.vmid <= row.vmid)
    ? rows
    : [...rows].sort((a, b) => a.vmid - b.vmid)

/** Finds earlier states in one pass, because both lists are sorted by vmid. */
const createLookup = (states: GuestState[]) => {
  let i = 0
  return (vmid: Vmid): GuestState | undefined => {
    while (i < states.length && states[i]!.vmid < vmid) i += 1
    return states[i]?.vmid === vmid ? states[i] : undefined
  }
}

const guestState = (
  row: GuestResource,
  before: GuestState | undefined,
  node: Pick<NodeState, 'reach' | 'justBack' | 'ioWait' | 'answersSsh' | 'uptime'> | undefined,
  readings: PollReadings,
  now: number,
): GuestState => {
  const reach = node?.reach
  const word = readings.offVms.get(row.vmid)?.isStarted
    ? 'stopped'
    : statusOf(row, readings.directStates, now)
  // A VM that is paused has a process too.
  const isSeenBySsh =
    node?.answersSsh &&
    ['running', 'unknown'].includes(word) &&
    readings.checkups.get(row.node)?.running.includes(row.vmid)
  const why = isSeenBySsh ? undefined : whyUnknown(word, node)
  const condition = why ? 'unknown' : conditionOf(isSeenBySsh ? 'running' : word)
  // A row without a name also lacks its tags and template flag.
  const isIncomplete = row.name === undefined
  const isOffline = reach === 'offline'
  const isRunning = condition === 'running' || condition === 'paused'
  const current = isOffline || node?.justBack || isSeenBySsh ? undefined : row
  const known = before ?? readings.memory.guests.get(row.vmid)
  return {
    vmid: row.vmid,
    kind: row.type,
    name: row.name ?? before?.name ?? readings.memory.guests.get(row.vmid)?.name ?? `${row.vmid}`,
    node: row.node,
    condition,
    isSeenBySsh: isSeenBySsh || undefined,
    word,
    why,
    since: sinceOf(row, before, condition, readings, now),
    atLeast: isAtLeast(row, known, condition),
    template: row.template || (isIncomplete && before?.template === true),
    tags: isIncomplete && row.tags.length === 0 ? (before?.tags ?? []) : row.tags,
    lock: row.lock,
    ha: row.hastate,
    pool: row.pool,
    cpu: current?.cpu,
    cores: current?.maxcpu,
    memory: useOf(current?.mem, current?.maxmem),
    // QEMU always reports 0, and so does a stopped container.
    disk: row.type === 'lxc' && current?.disk ? useOf(current.disk, current.maxdisk) : undefined,
    uptime: isSeenBySsh ? estimateUptime(row, node?.uptime, readings, now) : current?.uptime,
    net: isRunning ? netOf(readings.guestNet.get(row.vmid)) : undefined,
    diskRate:
      isRunning && (node?.ioWait ?? 0) >= NOTABLE_IO_WAIT
        ? readings.guestNet.get(row.vmid)?.disk
        : undefined,
  }
}

/** The guest is taken to have run on since its last row, unless its node has booted since. */
const estimateUptime = (
  { uptime }: GuestResource,
  ofNode: number | undefined,
  { resources: { at } }: PollReadings,
  now: number,
): number | undefined =>
  uptime && at ? Math.min(uptime + Math.round((now - at) / 1000), ofNode ?? Infinity) : ofNode

const whyUnknown = (
  word: string,
  node: Pick<NodeState, 'reach' | 'justBack' | 'answersSsh'> | undefined,
): string | undefined => {
  if (node?.answersSsh) return 'no answer'
  if (node?.reach === 'offline') return 'node lost'
  if (node?.reach !== 'online') return 'no answer'
  if (node.justBack) return 'node just back'
  return word === 'unknown' ? 'no report yet' : undefined
}

/** The list also contains states of QEMU such as `prelaunch` (seen on PVE 9.2.11). */
const conditions: Record<string, GuestCondition> = {
  running: 'running',
  stopped: 'stopped',
  paused: 'paused',
  prelaunch: 'paused',
  suspended: 'paused',
  unknown: 'unknown',
}
const conditionOf = (word: string): GuestCondition =>
  Object.hasOwn(conditions, word) ? conditions[word]! : 'other'

const sinceOf = (
  row: GuestResource,
  before: GuestState | undefined,
  condition: GuestCondition,
  { memory }: PollReadings,
  now: number,
): number => {
  if (before?.condition === condition) return before.since
  const remembered = memory.guests.get(row.vmid)
  if (remembered?.condition === condition) return remembered.since
  return condition === 'running' && row.uptime ? now - row.uptime * 1000 : now
}

/** A running guest tells its uptime; a stopped one has been so for an unknown time. */
const isAtLeast = (
  row: GuestResource,
  known: Pick<GuestState, 'condition' | 'atLeast'> | undefined,
  condition: GuestCondition,
) => {
  const isNew = known === undefined && !(condition === 'running' && row.uptime)
  return isNew || (known?.condition === condition && known.atLeast) ? true : undefined
}

const netOf = (net: Net | undefined) => net && { in: net.in, out: net.out }
