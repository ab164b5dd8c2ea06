/** Push messages by Pushover (pushover.net/api). Without `html`, it reads no markup. */
import { type ChannelType, DeliveryError } from '../types.ts'
import { below, hostnameOf, serverMistake } from './http.ts'

const API = 'https://api.pushover.net'
/** -1 makes no sound; 1 also sounds in Pushover's quiet hours. 2 would repeat, as Jarvis does itself. */
const priorities = { info: -1, warn: 0, crit: 1 }
/** In characters. */
const MAX = { message: 1024, title: 250, url: 512 }
const KEY = /^[A-Za-z0-9]{30}$/

export const pushover: ChannelType = {
  kind: 'pushover',
  title: 'Pushover',
  hint: 'push messages on the phone, with a Pushover account',
  fields: [
    {
      name: 'user',
      label: 'User key',
      example: 'uQiRzpo4DXghDmr9QzzfQu27cmVRsG',
      isSecret: true,
      check: (key) =>
        KEY.test(key)
          ? undefined
          : 'A user key has 30 letters and digits. Copy it from your dashboard at pushover.net.',
    },
    {
      name: 'device',
      label: 'Only these devices',
      example: 'phone,tablet',
      isOptional: true,
      check: (names) =>
        /^[\w-]{1,25}( *, *[\w-]{1,25})*$/.test(names)
          ? undefined
          : 'A device name has up to 25 letters, digits, - and _. Separate several by commas.',
    },
    {
      name: 'server',
      label: 'Proxy in place of api.pushover.net',
      example: 'https://proxy.example.org',
      isOptional: true,
      check: serverMistake,
    },
  ],
  secret: {
    label: 'API token of the application',
    noun: 'token',
    check: (token) =>
      KEY.test(token.trim())
        ? undefined
        : 'An API token has 30 letters and digits. Create an application at pushover.net to get one.',
  },
  hostOf: ({ server }) => hostnameOf(server || API),
  send: ({ subject, text, severity, topic, url }, { settings, secret = '', post }) =>
    post({
      url: below(settings.server || API, '1/messages.json'),
      body: {
        token: secret.trim(),
        user: settings.user,
        device: settings.device?.replaceAll(' ', ''),
        title: cut(subject, MAX.title),
        // Pushover refuses an empty message.
        message: cut(text.trim() || subject, MAX.message),
        priority: priorities[topic === 'over' ? 'info' : severity],
        ...(url && url.length <= MAX.url && { url, url_title: 'Open in Jarvis' }),
      },
      failureIn,
    }),
}

const cut = (text: string, max: number): string => {
  const characters = [...text]
  return characters.length > max ? `${characters.slice(0, max - 1).join('')}…` : text
}

/** Final, because Pushover blocks an address that repeats refused requests. */
const failureIn = (status: number, answer: string): DeliveryError | undefined => {
  if (status === 429)
    return new DeliveryError('Pushover answered 429: the messages of this month are used up.', true)
  if (status === 200 && !/"status":\s*1\b/.test(answer))
    return new DeliveryError('Pushover answered 200, but did not accept the message.', true)
  return undefined
}
