/** Rolling updates and reboots over the simulated cluster: 302 and the VM 101 run on pve. */

import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { owner } from '../../../../cli/drills/owner.ts'
import { setAilment } from '../../../../lab/world/ailments.ts'
import { writeFile } from '../../../../lab/world/files.ts'
import { addToHa } from '../../../../lab/world/ha.ts'
import { systemOf } from '../../../../lab/world/insides.ts'
import { kernelOf } from '../../../../lab/world/kernels.ts'
import { GiB } from '../../../../lab/world/types.ts'
import { hours, minutes, seconds } from '../../../../lib/base/clock.ts'
import { openDb } from '../../../../lib/base/db/db.ts'
import { findingsOf } from '../../../support/actions.ts'
import { jobSuite } from '../../../support/job-scene.ts'

const { test, open } = jobSuite('rolling updates')
const MIGRATING = { nodes: ['pve'], migrate: true }
const NEW_KERNEL = '6.17.4-2-pve'

const withKernel = async (...traits) => {
  const s = await open(...traits)
  s.world.storage('local-lvm').nodes = undefined
  await s.scene.pass(seconds(15))
  setAilment(s.world.node('pve'), 'updates-waiting', true)
  return s
}
const checked = async (s, tool, args) => findingsOf((await s.plan(tool, args)).plan)
const run = async (s, tool, args) => s.ended((await s.call(tool, args)).data.job)
const places = (s) => [302, 101].map((vmid) => `${s.world.guest(vmid).node} ${s.statusOf(vmid)}`)
const AT_HOME = ['pve running', 'pve running']
const snapshot = (s) =>
  s.world.guest(302).snapshots.push({ name: 'late', description: '', at: 0, vmstate: false })
/** Without the tasks of Proxmox itself. */
const askedFor = (s, vmid) =>
  s.scene.tracker.tasks.filter((t) => t.vmid === vmid && t.authid !== 'root@pam').map((t) => t.type)
const kindsOpen = (s) => s.scene.jarvis.incidents.problems().map(({ kind }) => kind)

test('guests leave for the reboot and come back, and the new kernel runs', async () => {
  const s = await withKernel()
  const job = await run(s, 'node_update', MIGRATING)
  assert.match(job.text, `It runs kernel ${NEW_KERNEL}, and 2 guests are back`)
  assert.equal(
    [askedFor(s, 302), askedFor(s, 101)],
    [
      ['vzmigrate', 'vzmigrate'],
      ['qmigrate', 'qmigrate'],
    ],
  )
  assert.equal(places(s), AT_HOME)
})

test('a retry does not reboot a node twice, which would forget the guests that ran', async () => {
  const s = await withKernel()
  const { jobs } = s.scene.jarvis
  const cancel = () => jobs.open().map(({ id, by }) => jobs.cancel(id, by))
  const job = await s.ended(await s.runUntil('Bring its', 'node_update', MIGRATING, cancel))
  assert.throws(
    () => jobs.retry(job.id, { ...job.by, scope: 'admin' }, 'Reboot'),
    /only go on with the step Bring its/,
  )
})

test('guests have left before the first package is installed', async () => {
  const s = await withKernel()
  addToHa(s.world.guest(101))
  const id = await s.runUntil('Install', 'node_update', MIGRATING)
  assert.not.match(places(s).join(), 'pve')
  assert.equal([(await s.ended(id)).state, places(s)], ['done', AT_HOME])
})

test('a job that ends between the migrations and the installation names the guests that are away', async () => {
  const s = await withKernel()
  addToHa(s.world.guest(101))
  const id = await s.killAt('Install', 'node_update', MIGRATING)
  await s.away(hours(30))
  const job = await s.ended(id)
  assert.match(job.text, /Nothing was installed on pve\. 302 is still on \w+\./)
  assert.equal(
    [job.needsAttention, job.left.followUp.text, s.world.node('pve').isInMaintenance],
    [true, 'Migrate 302 back', false],
  )
})

