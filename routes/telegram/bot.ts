/** Asks Telegram for the presses and messages of one bot, and decides whose they are. No port is opened. */
import { createHash, timingSafeEqual } from 'node:crypto'
import type { Message as Incoming, Update } from '@grammyjs/types'
import { TELEGRAM } from '../../lib/assistant/chat/in-telegram.ts'
import { minutes, seconds, sleep } from '../../lib/base/clock.ts'
import { messageOf } from '../../lib/base/errors.ts'
import { harmless } from '../../lib/base/sanitize.ts'
import { paths } from '../../lib/base/urls.ts'
import type { BotSender } from '../../lib/incidents/alerts/alerts.ts'
import { DeliveryError } from '../../lib/incidents/alerts/types.ts'
import { type Caller, personCaller } from '../../lib/safety/accounts/auth.ts'
import type { AppContext } from '../context.ts'
import { Conflict, createCall, POLL_SECONDS } from './api.ts'
import { createCards } from './cards.ts'
import { createConversations } from './conversations.ts'

/** `until` is in monotonic ms. */
export type TelegramInvitation = { account: string; code: string; link: string; until: number }

export type Bot = {
  readName(): Promise<string>
  /** Begins to poll, unless it does so already. */
  listen(): void
  /** False if the message needs no buttons, and is still to be sent. */
  sendAlert: BotSender
}

type Options = {
  signal: AbortSignal
  findInvitation(): TelegramInvitation | undefined
  dropInvitation(): void
  end(): void
}

/** Telegram keeps a message for a day, and an order that runs so late is a surprise. */
const FRESH_MS = minutes(5)
/** One conflict can be Jarvis' own last request before a restart. */
const MOST_CONFLICTS = 3
const CONFLICTS_WITHIN_MS = minutes(10)
const RETRIES_MS = [seconds(5), seconds(15), seconds(30), minutes(1)]
const AFTER_REFUSAL_MS = minutes(15)
/** A server that holds no request open is asked no more often than this. */
const PAUSE_MS = seconds(1)
/** Telegram returns at most this many updates at once. */
const MOST_SEEN = 100

const GREETING =
  'You can press the buttons of alerts, ask "what is down?", give an order, or write STOP.'

const digest = (text: string): Buffer => createHash('sha256').update(text).digest()

