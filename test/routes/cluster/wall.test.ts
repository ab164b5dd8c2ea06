/** The wall over HTTP: page, fragment, panel, stream, text and errors. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { oldTablet } from '../../support/cast.ts'
import { openSite, type Site } from '../../support/site.ts'
import { calmEvening, hostileNames, oneNodeOff, staleEvening } from '../../support/snapshots.ts'
import { mistakesOf, textOf } from '../../views/old-html.ts'

const walls = suite<{ site: Site; look: (path: string) => Promise<Response> }>('the wall by HTTP')
walls.before.each(async (t) => {
  const site = await openSite()
  const { secret } = site.needs.auth.wallKeys.create({ name: 'hall', scope: 'view', by: 'alice' })
  const headers = { 'user-agent': oldTablet, accept: 'text/html,*/*', cookie: `jv_wall=${secret}` }
  t.site = site
  t.look = async (path) => site.app.request(`http://localhost${path}`, { headers })
})
walls.after.each((t) => t.site.close())

walls('a wall key opens a page that reloads without JavaScript', async ({ look }) => {
  const answer = await look('/wall')
  assert.is(answer.status, 200)
  assert.is(answer.headers.get('cache-control'), 'no-store')
  const page = await answer.text()
  assert.equal(mistakesOf(page), [])
  assert.match(page, '<meta http-equiv="refresh" content="15"></iframe></noscript>')
  assert.not.match(page, 'nonce')
  const files = page.match(/\/static\/[\w.-]+/g) ?? []
  assert.is(files.length, 3)
  for (const file of files) assert.is((await look(file)).status, 200, file)
})

walls('only pages without data are cached, and only the wall frames them', async ({ look }) => {
  const reloader = await look('/wall/guests?night=off&frame=even')
  assert.match(reloader.headers.get('cache-control'), 'private, max-age')
  const page = await reloader.text()
  assert.match(page, 'data="/wall/guests?night=off&amp;frame=screen')
  assert.not.match(page, 'management')
  const { headers } = await look('/wall?frame=screen')
  assert.is(headers.get('cache-control'), 'no-store')
  assert.match(headers.get('content-security-policy'), "frame-ancestors 'self'")
  assert.is((await look('/wall?frame=other')).headers.get('x-frame-options'), 'DENY')
  assert.is((await look('/f/updates.txt')).status, 403)
})

walls('the script can request the frame alone, as it stands in the page', async ({ look }) => {
  const piece = await (await look('/wall?part=wall')).text()
  assert.match(piece, /^<div id="wall"/)
  assert.ok((await (await look('/wall')).text()).includes(piece))
})

walls('each panel has its own wall page; an unknown one lists them all', async ({ look }) => {
  const page = await (await look('/wall/guests')).text()
  assert.match(textOf(page, 'title'), /^Guests/)
  assert.match(textOf(page, 'list'), 'management')
  assert.match(page, 'data-stream="/live?panels=wall-guests&amp;as=wall"')
  const missing = await look('/wall/pantry')
  assert.is(missing.status, 404)
  const list = await missing.text()
  assert.match(list, '<a href="/wall/guests">guests</a>')
  assert.equal(mistakesOf(list), [])
})

walls('an internal error is shown in the style of the wall, which retries', async (t) => {
  Object.defineProperty(t.site.world, 'snapshot', {
    get() {
      throw new Error('the inner works')
    },
  })
  const answer = await t.look('/wall')
  assert.is(answer.status, 500)
  const page = await answer.text()
  assert.match(page, '<meta http-equiv="refresh" content="15">')
  assert.match(textOf(page, 'says'), /^Internal error [0-9A-F]{4}/)
  assert.not.match(page, 'inner works')
  assert.equal(mistakesOf(page), [])
})

walls('a cluster that does not answer is 200 and says since when', async ({ site, look }) => {
  site.world.snapshot = staleEvening()
  const answer = await look('/wall')
  assert.is(answer.status, 200)
  assert.match(textOf(await answer.text(), 'rest'), 'Not since 11:59.')
})

const LOST = 'agent1 is offline, with 2 guests.'

walls('curl gets text', async ({ site }) => {
  const headers = { 'user-agent': 'curl/8.5.0', accept: '*/*' }
  const answer = await site.ask('/wall', { headers })
  assert.match(answer.headers.get('content-type')!, 'text/plain')
  assert.match(await answer.text(), /^Storage cluster-backup is 88/)
  assert.match(await (await site.ask('/wall/nodes', { headers })).text(), '●  agent1')
})

