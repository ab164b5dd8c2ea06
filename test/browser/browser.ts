/** Opens the whole product in a real Chromium. */
import {
  type Browser,
  type BrowserContext,
  type BrowserContextOptions,
  chromium,
  type LaunchOptions,
  type Page,
} from 'playwright-core'
import type { Test } from 'uvu'
import * as assert from 'uvu/assert'
import { paths } from '../../lib/base/urls.ts'
import { clues } from '../support/failures.ts'
import { CHROMIUM, missing, suiteNeeding } from '../support/requirements.ts'
import type { ServedJarvis } from '../support/served-jarvis.ts'
import { LIMIT_MS } from '../support/until.ts'

/** Real time, only where a person or a heartbeat would really wait. */
export const pause = (ms: number) => new Promise<void>((done) => setTimeout(done, ms))

/** A suite for a browser; without Chromium its tests are skipped. */
export const browserSuite = <T>(name: string): Test<T> => suiteNeeding<T>(name, missing(CHROMIUM))

/** Chromium reads only the last such list, so this one repeats what matters of Playwright's. */
const DISABLED_FEATURES = [
  // Its own toolbar and spare processes: three quarters of the processor time of a new page.
  'WebUIOmniboxPopup,WebUIOmniboxAimPopup,WebUIOmniboxFullPopup,WebUIReloadButton,InitialWebUI',
  'PreloadTopChromeWebUI,SpareRendererForSitePerProcess',
  // Requests of its own.
  'OptimizationHints,NetworkTimeServiceQuerying,AimEnabled,PreconnectToSearch,LensOverlay,MediaRouter',
  // What Playwright relies on.
  'AvoidUnnecessaryBeforeUnloadCheckSync,AvoidCorsURLLoaderRestartOnRedirect,PaintHolding',
  'DestroyProfileOnBrowserClose,HttpsUpgrades,HttpsFirstBalancedModeAutoEnable',
]

/** Longer than a commit takes on a busy machine. */
const CLOSE_AGAIN_MS = 5000

/** What goes wrong in its pages becomes part of the message of a test that fails. */
export const openChromium = async (options: LaunchOptions = {}): Promise<Browser> => {
  const browser = await launch(options)
  const newContext = browser.newContext.bind(browser)
  // `newPage` calls it too.
  browser.newContext = async (options) => {
    const context = await newContext(options)
    context.setDefaultTimeout(LIMIT_MS)
    return closesSurely(collectClues(context))
  }
  return browser
}

/** Chromium forgets a request to close a page whose navigation is just committing: microsoft/playwright#42366. */
const closesSurely = (context: BrowserContext): BrowserContext => {
  const close = context.close.bind(context)
  context.close = async (options) => {
    const again = setTimeout(() => {
      for (const page of context.pages()) page.close().catch(() => {})
    }, CLOSE_AGAIN_MS)
    await close(options).finally(() => clearTimeout(again))
  }
  return context
}

const collectClues = (context: BrowserContext): BrowserContext =>
  context
    .on('requestfailed', (request) => {
      const why = request.failure()?.errorText
      // Each page that is left ends its stream this way.
      if (why === 'net::ERR_ABORTED' && request.url().includes(paths.live())) return
      clues.add(`${why} ${request.method()} ${request.url()}`)
    })
    .on('console', (m) => {
      if (m.type() === 'error') clues.add(`console: ${m.text()} ${m.location().url}`)
    })
    .on('weberror', (thrown) => clues.add(`uncaught: ${thrown.error()}`))

const launch = ({ args = [], ...more }: LaunchOptions): Promise<Browser> =>
  chromium.launch({
    executablePath: CHROMIUM,
    // Chromium does not start with its sandbox as root.
    chromiumSandbox: process.getuid?.() !== 0,
    args: [
      '--disable-gpu',
      '--disable-quic',
      '--no-first-run',
      `--disable-features=${DISABLED_FEATURES.join()}`,
      ...args,
    ],
    ...more,
  })

export type Desk = { page: Page; said: string[] }

/** Opens a page as Alice. Collects its console messages; there should be none. */
export const sitDown = async (
  browser: Browser,
  jarvis: ServedJarvis,
  path: string = paths.hud(),
  options: BrowserContextOptions = {},
): Promise<Desk> => {
  const context = await browser.newContext({
    viewport: { width: 1366, height: 900 },
    ...options,
  })
  await context.addCookies([jarvis.cookie])
  return openPage(await context.newPage(), jarvis, path)
}

export const openPage = async (
  page: Page,
  jarvis: Pick<ServedJarvis, 'url'>,
  path: string,
): Promise<Desk> => {
  const said: string[] = []
  page.on('console', (m) => {
    if (m.type() === 'error' || m.type() === 'warning') said.push(m.text())
  })
  page.on('pageerror', (e) => said.push(String(e)))
  await page.goto(jarvis.url + path)
  return { page, said }
}

/** From now on the page's time passes only when the test says so; `install` alone lets it run. */
export const stopClock = async (page: Page, time: number): Promise<void> => {
  await page.clock.install({ time: time - 3_600_000 })
  await page.clock.pauseAt(time)
}

/** Waits for the first heartbeat: the stream is open. */
export const isLive = (page: Page) => page.waitForSelector('html[data-live="open"]')

const SHOWN = `(document.querySelector('main') ?? document.body).innerText.replace(/\\s+/g, ' ').slice(0, 280)`

/**
 * Waits until an expression of the page is true. Asked from here again and again: playwright's own
 * waiting evaluates inside the page, which the policy of the product forbids.
 */
export const holds = async (page: Page, what: string, within = LIMIT_MS): Promise<void> => {
  const limit = Date.now() + within
  while (!(await page.evaluate<boolean>(`Boolean(${what})`))) {
    if (Date.now() > limit) {
      const shown = await page.evaluate<string>(SHOWN)
      assert.unreachable(`it never came to hold: ${what}\nThe page shows: ${shown}`)
    }
    await pause(50)
  }
}
