/** Messages of a Telegram bot (core.telegram.org/bots/api#sendmessage). */
import { seconds } from '../../base/clock.ts'
import type { ChannelType } from '../types.ts'
import { postJson, serverMistake } from './http.ts'

const MAX_LENGTH = 4000

export const telegram: ChannelType = {
  title: 'Telegram',
  fields: [
    { name: 'chat', label: 'Chat id', example: '123456789' },
    {
      name: 'server',
      label: 'Own Bot API server',
      example: 'http://127.0.0.1:8081',
      isOptional: true,
    },
  ],
  secret: { label: 'Token of the bot', isOptional: false },
  check({ chat = '', server }) {
    if (!/^(-?\d{3,20}|@\w{4,64})$/.test(chat)) return 'A chat id is a number or an @name.'
    return server ? serverMistake(server) : undefined
  },
  send: ({ subject, text, url }, { chat, server }, secret = '') =>
    postJson({
      url: `${server || 'https://api.telegram.org'}/bot${secret}/sendMessage`,
      secrets: [secret],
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