walls('the screen is dark at night, by the configured hours or its own', async ({ site, look }) => {
  const looksOf = async (path: string) =>
    /id="page" class="([^"]+)"/.exec(await (await look(path)).text())?.[1]
  assert.is(await looksOf('/wall'), 'shift0')
  assert.is(await looksOf('/wall?night=11:00-13:00'), 'shift0 night')
  site.needs.config = { ...site.needs.config, wall: { night: '11:30-12:30' } }
  assert.is(await looksOf('/wall'), 'shift0 night')
  assert.is(await looksOf('/wall?night=off'), 'shift0')
  assert.is(await looksOf('/wall?night=whenever'), 'shift0 night')
  await site.clock.advance(3_600_000)
  assert.is(await looksOf('/wall'), 'shift1')
})

/** The frames that a stream has sent so far. */
const reader = (answer: Response) => {
  const body = answer.body!.getReader()
  const decoder = new TextDecoder()
  let text = ''
  return {
    async until(found: (frames: { id: string; html: string }[]) => boolean) {
      for (;;) {
        const frames = [...text.matchAll(/^(?:id: .*\n)?data: (\{"id".*)$/gm)].map(([, json]) =>
          JSON.parse(json!),
        )
        if (found(frames)) return frames
        const { value, done } = await body.read()
        if (done) throw new Error(`the stream ended after ${text}`)
        text += decoder.decode(value, { stream: true })
      }
    },
    close: () => body.cancel(),
  }
}

walls('the stream sends the whole frame, and again only when its content changes', async (t) => {
  const { site, look } = t
  const stream = reader(await look('/live?panels=wall&as=wall'))
  const [first] = await stream.until((f) => f.length === 1)
  assert.is(first!.id, 'wall')
  assert.is(first!.html, await (await look('/wall?part=wall')).text())

  const poll = async (snapshot: typeof site.world.snapshot) => {
    site.world.snapshot = snapshot
    site.bus.emit('cluster.polled', { version: 1 })
    await site.clock.advance(1000)
  }
  // A new reading with the same text: a new age alone is not sent.
  const again = calmEvening()
  await poll({
    ...again,
    parts: {
      ...again.parts,
      resources: { ...again.parts.resources, at: 1 + again.parts.resources.at! },
    },
  })
  await poll(oneNodeOff())
  await poll(oneNodeOff())
  await poll(hostileNames())
  const frames = await stream.until((f) => f.length === 3)
  assert.equal(
    frames.map((f) => textOf(f.html, 'says')),
    ['Storage cluster-backup is 88\u00a0% full.', LOST, textOf(frames[2]!.html, 'says')],
  )
  await stream.close()
})

walls(
  'a screen that connects after the last one has left gets the present state',
  async ({ site, look }) => {
    const first = reader(await look('/live?panels=wall&as=wall'))
    await first.until((f) => f.length === 1)
    await first.close()
    site.world.snapshot = oneNodeOff()
    const second = reader(await look('/live?panels=wall&as=wall'))
    const [frame] = await second.until((f) => f.length === 1)
    assert.is(textOf(frame!.html, 'says'), LOST)
    await second.close()
  },
)

walls('JSON has the same content as the screen', async ({ site, look }) => {
  site.world.snapshot = oneNodeOff()
  const json = { headers: { accept: 'application/json' } }
  const all = await (await look('/wall?as=json')).json()
  assert.equal([all.band, all.sentence], ['red', LOST])
  const one = await (await look('/wall/nodes?as=json')).json()
  assert.is(one.title, 'Nodes')
  assert.is(one.rows.length, 4)
  const wall = await site.ask('/wall', json)
  assert.equal(await wall.json(), all)
  const hud = await site.ask('/', json)
  const state = await site.ask('/api/state')
  assert.equal(await hud.json(), await state.json())
})

walls('STOP is shown at once', async ({ site, look }) => {
  const stream = reader(await look('/live?panels=wall&as=wall'))
  await stream.until((f) => f.length === 1)
  site.needs.stop.press({ by: 'alice', from: 'here' })
  await site.clock.advance(1000)
  const frames = await stream.until((f) => f.length === 2)
  assert.match(frames[1]!.html, 'STOP is pressed; no action runs.')
  await stream.close()
})

walls.run()
