/** `/settings/alerts`: channels, topics and quiet hours. Only a person with the password changes them. */

import * as z from 'zod'
import { AppError, messageOf } from '../../lib/base/errors.ts'
import { parseTimeOfDay } from '../../lib/base/input/values.ts'
import { paths } from '../../lib/base/urls.ts'
import type { Channel } from '../../lib/incidents/alerts/channel-store.ts'
import { channelTypes, firstTopics, typeOf } from '../../lib/incidents/alerts/channels/registry.ts'
import { NO_RECIPIENT } from '../../lib/incidents/alerts/channels/telegram.ts'
import { missingSecretOf } from '../../lib/incidents/alerts/missing-secrets.ts'
import { PUBLIC_CHANNEL } from '../../lib/incidents/alerts/public-channels.ts'
import {
  isSecretOf,
  secretFieldsOf,
  secretNameOf,
} from '../../lib/incidents/alerts/secret-fields.ts'
import { type AlertTopic, type ChannelSettings, topics } from '../../lib/incidents/alerts/types.ts'
import { qrCode } from '../../lib/safety/accounts/factors/qr-code.ts'
import type { ShownPairing } from '../../views/alerts/pairing.ts'
import { type AlertsPage, alertsJson, alertsPage } from '../../views/alerts/settings.ts'
import type { ShownSubscription } from '../../views/alerts/subscription.ts'
import { demandPassword } from '../account/demand-password.ts'
import { neverCompress } from '../compress.ts'
import type { AppContext } from '../context.ts'
import { record } from '../http/audit-log.ts'
import { maybe, noFields, text } from '../http/fields.ts'
import { baseForOtherDevices, baseOf } from '../http/public-url.ts'
import { callerIn, idFrom, isPerson } from '../http/request.ts'
import type { Ctx, JsonOf } from '../http/respond.ts'
import { type Done, pageTypes, route } from '../http/route.ts'
import * as schemas from './schemas.ts'
import { thisDevice } from './this-device.ts'

const doneMessages: Record<string, string> = {
  topics: 'The choice is saved.',
  added: 'The channel is added. Send a test message to see that it works.',
  saved: 'The channel is changed.',
  invited: 'Open the link in Telegram to finish the pairing.',
  unpaired: 'The pairing has ended.',
  removed: 'The channel is removed.',
  quiet: 'The quiet hours are changed.',
}
const SHOWN_ALERTS = 20

const lacksRecipient = ({ alerts }: AppContext, channel: Channel): boolean =>
  channel.kind === 'telegram' && !alerts.pairings.addRecipient(channel).settings.chat

/** Only the account that has asked for a link sees it. */
const readPairings = async (c: Ctx, app: AppContext): Promise<AlertsPage['pairings']> => {
  const pairings = new Map<number, ShownPairing>()
  for (const { id, kind } of app.alerts.channels()) {
    if (kind !== 'telegram') continue
    const { people, isShared = false } = app.alerts.pairings.of(id)
    const link = isPerson(c) ? app.bots.linkFor(id, callerIn(c).name) : undefined
    if (link) neverCompress(c)
    const invitation = link ? { link, qr: await qrCode(link) } : undefined
    pairings.set(id, { accounts: people.map(({ account }) => account), isShared, invitation })
  }
  return pairings
}

const readSubscriptions = async (c: Ctx, app: AppContext): Promise<AlertsPage['subscriptions']> => {
  const subscriptions = new Map<number, ShownSubscription>()
  for (const { id } of isPerson(c) ? app.alerts.channels() : []) {
    const found = app.alerts.subscriptionFor(id, callerIn(c).name)
    if (!found) continue
    neverCompress(c)
    subscriptions.set(id, { ...found, qr: await qrCode(found.link) })
  }
  return subscriptions
}

