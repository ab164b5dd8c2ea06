/** Ceph in the simulated cluster: pve has osd.0 and osd.1. Home, which Jarvis asks first, has no Ceph. */

import * as assert from 'uvu/assert'
import { owner } from '../../../../cli/drills/owner.ts'
import { addCeph } from '../../../../lab/world/ceph.ts'
import { days, minutes } from '../../../../lib/base/clock.ts'
import { findingsOf } from '../../../support/actions.ts'
import { jobSuite } from '../../../support/job-scene.ts'

const { test, open } = jobSuite('Ceph', { probes: 'all' })
const REBOOT = ['node_rolling_reboot', { nodes: ['pve'] }]

const withCeph = async () => {
  const s = await open()
  const ceph = addCeph(s.world, ['pve', 'agent1'])
  const boots = s.world.node('pve').runs.length
  return {
    ...s,
    ceph,
    flags: () => [...ceph.noout].sort(),
    reboots: () => s.world.node('pve').runs.length - boots,
  }
}
const card = async (s, tool, args) => findingsOf((await s.plan(tool, args)).plan)
const start = async (s) => (await s.call(...REBOOT)).data.job
/** Returns the id of the job while pve is down. */
const untilDown = async (s) => {
  const id = await start(s)
  assert.ok(await s.scene.pass(minutes(10), () => !s.world.isOnline(s.world.node('pve'))))
  return id
}

test('a node waits while Ceph needs its OSDs together or its metadata server, and at HEALTH_ERR', async () => {
  const s = await withCeph()
  for (const [change, why] of [
    [{ needed: [['osd.0', 'osd.1']] }, 'Ceph cannot do without osd.0, osd.1'],
    [{ needed: [['mds.pve']] }, 'Ceph cannot do without mds.pve'],
    [{ needed: [], health: 'HEALTH_ERR' }, 'Ceph reports HEALTH_ERR'],
  ]) {
    Object.assign(s.ceph, change)
    assert.match(await card(s, ...REBOOT), `CAREFUL: ${why}, so pve waits`)
    assert.match(await card(s, 'node_reboot', { node: 'pve' }), `CAREFUL: ${why}`)
  }
  const id = await start(s)
  await s.scene.pass(minutes(5))
  assert.equal([s.reboots(), s.flags()], [0, []])
  s.ceph.health = 'HEALTH_WARN'
  assert.equal([(await s.ended(id)).state, s.reboots()], ['done', 1])
})

test('noout lasts as long as the reboot, and the flags of the owner stay', async () => {
  const s = await withCeph()
  s.ceph.noout.add('1').add('2')
  assert.match(await card(s, ...REBOOT), 'Jarvis sets noout on osd.0, osd.1')
  const id = await untilDown(s)
  assert.equal(s.flags(), ['0', '1', '2'])
  assert.equal([(await s.ended(id)).state, s.flags()], ['done', ['1', '2']])
})

test('noout is cleared after a crash of Jarvis, also one right after it was set', async () => {
  for (const [absence, state, reboots] of [
    [minutes(2), 'done', 1],
    [days(3), 'failed', 0],
  ]) {
    const s = await withCeph()
    s.ceph.noout.add('1')
    const { noout } = s.ceph
    noout.add = (id) => {
      delete noout.add
      s.scene.kill()
      return noout.add(id)
    }
    const id = await s.runUntil('Reboot', ...REBOOT)
    assert.ok(await s.scene.pass(minutes(1), () => noout.has('0')))
    await s.away(absence)
    assert.equal([(await s.ended(id)).state, s.reboots(), s.flags()], [state, reboots, ['1']])
  }
  const s = await withCeph()
  const id = await untilDown(s)
  await s.away(days(3))
  assert.equal([(await s.ended(id)).state, s.flags()], ['done', []])
})

