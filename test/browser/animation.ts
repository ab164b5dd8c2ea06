/**
 * Records docs/screens/demo.webp in demo mode: a guest crashes, Jarvis repairs it and sends a mail.
 * Needs `img2webp` (Debian: webp).
 */
import { execFileSync } from 'node:child_process'
import { statSync } from 'node:fs'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { simpleParser } from 'mailparser'
import type { Page } from 'playwright-core'
import { SMTPServer } from 'smtp-server'
import * as assert from 'uvu/assert'
import { createCleanup } from '../../lib/base/cleanup.ts'
import { silentLog } from '../../lib/base/log.ts'
import { paths } from '../../lib/base/urls.ts'
import { alice } from '../support/cast.ts'
import { isLive, openChromium, pause } from './browser.ts'
import { ask, crashGuest, hasCurves, post, startDemo } from './demo.ts'

const file = join(import.meta.dirname, '../../docs/screens/demo.webp')
const MOST_BYTES = 3_000_000
const LIMIT_MS = 180_000
/** A new frame is taken when this changes, which leaves out the waiting. */
const SCENE = `[document.querySelector('h1').innerText, document.querySelector('#guest-303').dataset.is,
  document.querySelector('#panel-incidents tbody')?.innerText].join()`

// Fails before the recording if the program is missing.
execFileSync('img2webp', ['-version'])

const mails: string[] = []
const smtp = new SMTPServer({
  authOptional: true,
  disabledCommands: ['STARTTLS'],
  async onData(stream, _, done) {
    const { subject, html } = await simpleParser(stream)
    if (html && subject?.includes('homeassistant')) mails.push(html)
    done()
  },
})
await new Promise<void>((done) => smtp.listen(0, '127.0.0.1', done))
const browser = await openChromium()
const cleanup = createCleanup(silentLog)
const demo = await startDemo(browser, cleanup.add)
const frames: { path: string; ms: number }[] = []

const addFrame = async (page: Page, ms: number) => {
  const path = join(demo.data, `frame-${frames.length}.png`)
  await page.screenshot({ path })
  frames.push({ path, ms })
}

const prepare = async (page: Page) => {
  await post(page, paths.alerts(), {
    kind: 'mail',
    name: 'mail',
    server: `127.0.0.1:${(smtp.server.address() as AddressInfo).port}`,
    from: 'jarvis@example.org',
    to: 'alice@example.org',
    password: alice.password,
  })
  await page.reload()
  await isLive(page)
  await hasCurves(page)
  await ask(page, 'How is homeassistant?')
}

const recordRepair = async (page: Page) => {
  await addFrame(page, 1500)
  let shown = await page.evaluate<string>(SCENE)
  await crashGuest(page)
  const limit = Date.now() + LIMIT_MS
  while (!shown.includes('homeassistant is back') || mails.length === 0) {
    assert.ok(Date.now() < limit, 'The guest was not repaired, or no mail arrived.')
    const scene = await page.evaluate<string>(SCENE)
    if (scene !== shown) await addFrame(page, 2000)
    shown = scene
    await pause(100)
  }
}

try {
  const viewport = { width: 1440, height: 900 }
  const { page } = await demo.open(paths.hud(), { viewport })
  await prepare(page)
  await recordRepair(page)
  const inbox = await browser.newPage({
    viewport: { width: 960, height: 600 },
    deviceScaleFactor: 1.5,
    colorScheme: 'dark',
  })
  await inbox.setContent(mails.at(-1)!)
  await addFrame(inbox, 4000)
  execFileSync('img2webp', [...frames.flatMap(({ path, ms }) => ['-d', `${ms}`, path]), '-o', file])
  const { size } = statSync(file)
  console.log(`${file}: ${frames.length} frames, ${size} bytes`)
  assert.ok(size <= MOST_BYTES)
} finally {
  await browser.close()
  await cleanup.run()
  smtp.close()
}
