/**
 * The same rules of storage on the simulated cluster and on a real node with ZFS. ZFS_NODE is a command that
 * runs its argument on that node as root, and ZFS_STORAGE its storage. One rule fills that pool for a minute.
 */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { storageConfigs } from '../../lib/cluster/proxmox/storage.ts'
import { deleteZfsSnapshots } from '../../lib/jobs/steps/destroy.ts'
import { readZfs } from '../../lib/jobs/steps/zfs.ts'
import { newerThan } from '../../lib/jobs/steps/zfs-losses.ts'
import { jobSuite } from '../support/job-scene.ts'
import { realSide, simulatedSide } from './zfs-sides.ts'

const MiB = 2 ** 20

const refusalOf = (work) =>
  work.then(
    () => 'it was not refused',
    ({ message }) => message,
  )

const stepsOn = ({ node, vmid, storage, folder, call, ssh }) => {
  const path = `/nodes/${node}/lxc/${vmid}`
  const config = () => call('GET', `${path}/config`)
  const storages = async () => storageConfigs(await call('GET', '/storage'))
  const read = async () => readZfs({ ssh, proxmox: { storages } }, node, await config())
  const content = `/nodes/${node}/storage/${folder}/content`
  const backups = async () =>
    (await call('GET', content, { content: 'backup', vmid: `${vmid}` })).sort(
      (a, b) => a.ctime - b.ctime,
    )
  return {
    path,
    content,
    config,
    read,
    backups,
    names: async () => (await read()).volumes.map((one) => one.snapshots.map(({ name }) => name)),
    snapshot: (snapname) => call('POST', `${path}/snapshot`, { snapname }),
    rollBack: (name) => call('POST', `${path}/snapshot/${name}/rollback`),
    configure: (values) => call('PUT', `${path}/config`, values),
    backUp: (values = {}) =>
      call('POST', `/nodes/${node}/vzdump`, { vmid: `${vmid}`, storage: folder, ...values }),
    async restore() {
      const ostemplate = (await backups()).at(-1).volid
      const over = { vmid: `${vmid}`, ostemplate, storage, restore: '1', force: '1' }
      await call('POST', `/nodes/${node}/lxc`, over)
    },
    free: async (name = storage) =>
      (await call('GET', `/nodes/${node}/storage/${name}/status`)).avail,
  }
}

const rules = new Map()

rules.set(
  'newer and held snapshots are in the way, also those of other tools',
  async (on, steps) => {
    const { node, call, ssh } = on
    const { path, config, read, names, rollBack } = steps
    await on.take('older one')
    await call('POST', `${path}/snapshot`, { snapname: 'first' })
    assert.is((await config()).parent, 'first', 'the parent is set without a rollback')
    await on.take('newer one')
    assert.equal(await names(), Array(2).fill(['older one', 'first', 'newer one']))
    assert.equal(
      (await read()).volumes.flatMap(({ properties }) => properties),
      [],
    )
    const listed = await call('GET', `${path}/snapshot`)
    assert.equal(listed.map(({ name }) => name).sort(), ['current', 'first'])
    assert.match(
      await refusalOf(rollBack('first')),
      "can't rollback, 'first' is not most recent snapshot on",
    )
    assert.is((await config()).lock, undefined)

    const deleteNewer = async () =>
      deleteZfsSnapshots(ssh, node, newerThan(await read(), 'first'), () => {})
    await on.hold('newer one', true)
    assert.ok(newerThan(await read(), 'first').every(({ isHeld }) => isHeld))
    assert.match(await refusalOf(deleteNewer()), 'held')
    await on.hold('newer one', false)
    await deleteNewer()
    await rollBack('first')
    assert.equal(await names(), Array(2).fill(['older one', 'first']))

    await call('POST', `${path}/snapshot`, { snapname: 'second' })
    assert.match(await refusalOf(rollBack('first')), 'is not most recent snapshot')
    await on.hold('second', true)
    assert.match(await refusalOf(call('DELETE', `${path}/snapshot/second`)), /zfs error: .*held/)
    assert.is((await config()).lock, 'snapshot-delete')
    const second = (await call('GET', `${path}/snapshot`)).find(({ name }) => name === 'second')
    assert.is(second.snapstate, 'delete')
    await on.hold('second', false)
    await on.unlock()
    await call('DELETE', `${path}/snapshot/second`)
  },
)

rules.set(
  'only a job makes Proxmox delete and guard the snapshots of a replication',
  async (on, steps) => {
    await steps.snapshot('first')
    await on.take(`__replicate_${on.vmid}-0_1700000000__`)
    assert.match(await refusalOf(steps.rollBack('first')), 'is not most recent snapshot')
    await on.replicate()
    await steps.rollBack('first')
    assert.equal(await steps.names(), Array(2).fill(['first']))
    const deletion = on.call('DELETE', `${steps.path}/snapshot/first`)
    assert.match(await refusalOf(deletion), `needed by replication job '${on.vmid}-0'`)
    assert.is((await steps.config()).lock, undefined)
  },
)

