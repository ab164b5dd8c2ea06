/** For which host name a browser is asked for a passkey: only for one that is configured or checked. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { paths } from '../../../lib/base/urls.ts'
import { openAuthSite } from '../../support/auth-site.ts'
import { factorRoutes } from '../../support/factors.ts'

const sites = suite('the site of a passkey')

type Given = { url?: string; at: string; headers?: Record<string, string> }

/** The host name in the options, or status and message. */
const asked = async ({ url, at, headers = {} }: Given): Promise<string> => {
  const server = { hosts: ['jarvis.home'], ...(url && { url }) }
  const t = await openAuthSite(server, { more: factorRoutes })
  try {
    const answer = await t.ask(paths.passkeyLoginOptions(), {
      method: 'POST',
      at,
      headers: { accept: 'application/json', ...headers },
    })
    const text = await answer.text()
    if (answer.status !== 200) return `${answer.status} ${text}`
    return JSON.parse(text).rpId
  } finally {
    t.db.close()
  }
}

sites('it is the configured name, or the one that the browser has opened', async () => {
  assert.is(await asked({ at: 'https://jarvis.home:4000' }), 'jarvis.home')
  assert.is(await asked({ at: 'http://localhost:4000' }), 'localhost')
  // A proxy that ends TLS and passes neither scheme nor name on.
  const headers = { origin: 'https://rack.example' }
  const url = 'https://rack.example'
  assert.is(await asked({ url, at: 'http://127.0.0.1:4000', headers }), 'rack.example')
})

sites('an address that was configured with http does not bar passkeys over HTTPS', async () => {
  const url = 'http://jarvis.home:4000'
  assert.is(await asked({ url, at: 'https://jarvis.home:4000' }), 'jarvis.home')
})

sites('headers that anybody can send do not choose it', async () => {
  const at = 'https://jarvis.home'
  const forwarded = { 'x-forwarded-host': 'evil.example', 'x-forwarded-proto': 'https' }
  assert.is(await asked({ at, headers: forwarded }), 'jarvis.home')
  assert.match(await asked({ at, headers: { origin: 'https://evil.example' } }), /^403 /)
  assert.match(await asked({ at: 'https://evil.example' }), /^421 /)
})

sites('where passkeys do not work, the answer says what would help', async () => {
  const url = 'https://jarvis.home'
  assert.match(
    await asked({ url, at: 'http://192.168.1.5:4000' }),
    'Passkeys need a host name. Open https://jarvis.home for them.',
  )
  assert.match(await asked({ at: 'http://jarvis.home' }), /^409 [\s\S]*Passkeys need https\. See /)
  assert.match(await asked({ at: 'http://127.0.0.1:4000' }), 'Open http://localhost:4000 for them.')
})

sites.run()
