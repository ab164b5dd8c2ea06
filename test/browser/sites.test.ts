/** Two clusters with equal names and a standalone host, in one browser. */
import type { Browser } from 'playwright-core'
import * as assert from 'uvu/assert'
import { seconds } from '../../lib/base/clock.ts'
import { createInspector, LAPTOP, PHONE } from '../looks/inspect.ts'
import { go } from '../looks/scene.ts'
import { serveSteeredJarvis } from '../support/served-jarvis.ts'
import { steeredClock } from '../support/steered-clock.ts'
import { stateIn } from '../support/test-jarvis.ts'
import { openLab } from '../support/test-lab.ts'
import { browserSuite, isLive, openChromium, showsWithin, sitDown } from './browser.ts'

const sites = browserSuite<{ browser: Browser }>('sites in a browser')
sites.before(async (t) => {
  t.browser = await openChromium()
})
sites.after(({ browser }) => browser.close())

sites('one dashboard shows all sites, and a button acts in its own', async ({ browser }) => {
  const clock = steeredClock()
  const [berlin, shop] = await Promise.all([openLab({ clock }), openLab({ clock, nodes: 1 })])
  const jarvis = await serveSteeredJarvis({ sites: { berlin, shop } }, clock)
  const { page, said } = await sitDown(browser, jarvis)
  try {
    await page.getByText('3 of 3 sites with quorum').waitFor()
    for (const name of ['Home', 'berlin:Home', 'shop:Home'])
      await page.locator('#panel-nodes').getByRole('link', { name, exact: true }).waitFor()
    await shop.stop()
    const { layoutFaults } = await createInspector(page)
    for (const path of ['/', '/guests', '/guests/berlin:303', '/wall']) {
      await go(page, jarvis.url + path)
      for (const view of [PHONE, LAPTOP]) assert.equal(await layoutFaults(view), [], path)
    }

    await page.setViewportSize({ width: 1920, height: 1080 })
    await page.goto(`${jarvis.url}/guests`)
    await page
      .getByRole('navigation', { name: 'Sites' })
      .getByRole('link', { name: 'berlin' })
      .click()
    await isLive(page)
    await page.getByRole('link', { name: /^Running/ }).click()
    await page.waitForURL(/only=running/)
    for (const ref of await page
      .locator('.pick input')
      .evaluateAll((all) => all.map((box) => box.getAttribute('value'))))
      assert.match(ref!, /^berlin:/)
    await page.locator('#guest-berlin_3a303 td').nth(2).click()
    await page
      .locator('#pane [data-vmid="berlin:303"]')
      .getByRole('button', { name: 'Shut down' })
      .click()
    await page.click('.confirm:popover-open .primary')
    await page.locator('#guest-berlin_3a303').waitFor({ state: 'detached' })
    assert.equal(
      [jarvis.lab, berlin, shop].map((lab) => stateIn(lab, 303)),
      ['running', 'stopped', 'running'],
    )

    await page.goto(`${jarvis.url}/?site=berlin`)
    await isLive(page)
    jarvis.lab.scenarios.on('node-down', 'agent1')
    berlin.scenarios.on('node-down', 'agent')
    const lost = page
      .locator('#panel-incidents')
      .getByText(/berlin:agent\b/)
      .first()
    await showsWithin(jarvis, seconds(30), page, lost)
    assert.not.match(await page.locator('#panel-nodes').innerText(), 'shop:')

    await page.goto(`${jarvis.url}/`)
    await page.getByText('2 of 3 sites with quorum').waitFor()
    await page.locator('#panel-incidents').getByText('The cluster (shop)').waitFor()
    const { open } = await (
      await page.request.get(`${jarvis.url}/incidents?site=shop`, {
        headers: { accept: 'application/json' },
      })
    ).json()
    const urgent = open.filter(({ severity }) => severity === 'crit')
    assert.equal(
      urgent.map(({ object }: { object: string }) => object),
      ['cluster/shop'],
    )
    assert.equal(said, [])
  } finally {
    await page.close()
    await Promise.all([jarvis.close(), berlin.stop(), shop.stop()])
  }
})

sites.run()
