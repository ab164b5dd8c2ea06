/** The live stream: real sockets, the real guard, a snapshot that a test changes. */

import { createServer, type Server } from 'node:http'
import { createServer as createHttpsServer, get } from 'node:https'
import { createAdaptorServer } from '@hono/node-server'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createCertificates } from '../../../lab/proxmox/certificates.ts'
import type { GuestState } from '../../../lib/cluster/state/types.ts'
import { hudBlocks } from '../../../views/cluster/hud.ts'
import { type Reader, reader } from '../../lib/base/live/live-server.ts'
import { serveTestJarvis } from '../../support/served-jarvis.ts'
import { openSite, type Site } from '../../support/site.ts'
import { hostileNames, staleEvening } from '../../support/snapshots.ts'
import { until } from '../../support/until.ts'

type Scene = { site: Site; port: number; server: Server; token: string }
const live = suite<Scene>('GET /live')

live.before.each(async (t) => {
  t.site = await openSite()
  t.server = createAdaptorServer({ fetch: t.site.app.fetch as never, createServer }) as Server
  await new Promise<void>((done) => t.server.listen(0, '127.0.0.1', done))
  t.port = (t.server.address() as { port: number }).port
  t.token = tokenOf(t.site)
})
live.after.each(async (t) => {
  await t.site.live.close()
  await t.site.close()
  await new Promise((done) => {
    t.server.close(done)
    t.server.closeAllConnections()
  })
})

const tokenOf = ({ needs }: Site, name = 'a reader') =>
  needs.auth.tokens.create({ name, scope: 'view', by: 'the test' }).secret

const read = (t: Scene, query: string, headers: Record<string, string> = {}): Promise<Reader> =>
  reader(t.port, `/live${query}`, {
    authorization: `Bearer ${t.token}`,
    accept: 'text/event-stream',
    ...headers,
  })

const change = async ({ site }: Scene, vmid: number, what: Partial<GuestState>) => {
  const { snapshot } = site.world
  const guests = snapshot.guests.map((g) => (g.vmid === vmid ? { ...g, ...what } : g))
  site.world.snapshot = { ...snapshot, guests }
  await polled(site)
}
const polled = async (site: Site) => {
  site.bus.emit('cluster.polled', { version: 1 })
  await site.clock.advance(100)
}
const events = (text: string) => text.split('\n\n').filter((e) => /^(data|id|event):/m.test(e))

live('each panel is sent whole first, then only the cells that changed', async (t) => {
  const stream = await read(t, '?panels=guests,nodes')
  await stream.sees('event: beat')
  assert.match(stream.text(), '<hx-partial hx-target="#panel-guests" hx-swap="outerMorph">')
  assert.match(stream.text(), 'id="panel-nodes"')
  const before = stream.text().length
  await change(t, 302, { cpu: 0.77 })
  await stream.sees('guest-302 .cpu')
  const news = stream.text().slice(before)
  assert.is(events(news).length, 1)
  assert.not.match(news, 'guest-303')
  stream.leave()
})

live(
  'refetches of the guests share a page until the next poll, but not across scopes',
  async (t) => {
    const refetch = async (as: 'view' | 'admin', isRefetch = 1) => {
      const headers = { accept: 'text/html', 'x-refetch': String(isRefetch) }
      return (await t.site.ask('/guests', { as, headers })).text()
    }
    assert.match(await refetch('admin'), 'name="vmid"')
    assert.not.match(await refetch('view'), 'name="vmid"')
    const { snapshot } = t.site.world
    const guests = snapshot.guests.map((guest) => ({ ...guest, name: 'renamed' }))
    t.site.world.snapshot = { ...snapshot, guests }
    assert.not.match(await refetch('view'), 'renamed')
    assert.match(await refetch('view', 0), 'renamed')
    await polled(t.site)
    assert.match(await refetch('view'), 'renamed')
  },
)

