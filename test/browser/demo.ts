/** What a visitor does in demo mode, for the screenshots of the README. */
import type { Browser, BrowserContextOptions, Page } from 'playwright-core'
import * as assert from 'uvu/assert'
import type { OnStop } from '../../lib/base/cleanup.ts'
import { paths } from '../../lib/base/urls.ts'
import { servers } from '../looks/scene.ts'
import { holds, isLive, listenTo } from './browser.ts'

/** The demo as a visitor gets it, with its checks and its past. `said` collects what the console says. */
export const startDemo = async (browser: Browser, onStop: OnStop) => {
  const { url, data, session } = await servers.demo(onStop)
  const open = async (path: string, options: BrowserContextOptions) => {
    const page = await browser.newPage(options)
    const said = listenTo(page)
    await page.context().addCookies([{ name: 'jv_session', value: session!, url }])
    await page.goto(url + path)
    return { page, said }
  }
  return { data, open }
}

export type Demo = Awaited<ReturnType<typeof startDemo>>

/** Sends a form without leaving the page. */
export const post = async (page: Page, path: string, form: Record<string, string> = {}) => {
  const { origin } = new URL(page.url())
  const answer = await page.request.post(origin + path, { form, headers: { origin } })
  assert.ok(answer.ok(), await answer.text())
}

/** Asks on the HUD, and waits for the answer. */
export const ask = async (page: Page, question: string) => {
  await page.fill('#ask-text', question)
  await page.press('#ask-text', 'Enter')
  await page.locator('.turn[data-is="done"]', { hasText: question }).waitFor()
}

/** Waits until the terminal of the HUD shows `text`. */
export const terminalShows = (page: Page, text: string) =>
  page.locator('.xterm-rows', { hasText: text }).waitFor()

/** Opens a terminal on the HUD and types commands into it. */
export const typeOn = async (page: Page, node: string, commands: string[]) => {
  await post(page, paths.terminals(), { target: `node/${node}` })
  await page.reload()
  await isLive(page)
  await terminalShows(page, `root@${node}`)
  await page.click('.xterm')
  for (const command of commands) await page.keyboard.type(`${command}\n`)
}

/** History is read with two calls a second; an earlier screenshot would have no curves. */
export const hasCurves = (page: Page) =>
  holds(
    page,
    `[...document.querySelectorAll('.sparkline .line')].filter((line) => line.getAttribute('d').length > 120).length >= 8`,
  )

/** A fault that lasts, because no restart repairs it. Demo mode runs in real time, so this takes a minute or two. */
export const breakService = async (page: Page) => {
  await post(page, paths.labScenario('service-corrupt'), { on: '1', target: '302' })
  await page.waitForSelector('#panel-incidents [data-is=failed] .btn:has-text("Reboot")', {
    timeout: 240_000,
  })
}
