/** Live updates never disturb what somebody is doing: focus, scroll position, open menus and details. */
import type { Page } from 'playwright-core'
import * as assert from 'uvu/assert'
import { minutes } from '../../lib/base/clock.ts'
import type { SteeredJarvis } from '../support/served-jarvis.ts'
import {
  AT_ONCE,
  holds,
  isLive,
  NEXT_POLL,
  openTab,
  send,
  showsWithin,
  sitDown,
} from './browser.ts'
import { pagesSuite } from './pages-suite.ts'

const updates = pagesSuite('live updates in a browser')

// Jarvis learns what a test has put back.
updates.after.each(({ jarvis }) => jarvis.clock.pass(NEXT_POLL))

const guestIn = ({ lab }: SteeredJarvis, vmid: number) =>
  lab.world.guests.find((g) => g.vmid === vmid)!

/** Resolves when the row has been updated at least once since. */
const updated = async (jarvis: SteeredJarvis, page: Page, vmid: number) => {
  await page.evaluate(`{
    const row = document.getElementById('guest-${vmid}')
    window.changes = 0
    new MutationObserver(() => window.changes++).observe(row, { subtree: true, childList: true, characterData: true, attributes: true })
  }`)
  await showsWithin(jarvis, minutes(1), page, 'window.changes > 0')
}

const focused = (page: Page) =>
  page.evaluate<string>(
    `(document.activeElement.closest('tr')?.id ?? document.activeElement.closest('section')?.id ?? '') + ' ' + document.activeElement.tagName`,
  )

const menuOf = (vmid: number) => `#guest-${vmid} details.menu`

updates('focus, scroll position and open details survive updates', async ({ browser, jarvis }) => {
  const { page, said } = await sitDown(browser, jarvis, '/', {
    viewport: { width: 900, height: 500 },
  })
  await isLive(page)
  await page.click('#panel-quorum summary')
  await page.focus('#guest-303 summary')
  await page.evaluate('window.scrollTo(0, 240)')
  const before = await page.evaluate('scrollY')
  await updated(jarvis, page, 303)
  assert.is(await focused(page), 'guest-303 SUMMARY')
  assert.is(await page.evaluate('scrollY'), before)
  assert.ok(await page.evaluate(`document.querySelector('#panel-quorum details').open`))
  assert.equal(said, [])
})

updates('a row with an open menu shows that its update waits for the menu', async (t) => {
  const { browser, jarvis } = t
  const { page } = await sitDown(browser, jarvis)
  await isLive(page)
  await page.click(`${menuOf(303)} summary`)
  await showsWithin(
    jarvis,
    minutes(1),
    page,
    `document.getElementById('guest-303').dataset.waiting === ''`,
  )
  assert.ok(await page.evaluate(`document.querySelector('${menuOf(303)}').open`))
  await page.click(`${menuOf(303)} summary`)
  await showsWithin(
    jarvis,
    0,
    page,
    `document.getElementById('guest-303').dataset.waiting === undefined`,
  )
  await updated(jarvis, page, 303)
})

updates('parts of rows and the count arrive in their places', async ({ browser, jarvis }) => {
  const { page, said } = await sitDown(browser, jarvis)
  await isLive(page)
  const parts = `[...document.querySelectorAll('#guest-303 > td.cpu, #node-agent1 .dials > svg.ring, #panel-guests > header > .count')]`
  await page.evaluate(`for (const part of ${parts}) part.replaceChildren()`)
  jarvis.lab.scenarios.on('guest-crashed', '302')
  await showsWithin(
    jarvis,
    minutes(1),
    page,
    `${parts}.filter((part) => /\\d/.test(part.textContent)).length === 3`,
  )
  jarvis.lab.scenarios.off('guest-crashed')
  assert.equal(said, [])
})

updates('a change of state appears although the menu is open, and leaves it open', async (t) => {
  const { browser, jarvis } = t
  const { page } = await sitDown(browser, jarvis)
  await isLive(page)
  await page.click(`${menuOf(303)} summary`)
  jarvis.lab.scenarios.on('guest-crashed', '303')
  await showsWithin(
    jarvis,
    NEXT_POLL,
    page,
    `document.querySelector('#guest-303:is([data-is="stopped"], [data-is="crashed"])')`,
  )
  assert.ok(await page.evaluate(`document.querySelector('${menuOf(303)}').open`))
  jarvis.lab.scenarios.off('guest-crashed')
  await showsWithin(
    jarvis,
    NEXT_POLL,
    page,
    `document.querySelector('#guest-303[data-is="running"]')`,
  )
})

updates('a late answer to an action does not bring back an older row', async (t) => {
  const { page } = await sitDown(t.browser, t.jarvis)
  await isLive(page)
  const guest = guestIn(t.jarvis, 303)
  const { name } = guest
  const body = await page.locator('#guest-303').evaluate((row) => row.outerHTML)
  await page.route('**/303/reboot', async (route) => {
    guest.name = 'newer'
    await t.jarvis.clock.pass(NEXT_POLL)
    await page.waitForSelector('#guest-303 th :text("newer")')
    await route.fulfill({ body, contentType: 'text/html' })
  })
  await page.evaluate(`document.addEventListener('htmx:finally:request', ({ detail }) => {
    if (detail.ctx.request.method === 'POST') window.shown = document.querySelector('#guest-303 th a').text
  })`)
  await page.click('#guest-303 button[aria-label^="Reboot"]')
  await page.click('.confirm:popover-open .primary')
  await holds(page, 'window.shown')
  guest.name = name
  assert.is(await page.evaluate('window.shown'), 'newer')
})

