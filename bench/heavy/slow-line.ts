/** The HUD with 800 guests at 100 kbit/s, throttled by Chromium. */
import type { Page } from 'playwright-core'
import { paths } from '../../lib/base/urls.ts'
import { holds, isLive, openWholeChromium } from '../../test/browser/browser.ts'
import { DESK } from '../browser.ts'
import { moment, pause } from '../frame.ts'
import { withSite } from './site.ts'

const LINE = { offline: false, latency: 100, downloadThroughput: 12_500, uploadThroughput: 12_500 }
const PAINT = `performance.getEntriesByName('first-contentful-paint')[0]?.startTime`
const WATCH_MS = 20_000

const inSeconds = (ms: number) => `${(ms / 1000).toFixed(1)} s`

const visit = async (page: Page, url: string) => {
  await page.goto('about:blank')
  const began = moment()
  await page.goto(url, { waitUntil: 'commit' })
  await isLive(page)
  const live = inSeconds(moment() - began)
  await page.waitForLoadState()
  await holds(page, PAINT)
  return `painted after ${inSeconds(await page.evaluate(PAINT))}, live after ${live}`
}

export const slowLine = () =>
  withSite({}, async ({ url, cookie, lab, until, onStop }) => {
    const browser = await openWholeChromium()
    onStop(() => browser.close())
    const page = await browser.newPage(DESK)
    await page.context().addCookies([cookie])
    // The server compresses its static files at the first request.
    await visit(page, url)
    const network = await page.context().newCDPSession(page)
    await network.send('Network.enable')
    await network.send('Network.clearBrowserCache')
    await network.send('Network.emulateNetworkConditions', LINE)
    console.log(`  empty cache: ${await visit(page, url)}`)
    console.log(`  from the cache: ${await visit(page, url)}`)

    let bytes = 0
    network.on('Network.dataReceived', ({ encodedDataLength }) => {
      bytes += encodedDataLength
    })
    await pause(WATCH_MS)
    console.log(`  updates: ${((8 * bytes) / WATCH_MS).toFixed(0)} kbit/s`)
    lab.scenarios.on('guest-crashed', '303')
    await until(paths.hud(), 'data-is="crashed"')
    const began = moment()
    await page.waitForSelector('#guest-303[data-is=crashed]', { state: 'attached' })
    console.log(
      `  a crash shows ${inSeconds(moment() - began)} later than on a fast line that reloads each second`,
    )
  })
