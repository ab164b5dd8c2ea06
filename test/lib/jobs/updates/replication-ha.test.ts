/** Reboots in a cluster with replication and HA: 302 and the VM 101 run on pve. */

import * as assert from 'uvu/assert'
import { setAilment } from '../../../../lab/world/ailments.ts'
import { addToHa, haSettingsOf } from '../../../../lab/world/ha.ts'
import { replicate } from '../../../../lab/world/replication.ts'
import { GiB } from '../../../../lab/world/types.ts'
import { minutes, seconds } from '../../../../lib/base/clock.ts'
import { migrationConditions } from '../../../../lib/cluster/proxmox/migration-conditions.ts'
import { findingsOf } from '../../../support/actions.ts'
import { jobSuite } from '../../../support/job-scene.ts'

const { test, open } = jobSuite('reboots with replication and HA')
const PVE = { nodes: ['pve'] }
const MIGRATING = { nodes: ['pve'], migrate: true }

const withStorage = async (type) => {
  const s = await open()
  Object.assign(s.world.storage('local-lvm'), { nodes: undefined, type })
  await s.scene.pass(seconds(15))
  return s
}
const card = async (s, tool, args) => findingsOf((await s.plan(tool, args)).plan)
const refusalOf = async (s, tool, args) => (await s.call(tool, args)).text
const snapshot = (s) =>
  s.world.guest(302).snapshots.push({ name: 'late', description: '', at: 0, vmstate: false })
const bootsOf = (s) => s.world.node('pve').runs.length

test('a replicated guest goes only to a target of its replication, and comes back', async () => {
  for (const [target, other] of [
    ['Home', 'agent1'],
    ['agent1', 'Home'],
  ]) {
    const s = await withStorage('zfspool')
    for (const vmid of [101, 302]) replicate(s.world.guest(vmid), target)
    const planned = await card(s, 'node_rolling_reboot', MIGRATING)
    for (const vmid of [101, 302]) assert.match(planned, `${vmid} migrates to ${target} and back`)
    const { whyNot } = await s.plan('guest_migrate', { vmid: 101, target: other })
    assert.match(whyNot, `it is replicated only to ${target}`)
    assert.match(
      await card(s, 'guest_migrate', { vmid: 302, target: other }),
      /CAREFUL.*replicated/,
    )
    const job = await s.ended((await s.call('node_rolling_reboot', MIGRATING)).data.job)
    assert.is(job.steps[0].text, '2 guests have left.')
    assert.equal([job.state, s.world.guest(101).node], ['done', 'pve'])
  }
})

test('a migration and the rollback of an update wait for a replication that is running', async () => {
  const s = await withStorage('zfspool')
  const replication = replicate(s.world.guest(302), 'Home')
  const besideReplication = async (id) => {
    replication.isRunning = true
    await s.scene.pass(minutes(3))
    replication.isRunning = false
    return s.ended(id)
  }
  s.breakUpdate()
  const update = await besideReplication(
    await s.runUntil('Install', 'guest_update', { vmids: [302] }),
  )
  assert.match(update.text, /is rolled back .* It works again/)
  const reboot = await besideReplication(
    await s.runUntil('Migrate', 'node_rolling_reboot', MIGRATING),
  )
  assert.is(reboot.steps[0].text, '2 guests have left.')
})

test('a reboot needs no list of all services, for which a slow node takes too long', async () => {
  const s = await open()
  const { nodes } = s.scene.jarvis.clusterJobs.siteOf(undefined).proxmox
  nodes.services = () => Promise.reject(new Error('the whole list'))
  assert.is((await s.ended((await s.call('node_rolling_reboot', PVE)).data.job)).state, 'done')
})

test('only a disk that has been replicated needs no room on the target', async () => {
  const s = await withStorage('zfspool')
  const { proxmox } = s.scene.jarvis.clusterJobs.siteOf(undefined)
  const { storages } = proxmox.nodes
  proxmox.nodes.storages = async (node) =>
    (await storages(node)).map((row) => (node === 'pve' ? row : { ...row, avail: GiB }))
  const whyNot = async () => (await s.plan('guest_migrate', { vmid: 302, target: 'Home' })).whyNot
  const job = replicate(s.world.guest(302), 'Home')
  assert.is(await whyNot(), undefined)

  job.hasSynced = false
  assert.match(await whyNot(), 'need up to 8')
  job.hasSynced = true
  s.world.guest(302).own.mp0 = 'local-lvm:subvol-302-disk-1,mp=/media,replicate=0,size=4G'
  assert.match(await whyNot(), 'need up to 4')
})