const modelOf = async (
  c: Ctx,
  app: AppContext,
  more: Partial<AlertsPage> = {},
): Promise<AlertsPage> => {
  const { alerts, secrets, clock, config } = app
  const pairings = await readPairings(c, app)
  const channels = alerts.channels().map((channel) => {
    const isUnfinished = lacksRecipient(app, channel) && !pairings.get(channel.id)?.invitation
    const error = isUnfinished ? NO_RECIPIENT : missingSecretOf(channel, secrets.has)
    return error
      ? { ...channel, error, failingSince: channel.failingSince ?? clock.now() }
      : channel
  })
  return {
    now: clock.now(),
    timeZone: config.timeZone,
    types: channelTypes,
    channels,
    withSecret: new Set(channels.filter((c) => secrets.has(secretNameOf(c))).map((c) => c.id)),
    quiet: alerts.quietHours(),
    latest: alerts.latest(SHOWN_ALERTS),
    device: await thisDevice(c, app),
    pairings,
    subscriptions: await readSubscriptions(c, app),
    warnings: new Map(
      channels.flatMap(({ id }) => (alerts.isPublic(id) ? [[id, PUBLIC_CHANNEL]] : [])),
    ),
    ...more,
  }
}

export const show = route(
  {
    method: 'get',
    path: paths.alerts(),
    scope: 'admin',
    summary: 'Where alerts go, quiet hours, and the last messages.',
    query: () =>
      z.object({ done: z.string().optional().meta({ description: 'What was just changed.' }) }),
    response: schemas.alerts,
    types: pageTypes,
  },
  async ({ c, query: { done = '' }, send }, app) => {
    const added =
      done === 'added' ? Math.max(...app.alerts.channels().map(({ id }) => id)) : undefined
    const model = await modelOf(c, app, { added })
    return send({
      html: () => alertsPage(model),
      text: () => JSON.stringify(alertsJson(model), null, 2),
      json: () => alertsJson(model),
    })
  },
)

const redirectBack = async (
  c: Ctx,
  app: AppContext,
  what: string,
  says = doneMessages[what],
): Promise<[string, Done<JsonOf<typeof schemas.alerts>>]> => {
  const model = await modelOf(c, app)
  const next = what === 'added' ? `${paths.alerts()}?done=added` : paths.alerts()
  return [next, { says, json: () => alertsJson(model) }]
}

/** Common options of the forms. */
const change = {
  method: 'post',
  scope: 'admin',
  person: 'Only a person decides where alerts go.',
  response: schemas.alerts,
  outcomes: { 401: 'The password is wrong.', 409: 'The name is taken.' },
} as const

/** The server cannot know its address in a container or behind a proxy, but the admin has just used it. */
const rememberAddress = (c: Ctx, app: AppContext) =>
  app.alerts.rememberAddress(baseForOtherDevices(c, app) ?? baseOf(c, app))

type Fields = { [name: string]: unknown }
const settingsIn = (kind: string, body: Fields) =>
  Object.fromEntries(
    (typeOf(kind)?.fields ?? [])
      .map(({ name }) => [name, String(body[name] ?? '').trim()])
      .filter(([, value]) => value !== ''),
  ) as ChannelSettings

/** Returns whether a link waits now. If Telegram does not answer, the button "Pair my account" tells why. */
const inviteIfUnreachable = async (
  app: AppContext,
  channel: Channel,
  account: string,
): Promise<boolean> =>
  lacksRecipient(app, channel) &&
  app.bots.invite(channel.id, account).then(
    () => true,
    () => false,
  )

const SECRETS = channelTypes.flatMap((type) => secretFieldsOf(type).map(({ name }) => name))

