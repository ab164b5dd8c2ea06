/** Messages of a Telegram bot (core.telegram.org/bots/api#sendmessage). */
import { seconds } from '../../base/clock.ts'
import type { ChannelType } from '../types.ts'
import { serverMistake } from './http.ts'

const MAX_LENGTH = 4000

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
        /^(-?\d{3,20}|@\w{4,64})$/.test(chat) ? undefined : 'A chat id is a number or an @name.',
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
  send: ({ subject, text, url }, { settings: { chat, server }, secret = '', post }) =>
    post({
      url: `${server || 'https://api.telegram.org'}/bot${secret}/sendMessage`,
      // Plain text: names from the cluster must not become markup.
      body: {
        chat_id: chat,
        text: [subject, text, url].filter(Boolean).join('\n\n').slice(0, MAX_LENGTH),
        link_preview_options: { is_disabled: true },
      },
      retryAfter: waitIn,
    }),
}

const waitIn = (answer: string): number | undefined => {
  const wait = /"retry_after":(\d{1,6})/.exec(answer)?.[1]
  return wait === undefined ? undefined : seconds(Number(wait))
}
