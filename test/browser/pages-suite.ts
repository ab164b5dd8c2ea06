import type { Browser } from 'playwright-core'
import type { Test } from 'uvu'
import { type ServedJarvis, serveTestJarvis } from '../support/served-jarvis.ts'
import { browserSuite, openChromium } from './browser.ts'

type Context = { browser: Browser; jarvis: ServedJarvis }

/** One browser and one server for all tests of a file. */
export const pagesSuite = (name: string): Test<Context> => {
  const pages = browserSuite<Context>(name)
  pages.before(async (t) => {
    t.browser = await openChromium()
    t.jarvis = await serveTestJarvis({ mode: 'lab' })
  })
  pages.after(async (t) => {
    await t.browser.close()
    await t.jarvis.close()
  })
  return pages
}
