/** Opens the whole product in a real Chromium. */
import {
  type Browser,
  type BrowserContext,
  type BrowserContextOptions,
  chromium,
  type LaunchOptions,
  type Locator,
  type Page,
  type Request,
} from 'playwright-core'
import type { Test } from 'uvu'
import * as assert from 'uvu/assert'
import { seconds } from '../../lib/base/clock.ts'
import { paths } from '../../lib/base/urls.ts'
import { clues } from '../support/failures.ts'
import { CHROMIUM, missing, suiteNeeding, WHOLE_CHROMIUM } from '../support/requirements.ts'
import type { ServedJarvis, SteeredJarvis } from '../support/served-jarvis.ts'
import { LIMIT_MS } from '../support/until.ts'

/** Real time, for recordings and measurements. A test waits for a condition instead. */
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

const SAVINGS = [
  // The tabs of a context share one process, and with it fonts and compiled scripts.
  '--process-per-site',
  // A page is gone before optimised code pays off: 10 % less processor time.
  '--js-flags=--no-turbofan --no-maglev --single-threaded-gc --min-semi-space-size=32',
]

/** What goes wrong in its pages becomes part of the message of a test that fails. */
export const openChromium = async ({
  args = [],
  ...more
}: LaunchOptions = {}): Promise<Browser> => {
  const browser = await launch({ args: [...SAVINGS, ...args], ...more })
  const newContext = browser.newContext.bind(browser)
  // `newPage` calls it too.
  browser.newContext = async (options) => {
    const context = await newContext(options)
    context.setDefaultTimeout(LIMIT_MS)
    return closesSurely(collectClues(context.on('page', loadsWhole)))
  }
  return browser
}

/** For measurements, which are about the browser that people use. */
export const openWholeChromium = () => launch({ executablePath: WHOLE_CHROMIUM })

/** Chromium forgets a request to close a page whose navigation is just committing: microsoft/playwright#42366. */
const closesSurely = (context: BrowserContext): BrowserContext => {
  const close = context.close.bind(context)
  context.close = async (options) => {
    const again = setTimeout(() => {
      for (const page of context.pages()) page.close().catch(() => {})
    }, CLOSE_AGAIN_MS)
    await close(options).finally(() => clearTimeout(again))
  }
  return context.on('page', (page) => {
    const closePage = page.close.bind(page)
    const askAgain = async () => (await context.newCDPSession(page)).send('Page.close')
    page.close = async (options) => {
      const again = setTimeout(() => askAgain().catch(() => {}), CLOSE_AGAIN_MS)
      await closePage(options).finally(() => clearTimeout(again))
    }
  })
}

/**
 * These return as soon as the next page has begun to arrive, and a test would then read half of it.
 * Pages and locators click and press through their frame.
 */
