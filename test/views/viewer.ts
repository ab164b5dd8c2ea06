/** Shows pages that do not change, one after the other. A new tab would cost more than most checks. */
import type { Browser, BrowserContextOptions, Page } from 'playwright-core'
import * as assert from 'uvu/assert'
import { type Desk, listenTo } from '../browser/browser.ts'

const VIEWPORT = { width: 1280, height: 720 }

export type Viewer = ReturnType<typeof createViewer>

/** `now` is the time of its pages. */
export const createViewer = (browser: Browser, now: number) => {
  const tabs = new Map<string, Desk>()

  const tabOf = async ({ viewport = VIEWPORT, ...device }: BrowserContextOptions) => {
    const key = JSON.stringify(device)
    if (!tabs.has(key)) {
      const page = await browser.newPage(device)
      tabs.set(key, { page, said: listenTo(page) })
    }
    const tab = tabs.get(key)!
    await tab.page.setViewportSize(viewport!)
    return tab
  }

  /** Opens `url` for `look`; a console message fails the test. `mode` is sent as its cookie. */
  return async (
    url: string,
    options: BrowserContextOptions,
    look: (page: Page) => Promise<void>,
    mode?: string,
  ) => {
    const { page, said } = await tabOf(options)
    if (mode) await page.context().addCookies([{ name: 'mode', value: mode, url }])
    await page.clock.setFixedTime(now)
    await page.goto(url)
    await page.evaluate('document.fonts.ready')
    await look(page)
    assert.equal(said.splice(0), [], `${url} said something in the console`)
  }
}
