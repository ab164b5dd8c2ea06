/** An action whose plan outlasts its request. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { minutes, sleep } from '../../../lib/base/clock.ts'
import { scenario } from '../../support/scenario.ts'
import { openTestJarvis } from '../../support/test-jarvis.ts'

const test = suite('a slow plan')
test.before(async (t) => {
  t.jarvis = await openTestJarvis()
})
test.after((t) => t.jarvis.close())

test('no action begins after its request was answered with 504', async ({ jarvis }) => {
  const { guests } = jarvis.proxmox
  const { status } = guests
  guests.status = async (ref) => {
    await sleep(scenario.clock, minutes(2.2))
    guests.status = status
    return status(ref)
  }
  const reboot = () => jarvis.post('/guests/303/reboot', { as: 'alice', form: {} })
  assert.is((await reboot()).status, 504)
  await scenario.pass(minutes(1))
  assert.is(jarvis.tools.since(0).length, 0)
  await reboot()
  assert.is(jarvis.tools.since(0).length, 1)
})

test.run()