test('a job of a release that installed before it migrated goes on in that order', async () => {
  const s = await withKernel()
  const id = await s.killAt('Download', 'node_update', MIGRATING)
  await s.away(0, async () => {
    const db = await openDb(join(s.scene.machine.data, 'jarvis.db'))
    const names = ['Download', 'Install', 'Verify', 'Migrate its guests', 'Reboot', 'Bring']
    for (const [i, name] of names.entries())
      db.run('update job_steps set position = ? where name like ?', [10 + i, `${name}%`])
    db.close()
  })
  const { state, steps } = await s.ended(id)
  assert.equal([state, steps[3].text, places(s)], ['done', '2 guests have left.', AT_HOME])
})

test('no guest returns to a node whose installation has not ended', async () => {
  const s = await withKernel()
  addToHa(s.world.guest(101))
  const id = await s.runUntil('Install', 'node_update', MIGRATING)
  const { jobs } = s.scene.jarvis
  assert.ok(await s.scene.pass(minutes(1), () => jobs.saved(id, 'Install pve') !== undefined))
  jobs.cancel(id, owner)
  const job = await s.ended(id)
  assert.match(job.text, /may be partly updated.*node-maintenance disable pve.*302 is still on/)
  assert.equal([job.left.followUp, s.world.node('pve').isInMaintenance], [undefined, true])
})

test('a guest with a snapshot on LVM-thin is planned to stay, and is not migrated', async () => {
  const s = await withKernel('snapshots')
  const card = await checked(s, 'node_update', MIGRATING)
  for (const vmid of [302, 101]) {
    assert.match(card, `${vmid} goes down with pve: it has a snapshot on local-lvm`)
    const { whyNot } = await s.plan('guest_migrate', { vmid, target: 'Home' })
    assert.match(whyNot, 'cannot migrate: it has a snapshot on local-lvm')
  }
})

test('the card of a reboot names the network card that a new kernel could rename', async () => {
  const s = await withKernel()
  await s.scene.jarvis.sites.home.cluster.readNow('bridgePorts', 'pve')
  assert.match(await checked(s, 'node_update', MIGRATING), 'can rename eno1 and so cut pve off')
  assert.match(await checked(s, 'node_reboot', { node: 'pve' }), 'can rename eno1')
  assert.not.match(await checked(s, 'node_update', { nodes: ['pve'], reboot: false }), 'eno1')
})

test('a snapshot is named before the right that a move to another storage needs', async () => {
  const s = await open('snapshots')
  const { whyNot } = await s.plan('guest_migrate', { vmid: 302, target: 'agent1' })
  assert.match(whyNot, 'cannot migrate: it has a snapshot on local-lvm')
})

test('a card warns of the nodes that a job has rebooted or will reboot, and of no others', async () => {
  const s = await withKernel()
  const card = () => checked(s, 'node_reboot', { node: 'agent1' })
  await run(s, 'node_update', { nodes: ['pve'], reboot: false })
  assert.not.match(await card(), /will reboot|went down/)
  const job = await s.runUntil('Reboot', 'node_rolling_reboot', { nodes: ['Home', 'pve'] })
  assert.match(await card(), 'CAREFUL: a running job will reboot pve')
  await s.ended(job)
  assert.match(await card(), /CAREFUL: Home went down .* ago\nCAREFUL: pve went down/)
  await s.scene.pass(minutes(16))
  assert.not.match(await card(), /will reboot|went down/)
})

test('a warning of the boot checks stops the reboot, unless the confirmation has shown it', async () => {
  const s = await withKernel()
  const job = await s.runUntil('Reboot', 'node_rolling_reboot', { nodes: ['Home', 'pve'] })
  const text = 'auto vmbr0\niface vmbr0 inet dhcp\nbridge-ports eno1\n'
  writeFile(systemOf(s.world.node('pve')), '/etc/network/interfaces', text, 0)
  assert.match((await s.ended(job)).text, 'its address may no longer be')
  await s.scene.pass(minutes(16))
  assert.is((await run(s, 'node_rolling_reboot', { nodes: ['pve'] })).state, 'done')
})

