/**
 * Slow facts from the API. "recorded": answers of PVE 9.2.11, shortened. "source": written after the code of
 * Proxmox VE or of the program behind it, where no such fault could be recorded.
 */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { reasonIn } from '../../../../lib/base/failures/reasons.ts'
import { ceph } from '../../../../lib/cluster/proxmox/ceph/health.ts'
import {
  backupRuns,
  certificates,
  createHealth,
  diskHealth,
  failedServices,
  maintenance,
  replication,
  thinPools,
} from '../../../../lib/cluster/proxmox/health.ts'
import { zfsPools } from '../../../../lib/cluster/proxmox/zfs/pools.ts'
import { clientOf, members, serverFor } from './client.ts'
import { data, type Said, say } from './server.ts'

const decoding = suite('health: decoding')

decoding('disks: recorded, and from source (smartctl, PVE/Diskmanage.pm)', () => {
  const disk = (devpath: string, health: string, wearout: string | number = 'N/A') => ({
    devpath,
    health,
    wearout,
    type: 'unknown',
    model: 'unknown',
  })
  assert.equal(diskHealth([disk('/dev/vda', 'UNKNOWN')]), [
    { name: 'vda', state: 'unknown', lifeLeft: undefined },
  ])
  assert.equal(
    diskHealth([
      disk('/dev/sda', 'PASSED'),
      disk('/dev/sdb', 'FAILED!'),
      disk('/dev/sdc', 'FAILURE PREDICTION THRESHOLD EXCEEDED [asc=5d, ascq=10]'),
      disk('/dev/sdd', 'SMART Disabled'),
      disk('/dev/nvme0n1', 'OK', 4),
    ]).map((d) => [d.name, d.state, d.lifeLeft]),
    [
      ['sda', 'ok', undefined],
      ['sdb', 'failing', undefined],
      ['sdc', 'failing', undefined],
      ['sdd', 'unknown', undefined],
      ['nvme0n1', 'ok', 0.04],
    ],
  )
})

decoding('thin pools: source (PVE/API2/Disks/LVMThin.pm)', () => {
  const pool = {
    lv: 'data',
    vg: 'pve',
    lv_size: 1000,
    used: 970,
    metadata_size: 100,
    metadata_used: 20,
  }
  assert.equal(thinPools([pool]), [{ name: 'pve/data', data: 0.97, metadata: 0.2 }])
})

decoding('ZFS pools: source (PVE/API2/Disks/ZFS.pm)', () => {
  const pool = { name: 'tank', size: 10, alloc: 5, free: 5, frag: 3, dedup: 1, health: 'DEGRADED' }
  assert.equal(
    zfsPools([pool]).map(({ name, health }) => [name, health]),
    [['tank', 'DEGRADED']],
  )
})

decoding('certificates: recorded', () => {
  const rows = [
    { filename: 'pve-root-ca.pem', notafter: 2112966658 },
    { filename: 'pve-ssl.pem', notafter: 1860505858 },
  ]
  assert.equal(
    certificates(rows).map((c) => [c.file, c.expiresAt]),
    [
      ['pve-root-ca.pem', 2112966658000],
      ['pve-ssl.pem', 1860505858000],
    ],
  )
})

decoding('services: recorded; the failed one from source (PVE/API2/Services.pm)', () => {
  const service = (name: string, state: string, active: string) => ({
    name,
    service: name,
    state,
    'active-state': active,
    'unit-state': 'enabled',
  })
  const all = [
    service('corosync', 'running', 'active'),
    service('cron', 'dead', 'inactive'),
    service('postfix', 'failed', 'failed'),
  ]
  assert.equal(failedServices(all), ['postfix'])
})

decoding('replication: source (PVE/API2/Replication.pm)', () => {
  const job = { id: '303-0', guest: 303, target: 'pve', last_sync: 1, fail_count: 2, error: 'no\n' }
  const failing = { target: 'pve', isDisabled: false, reason: reasonIn(['no']) }
  assert.equal(replication([job]), [{ id: '303-0', guest: 303, failures: 2, ...failing }])
})

decoding(
  'backups: the newest run for each guest, and every job; stopped by a person is no failure',
  () => {
    const run = (id: string, status: string | undefined, endtime: number) => ({
      type: 'vzdump',
      upid: `U${endtime}`,
      id,
      status,
      endtime,
    })
    assert.equal(
      backupRuns([
        run('303', undefined, 9),
        run('303', 'received interrupt', 8),
        run('303', 'interrupted by signal', 8),
        run('303', 'job errors', 7),
        run('303', 'OK', 6),
        run('', 'WARNINGS: 1', 5),
        run('', 'job errors', 4),
      ]),
      [
        { upid: 'U7', guest: 303, endedAt: 7000, hasFailed: true },
        { upid: 'U5', guest: undefined, endedAt: 5000, hasFailed: false },
        { upid: 'U4', guest: undefined, endedAt: 4000, hasFailed: true },
      ],
    )
  },
)

