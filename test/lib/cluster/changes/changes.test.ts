import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { days, hours } from '../../../../lib/base/clock.ts'
import type { Db } from '../../../../lib/base/db/db.ts'
import { createBus } from '../../../../lib/base/event-bus.ts'
import type { Events } from '../../../../lib/base/events/types.ts'
import { silentLog } from '../../../../lib/base/log.ts'
import { createChanges } from '../../../../lib/cluster/changes/changes.ts'
import type { ConfigReading } from '../../../../lib/cluster/guest-inventory.ts'
import { guestConfig, pendingKeys } from '../../../../lib/cluster/proxmox/guest-decode.ts'
import { openTestDb } from '../../../support/database.ts'

const history = suite<{ db: Db; now: number }>('history of configurations')
history.before.each(async (t) => {
  t.db = await openTestDb()
  t.now = Date.UTC(2026, 0, 1)
})
history.after.each(({ db }) => db.close())

const NET = 'name=eth0,bridge=vmbr0,hwaddr=BC:24:11:5E:BF:B7,ip=10.77.0.150/24,type=veth'

/** `read` takes an answer of Proxmox, an hour after the one before. */
const start = (t: { db: Db; now: number }, site?: string) => {
  const bus = createBus<Events>(() => {})
  const readers: ((reading: ConfigReading) => void)[] = []
  const tasks = []
  const changes = createChanges({
    ...{ site, db: t.db, bus, log: silentLog, ssh: undefined },
    clock: { now: () => t.now },
    copies: { sweep() {} },
    inventory: { onRead: (reader) => void readers.push(reader) },
    snapshot: () => ({ guests: [], nodes: [], tasks }),
  })
  const read = (answer: object, after = hours(1)) => {
    t.now += after
    readers[0]!({ vmid: 303, config: guestConfig(answer), askedAt: t.now })
  }
  return { changes, bus, read, tasks, all: () => changes.of('guest/303') }
}

history('a change lies between the last two readings, also across a restart', (t) => {
  const first = start(t)
  first.read({ net0: NET, digest: 'a' })
  first.read({ net0: NET, digest: 'b', lock: 'backup', parent: 'daily' })
  const { read, all } = start(t)
  read({ net0: `${NET},link_down=1` })
  assert.equal(
    all().map(({ earliest, latest, items }) => [earliest, latest, items]),
    [[t.now - hours(1), t.now, [{ key: 'net0', before: NET, after: `${NET},link_down=1` }]]],
  )
})

history('a guest that was made anew between two readings has no change to revert', (t) => {
  const { read, all, tasks } = start(t)
  read({ net0: NET })
  tasks.push({ type: 'vzdestroy', object: '303', outcome: 'ok', end: t.now + 1000 })
  read({ net0: NET.replace('BF:B7', '00:01') })
  assert.equal(all(), [])
  read({ net0: NET.replace('BF:B7', '00:01'), cores: 2 })
  assert.is(all().length, 1)
})

history('readings without a change are not written one by one, but their time counts', (t) => {
  const writes = () => t.db.first<{ n: number }>('select total_changes() n')!.n
  const first = start(t)
  first.read({ net0: NET, description: 'x' })
  const before = writes()
  for (let i = 0; i < 5; i++) first.read({ net0: NET, description: 'x' }, 1000)
  assert.is(writes(), before)
  first.read({ cores: 2 }, 1000)
  assert.is(first.all()[0]!.earliest, t.now - 1000)
  first.read({ cores: 2 }, 1000)
  first.changes.close()
  const second = start(t)
  second.read({ cores: 4 }, 1000)
  assert.is(second.all()[0]!.earliest, t.now - 1000)
})

history('of a value that may be a secret, only the change is stored', (t) => {
  const { read, all } = start(t)
  const keys = ['args', 'cipassword', 'description', 'env', 'future', 'lxc', 'scsi1', 'sshkeys']
  const answer = (secret: string) => ({
    ...Object.fromEntries(keys.map((key) => [key, secret])),
    lxc: [['lxc.environment', `KEY=${secret}`]],
    scsi1: `iscsi://admin:${secret}@nas/target/0`,
  })
  read(answer('hunter2-old'))
  read(answer('hunter2-new'))
  start(t).read(answer('hunter2-new'))
  assert.equal(
    all().map(({ items }) => items),
    [[...keys, 'lxc.environment'].sort().map((key) => ({ key, isHidden: true }))],
  )
  const stored = [t.db.all('select * from changes'), t.db.all('select * from guest_settings')]
  assert.not.match(JSON.stringify(stored), 'hunter2')
})

history('a raw line is recorded by its key', (t) => {
  const idmap = ['lxc.idmap', 'u 0 100000 65536']
  const { read, all } = start(t)
  read({ lxc: [idmap] })
  assert.equal(all(), [])
  read({ lxc: [idmap, ['lxc.mount.entry', '/dev/dri dev/dri none bind']] })
  assert.equal(all()[0]!.items.at(-1), { key: 'lxc.mount.entry', after: '***' })
})

history('disks, names, root-only options and keys that changed again are not reverted', (t) => {
  const { changes, read, all } = start(t)
  const changed = { cores: 2, mp0: '/a,mp=/a', hostname: 'b', features: 'fuse=1', hookscript: 'x' }
  read({ cores: 1, memory: 512 })
  read({ ...changed, memory: 64 })
  read({ ...changed, memory: 128 })
  read({ ...changed, memory: 64 })
  const { id } = all().at(-1)!
  assert.equal(changes.revertOf(303, id), {
    settings: [{ key: 'cores', before: '1', after: '2' }],
    left: ['features', 'hookscript', 'hostname', 'memory', 'mp0'],
  })
  assert.is(changes.revertOf(304, id), undefined)
  assert.is(start(t, 'berlin').changes.revertOf(303, id), undefined)
})

history('it is bounded in number and age, and ends with its guest', (t) => {
  const { changes, bus, read, all } = start(t)
  for (let memory = 100; memory < 160; memory++) read({ memory })
  assert.is(all().length, 50)
  t.now += days(90) - hours(1.5)
  changes.sweep()
  assert.is(all().length, 2)
  bus.emit('guest.vanished', { vmid: 303, node: 'pve', name: 'old' })
  read({ lock: 'create' })
  read({ memory: 4096 })
  assert.equal(all(), [])
})

history('pending keys are those with a new value or a deletion', () => {
  const rows = [
    { key: 'cores', value: 2 },
    { key: 'features', value: 'nesting=1', pending: 'nesting=0' },
    { key: 'balloon', value: 512, pending: 0 },
    { key: 'net1', value: NET, delete: 1 },
  ]
  assert.equal(pendingKeys(rows), ['balloon', 'features', 'net1'])
})

history.run()
