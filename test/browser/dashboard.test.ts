/** The dashboard of 70 guests: search, filters and pages, and the layout during an outage. */
import { join } from 'node:path'
import type { Page } from 'playwright-core'
import * as assert from 'uvu/assert'
import { isRunning } from '../../lab/world/types.ts'
import { seconds } from '../../lib/base/clock.ts'
import { openTestDb } from '../support/database.ts'
import { seedApprovals } from '../support/many-approvals.ts'
import { isLive, NEXT_POLL, showsWithin, sitDown } from './browser.ts'
import { pagesSuite } from './pages-suite.ts'

const dashboard = pagesSuite('the dashboard', { nodes: 4, guests: 70 })

dashboard.before(async ({ jarvis }) => {
  jarvis.lab.world.guests[0]!.name = 'long-name-'.repeat(6)
  await jarvis.clock.pass(NEXT_POLL)
})

const idsOn = (page: Page, more = '') =>
  page.locator(`.guest-box tr[id]${more}`).evaluateAll((rows) => rows.map(({ id }) => id))
const follow = (page: Page, selector: string) =>
  Promise.all([page.waitForEvent('load'), page.click(selector)])

dashboard('pages and filters reach every guest without JavaScript', async ({ browser, jarvis }) => {
  const { page } = await sitDown(browser, jarvis, '/', { javaScriptEnabled: false })
  const seen = await idsOn(page)
  while (await page.isVisible('[rel=next]')) {
    await follow(page, '[rel=next]')
    seen.push(...(await idsOn(page)))
  }
  assert.equal(seen.sort(), jarvis.lab.world.guests.map(({ vmid }) => `guest-${vmid}`).sort())
  await follow(page, '.guest-filters a:text("Stopped")')
  assert.ok((await idsOn(page)).length > 0)
  assert.equal(await idsOn(page, ':not([data-is=stopped])'), [])
})

dashboard('a search survives updates while it is typed, and its results stay live', async (t) => {
  const { world } = t.jarvis.lab
  const { page, said } = await sitDown(t.browser, t.jarvis)
  await isLive(page)
  const guest = world.guests.findLast(isRunning)!
  await page.fill('#panel-guests [name=q]', String(guest.vmid))
  // A new guest on the first page makes the stream send the whole panel.
  const last = (await idsOn(page)).at(-1)
  world.guests.find(({ vmid }) => `guest-${vmid}` === last)!.vmid += 5000
  await showsWithin(t.jarvis, NEXT_POLL, page, `!document.getElementById('${last}')`)
  await Promise.all([page.waitForEvent('load'), page.keyboard.press('Enter')])
  await isLive(page)
  assert.equal(await idsOn(page), [`guest-${guest.vmid}`])
  world.become(guest, 'stopped')
  await showsWithin(
    t.jarvis,
    NEXT_POLL,
    page,
    `document.querySelector('#guest-${guest.vmid}:not([data-is=running])')`,
  )
  assert.equal(await idsOn(page), [`guest-${guest.vmid}`])
  assert.equal(said, [])
})

dashboard('a node shows its version, and links to Proxmox', async ({ browser, jarvis }) => {
  const { page } = await sitDown(browser, jarvis)
  const link = page.locator('.software a', { hasText: /^PVE \d+\.\d+/ }).first()
  assert.match((await link.getAttribute('href'))!, /^https:\/\/[\d.]+:8006\/$/)
})

dashboard('an outage, its fix and the chat field are visible without scrolling', async (t) => {
  const db = await openTestDb(join(t.jarvis.data, 'jarvis.db'))
  seedApprovals(db, 4, t.jarvis.clock)
  db.close()
  const { page } = await sitDown(t.browser, t.jarvis)
  await isLive(page)
  t.jarvis.lab.scenarios.on('node-down', t.jarvis.lab.world.guests.at(-1)!.node)
  const fix = '#panel-incidents [data-is=failed] .advice'
  await showsWithin(t.jarvis, seconds(30), page, page.locator(fix).first())
  for (const [width, height, ...selectors] of [
    [1440, 900, fix, '#panel-incidents .btn', '.ask', '.waiting', '#panel-storage'],
    [1280, 800, fix, '#panel-incidents .btn', '.ask', '.waiting'],
    [390, 844, fix, '#panel-incidents .btn', '.guest-box tr[id]'],
  ] as const) {
    await page.setViewportSize({ width, height })
    for (const selector of selectors) {
      // One step in the page, because the stream may replace the element between two.
      const box = await page.evaluate(
        `document.querySelector('${selector}').getBoundingClientRect().toJSON()`,
      )
      assert.ok(box.height > 0 && box.y >= 0 && box.bottom <= height, `${selector} at ${width}`)
    }
  }
  await page.setViewportSize({ width: 1440, height: 900 })
  const cut = await page.evaluate(`{
    const end = document.querySelector('.guest-box > div').getBoundingClientRect().bottom;
    [...document.querySelectorAll('.guest-box tr')].map((row) => row.getBoundingClientRect())
      .filter(({ top, bottom }) => top < end - 2 && bottom > end + 2).length
  }`)
  assert.is(cut, 0)
})

dashboard.run()
