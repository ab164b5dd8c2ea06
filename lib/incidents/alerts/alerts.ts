/**
 * Tells people outside of the pages what needs them: one message for each incident, one when it is over,
 * and reminders until somebody answers. Messages only link to pages; opening a link changes nothing.
 */

import { isDeepStrictEqual } from 'node:util'
import { type Clock, days, minutes, seconds } from '../../base/clock.ts'
import type { Db } from '../../base/db/db.ts'
import { unlessFull } from '../../base/db/disk-full.ts'
import { AppError, messageOf } from '../../base/errors.ts'
import type { Bus } from '../../base/event-bus.ts'
import type { Events } from '../../base/events/types.ts'
import type { Log } from '../../base/log.ts'
import { isClosed } from '../../base/sentences/facts.ts'
import { paths } from '../../base/urls.ts'
import type { Incident } from '../store.ts'
import { listenForAccess } from './access-alerts.ts'
import { type Channel, createChannelStore, type NewChannel } from './channel-store.ts'
import { postJson } from './channels/http.ts'
import { mistakeIn, typeOf } from './channels/registry.ts'
import { createDelivery } from './deliver.ts'
import { type FullDiskOptions, listenForFullDisk } from './full-disk.ts'
import { createIncidentAlerts, type IncidentAlertsOptions, type Queue } from './incident-alerts.ts'
import { createKnownAddresses, type ResolveHost } from './known-addresses.ts'
import { maskedMessage } from './masked-message.ts'
import { createMissedAlarms } from './missed-alarms.ts'
import { missedOrderMessage } from './order-alert.ts'
import { type Alert, createOutbox } from './outbox.ts'
import { createPairings, type Pairings } from './pairings.ts'
import { createPublicChannels, PUBLIC_CHANNEL } from './public-channels.ts'
import { afterQuietHours, type QuietHours } from './quiet-hours.ts'
import {
  putSecretFieldsAway,
  type StoreSecret,
  secretFieldsOf,
  secretNameOf,
} from './secret-fields.ts'
import { createStopLinks, type StopLinks } from './stop-links.ts'
import {
  type AlertMessage,
  type AlertTopic,
  type ChannelServices,
  DO_IT_NOW,
  LEAVE_IT_ALONE,
  type Post,
  type PushKeys,
  type Subscription,
} from './types.ts'

export type BotSender = (message: AlertMessage, to: Channel['settings']) => Promise<boolean>

export type Alerts = {
  channels(): Channel[]
  find(id: number): Channel | undefined
  /** Generates the empty fields that allow it. Throws `invalid` or `conflict`. */
  add(channel: NewChannel, by: string): Channel
  /** A generated field is a secret, so only the account that has just added the channel gets it. */
  subscriptionFor(channel: number, account: string): Subscription | undefined
  /** Whether strangers could read a channel that an earlier release has accepted. */
  isPublic(channel: number): boolean
  /** Why a channel cannot work with these settings; an empty secret field keeps its value. */
  mistakeIn(channel: Channel, settings: Channel['settings']): string | undefined
  /** Throws `invalid`. */
  update(id: number, change: Partial<Pick<Channel, 'settings' | 'topics'>>): void
  remove(id: number): void
  /** Sends a test message now and returns how long it took in ms. Throws what the channel answered. */
  test(id: number): Promise<number>
  /** Sends one message now, past the outbox. Throws `DeliveryError`. */
  sendTo(id: number, message: AlertMessage): Promise<void>
  /** Mail to everybody in the mail channels, for the tool `send_mail`. */
  mail: {
    recipients(): string[]
    send(mail: { subject: string; text: string }): Promise<void>
  }
  /** Queues a message for every channel that wants its topic, or one of `also`. Returns how many there are. */
  tell(message: AlertMessage, also?: readonly AlertTopic[]): number
  /** The full address of a page, for a message; undefined if the server does not know its own. */
  link(path: string): string | undefined
  /** As `tell`, for the daily report. */
  tellReport(message: AlertMessage): number
  /** Codes of links in messages that press STOP without a login. */
  stopLinks: StopLinks
  pairings: Pairings
  /** Offers each message of the channel to `send` first, which answers whether it has sent it. */
  sendThrough(channel: number, send: BotSender | undefined): void
  /** Posts as a channel does, also while DNS is down, and returns the answer. Throws `DeliveryError`. */
  request(post: Post, secrets: readonly string[]): Promise<string>
  quietHours(): QuietHours
  setQuietHours(quiet: QuietHours): void
  latest(limit: number): Alert[]
  /** Whether alerts have been stuck for a while in every channel for critical ones. */
  isCutOff(): boolean
  /** Stores the address under which an admin has reached Jarvis, for links. */
  rememberAddress(base: string): void
  /** `base`: the address for links. If it is only a guess, a remembered one is preferred. */
  start(base: string, options?: { isGuess: boolean }): void
  sweep(): number
  close(): Promise<void>
}

