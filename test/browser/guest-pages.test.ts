/** Scripts of single pages: filter chips, the cursor of graphs, the copy button, the way to a card. */
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { paths } from '../../lib/base/urls.ts'
import { openTestDb } from '../support/database.ts'
import { seedApprovals } from '../support/many-approvals.ts'
import { isLive, NEXT_POLL, openTab, send, showsWithin, sitDown } from './browser.ts'
import { pagesSuite } from './pages-suite.ts'

const PHONE = { width: 360, height: 800 }

const pages = pagesSuite('scripts of single pages')

// Backups and addresses are read after the first poll.
pages.before(({ jarvis }) => jarvis.clock.pass(NEXT_POLL))

pages('on a phone each chip shows as many guests as the server counted', async (t) => {
  const { page, said } = await sitDown(t.browser, t.jarvis, paths.guests(), { viewport: PHONE })
  const chips = ['vm', 'ct', 'running', 'all'].map((name) =>
    page.locator(`[data-only="${name}"] .fig`),
  )
  const counts = await Promise.all(chips.map((chip) => chip.innerText()))
  await isLive(page)
  for (const [i, chip] of chips.entries()) {
    await chip.click()
    await chip.and(page.locator('[aria-current=true] .fig')).waitFor()
    assert.is(await page.locator('.guests tr[id]:visible').count(), Number(counts[i]))
  }
  assert.not.ok(await page.isVisible('[data-only="unknown"]'))
  assert.equal(said, [])
})

pages('on a phone a stopped guest has Start in sight, and its gap is not filled', async (t) => {
  const { page } = await sitDown(t.browser, t.jarvis, paths.guest(100), { viewport: PHONE })
  const start = await page.getByRole('button', { name: /^Start/ }).boundingBox()
  assert.ok(start!.y + start!.height < PHONE.height)
  assert.is(await page.evaluate('getComputedStyle(document.querySelector(".gap")).fill'), 'none')
})

pages(
  'a guest’s page begins with power buttons and problems, and has no empty panel',
  async (t) => {
    const { page, said } = await sitDown(t.browser, t.jarvis, paths.guest(303), { viewport: PHONE })
    const ids = 'action-reboot problems apps cpu log backups actions settings edit monitoring'
    const tops: number[] = []
    for (const id of ids.split(' ')) tops.push((await page.locator(`#${id}`).boundingBox())!.y)
    assert.equal(
      tops,
      tops.toSorted((a, b) => a - b),
    )
    assert.ok(tops[1]! < PHONE.height / 2)
    assert.is(await page.locator('#settings #edit').count(), 1)
    assert.is(await page.locator('#snapshots, #changes, .head .compare').count(), 0)
    await page.locator('#log').scrollIntoViewIfNeeded()
    await page.waitForSelector('#log :text("no SSH key is configured")')
    assert.equal(said, [])
  },
)

pages('on a phone the chip for backups shows their age', async (t) => {
  const { page } = await sitDown(t.browser, t.jarvis, paths.guests(), { viewport: PHONE })
  await page.click('[data-only="no-backup"]')
  assert.is(await page.innerText('#guest-303 .saved:visible'), 'never')
})

pages('on a phone the results for a selection fit the screen', async (t) => {
  const { page } = await sitDown(t.browser, t.jarvis, paths.guests(), { viewport: PHONE })
  await page.check('#guest-300 .pick input')
  await page.click('#selection [value=shutdown]')
  await page.click('#review button')
  const decide = await page.locator('#results button').boundingBox()
  assert.ok(decide!.x + decide!.width < PHONE.width)
  await page.click('#results button')
  await page.click('dialog #approval .refuse')
  await page.waitForSelector('dialog.asked', { state: 'detached' })
  assert.is(new URL(page.url()).pathname, paths.guests())
})

pages('a guest is found by its address, and compared with a running one', async (t) => {
  const { page } = await sitDown(t.browser, t.jarvis, paths.guests())
  const address = await page.innerText('#guest-303 .ip:has-text(".")')
  await page.goto(t.jarvis.url + paths.search(`restart ${address}`))
  assert.is(await page.locator('main .results button').count(), 0)
  await page.goto(t.jarvis.url + paths.search(address))
  await page.click('main .results >> text=homeassistant')
  assert.is(await page.inputValue('[name=with]'), '103')
})

