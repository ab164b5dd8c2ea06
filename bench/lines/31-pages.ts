import type { Browser } from 'playwright-core'
import { paths } from '../../lib/base/urls.ts'
import { holds } from '../../test/browser/browser.ts'
import type { TestJarvis } from '../../test/support/whole-product.ts'
import { DESK, withBrowser } from '../browser.ts'
import { alternate, atMost, type Line, median, pause, type Result, ratio } from '../frame.ts'

/** Milliseconds, and bytes as transferred. `blocked`: what long tasks took beyond 50 ms each. */
type Visit = { path: string; paint: number; bytes: number; blocked: number }
/** `plainMs`: median first paint of the plain page, which is visited between the others. */
type Tour = { visits: Visit[]; plainMs: number }

/** The common frame, style sheet and fonts around a list of links. */
const PLAIN = paths.more()
const PLAIN_EVERY = 4
const WATCH = `window.blocked = 0
  new PerformanceObserver((list) => {
    for (const task of list.getEntries()) window.blocked += task.duration - 50
  }).observe({ type: 'longtask' })`
const PAINT = `performance.getEntriesByName('first-contentful-paint')[0]?.startTime`
const READ = `({ paint: ${PAINT}, blocked,
  bytes: performance.getEntries().reduce((sum, entry) => sum + (entry.transferSize ?? 0), 0) })`
const MENU = `[...document.querySelectorAll('.places a')].map((link) => link.pathname)`
/** Time for the first message of the stream. */
const AFTER_PAINT_MS = 150

/** A tab without a cache, so that each visit is a first one. */
const openTab = async (browser: Browser, jarvis: TestJarvis) => {
  const page = await browser.newPage(DESK)
  await page.context().addCookies([jarvis.cookie])
  await page.addInitScript(WATCH)
  const session = await page.context().newCDPSession(page)
  await session.send('Network.enable')
  await session.send('Network.setCacheDisabled', { cacheDisabled: true })
  // The server compresses its static files at the first request.
  await page.goto(jarvis.url)
  const menu = await page.evaluate<string[]>(MENU)
  const { guests, nodes } = jarvis.lab.world
  return {
    pages: [...menu, paths.guest(guests[0]!.vmid), paths.node(nodes[0]!.name), paths.wall()],
    async visit(path: string): Promise<Visit> {
      const response = await page.goto(jarvis.url + path)
      if (!response?.ok()) throw new Error(`${path} answers ${response?.status()}`)
      await holds(page, PAINT)
      await pause(AFTER_PAINT_MS)
      return { ...(await page.evaluate<Visit>(READ)), path }
    },
  }
}

/** The pages by one measure, worst first. */
const rank = (visits: Visit[], key: 'paint' | 'bytes' | 'blocked') => {
  const sorted = visits.toSorted((a, b) => b[key] - a[key])
  const list = sorted.map((visit) => `${visit.path} ${Math.round(visit[key])}`).join(', ')
  return { worst: sorted[0]![key], list }
}

/** The worst page is the value, and the note lists all pages. */
const resultsOf = ({ visits, plainMs }: Tour, guests: number, ids: [string, string]): Result[] => {
  const among = `worst of ${visits.length} pages, ${guests} guests`
  const [paint, bytes] = [rank(visits, 'paint'), rank(visits, 'bytes')]
  const blocking = visits.filter((visit) => visit.blocked > 0)
  const blocked = blocking.length > 0 ? rank(blocking, 'blocked').list : 'none'
  return [
    atMost(3, {
      id: ids[0],
      what: `first paint to that of a plain page, ${among}`,
      value: paint.worst / plainMs,
      note: `ms: plain ${Math.round(plainMs)}, ${paint.list}; blocked by long tasks: ${blocked}`,
    }),
    atMost(250_000, {
      id: ids[1],
      what: `bytes with an empty cache, ${among}`,
      value: bytes.worst,
      unit: 'B',
      note: bytes.list,
    }),
  ]
}

/** Every page of the menu, a guest, a node and the wall. */
export const line: Line = {
  id: 31,
  name: 'loading of pages',
  run: ({ quick, rounds }) =>
    withBrowser(async ({ browser, serve }) => {
      const tabFor = async (guests: number) => openTab(browser, await serve(guests))
      const [small, medium, large] = [await tabFor(5), await tabFor(30), await tabFor(800)]
      const visitAll = async ({ pages, visit }: typeof small) => {
        const visits: Visit[] = []
        const plain: number[] = []
        for (const [i, path] of (quick ? pages.slice(0, 2) : pages).entries()) {
          if (i % PLAIN_EVERY === 0) plain.push((await visit(PLAIN)).paint)
          visits.push(await visit(path))
        }
        return { visits, plainMs: median(plain) }
      }
      const hudIn = (tab: typeof small) => async () => (await tab.visit(paths.hud())).paint
      const hud = await alternate({ medium: hudIn(medium), large: hudIn(large) }, rounds)
      return [
        ...resultsOf(await visitAll(small), 5, ['31', '31b']),
        ...resultsOf(await visitAll(large), 800, ['31d', '31e']),
        atMost(1.5, {
          id: '31g',
          what: 'first paint of the HUD with 800 guests, to 30 guests',
          value: ratio(hud.large, hud.medium),
          note: `${Math.round(median(hud.large))} and ${Math.round(median(hud.medium))} ms`,
        }),
      ]
    }),
}
