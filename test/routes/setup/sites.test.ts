/** Where the settings cannot change sites. test/browser/sites-settings.test.ts adds and removes one. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { paths } from '../../../lib/base/urls.ts'
import { loggedIn, serveTestJarvis } from '../../support/served-jarvis.ts'

const sites = suite('sites in demo mode')

sites('the page says why it has no form, and removal is refused', async () => {
  const jarvis = await serveTestJarvis({ mode: 'lab' })
  try {
    const cookie = `jv_session=${await loggedIn(jarvis.url)}`
    const headers = { cookie, origin: jarvis.url, accept: 'text/html' }
    const page = await (await fetch(jarvis.url + paths.sites(), { headers })).text()
    assert.match(page, 'cannot be added or removed in demo mode')
    assert.not.match(page, 'new-site')
    const body = new URLSearchParams({ confirm: 'default' })
    const removal = await fetch(jarvis.url + paths.removeSite('default'), {
      method: 'POST',
      headers,
      body,
    })
    assert.is(removal.status, 409)
    assert.match(await removal.text(), 'in demo mode')
  } finally {
    await jarvis.close()
  }
})

sites.run()
