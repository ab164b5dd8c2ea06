/** Each way in which the world can differ from an approval by the time a restore comes to destroy. */
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { owner } from '../../../../cli/drills/owner.ts'
import { days, hours, minutes, seconds } from '../../../../lib/base/clock.ts'
import { markRestored } from '../../../../lib/base/db/restored-mark.ts'
import { BACKUPS } from '../../../simulate/cluster.ts'
import { jobSuite } from '../../../support/job-scene.ts'

const { test, open } = jobSuite('guards of a restore', { probes: 'all' })
const OVER = ['guest_restore_over', { vmid: 302 }]
const [TRIAL, SHUT_DOWN, SAVE, RESTORE] = ['Prove', 'Shut down', 'Save', 'Restore over']
const CONFIG = '/nodes/pve/lxc/302/config'

/** Interrupts a restore while it saves the present state. It must then not restore. */
const refusedAfter = async (s, meanwhile, awayMs = minutes(5)) => {
  const id = await s.runUntil(SAVE, ...OVER)
  await s.untilTask('vzdump', 302)
  await s.away(awayMs, meanwhile)
  const restores = () => s.scene.tracker.tasks.filter(({ type }) => type === 'vzrestore').length
  const before = restores()
  const job = await s.ended(id)
  assert.equal([job.state, job.needsAttention], ['failed', true], job.text)
  assert.is(restores(), before)
  return job
}

test('after a short absence it goes on, with one task of each kind', async () => {
  const s = await open()
  const id = await s.runUntil(SAVE, ...OVER)
  await s.untilTask('vzdump', 302)
  await s.away(minutes(50))
  assert.match((await s.ended(id)).text, 'is restored')
  assert.equal(s.tasksOn(), ['vzshutdown', 'vzdump', 'vzrestore', 'vzstart'])
})

test('after a long absence it asks again, and starts the guest that it shut down', async () => {
  const s = await open()
  const { text, left } = await refusedAfter(s, undefined, days(3))
  assert.match(
    text,
    /not running for 3.d.*new approval.*disks are untouched\. Jarvis has started it again/,
  )
  assert.equal([s.statusOf(), left.followUp.tool], ['running', 'guest_restore_over'])
})

test('a machine that slept for days counts as away', async () => {
  const s = await open()
  const id = await s.runUntil(TRIAL, ...OVER)
  s.scene.machine.clockOffMs += days(2)
  assert.match((await s.ended(id)).text, /not running for 2.d.*has not changed 302/)
  assert.equal(s.tasksOn(), [])
})

test('a guest that has run since its state was saved is left as its owner left it', async () => {
  const s = await open()
  const { text, left } = await refusedAfter(s, () => s.owner('use'))
  assert.match(text, 'was started outside this job')
  assert.equal([s.statusOf(), left.followUp.tool], ['stopped', 'guest_start'])
})

test('another guest with the VMID is left alone, even with equal settings', async () => {
  const s = await open()
  const { text } = await refusedAfter(s, () =>
    s.asRoot('POST', '/nodes/pve/lxc', {
      vmid: '302',
      ostemplate: s.backups()[1].volid,
      restore: '1',
      force: '1',
      storage: 'local-lvm',
    }),
  )
  assert.match(text, 'was restored, rolled back, moved or created anew outside this job')
  assert.is(s.statusOf(), 'stopped')
})

test('a guest that was deleted is not brought back', async () => {
  const s = await open()
  const { text } = await refusedAfter(s, () => s.asRoot('DELETE', '/nodes/pve/lxc/302'))
  assert.match(text, 'is no longer on pve')
})

test('a new volume stops it', async () => {
  const s = await open()
  const { text } = await refusedAfter(s, () => s.owner('add a volume'))
  assert.match(text, /settings .* have changed since the approval: mp0/)
})

test('a new snapshot stops it', async () => {
  const s = await open()
  const { text } = await refusedAfter(s, () => s.owner('snapshot'))
  assert.match(text, /snapshots .* have changed since the approval: own-/)
})

test('without its saved state it does not restore', async () => {
  const s = await open()
  const id = await s.killAt(RESTORE, ...OVER)
  await s.away(seconds(1), async () => {
    const { volumes } = s.world.storage(BACKUPS)
    volumes.splice(volumes.indexOf(s.backups()[0]), 1)
  })
  assert.match((await s.ended(id)).text, /is gone or damaged.*started it again/)
  assert.not.ok(s.tasksOn().includes('vzrestore'))
})

