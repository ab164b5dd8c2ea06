/** Problems from slow facts: what is unknown is neither a problem nor health. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { days } from '../../../lib/base/clock.ts'
import { sentenceOf } from '../../../lib/base/sentences/problem.ts'
import type { NodeFacts } from '../../../lib/cluster/probes/topics.ts'
import type { ClusterSnapshot } from '../../../lib/cluster/state/types.ts'
import { lookForProblems } from '../../../lib/incidents/problems/problems.ts'
import { kindInfo } from '../../../lib/incidents/problems/registry.ts'
import type { Scene } from '../../../lib/incidents/problems/types.ts'
import { recheck } from '../../../lib/incidents/site-watch.ts'
import { NOON } from '../../support/clock.ts'
import { type Facts, probed, problemsIn, sceneOf } from '../../support/incidents.ts'
import { calmEvening, oneNodeOff } from '../../support/snapshots.ts'

const facts = suite('problems from slow facts')

const told = (given: Facts, kind: string, snapshot = calmEvening()) =>
  problemsIn(snapshot, { probes: probed(given) })
    .filter((p) => p.kind === kind)
    .map((p) => `${p.severity} ${sentenceOf(p)}`)

/** Only `node` has these facts. */
const only = (node: string, given: Partial<NodeFacts>): Pick<Scene, 'probes'> => {
  const { node: find, cluster } = probed(given)
  return {
    probes: {
      cluster,
      node: (topic, name) => (name === node ? find(topic, name) : { isKnown: false }),
    },
  }
}

facts('what is not known makes no finding, and ends none', () => {
  const { problems, isOver } = lookForProblems(sceneOf(calmEvening()))
  assert.equal(
    problems.filter((p) => /^(disk|pool|raid|service|ssh|updates|clock|firewall)/.test(p.kind)),
    [],
  )
  const open = [
    { kind: 'disk.failing', object: 'node/pve' },
    { kind: 'service.failed', object: 'node/pve' },
    { kind: 'ssh.passwords', object: 'cluster' },
    { kind: 'firewall.off', object: 'cluster' },
    { kind: 'backup.failed', object: 'guest/303' },
  ] as const
  assert.equal(open.map(isOver), [false, false, false, false, false])
})

facts('a fact of a node that is lost proves nothing', () => {
  const healthy = {
    disks: [{ name: 'sda', state: 'ok' }],
    failedUnits: [],
    acceptsPasswords: false,
  }
  const over = (snapshot: ClusterSnapshot) =>
    lookForProblems(sceneOf(snapshot, { probes: probed(healthy) })).isOver({
      kind: 'disk.failing',
      object: 'node/agent1',
      detail: 'sda',
    })
  assert.equal([over(calmEvening()), over(oneNodeOff())], [true, false])
})

facts('a harmless setting is one line for all nodes, and ends only when all are known', () => {
  assert.equal(told({ acceptsPasswords: true }, 'ssh.passwords'), [
    'info SSH on Home, pve, agent1 and agent accepts passwords, which can be guessed.',
  ])
  const look = lookForProblems(sceneOf(calmEvening(), only('pve', { acceptsPasswords: false })))
  assert.is(look.isOver({ kind: 'ssh.passwords', object: 'cluster' }), false)
})

facts('disks and pools', () => {
  const disks = [
    { name: 'sda', state: 'ok', lifeLeft: 0.08 } as const,
    { name: 'sdb', state: 'failing' } as const,
  ]
  const on = (given: Partial<NodeFacts>) =>
    problemsIn(calmEvening(), only('pve', given))
      .filter((p) => p.object === 'node/pve')
      .map((p) => `${p.severity} ${sentenceOf(p)}`)
  assert.equal(on({ disks }), [
    'crit pve has a disk that is about to fail (sdb).',
    'warn pve has an SSD that is nearly worn out (sda).',
  ])
  assert.equal(
    on({
      zfsPools: [
        { name: 'rpool', health: 'ONLINE' },
        { name: 'tank', health: 'DEGRADED' },
      ],
      degradedArrays: [{ name: 'md0', missing: [2], isDown: false }],
      thinPools: [{ name: 'pve/data', data: 0.5, metadata: 0.97 }],
    }),
    [
      'crit pve has a degraded disk pool (tank).',
      'crit pve has a degraded disk pool (md0).',
      'crit pve has a thin pool that is 97 % full (pve/data).',
    ],
  )
})

