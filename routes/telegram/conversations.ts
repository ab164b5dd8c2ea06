/** Passes the messages of a paired person to the chat, and its answers back. */

import type { LiveTurn } from '../../lib/assistant/chat/chat.ts'
import type { ChatStep } from '../../lib/assistant/chat/store.ts'
import { offersOf } from '../../lib/assistant/chat/text.ts'
import { isWithin, minutes, seconds, sleep } from '../../lib/base/clock.ts'
import { errorText, toAppError } from '../../lib/base/errors.ts'
import { withoutSecrets } from '../../lib/base/mask/mask.ts'
import { withoutPaths } from '../../lib/base/sentences/actions.ts'
import { plainMessage } from '../../lib/incidents/alerts/channels/telegram.ts'
import { DeliveryError } from '../../lib/incidents/alerts/types.ts'
import { type Caller, covers } from '../../lib/safety/accounts/auth.ts'
import type { AppContext } from '../context.ts'
import type { TelegramCall } from './api.ts'
import type { Cards } from './cards.ts'

export type Conversations = {
  say(chat: number, text: string): Promise<void>
  answer(chat: number, caller: Caller, text: string): Promise<void>
}

type Options = {
  call: TelegramCall
  cards: Cards
  signal: AbortSignal
  warn(error: unknown): void
  findCaller(user: number): Caller | undefined
}

const STILL_WARM_MS = minutes(30)
const MOST_TRIES = 3
const RETRY_MS = seconds(5)
const STOP = /^\/?stop[.!]*$/i

/** The answers are Markdown, but a name must never become markup, so they are sent as plain text. */
const withoutMarkdown = (text: string): string => text.replace(/^```.*\n?|\*\*|`/gm, '')

export const createConversations = (app: AppContext, options: Options): Conversations => {
  const { call, cards, signal, warn, findCaller } = options
  const { chat, clock } = app
  const following = new Set<() => void>()
  signal.addEventListener('abort', () => {
    for (const leave of following) leave()
  })

  const keepTrying = async (send: () => Promise<unknown>): Promise<void> => {
    for (let tries = 1; ; tries += 1) {
      try {
        return void (await send())
      } catch (error) {
        if (!(error instanceof DeliveryError) || error.isFinal || tries >= MOST_TRIES) throw error
        await sleep(clock, error.retryAfterMs ?? RETRY_MS, signal)
      }
    }
  }

  /** A tap on an offer sends its words as the person's next message. */
  const say = async (to: number, text: string, offers: readonly string[] = []): Promise<void> => {
    const keyboard = offers.map((offer) => [{ text: withoutSecrets(offer) }])
    const body = {
      chat_id: to,
      ...plainMessage(text),
      reply_markup:
        offers.length > 0
          ? { keyboard, one_time_keyboard: true, resize_keyboard: true }
          : { remove_keyboard: true as const },
    }
    await keepTrying(() => call('sendMessage', body))
  }

  /** An order that waits or goes on in a job gets a message that follows it to its result. */
  const hasCard = (step: ChatStep | undefined): boolean =>
    (step?.approval ?? app.tools.action(step?.action ?? 0)?.job) !== undefined

  /** The output of a tool stays at home; only what the chat says about it is sent. `told` has the ids of steps. */
  const tell = async (to: number, turn: LiveTurn, told: Set<number>): Promise<void> => {
    const { steps } = turn
    const fresh = steps.filter(({ id }, at) => !told.has(id) && !hasCard(steps[at - 1]))
    const said = fresh.filter(({ kind, text }) => kind === 'say' && text)
    const followed = fresh.filter(hasCard)
    for (const { id } of [...said, ...followed]) told.add(id)
    const ending = turn.endedAt === undefined ? [] : [turn.why, turn.evidence?.text]
    const text = [...said.map((step) => step.text), ...ending].filter(Boolean).join('\n\n')
    const words = withoutSecrets(withoutPaths(withoutMarkdown(text)))
    if (words) await say(to, words, said.flatMap(offersOf))
    for (const { approval, action } of followed) {
      const card = approval
        ? { text: 'This needs a confirmation.', approval }
        : { text: 'Jarvis has taken your order.', action }
      await keepTrying(() => cards.send({ chat: String(to) }, card))
    }
  }

  const follow = (to: number, id: number): void => {
    const told = new Set<number>()
    const look = (): void => {
      const turn = chat.turn(id)
      if (turn?.state === 'running' || turn?.state === 'queued') return
      // The id of a private chat is that of its person, whose pairing may have ended meanwhile.
      if (turn && findCaller(to)) tell(to, turn, told).catch(warn)
      if (turn?.state === 'waiting') return
      leave()
      following.delete(leave)
    }
    const leave = chat.follow(id, ({ type }) => type === 'end' && look())
    following.add(leave)
    look()
  }

  const pressStop = ({ name, from, scope }: Caller): string => {
    if (!covers(scope, 'operate')) return `${name} has the role view and can only look.`
    app.stop.press({ by: name, from })
    return 'STOP is pressed. Jarvis changes nothing until somebody logs in and releases it.'
  }

  return {
    say,
    async answer(to, caller, text) {
      if (STOP.test(text.trim())) return say(to, pressStop(caller))
      const last = chat.list(caller).find(({ origin }) => origin === 'telegram')
      const isWarm = last && isWithin(last.changedAt, STILL_WARM_MS, clock.now())
      // On the page, an admin may have let the model read a file into this conversation.
      const isOnlyHere =
        isWarm && chat.read(last.id, caller).turns.every((one) => one.caller.from === caller.from)
      const conversation = isOnlyHere ? last.id : undefined
      try {
        follow(to, chat.ask({ conversation, text, caller, origin: 'telegram' }).id)
      } catch (error) {
        await say(to, errorText(toAppError(error)))
      }
    },
  }
}
