/** Search, tour, and Jarvis as an installed app. */
import type { Page } from 'playwright-core'
import * as assert from 'uvu/assert'
import { paths } from '../../lib/base/urls.ts'
import { violations } from './accessibility.ts'
import { AT_ONCE, holds, isLive, openTab, showsWithin, sitDown } from './browser.ts'
import { pagesSuite } from './pages-suite.ts'

const navigation = pagesSuite('navigation')

const searchFor = async (page: Page, text: string) => {
  await page.keyboard.press('Control+k')
  await page.keyboard.type(text)
  await page.waitForSelector('.palette [role="status"]:text-matches("^[0-9]+ result")')
}

navigation('Ctrl+K opens a guest with one Enter, and runs an action only with two', async (t) => {
  const { page, said } = await sitDown(t.browser, t.jarvis, paths.help())
  await page.click('.bar a[aria-label="Search"]')
  await page.waitForSelector('.palette li')
  await page.keyboard.press('ArrowDown')
  assert.is(await page.getAttribute(':focus', 'href'), paths.hud())
  assert.equal(await violations(page), [])
  await page.keyboard.press('Escape')
  await searchFor(page, 'homeas')
  await page.keyboard.press('Enter')
  await page.waitForURL('**/guests/303')

  const posts: string[] = []
  page.on('request', (request) => request.method() === 'POST' && posts.push(request.url()))
  await searchFor(page, 'start 100')
  await page.keyboard.down('Enter')
  await page.waitForSelector('.palette button:focus')
  // The key is still held, and repeats.
  await page.keyboard.down('Enter')
  await page.keyboard.up('Enter')
  assert.equal(posts, [])
  await page.keyboard.press('Enter')
  await page.waitForURL('**/guests/100')
  assert.equal(posts, [t.jarvis.url + paths.guestAction(100, 'start')])
  assert.equal(said, [])
})

navigation('tour and search work without JavaScript', async ({ browser, jarvis }) => {
  const { page } = await sitDown(browser, jarvis, paths.hud(), { javaScriptEnabled: false })
  assert.is(await page.locator('.tour').count(), 0)
  await page.click('text=Take the tour')
  for (const step of [2, 3, 4]) {
    await page.click('.tour a:text("Next")')
    await page.waitForSelector(`text=Step ${step} of 4`)
  }
  await page.click('.tour a:text("Back")')
  await page.click('text=Skip the tour')
  await page.waitForURL('**/incidents')
  await page.click('.bar a[aria-label="Search"]')
  await page.fill('[name="q"]', 'stop 303')
  await page.keyboard.press('Enter')
  assert.is(await page.getAttribute('.results form', 'action'), paths.guestAction(303, 'stop'))
})

navigation('a phone folds unused filters, and / leads into the message field', async (t) => {
  const viewport = { width: 360, height: 800 }
  const { page } = await sitDown(t.browser, t.jarvis, paths.tasks(), { viewport })
  assert.not.ok(await page.isVisible('#filter-type'))
  await page.click('.filter-box > summary')
  await page.selectOption('#filter-type', 'vzdump')
  await page.click('text="Show"')
  await page.waitForURL(/type=vzdump/)
  assert.ok(await page.isVisible('#filter-type'))
  await page.keyboard.press('/')
  await page.waitForSelector('#ask-text:focus')
})

navigation('in landscape the menu is beside the page', async ({ browser, jarvis }) => {
  const viewport = { width: 667, height: 375 }
  const { page } = await sitDown(browser, jarvis, paths.hud(), { viewport, hasTouch: true })
  const menu = (await page.locator('nav.foot').boundingBox())!
  assert.ok(menu.x + menu.width <= (await page.locator('main').boundingBox())!.x)
  await page.tap('.foot a[href="/search"]')
  await page.waitForURL('**/search')
  assert.is(await page.evaluate('document.documentElement.scrollWidth'), viewport.width)
  await page.tap('.tiles a[href="/help"]')
  await page.waitForURL('**/help')
})

navigation('the installed app shows a badge, and since when Jarvis is away', async (t) => {
  const { page } = await openTab(t.browser, t.jarvis, { isApart: true })
  // Headless Chromium installs no apps and has no icon for a badge.
  await page.addInitScript(
    'navigator.standalone = true; navigator.setAppBadge = (n) => { window.badge = n }',
  )
  const opened = Date.now()
  await page.goto(t.jarvis.url + paths.help())
  await isLive(page)
  await holds(page, 'navigator.serviceWorker.controller && window.badge === 0')
  const headers = { origin: t.jarvis.url, accept: 'application/json' }
  // The owner's own question is no pending approval, so a script asks.
  const form = { name: 'script', scope: 'operate', expires: '' }
  const made = await page.request.post(t.jarvis.url + paths.tokens(), { headers, form })
  const authorization = `Bearer ${/jv_[\w-]{20,}/.exec(await made.text())}`
  await page.request.post(`${t.jarvis.url}/api/tools/execute`, {
    headers: { authorization },
    data: { tool: 'guest_stop', args: { vmid: 303 } },
  })
  await showsWithin(t.jarvis, AT_ONCE, page, 'window.badge === 1')
  const manifest = await page.request.get(t.jarvis.url + paths.asset('app.webmanifest'))
  for (const { src, sizes } of (await manifest.json()).icons) {
    const png = await (await page.request.get(t.jarvis.url + src)).body()
    assert.is(`${png.readUInt32BE(16)}x${png.readUInt32BE(20)}`, sizes)
  }

  await t.jarvis.stop()
  const stopped = Date.now()
  await page.reload()
  const since = Date.parse((await page.getAttribute('#since time', 'datetime'))!)
  assert.ok(opened <= since && since <= stopped)
  await t.jarvis.restart()
  await page.evaluate(`dispatchEvent(new Event('online'))`)
  await page.waitForSelector('h1:text("Help")')
})

navigation.run()
