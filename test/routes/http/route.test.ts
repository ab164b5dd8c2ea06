/** Declared routes: the declaration decides about access, for every caller and spelling of the path. */

import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import * as z from 'zod'
import { minutes } from '../../../lib/base/clock.ts'
import { AppError } from '../../../lib/base/errors.ts'
import { silentLog } from '../../../lib/base/log.ts'
import { maybeWhole, text } from '../../../routes/http/fields.ts'
import { createRefusalLog } from '../../../routes/http/refusals.ts'
import { type Route, route } from '../../../routes/http/route.ts'
import { failure } from '../../../routes/http/schemas.ts'
import { allRoutes } from '../../../routes/index.ts'
import { type Ask, type AuthSite, openAuthSite } from '../../support/auth-site.ts'
import { openSite, type Site } from '../../support/site.ts'

const routes = await allRoutes()

const attacks = suite<{ site: Site }>('spellings of paths')
attacks.before(async (t) => {
  t.site = await openSite()
})
attacks.after((t) => t.site.close())

const encoded = (text: string) => `%${text.charCodeAt(0).toString(16)}${text.slice(1)}`

/** The same path as proxies, old servers and attackers write it. */
const spellings = (path: string): string[] => {
  const parts = path.slice(1).split('/')
  return [
    path,
    `/${path}`,
    `${path}/`,
    `${path}//`,
    `${path}.txt`,
    `${path}.json`,
    `${path};a=b`,
    `${path}%00`,
    `${path}%2f`,
    `/%2f${path.slice(1)}`,
    `/.${path}`,
    `/%2e${path}`,
    `/x/..${path}`,
    `/x/%2e%2e${path}`,
    `/static/..${path}`,
    `/static/%2e%2e${path}`,
    `/static/..%2f${path.slice(1)}`,
    `/login/..%2f${path.slice(1)}`,
    `/${parts.join('%2f')}`,
    `/${parts.join('//')}`,
    `/${parts.map((part) => (part ? encoded(part) : part)).join('/')}`,
    path.toUpperCase(),
  ]
}

const methods = [
  { method: 'GET' },
  { method: 'HEAD' },
  { method: 'OPTIONS' },
  { method: 'POST' },
  { method: 'PUT' },
  { method: 'DELETE' },
  { method: 'GET', headers: { 'x-http-method-override': 'POST' } },
  { method: 'POST', headers: { 'x-http-method-override': 'GET' } },
]
const json = { accept: 'application/json' }

// Each spelling of each route is asked with the route's method and with another, taken in turn.
attacks('no spelling and no method gives access without a login', async ({ site }) => {
  const isShut = async (spelled: string, { method, headers }) => {
    const r = await site.ask(spelled, { as: null, method, headers: { ...json, ...headers } })
    // `/static/..%2fsettings` asks for a file of that name: open to everybody, but missing.
    const isNoFile = r.status === 404 && spelled.startsWith('/static/')
    assert.ok(r.status === 401 || isNoFile, `${method} ${spelled}: ${r.status}`)
  }
  for (const [turn, { path, method }] of routes.filter((r) => r.scope !== 'none').entries()) {
    const all = spellings(path.replace(/:\w+/g, '1'))
    for (const spelled of all) await isShut(spelled, { method: [method].flat()[0].toUpperCase() })
    for (const [i, spelled] of all.entries())
      await isShut(spelled, methods[(turn + i) % methods.length])
  }
})

attacks('no spelling and no method gives a token more than its scope', async ({ site }) => {
  const scopes = ['view', 'operate'] as const
  for (const scope of scopes)
    for (const { path } of routes.filter((r) => isAbove(r, scope)))
      for (const spelled of spellings(path.replace(/:\w+/g, '1'))) {
        const r = await site.ask(spelled, { as: scope, headers: json })
        const isShut = r.status === 403 || r.status === 404
        assert.ok(isShut || isOpenTo(site, spelled, scope), `${scope} ${spelled}: ${r.status}`)
      }
})

const rank = { none: 0, view: 1, operate: 2, admin: 3 }
/** True if every method of the path needs a higher scope. */
const isAbove = ({ path }: Route, scope: 'view' | 'operate') =>
  routes.filter((r) => r.path === path).every((r) => rank[r.scope] > rank[scope])

