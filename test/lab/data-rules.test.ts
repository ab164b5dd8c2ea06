/** What snapshots, backups and restores do to the records of a guest. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { startLab } from '../../lab/lab.ts'
import { callAsRoot } from '../../lab/proxmox/as-root.ts'
import { idsIn, writeRecord } from '../../lab/world/records.ts'
import { prunedBy } from '../../lab/world/retention.ts'
import { GiB } from '../../lab/world/types.ts'
import { ask } from './request.ts'

const CT = '/nodes/pve/lxc/302'
const rules = suite('lab data rules')

rules.before.each(async (t) => {
  t.lab = await startLab({ pace: 0 })
  t.world = t.lab.world
  t.guest = t.world.guest(302)
  t.call = (verb, path, values) => callAsRoot(t.world, verb, path, values)
  t.refusal = (...call) => t.call(...call).then(assert.unreachable, (error) => error.message)
  t.backUp = async (values) => {
    await t.call('POST', '/nodes/pve/vzdump', { vmid: '302', storage: 'local', ...values })
    return t.world.storage('local').volumes.at(-1)
  }
  t.restore = async ({ volid }, values) => {
    await t.call('POST', `${CT}/status/stop`)
    const over = { vmid: '302', ostemplate: volid, restore: '1', force: '1', storage: 'local-lvm' }
    return t.call('POST', '/nodes/pve/lxc', { ...over, ...values })
  }
})
rules.after.each((t) => t.lab.stop())

rules('a restore over a container keeps only what its archive holds', async (t) => {
  t.world.node('pve').excludePaths = ['/var/cache']
  await t.call('PUT', `${CT}/config`, { mp0: 'local-lvm:4,mp=/data' })
  writeRecord(t.guest, { id: 1 })
  writeRecord(t.guest, { id: 2, path: '/var/cache/a' })
  writeRecord(t.guest, { id: 3 }, 'mp0')
  const backup = await t.backUp()
  await t.call('POST', `${CT}/snapshot`, { snapname: 'later' })
  await t.restore(backup)
  assert.equal([idsIn(t.guest.records), t.guest.snapshots], [[1], []])
  assert.is(t.guest.own.mp0, 'local-lvm:vm-302-disk-3,mp=/data,size=4G')
  const { data } = await ask(t.lab, 'GET', '/nodes/pve/vzdump/defaults')
  assert.is(data['exclude-path'], '/var/cache')
})

rules('on thick storage without room for a second copy, the container vanishes', async (t) => {
  const backup = await t.backUp()
  const storage = t.world.storage('local-lvm')
  Object.assign(storage, { type: 'lvm', used: storage.total - 7 * GiB })
  const failure = await t.restore(backup).catch((error) => error.message)
  assert.match(failure, 'insufficient free space')
  assert.is(t.world.guest(302), undefined)
})

rules('a restore brings Protection back, which refuses changes of mounts', async (t) => {
  t.guest.protection = true
  const backup = await t.backUp()
  t.guest.protection = false
  await t.restore(backup)
  const mount = { mp0: '/srv,mp=/srv' }
  assert.match(await t.refusal('PUT', `${CT}/config`, mount), 'protection mode enabled')
})

rules('a rollback drops later records, and leaves a newer volume unused', async (t) => {
  writeRecord(t.guest, { id: 1 })
  await t.call('POST', `${CT}/snapshot`, { snapname: 'before' })
  await t.call('PUT', `${CT}/config`, { mp0: 'local-lvm:4,mp=/data' })
  writeRecord(t.guest, { id: 2 })
  writeRecord(t.guest, { id: 3 }, 'mp0')
  await t.call('POST', `${CT}/snapshot/before/rollback`)
  assert.equal([idsIn(t.guest.records), t.guest.own.unused0], [[1, 3], 'local-lvm:vm-302-disk-1'])
  const { data } = await ask(t.lab, 'GET', '/nodes/pve/tasks?vmid=302&source=all&limit=3')
  // Shortly after 02:00, the nightly backup is among the newest tasks.
  const own = data.filter(({ type }) => type !== 'vzdump').slice(0, 2)
  assert.equal(own.map(({ type, user }) => `${type} ${user}`).sort(), [
    'vzrollback root@pam',
    'vzsnapshot root@pam',
  ])
})

rules('a reached retention refuses remove=0, unless the backup is protected', async (t) => {
  t.world.storage('cluster-backup').options['prune-backups'] = 'keep-last=3'
  const call = { vmid: '302', storage: 'cluster-backup', remove: '0' }
  assert.is(await t.refusal('POST', '/nodes/pve/vzdump', call), 'job errors')
  await t.call('POST', '/nodes/pve/vzdump', { ...call, protected: '1' })
  const form = { ...call, 'prune-backups': 'keep-all=1' }
  const token = t.lab.tokens.operate
  assert.is((await ask(t.lab, 'POST', '/nodes/pve/vzdump', { form, token })).status, 403)
})

rules('retention keeps the newest backup of each period, and all protected ones', () => {
  const made = (time, more) => ({ at: Date.parse(`2026-03-${time}:00Z`), ...more })
  const group = [
    made('10T09:00'),
    made('10T02:00'),
    made('09T09:00', { protected: true }),
    made('09T02:00'),
    made('08T02:00'),
    made('07T02:00'),
  ]
  assert.equal(prunedBy('keep-last=1,keep-daily=1,keep-weekly=1', group), [group[1], group[5]])
})

rules.run()
