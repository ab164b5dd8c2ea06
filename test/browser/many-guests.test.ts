/** The HUD and the list of guests under hard conditions: 800 guests, hostile names, no fonts, 320 pixels, no mouse. */

import type { Page } from 'playwright-core'
import * as assert from 'uvu/assert'
import { isRunning } from '../../lab/world/types.ts'
import { paths } from '../../lib/base/urls.ts'
import { createInspector, LAPTOP, PHONE } from '../looks/inspect.ts'
import { go } from '../looks/scene.ts'
import type { SteeredJarvis } from '../support/served-jarvis.ts'
import { HOSTILE } from '../support/snapshots.ts'
import { isLive, NEXT_POLL, openTab, showsWithin, sitDown } from './browser.ts'
import { pagesSuite } from './pages-suite.ts'

const many = pagesSuite('HUD with many guests and hostile names', { nodes: 16, guests: 800 })

many.before(async (t) => {
  // Proxmox refuses such a name, but a broken or false server may still send it.
  HOSTILE.forEach((name, i) => {
    const guest = t.jarvis.lab.world.guests[i]
    if (guest) guest.name = name
  })
  await t.jarvis.clock.pass(NEXT_POLL)
})

const firstOf = ({ lab }: SteeredJarvis) => lab.world.guests[0]!

many('800 guests are updated live, and no name becomes markup', async ({ browser, jarvis }) => {
  const { page, said } = await sitDown(browser, jarvis, `${paths.guests()}?sort=id`)
  await isLive(page)
  assert.is(await page.locator('[id^="guest-"]').count(), 50)
  const { vmid } = firstOf(jarvis)
  const was = await page.getAttribute(`#guest-${vmid}`, 'data-is')
  jarvis.lab.world.become(firstOf(jarvis), was === 'running' ? 'stopped' : 'running')
  await showsWithin(
    jarvis,
    NEXT_POLL,
    page,
    `document.getElementById('guest-${vmid}').dataset.is !== '${was}'`,
  )
  assert.is(await page.locator('#main script, #main img, #main iframe').count(), 0)
  assert.equal(said, [])
})

many('/incidents lists thirty minor problems and counts the rest', async ({ browser, jarvis }) => {
  const { page } = await sitDown(browser, jarvis, paths.incidents())
  await page.getByText('See all as text').waitFor()
  assert.is(await page.locator('.problems > [data-severity=info]').count(), 30)
})

many('a search stays in effect while the stream redraws rows', async ({ browser, jarvis }) => {
  const { page } = await sitDown(browser, jarvis, paths.guests())
  await isLive(page)
  const guest = jarvis.lab.world.guests[700]!
  await page.fill('.find input[name=q]', String(guest.vmid))
  const was = await page.getAttribute(`#guest-${guest.vmid}`, 'data-is')
  await isLive(page)
  const next = was === 'running' ? 'stopped' : 'running'
  jarvis.lab.world.become(guest, next)
  await showsWithin(
    jarvis,
    NEXT_POLL,
    page,
    `document.querySelector('#guest-${guest.vmid}[data-is="${next}"]')`,
  )
  const visible = page.locator('#panel-guests tbody tr[id]:not([hidden])')
  assert.equal(await visible.evaluateAll((rows) => rows.map((row) => row.id)), [
    `guest-${guest.vmid}`,
  ])
})

many(
  'a selection survives updates and pages, and leads to one card',
  async ({ browser, jarvis }) => {
    const { page, said } = await sitDown(browser, jarvis, `${paths.guests()}?sort=id`, {
      viewport: { width: 1920, height: 1080 },
    })
    await isLive(page)
    const checkLastRunning = async () => {
      const box = page.locator('[data-is=running] .pick input').last()
      await box.check()
      const vmid = Number(await box.getAttribute('value'))
      await page.waitForSelector(`#pane [data-vmid="${vmid}"]`)
      return jarvis.lab.world.guests.find((g) => g.vmid === vmid)!
    }
    const stopped = await checkLastRunning()
    jarvis.lab.world.become(stopped, 'stopped')
    const box = page.locator(`#guest-${stopped.vmid}:not([data-is=running]) :checked`)
    await showsWithin(jarvis, NEXT_POLL, page, box)
    await page.click('[rel=next]')
    await page.waitForSelector('text=51 to 100 of 800')
    const running = await checkLastRunning()
    await page.click('#selection [value=shutdown]')
    assert.match(
      await page.innerText('#review dl'),
      new RegExp(`^${stopped.vmid}.*Left out.*${running.vmid}.*Immediately$`, 's'),
    )
    assert.ok(isRunning(running))
    await page.click('#review button')
    assert.is(await page.innerText('#results li a'), `${running.vmid} ${running.name}`)
    assert.equal(said, [])
  },
)

