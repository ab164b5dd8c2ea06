import type { Browser } from 'playwright-core'
import type { Test } from 'uvu'
import { type SteeredJarvis, serveSteeredJarvis } from '../support/served-jarvis.ts'
import { browserSuite, closeTabs, openChromium } from './browser.ts'

type Context = { browser: Browser; jarvis: SteeredJarvis }

/** One browser and one server for all tests of a file. The tabs of a test are closed after it. */
export const pagesSuite = (
  name: string,
  options?: Parameters<typeof serveSteeredJarvis>[0],
): Test<Context> => {
  const pages = browserSuite<Context>(name)
  pages.before(async (t) => {
    t.browser = await openChromium()
    t.jarvis = await serveSteeredJarvis(options)
  })
  pages.after.each(({ browser }) => closeTabs(browser))
  pages.after(async (t) => {
    await t.browser.close()
    await t.jarvis.close()
  })
  return pages
}
