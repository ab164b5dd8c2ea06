/**
 * Records docs/screens/demo.webp in demo mode: somebody makes a typo, Jarvis finds it, and the owner reverts it.
 * Needs `img2webp` (Debian: webp).
 */
import { execFileSync } from 'node:child_process'
import { statSync } from 'node:fs'
import { join } from 'node:path'
import type { Page } from 'playwright-core'
import * as assert from 'uvu/assert'
import { createCleanup } from '../../lib/base/cleanup.ts'
import { silentLog } from '../../lib/base/log.ts'
import { paths } from '../../lib/base/urls.ts'
import { isLive, openChromium, pause } from './browser.ts'
import { hasCurves, post, startDemo } from './demo.ts'

const file = join(import.meta.dirname, '../../docs/screens/demo.webp')
const MOST_BYTES = 3_000_000
const LIMIT_MS = 180_000
/** A new frame is taken when this changes, which leaves out the waiting. */
const SCENE = `document.querySelector('#ring .core title').textContent`

// Fails before the recording if the program is missing.
execFileSync('img2webp', ['-version'])

const browser = await openChromium()
const cleanup = createCleanup(silentLog)
const demo = await startDemo(browser, cleanup.add)
const frames: { path: string; ms: number }[] = []

const addFrame = async (page: Page, ms: number) => {
  const path = join(demo.data, `frame-${frames.length}.png`)
  await page.screenshot({ path })
  frames.push({ path, ms })
}

/** The demo begins with a nearly full storage, which is no part of this story. */
const prepare = async (page: Page) => {
  await isLive(page)
  await hasCurves(page)
  const incident = await page.getAttribute('#panel-incidents tbody th a', 'href')
  await post(page, `${incident}/hold`, { hours: '1' })
  await page.click('#panel-jarvis >> text=full screen')
  await isLive(page)
}

const recordUntil = async (page: Page, end: string) => {
  const limit = Date.now() + LIMIT_MS
  let shown = await page.evaluate<string>(SCENE)
  while (!(await page.isVisible(end))) {
    assert.ok(Date.now() < limit, `The page never showed ${end}.`)
    const scene = await page.evaluate<string>(SCENE)
    // His words follow the ring.
    await pause(500)
    if (scene !== shown) await addFrame(page, 1300)
    shown = scene
  }
}

try {
  const { page } = await demo.open(paths.hud(), { viewport: { width: 1440, height: 810 } })
  await prepare(page)
  await addFrame(page, 2500)
  await post(page, paths.labScenario('config-typo'), { on: '1', target: '303' })
  const revert = '#briefing .btn:has-text("Revert")'
  await recordUntil(page, revert)
  await addFrame(page, 4500)
  await page.click(revert)
  await page.waitForSelector('#approval-verb')
  await addFrame(page, 2200)
  await page.click('#approval-verb')
  await recordUntil(page, '#progress[data-is=proven]')
  await page.keyboard.press('Escape')
  await page.waitForSelector('#briefing >> text=is back')
  await addFrame(page, 4500)
  execFileSync('img2webp', [
    '-lossy',
    '-q',
    '88',
    ...frames.flatMap(({ path, ms }) => ['-d', `${ms}`, path]),
    '-o',
    file,
  ])
  const { size } = statSync(file)
  console.log(`${file}: ${frames.length} frames, ${size} bytes`)
  assert.ok(size <= MOST_BYTES)
} finally {
  await browser.close()
  await cleanup.run()
}
