/**
 * The same rules of ZFS storage on the simulated cluster and on a real node. ZFS_NODE is a command that
 * runs its argument on that node as root, and ZFS_STORAGE its storage. The container 990900 is made there.
 */
import { spawnSync } from 'node:child_process'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { answerOnNode } from '../../lab/ssh/node-scripts.ts'
import { onNode } from '../../lab/world/place.ts'
import { zfsOf } from '../../lab/world/zfs.ts'
import { takeForeignSnapshot } from '../../lab/world/zfs-volumes.ts'
import { seconds } from '../../lib/base/clock.ts'
import { deleteZfsSnapshots } from '../../lib/job-steps/destroy.ts'
import { readZfs } from '../../lib/job-steps/zfs.ts'
import { newerThan } from '../../lib/job-steps/zfs-losses.ts'
import { storageConfigs } from '../../lib/proxmox/storage.ts'
import { quote } from '../../lib/ssh/command.ts'
import { jobSuite } from '../support/job-scene.ts'

const refusalOf = (work) =>
  work.then(
    () => 'it was not refused',
    ({ message }) => message,
  )

/** `on`: a stopped container with two volumes, and the means to act on it. */
const checkRules = async (on) => {
  const { node, path, call, ssh } = on
  const config = () => call('GET', `${path}/config`)
  const access = {
    ssh,
    proxmox: { storages: async () => storageConfigs(await call('GET', '/storage')) },
  }
  const read = async () => readZfs(access, node, await config())
  const names = async () =>
    (await read()).volumes.map((one) => one.snapshots.map(({ name }) => name))
  const rollBack = (name) => call('POST', `${path}/snapshot/${name}/rollback`)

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

  const before = (await read()).volumes.map(({ dataset }) => dataset)
  await on.setProperty('recordsize')
  assert.ok((await read()).volumes.some(({ properties }) => properties.includes('recordsize')))
  await on.restore()
  const after = (await read()).volumes
  assert.equal(
    after.map(({ dataset, snapshots, properties }) => [
      before.includes(dataset),
      snapshots,
      properties,
    ]),
    Array(2).fill([false, [], []]),
  )
}

const { test, open } = jobSuite('rules of ZFS storage in the simulated cluster')

test('they hold', async () => {
  const s = await open('zfs', 'mount')
  const { world, scene } = s
  const guest = world.guest(302)
  const call = async (verb, path, values) => {
    const answer = await s.asRoot(verb, path, values)
    await scene.pass(seconds(1))
    return answer
  }
  const exec = async (_, words) => {
    const {
      out = '',
      err = '',
      code = 0,
    } = await answerOnNode(words, onNode(world.node('pve')), world)
    return { stdout: out, stderr: err, code }
  }
  await call('POST', '/nodes/pve/lxc/302/status/stop')
  await checkRules({
    node: 'pve',
    path: '/nodes/pve/lxc/302',
    call,
    ssh: { exec },
    take: (name) => takeForeignSnapshot(world, guest, name, world.now() - 1),
    hold: (name, isOn) => zfsOf(guest).held[isOn ? 'add' : 'delete'](name),
    unlock: () => delete guest.lock,
    setProperty: (name) => Object.assign(zfsOf(guest).properties, { [guest.disk.volid]: [name] }),
    restore: () =>
      call('POST', '/nodes/pve/lxc', {
        vmid: '302',
        ostemplate: s.backups()[0].volid,
        storage: 'local-lvm',
        restore: '1',
        force: '1',
      }),
  })
})

test.run()

const { ZFS_NODE, ZFS_STORAGE = 'local-zfs' } = process.env
const real = suite('rules of ZFS storage on a real node')
const VMID = 990_900
const VERBS = { GET: 'get', POST: 'create', DELETE: 'delete' }

const run = (script) => {
  const { stdout, stderr, status } = spawnSync('sh', ['-c', `${ZFS_NODE} "$1"`, 'sh', script], {
    encoding: 'utf8',
  })
  return { stdout, stderr, code: status }
}
const sh = (script) => {
  const { stdout, stderr, code } = run(`set -e\n${script}`)
  if (code !== 0) throw new Error(`${stdout}${stderr}`)
  return stdout.trim()
}

real('they hold', async () => {
  const node = sh('hostname')
  const folder = sh('mktemp -d')
  sh(`cd ${folder}; chmod 755 .; mkdir -p root/etc root/bin root/sbin; tar -C root -czf empty.tar.gz .
    pct create ${VMID} ${folder}/empty.tar.gz --ostype unmanaged --arch amd64 --rootfs ${ZFS_STORAGE}:1 --mp0 ${ZFS_STORAGE}:1,mp=/data,backup=1`)
  const forEach = (command) =>
    sh(`for set in $(zfs list -H -o name | grep /subvol-${VMID}-); do ${command}; done`)
  try {
    await checkRules({
      node,
      path: `/nodes/${node}/lxc/${VMID}`,
      async call(verb, path, values = {}) {
        const options = Object.entries(values).map(([key, value]) => `--${key} ${value}`)
        const said = sh(
          `pvesh ${VERBS[verb]} ${path} ${options.join(' ')} --output-format json 2>&1`,
        )
        if (verb === 'GET') return JSON.parse(said)
        // pvesh ends well also if its task has failed.
        const upid = /UPID:[^"\s]+/.exec(said)[0]
        const { exitstatus } = JSON.parse(
          sh(`pvesh get /nodes/${node}/tasks/${upid}/status --output-format json`),
        )
        if (exitstatus !== 'OK') throw new Error(exitstatus)
      },
      ssh: { exec: async (_, words) => run(words.map(quote).join(' ')) },
      take: (name) => forEach(`zfs snapshot "$set@${name}"`),
      hold: (name, isOn) => forEach(`zfs ${isOn ? 'hold' : 'release'} test "$set@${name}"`),
      unlock: () => sh(`pct unlock ${VMID}`),
      setProperty: (name) => forEach(`zfs set ${name}=16K $set`),
      restore: () =>
        sh(`vzdump ${VMID} --dumpdir ${folder} --mode stop
          pct restore ${VMID} ${folder}/vzdump-*.tar --force --storage ${ZFS_STORAGE}`),
    })
  } finally {
    run(`pct unlock ${VMID}; pct destroy ${VMID}; rm -r ${folder}`)
  }
})

// It takes minutes and needs a node, so it is no part of an ordinary run.
if (ZFS_NODE) real.run()