updates(
  'a redirect is followed although an update has taken the form out of its row',
  async (t) => {
    const { page } = await sitDown(t.browser, t.jarvis)
    await isLive(page)
    await page.route('**/303/reboot', async (route) => {
      await page.evaluate(`document.querySelector('#guest-303 .confirm').remove()`)
      await route.fulfill({ status: 303, headers: { location: '/approvals' } })
    })
    await page.click('#guest-303 button[aria-label^="Reboot"]')
    await page.click('.confirm:popover-open .primary')
    await page.waitForURL('**/approvals')
  },
)

updates('a guest appears, is renamed, moves and vanishes while its row has focus', async (t) => {
  const { browser, jarvis } = t
  const { page, said } = await sitDown(browser, jarvis)
  const { world } = jarvis.lab
  await isLive(page)
  const base = guestIn(jarvis, 303)
  world.guests.push({ ...structuredClone(base), vmid: 304, name: 'newcomer' })
  await showsWithin(jarvis, NEXT_POLL, page, `document.getElementById('guest-304')`)
  await page.focus('#guest-304 th a')
  guestIn(jarvis, 304).name = 'renamed'
  await showsWithin(
    jarvis,
    NEXT_POLL,
    page,
    `document.querySelector('#guest-304 th a').textContent === 'renamed'`,
  )
  assert.is(await focused(page), 'guest-304 A')
  guestIn(jarvis, 304).node = 'pve'
  await showsWithin(
    jarvis,
    NEXT_POLL,
    page,
    `document.querySelector('#guest-304 .node').textContent.includes('pve')`,
  )
  assert.is(await focused(page), 'guest-304 A')
  const neighbours = await page
    .locator('#guest-304 + tr, tr:has(+ #guest-304)')
    .evaluateAll((rows) => rows.map((row) => `${row.id} A`))
  world.guests.splice(world.guests.indexOf(guestIn(jarvis, 304)), 1)
  await showsWithin(jarvis, NEXT_POLL, page, `!document.getElementById('guest-304')`)
  assert.is(await focused(page), neighbours.at(-1))
  assert.equal(said, [])
})

updates('a guest vanishes while its menu is open', async ({ browser, jarvis }) => {
  const { page, said } = await sitDown(browser, jarvis)
  const { world } = jarvis.lab
  const base = guestIn(jarvis, 303)
  world.guests.push({ ...structuredClone(base), vmid: 304, name: 'short-lived' })
  await isLive(page)
  await showsWithin(jarvis, NEXT_POLL, page, `document.getElementById('guest-304')`)
  await page.click(`${menuOf(304)} summary`)
  world.guests.splice(world.guests.indexOf(guestIn(jarvis, 304)), 1)
  await showsWithin(jarvis, NEXT_POLL, page, `!document.getElementById('guest-304')`)
  assert.not.match(await focused(page), / BODY$/)
  assert.equal(said, [])
})

updates('an action runs without leaving the page, and its row shows the result', async (t) => {
  const { browser, jarvis } = t
  const { page, said } = await sitDown(browser, jarvis)
  await isLive(page)
  await page.evaluate('window.stayed = true')
  await send(page, '#guest-100 form[action$="/start"] button')
  await showsWithin(
    jarvis,
    NEXT_POLL,
    page,
    `document.querySelector('#guest-100[data-is="running"]')`,
  )
  assert.is(await page.evaluate('window.stayed'), true)
  await page.click(`${menuOf(100)} summary`)
  await page.click(`${menuOf(100)} .item:has-text("Shut down")`)
  await send(page, '.confirm:popover-open .primary')
  await showsWithin(
    jarvis,
    NEXT_POLL,
    page,
    `document.querySelector('#guest-100[data-is="stopped"]')`,
  )
  assert.is(await page.evaluate('window.stayed'), true)
  assert.equal(said, [])
})

updates('STOP pressed by somebody else appears on every page', async ({ browser, jarvis }) => {
  const { page, said } = await sitDown(browser, jarvis)
  const other = await sitDown(browser, jarvis, '/settings')
  await isLive(page)
  await isLive(other.page)
  await send(other.page, '.bar form.stop button')
  await showsWithin(
    jarvis,
    AT_ONCE,
    page,
    `document.querySelector('.bar .stop').textContent.includes('STOPPED')`,
  )
  await showsWithin(
    jarvis,
    0,
    page,
    `document.getElementById('alarm').textContent.includes('STOP')`,
  )
  await other.page.locator('.bar .stop', { hasText: 'STOPPED' }).waitFor()
  await isLive(other.page)
  await page.click('.bar .stop.pressed > button')
  await send(page, '#release-stop .primary')
  await showsWithin(
    jarvis,
    AT_ONCE,
    other.page,
    `!document.querySelector('.bar .stop').textContent.includes('STOPPED')`,
  )
  assert.equal(said, [])
})

updates('STOP pressed while a page has no stream appears with it', async ({ browser, jarvis }) => {
  const { page } = await openTab(browser, jarvis)
  await page.route('**/live?*', (route) => route.abort())
  await page.goto(jarvis.url)
  const other = await sitDown(browser, jarvis, '/settings')
  await other.page.click('.bar form.stop button')
  await other.page.locator('.bar .stop.pressed').waitFor()
  await page.unrouteAll()
  await page.click('.bar .stop.pressed > button')
  await page.click('#release-stop .primary')
  await page.locator('.bar .stop:not(.pressed)').waitFor()
})

updates.run()