test('a snapshot after the approval leaves the guest on its node, and the job ends well', async () => {
  const s = await withKernel()
  const job = await s.ended(
    await s.runUntil('Download', 'node_update', MIGRATING, () => snapshot(s)),
  )
  assert.is(job.state, 'done', job.text)
  const moving = job.steps.find(({ name }) => name.startsWith('Migrate'))
  assert.is(moving.text, '1 guest has left. 302 has not moved: it has a snapshot on local-lvm.')
  assert.equal([askedFor(s, 302), places(s)], [[], AT_HOME])
})

test('the disks of all guests must fit on the target, with the reserve', async () => {
  const s = await withKernel()
  const { proxmox } = s.scene.jarvis.clusterJobs.siteOf(undefined)
  const { storages } = proxmox.nodes
  let avail = 14 * GiB
  proxmox.nodes.storages = async (node) =>
    (await storages(node)).map((row) => {
      if (row.storage !== 'local-lvm' || node === 'pve') return row
      return { ...row, active: node === 'Home', total: 100 * GiB, avail }
    })
  const card = await checked(s, 'node_update', MIGRATING)
  assert.match(card, '101 migrates to Home')
  assert.match(card, /302 goes down .*need up to 8.GiB, and local-lvm on Home has room for 1.GiB/)
  avail = 12 * GiB
  assert.match(
    (await s.plan('guest_migrate', { vmid: 302, target: 'Home' })).whyNot,
    'has room for',
  )
})

test('a guest that cannot come back is named, with a button', async () => {
  const s = await withKernel()
  const job = await s.ended(await s.runUntil('Reboot', 'node_update', MIGRATING, () => snapshot(s)))
  assert.match(job.text, /302 has not moved back: it has a snapshot.*302 is still on \w+\./)
  assert.equal([job.needsAttention, job.left.followUp.text], [true, 'Migrate 302 back'])
  assert.equal([s.statusOf(302), places(s)[1]], ['running', 'pve running'])
})

test('Jarvis waits for the delayed start of Proxmox, and then keeps the start order', async () => {
  const s = await withKernel()
  s.world.node('pve').startDelayMs = minutes(4)
  await run(s, 'node_update', { nodes: ['pve'] })
  assert.equal([askedFor(s, 302), askedFor(s, 101), places(s)], [[], [], AT_HOME])

  for (const vmid of [302, 101]) s.world.guest(vmid).onboot = false
  s.world.guest(302).own.startup = 'order=1,up=90'
  await run(s, 'node_rolling_reboot', { nodes: ['pve'] })
  const [first, second] = [302, 101].map((vmid) => s.world.guest(vmid).states.at(-1).since)
  assert.equal([places(s), second - first >= seconds(90)], [AT_HOME, true])
})

test('a guest that does not start keeps no other down, and is named', async () => {
  const s = await withKernel()
  for (const vmid of [302, 101]) s.world.guest(vmid).onboot = false
  const destroy = () => Object.assign(s.world.guest(101).disk, { destroyed: true })
  const job = await s.ended(await s.runUntil('Bring', 'node_update', { nodes: ['pve'] }, destroy))
  assert.match(job.text, '101 is still shut down on pve.')
  assert.equal([job.left.followUp.text, s.statusOf(302)], ['Start 101', 'running'])
})

test('HA moves and starts its own guests', async () => {
  const s = await withKernel()
  addToHa(s.world.guest(302))
  assert.match(await checked(s, 'node_update', MIGRATING), 'HA moves 302')
  const id = await s.runUntil('Reboot', 'node_update', MIGRATING)
  assert.equal([s.world.node('pve').isInMaintenance, s.statusOf(302)], [true, 'running'])
  assert.is.not(s.world.guest(302).node, 'pve')
  assert.is((await s.ended(id)).state, 'done')
  assert.equal([s.world.node('pve').isInMaintenance, places(s)], [false, AT_HOME])

  snapshot(s)
  const card = await checked(s, 'node_rolling_reboot', MIGRATING)
  assert.match(card, 'HA moves all of its guests or none, and 302 must stay: it has a snapshot')
  const before = askedFor(s, 302)
  assert.is((await run(s, 'node_rolling_reboot', MIGRATING)).state, 'done')
  assert.equal([askedFor(s, 302), places(s)], [before, AT_HOME])
})

