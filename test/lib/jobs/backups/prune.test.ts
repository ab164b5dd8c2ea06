/** Whose backups a prune counts and deletes. */

import * as assert from 'uvu/assert'
import { days, hours, minutes, seconds } from '../../../../lib/base/clock.ts'
import { SAVED_STATE_NOTE } from '../../../../lib/cluster/proxmox/storage.ts'
import { secretNameOf } from '../../../../lib/incidents/alerts/secret-fields.ts'
import { addBackup, BACKUPS } from '../../../simulate/cluster.ts'
import { person } from '../../../support/actions.ts'
import { jobSuite } from '../../../support/job-scene.ts'
import { approveCall } from '../../../support/run-job.ts'

const { test, open } = jobSuite('prune')
const keeping = (keep) => ['backup_prune', { vmid: 302, storage: BACKUPS, keep }]
const volidsOf = (backups) => backups.map(({ volid }) => volid)

test('the backups of another guest with the VMID neither count nor go', async () => {
  const s = await open('foreign')
  const [foreign, newest, second] = s.backups()
  assert.is((await s.call(...keeping({ last: 2 }))).state, 'done')
  assert.equal(volidsOf(s.backups()), volidsOf([foreign, newest, second]))
  await s.call(...keeping({ last: 1 }))
  assert.equal(volidsOf(s.backups()), volidsOf([foreign, newest]))
})

test('the question says that more backups than its limit wait for the next prune', async () => {
  const s = await open()
  const { clock, jarvis } = s.scene
  const [tool, args] = keeping({ last: 3 })
  const listWarnings = async () =>
    (await jarvis.tools.dryRun({ tool, args, caller: person })).plan.warnings
  assert.equal(await listWarnings(), [])
  for (let day = 40; s.backups().length < 36; day++)
    addBackup(s.world, s.world.guest(302), clock.now() - days(day))
  assert.match((await listWarnings()).join(), 'at most 30 backups at once, so up to 3 more')
})

test('a backup whose owner cannot be read stays', async () => {
  const s = await open()
  const [newest] = s.backups()
  const unreadable = addBackup(s.world, s.world.guest(302), s.scene.clock.now() - hours(20))
  const { get } = s.scene.jarvis.sites.home.proxmox
  s.scene.jarvis.sites.home.proxmox.get = (path, params, options) =>
    params?.volume === unreadable.volid
      ? Promise.reject(new Error('wrong key'))
      : get(path, params, options)
  await s.call(...keeping({ last: 1 }))
  assert.equal(volidsOf(s.backups()), volidsOf([newest, unreadable]))
})

test('a saved state stays for a week even without its protection, and takes no place', async () => {
  const s = await open()
  const [saved, good] = s.backups()
  saved.notes = `wiki, ${SAVED_STATE_NOTE}`
  const newest = addBackup(s.world, s.world.guest(302), s.scene.clock.now())
  await s.call(...keeping({ last: 2 }))
  assert.equal(volidsOf(s.backups()), volidsOf([newest, saved, good]))
  await s.call(...keeping({ last: 1 }))
  assert.equal(volidsOf(s.backups()), volidsOf([newest, saved]))
  await s.away(days(7))
  await s.call(...keeping({ last: 1 }))
  assert.equal(volidsOf(s.backups()), [newest.volid])
})

test('it stops when a backup that should stay has gone', async () => {
  const s = await open()
  const [newest, , oldest] = s.backups()
  const pruning = s.call(...keeping({ last: 1 }))
  const { volumes } = s.world.storage(BACKUPS)
  s.scene.onMove = () => volumes.includes(newest) && volumes.splice(volumes.indexOf(newest), 1)
  assert.match((await pruning).text, 'is gone or damaged')
  await s.scene.pass(seconds(10))
  assert.equal(volidsOf(s.backups()), [oldest.volid])
})

const killHalfway = async (s) => {
  s.scene.onMove = () => s.tasksOn().includes('imgdel') && s.scene.kill()
  approveCall(s.scene.jarvis, ...keeping({ last: 1 })).catch(() => {})
  await s.scene.pass(seconds(10))
  s.scene.onMove = undefined
}

test('one that is killed halfway goes on, and its action tells of all deletions', async () => {
  const s = await open({ probes: 'all' })
  const { alerts, secrets } = s.scene.jarvis
  const channel = alerts.add(
    { kind: 'webhook', name: 'phone', settings: {}, topics: ['approval'] },
    'test',
  )
  secrets.set(secretNameOf(channel), 'https://alerts.invalid/hook', 'test')
  await killHalfway(s)
  await s.away(0)
  await s.scene.pass(minutes(3))
  assert.equal(s.scene.alerts, [])
  const { state, text } = s.scene.jarvis.tools.last('backup/302')
  assert.equal([state, s.backups().length], ['done', 1])
  assert.match(text, '2 backups of 302 wiki deleted, 1 left on cluster-backup.')
})

test('after hours, or once the owner has protected or replaced a backup, it ends with an incident', async () => {
  for (const change of [undefined, { protected: true }, { size: 12345 }]) {
    const s = await open()
    await killHalfway(s)
    Object.assign(s.backups().at(-1), change)
    await s.away(change ? 0 : hours(3))
    await s.scene.pass(minutes(1))
    const { jobs, incidents } = s.scene.jarvis
    const [job] = jobs.needingAttention()
    assert.is(s.backups().length, 2)
    assert.match(job.text, '1 backup of 302 wiki deleted, 2 left')
    assert.is(jobs.followUp(job).tool, 'backup_prune')
    assert.ok(incidents.problems().some(({ object }) => object === `job/${job.id}`))
  }
})

test('among its own backups it keeps what Proxmox would', async () => {
  const s = await open()
  for (let day = 4; day < 120; day += 5)
    addBackup(s.world, s.world.guest(302), s.scene.clock.now() - days(day))
  const keep = { last: 1, daily: 2, weekly: 3, monthly: 2 }
  const marks = await s.asRoot('GET', `/nodes/pve/storage/${BACKUPS}/prunebackups`, {
    vmid: '302',
    'prune-backups': 'keep-last=1,keep-daily=2,keep-weekly=3,keep-monthly=2',
  })
  await s.call(...keeping(keep))
  const kept = volidsOf(marks.filter(({ mark }) => mark === 'keep'))
  assert.equal([kept.length, volidsOf(s.backups()).sort()], [8, kept.sort()])
})

test('restores and tests pass over a newer backup of another guest, on any node', async () => {
  const s = await open('foreign')
  const [foreign, own] = s.backups()
  for (const tool of ['guest_restore_over', 'guest_restore', 'backup_test'])
    assert.match((await s.plan(tool, { vmid: 302 })).plan.before, own.volid)
  const elsewhere = { vmid: 302, node: 'agent1', backup: foreign.volid }
  assert.match((await s.call('backup_test', elsewhere)).text, 'of another guest')
})

test.run()
