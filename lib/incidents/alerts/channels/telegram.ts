/** Messages of a Telegram bot (core.telegram.org/bots/api#sendmessage). */

import { seconds } from '../../../base/clock.ts'
import { type ChannelSettings, type ChannelType, DeliveryError, RecipientMoved } from '../types.ts'
import { cut } from './cut.ts'
import { hostnameOf, serverMistake } from './http.ts'

const API = 'https://api.telegram.org'
const MAX_LENGTH = 4000
/** Links call the topic "General" 1, but the API refuses that id (tdlib/telegram-bot-api#798). */
const GENERAL = '1'

export const NO_RECIPIENT = 'Pair your account, or enter a chat id.'

export const telegram: ChannelType = {
  kind: 'telegram',
  title: 'Telegram',
  hint: 'alerts with buttons, and a chat with Jarvis',
  fields: [
    {
      name: 'chat',
      label: 'Chat id, unless you pair your account',
      example: '123456789',
      maxLength: 100,
      isOptional: true,
      isRecipient: true,
      check: (chat) =>
        /^(-?\d{3,20}|@\w{4,64})$/.test(chat)
          ? undefined
          : 'A chat id is a number or an @name. A topic has its own field.',
    },
    {
      name: 'thread',
      label: 'Topic id',
      example: '42',
      isOptional: true,
      check: (id) =>
        /^[1-9]\d{0,9}$/.test(id)
          ? undefined
          : 'A topic id is the last number in the link of the topic.',
    },
    {
      name: 'server',
      label: 'Own Bot API server',
      example: 'http://127.0.0.1:8081',
      isOptional: true,
      check: serverMistake,
    },
  ],
  secret: { label: 'Token of the bot', noun: 'token' },
  hostOf: ({ server }) => hostnameOf(server || API),
  async send({ subject, text, url }, { settings, secret = '', post }) {
    if (!settings.chat) throw new DeliveryError(NO_RECIPIENT, true)
    await post({
      url: methodUrl(settings, secret, 'sendMessage'),
      body: { ...recipientOf(settings), ...plainMessage(paragraphs(subject, text), url) },
      retryAfter: waitIn,
      failureIn: findMove,
    })
  },
}

export const methodUrl = ({ server }: ChannelSettings, token: string, method: string): string =>
  `${server || API}/bot${token}/${method}`

type Recipient = { chat_id: string; message_thread_id?: number }

export const recipientOf = ({ chat = '', thread }: ChannelSettings): Recipient =>
  thread && thread !== GENERAL
    ? { chat_id: chat, message_thread_id: Number(thread) }
    : { chat_id: chat }

type PlainMessage = { text: string; link_preview_options: { is_disabled: true } }

/** Names from the cluster must not become markup. The end is never cut off. */
export const plainMessage = (text: string, end = ''): PlainMessage => ({
  text: paragraphs(cut(text, MAX_LENGTH - end.length), end),
  link_preview_options: { is_disabled: true },
})

const paragraphs = (...texts: (string | undefined)[]): string => texts.filter(Boolean).join('\n\n')

/** A group gets another id when it becomes a supergroup. */
export const findMove = (status: number, answer: string): RecipientMoved | undefined => {
  const chat = status === 400 && /"migrate_to_chat_id":(-\d{3,20})/.exec(answer)?.[1]
  return chat ? new RecipientMoved({ chat }) : undefined
}

export const waitIn = (answer: string): number | undefined => {
  const wait = /"retry_after":(\d{1,6})/.exec(answer)?.[1]
  return wait === undefined ? undefined : seconds(Number(wait))
}