test('without the backup it does not shut the guest down', async () => {
  const s = await open()
  const id = await s.killAt(SHUT_DOWN, ...OVER)
  await s.away(seconds(1), () => s.owner('delete a backup'))
  assert.match((await s.ended(id)).text, /is gone or damaged.*has not changed 302/)
  assert.equal(s.tasksOn(), [])
})

test('a storage that has filled up stops it', async () => {
  const s = await open()
  const { text } = await refusedAfter(s, async () => {
    s.world.storage('local-lvm').full = true
  })
  assert.match(text, /local-lvm has .* free/)
})

test('a guest that its owner has started since the approval is not shut down', async () => {
  const s = await open()
  await s.owner('stop')
  const id = await s.runUntil(TRIAL, ...OVER)
  await s.away(seconds(1), () => s.owner('start'))
  assert.match((await s.ended(id)).text, 'was started outside this job')
  assert.equal([s.statusOf(), s.tasksOn()], ['running', []])
})

test('it waits while something else has locked the guest', async () => {
  const s = await open()
  const id = await s.runUntil(TRIAL, ...OVER)
  s.world.guest(302).lock = 'backup'
  await s.scene.pass(minutes(8))
  assert.equal(s.tasksOn(), [])
  delete s.world.guest(302).lock
  assert.is((await s.ended(id)).state, 'done')
})

test('a path that backups leave out is on the card, and a new one stops it', async () => {
  const s = await open('excluded')
  assert.match((await s.plan(...OVER)).plan.goes, '/var/lib/media')
  const id = await s.runUntil(TRIAL, ...OVER)
  s.world.node('pve').excludePaths.push('/srv')
  assert.match((await s.ended(id)).text, /now leave out .*\/srv.*started it again/)
})

test('a restored database resumes no job, and changes nothing', async () => {
  const s = await open()
  const database = join(s.scene.machine.data, 'jarvis.db')
  const job = await refusedAfter(s, async () => markRestored(database))
  assert.match(job.text, /restored from a backup.*It is shut down/)
  assert.equal(s.tasksOn(), ['vzshutdown', 'vzdump'])
})

test('a restored database does not claim that nothing was done, and offers no second restore', async () => {
  const s = await open()
  const id = await s.killAt(TRIAL, ...OVER)
  await s.away(1000, async () => markRestored(join(s.scene.machine.data, 'jarvis.db')))
  const job = await s.ended(id)
  assert.match(job.text, 'It may have gone on after that backup.')
  assert.is(s.scene.jarvis.jobs.followUp(job), undefined)
})

test('the job holds its guest, its backups and its node, also after a restart', async () => {
  const s = await open()
  const id = await s.runUntil(TRIAL, ...OVER)
  await s.away(0)
  s.world.guest(302).lock = 'backup'
  await s.scene.pass(seconds(30))
  delete s.world.guest(302).lock
  const calls = [
    ['guest_snapshot', { vmid: 302, name: 'mine' }],
    ['guest_shutdown', { vmid: 302 }],
    ['guest_update', { vmids: [101, 302] }],
    ['backup_prune', { vmid: 302, storage: BACKUPS, keep: { last: 1 } }],
    ['node_reboot', { node: 'pve' }],
    ['node_update', { nodes: ['pve'] }],
  ]
  for (const [tool, args] of calls) {
    const { state, error } = await s.call(tool, args)
    assert.equal([state, error.code], ['refused', 'held'], `${tool}: ${error?.message}`)
    assert.match(`${error.message} ${error.next}`, new RegExp(`Restore over 302 .*/jobs/${id}`))
  }
  assert.match((await s.plan('node_reboot', { node: 'pve' })).whyNot, 'Restore over 302')
  assert.is((await s.call('guest_snapshot', { vmid: 101, name: 'mine' })).state, 'done')
})

test('a volume that the archive lacks is not emptied, although backups now include it', async () => {
  const s = await open()
  await s.owner('add a volume without backup')
  assert.match((await s.plan(...OVER)).whyNot, 'mp0, which no backup holds')
  await s.owner('include volumes in backups')
  assert.match((await s.plan(...OVER)).whyNot, 'mp0, which this backup does not hold')
})

test('a container whose archive has Protection gets its host mounts and its Protection', async () => {
  const s = await open('bind', 'protection')
  const job = await s.ended(await s.runUntil(TRIAL, 'guest_restore_over', { vmid: 303 }))
  const { own, protection } = s.world.guest(303)
  assert.equal([job.state, own.mp0, protection], ['done', '/srv/photos,mp=/photos', true], job.text)
})