rules.set('a rollback returns all volumes, and a clone copies them', async (on, steps) => {
  await on.write(1)
  await on.write(2, 'mp0')
  await steps.snapshot('before')
  await steps.configure({ mp1: `${on.storage}:1,mp=/new`, memory: '96' })
  await on.write(3)
  await on.write(4, 'mp0')
  await on.write(5, 'mp1')
  await steps.rollBack('before')
  assert.equal(await on.ids(), [1, 2, 5])
  const { unused0, mp1, memory } = await steps.config()
  assert.equal([Boolean(unused0), mp1, Number(memory) === 96], [true, undefined, false])

  await on.call('POST', `${steps.path}/clone`, { newid: `${on.spare}`, full: '1' })
  assert.equal(await on.ids(on.spare), [1, 2])
  assert.is((await on.call('GET', `/nodes/${on.node}/lxc/${on.spare}/snapshot`)).length, 1)

  await steps.configure({ mp2: '/srv,mp=/srv' })
  assert.match(await refusalOf(steps.snapshot('bound')), 'snapshot feature is not available')
})

rules.set('a restore leaves new volumes with what its archive holds', async (on, steps) => {
  await steps.configure({ mp1: `${on.storage}:1,mp=/media` })
  await on.write(1)
  await on.write(2, 'mp0')
  await on.write(3, 'mp1')
  await steps.configure({ protection: '1' })
  await steps.backUp()
  await steps.configure({ protection: '0' })
  await on.write(4)
  await steps.snapshot('later')
  await on.take('foreign')
  await on.setProperty('recordsize')
  const before = (await steps.read()).volumes
  assert.ok(before.some(({ properties }) => properties.includes('recordsize')))

  await steps.restore()
  assert.equal(await on.ids(), [1, 2])
  assert.equal(
    (await steps.read()).volumes.map(({ dataset, snapshots, properties }) => [
      before.some((old) => old.dataset === dataset),
      snapshots,
      properties,
    ]),
    Array(3).fill([false, [], []]),
  )
  assert.match(await refusalOf(steps.configure({ mp2: '/srv,mp=/srv' })), 'protection mode enabled')
})

rules.set('retention counts and deletes no protected backup', async (on, steps) => {
  await on.keepLast(1)
  await steps.backUp()
  assert.match(await refusalOf(steps.backUp({ remove: '0' })), 'job errors')
  await steps.backUp({ remove: '0', protected: '1' })
  const [first, kept] = await steps.backups()
  await steps.backUp()
  const left = (await steps.backups()).map(({ volid }) => volid)
  assert.equal([left.length, left[0], left.includes(first.volid)], [2, kept.volid, false])
  assert.match(
    await refusalOf(on.call('DELETE', `${steps.content}/${encodeURIComponent(kept.volid)}`)),
    'protected',
  )
})

rules.set('snapshots take space, and all on a pool share its room', async (on, steps) => {
  await on.rewrite()
  await steps.snapshot('old')
  await on.rewrite()
  await on.settle()
  const [before, beside] = [await steps.free(), await steps.free(on.folder)]
  assert.ok(Math.abs(before - beside) < 4 * MiB, `${before} and ${beside} are free`)
  await on.call('DELETE', `${steps.path}/snapshot/old`)
  await on.settle()
  assert.ok((await steps.free()) > before + 4 * MiB, 'the snapshot took no space')

  await on.call('POST', `${steps.path}/status/start`)
  const size = async () => (await on.call('GET', `${steps.path}/status/current`)).maxdisk
  const whole = await size()
  await on.fill()
  await on.settle()
  assert.ok((await steps.free(on.folder)) < whole / 2, 'the folder has kept its room')
  assert.ok((await size()) < whole / 2, 'the container has kept its size')
  assert.match(await refusalOf(steps.snapshot('full')), 'out of space')
})

const { test, open } = jobSuite('rules of ZFS storage in the simulated cluster')

for (const [name, rule] of rules)
  test(name, async () => {
    const on = await simulatedSide(await open('zfs', 'mount'))
    await rule(on, stepsOn(on))
  })

test.run()

const { ZFS_NODE, ZFS_STORAGE = 'local-zfs' } = process.env
const real = suite('rules of ZFS storage on a real node')

for (const [name, rule] of rules)
  real(name, async () => {
    const on = realSide(ZFS_NODE, ZFS_STORAGE)
    try {
      on.open()
      await rule(on, stepsOn(on))
    } finally {
      on.close()
    }
  })

// It takes minutes and needs a node in a cluster, so it is no part of an ordinary run.
if (ZFS_NODE) real.run()
