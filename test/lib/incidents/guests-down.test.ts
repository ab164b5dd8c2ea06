/** A guest that should run and does not is critical, whatever stopped it; only intent excuses it. */
import * as assert from 'uvu/assert'
import { changesIn } from '../../../cli/drills/judge.ts'
import { minutes, seconds } from '../../../lib/base/clock.ts'
import { AppError } from '../../../lib/base/errors.ts'
import { incidentSentence } from '../../../lib/base/sentences/incidents.ts'
import type { Stage } from '../../support/stage.ts'
import { stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('guests that are down')

const VM = 1000
const START = 'POST /nodes/agent1/lxc/303/status/start'

const alarms = ({ incidents }: Stage, object?: string) =>
  incidents.problems().filter((p) => p.severity !== 'info' && (!object || p.object === object))
const said = (stage: Stage, object?: string) => alarms(stage, object).map((p) => p.says)
const waitFor = async (stage: Stage, so: () => unknown, ms = minutes(3)) =>
  assert.ok(await stage.pass(ms, () => Boolean(so())), `never: ${so}; ${said(stage)}`)
const runs = ({ world }: Stage, vmid: number) =>
  world.guest(vmid)!.states.at(-1)!.status === 'running'
const opened = (stage: Stage) => {
  const texts: string[] = []
  stage.bus.on('incident.opened', ({ text, severity }) => severity !== 'info' && texts.push(text))
  return texts
}

test('an end without evidence is critical, is called unknown, and waits for a person', async () => {
  const stage = await open({ probes: 'all' })
  stage.world.guest(303)!.onboot = false
  stage.scenarios.on('guest-vanished', '303')
  await waitFor(stage, () => alarms(stage, 'guest/303')[0], seconds(45))
  const [problem] = alarms(stage, 'guest/303')
  assert.equal([problem!.says, problem!.severity], ['stopped for an unknown reason', 'crit'])
  assert.is(stage.runbooks.planFor(problem!)?.runbook.name, 'start-guest')
  await stage.skip(minutes(90))
  assert.equal(
    [said(stage, 'guest/303'), changesIn(stage.sent)],
    [['stopped for an unknown reason'], []],
  )
  assert.ok(stage.incidents.acceptOff(problem!.incident, 'alice'))
  assert.is(stage.incidents.find(problem!.incident)!.endedBy, 'alice: Leave it off')
  await stage.pass(seconds(30))
  assert.equal(said(stage, 'guest/303'), [])
})

test('a repair that was given up gets no credit for a later recovery', async () => {
  const stage = await open()
  stage.scenarios.on('guest-vanished', '303')
  await waitFor(stage, () => alarms(stage, 'guest/303')[0], seconds(45))
  const { incident } = alarms(stage, 'guest/303')[0]!
  const action = { id: 1, tool: 'guest_start', target: 'guest/303', label: '303' }
  stage.bus.emit('action.finished', { ...action, by: 'Jarvis', state: 'done', text: '', tookS: 1 })
  stage.incidents.setState(incident, 'escalated')
  stage.world.become(stage.world.guest(303)!, 'running')
  await waitFor(stage, () => stage.incidents.find(incident)!.endedAt)
  assert.is(stage.incidents.find(incident)!.endedBy, 'by itself')
})

test('a journal that is slow to answer is waited for, but not for ever', async () => {
  const stage = await open()
  const texts = opened(stage)
  const { journal } = stage.proxmox.nodes
  const timeOut = () => Promise.reject(new AppError('timeout', 'no answer in 5 s'))
  stage.proxmox.nodes.journal = timeOut
  stage.scenarios.on('guest-powered-off', '1001')
  await stage.pass(seconds(50))
  stage.proxmox.nodes.journal = journal
  await stage.pass(seconds(30))
  assert.equal(texts, [])
  stage.proxmox.nodes.journal = timeOut
  stage.scenarios.on('guest-killed', '1002')
  await waitFor(stage, () => alarms(stage, 'guest/1002')[0], seconds(90))
})

const restarted = {
  no: [],
  'on-failure': ['guest-killed'],
  'unless-stopped': ['guest-killed', 'guest-vanished'],
  always: ['guest-killed', 'guest-vanished', 'guest-powered-off'],
} as const
for (const [policy, faults] of Object.entries(restarted))
  test(`the policy ${policy} restarts after ${faults.join(', ') || 'nothing'}`, async () => {
    const stage = await open({ probes: 'all' })
    const vmids = [1001, 1002, 1003]
    for (const vmid of [...vmids, 1004])
      stage.incidents.restartPolicies.set(vmid, policy as never, 'alice')
    for (const [i, fault] of restarted.always.entries()) stage.scenarios.on(fault, `${vmids[i]}`)
    await stage.proxmox.guests.stop(stage.world.guest(1004)!).then((t) => t.outcome)
    await stage.pass(seconds(60))
    assert.equal(
      restarted.always.filter((_, i) => runs(stage, vmids[i]!)),
      faults,
    )
    assert.equal([runs(stage, 1004), said(stage, 'guest/1004')], [false, []])
    assert.equal(said(stage, 'guest/1003'), [], 'a shutdown from inside')
  })

test('a protected guest that crashed is started without an approval', async () => {
  const stage = await open({ safety: { level: 3, unmarked: [] } })
  assert.ok(stage.safety.protection()?.of({ kind: 'guest', id: '302' }))
  stage.scenarios.on('guest-killed', '302')
  await stage.pass(seconds(40))
  assert.equal([runs(stage, 302), stage.safety.approvals.waiting()], [true, []])
})

test('a machine that its node kills for memory is never offered more', async () => {
  const stage = await open()
  for (let times = 1; times <= 3; times++) {
    stage.scenarios.on('guest-crashed', `${VM}`)
    await stage.pass(seconds(50))
    stage.scenarios.off('guest-crashed')
    if (times === 3) stage.scenarios.on('guest-crashed', `${VM}`)
  }
  await stage.pass(seconds(30))
  assert.match(said(stage, `guest/${VM}`).join(), /crash loop.*its node \w+ ran out of memory/)
  assert.equal(stage.safety.approvals.waiting(), [])
})

test('after a power cut: one incident for the node, and the guests that stay off by name', async () => {
  const stage = await open({ probes: 'all', isIdle: true })
  const { world } = stage
  world.move(world.guest(1001)!, world.node('agent1')!)
  world.guest(1001)!.onboot = false
  await stage.pass(seconds(15))
  const texts = opened(stage)
  stage.scenarios.on('node-down', 'agent1')
  await stage.pass(seconds(30))
  stage.scenarios.off('node-down')
  await stage.pass(minutes(2))
  const { name } = world.guest(1001)!
  assert.equal(
    texts.filter((text) => !/is (lost|offline)|quorum|too hot/.test(text)),
    [
      `1001 ${name} has been down since its node agent1 restarted.`,
      'agent1 has restarted after a power cut or a crash, and not everything is back.',
    ],
  )
  const [restart] = alarms(stage, 'node/agent1')
  assert.equal(restart!.evidence.at(-2), { label: 'Still off', value: `1001 ${name}` })
  assert.equal(stage.runbooks.planFor(restart!)?.steps, [
    { tool: 'guest_start', args: { vmid: 1001 } },
  ])
})

test('a guest whose storage is late at boot is started once the storage is back', async () => {
  const stage = await open({ safety: { level: 3 } })
  const { world } = stage
  const storage = world.storage(world.guest(303)!.disk.storage)!
  stage.scenarios.on('node-down', 'agent1')
  storage.unpluggedAt = world.now()
  stage.scenarios.off('node-down')
  await waitFor(stage, () => said(stage, 'guest/303')[0])
  await stage.pass(minutes(1))
  assert.equal(said(stage, 'guest/303'), [
    `did not start at boot: storage ${storage.name} is offline`,
  ])
  assert.not.ok(changesIn(stage.sent).includes(START))
  delete storage.unpluggedAt
  await waitFor(stage, () => runs(stage, 303))
})

const openWithFullGuestOff = async () => {
  const stage = await open()
  const guest = stage.world.guest(303)!
  guest.disk.used = guest.disk.size * 0.94
  await stage.pass(seconds(20))
  // The clock jumps past the two minutes after which a full disk opens an incident.
  await stage.skip(minutes(3))
  await stage.proxmox.guests.shutdown(guest).then((task) => task.outcome)
  await stage.pass(seconds(30))
  return { stage, guest }
}

test('a start that fails is critical with its reason, also after the owner stopped the guest', async () => {
  const { stage, guest } = await openWithFullGuestOff()
  guest.own = { net0: 'name=eth0,bridge=vmbr7' }
  await stage.proxmox.guests.start(guest).then((task) => task.outcome)
  await stage.pass(seconds(15))
  await stage.skip(minutes(90))
  assert.equal(said(stage, 'guest/303').sort(), [
    'did not start: bridge vmbr7 does not exist',
    'has a disk that is 94 % full',
  ])
})

test('the problem of a deleted guest is closed, and is not called a recovery', async () => {
  const { stage, guest } = await openWithFullGuestOff()
  const { id } = stage.incidents.active().find(({ kind }) => kind === 'guest.disk')!
  stage.world.guests.splice(stage.world.guests.indexOf(guest), 1)
  await waitFor(stage, () => stage.incidents.find(id)!.endedAt)
  assert.match(
    incidentSentence(stage.incidents.find(id)!),
    /is full\. Jarvis closed the incident because Proxmox no longer lists the guest\.$/,
  )
})

for (const command of ['shutdown', 'reboot'] as const)
  test(`the ${command} of a node outside Jarvis is no alarm, and nothing wakes it`, async () => {
    const stage = await open({ probes: 'all' })
    const texts = opened(stage)
    await stage.proxmox.nodes.power('agent1', command)
    const sent = stage.sent.length
    await stage.pass(minutes(3))
    await stage.skip(minutes(20))
    assert.equal(
      [texts.filter((text) => !/too hot/.test(text)), changesIn(stage.sent.slice(sent))],
      [[], []],
    )
    const down = stage.incidents.problemsOf('node/agent1').filter((p) => p.kind === 'node.down')
    assert.equal(
      down.map((p) => p.says),
      command === 'shutdown' ? ['was shut down by root@pam'] : [],
    )
    assert.is(runs(stage, 303), command === 'reboot')
  })

test.run()
