/**
 * Screenshots of the manual, from the demo. With SCREENS=1 all are taken during an outage and written
 * to docs/screens. A run of the tests takes two and keeps none; pages*.test.ts open the other pages.
 */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Browser, BrowserContextOptions, Page } from 'playwright-core'
import * as assert from 'uvu/assert'
import { startLlmLab } from '../../lab/llm/server.ts'
import { createCleanup } from '../../lib/base/cleanup.ts'
import { systemClock } from '../../lib/base/clock.ts'
import { silentLog } from '../../lib/base/log.ts'
import { paths } from '../../lib/base/urls.ts'
import { modelsAt } from '../support/chat.ts'
import { playDay, player } from '../support/played-models.ts'
import { serveTestJarvis } from '../support/served-jarvis.ts'
import { browserSuite, holds, isLive, openChromium, sitDown } from './browser.ts'
import {
  ask,
  breakService,
  type Demo,
  hasCurves,
  startDemo,
  terminalShows,
  typeOn,
} from './demo.ts'

const folder = join(import.meta.dirname ?? '.', '..', '..', 'docs', 'screens')
const isKept = process.env.SCREENS === '1'

const desk: BrowserContextOptions = { viewport: { width: 1920, height: 1080 } }
const phone: BrowserContextOptions = {
  viewport: { width: 360, height: 780 },
  deviceScaleFactor: 2,
  isMobile: true,
  hasTouch: true,
}
const tablet: BrowserContextOptions = { viewport: { width: 1024, height: 768 } }

const shots: Record<string, { path: string; options: BrowserContextOptions }> = {
  'hud-1920': { path: paths.hud(), options: desk },
  'hud-360': { path: paths.hud(), options: phone },
  'guest-1920': { path: paths.guest(302), options: desk },
  'wall-1024': { path: paths.wall(), options: tablet },
}

const screens = browserSuite<{ browser: Browser; demo: Demo }>('screens')
const cleanup = createCleanup(silentLog)

screens.before(async (t) => {
  t.browser = await openChromium()
  t.demo = await startDemo(t.browser, cleanup.add)
  const { page } = await t.demo.open(paths.hud(), desk)
  // These take real time, so only screenshots that are kept wait for them.
  if (isKept) {
    await hasCurves(page)
    await breakService(page)
  }
  await typeOn(page, 'pve', ['pct list', 'uptime'])
  for (const question of ['How is adguard?', 'Which node is the hottest?'])
    await ask(page, question)
  await page.close()
})
screens.after(async (t) => {
  await t.browser.close()
  await cleanup.run()
})

for (const [name, { path, options }] of Object.entries(shots).slice(0, isKept ? undefined : 1))
  screens(`${name} is taken, and the console stays empty`, async ({ demo }) => {
    const { page, said } = await demo.open(path, options)
    if (path !== paths.wall()) await isLive(page)
    if (name === 'hud-1920') await terminalShows(page, 'adguard')
    await page.waitForSelector('text=Asking Proxmox…', { state: 'detached' })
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
    const { page, said } = await sitDown(t.browser, jarvis, paths.costs(), desk)
    assert.match(await page.innerText('main'), /claude-sonnet-/)
    await taken('costs-1920', page)
    assert.equal(said, [])
    await page.close()
  } finally {
    await jarvis.close()
    await llm.close()
  }
})

screens.run()
