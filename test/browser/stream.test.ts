/** How a page handles an interrupted stream: a restart, silence, a hidden tab. */
import type { Browser, Page } from 'playwright-core'
import * as assert from 'uvu/assert'
import { type ServedJarvis, serveTestJarvis } from '../support/served-jarvis.ts'
import { until } from '../support/until.ts'
import { browserSuite, holds, isLive, openChromium, sitDown, stopClock } from './browser.ts'

const streams = browserSuite<{ browser: Browser; jarvis: ServedJarvis }>(
  'the live stream of a page',
)

streams.before(async (t) => {
  t.browser = await openChromium()
  t.jarvis = await serveTestJarvis()
})
streams.after(async (t) => {
  await t.browser.close()
  await t.jarvis.close()
})

const viewers = async ({ url, token }: ServedJarvis): Promise<number> => {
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
  const away = jarvis.restart(5000)
  await holds(page, `document.getElementById('live').textContent.includes('I have not heard')`)
  assert.match((await life(page)) ?? '', /I have not heard from Jarvis for\s+\d+\u2009s/)
  await away
  await holds(page, `document.querySelector('#live .word').textContent === 'live'`)
  jarvis.lab.scenarios.on('guest-crashed', '303')
  await holds(
    page,
    `document.querySelector('#guest-303:is([data-is="stopped"], [data-is="crashed"])')`,
  )
  jarvis.lab.scenarios.off('guest-crashed')
  await page.context().close()
})

streams('the first connection is retried until it succeeds', async ({ browser, jarvis }) => {
  const { page } = await sitDown(browser, jarvis, '/settings')
  let refused = 0
  await page.route('**/live?*', (route) =>
    ++refused < 3 ? route.fulfill({ status: 503, body: 'busy' }) : route.continue(),
  )
  await page.goto(jarvis.url)
  await isLive(page)
  assert.is(refused, 3)
  assert.is(await page.locator('#panel-guests').count(), 1)
  await page.context().close()
})

streams('a hidden tab closes its stream and reopens it when it is shown', async (t) => {
  const { browser, jarvis } = t
  const { page, said } = await sitDown(browser, jarvis)
  await isLive(page)
  await setHidden(page, true)
  await until(async () => (await viewers(jarvis)) === 0)
  jarvis.lab.scenarios.on('guest-crashed', '303')
  await setHidden(page, false)
  await holds(
    page,
    `document.querySelector('#guest-303:is([data-is="stopped"], [data-is="crashed"])')`,
  )
  jarvis.lab.scenarios.off('guest-crashed')
  assert.equal(said, [])
  await page.context().close()
})

streams('a silent stream is reported, closed and opened again', async (t) => {
  const { page } = await sitDown(t.browser, t.jarvis, '/settings')
  await stopClock(page, Date.now())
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
  await holds(page, `document.getElementById('live').textContent.includes('I have not heard')`)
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
  await page.context().close()
})

streams('a page that opens in the background keeps no stream until it is shown', async (t) => {
  const { page } = await sitDown(t.browser, t.jarvis, '/settings')
  await page.addInitScript(
    `Object.defineProperty(document, 'hidden', { value: true, configurable: true })`,
  )
  await Promise.all([page.waitForResponse('**/live?*nodes*'), page.goto(t.jarvis.url)])
  await until(async () => (await viewers(t.jarvis)) === 0)
  await setHidden(page, false)
  await until(async () => (await viewers(t.jarvis)) === 1)
  await page.context().close()
})

streams.run()
