/** Messages of a Telegram bot (core.telegram.org/bots/api#sendmessage). */

import { seconds } from '../../base/clock.ts'
import type { ChannelType } from '../types.ts'
import { cut } from './cut.ts'
import { hostnameOf, serverMistake } from './http.ts'

const API = 'https://api.telegram.org'
const MAX_LENGTH = 4000
/** Links call the topic "General" 1, but the API refuses that id (tdlib/telegram-bot-api#798). */
const GENERAL = '1'

export const telegram: ChannelType = {
  kind: 'telegram',
  title: 'Telegram',
  hint: 'takes a bot and two minutes',
  fields: [
    {
      name: 'chat',
      label: 'Chat id',
      example: '123456789',
      maxLength: 100,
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
  send: ({ subject, text, url }, { settings: { chat, thread, server }, secret = '', post }) =>
    post({
      url: `${server || API}/bot${secret}/sendMessage`,
      // Plain text: names from the cluster must not become markup.
      body: {
        chat_id: chat,
        message_thread_id: thread && thread !== GENERAL ? Number(thread) : undefined,
        text: paragraphs(cut(paragraphs(subject, text), MAX_LENGTH - (url?.length ?? 0)), url),
        link_preview_options: { is_disabled: true },
      },
      retryAfter: waitIn,
    }),
}

const paragraphs = (...texts: (string | undefined)[]): string => texts.filter(Boolean).join('\n\n')

const waitIn = (answer: string): number | undefined => {
  const wait = /"retry_after":(\d{1,6})/.exec(answer)?.[1]
  return wait === undefined ? undefined : seconds(Number(wait))
}
