/** A login at an OpenID Connect provider in a real browser, which enforces the content policy and cookies. */
import type { Browser } from 'playwright-core'
import * as assert from 'uvu/assert'
import { paths } from '../../lib/base/urls.ts'
import { openProvider, type TestProvider } from '../support/open-id-provider.ts'
import { type ServedJarvis, serveTestJarvis } from '../support/served-jarvis.ts'
import { browserSuite, openChromium, openPage } from './browser.ts'

type Context = { browser: Browser; jarvis: ServedJarvis; provider: TestProvider }
const logins = browserSuite<Context>('login at a provider')

logins.before(async (t) => {
  const clientSecret = 'quiet'
  t.browser = await openChromium()
  t.provider = await openProvider({
    clientSecret,
    people: { u1: { name: 'mia', groups: ['family'] } },
    redirect: () => t.jarvis.url + paths.providerAnswer(),
  })
  const roles = { admin: [], operate: ['family'], view: [] }
  const { issuer } = t.provider
  t.jarvis = await serveTestJarvis({
    login: {
      provider: {
        name: 'Test ID',
        issuer,
        clientId: 'jarvis',
        claim: 'groups',
        roles,
      },
    },
    secrets: [{ name: 'oidc-secret', value: clientSecret, source: 'a test' }],
  })
})
logins.after(async (t) => {
  await t.browser.close()
  await t.jarvis.close()
  await t.provider.close()
})

for (const javaScriptEnabled of [true, false])
  logins(`it leads there and back, JavaScript: ${javaScriptEnabled}`, async (t) => {
    const context = await t.browser.newContext({ javaScriptEnabled })
    // The page of the provider wants a font from the internet, and waits for it.
    await context.route(/^https:/, (route) => route.abort())
    const start = paths.login(paths.nodes())
    const { page, said } = await openPage(await context.newPage(), t.jarvis, start)
    await page.click('text=Log in at Test ID')
    await page.fill('input[name="login"]', 'u1')
    await page.fill('input[name="password"]', 'any')
    await page.click('button[type="submit"]')
    await page.click('button[type="submit"]:has-text("Continue")')
    await page.waitForSelector('.bar')
    assert.is(page.url(), t.jarvis.url + paths.nodes())
    const own = said.filter((text) => !text.startsWith('Failed to load resource'))
    assert.equal(own, [])
    await context.close()
  })

logins.run()