test('a node that never returns ends the job and its maintenance mode', async () => {
  const s = await withKernel()
  addToHa(s.world.guest(101))
  snapshot(s)
  const pve = s.world.node('pve')
  const id = await s.runUntil('Reboot', 'node_update', { ...MIGRATING, nodes: ['pve', 'agent1'] })
  s.world.boot = () => {}
  const job = await s.ended(id)
  assert.match(job.text, /pve has not come back.*these guests may be down: 302\./)
  assert.equal(
    [pve.isInMaintenance, s.statusOf(101), job.left.followUp.tool],
    [false, 'running', 'wake_node'],
  )
  assert.ok(job.steps.every(({ phase, attempt }) => phase === 'pve' || attempt === 0))
})

test('Jarvis may die at the begin of each step of a reboot', async () => {
  for (const step of ['Migrate', 'Reboot', 'Bring']) {
    const s = await withKernel()
    addToHa(s.world.guest(101))
    const boots = s.world.node('pve').runs.length
    const id = await s.killAt(step, 'node_rolling_reboot', MIGRATING)
    await s.away(minutes(2))
    const { state, text } = await s.ended(id)
    assert.equal(
      [state, s.world.node('pve').runs.length - boots, places(s)],
      ['done', 1, AT_HOME],
      text,
    )
  }
})

test('a card says that Ceph and running VMs go on with their old code', async () => {
  const s = await open()
  s.world.node('pve').waiting = ['ceph-osd', 'pve-qemu-kvm'].map((name) => ({
    name,
    from: '19.2.2-pve1',
    to: '19.2.3-pve1',
  }))
  const card = await checked(s, 'node_update', { nodes: ['pve'] })
  assert.match(card, /Ceph on pve keep running their old code.*\n.*VMs on pve keep the old QEMU/)
})

test('a pinned kernel is named, and causes no reboot', async () => {
  const s = await withKernel({ probes: 'all' })
  const kernel = kernelOf(s.world.node('pve'))
  kernel.pinned = kernel.running
  const card = await checked(s, 'node_update', { nodes: ['pve'] })
  assert.match(card, `kernel ${kernel.running} is pinned on pve`)
  assert.is((await run(s, 'node_update', { nodes: ['pve'] })).steps.at(-1).name, 'Verify pve')
  await s.scene.pass(minutes(1))
  assert.not.ok(kindsOpen(s).includes('updates.reboot'))
})

test('a kernel that waits is an incident until the rolling reboot', async () => {
  const s = await withKernel({ probes: 'all' })
  await run(s, 'node_update', { nodes: ['pve'], reboot: false })
  assert.ok(await s.scene.pass(minutes(1), () => kindsOpen(s).includes('updates.reboot')))
  assert.match(await checked(s, 'node_rolling_reboot', { nodes: ['pve'] }), `boots ${NEW_KERNEL}`)
  assert.is((await run(s, 'node_rolling_reboot', { nodes: ['pve'] })).title, 'Reboot of pve')
  assert.ok(await s.scene.pass(minutes(2), () => !kindsOpen(s).includes('updates.reboot')))
})

test('a node that is slow to shut down is not called silent', async () => {
  const s = await open({ probes: 'all' })
  s.scene.jarvis.cluster.expectDown('pve', 'reboot')
  s.world.setService(s.world.node('pve'), 'pvestatd', false)
  assert.not.ok(await s.scene.pass(minutes(3), () => kindsOpen(s).includes('node.silent')))
  assert.ok(await s.scene.pass(minutes(10), () => kindsOpen(s).includes('node.silent')))
})

test.run()
