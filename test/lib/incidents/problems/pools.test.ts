/** ZFS pools: what their states are called, what proves their health, and how they are read. */
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { hours, minutes } from '../../../../lib/base/clock.ts'
import { AppError } from '../../../../lib/base/errors.ts'
import { poolSpace, poolStates, poolStatus } from '../../../../lib/cluster/probes/commands/zfs.ts'
import { factProbes } from '../../../../lib/cluster/probes/fact-probes.ts'
import { createProbeResults } from '../../../../lib/cluster/probes/results.ts'
import { createPoolReader } from '../../../../lib/cluster/probes/zfs-pools.ts'
import { zfsPools, zfsStatus } from '../../../../lib/cluster/proxmox/zfs/pools.ts'
import { fakeClock } from '../../../support/clock.ts'
import { suiteNeeding } from '../../../support/requirements.ts'
import { newFolder } from '../../../support/start-jarvis.ts'
import { watchNode } from '../../../support/watched-node.ts'

const disk = (name: string, state = 'ONLINE') => ({ name, state, read: 0, write: 0, checksum: 0 })
const sound = { disks: [disk('a'), disk('b'), disk('c')], dataErrors: 0, isScrubbed: true }
const pool = (health: string, status = {}, name = 'my data') => ({
  zfsPools: [{ name, health, status: { ...sound, ...status } }],
})
const lacking = (...names: string[]) => ({
  disks: sound.disks.map(({ name }) => disk(name, names.includes(name) ? 'FAULTED' : 'ONLINE')),
})
const POOLS = /^pool\./

test('a pool that gets worse sends an alert for each step, and no recovery', async () => {
  const node = await watchNode()
  const read = (facts) => node.read(facts, POOLS)
  assert.equal(read(pool('DEGRADED', lacking('a'))), [
    'opened: Home has a degraded disk pool (my data): a is not online.',
  ])
  node.restart()
  assert.equal(read({ zfsPools: [{ name: 'my data', health: 'DEGRADED' }] }), [])
  assert.equal(read(pool('DEGRADED', lacking('a'))), [])
  assert.equal(read(pool('DEGRADED', lacking('a', 'b'))), [
    'worse: Home has a degraded disk pool (my data): a and b are not online.',
  ])
  node.restart()
  assert.equal(read(pool('SUSPENDED')), ['opened: Home has a suspended ZFS pool (my data).'])
  node.restart()
  assert.equal(read({ zfsPools: [] }), ['opened: Home is missing ZFS pool my data.'])
  assert.equal(read({}), [])
  assert.equal(read(pool('ONLINE')), ['ended: Home is missing ZFS pool my data.'])
})

test('a pool that vanishes while Jarvis is stopped is missed, until its owner says why', async () => {
  const node = await watchNode()
  node.read(pool('ONLINE', { dataErrors: 1 }))
  node.restart()
  assert.equal(node.read({ zfsPools: [{ name: 'my', health: 'UNKNOWN' }] }, POOLS), [])
  assert.equal(node.read({ zfsPools: [] }, POOLS), ['opened: Home is missing ZFS pool my data.'])
  const open = () => node.incidents.active().filter(({ kind }) => POOLS.test(kind))
  assert.ok(
    node.incidents.acceptRemoval(open().find(({ kind }) => kind === 'pool.missing').id, 'al'),
  )
  node.restart()
  assert.equal([node.read({ zfsPools: [] }, POOLS), open()], [[], []])
})

test('only a clean scrub ends damaged data, and only the end of a resilver a degraded pool', async () => {
  const node = await watchNode()
  const read = (facts) => node.read(facts, POOLS)
  assert.is(read(pool('DEGRADED', { ...lacking('a'), dataErrors: 1 })).length, 2)
  assert.equal(read(pool('ONLINE', { dataErrors: undefined, resilvered: 0.5 })), [])
  assert.equal(read(pool('ONLINE', { isScrubbed: false })), [
    'ended: Home is resilvering ZFS pool my data (50 % done).',
  ])
  assert.equal(read(pool('ONLINE')), ['ended: Home has damaged data in ZFS pool my data.'])
})

test('damage is reported again each time that it has doubled', async () => {
  const node = await watchNode()
  const alertsAt = (dataErrors: number) => {
    node.restart()
    return node.read(pool('ONLINE', { dataErrors }), POOLS).length
  }
  assert.equal([1, 1, 2, 3, 4, 50, 60, 99, 10, 100].map(alertsAt), [1, 0, 1, 0, 1, 1, 0, 0, 0, 1])
})

test('a pool is not taken for one whose name ends with its own', async () => {
  const node = await watchNode()
  const [other] = pool('ONLINE', { resilvered: 0.5 }, 'data').zfsPools
  const { zfsPools } = pool('DEGRADED', lacking('a'))
  assert.is(node.read({ zfsPools: [...zfsPools, other] }, POOLS).length, 1)
})

/** A node with a sound pool, one whose name has a space, and the calls that it gets. */
const playNode = () => {
  const node = { calls: [], state: 'ONLINE', alloc: 5 }
  const row = () => ({ name: 'tank', health: 'ONLINE', size: 99, alloc: node.alloc })
  const health = {
    node: {
      async zfsPools() {
        node.calls.push('API list')
        return zfsPools([row(), { name: 'my', size: 0, alloc: 99, free: 7, health: '1.00' }])
      },
    },
    zfsStatus: async () => node.calls.push('API status') && sound,
  }
  const exec = async (_, script: string) => {
    const [, program, name] = /' (zfs|zpool) .* '(.+)'\n/.exec(script) ?? []
    if (program) node.calls.push(`${program} ${name}`)
    const answers = { zfs: '90\t0\n', zpool: 'errors: No known data errors\n' }
    return {
      code: 0,
      stdout: `${answers[program] ?? `${node.state} tank\nONLINE my data\n`}== end\n`,
    }
  }
  return Object.assign(node, {
    read: createPoolReader({ health, ssh: { exec }, clock: fakeClock(), limit: 1 }),
  })
}