export const createBot = (app: AppContext, channel: number, options: Options): Bot => {
  const { alerts, clock, log } = app
  const { signal } = options
  const pairing = alerts.pairings.of(channel)
  const call = createCall(app, channel, signal)
  const warn = (error: unknown): void => {
    if (!signal.aborted) log.warn('telegram: a request has failed', { why: messageOf(error) })
  }
  const cards = createCards(app, { channel, call, signal, warn })
  let isListening = false

  /** The role is read anew each time. */
  const findCaller = (user: number): Caller | undefined => {
    const person = pairing.people.find((one) => one.user === user)
    const account = person && app.auth.accounts.find(person.account)
    return account && account.id === person.accountId && account.passwordAt === person.passwordAt
      ? personCaller(account, { from: TELEGRAM })
      : undefined
  }
  const conversations = createConversations(app, { call, cards, signal, warn, findCaller })

  const pair = (user: number, name: string, code: string): boolean => {
    const invitation = options.findInvitation()
    if (!invitation || !timingSafeEqual(digest(code), digest(invitation.code))) return false
    options.dropInvitation()
    const account = app.auth.accounts.find(invitation.account)
    if (!account) return false
    const { id: accountId, passwordAt } = account
    const person = { user, account: account.name, accountId, passwordAt }
    // Somebody who pairs again keeps the place in the list, and with it the alerts.
    const replaced = pairing.people.map((one) =>
      one.user === user || one.accountId === account.id ? person : one,
    )
    alerts.pairings.setPeople(channel, [...new Set([...replaced, person])])
    // The channel may have been failing for lack of a recipient.
    alerts.update(channel, {})
    app.auditLog.write({
      who: account.name,
      kind: 'person',
      from: TELEGRAM,
      what: 'alert-channel.pair',
      args: { name: alerts.find(channel)?.name, user },
      verdict: 'run',
      outcome: 'done',
    })
    alerts.tell({
      topic: 'login',
      severity: 'warn',
      subject: `${harmless(name, 60)} can now act as ${account.name} in Telegram`,
      text: 'If that is nobody you know, end the pairing under Settings, Alerts.',
      url: alerts.link(paths.alerts()),
    })
    return true
  }

  /** A stranger and a group get no answer, so they learn nothing and cannot use up the bot's rate. */
  const read = async (message: Incoming): Promise<void> => {
    const { from, chat, text = '', date } = message
    if (!from || chat.type !== 'private') return
    const say = (words: string): Promise<void> => conversations.say(chat.id, words)
    const isOwn = !message.forward_origin && !message.via_bot
    const [isStart, code] = /^\/start(?: (\S+))?$/.exec(text) ?? []
    if (code && isOwn && pair(from.id, from.first_name, code))
      return say(`You are paired with Jarvis as ${findCaller(from.id)?.name}. ${GREETING}`)
    const caller = findCaller(from.id)
    if (!caller) return
    if (isStart) return say(GREETING)
    if (!isOwn) return say('Jarvis does not act on a forwarded message. Type it yourself.')
    if (!text) return say('Jarvis reads only text here.')
    if (clock.now() - seconds(date) > FRESH_MS)
      return say('This message has reached Jarvis too late, so nothing was done. Send it again.')
    return conversations.answer(chat.id, caller, text)
  }

  /** Nothing is awaited, so that a slow repair cannot hold up a STOP. */
  const take = ({ update_id: id, message, callback_query: press }: Update): void => {
    if (pairing.seen.includes(id)) return
    pairing.seen = [...pairing.seen, id].slice(-MOST_SEEN)
    if (findCaller((message ?? press)?.from.id ?? 0)) alerts.pairings.save(channel)
    if (message) read(message).catch(warn)
    if (press) cards.press(press, findCaller(press.from.id)).catch(warn)
  }

  const giveWay = (): void => {
    pairing.isShared = true
    alerts.pairings.save(channel)
    options.dropInvitation()
    options.end()
    const text =
      'Another program reads the messages of this bot, so Jarvis has stopped doing so. Alerts still arrive. For buttons and chat, give Jarvis a bot of its own and pair again.'
    const subject = 'The buttons in Telegram no longer work'
    const url = alerts.link(paths.alerts())
    alerts.tell({ topic: 'warning', severity: 'warn', subject, text, url }, ['failure', 'critical'])
  }

  const poll = async (): Promise<void> => {
    let conflicts: number[] = []
    let failures = 0
    /** It is sent only once, because after a quiet week the next id may be lower. */
    let offset: number | undefined
    while (pairing.people.length > 0 || options.findInvitation()) {
      try {
        const updates = await call('getUpdates', {
          ...(offset !== undefined && { offset }),
          timeout: POLL_SECONDS,
          // Telegram keeps this list for other programs too. An empty one restores its default.
          allowed_updates: [],
        })
        signal.throwIfAborted()
        const last = updates.at(-1)
        offset = last && last.update_id + 1
        failures = 0
        for (const update of updates) take(update)
        await sleep(clock, PAUSE_MS, signal)
      } catch (error) {
        if (signal.aborted) return
        if (failures === 0) warn(error)
        const now = clock.monotonic()
        const isConflict = error instanceof Conflict
        if (isConflict)
          conflicts = [...conflicts.filter((at) => now - at < CONFLICTS_WITHIN_MS), now]
        if (conflicts.length >= MOST_CONFLICTS) return giveWay()
        const { isFinal, retryAfterMs = 0 } = error instanceof DeliveryError ? error : {}
        const usual = RETRIES_MS[Math.min(failures++, RETRIES_MS.length - 1)]!
        const wait = isFinal && !isConflict ? AFTER_REFUSAL_MS : usual
        await sleep(clock, Math.max(retryAfterMs, wait), signal)
      }
    }
    options.end()
  }

  return {
    readName: async () => (await call('getMe', undefined)).username,
    listen() {
      if (isListening) return
      isListening = true
      poll().catch(warn)
    },
    async sendAlert({ subject, text, url, incident, topic }, to) {
      if (pairing.people.length === 0 || incident === undefined || topic === 'over') return false
      await cards.send(to, { text: `${subject}\n\n${text}`.trim(), url, incident })
      return true
    },
  }
}
