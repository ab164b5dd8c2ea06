/** What Jarvis brings back unasked after a boot or a halt, through the whole server. */

import * as assert from 'uvu/assert'
import { insideOf } from '../../../lab/world/insides.ts'
import { minutes } from '../../../lib/base/clock.ts'
import { openChecked } from '../../support/checked-stage.ts'
import { stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('after a boot', { hasFiles: true })

const prepare = (world) => {
  insideOf(world.guest(303)).units[0].isDisabled = true
}

const bootWith = async (change, options = {}) => {
  const checked = await openChecked(open, ['home'], { level: 3, ...options })
  const { stage, unit, until } = checked
  await stage.pass(minutes(2))
  Object.assign(unit(), change)
  await stage.proxmox.guests.reboot(stage.world.guest(303))
  await until(() => checked.actions().length > 0)
  return checked
}

test('a unit that ran but was never enabled is started, and only a person enables it', async () => {
  const { stage, unit, until, actions } = await bootWith({}, { prepare })
  await until(() => unit().state === 'active')
  await until(
    () => stage.incidents.problems().some(({ step }) => step?.button?.runbook === 'enable-unit'),
    minutes(10),
  )
  await stage.pass(minutes(5))
  assert.equal(actions(), ['guest_unit_restart'])
})

test('a unit that its owner has disabled stays off after a boot', async () => {
  const { stage, unit, actions, cause } = await openChecked(open, ['home'], { level: 3 })
  await stage.pass(minutes(2))
  unit().isDisabled = true
  await stage.proxmox.guests.reboot(stage.world.guest(303))
  await stage.pass(minutes(20))
  assert.equal([unit().state, cause(), actions()], ['inactive', 'stopped', []])
})

test('a PID file from before the boot is set aside', async () => {
  const { unit, until } = await bootWith({ pidFile: '/var/lib/app/server.pid' })
  await until(() => unit().pidFile === undefined && unit().state === 'active')
})

test('a VM that QEMU has halted is reset', async () => {
  const { stage, until, actions } = await openChecked(open, [], { level: 3 })
  stage.scenarios.on('guest-halted', '103/internal-error')
  await until(() => actions().includes('guest_reset'))
  assert.equal(stage.safety.approvals.waiting(), [])
})

test.run()
