/** How a page handles an interrupted stream: a restart, silence, a hidden tab. */
import type { Page } from 'playwright-core'
import * as assert from 'uvu/assert'
import type { SteeredJarvis } from '../support/served-jarvis.ts'
import { until } from '../support/until.ts'
import { holds, isLive, NEXT_POLL, openTab, showsWithin, sitDown, stopClock } from './browser.ts'
import { pagesSuite } from './pages-suite.ts'

const streams = pagesSuite('the live stream of a page')

// Jarvis learns what a test has put back.
streams.after.each(({ jarvis }) => jarvis.clock.pass(NEXT_POLL))

const viewers = async ({ url, token }: SteeredJarvis): Promise<number> => {
  const answer = await fetch(`${url}/metrics`, { headers: { authorization: `Bearer ${token}` } })
  return Number(/jarvis_live_viewers\{form="html"\} (\d+)/.exec(await answer.text())?.[1])
}

/** Reports the tab as hidden or visible; headless Chromium shows every page as visible. */
const setHidden = (page: Page, hidden: boolean) =>
  page.evaluate(`Object.defineProperty(document, 'hidden', { value: ${hidden}, configurable: true });
    document.dispatchEvent(new Event('visibilitychange'))`)

const life = (page: Page) => page.textContent('#live')

streams('a page shows that its server restarts, and reconnects by itself', async (t) => {
  const { browser, jarvis } = t
  const { page } = await sitDown(browser, jarvis)
  await isLive(page)
  await jarvis.stop()
  await holds(page, `document.getElementById('live').textContent.includes('No news')`)
  assert.match((await life(page)) ?? '', /No news from Jarvis for\s+\d+\u2009s/)
  assert.ok(await page.isVisible('#ring .cut-off'))
  assert.not(await page.isVisible('#ring .doing'))
  assert.match(await page.innerText('#briefing'), /^This screen has lost its connection[^\n]*$/)
  await jarvis.restart()
  await holds(page, `document.querySelector('#live .word').textContent === 'live'`)
  jarvis.lab.scenarios.on('guest-crashed', '303')
  await showsWithin(
    jarvis,
    NEXT_POLL,
    page,
    `document.querySelector('#guest-303:is([data-is="stopped"], [data-is="crashed"])')`,
  )
  await showsWithin(
    jarvis,
    4 * NEXT_POLL,
    page,
    `/homeassistant/.test(document.getElementById('briefing').innerText)`,
  )
  assert.not(await page.isVisible('#ring .cut-off'))
  jarvis.lab.scenarios.off('guest-crashed')
})

streams('the first connection is retried until it succeeds', async ({ browser, jarvis }) => {
  const { page } = await openTab(browser, jarvis)
  let refused = 0
  await page.route('**/live?*', (route) =>
    ++refused < 3 ? route.fulfill({ status: 503, body: 'busy' }) : route.continue(),
  )
  await page.goto(jarvis.url)
  await isLive(page)
  assert.is(refused, 3)
  assert.is(await page.locator('#panel-guests').count(), 1)
})

streams('a hidden tab closes its stream and reopens it when it is shown', async (t) => {
  const { browser, jarvis } = t
  const { page, said } = await sitDown(browser, jarvis)
  await isLive(page)
  await setHidden(page, true)
  await until(async () => (await viewers(jarvis)) === 0)
  jarvis.lab.scenarios.on('guest-crashed', '303')
  await jarvis.clock.pass(NEXT_POLL)
  await setHidden(page, false)
  await holds(
    page,
    `document.querySelector('#guest-303:is([data-is="stopped"], [data-is="crashed"])')`,
  )
  jarvis.lab.scenarios.off('guest-crashed')
  assert.equal(said, [])
})

streams('a silent stream is reported, closed and opened again', async (t) => {
  const { page } = await openTab(t.browser, t.jarvis, { isApart: true })
  await stopClock(page, t.jarvis.clock.now())
  await page.goto(t.jarvis.url)
  await page.clock.runFor(1000)
  await isLive(page)
  // The server goes on sending, and a message at the wrong moment would end the silence.
  await page.evaluate(`{
    const swallow = (event) => { event.preventDefault(); event.stopPropagation() }
    addEventListener('htmx:sse:before:message', swallow, true)
    addEventListener('htmx:sse:after:connection',
      () => removeEventListener('htmx:sse:before:message', swallow, true), true)
  }`)
  let asked = 0
  page.on('request', (r) => {
    if (r.url().includes('/live?')) asked += 1
  })
  await page.clock.fastForward(24_000)
  await holds(page, `document.getElementById('live').textContent.includes('No news')`)
  assert.is(asked, 0)
  await page.clock.fastForward(12_000)
  await until(async () => {
    await page.clock.runFor(1000)
    return asked > 0
  })
  await holds(page, `document.querySelector('#live .word').textContent === 'live'`)
  await page.clock.runFor(9000)
  await until(async () => (await viewers(t.jarvis)) === 1)
  assert.is(asked, 1)
})

streams('a page that opens in the background keeps no stream until it is shown', async (t) => {
  const { page } = await openTab(t.browser, t.jarvis)
  await page.addInitScript(
    `Object.defineProperty(document, 'hidden', { value: true, configurable: true })`,
  )
  await Promise.all([page.waitForResponse('**/live?*nodes*'), page.goto(t.jarvis.url)])
  await until(async () => (await viewers(t.jarvis)) === 0)
  await setHidden(page, false)
  await until(async () => (await viewers(t.jarvis)) === 1)
})

streams.run()
