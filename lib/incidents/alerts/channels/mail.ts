/**
 * Mail by SMTP. STARTTLS or TLS is required, except on loopback: without it nodemailer sends the password
 * in clear text to a server that hides STARTTLS.
 */

import { minutes, seconds } from '../../../base/clock.ts'
import { parseMailAddress } from '../../../base/input/values.ts'
import {
  type AlertMessage,
  type ChannelSettings,
  type ChannelType,
  DeliveryError,
  PartialDelivery,
} from '../types.ts'

const HOST = /^([\w.-]+|\[[0-9a-fA-F:]+\])(:\d{1,5})?$/
const TLS_PORT = 465
const DEFAULT_PORT = 587

/** Every mail has its plain text too. */
export const mail: ChannelType = {
  kind: 'mail',
  title: 'Mail',
  hint: 'any SMTP server; Gmail needs an app password',
  isPrivate: true,
  takesLongMessages: true,
  fields: [
    {
      name: 'server',
      label: 'SMTP server',
      example: 'smtp.gmail.com:465',
      check: (server) =>
        HOST.test(server) ? undefined : 'The server is a name with an optional port.',
    },
    { name: 'user', label: 'User', example: 'anna@example.org', isOptional: true },
    {
      name: 'from',
      label: 'From',
      example: 'jarvis@example.org',
      check: (from) => (parseMailAddress(from) ? undefined : 'From must be a mail address.'),
    },
    {
      name: 'to',
      label: 'To',
      example: 'anna@example.org',
      maxLength: 500,
      isRecipient: true,
      check: (to) =>
        recipientsOf(to).every(parseMailAddress) && to
          ? undefined
          : 'To must be one or more mail addresses, separated by commas.',
    },
  ],
  secret: {
    label: 'Password, or the app password of Gmail',
    noun: 'password',
    isOptional: true,
    isNeededWith: 'user',
  },
  hostOf: (settings) => connectionOf(settings, undefined).host,
  async send(message, { settings, secret, mailHtml, findFallback }) {
    const { createTransport } = await import('nodemailer')
    const connection = connectionOf(settings, secret)
    const fallback = await findFallback?.(connection.host)
    const transport = createTransport(
      fallback ? { ...connection, host: fallback, servername: connection.host } : connection,
    )
    try {
      const { rejected } = await transport.sendMail({
        from: { name: 'Jarvis', address: parseMailAddress(settings.from!)! },
        // nodemailer refuses some names that the form has always accepted.
        to: recipientsOf(settings.to!).flatMap((one) => parseMailAddress(one) ?? []),
        subject: message.subject,
        text: textOf(message),
        html: message.html ?? mailHtml(message),
        ...threadOf(message, settings),
        headers: { 'auto-submitted': 'auto-generated' },
      })
      if (rejected.length > 0)
        throw new PartialDelivery(`${rejected.join(', ')} was refused by the server.`, true)
    } catch (cause) {
      throw cause instanceof DeliveryError ? cause : deliveryError(cause as SmtpError)
    } finally {
      transport.close()
    }
  },
}

/** Mail programs show mails that refer to the same id as one thread (RFC 5322, 3.6.4). */
const threadOf = ({ incident }: AlertMessage, { from }: ChannelSettings) =>
  incident === undefined ? {} : { references: `<incident-${incident}.${parseMailAddress(from!)}>` }

const textOf = ({ text, url, stopUrl }: AlertMessage): string =>
  [text, url, stopUrl && `Stop everything that Jarvis does: ${stopUrl}`]
    .filter(Boolean)
    .join('\n\n')

const recipientsOf = (to: string) =>
  to
    .split(',')
    .map((one) => parseMailAddress(one) ?? one.trim())
    .filter(Boolean)

/** Gmail shows app passwords in four groups, and refuses them with the blanks. */
const withoutBlanks = (host: string, password: string) =>
  host.endsWith('gmail.com') ? password.replace(/\s/g, '') : password

const connectionOf = ({ server = '', user }: ChannelSettings, secret: string | undefined) => {
  const [, host = '', port] = /^(.+?)(?::(\d+))?$/.exec(server) ?? []
  const isLocal = /^(127(\.\d+){3}|localhost|\[::1\])$/.test(host)
  const secure = Number(port) === TLS_PORT
  return {
    host: host.replace(/^\[|\]$/g, ''),
    port: Number(port ?? DEFAULT_PORT),
    secure,
    requireTLS: !isLocal,
    // Only on loopback, where plain text is accepted too: a relay may demand STARTTLS there, and its
    // certificate does not name loopback, so it cannot be verified.
    ...(isLocal && !secure && { opportunisticTLS: true, tls: { rejectUnauthorized: false } }),
    ...(user && secret ? { auth: { user, pass: withoutBlanks(host, secret) } } : {}),
    connectionTimeout: seconds(10),
    greetingTimeout: seconds(10),
    socketTimeout: seconds(30),
  }
}

type SmtpError = Error & { code?: string; responseCode?: number }

/** Gmail's limit of the day heals after a day. */
const DAY_LIMIT = /5\.4\.5|daily/i

const deliveryError = ({ message, code, responseCode = 0 }: SmtpError): DeliveryError => {
  if (DAY_LIMIT.test(message)) return new DeliveryError(message, false, minutes(6 * 60))
  const isFinal =
    code === 'EAUTH' ||
    code === 'ETLS' ||
    (code === 'EENVELOPE' && responseCode === 0) ||
    /certificate|wrong version number/i.test(message) ||
    responseCode >= 500
  return new DeliveryError(message, isFinal)
}
