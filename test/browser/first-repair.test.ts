/** The one browser test of `npm test`: the owner logs in, and watches Jarvis repair a guest. */
import type { Browser } from 'playwright-core'
import * as assert from 'uvu/assert'
import { seconds } from '../../lib/base/clock.ts'
import { paths } from '../../lib/base/urls.ts'
import { alice } from '../support/cast.ts'
import { type SteeredJarvis, serveSteeredJarvis } from '../support/served-jarvis.ts'
import { stateIn } from '../support/test-jarvis.ts'
import { browserSuite, isLive, openChromium, openPage, showsWithin } from './browser.ts'
import { post } from './demo.ts'

const first = browserSuite<{ browser: Browser; jarvis: SteeredJarvis }>('a repair in the browser')
first.before(async (t) => {
  t.browser = await openChromium()
  t.jarvis = await serveSteeredJarvis({ repairs: true })
})
first.after(async (t) => {
  await t.browser.close()
  await t.jarvis.close()
})

const PANEL = `document.querySelector('#panel-incidents')`

first('after the login, a crashed guest is started and its incident resolved', async (t) => {
  const { browser, jarvis } = t
  const { page, said } = await openPage(await browser.newPage(), jarvis, paths.hud())
  await page.fill('#password', alice.password)
  await page.keyboard.press('Enter')
  await isLive(page)
  await post(page, paths.machinesAction('level'), { level: '4', agreed: '4' })

  await jarvis.clock.hold(async () => {
    jarvis.lab.scenarios.on('guest-crashed', '303')
    assert.is(stateIn(jarvis.lab, 303), 'stopped')
    const isStarted = `/Jarvis started it/.test(${PANEL}.textContent)`
    await showsWithin(jarvis, seconds(30), page, isStarted)
    assert.is(stateIn(jarvis.lab, 303), 'running')
    const isResolved = `document.querySelector('#panel-incidents [data-is="proven"]')`
    await showsWithin(jarvis, seconds(30), page, isResolved)
  })
  assert.match(await page.innerText('#panel-incidents [data-is="proven"]'), 'homeassistant is back')
  assert.is(await page.getAttribute('#guest-303', 'data-is'), 'running')
  assert.equal(said, [])
})

first.run()
