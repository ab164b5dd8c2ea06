/** Actions inside guests, against the simulated cluster. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { insideOf } from '../../../lab/world/insides.ts'
import { call, callAllowed, person } from '../../support/actions.ts'
import { openTestJarvis, type TestJarvis } from '../../support/test-jarvis.ts'
import { until } from '../../support/until.ts'

const inside = suite<{ jarvis: TestJarvis }>('actions inside guests')
inside.before.each(async (t) => {
  t.jarvis = await openTestJarvis({ ssh: true, inside: true })
})
inside.after.each((t) => t.jarvis.close())

const mainUnit = ({ lab }: TestJarvis, vmid: number) => insideOf(lab.world.guest(vmid)!).units[0]!
const restart = (jarvis: TestJarvis, vmid: number, unit: string) =>
  call(jarvis, 'guest_unit_restart', { vmid, unit }, { as: person })

inside('a failed unit is started, and the next look shows it', async ({ jarvis }) => {
  const insides = jarvis.services.sites.home.insides!
  const seen = () =>
    insides.of('guest/303')?.units?.find((u) => u.name === 'homeassistant.service')?.state
  await insides.look('guest/303')
  mainUnit(jarvis, 303).state = 'failed'
  await insides.look('guest/303')
  assert.is(seen(), 'failed')
  const done = await restart(jarvis, 303, 'homeassistant')
  assert.is(done.state, 'done', done.text)
  assert.match(done.text, 'homeassistant.service in 303 homeassistant is active')
  await until(() => seen() === 'active')
})

inside('masked and unknown units, and locked guests, are refused', async ({ jarvis }) => {
  const unit = mainUnit(jarvis, 303)
  unit.isMasked = true
  assert.match((await restart(jarvis, 303, unit.name)).text, 'is masked')
  assert.match((await restart(jarvis, 303, 'poweroff.target')).text, 'has no service')
  unit.isMasked = false
  jarvis.lab.world.guest(303)!.lock = 'backup'
  assert.match((await restart(jarvis, 303, unit.name)).text, 'is locked')
  assert.is(unit.runs, 1)
})

inside('a one-shot unit needs an approval', async ({ jarvis }) => {
  Object.assign(mainUnit(jarvis, 303), { state: 'failed', isOneShot: true })
  assert.is((await restart(jarvis, 303, 'homeassistant')).state, 'needs-approval')
})

inside('a unit that fails again is a failed action', async ({ jarvis }) => {
  mainUnit(jarvis, 303).isBroken = true
  assert.is((await restart(jarvis, 303, 'homeassistant')).state, 'failed')
})

inside('names can be neither flags nor patterns', async ({ jarvis }) => {
  for (const name of ['-f', '--all', '*', 'a b', 'a;b', '$(id)', '../x', '']) {
    assert.is((await restart(jarvis, 303, name)).error?.kind, 'invalid', name)
    const docker = await call(jarvis, 'guest_docker_restart', { vmid: 103, container: name })
    assert.is(docker.error?.kind, 'invalid', name)
  }
})

inside('Docker in a VM is reached through its agent', async ({ jarvis }) => {
  const args = { vmid: 103, container: 'monitoring-grafana-1' }
  const { docker } = jarvis.lab.world
  for (const [verb, isRunning] of [
    ['start', true],
    ['restart', true],
    ['stop', false],
  ] as const) {
    const done = await callAllowed(jarvis, `guest_docker_${verb}`, args)
    assert.is(done.state, 'done', done.text)
    assert.is(docker.stateOf(docker.find(args.container)!).running, isRunning)
  }
  assert.match((await call(jarvis, 'guest_docker_logs', args)).text, 'database is locked')
  const without = await call(jarvis, 'guest_docker_restart', { ...args, vmid: 303 })
  assert.match(without.text, 'Docker does not run in 303')
})

inside.run()