export const add = route(
  {
    ...change,
    path: paths.alerts(),
    summary: 'Adds a channel. Critical problems, failures and approvals are sent there at first.',
    secrets: SECRETS,
    body: () =>
      z.strictObject({ ...schemas.channelFields(), name: text(60).pipe(z.string().trim().min(1)) }),
  },
  async ({ c, caller, body, done }, app) => {
    await demandPassword(c, app, body.password)
    const { kind, name, secret } = body
    const settings = settingsIn(kind, body)
    const type = typeOf(kind)
    const ofSecret = type?.secret?.check?.(secret ?? '')
    const mistake = ofSecret ?? type?.whyPublic?.(settings)
    if (mistake)
      throw new AppError('invalid', mistake, ofSecret ? { details: { field: 'secret' } } : {})
    const channel = app.alerts.add({ kind, name, settings, topics: firstTopics(kind) }, caller.name)
    if (secret) app.secrets.set(secretNameOf(channel), secret, caller.name)
    rememberAddress(c, app)
    record(c, app, 'alert-channel.add', 'done', { name, kind, ...channel.settings })
    const isInvited = await inviteIfUnreachable(app, channel, caller.name)
    return done(...(await redirectBack(c, app, isInvited ? 'invited' : 'added')))
  },
)

const id = { id: 'The number of the channel.' }
const channelIn = ({ alerts }: AppContext, given: string | undefined) => {
  const channel = alerts.find(idFrom(given))
  if (channel) return channel
  throw new AppError('not-found', 'There is no such channel.')
}

export const save = route(
  {
    ...change,
    path: paths.alertChannel(':id'),
    summary: 'Changes a channel. The old recipients are told.',
    secrets: SECRETS,
    params: id,
    body: () => z.strictObject(schemas.channelFields()),
  },
  async ({ c, caller, params, body, done }, app) => {
    await demandPassword(c, app, body.password)
    const channel = channelIn(app, params.id)
    const settings = settingsIn(channel.kind, body)
    const checkSecret = typeOf(channel.kind)?.secret?.check
    const mistake =
      app.alerts.mistakeIn(channel, settings) ?? (body.secret && checkSecret?.(body.secret))
    if (mistake) throw new AppError('invalid', mistake)
    // The secret of a webhook is its address.
    const isMoved = body.secret || JSON.stringify(settings) !== JSON.stringify(channel.settings)
    if (isMoved) await tellOldPlace(app, channel.id, `${caller.name} has changed where alerts go`)
    // Another bot or server could speak in the name of those who are paired.
    if (body.secret || settings.server !== channel.settings.server) app.bots.unpair(channel.id)
    app.alerts.update(channel.id, { settings })
    if (body.secret) app.secrets.set(secretNameOf(channel), body.secret, caller.name)
    record(c, app, 'alert-channel.change', 'done', {
      name: channel.name,
      ...channelIn(app, params.id).settings,
    })
    const isInvited = await inviteIfUnreachable(app, { ...channel, settings }, caller.name)
    return done(...(await redirectBack(c, app, isInvited ? 'invited' : 'saved')))
  },
)

/** Which topics a channel gets: the boxes `critical-3`, `report-3` … that are checked. */
const chosenTopics = (fields: Fields, channel: number): AlertTopic[] =>
  topics.filter((topic) => fields[`${topic}-${channel}`] !== undefined)

export const chooseTopics = route(
  {
    ...change,
    path: paths.alertTopics(),
    summary: 'Chooses which messages each channel gets.',
    body: () =>
      z
        .object({ password: text(1024) })
        .catchall(maybe(10).meta({ description: 'A topic and a channel, such as `critical-3`.' })),
  },
  async ({ c, body, done }, app) => {
    await demandPassword(c, app, body.password)
    for (const { id, name } of app.alerts.channels()) {
      const chosen = chosenTopics(body, id)
      app.alerts.update(id, { topics: chosen })
      record(c, app, 'alert-channel.change', 'done', { name, topics: chosen.join(' ') })
    }
    return done(...(await redirectBack(c, app, 'topics')))
  },
)

/**
 * So that nobody else can silence Jarvis unseen. Best effort: the old address may be wrong, which is why it
 * is changed.
 */
const tellOldPlace = ({ alerts }: AppContext, channel: number, subject: string) =>
  alerts
    .sendTo(channel, {
      topic: 'login',
      severity: 'warn',
      subject,
      text: 'If that was nobody you know, look at Settings, Alerts.',
    })
    .catch(() => undefined)

