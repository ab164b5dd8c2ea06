/** STOP stops at the first press, whatever is open, and its release asks. */
import type { Page } from 'playwright-core'
import * as assert from 'uvu/assert'
import { paths } from '../../lib/base/urls.ts'
import type { SteeredJarvis } from '../support/served-jarvis.ts'
import { isLive, sitDown } from './browser.ts'
import { pagesSuite } from './pages-suite.ts'

const test = pagesSuite('STOP in a browser', { pace: 1 })

const SHUT_DOWN = 'form[action="/guests/302/shutdown"] button'

/** Each has its page, and the steps that open it there. */
const OVERLAYS: Record<string, [string, (page: Page) => Promise<unknown>]> = {
  'a question': [
    '/guests/302',
    async (page) => {
      await page.click(SHUT_DOWN)
      await page.waitForSelector('.asked .question')
    },
  ],
  'running work': [
    '/guests/302',
    async (page) => {
      await page.click(SHUT_DOWN)
      await page.click('#approval-verb')
      await page.waitForSelector('#progress .g-working')
    },
  ],
  'the search': [
    '/guests/302',
    async (page) => {
      await page.keyboard.press('Control+k')
      await page.waitForSelector('.palette li')
    },
  ],
  'the shortcuts': ['/guests/302', (page) => page.keyboard.press('?')],
  'a menu': ['/guests/302', (page) => page.click('details.more > summary')],
  'a popover': ['/guests/303', (page) => page.click('[popovertarget]:visible')],
}

const isPressed = async (page: Page, { url }: SteeredJarvis): Promise<boolean> =>
  (await (await page.request.get(url + paths.stopState())).json()).pressed

const release = async (page: Page, { url }: SteeredJarvis): Promise<void> => {
  const headers = { accept: 'application/json', origin: url }
  assert.ok((await page.request.post(url + paths.stopRelease(), { headers, data: {} })).ok())
}

const locateStop = async (page: Page): Promise<[number, number]> => {
  const { x, y, width, height } = (await page.locator('.bar .right > .stop .btn').boundingBox())!
  return [x + width / 2, y + height / 2]
}

const pressByKey = async (page: Page): Promise<void> => {
  const hasFocus = () => page.evaluate<boolean>(`document.activeElement.matches('.stop .btn')`)
  for (let left = 200; left > 0 && !(await hasFocus()); left--)
    await page.keyboard.press('Shift+Tab')
  await page.keyboard.press('Space')
}

const PRESSES = [
  ['the mouse', 1280, (page: Page, at: [number, number]) => page.mouse.click(...at)],
  ['a finger', 360, (page: Page, at: [number, number]) => page.touchscreen.tap(...at)],
  ['a key', 1280, pressByKey],
] as const

for (const [means, width, press] of PRESSES)
  test(`one press of ${means} stops at ${width} px, whatever is open`, async ({
    browser,
    jarvis,
  }) => {
    jarvis.lab.world.guest(302)!.ignoresShutdown = true
    const options = { viewport: { width, height: 740 }, hasTouch: width === 360 }
    const { page } = await sitDown(browser, jarvis, '/guests', options)
    for (const [name, [path, open]] of Object.entries(OVERLAYS)) {
      // A phone has a page in place of that menu.
      if (name === 'a menu' && width === 360) continue
      await page.goto(jarvis.url + path)
      await isLive(page)
      const at = await locateStop(page)
      await open(page)
      await press(page, at)
      await page.waitForSelector('.bar .pressed', { state: 'attached' })
      assert.ok(await isPressed(page, jarvis), name)
      await release(page, jarvis)
    }
  })

for (const width of [360, 1920])
  test(`STOP is in reach at the end of a long page at ${width} px`, async ({ browser, jarvis }) => {
    const { page } = await sitDown(browser, jarvis, '/guests/302', {
      viewport: { width, height: 500 },
    })
    const at = await locateStop(page)
    assert.ok(await page.evaluate('scrollTo(0, 1e6), scrollY > 100'))
    assert.equal(await locateStop(page), at)
    await page.mouse.click(...at)
    await page.waitForSelector('.bar .pressed')
    await release(page, jarvis)
  })

for (const javaScriptEnabled of [true, false])
  for (const width of [360, 1280])
    test(`the release asks at ${width} px, ${javaScriptEnabled ? 'with' : 'without'} JavaScript`, async (t) => {
      const options = { viewport: { width, height: 740 }, javaScriptEnabled }
      const { page } = await sitDown(t.browser, t.jarvis, '/guests/302', options)
      const at = await locateStop(page)
      await page.mouse.click(...at)
      const ask = page.locator('button:text-is("Release STOP")')
      await ask.waitFor()
      await page.mouse.dblclick(...at)
      await page.keyboard.press('Escape')
      await ask.click()
      const confirm = page.locator('#release-stop .primary')
      await confirm.waitFor()
      assert.ok(await isPressed(page, t.jarvis))
      await confirm.click()
      await page.waitForSelector('.bar form.stop')
      assert.not.ok(await isPressed(page, t.jarvis))
    })

test.run()