export type AlertsOptions = Pick<
  IncidentAlertsOptions,
  | 'findIncident'
  | 'activeIncidents'
  | 'repairStatus'
  | 'notesAbout'
  | 'isOnHold'
  | 'storyEndOf'
  | 'logLinesOf'
  | 'opinionOf'
  | 'stepOf'
  | 'hidesLogs'
> & {
  db: Db
  clock: Clock
  log: Log
  bus: Pick<Bus<Events>, 'on'>
  timeZone: string
  problems?: FullDiskOptions['problems']
  failure?: FullDiskOptions['failure']
  /** Without it, the addresses of channels are not remembered. */
  resolveHost?: ResolveHost | undefined
  secret(name: string, usedBy: string): string | undefined
  /** Without it, secret fields stay in the database. */
  storeSecret?: StoreSecret
  /** A message as an HTML mail. `base`: the address of Jarvis, for links. */
  mailHtml(message: AlertMessage, base: string | undefined): string
  /** For push services with their own authority. */
  pushAgent?: ChannelServices['pushAgent']
}

/** So long after a start, the poll has told which incidents are over. */
const START_MS = seconds(15)
/** A channel that restarts is back sooner. */
const CUT_OFF_MS = minutes(15)
const KEEP_MS = days(90)
/** The owner may have to install the app first. */
const SUBSCRIBING_MS = minutes(30)

/** The name of the key pair for push messages in the secret store: `PushKeys` as JSON. */
export const PUSH_KEYS = 'push-keys'

