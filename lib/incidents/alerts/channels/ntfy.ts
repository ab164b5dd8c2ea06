/**
 * Push messages by ntfy (docs.ntfy.sh/publish). Everybody who reads the topic sees them, so they contain
 * only links to pages with a login, and no button that acts by itself.
 */

import { randomBytes } from 'node:crypto'
import { type ChannelType, isRecovery } from '../types.ts'
import { cutBytes } from './cut.ts'
import { hostnameOf, serverMistake } from './http.ts'

const priorities = { info: 2, warn: 3, crit: 5 }
const tags = { info: 'information_source', warn: 'warning', crit: 'rotating_light' }
/** Longer messages become attachments. */
const MAX_BYTES = 4000
/** The apps of ntfy generate topics of this length. */
const SHORTEST_PUBLIC_TOPIC = 16

export const ntfy: ChannelType = {
  kind: 'ntfy',
  title: 'ntfy',
  hint: 'push messages on the phone, without an account',
  fields: [
    { name: 'server', label: 'Server', example: 'https://ntfy.sh', check: serverMistake },
    {
      name: 'topic',
      label: 'Topic',
      example: 'home-3f9a1c',
      maxLength: 64,
      isSecret: true,
      generate: () => `jarvis-${randomBytes(10).toString('hex')}`,
      check: (topic) =>
        /^[\w-]{1,64}$/.test(topic) ? undefined : 'A topic has letters, digits, - and _.',
    },
  ],
  secret: { label: 'Access token', noun: 'token', isOptional: true },
  hostOf: ({ server }) => hostnameOf(server),
  // A token changes nothing, because everybody can read a topic there that nobody has reserved.
  whyPublic: ({ server, topic }) =>
    /^(?:www\.)?ntfy\.sh\.?$/.test(hostnameOf(server) ?? '') &&
    topic &&
    topic.length < SHORTEST_PUBLIC_TOPIC
      ? `Strangers can guess such a short topic on ntfy.sh, and read your alerts. Add a channel with an empty topic to get a random one, or enter at least ${SHORTEST_PUBLIC_TOPIC} characters.`
      : undefined,
  subscriptionOf({ server = '', topic = '' }) {
    const { host, protocol } = new URL(server)
    return { link: `ntfy://${host}/${topic}${protocol === 'http:' ? '?secure=false' : ''}`, topic }
  },
  send: (
    { subject, text, severity, topic: about, url, button, refusal, isClosed },
    { settings, secret, post },
  ) =>
    post({
      url: settings.server!,
      headers: secret ? { authorization: `Bearer ${secret}` } : {},
      body: {
        topic: settings.topic,
        title: subject,
        message: cutBytes(text, MAX_BYTES),
        priority: about === 'over' ? 2 : priorities[severity],
        tags: [isRecovery({ topic: about, isClosed }) ? 'white_check_mark' : tags[severity]],
        ...(url && { click: url }),
        actions:
          button &&
          [button, refusal].flatMap((one) =>
            one ? { action: 'view', label: one.text, url: one.url } : [],
          ),
      },
    }),
}
