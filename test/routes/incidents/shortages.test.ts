/** A node that is short of something explains the outages of its guests. */
import * as assert from 'uvu/assert'
import { owner } from '../../../cli/drills/owner.ts'
import { insideOf } from '../../../lab/world/insides.ts'
import { minutes } from '../../../lib/base/clock.ts'
import { paths } from '../../../lib/base/urls.ts'
import { decideStep } from '../../../lib/incidents/repairs/decide.ts'
import { openChecked } from '../../support/checked-stage.ts'
import { incidentOf, stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('shortages of a node')

const openLoaded = async () => {
  const checked = await openChecked(open, ['adguard'], { level: 3, probes: ['rates'] })
  const { world } = checked.stage
  const writer = world.guest(300)
  world.node('pve').load.ioWait = 0.62
  writer.load.out = 400e6
  await checked.stage.pass(minutes(3))
  return { ...checked, writer, unit: () => insideOf(world.guest(302)).units[0] }
}

test('a site that times out names the guest that keeps the disks busy', async () => {
  const { stage, unit, alerts, outages, writer } = await openLoaded()
  unit().conduct = { answers: 'silent', isWorking: true }
  await stage.pass(minutes(9))
  assert.match(alerts()[0].text, 'has high IO delay')
  assert.match(alerts()[0].text, `${writer.name} reads and writes the most`)
  assert.not(incidentOf(stage, 'node.io-wait'))
  const facts = { now: stage.world.now(), outage: outages()[0].outage, keepsRelapsing: true }
  assert.is(decideStep('service', facts).code, 'starved')
})

test('a crash on a loaded node is repaired, and not blamed on the load', async () => {
  const { unit, alerts, until } = await openLoaded()
  unit().state = 'failed'
  await until(() => unit().state === 'active' && alerts().length > 0)
  assert.not.match(alerts()[0].text, 'IO delay')
})

test('a guest that cannot start joins its full storage, and starts once that has room', async () => {
  const { stage, until } = await openChecked(open, ['home'], { level: 3 })
  const { disk } = stage.world.guest(303)
  const name = disk.storage
  disk.damaged = true
  stage.scenarios.on('storage-full', name)
  stage.scenarios.on('guest-crashed', '303')
  await stage.pass(minutes(8))
  const full = stage.incidents
    .problems()
    .find(({ victims }) => victims?.includes('303 homeassistant'))
  assert.is(full?.kind, 'storage.full')
  assert.ok(full.evidence.some(({ key }) => key === 'consumer'))
  assert.not(incidentOf(stage, 'guest.crashed'))
  disk.damaged = false
  stage.scenarios.off('storage-full', name)
  await until(() => stage.cluster.guest(303).condition === 'running', minutes(15))
})

test('a thin pool that a trim has not helped shows its present use, and how to extend it', async () => {
  const { stage, until, alice } = await openChecked(open, [], { level: 3 })
  await stage.pass(minutes(2))
  stage.scenarios.on('storage-full', 'local-lvm')
  const full = () =>
    stage.incidents.active().find(({ problem }) => problem === 'storage.full storage/pve/local-lvm')
  await until(full)
  stage.runbooks.start(full().id, owner)
  await stage.pass(minutes(2))
  const page = await alice.read(paths.incident(full().id))
  assert.match(page, 'Trimming the guests has not made enough room')
  assert.match(page, 'lvextend')
  assert.not.match(page, 'Fix it by hand')
  assert.match(page, /graph-head">(?:<[^>]*>)*348/)
})

for (const node of ['Home', 'agent'])
  test(`a pvedaemon on ${node} that has no worker left is restarted`, async () => {
    const { stage, until, actions } = await openChecked(open, [], {
      level: 3,
      probes: ['thinPools'],
    })
    const daemon = stage.world.node(node).services.find(({ name }) => name === 'pvedaemon')
    daemon.isHanging = true
    await until(() => !daemon.isHanging, minutes(15))
    await until(() => !incidentOf(stage, 'node.api'))
    assert.ok(actions().includes('service_start'))
  })

test.run()