live('the stream of a page begins with the changes since the page was rendered', async (t) => {
  const page = await (await t.site.ask('/', { headers: { accept: 'text/html' } })).text()
  const query = `?panels=hud-guests&${/hx-sse:connect="[^"]+(since=[^"&]+)/.exec(page)![1]}`
  const same = await read(t, query)
  await same.sees('event: beat')
  assert.not.match(same.text(), 'hx-partial')
  same.leave()
  await until(() => t.site.live.counts().viewers === 0)
  await change(t, 302, { cpu: 0.77 })
  const later = await read(t, query)
  await later.sees('event: beat')
  assert.match(later.text(), 'hx-target="#guest-302"')
  assert.not.match(later.text(), 'hx-target="#panel-guests"')
  later.leave()
  const sorted = await t.site.ask('/nodes?sort=cpu', { headers: { accept: 'text/html' } })
  assert.not.match(await sorted.text(), 'since=')
})

live('no panel of the HUD is sent again right after the page was rendered', async (t) => {
  const { secret } = t.site.needs.auth.tokens.create({
    name: 'HUD',
    scope: 'operate',
    by: 'the test',
  })
  const page = await (await t.site.ask('/', { headers: { accept: 'text/html' } })).text()
  const since = /hx-sse:connect="[^"]+(since=[^"&]+)/.exec(page)![1]
  const stream = await read(t, `?panels=${hudBlocks.join()}&${since}`, {
    authorization: `Bearer ${secret}`,
  })
  await stream.sees('event: beat')
  assert.equal(stream.text().match(/hx-target="[^"]+"/g), null)
  stream.leave()
})

live('a guest that appears or goes causes an update of the whole panel', async (t) => {
  const stream = await read(t, '?panels=guests')
  await stream.sees('event: beat')
  const before = stream.text().length
  const { snapshot } = t.site.world
  t.site.world.snapshot = { ...snapshot, guests: snapshot.guests.slice(1) }
  await polled(t.site)
  await until(() => stream.text().length > before)
  assert.match(stream.text().slice(before), 'hx-target="#panel-guests"')
  stream.leave()
})

/** A poll without changes and without a running task, whose seconds would be shown. */
const readAgain = ({ world, clock }: Site) => {
  const { snapshot } = world
  const parts = Object.entries(snapshot.parts).map(([name, p]) => [name, { ...p, at: clock.now() }])
  const tasks = snapshot.tasks.filter((task) => task.outcome !== 'running')
  world.snapshot = { ...snapshot, tasks, parts: Object.fromEntries(parts) as typeof snapshot.parts }
}

live('without visible changes only the heartbeat is sent', async (t) => {
  readAgain(t.site)
  const stream = await read(t, '')
  await stream.sees('event: beat')
  const before = stream.text().length
  for (let second = 1; second <= 14; second++) {
    readAgain(t.site)
    t.site.bus.emit('cluster.polled', { version: 1 })
    await t.site.clock.advance(second === 1 ? 100 : 1000)
  }
  assert.is(stream.text().slice(before), '')
  await t.site.clock.advance(2000)
  await until(() => stream.text().length > before)
  const [beat] = events(stream.text().slice(before))
  assert.match(beat ?? '', /^event: beat\ndata: \{"now":/)
  stream.leave()
})

live('a change below the displayed precision sends nothing', async (t) => {
  readAgain(t.site)
  const stream = await read(t, '')
  await stream.sees('event: beat')
  const before = stream.text().length
  const { snapshot } = t.site.world
  const nudged = <T extends { cpu?: number | undefined }>(row: T): T =>
    row.cpu === undefined ? row : { ...row, cpu: row.cpu + 0.0005 }
  const [guests, nodes] = [snapshot.guests.map(nudged), snapshot.nodes.map(nudged)]
  t.site.world.snapshot = { ...snapshot, guests, nodes }
  await polled(t.site)
  await t.site.clock.advance(1000)
  assert.is(stream.text().slice(before), '')
  stream.leave()
})

live('a panel that becomes stale says so, though no row changed', async (t) => {
  const stream = await read(t, '?panels=guests')
  await stream.sees('event: beat')
  t.site.world.snapshot = staleEvening()
  await polled(t.site)
  await stream.sees('data-state="stale"')
  stream.leave()
})

live('hostile names cannot add events to the stream', async (t) => {
  t.site.world.snapshot = hostileNames()
  const stream = await read(t, '?panels=guests,nodes,storage,tasks')
  await stream.sees('event: beat')
  const names = stream.text().match(/^(event|id|retry): ?.*/gm) ?? []
  assert.equal(
    names.map((line) => line.replace(/ .*/, '')),
    ['retry:', 'id:', 'event:'],
  )
  assert.is(events(stream.text()).length, 2)
  assert.not.match(stream.text(), '<script')
  stream.leave()
})

live('as JSON each message is an object; as text each change is a line', async (t) => {
  const json = await read(t, '?panels=guests&as=json')
  await json.sees('event: beat')
  const text = await read(t, '?panels=guests', { 'user-agent': 'curl/8.5.0', accept: '*/*' })
  await text.sees('303')
  assert.match(String(text.response.headers['content-type']), /^text\/plain/)
  assert.not.match(text.text(), 'data:')
  await change(t, 303, { cpu: 0.77 })
  await text.sees('guests  303')
  await json.sees('"key":"guest-303"')
  const last = events(json.text())
    .at(-1)!
    .match(/^data: (.*)$/m)![1]!
  const { panel, rows } = JSON.parse(last) as { panel: string; rows: { vmid: number }[] }
  assert.is(panel, 'guests')
  assert.equal(
    rows.map((r) => r.vmid),
    [303],
  )
  json.leave()
  text.leave()
})

live(
  'an unknown panel gets the list of panels, an unknown format that of formats',
  async ({ site }) => {
    const panel = await site.ask('/live?panels=guests,gusets')
    assert.is(panel.status, 404)
    assert.match(await panel.text(), /gusets.*[\s\S]*nodes/)
    const form = await site.ask('/live?as=xml')
    assert.is(form.status, 422)
    assert.match(await form.text(), /html, wall, json, text/)
  },
)

live('a stream has the security headers', async (t) => {
  const stream = await read(t, '?panels=guests')
  const { headers } = stream.response
  assert.is(headers['x-content-type-options'], 'nosniff')
  assert.is(headers['cache-control'], 'no-store, no-transform')
  assert.ok(headers['x-request-id'])
  stream.leave()
})

live('revoking a token ends its stream with a reason; afterwards it is 401', async (t) => {
  const stream = await read(t, '?panels=guests')
  const other = await read({ ...t, token: tokenOf(t.site, 'another') }, '?panels=guests')
  await stream.sees('event: beat')
  t.site.needs.auth.tokens.revoke('a reader', 'alice')
  await stream.sees('event: logout')
  await stream.ended
  assert.ok(stream.response.complete)
  const again = await read(t, '?panels=guests')
  assert.is(again.response.statusCode, 401)
  await change(t, 302, { cpu: 0.77 })
  await other.sees('guest-302')
  other.leave()
})

live('a removed account and a lesser role end its streams at once', async (t) => {
  const { auth } = t.site.needs
  const by = { by: 'alice', byKind: 'command line' } as const
  await auth.accounts.create({ name: 'alice', password: 'slow lanterns over Kyoto 7' })
  const bob = await auth.accounts.create({ name: 'bob', password: 'slow lanterns over Kyoto 7' })
  const follow = async () => {
    const { secret } = auth.sessions.open({ accountId: bob.id, address: '', browser: '' })
    const headers = { accept: 'text/event-stream', cookie: `jv_session=${secret}` }
    const stream = await reader(t.port, '/live?panels=guests', headers)
    await stream.sees('event: beat')
    return stream
  }
  const asAdmin = await follow()
  auth.people.setRole(bob, 'view', by)
  await asAdmin.sees('event: logout')
  const asViewer = await follow()
  auth.people.remove(auth.accounts.find('bob')!, by)
  await asViewer.sees('event: logout')
  await asViewer.ended
})

live('a token ends its stream at the moment at which it expires', async (t) => {
  const { needs, clock } = t.site
  const expiresAt = clock.now() + 2000
  const { secret } = needs.auth.tokens.create({ name: 'brief', scope: 'view', by: 'a', expiresAt })
  const headers = { accept: 'text/event-stream', authorization: `Bearer ${secret}` }
  const stream = await reader(t.port, '/live?panels=guests', headers)
  await stream.sees('event: beat')
  await clock.advance(2000)
  await stream.sees('event: logout')
  await stream.ended
  assert.is((await reader(t.port, '/live?panels=guests', headers)).response.statusCode, 401)
})

live('a session that was ended elsewhere ends its stream within 30 s', async (t) => {
  const { auth } = t.site.needs
  await auth.accounts.create({ name: 'alice', password: 'slow lanterns over Kyoto 7' })
  const account = auth.accounts.find('alice')!
  const who = { accountId: account.id, address: '127.0.0.1', browser: 'Firefox' }
  const { id, secret } = auth.sessions.open(who)
  const headers = { accept: 'text/event-stream', cookie: `jv_session=${secret}` }
  const stream = await reader(t.port, '/live?panels=guests', headers)
  await stream.sees('event: beat')
  auth.sessions.end(id)
  await t.site.clock.advance(30_000)
  await stream.sees('event: logout')
  await stream.ended
  const again = await reader(t.port, '/live?panels=guests', headers)
  assert.is(again.response.statusCode, 401)
  assert.not.ok(again.response.headers.location)
})

live('pages hear once that something has changed, and nothing of an idle poll', async (t) => {
  const stream = await read(t, '?panels=sentence')
  await stream.sees('event: beat')
  await polled(t.site)
  await t.site.clock.advance(1000)
  for (const incident of [1, 2])
    t.site.bus.emit('incident.changed', { incident, target: 'guest/303', text: '' })
  await t.site.clock.advance(1000)
  t.site.bus.emit('node.lost', { node: 'agent1' })
  await stream.sees('agent1 is offline.')
  assert.equal(stream.text().match(/^event: changed$/gm), ['event: changed'])
  stream.leave()
})

live('a wall key may read the panels', async (t) => {
  const { secret } = t.site.needs.auth.wallKeys.create({ name: 'hall', scope: 'view', by: 'alice' })
  const headers = { accept: 'text/event-stream', cookie: `jv_wall=${secret}` }
  const stream = await reader(t.port, '/live?panels=guests', headers)
  await stream.sees('panel-guests')
  stream.leave()
})

live('a wall key gets no approvals and log-ins', async (t) => {
  const { secret } = t.site.needs.auth.wallKeys.create({ name: 'hall', scope: 'view', by: 'alice' })
  const headers = { accept: 'text/event-stream', cookie: `jv_wall=${secret}` }
  const stream = await reader(t.port, '/live?as=html', headers)
  await stream.sees('event: beat')
  assert.not.match(stream.text(), 'panel-events')
  const request = { id: 1, by: 'mallory', tool: 'guest_stop', target: 'guest/302', label: '' }
  t.site.bus.emit('approval.requested', request)
  t.site.bus.emit('session.opened', { account: 'mallory', from: '192.0.2.1' })
  t.site.bus.emit('node.lost', { node: 'agent1' })
  await stream.sees('agent1 is offline.')
  assert.not.match(stream.text(), 'mallory')
  const log = await reader(t.port, '/f/events.txt', headers)
  await log.ended
  assert.match(log.text(), 'agent1 is offline.')
  assert.not.match(log.text(), 'mallory')
  for (const name of ['events', 'workspaces'])
    assert.is((await reader(t.port, `/live?panels=${name}`, headers)).response.statusCode, 403)
  stream.leave()
})

live('a view token gets the events of the cluster, but no log-ins', async (t) => {
  const { secret } = t.site.needs.auth.tokens.create({ name: 'looks', scope: 'view', by: 'alice' })
  const headers = { authorization: `Bearer ${secret}` }
  const stream = await reader(t.port, '/live?panels=events&as=html', headers)
  await stream.sees('panel-events')
  t.site.bus.emit('session.opened', { account: 'mallory', from: '192.0.2.1' })
  t.site.bus.emit('node.lost', { node: 'agent1' })
  await stream.sees('agent1 is offline.')
  assert.not.match(stream.text(), 'mallory')
  stream.leave()
})

live('a browser may have four streams: a fifth replaces the oldest', async (t) => {
  const { secret } = t.site.needs.auth.wallKeys.create({ name: 'hall', scope: 'view', by: 'alice' })
  const headers = { accept: 'text/event-stream', cookie: `jv_wall=${secret}` }
  const all: Reader[] = []
  for (let i = 0; i < 5; i++) {
    const stream = await reader(t.port, '/live?panels=guests', headers)
    await stream.sees('event: beat')
    all.push(stream)
  }
  await all[0]!.ended
  assert.match(all[0]!.text(), 'event: crowded')
  assert.is(t.site.live.counts().viewers, 4)
  for (const stream of all) stream.leave()
})

live('a client that reconnects with its last event id gets what changed', async (t) => {
  const stream = await read(t, '?panels=guests')
  await stream.sees('event: beat')
  const seen = /^id: (.*)$/m.exec(stream.text())![1]!
  const other = await read({ ...t, token: tokenOf(t.site, 'another') }, '?panels=guests')
  stream.leave()
  await change(t, 302, { cpu: 0.77 })
  const back = await read(t, '?panels=guests', { 'last-event-id': seen })
  await back.sees('event: beat')
  assert.match(back.text(), 'hx-target="#guest-302"')
  assert.not.match(back.text(), 'hx-target="#panel-guests"')
  back.leave()
  other.leave()
})

const openMany = async (t: Scene, count: number) => {
  const streams = await Promise.all(Array.from({ length: count }, () => read(t, '?panels=guests')))
  await Promise.all(streams.map((stream) => stream.sees('event: beat')))
  return streams
}

live('new streams do not cause updates for existing viewers', async (t) => {
  const [first] = await openMany(t, 1)
  const { updates } = t.site.live.counts()
  // Each read returns another load, so that each rendering is one more update.
  let looks = 0
  const { snapshot } = t.site.world
  t.site.needs.cluster.snapshot = () => {
    looks += 1
    const guests = snapshot.guests.map((g) =>
      g.vmid === 302 ? { ...g, cpu: (looks % 97) / 100 } : g,
    )
    return { ...snapshot, guests }
  }
  const others = await openMany(t, 50)
  assert.is(t.site.live.counts().updates, updates)
  await polled(t.site)
  assert.is(t.site.live.counts().updates, updates + 1)
  for (const stream of [first!, ...others]) stream.leave()
})

live('a new stream begins with changes that the others have not received yet', async (t) => {
  const [first] = await openMany(t, 1)
  const { updates } = t.site.live.counts()
  t.site.world.snapshot = staleEvening()
  t.site.bus.emit('cluster.polled', { version: 1 })
  const others = await openMany(t, 2)
  for (const stream of others) assert.match(stream.text(), 'data-state="stale"')
  assert.is(t.site.live.counts().updates, updates + 1)
  for (const stream of [first!, ...others]) stream.leave()
})

live('changes of state are announced to screen readers, once, and only on pages', async (t) => {
  const page = await read(t, '?panels=guests')
  const script = await read(t, '?panels=guests&as=json')
  await page.sees('event: beat')
  await script.sees('event: beat')
  t.site.bus.emit('node.lost', { node: 'agent1' })
  await page.sees('event: say\ndata: {"loud":true,"text":"agent1 is offline."}')
  t.site.bus.emit('cluster.polled', { version: 1 })
  await t.site.clock.advance(100)
  assert.is(page.text().match(/event: say/g)?.length, 1)
  assert.not.match(script.text(), 'event: say')
  page.leave()
  script.leave()
})

live('the Prometheus metrics count the viewers', async (t) => {
  const stream = await read(t, '?panels=guests')
  await stream.sees('event: beat')
  const text = await (await t.site.ask('/metrics')).text()
  assert.match(text, 'jarvis_live_viewers{form="html"} 1')
  stream.leave()
})

live('HEAD opens no stream', async (t) => {
  const answer = await fetch(`http://127.0.0.1:${t.port}/live`, {
    method: 'HEAD',
    headers: { authorization: `Bearer ${t.token}` },
  })
  assert.is(answer.status, 200)
  assert.is(t.site.live.counts().viewers, 0)
})

live('over TLS the stream is the same', async ({ site, token }) => {
  const { nodes, ca } = createCertificates([{ name: 'desk', ip: '127.0.0.1' }], Date.now())
  const { cert, key } = nodes.get('desk')!
  const server = createAdaptorServer({
    fetch: site.app.fetch as never,
    createServer: createHttpsServer,
    serverOptions: { cert, key },
  }) as Server
  await new Promise<void>((done) => server.listen(0, '127.0.0.1', done))
  const { port } = server.address() as { port: number }
  const headers = { authorization: `Bearer ${token}`, accept: 'text/event-stream' }
  const text = await new Promise<string>((done, fail) => {
    const request = get({ host: '127.0.0.1', port, path: '/live', ca, headers }, (response) => {
      let seen = ''
      response.setEncoding('utf8')
      response.on('data', (chunk: string) => {
        seen += chunk
        if (seen.includes('event: beat')) done(seen)
      })
    })
    request.on('error', fail)
  })
  assert.match(text, 'hx-target="#panel-guests"')
  await site.live.close()
  await new Promise((done) => server.close(done))
})

live('without a raw socket the stream is a web response', async ({ site }) => {
  const answer = await site.ask('/live?panels=guests', {
    headers: { accept: 'text/event-stream' },
  })
  const { value } = await answer.body!.getReader().read()
  assert.match(new TextDecoder().decode(value), 'retry: 1000')
})

live.run()

const whole = suite('GET /live of the whole product')

whole('200 open streams are ended, not cut, when the server stops', async () => {
  const jarvis = await serveTestJarvis()
  const port = Number(new URL(jarvis.url).port)
  const headers = { authorization: `Bearer ${jarvis.token}`, accept: 'text/event-stream' }
  const all = await Promise.all(
    Array.from({ length: 200 }, () => reader(port, '/live?panels=guests', headers)),
  )
  await Promise.all(all.map((one) => one.sees('event: beat')))
  await jarvis.stop()
  await Promise.all(all.map((one) => one.ended))
  assert.is(all.filter((one) => one.response.complete).length, 200)
  await jarvis.close()
})

whole('the row changed by an action is sent before the action is answered', async () => {
  const jarvis = await serveTestJarvis()
  const port = Number(new URL(jarvis.url).port)
  const stream = await reader(port, '/live?panels=guests&as=json', {
    authorization: `Bearer ${jarvis.token}`,
  })
  await stream.sees('event: beat')
  const answer = await fetch(`${jarvis.url}/guests/100/start`, {
    method: 'POST',
    headers: {
      cookie: `jv_session=${jarvis.cookie.value}`,
      origin: jarvis.url,
      accept: 'application/json',
    },
  })
  assert.is(answer.status, 200, await answer.text())
  assert.match(stream.text(), /"vmid":100,[^{]*"condition":"running"/)
  stream.leave()
  await jarvis.close()
})

whole.run()
