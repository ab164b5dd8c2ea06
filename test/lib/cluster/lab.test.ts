/** The cluster snapshot of the simulated cluster through the real client: tokens and failover. */

import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Lab } from '../../../lab/lab.ts'
import type { Token, TokenRole } from '../../../lib/base/config/connections.ts'
import type { Db } from '../../../lib/base/db/db.ts'
import { createBus } from '../../../lib/base/event-bus.ts'
import type { Events } from '../../../lib/base/events/types.ts'
import { silentLog } from '../../../lib/base/log.ts'
import { type Cluster, createCluster } from '../../../lib/cluster/cluster.ts'
import { createProxmox } from '../../../lib/cluster/proxmox/client.ts'
import { scenario } from '../../support/scenario.ts'
import { openLab } from '../../support/test-lab.ts'
import { until } from '../../support/until.ts'
import { freshDb } from './fake-cluster.ts'

type Context = { lab: Lab; db: Db; undo: (() => unknown)[] }
const suiteOfLab = suite<Context>('cluster in the lab')

suiteOfLab.before.each(async (t) => {
  t.undo = []
  t.lab = await openLab()
  t.undo.push(() => t.lab.stop())
  const { db, drop } = await freshDb()
  t.db = db
  t.undo.push(drop)
})
suiteOfLab.after.each(async (t) => {
  for (let step = t.undo.pop(); step; step = t.undo.pop()) await step()
})

const look = (t: Context, tokens: Partial<Record<TokenRole, Token>>) => {
  const told: string[] = []
  const bus = createBus<Events>((_kind, error) => {
    throw error
  })
  bus.onAny(({ kind, payload }) => told.push(`${kind} ${JSON.stringify(payload)}`))
  const proxmox = createProxmox({
    nodes: t.lab.nodes,
    ca: t.lab.ca,
    token: (role) => tokens[role],
    clock: scenario.clock,
    log: silentLog,
    timeouts: { read: 4000 },
  })
  const cluster = createCluster({
    proxmox,
    bus,
    clock: scenario.clock,
    log: silentLog,
    db: t.db,
    nodes: t.lab.nodes,
    poll: { seconds: 1, fastSeconds: 0.5, storageSeconds: 1, backupMinutes: 10 },
  })
  t.undo.push(
    () => proxmox.close(),
    () => cluster.stop(),
  )
  cluster.start()
  return { cluster, told }
}

const pollUntil = (cluster: Cluster, so: () => boolean) =>
  until(async () => {
    if (!so()) await cluster.refresh('test')
    return scenario.pass(500, so)
  }, String(so))

suiteOfLab('is complete: nodes, guests, storages, tasks, backups', async (t) => {
  const { audit, operate } = t.lab.tokens
  const { cluster } = look(t, { audit, operate })
  await pollUntil(cluster, () => cluster.snapshot().backups.some((b) => b.last))
  const { parts, nodes, guests, storages, tasks, backups, ...snapshot } = cluster.snapshot()
  assert.equal(
    nodes.map((n) => [n.name, n.reach, n.permitted]),
    ['Home', 'pve', 'agent1', 'agent'].map((name) => [name, 'online', true]),
  )
  assert.equal(
    guests.map((g) => g.vmid),
    [100, 103, 300, 302, 303],
  )
  assert.is(storages.filter((s) => s.id === 'cluster-backup').length, 1)
  assert.ok(tasks.length > 0)
  assert.is(backups.length, 5)
  assert.equal(snapshot.cluster.votes, { online: 4, total: 4, needed: 3 })
  assert.equal(
    Object.entries(parts).filter(([name, p]) => p.failure && name !== 'temperatures'),
    [],
  )
})

suiteOfLab('without VM.Backup, hidden backups are not reported as missing', async (t) => {
  const { audit } = t.lab.tokens
  const { cluster } = look(t, { audit })
  await pollUntil(cluster, () => cluster.snapshot().parts.backups.failure !== undefined)
  const { failure } = cluster.snapshot().parts.backups
  assert.is(failure?.kind, 'forbidden')
  assert.match(failure?.text ?? '', /VM\.Backup/)
})

suiteOfLab('a token with few rights is told what it may not see', async (t) => {
  const { cluster } = look(t, { audit: t.lab.tokens.narrow })
  await pollUntil(cluster, () => cluster.snapshot().parts.tasks.failure !== undefined)
  const { parts, nodes } = cluster.snapshot()
  assert.is(parts.status.failure?.kind, 'forbidden')
  assert.is(parts.tasks.failure?.kind, 'forbidden')
  // One guest of five is visible; the rows say that there are more.
  assert.is(parts.guests.failure?.kind, 'forbidden')
  assert.match(parts.guests.failure?.next ?? '', `--tokens '${t.lab.tokens.narrow.id}'`)
  assert.match(nodes[0]?.grant ?? '', 'pveum acl modify / --users ops@pve')
  assert.ok(nodes.every((n) => !n.permitted))
  assert.ok(nodes.every((n) => n.reach === 'online'))
})

suiteOfLab(
  'if the entry node fails, another one answers, its guests are unknown, its return is reported',
  async (t) => {
    const { audit, operate } = t.lab.tokens
    const { cluster, told } = look(t, { audit, operate })
    await pollUntil(cluster, () => cluster.snapshot().guests.length > 0)
    const { entry } = cluster.snapshot().cluster
    const host = entry ?? ''
    t.lab.scenarios.on('node-down', host, { settled: true })
    await pollUntil(cluster, () => cluster.node(host)?.reach === 'offline')
    const { nodes, guests, parts } = cluster.snapshot()
    assert.is(cluster.node(host)?.reach, 'offline')
    assert.is(parts.resources.failure, undefined)
    assert.not.equal(cluster.snapshot().cluster.entry, entry)
    assert.is(nodes.filter((n) => n.reach === 'online').length, 3)
    assert.ok(guests.filter((g) => g.node === host).every((g) => g.why === 'node lost'))
    assert.is(told.filter((line) => line.startsWith('node.lost')).length, 1)
  },
)

suiteOfLab('the guests of an offline node are unknown', async (t) => {
  const { audit, operate } = t.lab.tokens
  const { cluster } = look(t, { audit, operate })
  await pollUntil(cluster, () => cluster.guest(300)?.condition === 'running')
  t.lab.scenarios.on('node-down', 'pve', { settled: true })
  await pollUntil(cluster, () => cluster.guest(300)?.condition === 'unknown')
  assert.is(cluster.guest(300)?.why, 'node lost')
  assert.is(cluster.guest(300)?.name, 'twingate')
  assert.is(cluster.guest(303)?.condition, 'running')
})

suiteOfLab('lost quorum is reported', async (t) => {
  const { audit } = t.lab.tokens
  const { cluster, told } = look(t, { audit })
  await pollUntil(cluster, () => cluster.snapshot().cluster.quorate === true)
  t.lab.scenarios.on('no-quorum', undefined, { settled: true })
  await pollUntil(cluster, () => cluster.snapshot().cluster.quorate === false)
  assert.is(cluster.snapshot().cluster.quorate, false)
  assert.is(told.filter((line) => line.startsWith('quorum.lost')).length, 1)
})

suiteOfLab.run()
