/** An owner who follows a link and presses the main button, in a real Chromium. Counts what that takes. */
import type { CheckedDemo } from '../support/checked-demo.ts'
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

  const follow = async (demo: CheckedDemo, url: string, effort: Effort) => {
    await context.addCookies([{ name: 'jv_session', value: demo.session(), url: demo.url }])
    const page = await context.newPage()
    const press = async (button) => {
      effort.pressed.push((await button.innerText()).trim())
      const question = page.locator('dialog[open] .question')
      const isInQuestion = (await question.count()) > 0
      const ends = [page.waitForEvent('load'), ...(isInQuestion ? [] : [question.waitFor()])]
      await Promise.all([Promise.any(ends), button.click()])
      effort.clicks += 1
    }
    await page.goto(url)
    effort.clicks += 1
    if (new URL(url).pathname.startsWith('/incidents/'))
      await press(page.locator('#next .steps button').first())
    const approve = page.locator('#approval-verb')
    if ((await page.locator('#approval').count()) > 0) {
      const [typed] = await page.locator('label[for="approval-typed"] b').allTextContents()
      if (typed) await page.locator('#approval-typed').fill(typed)
      await press(approve)
      effort.approvals += 1
    }
    await page.close()
  }

  return {
    async follow(demo: CheckedDemo, url: string, effort: Effort) {
      setBusy(true)
      await follow(demo, url, effort).finally(() => setBusy(false))
    },
    async close() {
      setBusy(true)
      await browser.close()
    },
  }
}

export type Owner = Awaited<ReturnType<typeof openOwner>>
