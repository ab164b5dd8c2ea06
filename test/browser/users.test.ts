/** The form in a row has two buttons, each with an address of its own. */
import * as assert from 'uvu/assert'
import { alice, bob } from '../support/cast.ts'
import { openPage, sitDown } from './browser.ts'
import { pagesSuite } from './pages-suite.ts'

const users = pagesSuite('users')

users('"Remove account" removes the account', async ({ browser, jarvis }) => {
  const submit = async (page, fields: Record<string, string>) => {
    for (const [name, value] of Object.entries(fields))
      await page.locator(`input[name="${name}"]:visible`).first().fill(value)
    await page.keyboard.press('Enter')
  }
  const { page } = await sitDown(browser, jarvis, '/settings/users')
  await submit(page, { password: alice.password })
  await page.waitForSelector('text=/invitation\\?code=/')
  const [link] = /\/invitation\?code=[\w-]+/.exec(await page.content())!
  const guest = (await openPage(await browser.newPage(), jarvis, link)).page
  await submit(guest, { ...bob, again: bob.password })
  await guest.waitForSelector('.bar')

  await page.goto(`${jarvis.url}/settings/users`)
  const row = page.locator('tr', { hasText: 'Change bob' })
  await row.locator('summary').click()
  await row.locator('input[name="password"]').fill(alice.password)
  const [response] = await Promise.all([
    page.waitForResponse((one) => one.request().method() === 'POST'),
    row.locator('text=Remove account').click(),
  ])
  assert.match(response.url(), /\/remove$/)
  await row.waitFor({ state: 'detached' })
  const [last] = await jarvis.auditLog()
  assert.equal([last?.what, last?.target], ['account.remove', 'account/bob'])
})

users.run()
