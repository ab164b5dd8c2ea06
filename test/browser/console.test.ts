/** Consoles in a browser: noVNC and xterm on the simulated cluster. */
import type { Browser, Page } from 'playwright-core'
import * as assert from 'uvu/assert'
import { paths } from '../../lib/base/urls.ts'
import { CHROMIUM, missing, suiteNeeding } from '../support/requirements.ts'
import { type ServedJarvis, serveTestJarvis } from '../support/served-jarvis.ts'
import { holds, openChromium, sitDown } from './browser.ts'

type World = { browser: Browser; jarvis: ServedJarvis }
const consoles = suiteNeeding<World>('consoles in a browser', missing(CHROMIUM))
consoles.before(async (t) => {
  t.jarvis = await serveTestJarvis({ mayManage: true })
  t.browser = await openChromium()
})
consoles.after(async (t) => {
  await t.browser?.close()
  await t.jarvis?.close()
})

const reaches = (page: Page, state: string) => page.waitForSelector(`#console[data-state=${state}]`)
const hasTextInRow = (row: number) =>
  `document.querySelector('#console canvas').getContext('2d').getImageData(0, ${row * 13}, 80, 13).data.includes(0xd0)`

consoles(
  'a VM shows its screen, takes keys, and comes back after it was off',
  async ({ browser, jarvis }) => {
    const { page, said } = await sitDown(browser, jarvis, paths.guest(103))
    await page.getByRole('link', { name: 'Console' }).click()
    await reaches(page, 'open')
    await holds(page, `${hasTextInRow(1)} && !${hasTextInRow(3)}`)
    await page.keyboard.type('hostname\n')
    await holds(page, hasTextInRow(3))
    await page.keyboard.press('Shift+Escape')
    await holds(page, "document.activeElement.dataset.key === 'Escape'")
    // Chromium comments on the way in which this test reads pixels.
    assert.equal(
      said.filter((line) => !line.includes('getImageData')),
      [],
    )

    await page.getByLabel('Text to type').fill('exit\n')
    await page.getByRole('button', { name: 'Send text' }).click()
    await page.getByRole('button', { name: 'Reconnect' }).click()
    await reaches(page, 'open')

    const { world } = jarvis.lab
    world.kill(world.guest(103)!)
    await reaches(page, 'off')
    world.become(world.guest(103)!, 'running')
    await reaches(page, 'open')
    await page.close()
  },
)

consoles('a container has a console without SSH, on a phone too', async ({ browser, jarvis }) => {
  const viewport = { width: 360, height: 740 }
  const { page, said } = await sitDown(browser, jarvis, paths.console(303), { viewport })
  await reaches(page, 'open')
  await page.keyboard.type('echo he""llo\n')
  await holds(page, "document.querySelector('.xterm-rows').textContent.includes('hello')")
  assert.is(await page.evaluate('document.documentElement.scrollWidth'), viewport.width)
  assert.equal(said, [])
  await page.close()
})

consoles('the console of a stopped guest offers to start it', async ({ browser, jarvis }) => {
  const { page } = await sitDown(browser, jarvis, paths.console(100))
  await page.getByText('The guest is off. The console opens when it starts.').waitFor()
  await page.getByRole('button', { name: 'Start', exact: true }).click()
  await reaches(page, 'open')
  await page.close()
})

consoles('STOP is in reach on the full screen, beside the screen', async ({ browser, jarvis }) => {
  const { page } = await sitDown(browser, jarvis, paths.console(103))
  await reaches(page, 'open')
  await page.getByRole('button', { name: 'Full screen' }).click()
  const stop = page.locator(':fullscreen > .stop .btn')
  const [button, screen] = [
    (await stop.boundingBox())!,
    (await page.locator('.console-screen').boundingBox())!,
  ]
  assert.ok(button.y >= screen.y + screen.height)
  await stop.click()
  await page.waitForSelector('.bar .pressed')
  await page.waitForFunction(() => !document.fullscreenElement)
  await page.close()
})

consoles.run()
