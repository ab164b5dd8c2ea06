/** Answers questions about the whole cluster, its tasks and its events. */

import { isFresh } from '../../base/clock.ts'
import { age, count, duration, timeOfDay } from '../../base/format.ts'
import { eachSite } from '../../base/site-rows.ts'
import type { ClusterSnapshot, TaskState } from '../../cluster/state/types.ts'
import { type EventText, type IntentContext, joinNames, plainText, withAge } from './saying.ts'

/** State of the cluster. Always includes problems, so that "online" is not read as "healthy". */
export const overall = (world: IntentContext): string => {
  const { snapshot } = world
  const { nodes, guests, parts, now } = snapshot
  if (nodes.length === 0) return withAge(parts.resources, now, 'I see no nodes.')
  const offline = nodes.filter((n) => n.reach !== 'online')
  const real = guests.filter((g) => !g.template)
  const up = real.filter((g) => g.condition === 'running').length
  const lost = offline.map(
    (n) =>
      `${plainText(n.name)} has been ${n.reach === 'offline' ? 'offline' : 'in an unknown state'} for ${age(n.since, now)}`,
  )
  const says = [
    offline.length > 0
      ? `${joinNames(lost)}; ${nodes.length - offline.length} of ${count(nodes.length, 'node')} online.`
      : `${nodes.length > 1 ? `All ${nodes.length} nodes are` : `${count(nodes.length, 'node')} is`} online.`,
    ofEachSite(snapshot, describeQuorum),
    `${up} of ${count(real.length, 'guest')} run${up === 1 ? 's' : ''}.`,
    describeProblems(world),
  ]
  return withAge(parts.resources, now, says.join(' '))
}

const describeQuorum = ({
  cluster: { quorate, votes: v, standalone },
  parts,
  now,
}: ClusterSnapshot): string => {
  if (standalone) return 'It is a single node, so it needs no quorum.'
  if (quorate === undefined || !isFresh(parts.status, now))
    return 'Whether the cluster has quorum is not known.'
  const of = v ? ` with ${v.online} of ${v.total} votes` : ''
  return quorate
    ? `The cluster has quorum${of}.`
    : `The cluster has no quorum${of}, so nothing can be changed.`
}

/** What needs attention, including data that could not be read. */
const describeProblems = ({ snapshot, problems = [] }: IntentContext): string => {
  const { parts, now } = snapshot
  const said = problems.map(({ name, says }) => `${plainText(name)} ${plainText(says)}`)
  const unknownParts = (['storages', 'tasks', 'backups'] as const).filter(
    (p) => !isFresh(parts[p], now),
  )
  const but = unknownParts.length > 0 ? ` Not known: ${joinNames([...unknownParts])}.` : ''
  return `${said.length > 0 ? `Wants attention: ${joinNames(said, 8)}.` : 'I see nothing else that wants attention.'}${but}`
}

const ofEachSite = (snapshot: ClusterSnapshot, say: (site: ClusterSnapshot) => string): string =>
  eachSite(snapshot)
    .map((one) => (one.sites ? `${plainText(one.sites[0]!.name)}: ${say(one)}` : say(one)))
    .join(' ')

export const quorum = ({ snapshot }: IntentContext): string => ofEachSite(snapshot, quorumOfSite)

const quorumOfSite = (snapshot: ClusterSnapshot): string => {
  const { parts, now, cluster } = snapshot
  const { at } = parts.status
  if (at !== undefined && !isFresh(parts.status, now))
    return `Stale, last updated ${age(at, now)} ago. Whether the cluster has quorum now is not known.`
  const need = cluster.votes && !cluster.standalone ? ` ${cluster.votes.needed} are needed.` : ''
  return withAge(parts.status, now, `${describeQuorum(snapshot)}${need}`)
}

const describeTask = (t: TaskState) =>
  `${plainText(t.type)}${t.object ? ` ${plainText(t.object)}` : ''} on ${plainText(t.node)}`
const withTaskAge = ({ parts, now }: ClusterSnapshot, says: string) =>
  withAge(parts.tasks, now, says)

export const tasksRunning = ({ snapshot }: IntentContext): string => {
  const { now } = snapshot
  const some = snapshot.tasks.filter((t) => t.outcome === 'running')
  const words = some.map((t) => `${describeTask(t)} for ${duration((now - t.start) / 1000)}`)
  return withTaskAge(
    snapshot,
    some.length > 0
      ? `${count(some.length, 'task')} running: ${joinNames(words)}.`
      : 'No task is running.',
  )
}

export const tasksFailed = ({ snapshot }: IntentContext): string => {
  const { now } = snapshot
  const some = snapshot.tasks.filter((t) => t.outcome === 'failed')
  const words = some.map(
    (t) =>
      `${describeTask(t)}, ${age(t.end ?? t.start, now)} ago: ${plainText(t.text ?? 'no reason given').replace(/\.$/, '')}`,
  )
  return withTaskAge(
    snapshot,
    some.length > 0
      ? `Failed: ${words.slice(0, 8).join('. ')}.`
      : 'Of the tasks that I know, none has failed.',
  )
}

const HOUR_MS = 3_600_000
const minuteOfDay = (at: number, timeZone: string) => {
  const [hour = 0, minute = 0] = timeOfDay(at, timeZone).split(':').map(Number)
  return hour * 60 + minute
}
const EVENING = 20 * 60
const MORNING = 8 * 60

/** Events of the last or current night. Undefined if "tonight" could mean the coming night. */
export const nightEvents = (
  world: IntentContext,
  word: 'tonight' | 'night',
): string | undefined => {
  const {
    snapshot: { now },
    timeZone,
  } = world
  const minute = minuteOfDay(now, timeZone)
  if (word === 'tonight' ? minute >= 14 * 60 && minute < EVENING : minute >= EVENING)
    return undefined
  // One extra hour, for the night in which daylight saving time ends.
  const since =
    minute >= EVENING ? now - (minute - EVENING) * 60_000 : now - (minute + 5 * 60) * 60_000
  return listEvents(world, 'In the night', (e) => {
    const at = minuteOfDay(e.at, timeZone)
    return e.at >= since && (at >= EVENING || at < MORNING)
  })
}

export const todayEvents = (world: IntentContext): string | undefined => {
  const since = world.snapshot.now - minuteOfDay(world.snapshot.now, world.timeZone) * 60_000
  return listEvents(world, 'Today', (e) => e.at >= since)
}
export const hourEvents = (world: IntentContext): string | undefined =>
  listEvents(world, 'In the last hour', (e) => e.at >= world.snapshot.now - HOUR_MS)

const MAX_EVENTS = 12

const listEvents = (
  { events, timeZone, snapshot: { parts, now } }: IntentContext,
  when: string,
  isIn: (e: EventText) => boolean,
) => {
  if (!events) return undefined
  const some = events.filter((e) => e.at <= now && isIn(e)).sort((a, b) => a.at - b.at)
  const unknownParts = isFresh(parts.resources, now)
    ? ''
    : ' The cluster does not answer now, so there may be more.'
  if (some.length === 0) return `${when}: no events.${unknownParts}`
  const last = some.slice(-MAX_EVENTS)
  const more = some.length - last.length
  const lines = last.map((e) => `${timeOfDay(e.at, timeZone)} ${plainText(e.text)}`)
  return `${when}${more > 0 ? `, the last ${MAX_EVENTS} of ${some.length}` : ''}:\n${lines.map((l) => `- ${l}`).join('\n')}${unknownParts}`
}
