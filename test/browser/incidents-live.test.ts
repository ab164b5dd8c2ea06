/** The list of incidents and the page of one follow the stream. */
import type { Browser, Page } from 'playwright-core'
import * as assert from 'uvu/assert'
import { paths } from '../../lib/base/urls.ts'
import { type SteeredJarvis, serveSteeredJarvis } from '../support/served-jarvis.ts'
import {
  AT_ONCE,
  browserSuite,
  closeTabs,
  holds,
  isLive,
  NEXT_POLL,
  openChromium,
  showsWithin,
  sitDown,
} from './browser.ts'
import { post } from './demo.ts'

const pages = browserSuite<{ browser: Browser; jarvis: SteeredJarvis }>(
  'incidents without a reload',
)

pages.before(async (t) => {
  t.browser = await openChromium()
})
pages.before.each(async (t) => {
  t.jarvis = await serveSteeredJarvis()
})
pages.after.each(async ({ browser, jarvis }) => {
  await closeTabs(browser)
  await jarvis.close()
})
pages.after(({ browser }) => browser.close())

const crashIn = (page: Page, panel: string) =>
  page.locator(`#${panel} :is(li, tr)[id]`, { hasText: /homeassistant.*crashed/ })
const pathOfCrash = async (page: Page) =>
  (await crashIn(page, 'open').locator('h3 a').getAttribute('href'))!

pages('an incident appears with its buttons, changes and is resolved', async (t) => {
  const { page, said } = await sitDown(t.browser, t.jarvis, paths.incidents())
  await isLive(page)
  t.jarvis.lab.scenarios.on('guest-crashed', '303')
  await showsWithin(
    t.jarvis,
    NEXT_POLL,
    page,
    crashIn(page, 'open').getByRole('button', { name: 'Start' }),
  )
  const path = await pathOfCrash(page)
  await post(page, `${path}/dismiss`)
  await showsWithin(t.jarvis, AT_ONCE, page, crashIn(page, 'open').getByText('dismissed'))
  await post(page, `${path}/off`)
  await page.getByRole('link', { name: /[1-9] resolved this week/ }).click()
  await page.locator('.history a', { hasText: /homeassistant.*crashed/ }).waitFor()
  assert.equal(said, [])
})

pages('the page of an incident keeps what is typed and the cursor of its graph', async (t) => {
  const { page, said } = await sitDown(t.browser, t.jarvis, paths.incidents())
  t.jarvis.lab.scenarios.on('guest-crashed', '303')
  await t.jarvis.clock.pass(NEXT_POLL)
  await page.goto(t.jarvis.url + (await pathOfCrash(page)))
  await page.getByText('Evidence, earlier incidents and notes').click()
  await page.fill('#kept-note', 'Half a sent')
  t.jarvis.lab.scenarios.off('guest-crashed')
  await t.jarvis.clock.pass(NEXT_POLL)
  await page.getByText('No action needed.').waitFor()
  assert.is(await page.inputValue('#kept-note'), 'Half a sent')
  assert.is(await page.evaluate('document.activeElement.id'), 'kept-note')
  await page.locator('.graph .plot').first().hover()
  await page.locator('.graph-reading').first().waitFor()
  assert.equal(said, [])
})

pages('a change between the page and its stream is not missed', async (t) => {
  const { page } = await sitDown(t.browser, t.jarvis, paths.incidents())
  const late = await page.context().newPage()
  await late.route('**/live?*', (route) => route.abort())
  await late.goto(t.jarvis.url + paths.incidents({ site: 'default' }))
  t.jarvis.lab.scenarios.on('guest-crashed', '303')
  await t.jarvis.clock.pass(NEXT_POLL)
  await crashIn(page, 'open').waitFor()
  const refetch = late.waitForRequest('**/incidents?site=default')
  await late.unrouteAll()
  await refetch
  await crashIn(late, 'open').waitFor()
})

pages('an update waits while the pointer is on a button of the list', async (t) => {
  const { page } = await sitDown(t.browser, t.jarvis, paths.incidents())
  t.jarvis.lab.scenarios.on('guest-crashed', '303')
  await t.jarvis.clock.pass(NEXT_POLL)
  await crashIn(page, 'open').getByRole('button', { name: 'Start' }).hover()
  await post(page, `${await pathOfCrash(page)}/dismiss`)
  await holds(page, `document.querySelector('.problems [data-waiting]')`)
  assert.is(await page.getByText('dismissed').count(), 0)
  await page.mouse.move(0, 0)
  await page.getByText('dismissed').waitFor()
})

pages('an error in place of an update does not replace the page', async (t) => {
  const { page } = await sitDown(t.browser, t.jarvis, paths.incidents())
  await page.route('**/incidents', (route) => route.fulfill({ status: 502, body: 'Bad gateway' }))
  t.jarvis.lab.scenarios.on('guest-crashed', '303')
  await t.jarvis.clock.pass(NEXT_POLL)
  await page.getByText('This page could not be updated.').waitFor()
  assert.is(await page.locator('#open').count(), 1)
})

pages.run()
