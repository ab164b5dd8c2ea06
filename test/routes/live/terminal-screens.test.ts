/** The screen of a terminal as a live text stream. */

import { createServer, type Server } from 'node:http'
import { createAdaptorServer } from '@hono/node-server'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { AppError } from '../../../lib/base/errors.ts'
import { paths } from '../../../lib/base/urls.ts'
import { auditVisit } from '../../../lib/workspaces/terminals/audit-visits.ts'
import type { Terminals, TerminalWithViewers } from '../../../lib/workspaces/terminals/terminals.ts'
import { reader } from '../../lib/base/live/live-server.ts'
import { NOON } from '../../support/clock.ts'
import { openSite, type Site } from '../../support/site.ts'
import { until } from '../../support/until.ts'

type Host = {
  text: string
  asked: number
  failure?: AppError | undefined
  row: TerminalWithViewers
}
type Scene = { site: Site; host: Host; server: Server; port: number }
const screens = suite<Scene>('screens as text')

screens.before.each(async (t) => {
  t.site = await openSite()
  t.host = { text: '$ uptime', asked: 0, row: terminal() }
  t.site.needs.terminals = onHost(t)
  t.server = createAdaptorServer({ fetch: t.site.app.fetch as never, createServer }) as Server
  await new Promise<void>((done) => t.server.listen(0, '127.0.0.1', done))
  t.port = (t.server.address() as { port: number }).port
})
screens.after.each(async (t) => {
  await t.site.live.close()
  await t.site.close()
  await new Promise((done) => {
    t.server.close(done)
    t.server.closeAllConnections()
  })
})

const terminal = (): TerminalWithViewers => ({
  id: 'c0ffee',
  target: 'node/pve',
  label: 'pve',
  host: 'pve',
  name: 'build <b>',
  openedAt: NOON,
  openedBy: 'alice',
  viewers: 0,
})

/** Terminals with only a screen; requests to the host are counted. */
const onHost = ({ host, site }: Scene) =>
  ({
    find(id: string) {
      if (id === host.row.id) return host.row
      throw new AppError('not-found', 'There is no such terminal.')
    },
    list: () => [host.row],
    async text() {
      host.asked += 1
      if (host.failure) throw host.failure
      return host.text
    },
    visit: (_: string, { name: who, from }: { name: string; from: string }) =>
      auditVisit({ ...site.needs }, host.row, { who, from, mode: 'text' }),
  }) as unknown as Terminals

const bearer = ({ needs }: Site, scope: 'admin' | 'operate' = 'admin') => {
  const { tokens } = needs.auth
  const { secret } = tokens.create({ name: `a ${scope} ${Math.random()}`, scope, by: 'alice' })
  return { authorization: `Bearer ${secret}` }
}
const follow = ({ port, site }: Scene, as: string) =>
  reader(port, `${paths.terminalLive('c0ffee')}?as=${as}`, bearer(site))
const visits = ({ site }: Scene) =>
  site.needs.auditLog.list({ limit: 9 }).map((r) => [r.what, r.args?.mode, r.from, r.reason])

