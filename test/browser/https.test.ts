/** Https with Jarvis' own certificate, in a Chromium that comes to trust its authority. */
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Browser } from 'playwright-core'
import * as assert from 'uvu/assert'
import { issueCertificate } from '../../lib/safety/certificates/authority.ts'
import { alice } from '../support/cast.ts'
import { CHROMIUM, missing, suiteNeeding } from '../support/requirements.ts'
import { type ServedJarvis, serveTestJarvis } from '../support/served-jarvis.ts'
import { violations } from './accessibility.ts'
import { openChromium, openPage } from './browser.ts'

type Bed = {
  jarvis: ServedJarvis
  home: string
  ca: string
  /** Over a name of the home: browsers treat plain http to 127.0.0.1 as secure. */
  site: string
}
const https = suiteNeeding<Bed>('https', missing(CHROMIUM) ?? missing('/usr/bin/certutil'))

/** The certificates of a user, where Chromium looks for them on Linux. */
const storeOf = (home: string) => `sql:${join(home, '.pki/nssdb')}`
const certutil = (...args: string[]) => execFileSync('certutil', args, { stdio: 'ignore' })

https.before(async (t) => {
  t.jarvis = await serveTestJarvis({ server: { hosts: ['jarvis.home'] } })
  t.site = t.jarvis.url.replace('127.0.0.1', 'jarvis.home')
  t.home = mkdtempSync(join(tmpdir(), 'jarvis-home-'))
  mkdirSync(join(t.home, '.pki/nssdb'), { recursive: true })
  certutil('-d', storeOf(t.home), '-N', '--empty-password')
  t.ca = await (await fetch(`${t.jarvis.url}/trust/jarvis.crt`)).text()
})
https.after(async (t) => {
  await t.jarvis.close()
  rmSync(t.home, { recursive: true, force: true })
})

/** All names lead to this machine. */
const args = ['--host-resolver-rules=MAP * 127.0.0.1']

const within = async (t: Bed, work: (browser: Browser) => Promise<void>) => {
  const browser = await openChromium({ env: { ...process.env, HOME: t.home }, args })
  await work(browser).finally(() => browser.close())
}

https('a device that does not trust the authority is told so', (t) =>
  within(t, async (browser) => {
    const page = await browser.newPage()
    await page.goto(`${t.site}/trust`)
    await page.waitForSelector('text=This device does not trust Jarvis yet.')
    assert.equal(await violations(page), [])
    assert.is(await page.getAttribute('html', 'data-secure'), null)
    const refused = await page.goto(t.site.replace('http:', 'https:')).catch(String)
    assert.match(String(refused), 'ERR_CERT_AUTHORITY_INVALID')
  }),
)

https('once it trusts the authority, the page says so, and https works as a whole', (t) => {
  const file = join(t.home, 'ca.pem')
  writeFileSync(file, t.ca)
  certutil('-d', storeOf(t.home), '-A', '-t', 'C,,', '-n', 'jarvis', '-i', file)
  return within(t, async (browser) => {
    const context = await browser.newContext()
    // Chromium on Linux reads its store only at the start, so the first answer is withheld instead.
    await context.route('**/trust/check', (check) => check.abort(), { times: 1 })
    const { page, said } = await openPage(await context.newPage(), { url: t.site }, '/trust')
    await page.waitForSelector('text=This device does not trust Jarvis yet.')
    await page.waitForSelector('#trusts[data-state="trusted"]')
    await page.click('text=Open Jarvis over HTTPS')
    assert.match(page.url(), /^https:.*\/login/)
    await page.fill('#password', alice.password)
    await page.keyboard.press('Enter')
    await page.waitForSelector('html[data-secure][data-live="open"]')
    const [session] = (await context.cookies()).filter(({ name }) => name.endsWith('jv_session'))
    assert.equal([session!.name, session!.secure], ['__Host-jv_session', true])
    await page.goto(`${t.site}/wall`)
    assert.match(page.url(), /^http:.*\/wall$/, 'the wall stays')
    // Chromium says that plain http ignores one of the headers; the wall asks for its key.
    assert.equal(
      said.filter((line) => !/Cross-Origin-Opener-Policy|401|ERR_FAILED/.test(line)),
      [],
    )
  })
})

https('with a stolen authority nobody can imitate a site on the internet', async (t) => {
  const stored = readFileSync(join(t.jarvis.data, 'tls/authority.pem'), 'utf8')
  const key = stored.slice(stored.indexOf('-----BEGIN PRIVATE KEY'))
  const answers = async (name: string) => {
    const pair = await issueCertificate({ cert: t.ca, key }, { dns: [name], ips: [] }, Date.now())
    const server = createServer(pair, (_, answer) => answer.end('a false site'))
    await new Promise<void>((done) => server.listen(0, '127.0.0.1', done))
    const { port } = server.address() as AddressInfo
    let seen = ''
    await within(t, async (browser) => {
      const page = await browser.newPage()
      const answer = await page.goto(`https://${name}:${port}/`).catch(String)
      seen = typeof answer === 'string' ? answer : ((await answer?.text()) ?? '')
    }).finally(() => server.close())
    return seen
  }
  assert.is(await answers('other.home'), 'a false site', 'within the home it could')
  assert.match(await answers('evil.example'), /ERR_CERT_(INVALID|NAME_CONSTRAINT_VIOLATION)/)
})

https.run()
