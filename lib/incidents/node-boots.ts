/**
 * Detects that a node has restarted, also while Jarvis was down, whether it was shut down before, and when
 * it has started its guests. Proxmox runs the task `stopall` at every shutdown and `startall` at every boot.
 */

import { type Clock, minutes, seconds } from '../base/clock.ts'
import type { PlannedDown } from '../base/conditions.ts'
import type { Db } from '../base/db/db.ts'
import { messageOf } from '../base/errors.ts'
import type { Bus } from '../base/event-bus.ts'
import type { Events } from '../base/events/types.ts'
import type { Log } from '../base/log.ts'
import { refIn, rowsOfSite, type SiteId } from '../base/sites.ts'
import type { NodeBoot } from '../cluster/state/past.ts'
import type { ClusterSnapshot, NodeState, TaskState } from '../cluster/state/types.ts'

export type NodeBoots = { all(): ReadonlyMap<string, NodeBoot>; close(): void }

export type NodeBootsOptions = {
  db: Db
  site?: SiteId
  clock: Pick<Clock, 'now' | 'monotonic'>
  log: Log
  bus: Pick<Bus<Events>, 'on'>
  snapshot(): Pick<ClusterSnapshot, 'nodes' | 'tasks' | 'parts'>
  /** The newest tasks of a node: those of one type, or those that began until a time (ms). May fail. */
  readTasks(node: string, filter: { type?: string; until?: number }): Promise<TaskState[]>
}

/** Two readings of the same boot differ by less: reports lag, and clocks drift. */
const SAME_BOOT_MS = seconds(90)
const LAG_MS = seconds(20)
/** `startall-onboot-delay` is at most 300 s (man pvenode). */
const STARTALL_WITHIN_MS = minutes(7)

type Row = {
  node: string
  at: number
  previous_at: number | null
  noticed_at: number | null
  was_shut_down: number | null
  ready_at: number | null
}

export const createNodeBoots = (options: NodeBootsOptions): NodeBoots => {
  const { db, clock, log, bus, snapshot, readTasks, site } = options
  const boots = new Map(rowsOfSite(site, db.all<Row>('select * from node_boots')).map(bootOf))
  /** The last uptime of each node in seconds, and when it was first seen by the monotonic clock. */
  const reports = new Map<string, { uptime: number; seenAt: number }>()
  const reading = new Set<string>()
  let isClosed = false

  const save = (node: string, boot: NodeBoot): void => {
    boots.set(node, boot)
    const { at, previousAt, noticedAt, wasShutDown, readyAt } = boot
    const values = [refIn(site, node), at, previousAt, noticedAt, wasShutDown, readyAt]
    db.run('insert or replace into node_boots values (?, ?, ?, ?, ?, ?)', values)
  }

  const compare = (node: string, uptime: number): void => {
    const last = reports.get(node)
    if (last?.uptime === uptime) return
    reports.set(node, { uptime, seenAt: clock.monotonic() })
    const now = clock.now()
    const at = Math.round(now - seconds(uptime))
    const known = boots.get(node)
    if (!known) {
      save(node, { at, readyAt: now - at > STARTALL_WITHIN_MS ? now : undefined })
      return
    }
    const hasMoved = Math.abs(at - known.at) > SAME_BOOT_MS
    // If it was up at the last report and still is, only a clock was set.
    const wasUp = last !== undefined && seconds(uptime) > clock.monotonic() - last.seenAt + LAG_MS
    // A boot from before Jarvis saw the last one comes from a wrong clock, or from another machine.
    const isLater = hasMoved && at + LAG_MS > (known.readyAt ?? known.at)
    const hasRestarted = (last && uptime < last.uptime) || (isLater && !wasUp)
    if (hasRestarted) save(node, { at, previousAt: known.at, noticedAt: now })
    else if (hasMoved)
      save(node, at < known.at ? shiftBoot(known, at - known.at) : { ...known, at })
  }

  const finishBoot = async (node: string, boot: NodeBoot): Promise<void> => {
    const read = (filter: { type?: string; until?: number }) =>
      readTasks(node, filter).catch(() => undefined)
    // A reset can leave zero bytes in the node's index of tasks, which hide the next one (PVE 9.2.11).
    const ofCluster = snapshot().tasks.filter((task) => task.node === node)
    const ofNode = (await read({ type: 'startall' })) ?? []
    const { clockOffset = 0 } = snapshot().nodes.find(({ name }) => name === node) ?? {}
    if (isFormerBoot(boot, [...ofCluster, ...ofNode], clockOffset)) {
      if (!isClosed && boots.get(node) === boot) save(node, { at: boot.at, readyAt: clock.now() })
      return
    }
    const startall = [...ofCluster, ...ofNode].findLast(
      ({ type, start }) =>
        type === 'startall' && start >= Math.max(boot.at - LAG_MS, boot.previousAt ?? 0),
    )
    if (startall ? startall.outcome === 'running' : clock.now() - boot.at < STARTALL_WITHIN_MS)
      return
    const at = Math.min(boot.at, startall?.start ?? boot.at)
    const before = boot.previousAt === undefined ? undefined : await read({ until: at })
    if (isClosed || boots.get(node) !== boot) return
    const wasShutDown = before && endsWithShutdown(before, { ...boot, at })
    save(node, { ...boot, at, wasShutDown, readyAt: clock.now() })
  }

  const look = ({ name, uptime, answersSsh }: NodeState): void => {
    // The API lags behind a check-up, so its next uptime would be smaller and look like a restart.
    if (!uptime || answersSsh) return
    compare(name, uptime)
    const boot = boots.get(name)
    if (!boot || boot.readyAt !== undefined || reading.has(name)) return
    reading.add(name)
    void finishBoot(name, boot)
      .catch((error) => log.error('incidents: a boot was not stored', { why: messageOf(error) }))
      .then(() => reading.delete(name))
  }

  const stopListening = bus.on('cluster.polled', () => {
    const { nodes, parts } = snapshot()
    if (!parts.resources.failure) nodes.forEach(look)
  })

  return {
    all: () => boots,
    close() {
      isClosed = true
      stopListening()
    },
  }
}

