/** The state of a VM is known without trusting one call, and each state has its step. */
import * as assert from 'uvu/assert'
import { routers } from '../../../lab/proxmox/as-root.ts'
import { insideOf } from '../../../lab/world/insides.ts'
import { haltOf } from '../../../lab/world/types.ts'
import { minutes } from '../../../lib/base/clock.ts'
import { paths } from '../../../lib/base/urls.ts'
import { applicationOf } from '../../../lib/cluster/checks/names.ts'
import { readImages } from '../../../lib/jobs/updates/images/look.ts'
import { addressWords } from '../../../views/cluster/guest.ts'
import { openChecked } from '../../support/checked-stage.ts'
import { stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('states of a VM')

const openVm = async (names = [], options = {}) => {
  const checked = await openChecked(open, names, { level: 3, marks: {}, ...options })
  const { world, incidents, sites } = checked.stage
  await sites.home.insides.look('guest/103')
  return {
    ...checked,
    vm: world.guest(103),
    inside: insideOf(world.guest(103)),
    obstacle: () => sites.home.insides.obstacleOf('guest/103'),
    problem: (kind) => incidents.problems().find((one) => one.kind === kind),
  }
}

test('frozen file systems are the cause of the outage, and are thawed', async () => {
  const { inside, actions, alerts, until } = await openVm(['metrics'])
  inside.isFrozen = true
  await until(() => alerts().length > 0)
  assert.equal([actions(), inside.isFrozen, alerts().length], [['guest_thaw'], false, 1])
  assert.match(
    alerts()[0].subject,
    /^Resolved: The file systems of management are no longer frozen/,
  )
})

test('a freeze of half a minute, and one during a task, are left alone', async () => {
  const { stage, vm, inside, actions, obstacle } = await openVm()
  inside.isFrozen = true
  await stage.sites.home.insides.look('guest/103')
  assert.is(obstacle(), 'frozen')
  await stage.pass(minutes(0.5))
  inside.isFrozen = false
  await stage.pass(minutes(2))
  const task = { node: vm.node, type: 'qmsnapshot', id: '103', authid: 'root@pam' }
  routers.get(stage.world).tasks.start({ ...task, run: ({ take }) => take(minutes(20)) })
  inside.isFrozen = true
  await stage.pass(minutes(10))
  assert.equal(actions(), [])
})

test('a VM without a check that stands still is reported, and is forced off on a click', async () => {
  const { stage, vm, alice, actions, problem, until } = await openVm()
  stage.scenarios.on('guest-halted', '103/frozen')
  await until(() => problem('guest.unresponsive')?.step.button, minutes(11))
  const { button } = problem('guest.unresponsive').step
  assert.equal([button.text, actions()], [`Force stop and start 103 ${vm.name}`, []])
  assert.match((await alice.post(button.path)).headers.get('location'), '/approvals/')
})

test('a VM that has not responded is resolved only when it has booted', async () => {
  const { stage, vm, problem, until } = await openVm()
  stage.scenarios.on('guest-halted', '103/frozen')
  await until(() => problem('guest.unresponsive'), minutes(11))
  vm.data = { ...vm.data, agentAfterMs: minutes(4) }
  stage.world.restart(vm)
  await stage.pass(minutes(3))
  assert.ok(problem('guest.unresponsive'))
  await until(() => !problem('guest.unresponsive'), minutes(12))
})

test('a VM whose agent was stopped raises no alarm, and is not called frozen', async () => {
  const { stage, inside, obstacle, outages, problem, until } = await openVm(['metrics'])
  inside.isAgentStopped = true
  await stage.pass(minutes(11))
  assert.equal([obstacle(), problem('guest.unresponsive')], ['agent-silent', undefined])
  inside.firewall = 'outside'
  await until(() => outages().length > 0)
  assert.is(outages()[0].outage.diagnoses[0].reason, 'unseen')
})

test('a VM without a check that has gone to sleep is resumed only if it starts at boot', async () => {
  for (const onboot of [true, false]) {
    const prepare = (world) => Object.assign(world.guest(103), { onboot })
    const { stage, vm, problem } = await openVm([], { prepare })
    stage.scenarios.on('guest-halted', '103/suspended')
    await stage.pass(minutes(2))
    assert.equal(
      [haltOf(vm), problem('guest.asleep')?.severity],
      onboot ? [undefined, undefined] : ['suspended', 'info'],
    )
  }
})

test('an agent that is allowed commands again is used at the next look', async () => {
  const { stage, vm, obstacle } = await openVm()
  const { data } = vm
  vm.data = { system: 'rocky' }
  for (let i = 0; i < 3; i++) await stage.sites.home.insides.look('guest/103')
  assert.is(obstacle(), 'exec-disabled')
  vm.data = data
  await stage.sites.home.insides.look('guest/103')
  assert.is(obstacle(), undefined)
})

test('a container that ran out of memory after a signal is started', async () => {
  const { stage, actions, until } = await openVm(['metrics'])
  stage.world.docker.find('monitoring-prometheus-1').state = {
    running: false,
    since: stage.world.now(),
    code: 137,
    isByHand: true,
    isOutOfMemory: true,
  }
  await until(() => actions().includes('guest_docker_start'))
})

const addSupervisor = ({ docker }) =>
  docker.containers.push({
    ...docker.find('uptime-kuma'),
    id: 'e'.repeat(64),
    name: 'hassio_supervisor',
    ports: [],
  })

test('Home Assistant starts and updates its containers itself', async () => {
  const { stage, vm, actions } = await openVm([], { prepare: addSupervisor })
  const addOn = stage.world.docker.find('uptime-kuma')
  stage.world.restart(vm)
  Object.assign(addOn, { restart: 'no', startedAt: stage.world.now() - minutes(60) })
  addOn.state = { running: false, since: stage.world.now(), code: 255 }
  await stage.pass(minutes(8))
  assert.equal([stage.world.docker.stateOf(addOn).running, actions()], [false, []])
  const reading = readImages(stage.clusterJobs.siteOf(undefined), vm, '103')
  await stage.pass(minutes(0.2))
  const { waiting, left } = await reading
  assert.equal([waiting, left.map(({ reason }) => reason)], [[], ['managed']])
})

test('the updates of a VM are listed, and its lists are refreshed before its card is shown', async () => {
  const { stage, alice, actions } = await openVm()
  const reading = stage.sites.home.guestUpdates.readDue(99)
  await stage.pass(minutes(1))
  await reading
  assert.ok(stage.sites.home.guestUpdates.of(103) > 0)
  for (let i = 0; i < 2; i++)
    await alice.post(paths.updatesOf('guests'), { verb: 'update', vmid: '103' })
  assert.equal(
    actions().filter((tool) => tool === 'guest_packages_refresh'),
    ['guest_packages_refresh'],
  )
})

test('a Docker VM is shown with its own address, and its checks are named after applications', () => {
  const cards = { 'br-0123456789ab': '172.18.0.1', docker0: '172.17.0.1', ens18: '192.168.1.20' }
  const value = Object.entries(cards).map(([name, address]) => ({ name, addresses: [address] }))
  assert.equal(addressWords({ value }), ['192.168.1.20'])
  const nameOf = (kind, name) => applicationOf({ kind, name }, 'docker', false)
  assert.equal(
    [nameOf('container', 'photos-photos-1'), nameOf('unit', 'nginx.service')],
    ['photos', 'nginx'],
  )
})

test.run()
