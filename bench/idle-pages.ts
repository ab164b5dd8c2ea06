/** `npm run bench -- pages`: what an idle page costs its browser and its server, beside another checkout's dashboard. */
import { resolve } from 'node:path'
import { parseArgs } from 'node:util'
import type { Browser } from 'playwright-core'
import { paths } from '../lib/base/urls.ts'
import { isLive, openWholeChromium } from '../test/browser/browser.ts'
import { becomeAlice } from '../test/support/served-jarvis.ts'
import { DESK, loadOf, TRANSFERRED_KB } from './browser.ts'
import { pause, root } from './frame.ts'
import { buildBundle, startServer, withInstallation } from './load/installation.ts'

const MOST_KB = 200
/** The page with the most readings, the longest list, and some usual ones. */
const PAGES = [paths.hud(), paths.guest(303), paths.guests(), paths.apps(), paths.activity()]

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { quick: { type: 'boolean', default: false } },
})
const [other] = positionals
if (!other) throw new Error('Usage: npm run bench -- pages BUILT_CHECKOUT [--quick]')
/** A page draws its figures every 30 s, and Chromium compiles scripts for some seconds after a load. */
const [WINDOW_MS, SETTLE_MS] = values.quick ? [2000, 0] : [90_000, 15_000]

/** `browser` and `server` are in percent of one core. */
type Cost = { path: string; browser: number; server: number; kb: number }

const measure = (browser: Browser, checkout: string, pages: readonly string[]): Promise<Cost[]> =>
  withInstallation({ nodes: 4, guests: 30 }, async (installation) => {
    const { url, welcome, cpuMs } = await startServer(installation, [], checkout)
    const value = await becomeAlice(url, new URL(welcome).searchParams.get('code')!)
    // The first polls and the history of the graphs are no idle work.
    await pause(Math.max(5000, 4 * SETTLE_MS))
    const costs: Cost[] = []
    for (const path of pages) {
      const page = await browser.newPage(DESK)
      await page.context().addCookies([{ name: 'jv_session', value, url }])
      if (!(await page.goto(url + path))?.ok()) throw new Error(`${path} is not served.`)
      await isLive(page)
      await pause(SETTLE_MS)
      const [kb, before] = [await page.evaluate<number>(TRANSFERRED_KB), cpuMs()]
      const load = await loadOf(browser, WINDOW_MS)
      costs.push({ path, kb, browser: load, server: (100 * (cpuMs() - before)) / WINDOW_MS })
      await page.context().close()
    }
    return costs
  })

const sumOf = ({ browser, server }: Cost): number => browser + server
const describe = (cost: Cost): string =>
  `${sumOf(cost).toFixed(2)} % of a core (browser ${cost.browser.toFixed(2)} %, server ${cost.server.toFixed(2)} %), ${cost.kb.toFixed(0)} kB`

buildBundle()
const browser = await openWholeChromium()
try {
  const [limit] = await measure(browser, resolve(other), [paths.hud()])
  console.log(`The other dashboard: ${describe(limit!)}`)
  for (const cost of await measure(browser, root, PAGES)) {
    const isMet = sumOf(cost) <= sumOf(limit!) && (cost.path !== paths.hud() || cost.kb <= MOST_KB)
    console.log(`${isMet ? 'met   ' : 'MISSED'} ${cost.path}: ${describe(cost)}`)
    if (!isMet) process.exitCode = 1
  }
} finally {
  await browser.close()
}
