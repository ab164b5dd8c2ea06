/** `/settings/names`: accepts and removes host names and reverse proxies. */

import * as z from 'zod'
import { singleValues } from '../../lib/base/config/schema.ts'
import { AppError } from '../../lib/base/errors.ts'
import { paths } from '../../lib/base/urls.ts'
import { type HostEntry, isSameHost } from '../../lib/safety/accounts/accepted-hosts.ts'
import { configuredHosts } from '../../lib/safety/certificates/certificates.ts'
import { type HostsPage, hostsJson, hostsPage, hostsText } from '../../views/account/hosts.ts'
import { toPart } from '../../views/account/parts.ts'
import type { AppContext } from '../context.ts'
import { record } from '../http/audit-log.ts'
import { bareName, createHostRule } from '../http/origin.ts'
import type { Ctx } from '../http/respond.ts'
import { pageTypes, route } from '../http/route.ts'

const DONE = {
  name: 'Jarvis now answers to that name.',
  proxy: 'Jarvis now trusts that proxy.',
  removed: 'The entry was removed.',
}

const modelOf = ({ auth, config, clock }: AppContext): HostsPage => ({
  now: clock.now(),
  timeZone: config.timeZone,
  accepted: auth.hosts.list(),
  seen: auth.hosts.seen(),
  configured: { name: configuredHosts(config.server), proxy: config.server.proxies },
})

const entry = () =>
  z.strictObject({ kind: z.enum(['name', 'proxy']), value: z.string().trim().max(300) })

const response = () =>
  z.strictObject({
    accepted: z.array(entry().extend({ tellsVisitors: z.boolean() })),
    configured: z.strictObject({ names: z.array(z.string()), proxies: z.array(z.string()) }),
  })

/** Strangers write the refused names, so no model may read them with its token. */
const modelFor = (c: Ctx, app: AppContext): HostsPage =>
  c.get('caller')?.session ? modelOf(app) : { ...modelOf(app), seen: [] }

export const hostsPart = (c: Ctx, app: AppContext) => hostsPage(modelFor(c, app))

export const showHosts = route(
  {
    method: 'get',
    path: paths.hosts(),
    scope: 'admin',
    duringSetup: true,
    summary: 'The host names that Jarvis answers to, and the proxies that it trusts.',
    response,
    types: pageTypes,
    movedTo: toPart('hosts'),
  },
  ({ c, send }, app) => {
    const model = modelFor(c, app)
    return send({
      text: () => hostsText(model),
      json: () => hostsJson(model),
    })
  },
)

const change = {
  method: 'post',
  scope: 'admin',
  person: 'Only a person changes how Jarvis is reached.',
  duringSetup: true,
  response,
} as const

const parseValue = ({ kind, value }: HostEntry): string => {
  const { data, error } =
    kind === 'name'
      ? singleValues.host.safeParse(bareName(value.replace(/^https?:\/\/|\/$/gi, '')))
      : singleValues.proxy.safeParse(value)
  if (!error) return data
  throw new AppError('invalid', `That ${kind} cannot be accepted: ${error.issues[0]!.message}.`, {
    next: `For example: ${kind === 'name' ? 'jarvis.example.com' : '192.168.1.20 or 172.18.0.0/16'}`,
  })
}

export const acceptHost = route(
  {
    ...change,
    path: paths.hosts(),
    summary: 'Accepts a host name or a reverse proxy, with effect at once.',
    body: () => entry().extend({ tellsVisitors: z.enum(['yes', 'no']).default('no') }),
  },
  ({ c, body, done }, app) => {
    const { kind } = body
    const value = parseValue(body)
    const tellsVisitors = kind === 'proxy' ? body.tellsVisitors : undefined
    record(c, app, `${kind}.accept`, 'done', { name: value, tellsVisitors })
    app.auth.hosts.accept({ kind, value, tellsVisitors: tellsVisitors === 'yes' })
    // The next regular look at the certificate may be a minute away.
    if (kind === 'name') void app.certificates.reachedAs(value, 'person')
    return done(paths.hosts(), { says: DONE[kind], json: () => hostsJson(modelOf(app)) })
  },
)

export const removeHost = route(
  {
    ...change,
    path: paths.hostRemoval(),
    summary: 'Removes an accepted host name or reverse proxy.',
    body: entry,
    outcomes: { 404: 'It is not accepted.', 409: 'This request uses that name.' },
  },
  ({ c, body, done }, app) => {
    const { hosts } = app.auth
    if (!hosts.list().some((one) => isSameHost(one, body)))
      throw new AppError('not-found', `That ${body.kind} is not among the accepted ones.`)
    const { host } = c.get('client')
    if (body.value === bareName(host) && !createHostRule(app.config.server)(host))
      throw new AppError(
        'conflict',
        'You are using that name, so removing it would lock you out.',
        {
          next: 'Open Jarvis by its IP address or another name, and remove it there.',
        },
      )
    record(c, app, `${body.kind}.remove`, 'done', { name: body.value })
    hosts.remove(body)
    return done(paths.hosts(), { says: DONE.removed, json: () => hostsJson(modelOf(app)) })
  },
)