test('a cancelled job clears noout through another node', async () => {
  const s = await withCeph()
  const id = await untilDown(s)
  s.scene.jarvis.jobs.cancel(id, owner)
  assert.not.match((await s.ended(id)).text, 'noout')
  assert.equal(s.flags(), [])
})

test('after STOP, the flag stays, and the incident has the command that clears it', async () => {
  const s = await withCeph()
  s.ceph.noout.add('1')
  const id = await untilDown(s)
  s.scene.jarvis.stop.press({ by: owner.name, from: owner.from })
  const job = await s.ended(id)
  assert.match(job.text, 'Clear it with "ceph osd unset-group noout 0".')
  assert.equal([job.needsAttention, s.flags()], [true, ['0', '1']])
})

test('an OSD that does not come back loses its flag, and holds the next node back', async () => {
  const s = await withCeph()
  const id = (await s.call('node_rolling_reboot', { nodes: ['pve', 'agent1'] })).data.job
  assert.ok(await s.scene.pass(minutes(10), () => s.flags().length > 0))
  s.ceph.broken.add('0')
  assert.match((await s.ended(id)).text, 'agent1 is not rebooted: Ceph has 1 OSD that is down')
  assert.equal(s.flags(), [])
})

test('a flag that cannot be cleared ends the job, which does not call the node lost', async () => {
  const s = await withCeph()
  const id = await untilDown(s)
  s.ceph.answers = false
  const job = await s.ended(id)
  assert.match(job.text, /Ceph does not answer.*noout may still be set on osd.0, osd.1/)
  assert.not.match(job.text, 'may be down')
})

const incidents = (s) =>
  s.scene.jarvis.incidents
    .problems()
    .filter(({ kind }) => kind.startsWith('ceph.'))
    .map(({ kind }) => kind)
    .sort()
const BOTH = ['ceph.silent', 'ceph.unhealthy']

test('a Ceph that stops answering is an incident and resolves nothing, also after a restart', async () => {
  const s = await withCeph()
  s.ceph.health = 'HEALTH_ERR'
  await s.scene.pass(minutes(13))
  assert.equal(incidents(s), ['ceph.unhealthy'])
  s.ceph.answers = false
  await s.scene.pass(minutes(13))
  assert.equal(incidents(s), BOTH)
  await s.away(minutes(1))
  await s.scene.pass(minutes(20))
  assert.equal(incidents(s), BOTH)
  Object.assign(s.ceph, { answers: true, health: 'HEALTH_OK' })
  await s.scene.pass(minutes(7))
  assert.equal(incidents(s), [])
})

test('the nodes without Ceph resolve nothing while the one with Ceph is off', async () => {
  const s = await open()
  addCeph(s.world, ['agent1']).health = 'HEALTH_ERR'
  await s.scene.pass(minutes(13))
  await s.away(minutes(1), () => s.asRoot('POST', '/nodes/agent1/status', { command: 'shutdown' }))
  await s.scene.pass(minutes(20))
  assert.equal(incidents(s), BOTH)
})

test('a Ceph that vanishes from all nodes is not resolved, unless it had no OSDs', async () => {
  for (const [hasOsds, left] of [
    [true, ['ceph.unhealthy']],
    [false, []],
  ]) {
    const s = await withCeph()
    s.ceph.health = 'HEALTH_WARN'
    s.ceph.daemons = s.ceph.daemons.filter(({ service }) => hasOsds || service !== 'osd')
    await s.scene.pass(minutes(13))
    assert.equal(incidents(s), ['ceph.unhealthy'])
    s.ceph.daemons = []
    await s.scene.pass(minutes(7))
    assert.equal(incidents(s), left)
  }
})

test('a node that is off in a cluster without Ceph is no incident of Ceph', async () => {
  const s = await open()
  await s.asRoot('POST', '/nodes/agent1/status', { command: 'shutdown' })
  await s.scene.pass(minutes(20))
  assert.equal([s.world.isOnline(s.world.node('agent1')), incidents(s)], [false, []])
})

test.run()
