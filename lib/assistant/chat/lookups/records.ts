/** What has happened: tasks of Proxmox, work on applications, and events. */
import { days, hours, isFresh } from '../../../base/clock.ts'
import { age, count, dateTime, duration, timeOfDay } from '../../../base/format.ts'
import { keyOf } from '../../../base/keys.ts'
import { guestRef } from '../../../base/sites.ts'
import { paths } from '../../../base/urls.ts'
import type { GuestState, TaskState } from '../../../cluster/state/types.ts'
import { normalise } from '../intents/names.ts'
import { isIn, lastHours } from '../intents/spans.ts'
import type { Asked, Lookup } from './lookup.ts'
import { asLines, joinNames, type NamedService, plainText, withAge } from './saying.ts'

const nameOf = (t: TaskState): string =>
  `${plainText(t.type)}${t.object ? ` ${plainText(t.object)}` : ''} on ${plainText(t.node)}`

export const describeTask = (t: TaskState, { snapshot: { now }, requesterOf }: Asked): string => {
  if (t.outcome === 'running') return `${nameOf(t)} for ${duration((now - t.start) / 1000)}`
  const took = t.end === undefined ? '' : ` after ${duration((t.end - t.start) / 1000)}`
  const why = t.text ? `: ${plainText(t.text).replace(/\.$/, '')}` : ''
  return `${nameOf(t)} by ${plainText(requesterOf?.(t) ?? t.user)}, ${age(t.end ?? t.start, now)} ago, ${t.outcome}${took}${why}`
}

export const isOfGuest = (t: TaskState, g: GuestState): boolean =>
  t.site === g.site && t.object === String(g.vmid)

/** Words of a question, and the types of tasks and the verbs of actions that they mean. */
const TYPES = [
  ['migration migrated moved', /migrate/],
  ['stopped shut', /stop|shutdown/],
  ['started restarted rebooted', /start|reboot/],
] as const

const findType = (asked: Asked): RegExp => TYPES.find(([words]) => asked.says(words))?.[1] ?? /./

const findTasks = (asked: Asked, isMeant: (task: TaskState) => boolean): TaskState[] => {
  const { tasks, now } = asked.snapshot
  const type = findType(asked)
  return tasks.filter((t) => isMeant(t) && type.test(t.type) && isIn(asked.span, t.end ?? now))
}

const listTasks = (asked: Asked, isMeant: (task: TaskState) => boolean): string => {
  const { parts, now } = asked.snapshot
  const all = findTasks(asked, isMeant)
  const lines = (some: TaskState[]) => some.map((t) => describeTask(t, asked))
  const failed = lines(all.filter(({ outcome }) => outcome === 'failed'))
  const running = lines(all.filter(({ outcome }) => outcome === 'running'))
  const text = (): string => {
    if (asked.has('failed') && !asked.has('not'))
      return failed.length > 0
        ? `Failed${failed.length > 8 ? `, the last 8 of ${failed.length}` : ''}: ${failed.slice(0, 8).join('. ')}.`
        : 'Of the tasks that I know, none has failed.'
    if (asked.says('running active busy in_progress going_on') && !asked.span)
      return running.length > 0
        ? `${count(running.length, 'task')} running: ${joinNames(running)}.`
        : 'No task is running.'
    return all.length > 0 ? `${asLines('Tasks', lines(all), 8)}\n\n` : 'I know of no such task.'
  }
  return withAge(parts.tasks, now, text())
}

/** Proxmox has no task for work inside a guest, but a stop of the guest also stops its applications. */
const tellWho = (asked: Asked, service: NamedService): string | undefined => {
  if (!asked.says('who')) return undefined
  const { guest, name } = service
  const type = findType(asked)
  const works = (asked.listWorks?.(service) ?? [])
    .filter(({ at, verbs }) => isIn(asked.span, at) && verbs.some((verb) => type.test(verb)))
    .map(({ at, text }) => `${age(at, asked.snapshot.now)} ago: ${text}`)
  const tasks = guest ? findTasks(asked, (task) => isOfGuest(task, guest)) : []
  const lists = [
    works.length > 0 && asLines(plainText(name), works, 8),
    tasks.length > 0 &&
      asLines(
        'Tasks of its guest',
        tasks.map((task) => describeTask(task, asked)),
        8,
      ),
  ]
  return (
    lists.filter(Boolean).join('\n\n') ||
    `I have no record of that for ${plainText(name)}. I do not see who acts in a shell.`
  )
}

/** A guest often bears the name of its application, and a question about that name means both. */
const findNamesake = ({ services = [] }: Asked, guest: GuestState): NamedService | undefined =>
  services.find(
    (one) =>
      one.applicationId &&
      one.guest &&
      guestRef(one.guest) === guestRef(guest) &&
      normalise(one.name).startsWith(normalise(guest.name)),
  )

const MAX_EVENTS = 12

const listEvents = (asked: Asked, subject?: string): string | undefined => {
  const { events, timeZone, snapshot } = asked
  const { parts, now } = snapshot
  if (!events) return undefined
  const span = asked.span ?? lastHours(24, now)
  const severity = asked.has('failed') ? 'warn' : undefined
  const found =
    typeof events === 'function' ? events({ since: span.from, subject, severity }) : events
  const some = found
    .filter((e) => e.at <= now && isIn(span, e.at) && (!subject || e.subject === subject))
    .filter((e) => asked.isInSite(e.subject ?? ''))
    .sort((a, b) => a.at - b.at)
  const unknown = isFresh(parts.resources, now)
    ? ''
    : ' The cluster does not answer now, so there may be more.'
  if (some.length === 0) return `${span.name}: no ${severity ? 'warnings' : 'events'}.${unknown}`
  const when = now - span.from > days(1) && span.to - span.from > hours(13) ? dateTime : timeOfDay
  const lines = some.slice(-MAX_EVENTS).map((e) => `${when(e.at, timeZone)} ${plainText(e.text)}`)
  const more = some.length > MAX_EVENTS ? `, the last ${MAX_EVENTS} of ${some.length} events` : ''
  return `${asLines(span.name + more, lines)}${unknown}`
}

export const recordLookups: Lookup[] = [
  {
    title: 'Tasks',
    covers: ['recent_tasks'],
    words: 'task migration in_progress busy_with',
    weak: 'job failed finish finished migrated moved who_stopped who_shut who_started who_restarted who_rebooted',
    beside: 'running active busy update how_long history error why',
    page: paths.activity({ show: 'tasks' }),
    isOnlyOnPage: true,
    knowsPast: true,
    tainted: true,
    all: (asked) => listTasks(asked, () => true),
    node: (asked, { name }) => listTasks(asked, ({ node }) => node === name),
    guest(asked, guest) {
      const namesake = findNamesake(asked, guest)
      const who = namesake && asked.listWorks?.(namesake).length && tellWho(asked, namesake)
      return who || listTasks(asked, (task) => isOfGuest(task, guest))
    },
    service: tellWho,
  },
  {
    title: 'Events',
    covers: ['query_events'],
    words:
      'event event_log happened happen did_i_miss have_i_missed what_is_new anything_new news recap timeline catch_me_up',
    weak: 'changed activity error history',
    beside: 'problem anything',
    page: paths.activity({ show: 'events' }),
    knowsPast: true,
    tainted: true,
    all: (asked) => listEvents(asked),
    node: (asked, { name }) => listEvents(asked, keyOf('node', name)),
    guest: (asked, guest) => listEvents(asked, keyOf('guest', guestRef(guest))),
  },
]
