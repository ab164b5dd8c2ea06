/** An authenticator app is set up and used with the keyboard alone. */
import type { Page } from 'playwright-core'
import * as assert from 'uvu/assert'
import { paths } from '../../lib/base/urls.ts'
import { alice } from '../support/cast.ts'
import { codeOf, fromBase32 } from '../support/factors.ts'
import { sitDown } from './browser.ts'
import { pagesSuite } from './pages-suite.ts'

const pages = pagesSuite('second factor')

/** Presses Tab until a link, button or field with this text has the focus. */
const tabTo = async (page: Page, text: string) => {
  for (let i = 0; i < 60; i += 1) {
    await page.keyboard.press('Tab')
    const name = await page.evaluate<string>(
      '(document.activeElement.labels?.[0] ?? document.activeElement).textContent.trim()',
    )
    if (name === text) return
  }
  assert.unreachable(`Tab does not lead to ${text}`)
}

const type = async (page: Page, label: string, text: string) => {
  await tabTo(page, label)
  await page.keyboard.type(text)
  await page.keyboard.press('Enter')
}

/** The browser gives a field its automatic focus only some time after the page has loaded. */
const enter = async (page: Page, text: string) => {
  await page.waitForSelector('input:focus')
  await page.keyboard.type(text)
  await page.keyboard.press('Enter')
}

const press = async (page: Page, text: string) => {
  await tabTo(page, text)
  await page.keyboard.press('Enter')
}

pages('with the keyboard, from the settings to the next login', async (t) => {
  const { page, said } = await sitDown(t.browser, t.jarvis, paths.loginSettings())
  await type(page, 'Confirm with your Jarvis password', alice.password)
  await page.waitForSelector('text=Set up an authenticator app')
  await press(page, 'Set up an authenticator app')
  await page.waitForSelector('.qr')
  const secret = fromBase32((await page.innerText('.secret')).replace(/\s/g, ''))
  await type(page, 'Code', codeOf(secret, t.jarvis.clock.now()))
  await page.waitForSelector('.recovery-codes')
  const [code = ''] = await page.$$eval('.recovery-codes code', (all) =>
    all.map((one) => one.textContent ?? ''),
  )

  await page.context().clearCookies()
  await page.goto(t.jarvis.url + paths.login(paths.nodes()))
  await enter(page, alice.password)
  await page.waitForSelector('text=Use a recovery code')
  await enter(page, '000000')
  await page.waitForSelector('text=The code is wrong')
  await press(page, 'Use a recovery code')
  await type(page, 'Recovery code', code)
  await page.waitForSelector('.bar')
  assert.is(page.url(), t.jarvis.url + paths.nodes())
  // A wrong code is answered with 401, which the console tells.
  assert.equal(
    said.filter((text) => !text.includes('401')),
    [],
  )
})

pages.run()