/** True if another route with a sufficient scope answers the path: `/storage/1` for instance. */
const isOpenTo = (site: Site, spelled: string, scope: 'view' | 'operate') => {
  const [matched] = site.app.router.match('GET', new URL(spelled, 'http://here').pathname)
  const paths = matched.map(([[, { path }]]) => path)
  return routes.some((r) => paths.includes(r.path) && rank[r.scope] <= rank[scope])
}

attacks('upgrades and streams are guarded by the same declarations', async ({ site }) => {
  const upgrade = { ...json, upgrade: 'websocket', connection: 'upgrade' }
  const stream = { accept: 'text/event-stream' }
  for (const path of ['/ws/terminal/1', '/%77s/terminal/1', '/terminals/1/live'])
    for (const headers of [upgrade, stream]) {
      assert.is((await site.ask(path, { as: null, headers })).status, 401, path)
      assert.is((await site.ask(path, { as: 'operate', headers })).status, 403, path)
    }
  assert.is((await site.ask('/ws/terminal/1', { as: 'admin', headers: upgrade })).status, 403)
})

attacks.run()

const name = () =>
  z.strictObject({ name: text(5), count: maybeWhole(1, 9), next: text(99).optional() })
const form = route(
  { method: 'post', path: '/form', scope: 'operate', summary: 'A form.', body: name },
  ({ c, body }) => c.json(body),
)
const inPlace = route(
  {
    method: 'post',
    path: '/in-place',
    scope: 'operate',
    summary: 'A form that comes back.',
    body: name,
    again: ({ c, error, typed }) => c.html(`<p>${typed.name}</p><p>${error.message}</p>`, 422),
  },
  ({ c, body }) => c.json(body),
)
const people = route(
  { method: 'post', path: '/people', scope: 'operate', person: true, summary: 'For people.' },
  ({ c, caller }) => c.text(caller.name),
)
const byName = (path: string, scope: 'view' | 'admin') =>
  route({ method: 'get', path, scope, summary: path }, ({ c }) => c.text(path))

// @ts-expect-error The scope is missing.
const _open: Parameters<typeof route>[0] = { method: 'get', path: '/open', summary: 'Open.' }

const moved = route(
  {
    method: 'get',
    path: '/old/:name',
    scope: 'view',
    summary: 'A page that has moved.',
    params: { name: 'Any name.' },
    response: () => z.strictObject({ isKept: z.boolean() }),
    movedTo: ({ node }, { name }) => `/new/${name}?node=${node}`,
  },
  ({ send }) => send({ text: () => 'kept', json: () => ({ isKept: true }) }),
)

const declared = suite<AuthSite>('declared routes')
declared.before.each(async (t) => {
  const more = [
    form,
    inPlace,
    people,
    moved,
    byName('/first/secret', 'admin'),
    byName('/first/:name', 'view'),
    byName('/second/:name', 'view'),
    byName('/second/secret', 'admin'),
  ]
  Object.assign(t, await openAuthSite({}, { more }))
})
declared.after.each((t) => t.db.close())

const tokenOf = (t: AuthSite, scope: 'view' | 'operate' | 'admin') => ({
  authorization: `Bearer ${t.auth.tokens.create({ name: scope, scope, by: 'alice' }).secret}`,
  accept: 'application/json',
})

declared('if two routes match, the one that answers decides about access', async (t) => {
  const headers = tokenOf(t, 'view')
  assert.is((await t.ask('/first/secret', { headers })).status, 403)
  assert.is(await (await t.ask('/first/other', { headers })).text(), '/first/:name')
  assert.is(await (await t.ask('/second/secret', { headers })).text(), '/second/:name')
})

declared('a page that has moved redirects browsers, and keeps its text and JSON', async (t) => {
  const headers = tokenOf(t, 'view')
  const browser = { headers: { ...headers, accept: 'text/html' } }
  const answer = await t.app.request('http://127.0.0.1:4000/old/a?node=pve', browser)
  assert.equal([answer.status, answer.headers.get('location')], [302, '/new/a?node=pve'])
  assert.is(await (await t.ask('/old/a?as=text', browser)).text(), 'kept\n')
  assert.equal(await (await t.ask('/old/a', { headers })).json(), { isKept: true })
})

