/** Sends what is due, one message per channel at a time. Many at once become one digest. */

import { type Clock, hours, minutes, seconds } from '../../base/clock.ts'
import { messageOf } from '../../base/errors.ts'
import type { Log } from '../../base/log.ts'
import { type Bundle, bundlesOf } from './bundles.ts'
import type { Channel, ChannelStore } from './channel-store.ts'
import { typeOf, unknownKind } from './channels/registry.ts'
import { sendBy } from './channels/send.ts'
import { maskedMessage } from './masked-message.ts'
import type { Alert, Outbox } from './outbox.ts'
import {
  type AlertMessage,
  type ChannelServices,
  DeliveryError,
  PartialDelivery,
  RecipientMoved,
} from './types.ts'

export type DeliverOptions = {
  clock: Clock
  log: Log
  channels: ChannelStore
  outbox: Outbox
  services: ChannelServices
  secretOf(channel: Pick<Channel, 'id' | 'name'>): string | undefined
  /** With those that are in the secret store. */
  settingsOf(channel: Channel): Channel['settings']
  /** Whether the bot of the channel has sent the message, with buttons. Throws `DeliveryError`. */
  sendByBot(
    channel: number,
    message: AlertMessage,
    to: Channel['settings'],
  ): Promise<boolean> | undefined
  /** A new link that presses STOP. */
  stopUrl(): string | undefined
  /** What is true of an incident at the time of the delivery. */
  aboutIncident(
    id: number,
    topic: AlertMessage['topic'],
  ): Pick<AlertMessage, 'kind' | 'object' | 'problem' | 'isClosed' | 'button' | 'refusal'>
}

/** Wait after each failed attempt; the last one repeats for a week. */
const RETRIES_MS = [seconds(30), minutes(2), minutes(5)]
/** A refusal may come from the proxy of a server that is down, but frequent wrong logins get banned. */
const AFTER_REFUSAL_MS = minutes(15)
const GIVE_UP_MS = hours(24 * 7)
/** Looks at least this often, in case the clock was changed. */
const MAX_WAIT_MS = minutes(1)

export type Delivery = {
  /** Looks for what is due as soon as the caller has queued all that it has. */
  wake(): void
  /** Sends one message, past the outbox. Throws `DeliveryError`. */
  sendNow(channel: Channel, message: AlertMessage): Promise<void>
  stop(): Promise<void>
}

export const createDelivery = (options: DeliverOptions): Delivery => {
  const { clock, log, channels, outbox, services, secretOf, stopUrl } = options
  const busy = new Map<number, Promise<void>>()
  let cancel: (() => void) | undefined
  let stopped = false
  let isWoken = false

  const send = async (channel: Channel, message: AlertMessage) => {
    const type = typeOf(channel.kind)
    if (!type) throw new DeliveryError(unknownKind(channel.kind), true)
    const mayStop = type.isPrivate && (message.topic === 'critical' || message.topic === 'approval')
    const sent = maskedMessage(mayStop ? { ...message, stopUrl: stopUrl() } : message)
    const settings = options.settingsOf(channel)
    const byBot = options.sendByBot(channel.id, sent, settings)
    if (byBot && (await byBot)) return
    await sendBy(type, sent, { ...services, settings, secret: secretOf(channel) })
  }

  const sendNow = async (channel: Channel, message: AlertMessage) => {
    try {
      await send(channel, message)
    } catch (error) {
      if (!(error instanceof RecipientMoved)) throw error
      const settings = { ...channel.settings, ...error.settings }
      await send({ ...channel, settings }, message)
      channels.update(channel.id, { settings })
    }
  }

  const deliver = async (channel: Channel, { message, alerts }: Bundle) => {
    const ids = alerts.map((a) => a.id)
    try {
      await sendNow(channel, message)
      outbox.sent(ids)
      channels.works(channel.id)
    } catch (error) {
      const why = messageOf(error)
      log.warn('alerts: a message was not delivered', { channel: channel.name, why })
      channels.fails(channel.id, why)
      if (error instanceof PartialDelivery) return outbox.sent(ids)
      const { isFinal = false, retryAfterMs } = error instanceof DeliveryError ? error : {}
      const tries = Math.max(...alerts.map((a) => a.tries)) + 1
      const wait = Math.max(retryAfterMs ?? 0, isFinal ? AFTER_REFUSAL_MS : waitAfter(tries))
      const isOld = (a: Alert) => clock.now() - a.madeAt > GIVE_UP_MS
      outbox.failed(
        alerts.filter(isOld).map((a) => a.id),
        why,
      )
      outbox.retry(
        alerts.filter((a) => !isOld(a)).map((a) => a.id),
        clock.now() + wait,
        why,
      )
    }
  }

  const deliverAll = async (channel: Channel, due: readonly Alert[]) => {
    const described = due.map((alert) =>
      alert.incident === undefined
        ? alert
        : { ...alert, ...options.aboutIncident(alert.incident, alert.topic) },
    )
    for (const bundle of bundlesOf(described)) await deliver(channel, bundle)
  }

  /** Returns when to look again (ms). */
  const sendDue = (): number | undefined => {
    for (const channel of channels.list()) {
      if (busy.has(channel.id)) continue
      const due = outbox.claim(channel.id)
      if (due.length === 0) continue
      const work = deliverAll(channel, due)
        .catch((error) => log.error('alerts: the outbox broke', { why: messageOf(error) }))
        .finally(() => {
          busy.delete(channel.id)
          look()
        })
      busy.set(channel.id, work)
    }
    return outbox.nextLook(MAX_WAIT_MS)
  }

  const look = () => {
    cancel?.()
    if (stopped) return
    let next: number | undefined = clock.now() + MAX_WAIT_MS
    try {
      next = sendDue()
    } catch (error) {
      log.error('alerts: the outbox cannot be used', { why: messageOf(error) })
    }
    if (next !== undefined) cancel = clock.after(Math.max(200, next - clock.now()), look)
  }

  return {
    wake() {
      if (isWoken) return
      isWoken = true
      queueMicrotask(() => {
        isWoken = false
        look()
      })
    },
    sendNow,
    async stop() {
      stopped = true
      cancel?.()
      await Promise.all(busy.values())
    },
  }
}

const waitAfter = (tries: number) => RETRIES_MS[Math.min(tries, RETRIES_MS.length) - 1]!