decoding('maintenance: recorded without, source with (PVE/API2/HA/Status.pm)', () => {
  const quorum = { type: 'quorum', node: 'pve1', status: 'OK', id: 'quorum', quorate: 1 }
  const lrm = (node: string, state: string) => ({
    id: `lrm:${node}`,
    type: 'lrm',
    node,
    status: `${node} (${state}, Fri Nov 20 09:37:27 2026)`,
  })
  assert.equal(maintenance([quorum]), [])
  assert.equal(maintenance([lrm('pve1', 'idle'), lrm('pve2', 'maintenance mode')]), ['pve2'])
})

decoding('Ceph: source (ceph status --format json, before and after release 15)', () => {
  const warning = { health: { status: 'HEALTH_WARN', checks: { TOO_FEW_OSDS: {} } } }
  assert.equal(ceph({ ...warning, osdmap: { num_osds: 0 } }), { state: 'warning', osds: 0 })
  assert.equal(ceph({ ...warning, osdmap: { osdmap: { num_osds: 3 } } }).osds, 3)
  assert.throws(() => ceph({}), /no health/)
})

decoding.run()

const asking = suite('health: questions')

/** A node that gives these answers; anything else is null. */
const askOn = async <T>(
  answers: Record<string, Said>,
  question: (px: ReturnType<typeof clientOf>) => Promise<T>,
) => {
  const server = await serverFor('pve1', ({ path }) =>
    path === '/nodes' ? members() : (answers[path] ?? data(null)),
  )
  const px = clientOf({ pve1: server })
  try {
    return {
      found: await question(px),
      asked: server.asked.map((a) => a.path).filter((path) => path !== '/nodes'),
    }
  } finally {
    px.close()
    await server.close()
  }
}

asking(
  'a node without ZFS has no pools, and one without Ceph does not speak for others',
  async () => {
    const refused = (message: string) =>
      say(500, message, JSON.stringify({ data: null, message: `${message}\n` }))
    const answers = {
      '/nodes/pve1/disks/zfs': refused('zfsutils-linux not installed'),
      '/cluster/ceph/status': refused('binary not installed: /usr/bin/ceph-mon'),
    }
    const { found } = await askOn(answers, async ({ health }) => [
      await health.node.zfsPools('pve1'),
      await health.cluster.ceph(),
    ])
    assert.equal(found, [[], { state: 'unknown' }])
  },
)

asking('only a certificate of its own is asked for ACME', async () => {
  const list = (file: string) => data([{ filename: file, notafter: 1860505858 }])
  const own = await askOn({ '/nodes/pve1/certificates/info': list('pve-ssl.pem') }, (px) =>
    px.health.node.certificates('pve1'),
  )
  assert.equal([own.found[0]!.isAcme, own.asked.length], [false, 1])
  const acme = await askOn(
    {
      '/nodes/pve1/certificates/info': list('pveproxy-ssl.pem'),
      '/nodes/pve1/config': data({ acmedomain0: 'pve.example.org' }),
    },
    (px) => px.health.node.certificates('pve1'),
  )
  assert.is(acme.found[0]!.isAcme, true)
})

asking('the enterprise repository needs a subscription', async () => {
  const repositories = (status: number | undefined) =>
    data({ 'standard-repos': [{ handle: 'enterprise', name: 'Enterprise', status }] })
  const lacks = async (status: number | undefined, subscription: string) =>
    (
      await askOn(
        {
          '/nodes/pve1/apt/repositories': repositories(status),
          '/nodes/pve1/subscription': data({ status: subscription }),
        },
        (px) => px.health.node.lacksSubscription('pve1'),
      )
    ).found
  assert.equal(
    [await lacks(1, 'notfound'), await lacks(1, 'Active'), await lacks(0, 'notfound')],
    [true, false, false],
  )
})

asking('a clock without a time is unknown, not right', async () => {
  await askOn({}, async (px) => {
    await px.health.node.clockAhead('pve1').then(
      () => assert.unreachable(),
      (error) => assert.match(error.message, /no time/),
    )
  })
})

asking('an answer that waited 26 s does not make a clock wrong', async () => {
  const aheadWith = (skewMs, waitMs) => {
    let now = 1_800_000_000_000
    const read = async () => {
      now += waitMs
      return { time: (now + skewMs) / 1000 }
    }
    return createHealth({ read, clock: { now: () => now } }).node.clockAhead('pve1')
  }
  assert.is(await aheadWith(0, 26_000), 0)
  assert.is(await aheadWith(60_000, 26_000), 60_000)
  assert.is(await aheadWith(-60_000, 0), -60_000)
})

asking.run()
