/** What a new owner, and somebody whom they invite, see on a laptop and a phone. */
import type { Browser, Page } from 'playwright-core'
import * as assert from 'uvu/assert'
import { paths } from '../../lib/base/urls.ts'
import { updatesPage } from '../../views/updates/updates.ts'
import { alice, bob } from '../support/cast.ts'
import { type SteeredJarvis, serveSteeredJarvis } from '../support/served-jarvis.ts'
import { browserSuite, isLive, NEXT_POLL, openChromium, showsWithin, sitDown } from './browser.ts'

const day = browserSuite<{ browser: Browser; jarvis: SteeredJarvis; page: Page }>('the first day')

day.before(async (t) => {
  t.browser = await openChromium()
  t.jarvis = await serveSteeredJarvis()
  await t.jarvis.clock.pass(NEXT_POLL)
  t.page = (await sitDown(t.browser, t.jarvis)).page
})
day.after(async (t) => {
  await t.browser.close()
  await t.jarvis.close()
})

const boxOf = async (page: Page, selector: string) =>
  (await page.locator(selector).first().boundingBox())!

day('what was noticed shows whole rows only, as many as fit', async ({ page }) => {
  await page.waitForSelector('#noticed li')
  for (const [width, height, least] of [
    [1920, 1080, 3],
    [1440, 900, 2],
    [1366, 768, 1],
  ] as const) {
    await page.setViewportSize({ width, height })
    // In one step, because the stream would take the copied rows away.
    const seen = await page.evaluate<{ end: number; rows: number[]; high: number }>(`{
      const list = document.querySelector('#noticed ul')
      while (list.children.length < 5) list.append(list.children[0].cloneNode(true))
      const endOf = (element) => element.getBoundingClientRect().bottom;
      ({ end: endOf(list.closest('.panel')), rows: [...list.children].map(endOf).filter(Boolean),
        high: document.documentElement.scrollHeight })
    }`)
    const about = `${width}: ${JSON.stringify(seen)}`
    assert.ok(seen.end > 0 && seen.rows.length >= least, about)
    assert.ok(Math.max(...seen.rows) <= seen.end && seen.high <= height, about)
  }
})

day('the overview leads to alerts until a channel exists', async ({ page, jarvis }) => {
  const offered = () => page.locator('#to-connect li a:visible').allTextContents()
  assert.equal(await offered(), ['Set up alerts', 'See proposed checks', 'Connect SSH'])
  await page.request.post(jarvis.url + paths.alerts(), {
    headers: { origin: jarvis.url },
    form: {
      kind: 'ntfy',
      name: 'phone',
      server: 'http://127.0.0.1:9',
      topic: 'home',
      password: alice.password,
    },
  })
  await page.reload()
  assert.equal(await offered(), ['See proposed checks', 'Connect SSH'])
})

day('on a phone a sign stays beside its words, and the next step comes first', async (t) => {
  const { page, jarvis } = t
  await page.setViewportSize({ width: 360, height: 800 })
  await isLive(page)
  jarvis.lab.scenarios.on('guest-crashed', '303')
  await showsWithin(jarvis, NEXT_POLL, page, page.locator('#sentence a.failed'))
  assert.ok((await boxOf(page, 'h1 a')).x > (await boxOf(page, 'h1 .glyph')).x)
  await page.goto(
    jarvis.url + (await page.getAttribute('#panel-incidents [data-is=failed] a', 'href')),
  )
  assert.ok((await boxOf(page, 'h1')).x > (await boxOf(page, '.subject .glyph')).x)
  assert.ok((await boxOf(page, '#next')).y < (await boxOf(page, '#evidence')).y)
})

day('the schedule fits a phone', async ({ page, jarvis }) => {
  await page.goto(`${jarvis.url}/settings/schedule`)
  assert.is(await page.evaluate('document.documentElement.scrollWidth'), 360)
})

day('a node that needs a reboot fits the page of updates', async ({ page, jarvis }) => {
  const kernel = { running: '6.17.4-1-pve', next: '6.17.9-1-pve', needsReboot: true }
  const last = { job: 1, at: 0, text: '', outcome: 'interrupted' }
  const nodes = [{ name: 'agent1', waiting: 1, security: 0, kernel, last }]
  const schedule = { words: '', lacking: [], tags: [] }
  const sites = [
    { hasSsh: true, guests: [], nodes, schedule, probations: [], holds: [], unseen: [] },
  ]
  const { body } = updatesPage({ now: 0, mayAct: true, sites, all: { form: 'nodes' } })
  await page.goto(jarvis.url + paths.updates())
  await page.locator('main').evaluate((main, html) => (main.innerHTML = html), String(body))
  for (const width of [1280, 800, 360]) {
    await page.setViewportSize({ width, height: 800 })
    assert.is(await page.evaluate('document.documentElement.scrollWidth'), width)
    const name = await boxOf(page, '.updates-nodes tbody th label')
    assert.ok(name.height < 48, `the name has one line at ${width}`)
    const state = await boxOf(page, '.updates-nodes td:has-text("Reboot required")')
    assert.ok(state.width > 200, `the kernel has room at ${width}`)
  }
})

day('who may only read is offered no action on the overview', async ({ page, jarvis }) => {
  const post = (path: string, form: Record<string, string>) =>
    page.request.post(jarvis.url + path, {
      headers: { origin: jarvis.url, accept: 'text/html' },
      form,
    })
  const offers = async () => {
    await page.goto(jarvis.url + paths.hud())
    return page.locator('main form[method="post"] button:visible').count()
  }
  await page.setViewportSize({ width: 1920, height: 1080 })
  assert.ok((await offers()) > 0)
  const made = await post('/settings/invitations', { role: 'view', password: alice.password })
  const code = /code=([\w-]+)/.exec(await made.text())![1]!
  await post('/invitation', { code, ...bob, again: bob.password })
  assert.is(await offers(), 0)
  assert.ok(await page.isVisible('#guest-303'))
})

day.run()