declared('a wrong field is reported in the same way for forms and JSON', async (t) => {
  const headers = tokenOf(t, 'operate')
  const multipart = new FormData()
  multipart.append('name', 'too long')
  const cases: [Ask, Record<string, string>][] = [
    [{ form: { name: 'too long' } }, { name: 'expected at most 5 characters' }],
    [{ json: { name: 'too long' } }, { name: 'expected at most 5 characters' }],
    [{ body: multipart }, { name: 'expected at most 5 characters' }],
    [{ form: { name: 'a', nmae: 'b' } }, { nmae: 'there is no such field' }],
    [{ json: { name: 'a', nmae: 'b' } }, { nmae: 'there is no such field' }],
    [{ body: new URLSearchParams('name=a&name=b') }, { name: 'expected once' }],
    [{ form: { name: 'a', count: '10' } }, { count: 'expected 1 to 9' }],
    [{ form: {} }, { name: 'missing' }],
  ]
  for (const [how, details] of cases) {
    const answer = await t.ask('/form', { ...how, headers })
    const told = JSON.stringify(details)
    assert.is(answer.status, 422, told)
    assert.equal(failure().parse(await answer.json()).error.details, details)
  }
})

declared('a form with 150,000 fields gets a short answer', async (t) => {
  const body = Array.from({ length: 150_000 }, (_, n) => n.toString(36)).join('&')
  const answer = await t.ask('/form', { body, headers: tokenOf(t, 'operate') })
  assert.is(answer.status, 422)
  assert.ok((await answer.text()).length < 2000)
})

declared('forms and JSON give the handler the same values', async (t) => {
  const headers = tokenOf(t, 'operate')
  for (const how of [{ form: { name: '12', count: '3' } }, { json: { name: 12, count: 3 } }]) {
    const answer = await t.ask('/form', { ...how, headers })
    assert.equal(await answer.json(), { name: '12', count: 3 })
  }
  const curl = { ...headers, 'content-type': 'application/x-www-form-urlencoded' }
  const answer = await t.ask('/form', { body: '{"name":"a"}', headers: curl })
  assert.equal(await answer.json(), { name: 'a' })
})

declared('a browser gets the error on a page, or in the form itself', async (t) => {
  const headers = { cookie: await t.aliceIsIn() }
  const page = await t.ask('/form', { form: { name: 'too long' }, headers })
  assert.is(page.status, 422)
  assert.match(
    await page.text(),
    'The entry “<span data-field>name</span>” is not valid. Expected at most 5 characters.',
  )
  const again = await t.ask('/in-place', { form: { name: 'too long' }, headers })
  assert.is(again.status, 422)
  assert.is(await again.text(), '<p>too long</p><p>name: expected at most 5 characters.</p>')
})

declared('refused requests are logged once a minute, with their number', async (t) => {
  const headers = tokenOf(t, 'operate')
  const tries = () =>
    t.auditLog
      .list({ limit: 100 })
      .filter((row) => row.what === 'request.refused')
      .map((row) => [row.who, row.args?.request, row.args?.attempts])
      .reverse()
  for (let i = 0; i < 5; i++)
    assert.is((await t.ask('/people', { method: 'POST', headers })).status, 403)
  assert.equal(tries(), [['operate', 'POST /people', 1]])
  assert.is((await t.ask('/first/secret', { headers })).status, 403)
  await t.clock.advance(minutes(1))
  assert.equal(tries().slice(1), [['operate', 'GET /first/secret', 5]])
  await t.clock.advance(minutes(5))
  assert.is(tries().length, 2)
  assert.is(t.clock.waiting(), 0)
})

declared('refusals that were only counted are written when the server stops', async (t) => {
  const log = createRefusalLog({ auditLog: t.auditLog, clock: t.clock, log: silentLog })
  const caller = { kind: 'machine', name: 'a script', scope: 'view', from: '' } as const
  const error = new AppError('forbidden', 'This needs more.')
  for (let i = 0; i < 4; i++) log.add({ caller, method: 'POST', route: { path: '/stop' }, error })
  log.close()
  const rows = t.auditLog.list({ limit: 10 }).filter((row) => row.who === 'a script')
  assert.equal(
    rows.map((row) => row.args?.attempts),
    [3, 1],
  )
  assert.is(t.clock.waiting(), 0)
})

declared.run()
