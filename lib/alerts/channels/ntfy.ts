/**
 * Push messages by ntfy (docs.ntfy.sh/publish). Everybody who reads the topic sees them, so they contain
 * a link to a page with a login and no button that acts.
 */
import type { ChannelType } from '../types.ts'
import { postJson, serverMistake } from './http.ts'

const priorities = { info: 2, warn: 3, crit: 5 }
const tags = { info: 'information_source', warn: 'warning', crit: 'rotating_light' }
/** Longer messages become attachments. */
const MAX_BYTES = 4000

export const ntfy: ChannelType = {
  title: 'ntfy',
  fields: [
    { name: 'server', label: 'Server', example: 'https://ntfy.sh' },
    { name: 'topic', label: 'Topic', example: 'home-3f9a1c', isSecret: true },
  ],
  secret: { label: 'Access token', isOptional: true },
  check: ({ server, topic = '' }) =>
    serverMistake(server) ??
    (/^[\w-]{1,64}$/.test(topic) ? undefined : 'A topic has letters, digits, - and _.'),
  send: ({ subject, text, severity, topic: about, url }, { server, topic }, secret) =>
    postJson({
      url: server!,
      secrets: [topic, secret],
      headers: secret ? { authorization: `Bearer ${secret}` } : {},
      body: {
        topic,
        title: subject,
        message: Buffer.from(text).subarray(0, MAX_BYTES).toString('utf8'),
        priority: about === 'over' ? 2 : priorities[severity],
        tags: [about === 'over' ? 'white_check_mark' : tags[severity]],
        ...(url && { click: url }),
      },
    }),
}
