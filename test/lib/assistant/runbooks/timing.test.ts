import * as assert from 'uvu/assert'
import { days, minutes } from '../../../../lib/base/clock.ts'
import { updateSuite } from '../../../support/update-scene.ts'

const { test, open } = updateSuite('when a repair runs')

test('a crash is repaired after the clock was a day ahead', async () => {
  const t = await open()
  t.scene.jarvis.safety.settings.set({ level: 3 }, 'alice')
  for (const clockOffMs of [days(1), 0]) {
    t.scene.machine.clockOffMs = clockOffMs
    await t.scene.pass(minutes(4))
    t.unit().state = 'failed'
    await t.until(() => t.unit().state === 'active', minutes(5))
    await t.scene.pass(minutes(3))
  }
  assert.is(t.unit().runs, 3)
})

test('a service is not restarted unasked while another of its checks passes', async () => {
  const t = await open()
  const { machine, jarvis } = t.scene
  jarvis.safety.settings.set({ level: 3 }, 'alice')
  const { runCheck } = machine
  machine.runCheck = (check) =>
    check.name === 'status' ? { code: 'ok', text: 'ok' } : runCheck(check)
  await t.addCheck('status', 302)
  await t.scene.pass(minutes(3))
  t.unit().conduct = { answers: 500 }
  await t.scene.pass(minutes(16))
  assert.equal([t.problem('check.down').outage.checks, t.unit().runs], [['wiki'], 1])
})

test.run()
