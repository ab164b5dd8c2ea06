/** The real guard and login over a database in memory, with simple routes behind them. */

import { join } from 'node:path'
import { Hono } from 'hono'
import { streamSSE } from 'hono/streaming'
import type { ProviderSettings } from '../../lib/base/config/login.ts'
import { createBus, type News } from '../../lib/base/event-bus.ts'
import type { Events } from '../../lib/base/events/types.ts'
import { silentLog } from '../../lib/base/log.ts'
import { type Auth, createAuth } from '../../lib/safety/accounts/auth.ts'
import { createAuditLog } from '../../lib/safety/audit/audit-log.ts'
import type { Certificates } from '../../lib/safety/certificates/certificates.ts'
import { createAccount, showWelcome } from '../../routes/account/first-account.ts'
import { acceptInvitation, showInvitation } from '../../routes/account/invitation.ts'
import { keys } from '../../routes/account/keys.ts'
import { logIn, logOut, showLogin } from '../../routes/account/login.ts'
import * as settings from '../../routes/account/settings.ts'
import * as users from '../../routes/account/users.ts'
import type { App, AppContext, HttpEnv } from '../../routes/context.ts'
import { cookieName } from '../../routes/http/cookies.ts'
import { createFailures } from '../../routes/http/errors.ts'
import { answerForms } from '../../routes/http/forms/answers.ts'
import { type GuardOptions, guard } from '../../routes/http/guard.ts'
import { createRefusalLog } from '../../routes/http/refusals.ts'
import { bindRoutes, type Route, route } from '../../routes/http/route.ts'
import { alice, desk, firefox } from './cast.ts'
import { type FakeClock, fakeClock } from './clock.ts'
import { openTestDb } from './database.ts'
import { followMoved } from './moved.ts'
import { openVisitor } from './visitor.ts'

const root = join(import.meta.dirname ?? '.', '../..')

/** Cheap parameters, so that many logins take no minute; one test uses the real ones. */
export const CHEAP = { N: 2 ** 10, r: 8, p: 1 }

type AuthSettings = {
  file?: string
  clock?: FakeClock
  /** An OpenID Connect provider. */
  provider?: ProviderSettings | undefined
}

export const openAuth = async (options: AuthSettings = {}) => {
  const { file, clock = fakeClock(), provider } = options
  const db = await openTestDb(file)
  const news: News<Events>[] = []
  const bus = createBus<Events>((_, error) => {
    throw error
  })
  bus.onAny((event) => void news.push(event))
  const sessions = { idleHours: 12, absoluteDays: 30 }
  const auth: Auth = createAuth({ db, clock, bus, sessions, provider, cost: CHEAP })
  return { auth, db, clock, news, kinds: () => news.map((n) => n.kind) }
}

type SiteOptions = { more?: readonly Route[] } & Pick<AuthSettings, 'provider'>

const noCertificate = {
  current() {},
  reachedAs() {},
  isOwn: () => false,
  publicUrl: (url: string) => url,
} as unknown as Certificates

type Server = Partial<AppContext['config']['server']>

export const openAuthSite = async (
  server: Server = {},
  {
    more = [],
    certificates = noCertificate,
    provider,
    isContainer,
    ...options
  }: GuardOptions & SiteOptions & { certificates?: Certificates; isContainer?: boolean } = {},
) => {
  const jarvis = await openAuth({ provider })
  const auditLog = createAuditLog(jarvis)
  const lines: string[] = []
  const note =
    (level: string) =>
    (message: string, fields: object = {}) =>
      void lines.push(`${level} ${message} ${JSON.stringify(fields)}`)
  const log = { ...silentLog, warn: note('warn'), error: note('error'), info: note('info') }
  const config = {
    mode: 'real',
    isContainer,
    root,
    data: root,
    server: { host: '0.0.0.0', port: 4000, hosts: [], proxies: [], ...server },
    timeZone: 'UTC',
    wall: { night: 'off' },
    sessions: { idleHours: 12, absoluteDays: 30 },
  }
  const stop = { state: () => ({ pressed: false }) }
  const needs = {
    ...jarvis,
    config,
    auditLog,
    log,
    stop,
    certificates,
    refusals: createRefusalLog({ ...jarvis, auditLog, log }),
    machines: { networkCards: () => ({}) },
    address: () => 'http://127.0.0.1:4000',
    failure: () => undefined,
  } as unknown as AppContext
  const app = openToys(needs, { machine: 'butler', ...options }, more)
  return { ...jarvis, app, auditLog, lines, ...visitors(app, jarvis.auth) }
}

export type AuthSite = Awaited<ReturnType<typeof openAuthSite>>

const bytes = route(
  { method: 'post', path: '/action', scope: 'operate', summary: 'Counts the bytes of its body.' },
  async ({ c }) => c.json({ got: (await c.req.text()).length }),
)

const stream = route(
  {
    method: 'get',
    path: '/live',
    scope: 'view',
    wall: true,
    summary: 'A stream of a minute.',
    types: ['text/event-stream'],
  },
  ({ c }, { clock }) =>
    streamSSE(c, async (events) => {
      await events.writeSSE({ data: 'first' })
      await new Promise<void>((end) => clock.after(60_000, end))
      await events.writeSSE({ data: 'after a minute' })
    }),
)

