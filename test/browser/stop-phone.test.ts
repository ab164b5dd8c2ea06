/** While STOP is pressed, its state and its release are on the screen at every width. */
import * as assert from 'uvu/assert'
import { listen } from '../../routes/http/listen.ts'
import { openTestJarvis } from '../support/test-jarvis.ts'
import { browserSuite, openChromium } from './browser.ts'

const pressed = browserSuite('STOP on small screens')

pressed('the state and the release fit', async () => {
  const jarvis = await openTestJarvis({ server: { host: '127.0.0.1', port: 0 } })
  const { auth, stop } = jarvis
  const server = await listen(jarvis.config, jarvis.app.fetch)
  const browser = await openChromium()
  try {
    const url = `http://127.0.0.1:${server.port}`
    const accountId = auth.accounts.find('alice')!.id
    const { secret } = auth.sessions.open({ accountId, address: '', browser: '' })
    const page = await browser.newPage()
    await page.context().addCookies([{ name: 'jv_session', value: secret, url }])
    await jarvis.post('/stop', { as: 'alice', form: {} })
    await page.goto(`${url}/settings/tokens`)
    const tooWide: string[] = []
    for (const width of [320, 360, 600, 768, 1024, 1280, 1366, 1440]) {
      await page.setViewportSize({ width, height: 740 })
      const needed = await page.evaluate<number>('document.documentElement.scrollWidth')
      if (needed > width) tooWide.push(`${needed} px at ${width}`)
      assert.is(await page.isVisible('.bar [aria-label="Search"]'), width >= 600, `${width} px`)
    }
    assert.equal(tooWide, [])
    await page.setViewportSize({ width: 360, height: 740 })
    await page.click('button:text-is("Release STOP")')
    await page.click('#release-stop .primary')
    await page.locator('.bar .stop:not(.pressed)').waitFor()
    assert.not.ok(stop.state().pressed)
  } finally {
    await browser.close()
    await server.close()
    await jarvis.close()
  }
})

pressed.run()