test('datasets are listed only after a write, and nothing touches a suspended pool', async () => {
  const node = playNode()
  const pools = await node.read('pve')
  assert.equal(
    pools.map(({ name, space }) => `${name} ${space.total}`),
    ['tank 90', 'my data 90'],
  )
  const next = async () => {
    node.calls.length = 0
    await node.read('pve')
    return node.calls
  }
  assert.equal(await next(), ['API list'])
  node.alloc += 1
  assert.equal(await next(), ['API list', 'zfs tank'])
  node.state = 'SUSPENDED'
  assert.equal(await next(), ['zpool my data', 'zfs my data'])
})

for (const hanging of ['list', 'status'])
  test(`without SSH, a ${hanging} that hangs takes two workers in a day, and a reboot ends the wait`, async () => {
    const clock = fakeClock()
    const node = { hangs: true, taken: 0, bootedAt: clock.now() - hours(1) }
    const answer = (call: string, value: unknown) => async () => {
      if (call !== hanging || !node.hangs) return value
      node.taken += 1
      throw new AppError('timeout', 'No answer.')
    }
    const listed = ['one', 'two', 'three'].map((name) => ({ name, health: 'ONLINE' }))
    const none = async () => []
    const health = {
      node: { zfsPools: answer('list', listed), thinPools: none, replication: none },
      zfsStatus: answer('status', sound),
    }
    const { store, results } = createProbeResults(clock)
    const probes = factProbes({
      health,
      clock,
      store,
      online: () => ['pve'],
      hasLvmStorage: () => false,
      uptimeOf: () => (clock.now() - node.bootedAt) / 1000,
    }).filter(({ name }) => name.endsWith('Pools'))
    const readFor = async (ms: number) => {
      for (let passed = 0; passed < ms; passed += minutes(5)) {
        clock.jump(minutes(5))
        await Promise.allSettled(probes.map((probe) => probe.read('pve')))
      }
      return [node.taken, results.node('zfsPools', 'pve').isKnown]
    }
    assert.equal(await readFor(minutes(25)), [1, false])
    assert.equal(await readFor(hours(23)), [2, false])
    Object.assign(node, { hangs: false, bootedAt: clock.now() })
    assert.equal(await readFor(minutes(5)), [2, true])
    node.hangs = true
    assert.equal(await readFor(hours(1)), [4, false])
  })

test('a shell reads names with spaces, and starts no second zfs beside one that hangs', async () => {
  const folder = newFolder()
  mkdirSync(join(folder, 'my data'))
  writeFileSync(join(folder, 'my data/state'), 'ONLINE\n')
  writeFileSync(join(folder, 'zfs'), '#!/bin/sh\necho started; read -r line\n', { mode: 0o755 })
  const env = { PATH: `${folder}:/usr/bin:/bin` }
  const args = ({ script }) => ['-c', script.replaceAll('/proc/spl/kstat/zfs', folder)]
  assert.equal(poolStates.parse(String(execFileSync('sh', args(poolStates), { env }))), [
    { name: 'my data', health: 'ONLINE' },
  ])
  const first = spawn('sh', args(poolSpace('my data')), { env })
  await once(first.stdout, 'data')
  assert.throws(
    () => execFileSync('sh', args(poolSpace('my data')), { env }),
    ({ stdout }) => stdout.length === 0,
  )
  first.stdin.end('\n')
  await once(first, 'exit')
  rmSync(folder, { recursive: true })
})

test.run()

const folder = process.env.PVE_ZFS_RECORDINGS
const real = suiteNeeding('real pools', folder ? undefined : 'PVE_ZFS_RECORDINGS is not set')

const recorded = (file: string) => {
  const text = readFileSync(join(folder, `pool-${file}.txt`), 'utf8')
  const [list, details] = text.match(/^\{"data".*/gm).map((line) => JSON.parse(line).data)
  const one = zfsPools(list).find(({ name }) => name === details.name)
  const printed = `${text.slice(0, text.indexOf('$ GET'))}== end\n`
  return { pool: { ...one, status: zfsStatus(details) }, printed }
}

real('each recorded state has its words', async () => {
  const degraded = (name, disk) =>
    `has a degraded disk pool (${name}): ata-LAB_SSD_disk${disk}-part3 is not online`
  for (const [file, expected] of Object.entries({
    calm: [],
    'calm-with-spare': [],
    'disk-offline': [degraded('tank', 'D')],
    'spare-in-use': [degraded('hot', 'I')],
    resilver: ['is resilvering ZFS pool tank (0 % done)'],
    full: [degraded('tank', 'D'), 'has a ZFS pool that is 100 % full (tank)'],
    'degraded-with-data-errors': [degraded('vault', 'H'), 'has damaged data in ZFS pool vault'],
  })) {
    const node = await watchNode()
    node.read({ zfsPools: [recorded(file).pool], storageConfigs: [] })
    const found = node.incidents
      .active()
      .filter(({ kind, severity }) => POOLS.test(kind) && severity === 'crit')
    assert.equal(found.map(({ says }) => says).sort(), expected.sort(), file)
  }
})

real('the text of zpool status tells the same as the API', () => {
  for (const file of ['calm-with-spare', 'checksum-errors', 'resilver', 'spare-in-use']) {
    const { pool, printed } = recorded(file)
    assert.equal(poolStatus(pool.name).parse(printed), pool.status, file)
  }
  assert.is(poolStatus('vault').parse(recorded('suspended').printed).dataErrors, undefined)
})

real.run()
