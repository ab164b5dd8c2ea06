/** Which job, incident or action each event belongs to, so that one cause makes one row. */

import { seconds } from '../base/clock.ts'
import type { EventRow } from '../base/events/events.ts'
import type { Events } from '../base/events/types.ts'
import { repeatsCommand } from '../base/hidden-commands.ts'
import { asOuter, type Job } from '../base/job.ts'
import { keyOf, parseKey } from '../base/keys.ts'
import type { LoggedAction } from '../base/sentences/facts.ts'
import { findPeople, nameDoer } from '../base/sentences/record.ts'
import { keyIn } from '../base/sites.ts'
import type { Incident } from '../incidents/store.ts'
import type { Action } from './action-store.ts'

/** A job has the action that has started it. Without one of the three, it is a request or a task of Proxmox. `key`: `job/3`. */
export type Episode = { key: string; incident?: Incident; job?: Job; action?: Action }

export type EpisodeSources = {
  incident(id: number): Incident | undefined
  actionsIn(incident: number): LoggedAction[]
  job(id: number): Job | undefined
  /** The keys of what a job changes. */
  objectsOf(job: Job): readonly string[]
  action(id: number): Action | undefined
}

/** What polls see of an object during this time belongs to the episode, if it is of these kinds. */
type Span = { episode: Episode; object: string; from: number; to: number; kinds: RegExp }

type Sight = Pick<EventRow, 'at' | 'kind' | 'subject'>

/** A poll sees an effect late, and a rule may wait for the next poll. */
const LAG_MS = seconds(45)

const EFFECTS = /^(?:guest|node|task|approval)\./
/** By kind of problem: the events that show the same thing. */
const SYMPTOMS: [problems: RegExp, events: RegExp][] = [
  [/^guest\.(?:crash|stopped|io-error|panicked|ha-error)/, /^guest\.condition/],
  [/^node\.(?:lost|down|restarted)/, /^node\.(?:lost|back)/],
  [/^storage\.(?:away|disk-lost)/, /^storage\.(?:lost|back)/],
  [/^storage\.(?:full|filling)/, /^storage\.filling/],
  [/^(?:task|backup)\.failed/, /^task\.finished/],
  [/^quorum\.lost/, /^quorum\./],
  [/^cluster\.unreachable/, /^cluster\./],
]

const isBad = ({ severity }: EventRow): boolean => severity === 'warn' || severity === 'crit'

const during = (spans: readonly Span[], { at, kind, subject }: Sight): Episode | undefined =>
  spans
    .filter(
      ({ object, from, to, kinds }) =>
        object === subject && at >= from && at <= to && kinds.test(kind),
    )
    .sort((a, b) => b.from - a.from)[0]?.episode

const payloadOf = <Kind extends keyof Events>(event: EventRow, ...kinds: Kind[]) =>
  kinds.some((kind) => kind === event.kind) ? (event.payload as Events[Kind]) : undefined

