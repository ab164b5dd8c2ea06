/** The wall in a browser, over a real server: updates, the clock, a silent server, reconnection. */
import type { AddressInfo } from 'node:net'
import { createAdaptorServer } from '@hono/node-server'
import type { Browser, BrowserContext, Page } from 'playwright-core'
import * as assert from 'uvu/assert'
import { browserSuite, holds, openChromium, stopClock } from '../browser/browser.ts'
import { NOON } from '../support/clock.ts'
import { openSite, type Site } from '../support/site.ts'
import { oneNodeOff } from '../support/snapshots.ts'
import { until } from '../support/until.ts'

type Screen = {
  browser: Browser
  site: Site
  server: RestartableServer
  context: BrowserContext
  page: Page
  said: string[]
}
type RestartableServer = Awaited<ReturnType<typeof openServer>>

/** A server that can stop and start again on the same port. */
const openServer = async (site: Site) => {
  const open = (port: number) =>
    new Promise<ReturnType<typeof createAdaptorServer>>((done) => {
      const server = createAdaptorServer({ fetch: site.app.fetch })
      server.listen(port, '127.0.0.1', () => done(server))
    })
  let server = await open(0)
  const { port } = server.address() as AddressInfo
  const close = () =>
    new Promise<void>((done) => {
      server.close(() => done())
      if ('closeAllConnections' in server) server.closeAllConnections()
    })
  return {
    url: `http://127.0.0.1:${port}`,
    close,
    async back() {
      server = await open(port)
    },
  }
}

const walls = browserSuite<Screen>('the wall in a browser')
walls.before(async (t) => {
  t.browser = await openChromium()
})
walls.after(async (t) => await t.browser.close())
walls.before.each(async (t) => {
  t.site = await openSite()
  t.server = await openServer(t.site)
  t.said = []
  await hang(t)
})
walls.after.each(async (t) => {
  await t.context.close()
  await t.server.close()
  await t.site.close()
})

const LOST = 'agent1 is offline, with 2 guests.'

const NOTE_BEAT = `if (window.EventSource) window.EventSource = class extends EventSource {
  constructor(url) { super(url); this.addEventListener('beat', () => { window.hasBeat = true }) }
}`

/** A wall screen with its key. */
const hang = async (t: Screen, options: Parameters<Browser['newContext']>[0] = {}) => {
  await t.context?.close()
  t.context = await t.browser.newContext({ viewport: { width: 1024, height: 768 }, ...options })
  t.page = await t.context.newPage()
  await t.page.addInitScript(NOTE_BEAT)
  t.page.on('console', (m) => {
    if (m.type() === 'error') t.said.push(m.text())
  })
  t.page.on('pageerror', (e) => t.said.push(e.message))
}

const look = async (t: Screen, path = '/wall') => {
  const { secret } = t.site.needs.auth.wallKeys.create({
    name: `hall ${Math.random()}`,
    scope: 'view',
    by: 'alice',
  })
  await t.page.goto(`${t.server.url}${path}${path.includes('?') ? '&' : '?'}key=${secret}`)
}
const text = (page: Page, id: string) => page.textContent(`#${id}`)
/** Polls from here: the page's policy forbids a wait inside the page. */
const becomes = (page: Page, id: string, words: string) =>
  until(async () => (await text(page, id)) === words, `#${id} says: ${words}`)
/** Each step lets a poll or a retry come due; the answer takes its own time. */
const runsUntil = (page: Page, words: string) =>
  until(async () => {
    await page.clock.runFor(250)
    return (await text(page, 'says')) === words
  }, `the wall says: ${words}`)
/** A poll that found a change. */
const polled = async (t: Screen, snapshot: Site['world']['snapshot']) => {
  t.site.world.snapshot = snapshot
  t.site.bus.emit('cluster.polled', { version: 1 })
  await t.site.clock.advance(1000)
}
const isStreaming = (t: Screen) => holds(t.page, 'window.hasBeat')

walls('it follows the stream without reloading, and the policy is not violated', async (t) => {
  await look(t)
  await t.page.evaluate('window.mark = 1')
  await isStreaming(t)
  await polled(t, oneNodeOff())
  await becomes(t.page, 'says', LOST)
  assert.is(await t.page.evaluate('window.mark'), 1)
  assert.not.match(t.page.url(), 'key')
  assert.equal(t.said, [])
  assert.is(await t.page.evaluate('document.documentElement.scrollHeight'), 768)
})

