/** The program as `npm ci` has built it. Most other tests run its sources. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { demoEnv, launch, withFolder } from './cli/driver.ts'
import { until } from './support/until.ts'

const bundle = suite('the bundle')

bundle('the launcher starts it; it serves demo mode and ends on SIGTERM', () =>
  withFolder(async (folder) => {
    const child = launch(['serve', '--json'], {
      ...demoEnv(folder),
      // Node then names each module that it loads.
      NODE_DEBUG: 'esm',
    })
    const { url, welcome, token } = JSON.parse(await child.said(/^\{.*\}$/m))
    const get = async (address: string) => {
      const headers = { accept: 'text/html', authorization: `Bearer ${token}` }
      const response = await fetch(new URL(address, url), { headers })
      assert.is(response.status, 200, address)
      return response.text()
    }
    assert.match(await get(welcome), 'type="password"')
    await until(async () => /agent1/.test(await get('/f/nodes.txt')), 'the nodes are listed')
    child.process.kill('SIGTERM')
    assert.equal(await child.ended, { code: 0, signal: null })
    assert.ok(child.err().includes('/dist/jarvis.js'), 'the bundle was loaded')
    assert.not.ok(child.err().includes('/cli/main.ts'), 'the sources were not loaded')
  }),
)

bundle.run()
