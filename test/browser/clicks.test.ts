/** What the browser tests rely on when they click. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import * as assert from 'uvu/assert'
import { browserSuite, openChromium } from './browser.ts'

const clicks = browserSuite('clicks')

clicks('after a click on a link, the whole next page can be read', async () => {
  let sendRest = () => {}
  const server = createServer(({ url }, response) => {
    response.setHeader('content-type', 'text/html; charset=utf-8')
    if (url !== '/next') return response.end('<a href="/next">Next</a>')
    response.write('<p id="late">')
    sendRest = () => response.end('whole</p>')
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const browser = await openChromium()
  try {
    const page = await browser.newPage()
    await page.goto(`http://127.0.0.1:${server.address().port}/`)
    const read = page.click('a').then(() => page.locator('#late').innerText())
    await page.locator('#late').waitFor({ state: 'attached' })
    // Many round trips, in which a read that came too early has long been answered.
    for (let trip = 0; trip < 20; trip++) await page.title()
    sendRest()
    assert.is(await read, 'whole')
  } finally {
    await browser.close()
    server.close()
  }
})

clicks.run()
