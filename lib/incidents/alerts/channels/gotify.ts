/** Messages to a Gotify server (`CreateMessage` in github.com/gotify/server). It has no limit on length. */
import { type ChannelType, DeliveryError } from '../types.ts'
import { below, hostnameOf, serverMistake } from './http.ts'

/** The Android app shows an icon from 1, plays a sound from 4 and vibrates from 8. */
const priorities = { info: 2, warn: 5, crit: 8 }
/** Tokens of clients, which read messages, in the old and the new format. */
const CLIENT_TOKEN = /^(C|gtfyc\.)/

export const gotify: ChannelType = {
  kind: 'gotify',
  title: 'Gotify',
  hint: 'push messages from your own Gotify server',
  fields: [
    {
      name: 'server',
      label: 'Server',
      example: 'https://gotify.example.org',
      check: serverMistake,
    },
  ],
  secret: {
    label: 'Application token',
    noun: 'token',
    check: (token) =>
      /^\s*[\w.-]+\s*$/.test(token) && !CLIENT_TOKEN.test(token.trim())
        ? undefined
        : 'That is no application token. Create one in Gotify under Apps, not under Clients.',
  },
  hostOf: ({ server }) => hostnameOf(server),
  send: ({ subject, text, severity, topic, url }, { settings, secret = '', post }) =>
    post({
      url: below(settings.server!, 'message'),
      headers: { 'x-gotify-key': secret.trim() },
      body: {
        title: subject,
        // Gotify refuses an empty message, and only its Android app knows `click`.
        message: [text, url].filter(Boolean).join('\n\n') || subject,
        priority: priorities[topic === 'over' ? 'info' : severity],
        extras: {
          'client::display': { contentType: 'text/plain' },
          ...(url && { 'client::notification': { click: { url } } }),
        },
      },
      failureIn: (status) =>
        status === 401
          ? new DeliveryError('Gotify answered 401: it does not know this application token.', true)
          : undefined,
    }),
}
