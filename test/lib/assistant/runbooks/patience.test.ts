/** A step that could not run is no reason for a harsher one. */
import * as assert from 'uvu/assert'
import { approveEverything } from '../../../../cli/drills/owner.ts'
import { insideOf } from '../../../../lab/world/insides.ts'
import { minutes, seconds } from '../../../../lib/base/clock.ts'
import { checkShape } from '../../../../lib/base/config/checks.ts'
import { AppError } from '../../../../lib/base/errors.ts'
import { browserOf } from '../../../support/people-on-stage.ts'
import { stageSuite } from '../../../support/stage.ts'

const { test, open } = stageSuite('patience of runbooks', { probes: 'all' })

const SLOW = new AppError('timeout', 'no answer in 20 s')
const HELD = new AppError('conflict', 'An update holds it.', {
  code: 'held',
  details: { rule: 'job' },
})

/** The service of 303 fails. Calls of runbooks are refused while `refusal` returns an error. */
const breakService = async (refusal: () => AppError | undefined, mayReboot = false) => {
  const stage = await open({ safety: { level: 5 } })
  const { checks, tools, world } = stage
  approveEverything(stage)
  const guest = world.guest(303)
  const [unit] = insideOf(guest).units
  const definition = checkShape.parse({
    name: 'web',
    tcp: `${guest.net.ip}:8123`,
    guest: 303,
    unit: unit.name,
    mayReboot,
  })
  checks.add([{ definition }], 'alice')
  checks.start()
  await checks.runNow('web')
  const called: string[] = []
  const { call } = tools
  tools.call = async (request) => {
    called.push(request.tool)
    const error = refusal()
    return error ? { state: 'refused', text: error.message, took: 0, error } : call(request)
  }
  unit.state = 'failed'
  assert.ok(await stage.pass(minutes(4), () => called.length > 0), 'no runbook has started')
  return { stage, called, unit }
}

test('a restart that fails on a read is repeated, and the guest is not rebooted', async () => {
  let refusals = 3
  const { stage, called, unit } = await breakService(() => (refusals-- > 0 ? SLOW : undefined))
  await stage.pass(seconds(40))
  assert.equal(called, Array(4).fill('guest_unit_restart'))
  assert.is.not(unit.state, 'failed')
})

test('a restart that is refused for good is not followed by a reboot', async () => {
  const { stage, called } = await breakService(
    () => new AppError('conflict', 'It is locked.'),
    true,
  )
  await stage.pass(minutes(1))
  assert.equal(called, ['guest_unit_restart', 'guest_unit_restart'])
})

test('a guest that a job holds costs no attempt, and is repaired after that job', async () => {
  let release = () => {}
  let isHeld = true
  const { stage, called, unit } = await breakService(() => (isHeld ? HELD : undefined))
  const run = () => new Promise<void>((resolve) => (release = resolve))
  const kind = {
    kind: 'trial',
    target: () => 'updates/default',
    title: () => 'Update',
    steps: () => [{ name: 'Install', run }],
  }
  stage.jobs.register(kind)
  const holder = stage.jobs.start(
    kind,
    {},
    { kind: 'person', name: 'alice', scope: 'admin', from: '' },
  )
  await stage.pass(minutes(2))
  assert.equal(called, ['guest_unit_restart', 'guest_unit_restart'], 'it waits for the job')
  isHeld = false
  release()
  await stage.jobs.ended(holder.id)
  await stage.pass(seconds(40))
  assert.equal(called, Array(3).fill('guest_unit_restart'))
  assert.is.not(unit.state, 'failed')
})

test('the reboot follows a restart that ran and did not help, if its owner allows that', async () => {
  const { stage, called, unit } = await breakService(() => undefined, true)
  Object.defineProperty(unit, 'state', { get: () => 'failed', set() {} })
  assert.ok(await stage.pass(minutes(4), () => called.includes('guest_reboot')))
  assert.equal(called, ['guest_unit_restart', 'guest_reboot'])
})

test('no reboot follows once the restart is set to never', async () => {
  const { stage, called, unit } = await breakService(() => undefined, true)
  Object.defineProperty(unit, 'state', { get: () => 'failed', set() {} })
  stage.safety.settings.set({ repairs: { 'restart-checked-service': 'never' } }, 'alice')
  assert.not.ok(await stage.pass(minutes(4), () => called.includes('guest_reboot')))
})

test('a reboot that Proxmox has not begun has not failed, and no restore takes the main button', async () => {
  const { stage } = await breakService(() => undefined)
  stage.scenarios.on('service-corrupt', '303')
  const alice = await browserOf(stage, stage.website().site)
  const step = () => stage.incidents.problemsOf('guest/303').find(({ outage }) => outage)?.step
  assert.ok(await stage.pass(minutes(20), () => step()?.button?.runbook === 'reboot-guest'))
  stage.proxmox.guests.reboot = () => Promise.reject(new AppError('failed', 'Connection refused.'))
  await alice.post(step().button.path)
  const offered = new Set<string>()
  await stage.pass(minutes(15), () => void offered.add(step()?.button?.runbook))
  assert.is(stage.tools.since(0).find(({ tool }) => tool === 'guest_reboot').state, 'failed')
  assert.not.ok(offered.has('restore-backup') || offered.has('force-restart'), [...offered].join())
  assert.is(step().button.runbook, 'reboot-guest')
})

test.run()
