/** Messages with buttons. The same message shows the progress and the result of a press. */
import { randomBytes } from 'node:crypto'
import type { CallbackQuery } from '@grammyjs/types'
import { hours, minutes, seconds } from '../../lib/base/clock.ts'
import { toAppError } from '../../lib/base/errors.ts'
import { withoutSecrets } from '../../lib/base/mask/mask.ts'
import { cut } from '../../lib/incidents/alerts/channels/cut.ts'
import { plainMessage, recipientOf } from '../../lib/incidents/alerts/channels/telegram.ts'
import type { Card } from '../../lib/incidents/alerts/pairings.ts'
import { type ChannelSettings, DeliveryError } from '../../lib/incidents/alerts/types.ts'
import { type Caller, covers } from '../../lib/safety/accounts/auth.ts'
import type { AppContext } from '../context.ts'
import type { TelegramCall } from './api.ts'
import { perform, roleFor } from './effects.ts'
import { readCardStanding } from './standing.ts'

type NewCard = Pick<Card, 'text' | 'url' | 'incident' | 'action' | 'approval'>

export type Cards = {
  /** The text leaves at once, and its buttons follow when they are planned. Throws `DeliveryError`. */
  send(to: ChannelSettings, card: NewCard): Promise<void>
  /** `caller` is undefined for somebody who is not paired. */
  press(query: CallbackQuery, caller: Caller | undefined): Promise<void>
}

type Options = {
  channel: number
  call: TelegramCall
  signal: AbortSignal
  warn(error: unknown): void
}

const VALID_MS = hours(24)
const MOST_CARDS = 30
/** Telegram takes about one message a second for each chat. */
const WORKING_MS = seconds(3)
const WAITING_MS = seconds(30)
const RETRY_MS = minutes(1)
/** In characters. The rest of a message is left to the alert. */
const LONGEST_NEWS = 1500

export const createCards = (app: AppContext, { channel, call, signal, warn }: Options): Cards => {
  const { alerts, clock, bus } = app
  const pairing = alerts.pairings.of(channel)
  const save = (): void => alerts.pairings.save(channel)
  /** What Telegram shows, so that an unchanged message is not edited. */
  const shown = new WeakMap<Card, string>()
  const pressed = new Set<Card>()
  let edits: Promise<unknown> = Promise.resolve()
  let cancelLook: (() => void) | undefined
  let isLooking = false
  let isWoken = false
  /** Until then (monotonic ms), Telegram wants no edit or cannot be reached. */
  let pausedUntil = 0

  const isValid = ({ madeAt }: Card): boolean => Math.abs(clock.now() - madeAt) < VALID_MS

  const edit = async (card: Card, status: string | undefined): Promise<void> => {
    const news = [card.note, status && withoutSecrets(status), card.detail].filter(Boolean)
    const end = [cut(news.join('\n'), LONGEST_NEWS), card.url].filter(Boolean).join('\n\n')
    const rows = card.buttons.map(({ text, handle }) => [{ text, callback_data: handle }])
    const body = { ...plainMessage(card.text, end), reply_markup: { inline_keyboard: rows } }
    if (shown.get(card) === JSON.stringify(body)) return
    await call('editMessageText', { ...body, chat_id: card.chat, message_id: card.message }).catch(
      (error) => {
        // Telegram refuses to edit a message that is unchanged or deleted.
        if (!(error instanceof DeliveryError && error.isFinal)) throw error
      },
    )
    shown.set(card, JSON.stringify(body))
  }
  /** An earlier edit must not arrive after a later one. */
  const show = (card: Card, status?: string): Promise<void> => {
    const own = edits.then(() => edit(card, status))
    edits = own.catch(() => undefined)
    return own
  }

  /** Returns whether its work is running. */
  const refresh = async (card: Card): Promise<boolean> => {
    const { status, phase, isWorking, isOver, listChoices } = readCardStanding(app, card)
    if (phase !== card.phase) {
      const { lines, buttons } = await listChoices()
      if (pressed.has(card) || signal.aborted) return true
      card.phase = phase
      card.detail = lines.map((line) => withoutSecrets(line)).join('\n')
      card.buttons = buttons.map(({ text, effect }) => ({
        handle: randomBytes(16).toString('base64url'),
        text: withoutSecrets(text),
        effect,
      }))
      save()
    }
    await show(card, status)
    if (isOver && !pressed.has(card) && card.phase === phase) {
      card.isFinal = true
      save()
    }
    return isWorking
  }

  const look = async (): Promise<void> => {
    isLooking = true
    let wait = WAITING_MS
    const listOpen = (): Card[] => pairing.cards.filter((card) => !card.isFinal && isValid(card))
    for (const card of listOpen().reverse()) {
      if (signal.aborted || clock.monotonic() < pausedUntil) break
      try {
        if (!pressed.has(card) && (await refresh(card))) wait = WORKING_MS
      } catch (error) {
        warn(error)
        if (error instanceof DeliveryError)
          pausedUntil = clock.monotonic() + (error.retryAfterMs ?? RETRY_MS)
      }
    }
    isLooking = false
    if (listOpen().length > 0) lookIn(isWoken ? seconds(1) : wait)
  }
  const lookIn = (ms: number): void => {
    isWoken = isLooking
    if (isLooking || signal.aborted) return
    cancelLook?.()
    cancelLook = clock.after(Math.max(ms, pausedUntil - clock.monotonic()), () => void look())
  }
  const wake = (): void => {
    if (pairing.cards.some(({ isFinal }) => !isFinal)) lookIn(0)
  }

  const kinds = ['job.started', 'job.ended', 'incident.ended', 'approval.ended'] as const
  const stopListening = kinds.map((kind) => bus.on(kind, wake))
  signal.addEventListener('abort', () => {
    cancelLook?.()
    for (const stop of stopListening) stop()
  })
  wake()

  return {
    async send(to, given) {
      const sent = await call('sendMessage', {
        ...recipientOf(to),
        ...plainMessage(given.text, given.url),
      })
      const place = { chat: sent.chat.id, message: sent.message_id }
      const card: Card = { ...given, ...place, madeAt: clock.now(), buttons: [] }
      pairing.cards = [...pairing.cards.filter(isValid), card].slice(-MOST_CARDS)
      save()
      wake()
    },
    async press({ id, data, message }, caller) {
      const answer = (text: string): Promise<void> =>
        call('answerCallbackQuery', { callback_query_id: id, text }).then(() => undefined, warn)
      if (!caller) return answer('Only a person who is paired with Jarvis can press this.')
      const card = pairing.cards.find(
        (one) => one.chat === message?.chat.id && one.message === message.message_id,
      )
      const button = card?.buttons.find(({ handle }) => handle === data)
      if (!card || !button || !isValid(card))
        return answer('This button was used already, or is out of date.')
      const role = roleFor(button.effect)
      if (!covers(caller.scope, role))
        return answer(`This needs the role ${role}, and you have the role ${caller.scope}.`)
      pressed.add(card)
      const note = `${caller.name} pressed "${button.text}".`
      Object.assign(card, { buttons: [], phase: '', detail: '', note, isFinal: false })
      save()
      void answer('Jarvis is working on it.')
      show(card).catch(warn)
      try {
        await perform(app, card, button.effect, caller)
      } catch (error) {
        card.note = `${note} ${withoutSecrets(toAppError(error).message)}`
      }
      pressed.delete(card)
      if (signal.aborted) return
      save()
      wake()
    },
  }
}