export const createAlerts = (options: AlertsOptions): Alerts => {
  const { db, clock, bus, timeZone, findIncident } = options
  let base: string | undefined
  let isGuess = false
  const link = (path: string) => (base === undefined ? undefined : `${base}${path}`)
  const pushKeys = () => {
    const stored = options.secret(PUSH_KEYS, 'alert: notifications')
    return stored === undefined ? undefined : (JSON.parse(stored) as PushKeys)
  }
  const store = createChannelStore(options)
  /** No alarm leaves while its problem is gone: either it returns, or the recovery is sent. */
  const mustWait = (id: number, topic: AlertTopic) => {
    const incident = findIncident(id)
    if (!incident) return false
    const isGone = incident.phase === 'clearing' && incident.endedAt === undefined
    return (isGone && topic !== 'over') || options.isOnHold?.(incident) === true
  }
  const outbox = createOutbox({ db, clock, mustWait })
  const secretOf = (channel: Pick<Channel, 'id' | 'name'>, field?: string) =>
    options.secret(secretNameOf(channel, field), `alert: ${channel.name}`)
  const withSecretFields = (channel: Channel, settings = channel.settings): Channel['settings'] => {
    const all = { ...settings }
    for (const { name } of secretFieldsOf(channel)) {
      const value = settings[name] || (channel.settings[name] ?? secretOf(channel, name))
      if (value) all[name] = value
    }
    return all
  }
  const hideSecretFields = () =>
    options.storeSecret && putSecretFieldsAway(store, options.storeSecret)
  const stopLinks = createStopLinks(options)
  const stopUrl = () => {
    try {
      return link(paths.stopLink(stopLinks.create()))
    } catch {
      return undefined // The alert matters more than its link, which has to be stored.
    }
  }
  const buttonsOf = (incident: Incident): Pick<AlertMessage, 'button' | 'refusal'> => {
    const step = incident.endedAt === undefined ? options.stepOf?.(incident) : undefined
    const page = link(paths.incident(incident.id))
    if (!step?.button || !page) return {}
    const url = `${page}/next`
    return step.fixesAt === undefined
      ? { button: { text: step.button.text, url } }
      : { button: { text: DO_IT_NOW, url }, refusal: { text: LEAVE_IT_ALONE, url: page } }
  }
  const addresses = createKnownAddresses({
    clock,
    log: options.log,
    resolveHost: options.resolveHost,
    load: () => setting('addresses'),
    save: (known) => saveSetting('addresses', known),
    hostOf: (channel) => typeOf(channel.kind)?.hostOf(channel.settings, () => secretOf(channel)),
  })
  // Alerts and STOP have to work on a full disk too.
  const pairings = createPairings({
    load: (name) =>
      unlessFull(
        () => setting(name),
        () => undefined,
      ),
    save: (name, pairing) =>
      unlessFull(
        () => saveSetting(name, pairing),
        () => undefined,
      ),
  })
  const bots = new Map<number, BotSender | undefined>()
  const delivery = createDelivery({
    ...options,
    sendByBot: (channel, message, to) => bots.get(channel)?.(message, to),
    channels: store,
    outbox,
    services: {
      mailHtml: (message) => options.mailHtml(message, base),
      pushKeys,
      findFallback: addresses.findFallback,
      pushAgent: options.pushAgent,
    },
    secretOf,
    settingsOf: (channel) => withSecretFields(pairings.addRecipient(channel)),
    stopUrl,
    aboutIncident(id, topic) {
      const incident = findIncident(id)
      const { kind, object, name, says, end } = incident ?? {}
      const buttons = incident && topic !== 'over' ? buttonsOf(incident) : {}
      const problem = name && `${name} ${says}`
      return { kind, object, problem, isClosed: isClosed({ end }), ...buttons }
    },
  })

  const setting = <T>(name: string): T | undefined => {
    const row = db.first<{ value: string }>('select value from alert_settings where name = ?', [
      name,
    ])
    return row ? ((JSON.parse(row.value) as T | null) ?? undefined) : undefined
  }
  const saveSetting = (name: string, value: unknown) =>
    void db.run('insert or replace into alert_settings values (?, ?)', [
      name,
      JSON.stringify(value ?? null),
    ])
  const quietHours = () => setting<QuietHours>('quiet')
  const mailChannels = () => store.list().filter((c) => c.kind === 'mail')
  const wanting = (...topics: AlertTopic[]) =>
    store.list().filter((c) => topics.some((one) => c.topics.includes(one)))

  const queue: Queue = (message, more = {}) => {
    const { delay = 0, to = wanting(message.topic), isUrgent, ...about } = more
    const isSentAtNight = isUrgent || message.topic === 'critical' || message.topic === 'approval'
    const dueAt = afterQuietHours(
      // The column takes no fractions, which the monotonic clock has.
      clock.now() + Math.ceil(delay),
      isSentAtNight ? undefined : quietHours(),
      timeZone,
    )
    for (const { id } of to) outbox.add({ ...maskedMessage(message), ...about, channel: id, dueAt })
    if (to.length > 0) delivery.wake()
    return to.length
  }

  const whyPublic = (channel: Channel) =>
    typeOf(channel.kind)?.whyPublic?.(withSecretFields(channel))
  const publicChannels = createPublicChannels({
    load: setting,
    save: saveSetting,
    whyPublic,
    tell(channel) {
      const subject = `Strangers could read the alerts of the channel ${channel.name}`
      const url = link(paths.alerts())
      const message = { topic: 'warning', severity: 'warn', subject, text: PUBLIC_CHANNEL } as const
      queue({ ...message, url }, { to: [channel] })
    },
  })
  const subscriptions = new Map<number, Subscription & { by: string; until: number }>()

  const incidentAlerts = createIncidentAlerts({
    ...options,
    outbox,
    channels: store.list,
    queue,
    link,
  })

  /** One transaction, so that a crash cannot cancel a message without storing the one that replaces it. */
  const onIncident = <Kind extends keyof Events & `incident.${string}`>(
    kind: Kind,
    tell: (incident: Incident, event: Events[Kind]) => void,
  ) =>
    bus.on(kind, (event) => {
      const incident = findIncident(event.incident)
      if (incident) db.tx(() => tell(incident, event))
      delivery.wake()
    })

  const sendMissedAlarms = createMissedAlarms({
    ...options,
    outbox,
    alarm: (incident) => db.tx(() => incidentAlerts.opened(incident)),
  })

  const listen = () => [
    bus.on('cluster.polled', () => unlessFull(sendMissedAlarms, () => undefined)),
    bus.on('cluster.polled', () => addresses.refresh(store.list)),
    onIncident('incident.opened', incidentAlerts.opened),
    onIncident('incident.changed', (found, change) => incidentAlerts.changed(found, change)),
    onIncident('incident.escalated', (found, { failure, decision }) =>
      incidentAlerts.escalated(found, failure, decision),
    ),
    onIncident('incident.repaired', incidentAlerts.repaired),
    onIncident('incident.ended', incidentAlerts.ended),
    incidentAlerts.close,
    ...listenForFullDisk({
      ...options,
      outbox,
      link,
      channels: () => wanting('critical'),
      send: delivery.sendNow,
    }),
    bus.on('order.missed', (event) => {
      queue(missedOrderMessage(event, link(paths.conversation(event.conversation))))
    }),
    ...listenForAccess({ bus, outbox, queue, link, onOwnRequest: incidentAlerts.requested }),
  ]
  let stopListening: (() => void)[] = []

  const demandGood = (kind: string, settings: Channel['settings']) => {
    const mistake = mistakeIn(kind, settings)
    if (mistake) throw new AppError('invalid', mistake, { details: { field: 'settings' } })
  }

  return {
    channels: store.list,
    find: store.find,
    add(channel, by) {
      const type = typeOf(channel.kind)
      const generated = (type?.fields ?? []).flatMap(({ name, generate }) =>
        generate && !channel.settings[name] ? [[name, generate()]] : [],
      )
      const settings = { ...channel.settings, ...Object.fromEntries(generated) }
      demandGood(channel.kind, settings)
      return db.tx(() => {
        const { id } = store.add({ ...channel, settings }, by)
        const subscription = generated.length > 0 && type?.subscriptionOf?.(settings)
        const until = clock.monotonic() + SUBSCRIBING_MS
        if (subscription) subscriptions.set(id, { ...subscription, by, until })
        hideSecretFields()
        const added = store.find(id)!
        if (store.list().length === 1) incidentAlerts.tellOfOpen(added)
        return added
      })
    },
    subscriptionFor(channel, account) {
      const found = subscriptions.get(channel)
      return found?.by === account && clock.monotonic() < found.until ? found : undefined
    },
    isPublic: publicChannels.isPublic,
    mistakeIn(channel, settings) {
      const all = withSecretFields(channel, settings)
      const why = typeOf(channel.kind)?.whyPublic?.(all)
      // A stored topic may be reserved, and its owner must be able to renew the token.
      const isRefused = why && !isDeepStrictEqual(all, withSecretFields(channel))
      return mistakeIn(channel.kind, all) ?? (isRefused ? why : undefined)
    },
    update(id, change) {
      const channel = store.find(id)
      if (!channel) throw new AppError('not-found', 'There is no such channel.')
      if (change.settings) demandGood(channel.kind, withSecretFields(channel, change.settings))
      db.tx(() => {
        store.update(id, change)
        hideSecretFields()
        if (!change.settings) return
        subscriptions.delete(id)
        if (publicChannels.isPublic(id) && whyPublic(store.find(id)!)) return
        publicChannels.forget(id)
      })
      delivery.wake()
    },
    remove: (id) => void store.remove(id),
    async test(id) {
      const channel = store.find(id)
      if (!channel) throw new AppError('not-found', 'There is no such channel.')
      const began = clock.now()
      const message = testMessage(link(paths.settings()))
      try {
        await delivery.sendNow(channel, message)
      } catch (error) {
        const why = error instanceof Error ? error.message : String(error)
        store.fails(id, why)
        outbox.addEnded({ ...message, channel: id }, why)
        throw new AppError('failed', `The message was not delivered: ${why}`, {
          next: 'Correct the settings of the channel and try again.',
        })
      }
      store.works(id)
      outbox.addEnded({ ...message, channel: id })
      return clock.now() - began
    },
    async sendTo(id, message) {
      const channel = store.find(id)
      if (channel) await delivery.sendNow(channel, message)
    },
    mail: {
      recipients: () => mailChannels().map((c) => c.settings.to ?? ''),
      async send({ subject, text }) {
        const message: AlertMessage = { topic: 'report', severity: 'info', subject, text }
        for (const channel of mailChannels()) await delivery.sendNow(channel, message)
      },
    },
    tell: (message, also = []) => queue(message, { to: wanting(message.topic, ...also) }),
    link,
    tellReport: (message) => queue(message),
    stopLinks,
    pairings,
    sendThrough: (channel, send) => void bots.set(channel, send),
    request: (post, secrets) => postJson(post, secrets, addresses.findFallback),
    quietHours,
    setQuietHours: (quiet) => saveSetting('quiet', quiet),
    latest: (limit) => outbox.latest(limit).map(maskedMessage),
    isCutOff() {
      const channels = wanting('critical')
      const isStuck = ({ id, failingSince = Infinity }: Channel): boolean =>
        clock.now() - failingSince >= CUT_OFF_MS && outbox.isRetrying(id)
      return channels.length > 0 && channels.every(isStuck)
    },
    rememberAddress(address) {
      if (!isGuess || address === setting('address')) return
      saveSetting('address', address)
      base = address
    },
    start(address, given) {
      isGuess = given?.isGuess ?? false
      base = ((isGuess && setting<string>('address')) || address).replace(/\/+$/, '')
      // A link may hold a code, and an admin may have come by plain HTTP to the port that now has HTTPS.
      if (address.startsWith('https:') && new URL(base).port === new URL(address).port)
        base = base.replace(/^http:/, 'https:')
      stopListening = listen()
      try {
        hideSecretFields()
      } catch (error) {
        options.log.warn('alerts: a secret stays in the database', { why: messageOf(error) })
      }
      unlessFull(
        () => outbox.resume(clock.now() + START_MS),
        () => undefined,
      )
      try {
        publicChannels.review(store.list())
      } catch (error) {
        options.log.warn('alerts: the channels cannot be reviewed', { why: messageOf(error) })
      }
      delivery.wake()
    },
    sweep: () => outbox.sweep(clock.now() - KEEP_MS),
    close() {
      for (const stop of stopListening) stop()
      return delivery.stop()
    },
  }
}

const testMessage = (url: string | undefined): AlertMessage => ({
  topic: 'report',
  severity: 'info',
  subject: 'A test message from Jarvis',
  text: 'If you can read this, alerts arrive here.',
  url,
})
