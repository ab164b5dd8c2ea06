import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { startJarvis } from '../../jarvis.ts'
import { loadConfig } from '../../lib/base/config/config.ts'
import { silentLog } from '../../lib/base/log.ts'
import type { Brief } from '../../views/cluster/brief.ts'
import { until } from '../support/until.ts'
import { root, run, withFolder } from './driver.ts'

const status = suite('status')

status('it shows nodes, quorum, guests and age, as text and as JSON', () =>
  withFolder(async (folder) => {
    const env = { JARVIS_DATA: folder, JARVIS_LAB: '1', JARVIS_HOST: '127.0.0.1', JARVIS_PORT: '0' }
    const config = loadConfig({ root, env })
    const jarvis = await startJarvis({ config, log: silentLog, version: '1.2.3' })
    try {
      let brief: Brief | undefined
      await until(async () => {
        brief = JSON.parse((await run(['status', '--json'], { env })).out)
        return typeof brief?.ageSeconds === 'number'
      })
      assert.is(brief!.version, '1.2.3')
      assert.is(brief!.mode, 'lab')
      assert.is(brief!.pid, process.pid)
      assert.is(brief!.cluster.quorate, true)
      assert.equal(brief!.nodes.map((n) => n.name).sort(), ['Home', 'agent', 'agent1', 'pve'])
      assert.is(brief!.guests.total, 5)
      const { code, out } = await run(['status'], { env })
      assert.is(code, brief!.failure.length ? 1 : 0)
      assert.match(out, /HomeCluster: quorate \(4 of 4\), .* old, demo mode/)
      assert.match(out, /^ {2}Home +online +cpu/m)
      assert.match(out, '5 guests: ')
    } finally {
      await jarvis.stop()
    }
  }),
)

status.run()
