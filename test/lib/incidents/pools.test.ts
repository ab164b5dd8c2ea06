/** Faults of a pool in the simulated cluster, and what the owner hears of them. */
import * as assert from 'uvu/assert'
import { poolFaultsOf } from '../../../lab/world/pool-faults.ts'
import { minutes } from '../../../lib/base/clock.ts'
import { kindInfo } from '../../../lib/incidents/problems/registry.ts'
import { listenForAlerts } from '../../support/alerts-on-stage.ts'
import { incidentOf, stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('pools in the simulated cluster', { probes: 'all' })

const VM = 103

const openWithPool = async () => {
  const stage = await open({
    isDemo: true,
    pollsRarely: true,
    prepare(world) {
      world.guest(VM).node = 'agent1'
      for (const guest of world.guestsOn('agent1')) guest.disk.storage = 'nvme1'
      for (const guest of world.guestsOn('agent1'))
        guest.disk.volid = `nvme1:subvol-${guest.vmid}-disk-0`
    },
  })
  await stage.pass(minutes(1))
  const alerts = await listenForAlerts(stage, ['critical', 'warning', 'approval', 'over'])
  const heard = new Set()
  /** The new alerts about pools, storages and disks. */
  const after = async (turn: 'on' | 'off', fault: string) => {
    // A switch has one target at a time, while these faults add up.
    if (fault === 'damaged' || fault === 'suspended')
      poolFaultsOf(stage.world.node('agent1')).add(fault)
    else stage.scenarios[turn]('pool-ails', `agent1/${fault}`)
    // Moves the clock to the next reading of the pools.
    await stage.skip(minutes(5))
    await stage.pass(minutes(3))
    const news = alerts().filter(({ id }) => !heard.has(id))
    for (const { id } of news) heard.add(id)
    return news
      .map(({ subject }) => subject)
      .filter((subject) => /nvme1|disk/.test(subject) && !subject.startsWith('Ongoing'))
  }
  return { stage, after, alerts }
}

test('each worse state is an alert of its own', async () => {
  const { stage, after } = await openWithPool()
  assert.equal(await after('on', 'degraded'), [
    'agent1 has a degraded disk pool (nvme1): ata-LAB_DISK_2-part1 is not online',
  ])
  const { id, object, name, says } = incidentOf(stage, 'pool.degraded')
  stage.bus.emit('incident.changed', { incident: id, target: object, text: '', faults: ['other'] })
  assert.equal(await after('on', 'damaged'), [
    `${name} ${says}`,
    'agent1 has damaged data in ZFS pool nvme1',
  ])
  assert.equal(await after('on', 'suspended'), ['agent1 has a suspended ZFS pool (nvme1)'])
  const guestsIn = (kind) =>
    incidentOf(stage, kind).evidence.find(({ label }) => label === 'Guests on it')?.value
  assert.match(guestsIn('pool.suspended'), /^100 Ubuntu-Desktop, .*303 homeassistant/)
  const news = await after('on', 'missing')
  assert.is(news.at(-1), 'agent1 is missing ZFS pool nvme1')
  assert.not.match(news.join(), 'Resolved')
  assert.match(guestsIn('pool.missing'), '303 homeassistant')
  const open = stage.incidents.active().map(({ kind }) => kind)
  assert.equal(open.filter((kind) => /^pool\.|^storage\.away/.test(kind)).sort(), [
    'pool.errors',
    'pool.missing',
  ])
})

test('a full pool is one incident that lists its guests, and enlarges none', async () => {
  const { stage, after } = await openWithPool()
  assert.is((await after('on', 'full')).length, 1)
  const full = stage.incidents
    .problems()
    .filter(({ name, says }) => /100 % full/.test(`${name} ${says}`))
  assert.is(full.length, 1)
  const [{ evidence, nextStep, kind }] = full
  assert.match(evidence.map(({ value }) => value).join(), /has a disk that is 100 % full/)
  assert.match(evidence.find(({ label }) => label === 'Guests on it').value, '100 Ubuntu-Desktop')
  assert.match(nextStep, 'zfs list -o space')
  assert.not.ok(kindInfo(kind).repair?.tools.includes('guest_disk_grow'))
  assert.equal(stage.safety.approvals.waiting(), [])
  assert.match((await after('off', 'full')).join('\n'), /^Resolved: [^\n]*$/)
})

test('a VM that freezes on a full pool is told there, and is resumed once there is room', async () => {
  const { stage, after, alerts } = await openWithPool()
  await after('on', 'full')
  const told = alerts().length
  stage.scenarios.on('guest-halted', `${VM}/io-error`)
  await stage.pass(minutes(1))
  assert.not.ok(stage.incidents.active().some(({ kind }) => kind === 'guest.io-error'))
  const news = alerts().slice(told)
  assert.is(news.filter(({ subject }) => /^103 .* is down too/.test(subject)).length, 1)
  await after('off', 'full')
  assert.not.ok(stage.world.guest(VM).states.at(-1).halt)
})

test.run()