pages('pointer and keys move one cursor over all graphs', async (t) => {
  const { page, said } = await sitDown(t.browser, t.jarvis, paths.guest(303))
  const readings = () => page.locator('.graph-reading:visible').allInnerTexts()
  const times = async () => (await readings()).map((text) => text.split('\n')[0])
  await page.hover('#cpu .plot')
  const [time] = await times()
  assert.equal(await times(), [time, time, time, time])
  assert.match((await readings())[0]!, /\d\s% of \d cores/)
  await page.press('#cpu .graph', 'ArrowLeft')
  assert.is.not((await times())[3], time)
  await page.keyboard.press('Escape')
  assert.equal(await readings(), [])
  assert.equal(said, [])
})

pages('a wall key is copied without the clipboard object, as over plain http', async (t) => {
  const { page } = await sitDown(t.browser, t.jarvis, paths.wallKeys())
  await page.fill('#wall-name', 'hall')
  await page.click('text=Create wall key')
  await page.waitForSelector('[data-copy]')
  await page.evaluate('delete Navigator.prototype.clipboard')
  await page.click('[data-copy]')
  await page.press('#wall-name', 'Control+V')
  assert.match(await page.inputValue('#wall-name'), '/wall?key=jw_')
})

pages('the button in the row of a protected guest leads to the open card', async (t) => {
  const { page, said } = await sitDown(t.browser, t.jarvis, paths.guests())
  await isLive(page)
  await page.click('#guest-302 button[aria-label^="Reboot"]')
  await page.waitForSelector('.question')
  assert.equal(said, [])
})

pages('a row keeps its checkbox through its own action', async (t) => {
  const { page, said } = await sitDown(t.browser, t.jarvis, paths.guests())
  await isLive(page)
  await page.check('#guest-100 .pick input')
  await send(page, '#guest-100 button[aria-label^="Start"]')
  await showsWithin(t.jarvis, NEXT_POLL, page, page.locator('#guest-100[data-is=running] :checked'))
  assert.equal(said, [])
})

pages('a page comes before its slow readings, which follow even without JavaScript', async (t) => {
  const slow = [
    [paths.node('pve', 'week'), '#services summary'],
    [paths.guest(302), '#settings :text("eth0 ")'],
    [paths.storage('pve/local'), '#content[data-state=fresh]'],
  ] as const
  for (const javaScriptEnabled of [true, false]) {
    const { page, said } = await openTab(t.browser, t.jarvis, { javaScriptEnabled })
    for (const [path, reading] of slow) {
      const first = await page.goto(t.jarvis.url + path, { waitUntil: 'commit' })
      if (javaScriptEnabled) assert.match(await first!.text(), 'Asking Proxmox')
      await page.waitForSelector(reading)
      await page.waitForSelector('main:not(:has-text("Asking Proxmox"))')
      assert.match(page.url(), path)
    }
    assert.equal(said, [])
  }
})

pages('the address of a guest follows into the head of its page', async (t) => {
  const { net } = t.jarvis.lab.world.guests.find(({ vmid }) => vmid === 302)!
  // The head leaves out the loopback addresses of the lab, unless they are written like this.
  net.ip = `::ffff:${net.ip}`
  await t.jarvis.clock.pass(NEXT_POLL)
  const { page } = await sitDown(t.browser, t.jarvis, paths.guest(302))
  await page.waitForSelector('main:not(:has-text("Asking Proxmox"))')
  assert.match(await page.innerText('.subject'), net.ip)
})

pages('among many approvals on the HUD, no button lies over another card', async (t) => {
  const db = await openTestDb(join(t.jarvis.data, 'jarvis.db'))
  seedApprovals(db, 21, t.jarvis.clock)
  db.close()
  const { page } = await sitDown(t.browser, t.jarvis)
  for (const width of [600, 768, 1920]) {
    await page.setViewportSize({ width, height: 1080 })
    const button = await page.locator('.waiting .refuse').first().boundingBox()
    const nextCard = await page.locator('.waiting').nth(1).boundingBox()
    assert.ok(button!.y + button!.height <= nextCard!.y, `at ${width}`)
  }
})

pages.run()