test('a container needs room beside its old volumes, wherever its trial copy goes', async () => {
  const s = await open('thick')
  s.world.storage('nvme1').used = 36 * 2 ** 30
  const { text } = await s.call('guest_restore_over', { vmid: 303, storage: 'local-lvm' })
  assert.match(text, /no room for the restore: it needs about 8/)
})

test('ZFS without sparse reserves the whole disk of a VM', async () => {
  const s = await open()
  const zfs = s.world.storage('local-lvm')
  Object.assign(zfs, { type: 'zfspool', total: 40 * 2 ** 30, used: 31 * 2 ** 30, options: {} })
  assert.match((await s.call('backup_test', { vmid: 101 })).text, /no room for the copy.* 8/)
  zfs.options.sparse = 1
  assert.ok((await s.call('backup_test', { vmid: 101 })).data.job)
})

test('in an SDN zone with DHCP, a copy gets MAC addresses of its own', async () => {
  const s = await open()
  s.world.sdn.zones.push({ zone: 'home', type: 'simple', ipam: 'pve', dhcp: 'dnsmasq' })
  s.world.sdn.vnets.push({ vnet: 'inner', zone: 'home' })
  const { net } = s.world.guest(302)
  await s.asRoot('PUT', CONFIG, { net0: `name=eth0,bridge=inner,hwaddr=${net.hwaddr}` })
  await s.owner('nightly job')
  await s.runUntil('Disconnect it', 'backup_test', { vmid: 302 })
  assert.is.not(s.world.guest(980_000).net.hwaddr, net.hwaddr)
})

test('a confirmation plans once, with one list of storages, which is slow on LVM', async () => {
  const s = await open()
  const { tools, sites } = s.scene.jarvis
  const [tool, args] = OVER
  const { id } = (await s.scene.during(tools.call({ tool, args, caller: owner }))).approval
  const person = { account: owner.name, session: 's' }
  const { nonce, approval } = await s.scene.during(tools.open(id, person))
  const { nodes } = sites.home.proxmox
  const { storages } = nodes
  let lists = 0
  nodes.storages = (...call) => {
    lists += 1
    return storages(...call)
  }
  const answer = { nonce, hash: approval.hash, typed: approval.typed }
  const { data } = await s.scene.during(tools.confirm(id, { caller: owner, session: 's' }, answer))
  assert.equal([data.state, lists], ['running', 1])
})

test('the card says that a replication has to be created anew', async () => {
  const s = await open()
  assert.match((await s.plan(...OVER)).plan.goes, /Its replication 302-0 stops: delete that job/)
})

test('a disk of the node in the backup of a VM is named', async () => {
  const s = await open()
  await s.asRoot('PUT', '/nodes/pve/qemu/101/config', { scsi1: '/dev/disk/by-id/ata-A,size=1G' })
  await s.owner('nightly job', 101)
  const { text, error } = await s.call('guest_restore_over', { vmid: 101 })
  assert.match(`${text} ${error.next}`, /holds scsi1, a disk of the node.*backup=0/)
})

test('a job that only makes a copy ends after an absence, and its copy goes', async () => {
  const s = await open()
  const id = await s.runUntil('Start it', 'backup_test', { vmid: 302 })
  await s.away(hours(2))
  assert.match((await s.ended(id)).text, 'does not go on by itself')
  await s.scene.pass(minutes(1))
  assert.not.ok(s.world.guest(980_000))
})

test('after STOP in the restore of a VM, one button brings its saved state back', async () => {
  const s = await open()
  const id = await s.runUntil(RESTORE, 'guest_restore_over', { vmid: 101 })
  await s.untilTask('qmrestore', 101)
  await s.scene.pass(seconds(1))
  s.scene.jarvis.stop.press({ by: 'alice', from: '' })
  const { state, text, left, needsAttention } = await s.ended(id)
  assert.equal([state, needsAttention], ['cancelled', true])
  assert.match(text, 'is incomplete, and must not be started')
  s.scene.jarvis.stop.release({ by: 'alice', from: '', kind: 'person' })
  const { tool, args } = left.followUp
  assert.is(args.backup, s.backups(101)[0].volid)
  assert.match((await s.ended(await s.runUntil(TRIAL, tool, args))).text, 'is restored')
  assert.is(s.world.guest(101).name, 'forge')
})

