/**
 * The screenshots of the README: demo mode at a fixed moment. With SCREENS=1 all are taken and written
 * to docs/screens. A run of the tests takes two and keeps none; pages*.test.ts open the other pages.
 */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Browser, BrowserContextOptions, Page } from 'playwright-core'
import * as assert from 'uvu/assert'
import { startLlmLab } from '../../lab/llm/server.ts'
import { systemClock } from '../../lib/base/clock.ts'
import { paths } from '../../lib/base/urls.ts'
import { modelsAt } from '../support/chat.ts'
import { playDay, player } from '../support/played-models.ts'
import { type ServedJarvis, serveTestJarvis } from '../support/served-jarvis.ts'
import { browserSuite, holds, isLive, openChromium, openTab, sitDown } from './browser.ts'
import { ask, crashGuest, hasCurves, isRepaired, terminalShows, typeOn } from './demo.ts'

const folder = join(import.meta.dirname ?? '.', '..', '..', 'docs', 'screens')
const isKept = process.env.SCREENS === '1'
const EVENING = Date.parse('2026-11-20T14:32:00Z')

const desk: BrowserContextOptions = { viewport: { width: 1920, height: 1080 } }
const phone: BrowserContextOptions = {
  viewport: { width: 360, height: 780 },
  deviceScaleFactor: 2,
  isMobile: true,
  hasTouch: true,
}
const tablet: BrowserContextOptions = { viewport: { width: 1024, height: 768 } }

type Shot = { path: string; options: BrowserContextOptions; mode?: string; live: boolean }
const shots: Record<string, Shot> = {
  'hud-1920': { path: paths.hud(), options: desk, mode: 'hud', live: true },
  'hud-calm-1920': { path: paths.hud(), options: desk, mode: 'calm', live: true },
  'hud-contrast-1920': { path: paths.hud(), options: desk, mode: 'contrast', live: true },
  'hud-360': { path: paths.hud(), options: phone, mode: 'hud', live: true },
  'guest-1920': { path: paths.guest(303), options: desk, mode: 'hud', live: true },
  'wall-1024': { path: paths.wall(), options: tablet, live: false },
}

const screens = browserSuite<{ browser: Browser; jarvis: ServedJarvis }>('screens')

/** Real time that starts at another moment, so that pages age as usual. */
const evening = () => {
  const lead = EVENING - systemClock.now()
  return { ...systemClock, now: () => systemClock.now() + lead }
}

screens.before(async (t) => {
  t.browser = await openChromium()
  t.jarvis = await serveTestJarvis({ clock: evening(), mode: 'lab', repairs: true })
  await useDemo(t.browser, t.jarvis)
})
screens.after(async (t) => {
  await t.browser.close()
  await t.jarvis.close()
})

const useDemo = async (browser: Browser, jarvis: ServedJarvis) => {
  const { page } = await sitDown(browser, jarvis, paths.hud(), desk)
  // These take real time, so only screenshots that are kept wait for them.
  if (isKept) {
    await hasCurves(page)
    await crashGuest(page)
    await isRepaired(page)
  }
  await typeOn(page, 'pve', ['pct list', 'uptime'])
  for (const question of ['How is homeassistant?', 'Which node is the hottest?'])
    await ask(page, question)
  await page.click('#guest-302 form[action$="/reboot"] button')
  await page.waitForURL(/approvals/)
  await page.close()
}

const openInMode = async (
  browser: Browser,
  jarvis: ServedJarvis,
  { path, options, mode }: Shot,
) => {
  const tab = await openTab(browser, jarvis, options)
  if (mode) await tab.page.context().addCookies([{ name: 'mode', value: mode, url: jarvis.url }])
  await tab.page.goto(jarvis.url + path)
  return tab
}

for (const [name, shot] of Object.entries(shots).slice(0, isKept ? undefined : 1))
  screens(`${name} is taken, and the console stays empty`, async ({ browser, jarvis }) => {
    const { page, said } = await openInMode(browser, jarvis, shot)
    if (shot.live) await isLive(page)
    if (shot.path === paths.hud() && shot.options === desk) await terminalShows(page, 'adguard')
    await taken(name, page)
    assert.equal(said, [])
    await page.close()
  })

const taken = async (name: string, page: Page) => {
  await holds(page, 'document.fonts.status === "loaded"')
  const snapshot = await page.screenshot()
  assert.ok(snapshot.length > 10_000)
  if (!isKept) return
  mkdirSync(folder, { recursive: true })
  writeFileSync(join(folder, `${name}.png`), snapshot)
}

screens('costs-1920 is taken after a simulated day of requests to models', async (t) => {
  const play = player()
  const llm = await startLlmLab({ claude: play, llama: play, window: 16_384 })
  let lead = 0
  const at = (time: string) => {
    lead = Date.parse(`2026-11-20T${time}:00Z`) - systemClock.now()
  }
  at('06:30')
  const jarvis = await serveTestJarvis({
    clock: { ...systemClock, now: () => systemClock.now() + lead },
    llm: modelsAt(llm, { budget: { dayUsd: 1, monthUsd: 20 } }),
  })
  try {
    const { url, cookie } = jarvis
    await playDay({ url, cookie: `${cookie.name}=${cookie.value}`, at })
    at('14:32')
    const shot = { path: paths.costs(), options: desk, mode: 'hud', live: false }
    const { page, said } = await openInMode(t.browser, jarvis, shot)
    assert.match(await page.innerText('main'), /claude-sonnet-5-5/)
    await taken('costs-1920', page)
    assert.equal(said, [])
    await page.close()
  } finally {
    await jarvis.close()
    await llm.close()
  }
})

screens.run()