type Access = Partial<Parameters<typeof route>[0]>

const page = (path: string, text: string, access: Access = {}) =>
  route({ method: 'get', path, scope: 'view', summary: text, ...access }, ({ c }) =>
    c.text(text.replace('CALLER', c.get('caller')?.name ?? ''), 200, { 'Cache-Control': 'public' }),
  )

/** The routes behind the real guard and the real login. */
const toys: readonly Route[] = [
  showLogin,
  logIn,
  logOut,
  showWelcome,
  createAccount,
  ...settings.tabs,
  settings.endOtherSessions,
  settings.endSession,
  settings.changePassword,
  settings.changeAppearance,
  ...keys,
  users.show,
  users.changeRole,
  users.remove,
  users.confirm,
  users.refuse,
  users.invite,
  users.withdraw,
  showInvitation,
  acceptInvitation,
  page('/', 'the overview'),
  page('/f/:panel', 'panel for CALLER', { wall: true }),
  page('/wall', 'the wall', { wall: true }),
  page('/healthz', 'ok', { scope: 'none', onHttp: true }),
  page('/static/:file', 'body {}', { scope: 'none', isFile: true }),
  route({ method: 'get', path: '/slow', scope: 'view', summary: 'Never answers.' }, () => {
    return new Promise<Response>(() => {})
  }),
  route({ method: 'post', path: '/slow', scope: 'view', summary: 'Never answers.' }, () => {
    return new Promise<Response>(() => {})
  }),
  route({ method: 'get', path: '/broken', scope: 'view', summary: 'Breaks.' }, () => {
    throw new Error('the inner works')
  }),
  bytes,
  stream,
]

const openToys = (needs: AppContext, options: GuardOptions, more: readonly Route[]): App => {
  const app: App = new Hono<HttpEnv>()
  const failures = createFailures(needs)
  app.use(answerForms(needs), guard(needs, options))
  bindRoutes(app, needs, [...toys, ...more])
  app.notFound(failures.missing)
  app.onError(failures.caught)
  return app
}

export type Ask = {
  method?: string
  form?: Record<string, string>
  json?: unknown
  body?: RequestInit['body']
  headers?: Record<string, string>
  from?: string
  local?: boolean
  /** The request crosses the network. Otherwise `from` is an address of the server itself. */
  isRemote?: boolean
  /** `http://jarvis.home:4000` and the like; decides scheme and, without a Host, the name. */
  at?: string
}

const HERE = 'http://127.0.0.1:4000'

/** Sends a request as a present browser does: HTML accepted, own Origin with a form. */
const visitors = (app: App, auth: Auth) => {
  const ask = async (path: string, how: Ask = {}): Promise<Response> => {
    const { form, json, from = desk, local, at = HERE } = how
    const headers: Record<string, string> = {
      'user-agent': firefox,
      accept: 'text/html',
      ...how.headers,
    }
    let body = how.body
    if (form) body = new URLSearchParams(form)
    if (json !== undefined) {
      body = JSON.stringify(json)
      headers['content-type'] = 'application/json'
    }
    const method = how.method ?? (body === undefined ? 'GET' : 'POST')
    if (method !== 'GET' && headers.origin === undefined) headers.origin = at
    for (const [name, value] of Object.entries(headers)) if (value === '') delete headers[name]
    const localAddress = how.isRemote ? '192.168.1.5' : from
    const socket = {
      remoteAddress: from,
      localAddress,
      localPort: 4000,
      encrypted: at.startsWith('https:'),
    }
    const incoming = { socket, headers: { host: new URL(at).host, ...headers } }
    const env = { incoming, ...(local && { local }) } as unknown as HttpEnv['Bindings']
    const init = { method, headers, ...(body !== undefined && { body }) }
    return followMoved(path, (to) => app.request(at + to, init, env))
  }
  const logIn = (password = alice.password, how: Ask = {}) =>
    ask('/login', { ...how, form: { password, ...how.form } })

  return {
    ask,
    logIn,
    /** A browser without JavaScript that has these cookies. */
    visit: (cookie: string) =>
      openVisitor(
        (url, { headers, body }) =>
          ask(url.slice(HERE.length), { headers: headers as Ask['headers'], body }),
        HERE,
        cookie,
      ),
    /** Alice has an account and has logged in; the answer is her cookie. */
    async aliceIsIn(how: Ask = {}) {
      if (!auth.accounts.find(alice.name)) await auth.accounts.create(alice)
      const https = how.at?.startsWith('https:') ?? false
      return cookieOf(await logIn(alice.password, how), cookieName('session', { https }))!
    },
  }
}

/** `name=value` of a cookie that was set, ready to be sent back. */
export const cookieOf = (response: Response, name: string): string | undefined =>
  response.headers
    .getSetCookie()
    .find((line) => line.startsWith(`${name}=`) && !line.startsWith(`${name}=;`))
    ?.split(';')[0]
