/** What a person does on the pages, without JavaScript and with the keyboard alone. */
import * as assert from 'uvu/assert'
import { seconds } from '../../lib/base/clock.ts'
import { holds, NEXT_POLL, send, sitDown } from './browser.ts'
import { pagesSuite } from './pages-suite.ts'

const pages = pagesSuite('actions on pages in a browser', { pace: 1 })

pages('without JavaScript time spans, filters and tabs are links and forms', async (t) => {
  const { page } = await sitDown(t.browser, t.jarvis, '/guests/303', { javaScriptEnabled: false })
  await page.click('text="7 d"')
  assert.match(page.url(), 'span=week')
  await page.click('.places >> text="Activity"')
  await page.click('text="Proxmox tasks"')
  await page.selectOption('#filter-type', 'vzdump')
  await page.click('text="Show"')
  assert.match(page.url(), 'type=vzdump')
  await page.locator('.history a').first().click()
  assert.match(await page.locator('pre.log').innerText(), 'INFO')
  await page.goto(`${t.jarvis.url}/settings`)
  await page.check('#mode-calm')
  await page.locator('form', { hasText: 'Density' }).locator('button').click()
  assert.is(await page.locator('html').getAttribute('data-mode'), 'calm')
})

pages('the look chosen under More is kept for the next page', async ({ browser, jarvis }) => {
  const { page } = await sitDown(browser, jarvis, '/search')
  await send(page, '.modes button[value=calm]')
  await page.goto(`${jarvis.url}/search`)
  assert.is(await page.getAttribute('html', 'data-mode'), 'calm')
  assert.is(await page.getAttribute('.modes button[value=calm]', 'aria-pressed'), 'true')
})

pages('a guest is started from its page with the keyboard alone', async ({ browser, jarvis }) => {
  const { page, said } = await sitDown(browser, jarvis, '/guests/100')
  const start = page.locator('form[action="/guests/100/start"] button')
  await start.focus()
  await Promise.all([page.waitForEvent('load'), page.keyboard.press('Enter')])
  await jarvis.clock.pass(NEXT_POLL)
  await holds(page, "document.querySelector('.subject .g-well')")
  assert.is(await page.locator('.subject .g-well').count(), 1)
  assert.is(await page.locator('#action-start[disabled]').count(), 1)
  assert.equal(said, [])
})

pages('the page follows an action that takes long', async ({ browser, jarvis }) => {
  jarvis.lab.world.guest(303)!.ignoresShutdown = true
  const { page } = await sitDown(browser, jarvis, '/guests/303')
  await Promise.all([
    page.waitForEvent('load'),
    page.click('#action-shutdown').then(() => page.click('.confirm:popover-open .primary')),
  ])
  assert.match(await page.locator('.under-way').innerText(), 'being shut down by')
  assert.match(await page.locator('#action-reboot-why').innerText(), 'being shut down by')
  await page.evaluate('window.stayed = true')
  // Proxmox gives up after a minute.
  await jarvis.clock.pass(seconds(70))
  await holds(page, "!document.querySelector('.under-way')")
  assert.is(await page.evaluate('window.stayed'), true)
  assert.ok((await page.locator('.actions form button').count()) > 0, 'something may be done again')
  jarvis.lab.world.guest(303)!.ignoresShutdown = false
})

pages('single-key shortcuts open pages, except while typing or when switched off', async (t) => {
  const { page } = await sitDown(t.browser, t.jarvis, '/events')
  await page.keyboard.press('?')
  const help = page.locator('dialog.shortcuts')
  assert.match(await help.innerText(), 'g t Tasks')
  await page.keyboard.press('Escape')
  await help.waitFor({ state: 'hidden' })
  await page.focus('#filter-subject')
  await page.keyboard.type('gt')
  assert.match(page.url(), 'show=events')
  await page.evaluate('document.activeElement.blur()')
  await page.keyboard.press('g')
  await page.keyboard.press('t')
  await page.waitForURL(/show=tasks/)
  await page.context().addCookies([{ name: 'keys', value: 'off', url: t.jarvis.url }])
  await page.keyboard.press('?')
  assert.is(await help.isVisible(), false)
})

pages.run()
