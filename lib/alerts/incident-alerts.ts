/** What people hear of an incident, and when: that it lasts, that nobody answers, that it is over. */

import { minutes, seconds } from '../base/clock.ts'
import { harmless } from '../base/sanitize.ts'
import { paths } from '../base/urls.ts'
import type { Events } from '../events/types.ts'
import type { KeptNote } from '../incidents/kept-notes.ts'
import type { Incident } from '../incidents/store.ts'
import type { Channel } from './channel-store.ts'
import type { NewAlert, Outbox } from './outbox.ts'
import type { Message, Topic } from './types.ts'

/** Queues a message for channels, by default for all that want its topic. Returns how many there are. */
export type Queue = (
  message: Message,
  more?: Partial<Pick<NewAlert, 'incident' | 'onlyWhile'>> & {
    /** In ms. */
    delay?: number
    to?: readonly Channel[]
  },
) => number

export type IncidentAlertsOptions = {
  outbox: Pick<Outbox, 'settle' | 'takeBackEnd' | 'lastTopic'>
  wanting(topic: Topic): readonly Channel[]
  queue: Queue
  notesAbout?: ((incident: Incident) => readonly KeptNote[]) | undefined
  /** The address of a page. */
  link(path: string): string | undefined
}

/** What ends within this time needs no message. */
const GRACE_MS = seconds(60)
/** Reminders while nobody answers. */
const REMINDERS_MS = [minutes(10), minutes(30)]
/**
 * How long an incident must stay away before people hear that it is over, by how often it came. A problem
 * that returns within 30 minutes is the same incident, so one that flaps is told once.
 */
const OVER_MS = [minutes(5), minutes(20), minutes(31)]

const topicOf = ({ severity }: Incident): Topic => (severity === 'crit' ? 'critical' : 'warning')

export const createIncidentAlerts = (options: IncidentAlertsOptions) => {
  const { outbox, wanting, queue, link } = options
  const tell = (incident: Incident, delay: number, knowing: ReadonlySet<number> = new Set()) => {
    if (incident.severity === 'info') return
    const topic = topicOf(incident)
    const notes = options.notesAbout?.(incident) ?? []
    const message = incidentMessage(incident, notes, link(paths.incident(incident.id)))
    const to = wanting(topic).filter(({ id }) => !knowing.has(id))
    queue(message, { incident: incident.id, onlyWhile: 'present', delay, to })
    if (topic !== 'critical') return
    for (const later of REMINDERS_MS)
      queue(
        { ...message, subject: `Still: ${message.subject}` },
        { incident: incident.id, onlyWhile: 'unanswered', delay: later },
      )
  }

  return {
    opened: (incident: Incident) =>
      tell(incident, incident.times > 1 ? 0 : GRACE_MS, outbox.takeBackEnd(incident.id)),
    /** A warning can become critical: the storage is full now. */
    changed(incident: Incident, isWorse = false) {
      if (incident.state === 'dismissed') return
      const last = outbox.lastTopic(incident.id)
      const isNews = incident.severity === 'crit' ? last !== 'critical' : isWorse && !last
      if (isNews) tell(incident, 0)
    },
    /** People hear of what Jarvis did by itself, however short the incident was. */
    repaired({ incident, before, after }: Events['incident.repaired']) {
      queue({
        topic: 'over',
        severity: 'info',
        subject: `Repaired: ${harmless(before).replace(/\.$/, '')}`,
        text: `Before: ${harmless(before)}\nAfter: ${harmless(after, 600)}`,
        url: link(paths.incident(incident)),
      })
    },
    /** Only channels that heard of the incident hear that it is over. */
    ended(incident: Incident) {
      const told = outbox.settle(incident.id)
      const delay = OVER_MS[Math.min(incident.times, OVER_MS.length) - 1]!
      queue(endMessage(incident, link(paths.incident(incident.id))), {
        incident: incident.id,
        delay,
        to: wanting('over').filter(({ id }) => told.has(id)),
      })
    },
  }
}

const incidentMessage = (
  incident: Incident,
  notes: readonly KeptNote[],
  url: string | undefined,
): Message => ({
  topic: topicOf(incident),
  severity: incident.severity,
  subject: `${incident.name} ${incident.says}`,
  text: [
    ...incident.evidence.map(({ label, value }) => `${label}: ${value}`),
    ...(incident.nextStep ? [incident.nextStep] : []),
    ...notes.map(({ text, madeBy }) => `Note by ${madeBy}: ${text}`),
  ].join('\n'),
  url,
})

const endMessage = (incident: Incident, url: string | undefined): Message => ({
  topic: 'over',
  severity: 'info',
  subject: `Over: ${incident.name} ${incident.says}`,
  text: `Ended ${incident.endedBy ?? 'by itself'}. Nothing for you to do.`,
  url,
})