walls('it grows and shrinks with the screen', async (t) => {
  await t.site.clock.advance(3_600_000)
  await look(t)
  await t.page.waitForSelector('.shift1')
  const bottom = `document.querySelector('.news').getBoundingClientRect().bottom`
  const share = (await t.page.evaluate<number>(bottom)) / 768
  for (const [width, height] of [
    [1280, 800],
    [1920, 1080],
    [1024, 600],
  ] as const) {
    await t.page.setViewportSize({ width, height })
    await holds(t.page, `Math.abs(${bottom} / ${height} - ${share}) < 0.015`)
    assert.is(await t.page.evaluate('document.documentElement.scrollHeight'), height)
    assert.is(await t.page.evaluate('document.documentElement.scrollWidth'), width)
  }
})

walls('a list that begins with a stopped guest cuts no figures', async (t) => {
  await look(t, '/wall/guests')
  assert.match(await t.page.innerText('.list .words'), 'stopped')
  const isWhole = `[...document.querySelectorAll('td.n')].every((n) => n.scrollWidth <= n.clientWidth)`
  assert.ok(await t.page.evaluate(isWhole))
})

walls('without support for streams it polls', async (t) => {
  await t.page.addInitScript('delete window.EventSource')
  await stopClock(t.page, NOON)
  await look(t, '/wall/nodes')
  t.site.world.snapshot = oneNodeOff()
  await runsUntil(t.page, LOST)
  assert.is(t.site.live.counts().viewers, 0)
  assert.equal(t.said, [])
})

walls('without JavaScript it outlasts a restart, and shows no old state meanwhile', async (t) => {
  await hang(t, { javaScriptEnabled: false })
  await look(t)
  const [reloader] = t.page.mainFrame().childFrames()
  const headline = () => reloader.childFrames()[0].textContent('#says')
  const followRefresh = async () => {
    const content = await reloader.getAttribute('meta[http-equiv=refresh]', 'content')
    await reloader.goto(content.replace('15; url=', t.server.url))
  }
  await followRefresh()
  assert.is(await headline(), 'Storage cluster-backup is 88\u00a0% full.')
  await t.server.close()
  await followRefresh()
  await reloader.waitForSelector('.no-news')
  assert.not.ok(await t.page.isVisible('#says'))
  t.site.world.snapshot = oneNodeOff()
  await t.server.back()
  await followRefresh()
  assert.is(await headline(), LOST)
})

walls(
  'a device whose clock is ten minutes wrong shows the time of the server and true ages',
  async (t) => {
    await stopClock(t.page, NOON + 600_000)
    await look(t)
    await isStreaming(t)
    await t.page.clock.runFor(1000)
    assert.is(await text(t.page, 'clock'), '12:00')
    assert.is(await text(t.page, 'age'), '4\u00a0s old')
  },
)

walls('clock, place of the hour and night mode continue without the server', async (t) => {
  await t.page.addInitScript('delete window.EventSource')
  await stopClock(t.page, NOON)
  await t.page.route(/&t=/, (poll) => poll.abort())
  await look(t, '/wall?night=12:30-13:30')
  const shows = async (minutes: number) => {
    await t.page.clock.fastForward(minutes * 60_000)
    return [await t.page.getAttribute('#page', 'class'), await text(t.page, 'clock')]
  }
  assert.equal(await shows(0), ['shift0', '12:00'])
  assert.equal(await shows(31), ['shift0 night', '12:31'])
  assert.equal(await shows(60), ['shift1', '13:31'])
})

walls('it says when the server does not answer, and reconnects by itself', async (t) => {
  await stopClock(t.page, NOON)
  await look(t)
  await isStreaming(t)
  await t.server.close()
  await t.page.clock.runFor(31_000)
  await becomes(t.page, 'says', 'No news from Jarvis for 31\u00a0s.')
  assert.match((await t.page.getAttribute('#wall', 'class'))!, /^grey/)
  await t.page.clock.runFor(90_000)
  await becomes(t.page, 'says', 'No news from Jarvis for 2\u00a0min.')
  t.site.world.snapshot = oneNodeOff()
  await t.server.back()
  await runsUntil(t.page, LOST)
  assert.match((await t.page.getAttribute('#wall', 'class'))!, /^red/)
})

walls('the status page polls, and says when it is out of date', async (t) => {
  await stopClock(t.page, NOON)
  await look(t, '/wall/status')
  await t.server.close()
  await t.page.clock.runFor(31_000)
  assert.match((await text(t.page, 'says'))!, 'No news from Jarvis')
  assert.match((await t.page.getAttribute('#wall', 'class'))!, /^grey/)
  await t.server.back()
  await runsUntil(
    t.page,
    'No services are listed here yet. An admin can choose them under Services.',
  )
})

walls('when its key is revoked the screen says how to get a new one', async (t) => {
  await look(t)
  await isStreaming(t)
  for (const { id } of t.site.needs.auth.wallKeys.list())
    t.site.needs.auth.wallKeys.revoke(id, 'alice')
  await becomes(t.page, 'says', 'Who is asking?')
  assert.match((await t.page.textContent('.says'))!, 'Settings, Access, Wall keys')
})

walls.run()
