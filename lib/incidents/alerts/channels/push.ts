/**
 * Notifications of browsers, also while no page is open (RFC 8030). The subscription of the browser is the
 * secret of the channel: who has it and the key of this server can send messages to it.
 */

import { Agent } from 'node:https'
import * as z from 'zod'
import { hours, seconds } from '../../../base/clock.ts'
import { messageOf } from '../../../base/errors.ts'
import { exportsOf } from '../../../base/exports-of.ts'
import { withoutSecrets } from '../../../base/mask/mask.ts'
import { harmless } from '../../../base/sanitize.ts'
import { type AlertMessage, type ChannelType, DeliveryError } from '../types.ts'
import { cutBytes } from './cut.ts'
import { createFixedLookup } from './fixed-address.ts'
import { hostnameOf } from './http.ts'

const subscription = z.object({
  endpoint: z.url({ protocol: /^https$/ }),
  keys: z.object({ p256dh: z.string(), auth: z.string() }),
})

/** The subscription that a browser sent; undefined if it is none. */
const subscriptionIn = (text: string) => {
  try {
    return subscription.parse(JSON.parse(text))
  } catch {
    return undefined
  }
}

/** Push services take 3993 bytes; the rest of a message is its title and links. */
const MAX_TEXT_BYTES = 2500
const MAX_BUTTON_BYTES = 80
/** How long a push service keeps a message for a device that is off. */
const KEEP_S = hours(24) / 1000

export const push: ChannelType = {
  kind: 'push',
  title: 'This device',
  hint: 'notifications of this browser, also while it is closed',
  isPrivate: true,
  fields: [],
  secret: {
    label: 'Subscription',
    noun: 'subscription',
    check: (secret) =>
      subscriptionIn(secret) ? undefined : 'This browser sent no address for notifications.',
  },
  hostOf: (_, readSecret) => hostnameOf(subscriptionIn(readSecret() ?? '')?.endpoint),
  async send(message, { secret = '', pushKeys, pushAgent, findFallback }) {
    const to = subscriptionIn(secret)
    const pair = pushKeys()
    if (!to || !pair) throw new DeliveryError('The device must be added again.', true)
    const fallback = await findFallback?.(new URL(to.endpoint).hostname)
    const agent = fallback
      ? new Agent({ ...pushAgent?.options, lookup: createFixedLookup(fallback) })
      : pushAgent
    const { sendNotification } = exportsOf(await import('web-push'))
    await sendNotification(to, payloadOf(message), {
      vapidDetails: { subject: SUBJECT, ...pair },
      TTL: KEEP_S,
      urgency: message.severity === 'crit' ? 'high' : 'normal',
      timeout: seconds(10),
      ...(agent && { agent }),
    }).catch((cause: PushError) => {
      throw deliveryError(cause)
    })
  },
}

/**
 * By its tag, a later message about an incident takes the place of the one before. The header `Topic`
 * would do the same at the push service, but Apple refuses messages because of it.
 */
const payloadOf = ({
  subject,
  text,
  url,
  button,
  refusal,
  stopUrl,
  incident,
}: AlertMessage): string =>
  JSON.stringify({
    title: subject.slice(0, 200),
    body: cutBytes(text, MAX_TEXT_BYTES),
    url,
    button: button && { text: cutBytes(button.text, MAX_BUTTON_BYTES), url: button.url },
    refusal,
    stopUrl,
    tag: incident === undefined ? undefined : `incident-${incident}`,
  })

/** Apple refuses a subject whose domain is not public, such as `jarvis.local`. */
const SUBJECT = 'mailto:jarvis@example.org'

type PushError = Error & {
  statusCode?: number
  body?: string
  headers?: Record<string, string | undefined>
}

/** The browser has withdrawn its subscription. */
const GONE = new Set([404, 410])

const deliveryError = (cause: PushError): DeliveryError => {
  const { statusCode, headers, body = '' } = cause
  if (statusCode === undefined) return new DeliveryError(messageOf(cause), false)
  if (GONE.has(statusCode))
    return new DeliveryError('The browser takes no messages any more. Add the device again.', true)
  const wait = Number(headers?.['retry-after'])
  const isFinal = statusCode < 500 && statusCode !== 429
  // Apple answers JSON with a `reason`, others plain text.
  const reason = harmless(
    /"reason":\s*"([^"]*)"/.exec(body)?.[1] ?? withoutSecrets(body),
    120,
  ).trim()
  return new DeliveryError(
    `The push service answered ${statusCode}${reason ? `: ${reason}` : '.'}`,
    isFinal,
    wait > 0 ? seconds(wait) : undefined,
  )
}
