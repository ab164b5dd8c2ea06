/** One cause on a node is one incident, whose main button ends it. */
import * as assert from 'uvu/assert'
import { setAilment } from '../../../lab/world/ailments.ts'
import { insideOf, systemOf } from '../../../lab/world/insides.ts'
import { kernelOf } from '../../../lab/world/kernels.ts'
import { poolFaultsOf } from '../../../lab/world/pool-faults.ts'
import { minutes } from '../../../lib/base/clock.ts'
import { person } from '../../support/actions.ts'
import { listenForAlerts } from '../../support/alerts-on-stage.ts'
import { addChecks, approveIn, browserOf } from '../../support/people-on-stage.ts'
import { stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('one cause on a node')

const openWith = async (probes: string[], prepare?) => {
  const stage = await open({ probes, prepare, isIdle: true })
  const browser = await browserOf(stage, stage.website().site)
  stage.bus.on('approval.requested', ({ id }) => void approveIn(stage, browser, id))
  const listAlerts = await listenForAlerts(stage, ['critical', 'failure', 'over'])
  const listCritical = () =>
    stage.incidents.problems().filter(({ severity }) => severity === 'crit')
  /** Presses the main button of the only critical incident, and returns its text. */
  const press = async (kind: string): Promise<string> => {
    assert.equal(
      listCritical().map((one) => one.kind),
      [kind],
    )
    const { path, text } = listCritical()[0].step.button
    await browser.post(path)
    await stage.pass(minutes(5))
    return text
  }
  const listSubjects = () => listAlerts().map(({ subject }) => subject)
  return { stage, node: stage.world.node('agent1'), press, listCritical, listSubjects }
}

test('an unmounted disk speaks for its storage and for the guest that cannot start', async () => {
  const { stage, node, press, listCritical } = await openWith(['failedUnits'], (world) =>
    Object.assign(world.storage('usb-storage'), {
      nodes: ['agent1'],
      options: { path: '/mnt/nas' },
    }),
  )
  await addChecks(stage, 303, { home: 8123 })
  stage.scenarios.on('mount-failed', '303')
  node.share.isUnmounted = true
  Object.defineProperty(stage.world.storage('usb-storage'), 'unpluggedAt', {
    get: () => (node.share.mountedAt ? undefined : 1),
  })
  stage.scenarios.on('guest-crashed', '303')
  await stage.pass(minutes(1))
  await stage.tools.call({ tool: 'guest_start', args: { vmid: 303 }, caller: person })
  await stage.pass(minutes(3))
  assert.is(await press('mount.failed'), 'Mount /mnt/nas and start 303 homeassistant')
  assert.equal(listCritical(), [])
})

test('a mount is not resolved before the service of its rebooted guest answers', async () => {
  const { stage, listCritical, listSubjects } = await openWith(['failedUnits'])
  await addChecks(stage, 303, { home: 8123 })
  stage.scenarios.on('mount-failed', '303')
  await stage.pass(minutes(7))
  const inside = insideOf(stage.world.guest(303))
  inside.firewall = 'outside'
  const listNews = () =>
    listSubjects()
      .slice(1)
      .filter((one) => !one.startsWith('Ongoing'))
  stage.runbooks.start(listCritical()[0].incident, person)
  await stage.pass(minutes(2))
  assert.is(stage.tools.last('guest/303').state, 'done')
  assert.equal(listNews(), [])
  delete inside.firewall
  await stage.pass(minutes(2))
  assert.equal(listNews(), ['Resolved: /mnt/nas is no longer missing on agent1'])
})

test('a mount restarts the unit that keeps the bare folder', async () => {
  const { stage, node, press, listCritical } = await openWith(['failedUnits'])
  const onStart = () => delete node.share.keepers
  const pages = { name: 'pages.service', tcp: [], udp: [], state: 'active', runs: 1, onStart }
  insideOf(systemOf(node)).units.push(pages)
  await stage.pass(minutes(1))
  node.share = { keepers: ['unit pages.service'] }
  await stage.pass(minutes(6))
  assert.is(await press('mount.failed'), 'Mount /mnt/nas and restart pages.service')
  assert.equal([pages.runs, listCritical()], [2, []])
})

test('a mount is not resolved while something keeps the bare folder', async () => {
  const { stage, node, press, listCritical, listSubjects } = await openWith(['failedUnits'])
  await stage.pass(minutes(1))
  node.share = { keepers: ['other libpod-0123456789ab'] }
  await stage.pass(minutes(6))
  assert.is(await press('mount.failed'), 'Mount /mnt/nas')
  assert.match(listCritical()[0].says, 'libpod-0123456789ab does not see it yet')
  assert.not.match(listSubjects().join(), 'Resolved')
  delete node.share.keepers
  await stage.pass(minutes(2))
  assert.equal(listCritical(), [])
})

test('a kernel on which no container starts is named in the first alert', async () => {
  const { stage, node, press, listCritical, listSubjects } = await openWith(['kernel'], (world) => {
    for (const vmid of [300, 302]) world.guest(vmid).node = 'agent1'
  })
  await stage.pass(minutes(1))
  node.badKernel = '6.17.9-1-pve'
  kernelOf(node).installed = node.badKernel
  await stage.tools.call({ tool: 'node_reboot', args: { node: 'agent1' }, caller: person })
  await stage.pass(minutes(6))
  assert.match(await press('guest.stopped'), 'Reboot agent1 once with kernel')
  assert.match(
    listSubjects().find((one) => /start/.test(one)),
    node.badKernel,
  )
  assert.equal(listCritical(), [])
})

test('a suspended pool speaks for the application that hangs on it', async () => {
  const { stage, node, press, listCritical } = await openWith(['zfsPools'])
  await addChecks(stage, 303, { home: 8123 })
  poolFaultsOf(node).add('suspended')
  stage.scenarios.on('unit-failed', '303')
  await stage.pass(minutes(6))
  assert.is(await press('pool.suspended'), 'Resume nvme1')
  // An application that stays down gets its own steps back.
  assert.equal(
    listCritical().map(({ kind }) => kind),
    ['check.down'],
  )
})

test('a pool that is suspended again soon after its resume is not resolved', async () => {
  const { stage, node, listCritical, listSubjects } = await openWith(['zfsPools'])
  const faults = poolFaultsOf(node)
  faults.add('suspended')
  await stage.pass(minutes(6))
  stage.runbooks.start(listCritical()[0].incident, person)
  await stage.pass(minutes(1), () => !faults.has('suspended'))
  await stage.pass(minutes(1))
  faults.add('suspended')
  await stage.pass(minutes(6))
  assert.not.match(listSubjects().join(), 'Resolved')
  assert.is(listCritical()[0].kind, 'pool.suspended')
})

test("the repair of Docker's firewall is not resolved while a guest stays cut off", async () => {
  const { stage, node, press, listCritical, listSubjects } = await openWith(['dockerBlocksGuests'])
  await addChecks(stage, 303, { home: 8123 })
  const inside = insideOf(stage.world.guest(303))
  setAilment(node, 'docker-blocks', true)
  inside.firewall = true
  await stage.pass(minutes(4))
  await press('docker.blocks')
  assert.not.match(listSubjects().join(), 'Resolved')
  delete inside.firewall
  await stage.pass(minutes(4))
  assert.equal(listCritical(), [])
})

test('guests that have left their bridge are one incident, which lasts until they answer', async () => {
  const { stage, node, press, listCritical, listSubjects } = await openWith([])
  await addChecks(stage, 303, { home: 8123 })
  const inside = insideOf(stage.world.guest(303))
  setAilment(node, 'ports-loose', true)
  inside.firewall = true
  await stage.pass(minutes(4))
  assert.is(await press('bridge.loose-ports'), 'Reconnect the guests')
  assert.match(listSubjects()[0], /^agent1 has disconnected .* from vmbr0$/)
  assert.not.match(listSubjects().join(), 'Resolved')
  delete inside.firewall
  await stage.pass(minutes(4))
  assert.equal(listCritical(), [])
})

test.run()