screens('curl gets the screen, then each change', async (t) => {
  const stream = await follow(t, 'text')
  await stream.sees('--- 12:00 build <b>\n$ uptime\n')
  t.host.text = '$ uptime\nup 41 days\u001b[2J'
  await t.site.clock.advance(1000)
  await t.site.clock.advance(200)
  await stream.sees('\n$ uptime\nup 41 days [2J\n')
  const before = stream.text().length
  await t.site.clock.advance(10_000)
  assert.is(stream.text().length, before, 'the same again is no news')
  stream.leave()
})
screens('scripts get JSON, walls the frame; neither contains foreign markup', async (t) => {
  t.host.text = '</pre><script>alert(1)</script>'
  const [json, wall] = [await follow(t, 'json'), await follow(t, 'wall')]
  await json.sees('"text":"</pre>')
  const told = JSON.parse(/^data: (\{"id".*)$/m.exec(json.text())![1]!)
  assert.equal([told.name, told.ended, told.failure], ['build <b>', false, null])
  await wall.sees('&lt;/pre&gt;')
  assert.not.match(wall.text(), '<script')
  json.leave()
  wall.leave()
})
screens('two viewers cost as much as one, and no viewer costs nothing', async (t) => {
  const [one, two] = [await follow(t, 'text'), await follow(t, 'json')]
  await one.sees('uptime')
  await two.sees('uptime')
  assert.is(t.host.asked, 1)
  await t.site.clock.advance(5000)
  assert.is(t.host.asked, 6)
  await t.site.clock.advance(20_000)
  const quiet = t.host.asked
  await t.site.clock.advance(9000)
  assert.is(t.host.asked - quiet, 3, 'what rests is asked every 3 s')
  one.leave()
  two.leave()
  await until(() => visits(t).filter(([what]) => what === 'terminal.leave').length === 2)
  await t.site.clock.advance(3000)
  const left = t.host.asked
  await t.site.clock.advance(60_000)
  assert.is(t.host.asked, left)
})
screens('the audit log has who followed it, from where and how long', async (t) => {
  const stream = await follow(t, 'text')
  await stream.sees('uptime')
  assert.equal(visits(t)[0], ['terminal.attach', 'text', '127.0.0.1', undefined])
  await t.site.clock.advance(65_000)
  stream.leave()
  await until(() => visits(t)[0]![0] === 'terminal.leave')
  assert.match(String(visits(t)[0]![3]), /^after 1.min/)
})
screens('a host that does not answer is reported, and the text returns with it', async (t) => {
  const stream = await follow(t, 'json')
  await stream.sees('uptime')
  t.host.failure = new AppError('unreachable', 'pve does not answer.')
  await t.site.clock.advance(1200)
  await stream.sees('"failure":"pve does not answer."')
  t.host.failure = undefined
  t.host.text = '$ back'
  await t.site.clock.advance(1200)
  await stream.sees('"text":"$ back"')
  stream.leave()
})
screens('the end of the terminal ends the stream; the frame still shows the reason', async (t) => {
  const stream = await follow(t, 'text')
  await stream.sees('uptime')
  t.host.row = { ...t.host.row, endedAt: NOON, endedWhy: 'Ended by alice.' }
  await t.site.clock.advance(1200)
  await stream.sees('Ended by alice.')
  await stream.ended
  const init = { as: 'admin' as const }
  const frame = await t.site.ask(`${paths.terminalScreen('c0ffee')}?part=screen`, init)
  assert.is(frame.status, 200)
  assert.match(await frame.text(), 'Ended by alice.')
  assert.is((await t.site.ask(paths.terminalScreen('c0ffee'), init)).status, 404)
  assert.is((await t.site.ask(paths.terminalLive('c0ffee'), init)).status, 404)
})
screens('it needs the admin scope, also under its internal name', async (t) => {
  const { site } = t
  const stream = await follow(t, 'text')
  await stream.sees('uptime')
  for (const as of ['view', 'operate'] as const) {
    assert.is((await site.ask(paths.terminalLive('c0ffee'), { as })).status, 403)
    assert.is((await site.ask(paths.terminalScreen('c0ffee'), { as })).status, 403)
  }
  assert.is((await site.ask(paths.terminalLive('c0ffee'), { as: null })).status, 401)
  const topic = await site.ask('/live?panels=screen-c0ffee&as=text', { as: 'admin' })
  assert.is(topic.status, 404)
  const strange = await site.ask(`${paths.terminalLive('c0ffee')}?as=html`, { as: 'admin' })
  assert.is(strange.status, 404)
  stream.leave()
})
screens('revoking the token ends access', async (t) => {
  const { tokens } = t.site.needs.auth
  const { key, secret } = tokens.create({ name: 'tablet', scope: 'admin', by: 'alice' })
  const stream = await reader(t.port, `${paths.terminalLive('c0ffee')}?as=text`, {
    authorization: `Bearer ${secret}`,
  })
  await stream.sees('uptime')
  tokens.revoke(key.id, 'alice')
  await stream.sees('# logout')
  await stream.ended
})
screens.run()
