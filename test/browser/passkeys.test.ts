/** Passkeys in a real browser, with the virtual authenticator of its DevTools protocol. */
import type { Browser, CDPSession, Page } from 'playwright-core'
import * as assert from 'uvu/assert'
import { paths } from '../../lib/base/urls.ts'
import { alice } from '../support/cast.ts'
import { type SteeredJarvis, serveSteeredJarvis } from '../support/served-jarvis.ts'
import { browserSuite, openChromium, openPage } from './browser.ts'

type Context = { browser: Browser; jarvis: SteeredJarvis }
const passkeys = browserSuite<Context>('passkeys')

passkeys.before(async (t) => {
  t.browser = await openChromium()
  t.jarvis = await serveSteeredJarvis()
})
passkeys.after(async (t) => {
  await t.browser.close()
  await t.jarvis.close()
})

/** Browsers allow passkeys at localhost without https, but at no IP address. */
const localhost = ({ url }: SteeredJarvis) => url.replace('127.0.0.1', 'localhost')

type Device = { page: Page; said: string[]; cdp: CDPSession; authenticator: string }

/** A browser with an authenticator that knows its owner by a fingerprint. */
const openDevice = async ({ browser, jarvis }: Context): Promise<Device> => {
  const context = await browser.newContext({ viewport: { width: 1366, height: 900 } })
  const page = await context.newPage()
  const cdp = await context.newCDPSession(page)
  await cdp.send('WebAuthn.enable')
  const { authenticatorId } = await cdp.send('WebAuthn.addVirtualAuthenticator', {
    options: {
      protocol: 'ctap2',
      transport: 'internal',
      hasResidentKey: true,
      hasUserVerification: true,
      isUserVerified: true,
      automaticPresenceSimulation: true,
    },
  })
  const { said } = await openPage(page, { ...jarvis, url: localhost(jarvis) }, paths.login())
  return { page, said, cdp, authenticator: authenticatorId }
}

const typePassword = async (page: Page) => {
  await page.fill('input[name="password"]:not(#session-password)', alice.password)
  await page.keyboard.press('Enter')
}

const openSettings = async (page: Page, url: string) => {
  await page.goto(url + paths.loginSettings())
  await typePassword(page)
  await page.waitForSelector('text=Add a passkey')
  await page.waitForLoadState()
  await page.evaluate(`(() => {
    const detail = { hasActed: true }
    document.dispatchEvent(new CustomEvent('outdated', { detail }))
    return detail.done
  })()`)
  assert.ok(await page.isVisible('#passkey-name'), 'an update of the page keeps the form')
}

const isIn = (page: Page) => page.waitForSelector('.bar')

const logOut = async (page: Page, url: string) => {
  await page.goto(url + paths.settings())
  await page.click('text="Log out"')
  await page.waitForSelector('.login')
}

const lastLogin = async ({ jarvis }: Context) =>
  (await jarvis.auditLog()).find(({ what }) => what === 'login')

passkeys('a passkey logs in alone, or after the password', async (t) => {
  const url = localhost(t.jarvis)
  const { page, said, cdp, authenticator } = await openDevice(t)
  assert.is(await page.isVisible('text=Use a passkey'), false, 'nobody has one yet')
  await typePassword(page)
  await isIn(page)
  await openSettings(page, url)
  await page.fill('#passkey-name', 'laptop')
  await page.click('text=Add a passkey')
  await page.waitForSelector('th:has-text("laptop")')

  await logOut(page, url)
  await page.check('#remember')
  await page.click('text=Use a passkey')
  await isIn(page)
  assert.equal((await lastLogin(t))?.args, { with: 'passkey' })
  assert.match(
    await (await page.request.get(url + paths.settings())).text(),
    '(this one), remembered',
  )

  await openSettings(page, url)
  await page.click('text=Require a passkey')
  await page.waitForSelector('text=They are shown only once')
  await logOut(page, url)
  await typePassword(page)
  await page.waitForSelector('text=Use a recovery code')
  await page.click('text=Use a passkey')
  await isIn(page)
  assert.equal((await lastLogin(t))?.args, { with: 'password, passkey' })

  await logOut(page, url)
  await cdp.send('WebAuthn.setUserVerified', {
    authenticatorId: authenticator,
    isUserVerified: false,
  })
  await page.click('text=Use a passkey')
  await page.waitForSelector('text=No passkey was used')
  await openSettingsAfterSecondStep(page, url)
  await page.click('button[aria-label="Remove the passkey laptop"]')
  await page.click('.confirm:popover-open .danger')
  await page.waitForSelector('text=No passkeys.')
  await logOut(page, url)
  assert.is(await page.isVisible('text=Use a passkey'), false)
  await typePassword(page)
  await isIn(page)
  assert.equal(said, [])
  await page.close()
})

/** After the password the passkey needs no fingerprint. */
const openSettingsAfterSecondStep = async (page: Page, url: string) => {
  await typePassword(page)
  await page.waitForSelector('text=Use a recovery code')
  await page.click('text=Use a passkey')
  await isIn(page)
  await openSettings(page, url)
}

passkeys('at an IP address one line says where passkeys work', async ({ browser, jarvis }) => {
  const context = await browser.newContext()
  await context.addCookies([jarvis.cookie])
  const { page, said } = await openPage(await context.newPage(), jarvis, paths.loginSettings())
  const text = await page.innerText('.passkeys')
  assert.match(text, `Passkeys need a host name. Open ${localhost(jarvis)} for them.`)
  assert.is(await page.isVisible('text=Add a passkey'), false)
  assert.equal(said, [])
  await context.close()
})

passkeys.run()
