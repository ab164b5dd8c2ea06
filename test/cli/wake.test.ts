/** Waking nodes from the command line, in the lab. */

import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { listenControl } from '../../cli/control.ts'
import { startJarvis } from '../../jarvis.ts'
import { type Clock, systemClock as clock } from '../../lib/base/clock.ts'
import { loadConfig } from '../../lib/base/config/config.ts'
import { silentLog } from '../../lib/base/log.ts'
import { openTestJarvis } from '../support/test-jarvis.ts'
import { until } from '../support/until.ts'
import { root, run, withFolder } from './driver.ts'

const wake = suite('wake')

type Status = { rows: { node: string; power: string; waking: unknown; wakeable: boolean }[] }

/** Ten times as fast, so that a node starts within seconds. */
const quick = (begin = clock.now()): Clock => ({
  now: () => begin + (clock.now() - begin) * 10,
  monotonic: () => clock.monotonic() * 10,
  after: (ms, work) => clock.after(ms / 10, work),
})

wake('status lists every node; a node without power is woken, and the command waits for it', () =>
  withFolder(async (folder) => {
    const env = { JARVIS_DATA: folder, JARVIS_LAB: '1', JARVIS_HOST: '127.0.0.1', JARVIS_PORT: '0' }
    // Otherwise a runbook wakes the node first.
    const config = {
      ...loadConfig({ root, env }),
      repairs: { off: ['all'], investigationsPerDay: 0 },
    }
    const jarvis = await startJarvis({ config, log: silentLog, version: '1.2.3', clock: quick() })
    const status = async () => {
      const { code, out } = await run(['wake', 'status', '--json'], { env })
      return { code, ...(JSON.parse(out) as Status) }
    }
    const statusWhen = async (so: (rows: Status['rows']) => boolean) => {
      let now = await status()
      await until(async () => {
        now = await status()
        return so(now.rows)
      }, String(so))
      return now
    }
    try {
      const on = await statusWhen(
        (rows) => rows.length === 4 && rows.every((r) => r.power === 'on'),
      )
      assert.is(on.code, 0)
      const calm = await run(['wake', 'agent1'], { env })
      assert.equal([calm.code, calm.out], [0, 'agent1 is on.'])

      await jarvis.fetch(
        new Request(`${jarvis.url}/lab/scenarios/node-down`, {
          method: 'POST',
          body: new URLSearchParams({ on: '1', target: 'agent1' }),
        }),
        { local: true },
      )
      const off = await statusWhen((rows) => rows.some((r) => r.power === 'off'))
      assert.is(off.code, 1)
      // On this clock a busy machine makes a reading stale, and the power unknown until the next poll.
      await until(async () => {
        const { code, out } = await run(['wake', 'status'], { env })
        return code === 1 && /^agent1 +offline +.* by bc:24:11/im.test(out)
      }, 'the status shows agent1 as offline')

      const woken = await run(['wake', 'AGENT1', '--wait'], { env, clock: quick() })
      assert.is(woken.code, 0, woken.err)
      assert.is(woken.out, 'agent1 is on.')
      assert.is((await statusWhen((rows) => rows.every((r) => r.power === 'on'))).code, 0)
      assert.is((await run(['wake', 'all', '--json'], { env })).code, 0)
      const wrong = await run(['wake', 'agnet1'], { env })
      assert.is(wrong.code, 1)
      assert.match(wrong.err, /no node agnet1. Did you mean agent1/)
    } finally {
      await jarvis.stop()
    }
  }),
)

wake('a missing name is a usage error, and a missing server has its own exit code', () =>
  withFolder(async (folder) => {
    const env = { JARVIS_DATA: folder, JARVIS_LAB: '1', JARVIS_HOST: '127.0.0.1', JARVIS_PORT: '0' }
    assert.is((await run(['wake'], { env })).code, 2)
    assert.is((await run(['wake', 'status'], { env })).code, 3)
  }),
)

wake('a node that is on, while the last poll is too old to say so, is no failure', async () => {
  const jarvis = await openTestJarvis()
  const stale = { rows: [{ node: 'pve', aliases: [], power: 'unknown' }] }
  const data = join(jarvis.folder, 'lab')
  mkdirSync(data)
  const control = await listenControl({
    data,
    fetch: async (request, env) =>
      request.method === 'GET' ? Response.json(stale) : jarvis.app.fetch(request, env),
  })
  const told = await run(['wake', 'pve'], { env: { JARVIS_DATA: jarvis.folder, JARVIS_LAB: '1' } })
  await control.close()
  await jarvis.close()
  assert.equal([told.code, told.out], [0, 'pve is on.'], told.err)
})

wake.run()
