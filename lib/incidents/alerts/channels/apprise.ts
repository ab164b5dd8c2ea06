/**
 * Messages to the services of a configuration that is stored in Apprise API (github.com/caronc/apprise-api).
 * Apprise fits a message to the limits of each service.
 */
import { type ChannelType, DeliveryError, isRecovery, PartialDelivery } from '../types.ts'
import { below, hostnameOf, serverMistake } from './http.ts'

const types = { info: 'info', warn: 'warning', crit: 'failure' }

export const apprise: ChannelType = {
  kind: 'apprise',
  title: 'Apprise',
  hint: 'Matrix, Signal, Teams and more, through your Apprise API server',
  fields: [
    { name: 'server', label: 'Server', example: 'http://apprise.lan:8000', check: serverMistake },
    {
      // Who knows it can read the configuration, with the passwords of its services.
      name: 'key',
      label: 'Configuration key',
      example: 'home-3f9a1c',
      isSecret: true,
      check: (key) =>
        /^[\w-]{1,128}$/.test(key)
          ? undefined
          : 'A configuration key has letters, digits, - and _. Save the URLs of your services in Apprise, and enter their key here.',
    },
    {
      name: 'tag',
      label: 'Tags',
      example: 'admins. Empty: the services without a tag. all: every service',
      isOptional: true,
      check: (tags) =>
        /^[a-z0-9][\w :,|+&-]*$/i.test(tags)
          ? undefined
          : 'A tag has letters, digits, - and _. Separate several by commas.',
    },
    { name: 'user', label: 'User, if a proxy asks for one', example: 'jarvis', isOptional: true },
  ],
  secret: {
    label: 'Password of that user',
    noun: 'password',
    isOptional: true,
    isNeededWith: 'user',
  },
  hostOf: ({ server }) => hostnameOf(server),
  send({ subject, text, severity, topic, url, isClosed }, { settings, secret = '', post }) {
    const { server, key, tag, user } = settings
    const login = Buffer.from(`${user}:${secret}`).toString('base64')
    return post({
      url: below(server!, `notify/${key}`),
      headers: {
        accept: 'application/json',
        'x-apprise-log-level': 'info',
        ...(user && { authorization: `Basic ${login}` }),
      },
      body: {
        title: withoutMarkup(subject),
        // Apprise refuses an empty body.
        body: [withoutMarkup(text), url].filter(Boolean).join('\n\n') || withoutMarkup(subject),
        type: isRecovery({ topic, isClosed }) ? 'success' : types[severity],
        format: 'text',
        tag,
      },
      failureIn,
    })
  },
}

/**
 * Apprise escapes text for services that take HTML, but not for those that take Markdown. A blank breaks
 * links with a text of their own and mentions of everybody, and reads well in every service.
 */
const withoutMarkup = (text: string): string =>
  text.replace(/\](?=[(:])|<(?=\S)|@(?=(?:everyone|here|channel|all|room)\b)/g, '$& ')

/** The log in the answer is not shown: it may have passwords of services, which Jarvis cannot recognise. */
const failureIn = (status: number, answer: string): DeliveryError | undefined => {
  if (status === 204)
    return new DeliveryError('Apprise has no configuration with this key. Nothing was sent.', true)
  if (status !== 424) return undefined
  // The status is the same whether one service has failed or all. Only the log tells them apart.
  return /\["INFO",\s*"[^"]*",\s*"Sent /.test(answer)
    ? new PartialDelivery(
        'Apprise reached only some of its services. Its log names the others.',
        true,
      )
    : new DeliveryError(
        'Apprise reached no service. Check the tags, and the log of Apprise.',
        false,
      )
}