const loadsWhole = (page: Page): void => {
  const frame = page.mainFrame()
  for (const name of ['click', 'tap', 'press', 'waitForSelector'] as const) {
    const act = frame[name]
    frame[name] = async (...args: unknown[]) => {
      const result = await Reflect.apply(act, frame, args)
      await frame.waitForLoadState()
      return result
    }
  }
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

type DeskOptions = BrowserContextOptions & {
  /** In a context of its own. A test needs that if it sets the clock of the page or installs a worker. */
  isApart?: boolean
}

const DESK = { width: 1366, height: 900 }

/** For each browser, an idle tab that keeps the shared context and its process alive. */
const keepers = new WeakMap<Browser, Page>()

/** A tab costs half as much in a context that has shown pages before. */
const sharedTab = async (browser: Browser, url: string): Promise<Page> => {
  if (!keepers.has(browser)) {
    const keeper = await (await browser.newContext({ viewport: DESK })).newPage()
    await keeper.goto(url + paths.asset('page.js'))
    keepers.set(browser, keeper)
  }
  const context = keepers.get(browser)!.context()
  if (context.pages().length === 1) await context.clearCookies()
  return context.newPage()
}

/** Opens an empty tab as Alice. Collects its console messages; there should be none. */
export const openTab = async (
  browser: Browser,
  jarvis: ServedJarvis,
  options: DeskOptions = {},
): Promise<Desk> => {
  const { viewport, ...device } = options
  const { isApart: _, ...settings } = options
  const isShared = Object.keys(device).length === 0
  const page = isShared
    ? await sharedTab(browser, jarvis.url)
    : await browser.newPage({ viewport: DESK, ...settings })
  if (isShared && viewport) await page.setViewportSize(viewport)
  await page.context().addCookies([jarvis.cookie])
  return { page, said: listenTo(page) }
}

/** Opens a page as Alice. */
export const sitDown = async (
  browser: Browser,
  jarvis: ServedJarvis,
  path: string = paths.hud(),
  options: DeskOptions = {},
): Promise<Desk> => {
  const desk = await openTab(browser, jarvis, options)
  await desk.page.goto(jarvis.url + path)
  return desk
}

export const closeTabs = async (browser: Browser): Promise<void> => {
  for (const page of browser.contexts().flatMap((context) => context.pages()))
    if (page !== keepers.get(browser)) await page.close()
}

/** The list fills with the warnings and errors of the page. */
export const listenTo = (page: Page): string[] => {
  const said: string[] = []
  page.on('console', (m) => {
    if (m.type() === 'error' || m.type() === 'warning') said.push(m.text())
  })
  page.on('pageerror', (e) => said.push(String(e)))
  return said
}

export const openPage = async (
  page: Page,
  jarvis: Pick<ServedJarvis, 'url'>,
  path: string,
): Promise<Desk> => {
  const said = listenTo(page)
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

/** Clicks a button, and waits until Jarvis has answered its form. */
export const send = (page: Page, button: string) =>
  Promise.all([
    page.waitForResponse((response) => response.request().method() === 'POST'),
    page.click(button),
  ])

/** Waits until the page has drawn what it has now, which also starts the requests of that content. */
export const isDrawn = (page: Page) =>
  page.evaluate('new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)))')

const SHOWN = `(document.querySelector('main') ?? document.body).innerText.replace(/\\s+/g, ' ').slice(0, 280)`

/** Each look costs the page and Node a few milliseconds. */
const LONGEST_PAUSE_MS = 160

/**
 * Waits until an expression of the page is true. Asked from here again and again: playwright's own
 * waiting evaluates inside the page, which the policy of the product forbids. The limit is only
 * against hangs; `showsWithin` proves that something comes in time.
 */
export const holds = async (page: Page, what: string, limitMs = LIMIT_MS): Promise<void> => {
  const limit = Date.now() + limitMs
  const isTrue = () => page.evaluate<boolean>(`Boolean(${what})`)
  for (let ms = 10; !(await isTrue()); ms = Math.min(2 * ms, LONGEST_PAUSE_MS)) {
    if (Date.now() > limit) {
      const shown = await page.evaluate<string>(SHOWN)
      assert.unreachable(`it never came to hold: ${what}\nThe page shows: ${shown}`)
    }
    await pause(ms)
  }
}

/** For what happens in Jarvis itself. */
export const AT_ONCE = seconds(1)
/** For what happens in the cluster: nodes report every 10 s, and Jarvis polls every 4.5 s. */
export const NEXT_POLL = seconds(15)

/**
 * Lets `ms` pass for Jarvis, after which the page must show `what`: an expression, or an element. While
 * the browser catches up, the clocks of both stand still. So a slow machine does not fail this, and
 * neither a later poll, nor a new stream, nor a reload passes it.
 */
export const showsWithin = (
  { clock }: SteeredJarvis,
  ms: number,
  page: Page,
  what: string | Locator,
): Promise<void> =>
  clock.hold(async () => {
    const detours: string[] = []
    const note = (request: Request) => {
      const { pathname } = new URL(request.url())
      if (request.isNavigationRequest() || /^\/(live$|f\/)/.test(pathname)) detours.push(pathname)
    }
    page.on('request', note)
    await page.evaluate(
      '{ const at = Date.now(); window.runningNow = Date.now; Date.now = () => at }',
    )
    await clock.pass(ms)
    await (typeof what === 'string' ? holds(page, what) : what.waitFor())
    page.off('request', note)
    assert.equal(detours, [], 'the open stream did not bring it')
    await page.evaluate('{ Date.now = runningNow }')
  })
