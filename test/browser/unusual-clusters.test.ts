/** The layout with few nodes and guests, the longest names and 40 tags. many-guests.test.ts has 800. */

import type { Browser } from 'playwright-core'
import * as assert from 'uvu/assert'
import { createInspector, LAPTOP, PHONE } from '../looks/inspect.ts'
import { go } from '../looks/scene.ts'
import { serveSteeredJarvis } from '../support/served-jarvis.ts'
import { browserSuite, NEXT_POLL, openChromium, openTab } from './browser.ts'

const clusters = browserSuite<{ browser: Browser }>('unusual clusters')
clusters.before(async (t) => {
  t.browser = await openChromium()
})
clusters.after(({ browser }) => browser.close())

/** The longest label of a host name, without a place to break. */
const name = 'warehouse'.repeat(7)
const tags = Array.from({ length: 40 }, (_, i) => `department${i}`)

const cases = [
  { nodes: 1, guests: 0, pages: ['/guests', '/', '/nodes', '/wall'] },
  {
    nodes: 1,
    guests: 1,
    pages: [
      '/guests',
      '/',
      '/guests/100',
      '/guests/100/console',
      '/nodes/Home',
      '/search?q=ware',
      '/incidents',
      '/settings/protection',
      '/wall',
    ],
  },
  { nodes: 4, guests: 60, pages: ['/guests', '/', '/guests/100/compare?with=103'] },
]

for (const { pages, ...size } of cases)
  clusters(`${size.nodes} nodes and ${size.guests} guests fit a phone and a laptop`, async (t) => {
    const jarvis = await serveSteeredJarvis(size)
    assert.is(jarvis.lab.world.guests.length, size.guests)
    for (const guest of jarvis.lab.world.guests.slice(0, 5)) Object.assign(guest, { name, tags })
    await jarvis.clock.pass(NEXT_POLL)
    const { page, said } = await openTab(t.browser, jarvis)
    try {
      const state = async () => (await page.request.get(`${jarvis.url}/f/guests.json`)).text()
      if (size.guests > 0) assert.match(await state(), name)
      const { layoutFaults } = await createInspector(page)
      const faults: string[] = []
      for (const path of pages) {
        await go(page, jarvis.url + path)
        for (const view of [LAPTOP, PHONE])
          for (const fault of await layoutFaults(view))
            faults.push(`${fault} (${path} ${view.width})`)
      }
      assert.equal([...faults, ...said], [])
    } finally {
      await page.close()
      await jarvis.close()
    }
  })

clusters.run()