facts('certificates: those that Proxmox renews by itself are late only after that day', () => {
  const left = (file: string, n: number) =>
    told(
      { certificates: [{ file, expiresAt: NOON + days(n) + 1, isAcme: false }] },
      'certificate.expiring',
    )[0]
  assert.is(left('pve-ssl.pem', 13), undefined)
  assert.is(left('pve-ssl.pem', 11), 'warn Home has a certificate that expires in 11 days.')
  assert.is(left('pveproxy-ssl.pem', 13), 'warn Home has a certificate that expires in 13 days.')
  assert.is(left('pveproxy-ssl.pem', 0), 'crit Home has a certificate that expires today.')
  assert.is(left('pveproxy-ssl.pem', -2), 'crit Home has a certificate that has expired.')
})

facts('clocks: if all nodes agree on another time, the clock of Jarvis is wrong', () => {
  assert.equal(told({ clockAhead: 2000 }, 'clock.wrong'), [])
  assert.equal(told({ clockAhead: 600_000 }, 'clock.wrong'), [
    'crit The machine of Jarvis has a clock that is 10 min behind.',
  ])
  const one = problemsIn(calmEvening(), only('pve', { clockAhead: -30_000 }))
  assert.ok(one.map(sentenceOf).includes('pve has a clock that is 30 s behind.'))
})

facts('before the clock of one node counts as wrong, all nodes are asked again', () => {
  const asked = []
  const problem = { id: 'clock.wrong node/pve', kind: 'clock.wrong', object: 'node/pve' }
  const tracked = new Map([[problem.id, { problem, phase: 'pending', phaseSince: 0 }]])
  recheck(
    {
      tracked,
      rechecked: new Set(),
      snapshot: calmEvening,
      probeAgain: (node) => asked.push(node),
    },
    10_000,
  )
  assert.equal(asked, ['Home', 'pve', 'agent1', 'agent'])
})

facts('services: without SSH the API tells of some', () => {
  assert.equal(told({ failedServices: ['postfix'] }, 'service.failed').length, 4)
  assert.equal(told({ failedServices: ['postfix'], failedUnits: [] }, 'service.failed'), [])
})

facts('updates: security is named if it is known, else all', () => {
  assert.equal(told({ updates: 3 }, 'updates.waiting'), [
    'info Updates are available on Home (3), pve (3), agent1 (3), agent (3), perhaps some for security.',
  ])
  assert.equal(told({ updates: 3, securityUpdates: 0 }, 'updates.waiting'), [])
  assert.equal(told({ lacksSubscription: true }, 'updates.none').length, 1)
})

facts('backups and replication are told of their guest', () => {
  const backups = [
    { guest: 303, endedAt: NOON, hasFailed: true },
    { guest: 302, endedAt: NOON, hasFailed: false },
    { endedAt: NOON, hasFailed: true },
  ]
  const found = problemsIn(calmEvening(), only('pve', { backups }))
  assert.equal(
    found.filter((p) => p.kind === 'backup.failed').map((p) => [p.object, sentenceOf(p)]),
    [
      ['guest/303', 'Backup of 303 homeassistant failed.'],
      ['node/pve', 'The backup job on pve failed.'],
    ],
  )
  const replication = [{ id: '300-0', guest: 300, failures: 2 }]
  const copies = problemsIn(calmEvening(), only('pve', { replication }))
  assert.ok(copies.map(sentenceOf).includes('Replication of 300 twingate is failing.'))
})

facts('a guest that stops again and again should stay off', () => {
  const loop = (times: number) =>
    problemsIn(calmEvening(), { crashes: new Map([[303, times]]) })
      .filter((p) => p.kind === 'guest.crash-loop')
      .map(sentenceOf)
  assert.equal(loop(2), [])
  assert.equal(loop(3), ['303 homeassistant is in a crash loop: stopped 3 times in the last hour.'])
})

facts('the cache of ZFS is no shortage of memory, and is named where memory is short', () => {
  const found = (zfsCache: number) => {
    const snapshot = calmEvening()
    Object.assign(snapshot.nodes[0]!, { memory: { used: 97, total: 100 }, zfsCache })
    return problemsIn(snapshot).filter((p) => p.kind === 'node.memory')
  }
  assert.equal(found(75), [])
  assert.match(found(4)[0]!.nextStep!, 'zfs_arc_max')
})

