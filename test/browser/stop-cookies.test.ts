/** STOP in a real browser, after a service in the same domain has set cookies for Jarvis. */
import { once } from 'node:events'
import { createServer, request } from 'node:http'
import type { AddressInfo } from 'node:net'
import * as assert from 'uvu/assert'
import { listen } from '../../routes/http/listen.ts'
import { alice, bob } from '../support/cast.ts'
import { openTestJarvis } from '../support/test-jarvis.ts'
import { browserSuite, openChromium } from './browser.ts'

const cookies = browserSuite('STOP and foreign cookies')

/** Accepts 8 kB of headers, as nginx does, and plays the service. */
const startProxy = async (port: number) => {
  const server = createServer({ maxHeaderSize: 8192 }, (incoming, response) => {
    const { url: path, method, headers } = incoming
    if (headers.host?.startsWith('web.')) return void response.end('A service')
    const onward = request({ host: '127.0.0.1', port, path, method, headers }, (answer) =>
      answer.pipe(response.writeHead(answer.statusCode!, answer.headers)),
    )
    incoming.pipe(onward.on('error', () => response.destroy()))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return { server, port: (server.address() as AddressInfo).port }
}

const large = (count: number, path: string) =>
  Array.from({ length: count }, (_, n) => `c${n}=${'x'.repeat(4000)}; path=${path}`)

cookies('STOP works whatever cookies a service has set', async () => {
  const jarvis = await openTestJarvis({
    server: { host: '127.0.0.1', port: 0, hosts: ['jarvis.example.test'] },
  })
  const { auth, stop } = jarvis
  const direct = await listen(jarvis.config, jarvis.app.fetch)
  const proxy = await startProxy(direct.port)
  const browser = await openChromium({
    args: ['--host-resolver-rules=MAP * 127.0.0.1', '--no-proxy-server'],
  })
  const sessionOf = ({ name }: typeof alice) =>
    auth.sessions.open({ accountId: auth.accounts.find(name)!.id, address: '', browser: '' }).secret
  try {
    await auth.accounts.create({ ...bob, role: 'view' })
    const context = await browser.newContext()
    const [page, service] = [await context.newPage(), await context.newPage()]
    const openAndPlant = async (port: number, lines: string[]) => {
      const url = `http://jarvis.example.test:${port}`
      await context.clearCookies()
      await context.addCookies([{ name: 'jv_session', value: sessionOf(alice), url }])
      await page.goto(`${url}/help`)
      await service.goto(`http://web.env.example.test:${proxy.port}/`)
      await service.evaluate(
        `for (const line of ${JSON.stringify(lines)}) document.cookie = line + '; domain=example.test'`,
      )
      // Chromium stores cookies in the background, also after they were cleared. Reading waits for that.
      await service.evaluate('document.cookie.length')
      await page.bringToFront()
    }
    const whoStops = async () => {
      await page.click('.bar .stop button')
      await page.locator('.bar .stop', { hasText: 'STOPPED' }).waitFor()
      const state = stop.state()
      stop.release({ by: 'alice', from: 'a test', kind: 'person' })
      return state.pressed && state.by
    }
    const planted = `jv_session=${sessionOf(bob)}`

    for (const lines of [large(6, '/stop'), large(200, '/'), [`${planted}; path=/stop`]]) {
      await openAndPlant(proxy.port, lines)
      assert.is(await whoStops(), 'alice', lines[0]!.slice(-12))
    }

    await openAndPlant(direct.port, [`${planted}; path=/help`, `${planted}; path=/`])
    assert.is((await page.reload())!.status(), 403)
    assert.is((await page.reload())!.status(), 200)
    assert.is(await whoStops(), 'alice', 'the planted session is gone, and the real one is not')

    // `submit()` passes by the scripts of the page, as a browser without JavaScript does.
    await openAndPlant(direct.port, large(170, '/'))
    const answer = page.waitForResponse(/\/stop$/)
    await page.evaluate(`document.querySelector('.bar .stop').submit()`)
    assert.equal([(await answer).status(), stop.state().pressed], [303, true])
  } finally {
    await browser.close()
    proxy.server.close().closeAllConnections()
    await direct.close()
    await jarvis.close()
  }
})

cookies.run()
