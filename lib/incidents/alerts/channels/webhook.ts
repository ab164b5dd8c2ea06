/** A webhook: Discord and Slack get their own form, every other address gets all fields as JSON. */

import { randomUUID } from 'node:crypto'
import type { AlertMessage, ChannelType } from '../types.ts'
import { cut } from './cut.ts'
import { hostnameOf, urlMistake } from './http.ts'

export const webhook: ChannelType = {
  kind: 'webhook',
  title: 'Webhook',
  hint: 'Discord, Slack, or any address that takes JSON',
  fields: [],
  // The address itself often contains the key.
  secret: { label: 'Address', noun: 'address', check: urlMistake },
  hostOf: (_, readSecret) => hostnameOf(readSecret()),
  send: async (message, { secret: url = '', post }) => {
    const mistake = urlMistake(url)
    if (mistake) throw new Error(mistake)
    await post({ url, body: bodyFor(new URL(url).host, message) })
  },
}

const MAX_LENGTH = 1900

/** Markdown, mentions and emoji of Discord. A backslash before a sign is not shown. */
const DISCORD_MARKUP = /[\\`*_~|[\]<>@#]/g

/** Texts contain names from the cluster: a guest may be called @everyone, or look like a link. */
export const bodyFor = (host: string, message: AlertMessage): object => {
  const { subject, text, url, parts } = message
  const lines = (escaped: (text: string) => string) =>
    [cut(escaped([subject, text].filter(Boolean).join('\n')), MAX_LENGTH - (url?.length ?? 0)), url]
      .filter(Boolean)
      .join('\n')
  if (/(^|\.)discord(app)?\.com$/.test(host))
    return {
      content: lines((all) => all.replace(DISCORD_MARKUP, '\\$&')),
      allowed_mentions: { parse: [] },
    }
  if (/(^|\.)slack\.com$/.test(host))
    return {
      text: lines((all) => all.replace(/&/g, '&amp;').replace(/</g, '&lt;').replace(/>/g, '&gt;')),
      mrkdwn: false,
    }
  return { source: 'jarvis', ...fieldsOf(message), parts: parts?.map(fieldsOf) }
}

/** A message that is not stored is sent only once, so that any id will do. */
const fieldsOf = (message: AlertMessage): object => {
  const { messageId: id = randomUUID(), topic, severity, subject, text, url } = message
  const { incident, kind, object, problem } = message
  const closed = (topic === 'over' && message.isClosed) || undefined
  return { id, topic, severity, subject, text, url, incident, kind, object, problem, closed }
}
