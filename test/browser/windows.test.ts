import * as assert from 'uvu/assert'
import { minutes } from '../../lib/base/clock.ts'
import type { SteeredJarvis } from '../support/served-jarvis.ts'
import { until } from '../support/until.ts'
import { isLive, openPage, openTab, sitDown, stopClock } from './browser.ts'
import { pagesSuite } from './pages-suite.ts'

const windows = pagesSuite('windows of one browser')

const viewers = async ({ url, token }: SteeredJarvis): Promise<number> => {
  const answer = await fetch(`${url}/metrics`, { headers: { authorization: `Bearer ${token}` } })
  return Number(/jarvis_live_viewers\{form="html"\} (\d+)/.exec(await answer.text())?.[1])
}

windows('when a session ends, its open pages go to the login once', async (t) => {
  const { browser, jarvis } = t
  const { page } = await sitDown(browser, jarvis)
  await isLive(page)
  const asked: string[] = []
  page.on('request', (r) => {
    if (r.url().includes('/live?')) asked.push(r.url())
  })
  const other = await page.context().newPage()
  await other.goto(`${jarvis.url}/settings`)
  await other.click('text="Log out"')
  await page.waitForURL('**/login?next=%2F')
  assert.is(await page.locator('#feed').count(), 0, 'the login has no stream that could lead on')
  assert.equal(asked, [])
  jarvis.cookie = await jarvis.logIn()
})

windows('eight windows of one browser all get updates', async (t) => {
  const { browser, jarvis } = t
  const { page: first } = await sitDown(browser, jarvis)
  const context = first.context()
  const pages = [first]
  for (let i = 1; i < 8; i++) {
    const { page } = await openPage(await context.newPage(), jarvis, '/help')
    pages.push(page)
  }
  await until(async () => (await viewers(jarvis)) === 4)
  for (const page of pages) {
    await page.reload()
    await isLive(page)
  }
  assert.ok((await viewers(jarvis)) <= 4)
})

windows('a browser with a wrong clock shows the right ages', async ({ browser, jarvis }) => {
  const { page: ahead } = await openTab(browser, jarvis, { isApart: true })
  await stopClock(ahead, jarvis.clock.now() + minutes(10))
  await jarvis.clock.hold(async () => {
    await ahead.goto(jarvis.url)
    await ahead.clock.runFor(1000)
    await isLive(ahead)
    assert.match((await ahead.textContent('#live .age')) ?? '', /^<\s10\ss$/)
    await ahead.clock.runFor(7000)
  })
  assert.match((await ahead.textContent('#live .age')) ?? '', /^<\s10\ss$/)
  assert.is(await ahead.getAttribute('#panel-guests', 'data-state'), 'fresh')
})

windows.run()
