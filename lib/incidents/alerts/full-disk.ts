/** While the database takes no writes, the outbox does not work, so alerts are sent from memory. */

import { type Clock, days, isWithin, minutes } from '../../base/clock.ts'
import { messageOf } from '../../base/errors.ts'
import type { Bus } from '../../base/event-bus.ts'
import type { Events } from '../../base/events/types.ts'
import type { Log } from '../../base/log.ts'
import { harmless } from '../../base/sanitize.ts'
import { headlineOf } from '../../base/sentences/problem.ts'
import { paths } from '../../base/urls.ts'
import type { PresentProblem } from '../incidents.ts'
import type { Channel } from './channel-store.ts'
import type { Outbox } from './outbox.ts'
import { type AlertMessage, DeliveryError } from './types.ts'

export type FullDiskOptions = {
  clock: Pick<Clock, 'now' | 'monotonic'>
  log: Log
  bus: Pick<Bus<Events>, 'on'>
  /** What is wrong now; `incident` is 0 if it could not be stored. */
  problems?: (() => readonly PresentProblem[]) | undefined
  /** Why nothing can be stored now. */
  failure?: (() => string | undefined) | undefined
  outbox: Pick<Outbox, 'lastSent'>
  link(path: string): string | undefined
  /** The channels for critical alerts. */
  channels(): Channel[]
  send(channel: Channel, message: AlertMessage): Promise<void>
}

const MOST_NAMED = 30
const NO_REPAIRS = 'Do not count on repairs until Jarvis can save again.'
const RETRY_MS = minutes(2)
/** A failure that returns is news again once it has lasted this long; a nearly full disk flaps. */
const RETURNED_MS = minutes(5)
/** The outbox gets this long to send the alarm of an incident that could still be stored. */
const OUTBOX_MS = minutes(5)

/** Returns the functions that stop listening. */
export const listenForFullDisk = (options: FullDiskOptions): (() => void)[] => {
  const { clock, log, bus, link } = options
  const toldAt = new Map<string, number>()
  const undelivered = new Set<{ channel: Channel; message: AlertMessage; dueAt: number }>()
  let reason = options.failure?.()
  let failingSince = clock.now()

  const sendTo = (channel: Channel, message: AlertMessage): void =>
    void options.send(channel, message).catch((error) => {
      log.warn('alerts: a message was not delivered', { why: messageOf(error) })
      if (error instanceof DeliveryError && error.isFinal) return
      undelivered.add({ channel, message, dueAt: clock.monotonic() + RETRY_MS })
    })
  const send = (message: AlertMessage): void => {
    for (const channel of options.channels()) sendTo(channel, message)
  }
  const sendAgain = (): void => {
    for (const one of undelivered) {
      if (one.dueAt > clock.monotonic()) continue
      undelivered.delete(one)
      sendTo(one.channel, one.message)
    }
  }

  const isNews = (key: string): boolean => {
    const last = toldAt.get(key)
    const hasReturned = (last ?? 0) < failingSince && clock.now() - failingSince >= RETURNED_MS
    if (last !== undefined && !hasReturned && isWithin(last, days(1), clock.now())) return false
    toldAt.set(key, clock.now())
    return true
  }

  const tellDisk = (text: string) => {
    if (!isNews('disk')) return
    send({
      topic: 'warning',
      severity: 'crit',
      subject: 'Jarvis cannot save anything',
      text: `${harmless(text, 400)}\n${NO_REPAIRS} It still tells you of critical problems and of services that are down.`,
      url: link(paths.hud()),
    })
  }

  const isUntold = ({ incident, since }: PresentProblem): boolean => {
    if (incident === 0) return true
    if (isWithin(since, OUTBOX_MS, clock.now())) return false
    try {
      return options.outbox.lastSent(incident).size === 0
    } catch {
      return true // The outbox itself is damaged.
    }
  }

  const tellProblems = () => {
    const untold = (options.problems?.() ?? [])
      .filter((p) => (p.severity === 'crit' || p.kind === 'check.down') && p.object !== 'jarvis')
      .filter(isUntold)
    const [first, ...others] = untold.filter(({ id }) => isNews(id))
    if (!first) return
    const also = others.slice(0, MOST_NAMED).map((one) => `Also: ${headlineOf(one)}`)
    send({
      topic: 'critical',
      severity: 'crit',
      kind: first.kind,
      object: first.object,
      subject: headlineOf(first),
      text: [...also, NO_REPAIRS].join('\n'),
      url: link(paths.hud()),
    })
  }

  return [
    bus.on('disk.full', ({ text }) => {
      reason = text
      failingSince = clock.now()
      tellDisk(text)
    }),
    bus.on('disk.back', () => {
      reason = undefined
    }),
    bus.on('cluster.polled', () => {
      if (reason === undefined) return undelivered.clear()
      sendAgain()
      tellDisk(reason)
      tellProblems()
    }),
  ]
}
