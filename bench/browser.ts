/** The whole product at its real pace, and a Chromium to measure its pages in. */
import type { Browser } from 'playwright-core'
import { createCleanup } from '../lib/base/cleanup.ts'
import { silentLog } from '../lib/base/log.ts'
import { openWholeChromium } from '../test/browser/browser.ts'
import { type ServedJarvis, serveTestJarvis } from '../test/support/served-jarvis.ts'
import { moment, pause } from './frame.ts'

export const DESK = { viewport: { width: 1920, height: 1080 } }

export const TRANSFERRED_KB = `performance.getEntries().reduce((sum, { transferSize = 0 }) => sum + transferSize, 0) / 1000`

/** CPU time of all processes of the browser during `ms`, in percent of one core. */
export const loadOf = async (browser: Browser, ms: number): Promise<number> => {
  const session = await browser.newBrowserCDPSession()
  const read = async () => (await session.send('SystemInfo.getProcessInfo')).processInfo
  const before = new Map((await read()).map(({ id, cpuTime }) => [id, cpuTime]))
  const began = moment()
  await pause(ms)
  const seconds = (await read()).reduce((sum, p) => sum + p.cpuTime - (before.get(p.id) ?? 0), 0)
  return (100 * seconds) / ((moment() - began) / 1000)
}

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