facts('a reading that has vanished resolves nothing', () => {
  const snapshot = calmEvening()
  Object.assign(snapshot.nodes[0]!, { memory: undefined, cpu: undefined, root: undefined })
  Object.assign(snapshot.guests.find((g) => g.vmid === 303)!, {
    condition: 'stopped',
    disk: undefined,
  })
  Object.assign(snapshot.storages[0]!, { condition: 'inactive', why: 'not active', use: undefined })
  const { isOver } = lookForProblems(sceneOf(snapshot))
  assert.not.ok(isOver({ kind: 'storage.full', object: `storage/${snapshot.storages[0]!.id}` }))
  const object = `node/${snapshot.nodes[0]!.name}`
  for (const kind of ['node.memory', 'node.cpu', 'node.disk'] as const)
    assert.not.ok(isOver({ kind, object }), kind)
  assert.not.ok(isOver({ kind: 'guest.disk', object: 'guest/303' }))
})

facts(
  'a cluster that does not answer resolves nothing, and one slow first poll is no outage',
  () => {
    const snapshot = calmEvening()
    const failure = { kind: 'unreachable', text: 'No answer', since: NOON - 5000 } as const
    snapshot.parts.resources = { limit: 15_000, failure }
    for (const node of snapshot.nodes) node.reach = 'unknown'
    const look = (now: number) =>
      lookForProblems(sceneOf(snapshot, { now, probes: probed({ acceptsPasswords: true }) }))
    assert.not.ok(look(NOON).isOver({ kind: 'ssh.passwords', object: 'cluster' }))
    const isOutage = (now: number) =>
      look(now).problems.some((p) => p.kind === 'cluster.unreachable')
    assert.equal([isOutage(NOON), isOutage(NOON + 15_000)], [false, true])
  },
)

facts('swap and waiting for disks', () => {
  const snapshot = calmEvening()
  Object.assign(snapshot.nodes[0]!, { swap: { used: 9, total: 10 }, ioWait: 0.5 })
  assert.equal(
    problemsIn(snapshot)
      .filter((p) => p.object === 'node/Home')
      .map(sentenceOf),
    ['Home has high swap usage.', 'Home has high IO delay.'],
  )
})

facts('maintenance of HA is a hint, not a problem', () => {
  assert.equal(told({ maintenance: ['pve'] }, 'node.maintenance'), [
    'info pve is in maintenance mode, so HA keeps guests away from it.',
  ])
})

facts('nodes that do not let Jarvis in: one line for SSH, one for each silent API', () => {
  const failure = { kind: 'unreachable', text: 'No route.', since: NOON } as const
  const closed: Pick<Scene, 'probes'> = {
    probes: {
      cluster: () => ({ isKnown: false }),
      node: () => ({ isKnown: false, failure }),
    },
  }
  const found = problemsIn(calmEvening(), closed)
  assert.equal(found.filter((p) => p.kind === 'node.ssh').map(sentenceOf), [
    'Jarvis cannot log in over SSH to Home, pve, agent1 and agent.',
  ])
  assert.is(found.filter((p) => p.kind === 'node.api').length, 4)
  const rebooting = calmEvening()
  rebooting.nodes[0]!.isGoingDown = true
  assert.is(problemsIn(rebooting, closed).filter((p) => p.kind === 'node.api').length, 3)
})

facts('a repair is chosen by the cause of its problem, whatever the problem says', () => {
  const snapshot = calmEvening()
  const toolsFor = (given: Facts, kind: 'certificate.expiring' | 'share.silent') =>
    problemsIn(snapshot, { probes: only('pve', given).probes })
      .filter((p) => p.kind === kind)
      .map(
        (p) =>
          kindInfo(kind).repair!.steps({ ...p, says: '' }, { snapshot, problems: [p] })?.[0]?.tool,
      )
  const certificates = [true, false].map((isAcme) => ({
    file: isAcme ? 'pveproxy-ssl.pem' : 'own.pem',
    isAcme,
    expiresAt: snapshot.now + days(5),
  }))
  assert.equal(toolsFor({ certificates }, 'certificate.expiring'), ['certificate_renew', undefined])
  const shares = ['localhost', 'nas'].map((server) => ({
    server,
    path: `/mnt/${server}`,
    state: 'hangs',
  }))
  const networkMounts = { shares, readOnly: [] }
  assert.equal(toolsFor({ networkMounts }, 'share.silent'), ['share_release', undefined])
})

facts.run()