test('a restore beside the guest that STOP ended too late is only disconnected on a retry', async () => {
  const s = await open()
  const { jobs, stop, sites } = s.scene.jarvis
  sites.home.proxmox.tasks.stop = async () => {}
  const id = await s.runUntil('Restore it', 'guest_restore', { vmid: 302, newVmid: 500 })
  await s.untilTask('vzrestore', 500)
  stop.press({ by: 'alice', from: '' })
  assert.match((await s.ended(id)).text, '500 is restored, but may still have the addresses')
  stop.release({ by: 'alice', from: '', kind: 'person' })
  jobs.retry(id, owner)
  assert.match((await s.ended(id)).text, 'no card is connected')
})

test('guest_backup finds its backup when the clock of Jarvis is ahead', async () => {
  const s = await open()
  s.scene.machine.clockOffMs += hours(1)
  assert.is((await s.call('guest_backup', { vmid: 302, storage: BACKUPS })).state, 'done')
})

test('a cancelled restore starts the guest again, and needs no attention', async () => {
  const s = await open()
  const id = await s.runUntil(SAVE, ...OVER)
  s.scene.jarvis.jobs.cancel(id, owner)
  const { state, needsAttention } = await s.ended(id)
  assert.equal([state, needsAttention, s.statusOf()], ['cancelled', false, 'running'])
})

test('it outlasts a full disk of Jarvis, a node that is slow, and lost answers', async () => {
  const s = await open()
  const { machine, network, pass } = s.scene
  const id = await s.runUntil(SHUT_DOWN, ...OVER)
  machine.isFull = true
  await pass(minutes(5))
  machine.isFull = false
  network.faults.answersToLose = 3
  network.faults.delays.set('pve', seconds(40))
  await pass(minutes(5))
  network.faults.delays.clear()
  assert.is((await s.ended(id)).state, 'done')
  assert.equal(s.tasksOn(), ['vzshutdown', 'vzdump', 'vzrestore', 'vzstart'])
})

test('the saved state is no default, outlasts all prunes for a week, and is then released', async () => {
  const s = await open('retention')
  const [{ volid: good }] = s.backups()
  assert.is((await s.ended(await s.runUntil(TRIAL, ...OVER))).state, 'done')
  const [saved] = s.backups()
  assert.match(saved.notes, /before a restore by Jarvis \(protected until /)
  assert.match((await s.plan(...OVER)).plan.before, good)
  const prune = ['backup_prune', { vmid: 302, storage: BACKUPS, keep: { last: 1 } }]
  await s.call(...prune)
  assert.equal(
    s.backups().map(({ volid }) => volid),
    [saved.volid, good],
  )
  await s.away(days(7) - hours(1))
  await s.scene.pass(minutes(5))
  assert.ok(saved.protected)
  await s.away(hours(1))
  await s.scene.pass(minutes(5))
  assert.equal([Boolean(saved.protected), saved.notes], [false, 'wiki, before a restore by Jarvis'])
})

test('guest_backup works where the retention is reached, and leaves no protection', async () => {
  const s = await open('retention')
  const { state, text } = await s.call('guest_backup', { vmid: 302, storage: BACKUPS })
  assert.is(state, 'done', text)
  await s.scene.pass(seconds(10))
  assert.equal(
    s.backups().map((one) => Boolean(one.protected)),
    [false, false, false, false],
  )
})

test('a restore is refused in its plan if its saved state could not be protected', async () => {
  const s = await open()
  s.world.storage(BACKUPS).options['max-protected-backups'] = 1
  s.backups()[2].protected = true
  assert.match((await s.call(...OVER)).text, 'allows only 1 protected backup')
})

test('a VM without room for a trial copy is restored with a warning, unless the reserve is used', async () => {
  const s = await open()
  const zfs = s.world.storage('local-lvm')
  const over = ['guest_restore_over', { vmid: 101 }]
  Object.assign(zfs, { type: 'zfspool', total: 40 * 2 ** 30, used: 39 * 2 ** 30, options: {} })
  assert.match((await s.call(...over)).text, 'no room for the copy')
  zfs.used = 31 * 2 ** 30
  assert.match(
    JSON.stringify(await s.plan(...over)),
    /loses what it has written.*before the backup is proved/,
  )
  const job = await s.ended(await s.runUntil(SAVE, ...over))
  assert.is(job.state, 'done', job.text)
  assert.match(job.steps[0].text, 'skipped')
})

test.run()
