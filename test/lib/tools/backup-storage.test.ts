/** Jarvis' own backups go to a storage on which they survive the loss of a disk. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { StorageRow } from '../../../lib/cluster/proxmox/types.ts'
import { chooseStorage } from '../../../lib/tools/guests/backup.ts'
import { person } from '../../support/actions.ts'
import { openTestJarvis } from '../../support/test-jarvis.ts'

const test = suite('the storage of a backup')
const GIB = 2 ** 30

const row = (storage: string, freeGib: number, more: Partial<StorageRow> = {}): StorageRow => ({
  storage,
  type: 'dir',
  content: ['backup'],
  active: true,
  enabled: true,
  shared: false,
  avail: freeGib * GIB,
  total: 100 * GIB,
  ...more,
})
const local = row('local', 50)
const usb = row('usb', 14)
const nas = row('nas', 30, { type: 'nfs', shared: true })

const choose = (storages: StorageRow[], around: object = {}): string => {
  const { store, whyNot } = chooseStorage(storages, undefined, GIB, 'pve', around)
  return whyNot ?? store.storage
}

test('a disk that holds neither the system nor the guest comes first', () => {
  assert.is(choose([local, usb]), 'usb')
  assert.is(choose([local, usb], { ofOwnJobs: ['local'] }), 'usb')
  assert.is(choose([local, row('unmounted', 50), usb], { ofOwnJobs: ['unmounted'] }), 'usb')
  const pool = row('tank', 80, { type: 'zfspool', content: ['rootdir'] })
  assert.is(choose([local, pool, row('on-tank', 80), usb], { ofGuest: ['tank'] }), 'usb')
  assert.is(choose([local, nas, usb], { ofGuest: ['nas'] }), 'usb')
})

test('among those, the job of the guest decides, then any job, then a shared storage', () => {
  assert.is(choose([local, nas, usb], { ofOwnJobs: ['usb'], ofAnyJob: ['nas', 'usb'] }), 'usb')
  assert.is(choose([local, nas, usb], { ofAnyJob: ['usb'] }), 'usb')
  assert.is(choose([local, usb, nas]), 'nas')
  assert.is(choose([local, row('usb', 0.5), nas], { ofOwnJobs: ['usb'] }), 'nas')
})

test('the system disk takes a backup if nothing else can, but is never filled', () => {
  assert.is(choose([local]), 'local')
  assert.is(choose([local, { ...usb, active: false }]), 'local')
  assert.match(choose([row('local', 3)]), /^No backup storage has enough space.*the node needs 5/)
})

test('a backup by hand and the one before a rollback go to the storage of the job', async () => {
  const jarvis = await openTestJarvis()
  try {
    const { world } = jarvis.lab
    const shared = world.storage('cluster-backup')
    world.storages.unshift({ ...shared, name: 'archive', size: 2 * shared.size, volumes: [] })
    await jarvis.tools.call({
      tool: 'guest_snapshot',
      args: { vmid: 302, name: 'good' },
      caller: person,
    })
    for (const [tool, more] of [
      ['guest_backup', {}],
      ['guest_rollback', { snapshot: 'good', backUp: true }],
    ]) {
      const tried = await jarvis.tools.dryRun({
        tool,
        args: { vmid: 302, ...more },
        caller: person,
      })
      assert.match(JSON.stringify(tried.plan), /(?:=|to |on )cluster-backup/, tool)
      assert.not.match(JSON.stringify(tried.plan), /(?:=|to |on )archive/, tool)
    }
  } finally {
    await jarvis.close()
  }
})

test.run()
