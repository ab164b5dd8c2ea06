/** Several windows and streams: the end of the session, eight windows, a wrong clock. */
import type { Browser } from 'playwright-core'
import * as assert from 'uvu/assert'
import { type ServedJarvis, serveTestJarvis } from '../support/served-jarvis.ts'
import { until } from '../support/until.ts'
import { browserSuite, holds, isLive, openChromium, openPage, pause, sitDown } from './browser.ts'

const windows = browserSuite<{ browser: Browser; jarvis: ServedJarvis }>('windows of one browser')

windows.before(async (t) => {
  t.browser = await openChromium()
  t.jarvis = await serveTestJarvis()
})
windows.after(async (t) => {
  await t.browser.close()
  await t.jarvis.close()
})

const viewers = async ({ url, token }: ServedJarvis): Promise<number> => {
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
  await pause(2000)
  assert.equal(asked, [])
  jarvis.cookie = await jarvis.logIn()
  await page.context().close()
})

windows('eight windows of one browser all get updates', async (t) => {
  const { browser, jarvis } = t
  const { page: first } = await sitDown(browser, jarvis)
  const context = first.context()
  const pages = [first]
  for (let i = 1; i < 8; i++) {
    const { page } = await openPage(await context.newPage(), jarvis, '/')
    pages.push(page)
  }
  await until(async () => (await viewers(jarvis)) === 4)
  for (const page of pages) {
    await page.reload()
    await isLive(page)
  }
  assert.ok((await viewers(jarvis)) <= 4)
  await context.close()
})

windows('a browser with a wrong clock shows the right ages', async ({ browser, jarvis }) => {
  const { page: ahead } = await sitDown(browser, jarvis, '/settings')
  await ahead.addInitScript('{ const now = Date.now; Date.now = () => now() + 600_000 }')
  await ahead.goto(jarvis.url)
  await isLive(ahead)
  await holds(ahead, `/^<\\s10\\ss$/.test(document.querySelector('#live .age').textContent)`)
  await pause(7000)
  assert.match((await ahead.textContent('#live .age')) ?? '', /^<\s10\ss$/)
  assert.is(await ahead.getAttribute('#panel-guests', 'data-state'), 'fresh')
  await ahead.context().close()
})

windows.run()
