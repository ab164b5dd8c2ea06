/** A VMID does not tell whose a backup, a snapshot or a check is. */
import * as assert from 'uvu/assert'
import { minutes } from '../../../../lib/base/clock.ts'
import { ownerOf } from '../../../../lib/base/ownership.ts'
import { createBackupOwners } from '../../../../lib/cluster/backup-owners.ts'
import { restorable } from '../../../../lib/cluster/backups/restorable.ts'
import { guard } from '../../../../lib/jobs/steps/guard.ts'
import { seeGuest } from '../../../../lib/jobs/steps/guest-mark.ts'
import { lackOf } from '../../../../lib/jobs/updates/schedule/standing.ts'
import { backupsOf, describeBackups, describeRestore } from '../../../../lib/tools/guests/impact.ts'
import { jobSuite } from '../../../support/job-scene.ts'

const { test, open } = jobSuite('ownership')

test('cards decide for a backup, and cards or the name for a check', () => {
  const wiki = { kind: 'lxc', name: 'wiki', macs: ['a'] }
  for (const [guest, expected] of [
    [{ name: 'renamed', macs: ['b', 'a'] }, 'own own'],
    [{ name: 'wiki', macs: ['b'] }, 'foreign own'],
    [{ name: 'shop', macs: ['b'] }, 'foreign foreign'],
    [{ name: 'wiki', macs: [] }, 'own own'],
    [{ name: 'shop', macs: [] }, 'foreign foreign'],
    [{ ...wiki, kind: 'qemu' }, 'foreign foreign'],
    [{ name: 'shop' }, 'unknown unknown'],
    [{ macs: [] }, 'unknown unknown'],
    [undefined, 'unknown unknown'],
  ])
    assert.is(['backup', 'check'].map((is) => ownerOf({ is, of: wiki }, guest)).join(' '), expected)
  assert.is(ownerOf({ is: 'backup', of: undefined }, wiki), 'unknown')
  assert.is(ownerOf({ is: 'backup', of: { macs: ['a', 'removed'] } }, wiki), 'own')
})

test('three archives of a guest are read, each once, and more only beside a foreign one', async () => {
  const asked = []
  const get = async (_, { volume }) => {
    asked.push(volume)
    return volume === 'damaged' ? '' : 'net0: virtio=BC:24:11:00:00:01'
  }
  let macs = ['bc:24:11:00:00:01']
  const owners = createBackupOwners({
    proxmox: { get, background: { get }, tokenId: () => 'token' },
    clock: { now: () => 0, monotonic: () => 0 },
    guest: (vmid) => ({ vmid, kind: 'qemu', name: 'forge' }),
    hardwareOf: () => ({ macs }),
  })
  const rows = ['new', 'damaged', 'c', 'd', 'old'].map((volid, i) => ({
    volid,
    vmid: 101,
    node: 'pve',
    ctime: 9 - i,
    size: 2 ** 30,
  }))
  await owners.readSamples(rows, 'audit')
  await owners.readSamples(rows, 'audit')
  assert.equal(asked.splice(0), ['new', 'damaged', 'old'])
  macs = ['bc:24:11:00:00:02']
  await owners.readSamples(rows, 'audit')
  assert.equal(asked.splice(0), ['c', 'd'])
  await owners.read(rows)
  assert.equal(asked, ['damaged'])
  assert.is(owners.of({ ...rows[0], size: 2 ** 31 }, { macs }), 'unknown', 'it was replaced')
})

/** What the cards and the page Backups say of 302. */
const said = async ({ scene }) => {
  const { clusterJobs, proxmox, cluster } = scene.jarvis
  const context = { clusterJobs, proxmox, hasRole: () => true }
  const all = await scene.during(backupsOf(context, cluster.guest(302)))
  const { backups, parts, now } = cluster.snapshot()
  const evidence = { now, part: parts.backups, backupDays: 8, tests: [], timeZone: 'UTC' }
  const page = restorable(
    backups.find(({ vmid }) => vmid === 302),
    evidence,
  )
  return [describeRestore(all), describeBackups(all, now), page.answer]
}

test('a new guest inherits neither the backups nor the check of its VMID', async () => {
  const s = await open({ probes: 'all' })
  await s.scene.pass(minutes(1))
  assert.match((await said(s)).join('|'), /^restore the backup .*the last of 3 backups.*untested$/)
  await s.away(0, async () => {
    await s.owner('recreate')
    await s.asRoot('PUT', `/nodes/${s.world.guest(302).node}/lxc/302/config`, { hostname: 'shop' })
    await s.scene.pass(minutes(1))
  })
  await s.scene.pass(minutes(2))
  assert.equal(await said(s), [
    'none: there is no backup',
    'never backed up; 3 backups of another guest with this number',
    'none',
  ])
  const { incidents, clusterJobs, cluster } = s.scene.jarvis
  const kinds = incidents.problems().map(({ kind }) => kind)
  assert.equal(
    kinds.filter((kind) => /backup/.test(kind)),
    ['guest.no-backup'],
  )
  const lack = lackOf(clusterJobs, clusterJobs.siteOf(undefined), cluster.guest(302))
  assert.is(lack.text, 'it has no service check')
})

test('a backup that cannot be read is no way back', async () => {
  const s = await open()
  const { proxmox, cluster, owners } = s.scene.jarvis.sites.home
  for (const api of [proxmox, proxmox.background]) {
    const { get } = api
    api.get = async (path, params, options) => (params?.volume ? '' : get(path, params, options))
  }
  owners.keep([])
  await s.scene.during(cluster.readNow('backupLists'))
  assert.equal(await said(s), [
    'none: Jarvis knows of no good backup of this guest',
    'no backup is known to be its own; 3 backups whose guest is not known',
    'unknown',
  ])
})

/** The answer of the guard after `change`, for a guest that must not have been started. */
const guardAfter = async (change) => {
  const guest = { snapshots: [{ name: 'good', at: 100 }], tasks: [] }
  const proxmox = {
    get: async () => ({}),
    guests: { snapshots: async () => guest.snapshots },
    nodes: { tasks: async () => guest.tasks },
  }
  const ref = { node: 'pve', kind: 'lxc', vmid: 302 }
  const { mark } = await seeGuest({ proxmox }, ref)
  Object.assign(guest, change)
  const step = { whyLapsed: () => undefined, signal: new AbortController().signal }
  return guard({ proxmox }, step, {
    guest: { label: 'wiki', ref, mark },
    notSince: { mark, events: ['started'] },
    wayBack: { backups: [] },
    room: [],
  }).then(
    () => 'passes',
    ({ message }) => message,
  )
}

test('a snapshot that was made anew under its name does not pass the guard', async () => {
  assert.is(await guardAfter({}), 'passes')
  assert.match(await guardAfter({ snapshots: [{ name: 'good', at: 101 }] }), 'have changed')
})

test('a start that ends with warnings is a start', async () => {
  const after = (status) =>
    guardAfter({ tasks: [{ upid: 'a', type: 'vzstart', endtime: 1, status }] })
  assert.match(await after('WARNINGS: 1'), 'was started outside this job')
  assert.is(await after("startup for container '302' failed"), 'passes')
})

test.run()