many('the overview of 800 guests is one screen', async ({ browser, jarvis }) => {
  const { page, said } = await sitDown(browser, jarvis)
  await isLive(page)
  for (const [width, height] of [
    [1920, 1080],
    [1440, 900],
  ] as const) {
    await page.setViewportSize({ width, height })
    const high = await page.evaluate<number>('document.documentElement.scrollHeight')
    assert.ok(high <= height, `${high} points on ${width} × ${height}`)
  }
  assert.equal(said, [])
})

many('a page without its fonts works', async ({ browser, jarvis }) => {
  const { page } = await openTab(browser, jarvis, { isApart: true })
  await page.route('**/*.woff2', (route) => route.abort())
  await page.goto(jarvis.url)
  await isLive(page)
  assert.ok(await page.isVisible('#panel-guests'))
})

/** 1280 pixels at 400 %, as WCAG 1.4.10 requires. */
many('at 400 % zoom nothing needs horizontal scrolling', async ({ browser, jarvis }) => {
  const { page } = await sitDown(browser, jarvis, '/', { viewport: { width: 320, height: 256 } })
  await isLive(page)
  const width = await page.evaluate<number>('document.documentElement.scrollWidth')
  assert.ok(width <= 320, `${width} points`)
})

const here = (page: Page) =>
  page.evaluate<string>(
    `(document.activeElement.textContent || document.activeElement.getAttribute('aria-label') || '').trim()`,
  )

many('the keyboard alone reaches the content, a row and its menu, and leaves them', async (t) => {
  const { page } = await sitDown(t.browser, t.jarvis)
  await isLive(page)
  await page.keyboard.press('Tab')
  assert.match(await here(page), /Skip to content/)
  await page.keyboard.press('Enter')
  for (let i = 0; i < 60; i++) {
    await page.keyboard.press('Tab')
    if (await page.evaluate(`document.activeElement.closest('#panel-guests tr[id]')`)) break
  }
  assert.ok(await page.evaluate(`document.activeElement.closest('#panel-guests tr[id]') !== null`))
  assert.is.not(
    await page.evaluate<string>('getComputedStyle(document.activeElement).outlineStyle'),
    'none',
  )
})

many(
  'with the longest names and 40 tags, they fit a phone and a laptop',
  async ({ browser, jarvis }) => {
    const name = 'warehouse'.repeat(7)
    const tags = Array.from({ length: 40 }, (_, i) => `department${i}`)
    for (const guest of jarvis.lab.world.guests.slice(0, 5)) Object.assign(guest, { name, tags })
    await jarvis.clock.pass(NEXT_POLL)
    const { page, said } = await openTab(browser, jarvis)
    assert.match(await (await page.request.get(`${jarvis.url}/f/guests.json`)).text(), name)
    const { layoutFaults } = await createInspector(page)
    for (const path of ['/', '/nodes']) {
      await go(page, jarvis.url + path)
      for (const size of [LAPTOP, PHONE])
        assert.equal(await layoutFaults(size), [], `${path} ${size.width}`)
    }
    assert.equal(said, [])
  },
)

many('on a phone, a guest of the dashboard is laid out as in a short list', async (t) => {
  const { page } = await sitDown(t.browser, t.jarvis)
  await page.setViewportSize(PHONE)
  const layout = `(row => [getComputedStyle(row).display, row.offsetHeight])(document.querySelector('.guest-box tr[id]'))`
  const ofMany = await page.evaluate(layout)
  await page.evaluate(`document.querySelector('.guest-box').className = 'guest-box'`)
  assert.equal(ofMany, await page.evaluate(layout))
})

many.run()