export const test = route(
  {
    ...change,
    path: paths.alertTest(':id'),
    summary: 'Sends a test message and answers what the channel said.',
    params: id,
    body: noFields,
    outcomes: { 502: 'It was not delivered, and why.' },
  },
  async ({ c, params, done }, app) => {
    rememberAddress(c, app)
    const took = await app.alerts.test(channelIn(app, params.id).id)
    const says = `The test message was delivered in ${(Math.ceil(took / 100) / 10).toFixed(1)} s.`
    return done(...(await redirectBack(c, app, 'test', says)))
  },
)

export const pair = route(
  {
    ...change,
    path: paths.alertPairing(':id'),
    summary: 'Makes the link that pairs your account with the bot of a Telegram channel.',
    params: id,
    body: () => z.strictObject({ password: text(1024) }),
  },
  async ({ c, caller, params, body, done }, app) => {
    await demandPassword(c, app, body.password)
    const { id, kind, name } = channelIn(app, params.id)
    if (kind !== 'telegram') throw new AppError('invalid', 'Only a Telegram channel can be paired.')
    await app.bots.invite(id, caller.name).catch((error: unknown) => {
      throw new AppError('invalid', `The bot cannot be paired: ${messageOf(error)}`)
    })
    rememberAddress(c, app)
    record(c, app, 'alert-channel.invite', 'done', { name })
    return done(...(await redirectBack(c, app, 'invited')))
  },
)

export const unpair = route(
  {
    ...change,
    path: paths.alertUnpairing(':id'),
    summary: 'Ends the pairing of an account with the bot of a Telegram channel.',
    params: id,
    body: () => z.strictObject({ account: text(40), password: text(1024) }),
  },
  async ({ c, caller, params, body: { account, password }, done }, app) => {
    await demandPassword(c, app, password)
    const { id, name } = channelIn(app, params.id)
    if (!app.alerts.pairings.of(id).people.some((one) => one.account === account))
      throw new AppError('invalid', 'This account is not paired.')
    await tellOldPlace(app, id, `${caller.name} has ended the pairing of ${account}`)
    app.bots.unpair(id, account)
    record(c, app, 'alert-channel.unpair', 'done', { name, account })
    return done(...(await redirectBack(c, app, 'unpaired')))
  },
)

export const remove = route(
  {
    ...change,
    path: paths.alertRemoval(':id'),
    summary: 'Removes a channel. Its recipients are told; what waits for it is not sent.',
    params: id,
    // The button is in the form that changes the channel, whose other fields come along.
    body: () => z.object({ password: text(1024) }),
  },
  async ({ c, caller, params, body, done }, app) => {
    await demandPassword(c, app, body.password)
    const channel = channelIn(app, params.id)
    await tellOldPlace(app, channel.id, `${caller.name} sends no more alerts here`)
    app.bots.unpair(channel.id)
    app.alerts.remove(channel.id)
    for (const { name, stored } of app.secrets.list())
      if (stored && isSecretOf(channel, name)) app.secrets.remove(name)
    record(c, app, 'alert-channel.remove', 'done', { name: channel.name })
    return done(...(await redirectBack(c, app, 'removed')))
  },
)

export const quiet = route(
  {
    ...change,
    path: paths.alertQuiet(),
    summary: 'Sets the hours in which only critical messages are sent.',
    body: () => z.strictObject({ from: maybe(10), until: maybe(10) }),
  },
  async ({ c, body, done }, app) => {
    const [from, until] = [body.from, body.until].map((time) => time && parseTimeOfDay(time))
    if ((body.from || body.until) && (typeof from !== 'number' || typeof until !== 'number'))
      throw new AppError('invalid', 'Write both times like 22:00, or leave both empty.')
    app.alerts.setQuietHours(
      typeof from === 'number' && typeof until === 'number' ? { from, until } : undefined,
    )
    record(c, app, 'alert-quiet-hours.change', 'done', { from: body.from, until: body.until })
    return done(...(await redirectBack(c, app, 'quiet')))
  },
)

export const alertsPart = async (c: Ctx, app: AppContext) => alertsPage(await modelOf(c, app))
