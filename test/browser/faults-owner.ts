/** An owner who follows a link and presses the main button, in a real Chromium. Counts what that takes. */
import type { Locator, Page } from 'playwright-core'
import type { CheckedDemo } from '../support/checked-demo.ts'
import { until } from '../support/until.ts'
import { openChromium } from './browser.ts'

export type Effort = { clicks: number; approvals: number; pressed: string[] }

/** The clock of a scenario moves on only while nothing keeps Node busy, and an open browser does. */
export const openOwner = async () => {
  const before = process._getActiveHandles()
  const browser = await openChromium()
  const handles = process._getActiveHandles().filter((handle) => !before.includes(handle))
  const context = await browser.newContext({ viewport: { width: 390, height: 844 } })
  const setBusy = (isBusy: boolean) => {
    for (const handle of handles) isBusy ? handle.ref() : handle.unref()
  }
  setBusy(false)

  let page: Page | undefined
  let loads = 0

  const open = async (demo: CheckedDemo, url: string, effort: Effort) => {
    await context.addCookies([{ name: 'jv_session', value: demo.session(), url: demo.url }])
    page = await context.newPage()
    await page.goto(url)
    // The list of what can be freed arrives later, and brings the main button.
    if (await page.isVisible('#next [hx-get]')) await page.waitForSelector('#closer-look-content')
    effort.clicks += 1
    loads = 0
    page.on('load', () => loads++)
  }

  /** A second decision is made in the dialog that the first one has left open. */
  const follow = async (demo: CheckedDemo, url: string, effort: Effort) => {
    const press = async (button: Locator, answer: string) => {
      effort.pressed.push((await button.innerText()).trim())
      await button.click()
      await page.waitForSelector(`dialog[open] ${answer}:not(:has([aria-busy=true]))`)
      effort.clicks += 1
    }
    const isFirst = !page
    if (isFirst) await open(demo, url, effort)
    if (!isFirst || new URL(url).pathname.startsWith('/incidents/')) {
      const buttons = page.locator(isFirst ? '#next [data-asks]' : '#progress .next .btn')
      const countOwn = () =>
        demo.tools.since(0).filter(({ whoKind }) => whoKind === 'person').length
      const before = countOwn()
      await press(buttons.first(), ':is(#approval, #progress)')
      // The card of the former step may have been redrawn, and then looks like the answer.
      const isAnswered = async () => countOwn() > before || (await page.isVisible('#approval'))
      if (!isFirst) await until(isAnswered, 'the question or the action')
    }
    if ((await page.locator('#approval').count()) === 0) return
    const [typed] = await page.locator('label[for="approval-typed"] b').allTextContents()
    if (typed) await page.locator('#approval-typed').fill(typed)
    await press(page.locator('#approval-verb'), '#progress')
    effort.approvals += 1
  }

  const readResult = async () => {
    if (!page) return undefined
    const card = page.locator('#progress:is([data-next=""], :not([data-next]))')
    const sign = await card.getAttribute('data-is')
    return { sign, loads, text: await card.locator('[role=status]').innerText() }
  }

  return {
    async follow(demo: CheckedDemo, url: string, effort: Effort) {
      setBusy(true)
      await follow(demo, url, effort).finally(() => setBusy(false))
    },
    context,
    /** Time passes at its real pace while `work` uses the browser. */
    use<Result>(work: () => Promise<Result>): Promise<Result> {
      setBusy(true)
      return work().finally(() => setBusy(false))
    },
    /** Closes the page, and returns what its dialog has said in the end. */
    async leave() {
      setBusy(true)
      return readResult().finally(async () => {
        await page?.close()
        page = undefined
        setBusy(false)
      })
    },
    async close() {
      setBusy(true)
      await browser.close()
    },
  }
}

export type Owner = Awaited<ReturnType<typeof openOwner>>