/** `events`: the newest first. An event without an episode stands alone. */
export const withEpisodes = (
  events: readonly EventRow[],
  sources: EpisodeSources,
): (EventRow & { episode: Episode | undefined })[] => {
  const known = new Map<string, Episode | undefined>()
  const spans: Span[] = []
  const ownTasks = new Map<string, Episode>()
  const symptoms: Span[] = []
  /** Those in which a job has worked by itself, and not only through actions. */
  const withWork = new Set<Episode | undefined>()
  /** By action: the outage in whose timeline it stands. */
  const repairs = new Map<number | undefined, Episode>()

  const once = (key: string, find: (key: string) => Episode | undefined): Episode | undefined => {
    if (known.has(key)) return known.get(key)
    // Two incidents may have been merged into each other.
    known.set(key, undefined)
    return known.set(key, find(key)).get(key)
  }
  const addSpan = (
    episode: Episode,
    object: string,
    { startedAt, endedAt = Infinity }: Job | Action,
  ) => spans.push({ episode, object, from: startedAt, to: endedAt + LAG_MS, kinds: EFFECTS })

  const wholeOf = ({ kind, object, end }: Incident): Episode | undefined => {
    if (kind === 'job.failed') return ofJob(Number(parseKey(object).ref))
    return end?.cause.is === 'merged' ? ofIncident(end.cause.into) : undefined
  }
  const ofIncident = (id: number): Episode | undefined =>
    once(`incident/${id}`, (key) => {
      const incident = sources.incident(id)
      if (!incident) return undefined
      const { kind, object, severity, seenSince, endedAt = Infinity } = incident
      const episode = wholeOf(incident) ?? { key, incident }
      const kinds = SYMPTOMS.find(([problems]) => problems.test(kind))?.[1]
      if (kinds) symptoms.push({ episode, object, from: seenSince - LAG_MS, to: endedAt, kinds })
      if (severity !== 'info')
        for (const action of sources.actionsIn(id))
          if (action.isRemedy) repairs.set(action.id, episode)
      return episode
    })
  const ofJob = (id: number): Episode | undefined =>
    once(`job/${id}`, (key) => {
      const job = sources.job(id)
      if (!job) return undefined
      const { kind, input } = asOuter(job)
      const repair = kind === 'runbook' && (input as { incident: number; object: string })
      const episode = (repair && ofIncident(repair.incident)) || { key, job }
      if (repair) addSpan(episode, repair.object, job)
      if (repair && !job.outer) return episode
      withWork.add(episode)
      for (const object of sources.objectsOf(job)) addSpan(episode, object, job)
      return episode
    })
  /** An action names its job only at its end, which a restart may have prevented. */
  const jobOf = ({ job, target, startedAt }: Action): Episode | undefined =>
    job
      ? ofJob(job)
      : spans.find(
          ({ episode, object, from }) =>
            episode.job && object === target && from >= startedAt && from < startedAt + seconds(1),
        )?.episode
  /** What a person does keeps its own row, unless it has ended the incident. */
  const repairOf = (action: Action): Episode | undefined => {
    const { id, state, target, startedAt } = action
    const who = nameDoer(findPeople(action.who, action.askedBy))
    if (who === 'Jarvis')
      return (
        repairs.get(id) ??
        spans.find(
          ({ episode, object, from, to }) =>
            episode.incident && object === target && startedAt >= from && startedAt <= to,
        )?.episode
      )
    const cause = repairs.get(id)?.incident?.end?.cause
    const hasEnded = state === 'done' && cause?.is === 'action' && cause.who === who
    return hasEnded ? repairs.get(id) : undefined
  }
  const ofAction = (id: number): Episode | undefined =>
    once(`action/${id}`, (key) => {
      const action = sources.action(id)
      if (!action) return undefined
      const episode = jobOf(action) ?? repairOf(action) ?? { key, action }
      // The row of a job tells who has asked for what. A repair's own steps are not its request.
      if (episode.job && asOuter(episode.job).kind !== 'runbook') episode.action ??= action
      if (action.approval) known.set(`approval/${action.approval}`, episode)
      if (action.upid) ownTasks.set(action.upid, episode)
      // Everybody may see what polls observe, and the row of a command repeats its line.
      if (!repeatsCommand(action.tool)) addSpan(episode, action.target, action)
      return episode
    })

  const asSymptom = (sight: Sight) => during(symptoms, sight)
  const asEffect = (sight: Sight) => during(spans, sight)

  const named = (event: EventRow): Episode | undefined => {
    if ('incident' in event.payload) return ofIncident(event.payload.incident)
    const job = payloadOf(event, 'job.started', 'job.ended')
    const action = payloadOf(event, 'action.started', 'action.finished')
    return job ? ofJob(job.id) : action && ofAction(action.id)
  }
  const observed = (event: EventRow): Episode | undefined => {
    const request = payloadOf(event, 'approval.requested', 'approval.ended')
    if (request)
      return once(
        `approval/${request.id}`,
        (key) => (request.by === 'Jarvis' && asEffect(event)) || { key },
      )
    const task = payloadOf(event, 'task.started', 'task.finished')
    if (!task) return asSymptom(event) ?? (isBad(event) ? undefined : asEffect(event))
    const { upid, object, site } = task
    // Its end may be seen much later, and the object of a volume's task is `303@local`.
    const at = Number.parseInt(upid.split(':')[4] ?? '', 16) * 1000 + seconds(2)
    const vmid = Number.parseInt(object, 10)
    const subject = vmid ? keyIn(site, keyOf('guest', vmid)) : event.subject
    const ofBackups = keyIn(site, keyOf('backup', vmid))
    const work =
      asEffect({ kind: event.kind, at, subject }) ??
      (task.type === 'imgdel' ? asEffect({ kind: event.kind, at, subject: ofBackups }) : undefined)
    // Jarvis acts with a token (`user@realm!name`), but it may restore as root.
    const isOwn = upid.includes('!') || (withWork.has(work) && task.type.endsWith('restore'))
    const key = `task/${upid}`
    if (isBad(event) && !ownTasks.has(upid) && !(isOwn && work?.job?.state === 'failed'))
      known.set(key, asSymptom(event) ?? { key })
    return once(key, () => ownTasks.get(upid) ?? ((isOwn && work) || { key }))
  }

  // Incidents claim their actions, and both claim what was observed, so the order matters.
  for (const event of events)
    if ('incident' in event.payload || event.kind.startsWith('job.')) named(event)
  for (const event of events) named(event)
  for (const event of events.toReversed()) observed(event)
  return events.map((event) => ({ episode: named(event) ?? observed(event), ...event }))
}
