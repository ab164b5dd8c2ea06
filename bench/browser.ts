/** The whole product at its real pace, and a Chromium to measure its pages in. */
import type { Browser } from 'playwright-core'
import { createCleanup } from '../lib/base/cleanup.ts'
import { silentLog } from '../lib/base/log.ts'
import { openWholeChromium } from '../test/browser/browser.ts'
import { type ServedJarvis, serveTestJarvis } from '../test/support/served-jarvis.ts'

export const DESK = { viewport: { width: 1920, height: 1080 } }

export type Stage = {
  browser: Browser
  /** Starts a server over a cluster of four nodes, or of sixteen with more than 100 guests. */
  serve(guests: number): Promise<ServedJarvis>
}

/** Closes the browser and all servers after `work`. */
export const withBrowser = async <T>(work: (stage: Stage) => Promise<T>): Promise<T> => {
  const cleanup = createCleanup(silentLog)
  const browser = await openWholeChromium()
  const serve = async (guests: number) => {
    const jarvis = await serveTestJarvis({ guests, nodes: guests > 100 ? 16 : 4, isRealTime: true })
    cleanup.add(jarvis.close)
    return jarvis
  }
  try {
    return await work({ browser, serve })
  } finally {
    await browser.close()
    await cleanup.run()
  }
}