type RebootWatchOptions = Pick<NodeBootsOptions, 'clock' | 'bus' | 'snapshot'> & {
  /** `since` in seconds since 1970. */
  journal(node: string, range: { since: number }): Promise<string[]>
  expectDown(node: string, command: PlannedDown, askedAt?: number): void
}

const GOING_DOWN =
  /^\S(?:(?!: ).)* systemd-logind\[\d+\]: System is (rebooting|powering down|halting)\b/

/**
 * `stopall` is the same for a shutdown and a reboot, but a node that reboots must come back. Its journal
 * tells which it is while its API still answers. Returns the function that stops listening.
 */
export const watchForReboots = (options: RebootWatchOptions): (() => void) => {
  const look = async ({ type, node, upid }: Events['task.started']): Promise<void> => {
    if (type !== 'stopall') return
    const since = Math.floor((options.clock.now() - minutes(2)) / 1000)
    const lines = await options.journal(node, { since }).catch(() => [])
    const askedAt = options.snapshot().tasks.find((task) => task.upid === upid)?.start
    const how = lines.flatMap((line) => GOING_DOWN.exec(line)?.[1] ?? []).at(-1)
    if (how) options.expectDown(node, how === 'rebooting' ? 'reboot' : 'shutdown', askedAt)
  }
  const stops = [options.bus.on('task.started', look), options.bus.on('task.finished', look)]
  return () => {
    for (const stop of stops) stop()
  }
}

/**
 * If Jarvis starts with its clock ahead, the same uptime looks like a later boot. By the node's own clock,
 * the last `startall` then still belongs to the boot that was known.
 */
const isFormerBoot = (
  boot: NodeBoot,
  tasks: readonly TaskState[],
  clockOffset: number,
): boolean => {
  const { at, previousAt, noticedAt = at } = boot
  if (previousAt === undefined || noticedAt - at < STARTALL_WITHIN_MS) return false
  // Two boots within minutes cannot be told apart in this way.
  if (at - previousAt < STARTALL_WITHIN_MS) return false
  const starts = tasks
    .filter(({ type }) => type === 'startall')
    .map(({ start }) => start + clockOffset)
    .filter((start) => start > previousAt - SAME_BOOT_MS)
  return starts.length > 0 && Math.max(...starts) < previousAt + STARTALL_WITHIN_MS
}

/** A shutdown of all guests that other tasks have followed was no shutdown of the node. */
const endsWithShutdown = (
  tasks: readonly TaskState[],
  { at, previousAt = 0 }: NodeBoot,
): boolean => {
  const earlier = tasks.filter(({ start }) => start < at)
  const newest = Math.max(...earlier.map(({ start }) => start))
  return earlier.some(
    ({ type, start, end = at }) =>
      type === 'stopall' && start > previousAt && end + LAG_MS >= newest,
  )
}

/** All times of a boot follow a clock that is set back, or an old restart would be news again. */
const shiftBoot = (boot: NodeBoot, ms: number): NodeBoot => ({
  ...boot,
  at: boot.at + ms,
  previousAt: boot.previousAt && boot.previousAt + ms,
  noticedAt: boot.noticedAt && boot.noticedAt + ms,
  readyAt: boot.readyAt && boot.readyAt + ms,
})

const bootOf = (row: Row): [string, NodeBoot] => [
  row.node,
  {
    at: row.at,
    previousAt: row.previous_at ?? undefined,
    noticedAt: row.noticed_at ?? undefined,
    wasShutDown: row.was_shut_down === null ? undefined : row.was_shut_down === 1,
    readyAt: row.ready_at ?? undefined,
  },
]