test('the card warns that HA can choose a node that is no target of a replication', async () => {
  const s = await withStorage('zfspool')
  addToHa(s.world.guest(101))
  replicate(s.world.guest(101), 'Home')
  const planned = await card(s, 'node_rolling_reboot', MIGRATING)
  assert.match(planned, /CAREFUL: HA may move 101 to .*agent1.*, where it has no replica/)
})

test('with the shutdown policy migrate, a guest of HA that cannot move prevents the reboot', async () => {
  const s = await withStorage('lvmthin')
  haSettingsOf(s.world).shutdownPolicy = 'migrate'
  snapshot(s)
  assert.not.match(await card(s, 'node_rolling_reboot', PVE), 'HA')
  addToHa(s.world.guest(302))
  const hangs = /pve would hang in its shutdown.*302 must stay: it has a snapshot/
  for (const args of [PVE, MIGRATING])
    assert.match(await refusalOf(s, 'node_rolling_reboot', args), hangs)
  assert.match(await card(s, 'node_reboot', { node: 'pve' }), hangs)
})

test('HA needs no room on a node that its rules exclude, but it knows nothing of mapped devices', async () => {
  const s = await withStorage('lvmthin')
  haSettingsOf(s.world).shutdownPolicy = 'migrate'
  addToHa(s.world.guest(101))
  const { guests } = s.scene.jarvis.clusterJobs.siteOf(undefined).proxmox
  const answer = (closed) => {
    guests.migrationConditions = async () => migrationConditions({ not_allowed_nodes: closed })
  }
  const apart = { 'blocking-ha-resources': [{ sid: 'vm:103', cause: 'resource-affinity' }] }
  answer({ agent1: apart })
  assert.match(await card(s, 'node_rolling_reboot', PVE), 'HA moves 101')
  answer({ agent1: { 'unavailable-resources': ['usb0'] } })
  assert.match(await refusalOf(s, 'node_rolling_reboot', PVE), 'does not allow it on agent1')
  answer(Object.fromEntries(s.world.nodes.map(({ name }) => [name, apart])))
  assert.match(await refusalOf(s, 'node_rolling_reboot', PVE), 'no other node can take it')
})

test('with that policy, the guests of HA leave before the installation, also without migrate', async () => {
  const s = await withStorage('lvmthin')
  haSettingsOf(s.world).shutdownPolicy = 'migrate'
  addToHa(s.world.guest(302))
  setAilment(s.world.node('pve'), 'updates-waiting', true)
  assert.match(await card(s, 'node_update', PVE), 'HA moves 302')
  const id = await s.runUntil('Install', 'node_update', PVE)
  assert.equal([s.world.guest(302).node === 'pve', s.world.guest(101).node], [false, 'pve'])
  assert.equal([(await s.ended(id)).state, s.world.guest(302).node], ['done', 'pve'])
})

test('a policy that is set after the approval stops the job before its reboot', async () => {
  const s = await withStorage('lvmthin')
  addToHa(s.world.guest(302))
  snapshot(s)
  const boots = bootsOf(s)
  const id = await s.runUntil('Reboot', 'node_rolling_reboot', PVE, () => {
    haSettingsOf(s.world).shutdownPolicy = 'migrate'
  })
  assert.match((await s.ended(id)).text, /would hang in its shutdown.*pve has not been rebooted/)
  assert.is(bootsOf(s), boots)
})

test('while HA is disarmed, no reboot is planned, and none of its packages is installed', async () => {
  const s = await withStorage('lvmthin')
  const settings = haSettingsOf(s.world)
  addToHa(s.world.guest(302))
  setAilment(s.world.node('pve'), 'updates-waiting', true)
  for (const mode of ['freeze', 'ignore']) {
    settings.disarmed = mode
    assert.match(await refusalOf(s, 'node_update', PVE), /HA is disarmed/)
  }
  assert.match(await card(s, 'node_reboot', { node: 'pve' }), 'CAREFUL: HA is disarmed')
  assert.ok(await s.plan('node_update', { ...PVE, reboot: false }))

  settings.disarmed = undefined
  const id = await s.runUntil('Download', 'node_update', PVE, () => {
    settings.disarmed = 'freeze'
  })
  await s.scene.pass(minutes(5))
  assert.match((await s.ended(id)).text, /HA is disarmed.*Nothing was installed on pve/)
})

test.run()
