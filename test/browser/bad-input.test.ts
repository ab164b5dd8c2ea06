/** Names of 60 characters and 50 open incidents, on a desk, a tablet and a phone, also without JavaScript. */

import type { Locator } from 'playwright-core'
import * as assert from 'uvu/assert'
import { type Cast, createCast } from '../../lab/world/default-cluster.ts'
import { minutes } from '../../lib/base/clock.ts'
import { createInspector, type Size } from '../looks/inspect.ts'
import { go } from '../looks/scene.ts'
import { holds, openTab, sitDown } from './browser.ts'
import { pagesSuite } from './pages-suite.ts'

const TABLET: Size = { width: 1024, height: 768 }
const PHONE: Size = { width: 390, height: 844, isTouch: true }
const sizes: Size[] = [{ width: 1440, height: 900 }, TABLET, PHONE]

/** Without a place to break. */
const long = (name: string) => name.replaceAll('-', '').padEnd(60, 'warehouse')

const cast = (now: number): Cast => {
  const usual = createCast({ nodes: 4, guests: 70, now, seed: 1 })
  for (const guest of usual.guests) Object.assign(guest, { name: long(guest.name), onboot: true })
  const node = usual.nodes.at(-1)!
  for (const guest of usual.guests) if (guest.node === node.name) guest.node = long(node.name)
  node.name = long(node.name)
  return usual
}

const isCritical = ({ severity }: { severity: string }) => severity === 'crit'

const bad = pagesSuite('bad input', { cast })
bad.before(async (t) => {
  const { url, lab, cookie, clock } = t.jarvis
  const headers = { origin: url, cookie: `${cookie.name}=${cookie.value}` }
  const read = async (path: string) => (await fetch(url + path, { headers })).text()
  assert.match(await read('/f/guests.json'), long('adguard'))
  // 302 is protected, so its restart waits for approval.
  await fetch(`${url}/guests/302/reboot`, { method: 'POST', headers })
  for (const guest of lab.world.guests.slice(5)) lab.world.become(guest, 'stopped')
  await clock.pass(minutes(1))
  const { open } = JSON.parse(await read('/incidents?as=json'))
  assert.ok(open.filter(isCritical).length >= 50)
})

bad('no page scrolls sideways or has text over text', async ({ browser, jarvis }) => {
  const { page } = await openTab(browser, jarvis)
  const { layoutFaults } = await createInspector(page)
  const faults: string[] = []
  for (const path of ['/', '/guests', '/nodes', '/incidents', '/approvals/1']) {
    await go(page, jarvis.url + path)
    for (const size of sizes)
      for (const fault of await layoutFaults(size)) faults.push(`${fault} (${path} ${size.width})`)
  }
  assert.equal(faults, [])
})

const isInView = async (what: Locator, { width, height }: Size) => {
  const box = (await what.first().boundingBox())!
  return box.x >= 0 && box.x + box.width <= width && box.y >= 0 && box.y + box.height <= height
}

bad('without JavaScript the first incident and its button are in view', async (t) => {
  const { page } = await openTab(t.browser, t.jarvis, { javaScriptEnabled: false })
  for (const [path, incident, button] of [
    ['/', '#panel-incidents tbody tr', '#panel-incidents .btn'],
    ['/incidents', '.problems h3', '.problems .btn'],
  ] as const) {
    await page.goto(t.jarvis.url + path)
    for (const size of sizes) {
      await page.setViewportSize(size)
      for (const part of [incident, button])
        assert.ok(await isInView(page.locator(part), size), `${part} at ${size.width}`)
    }
  }
})

bad('a dashboard that is higher than its window still lists guests', async (t) => {
  const { page } = await sitDown(t.browser, t.jarvis, '/', { viewport: TABLET })
  await holds(page, `document.querySelector('.guest-box > div').clientHeight > 90`)
})

bad('the wall shortens a name, not what is wrong with it', async ({ browser, jarvis }) => {
  const { page } = await sitDown(browser, jarvis, '/wall', { viewport: TABLET })
  assert.match(await page.innerText('#says'), /^\S{1,23}… \w.*\.$/)
})

bad.run()
