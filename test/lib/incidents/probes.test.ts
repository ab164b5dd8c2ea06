/** Slow facts of the simulated cluster, through its real API and SSH, up to what people read. */

import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type Ailment, ailments, setAilment } from '../../../lab/world/ailments.ts'
import { sentenceOf } from '../../../lib/base/sentences/problem.ts'
import { problemsIn } from '../../support/incidents.ts'
import { openTestJarvis, type TestJarvis } from '../../support/test-jarvis.ts'
import { openLab } from '../../support/test-lab.ts'
import { until } from '../../support/until.ts'

const ailing = suite<{ jarvis?: TestJarvis }>('slow facts of the simulated cluster')
ailing.after.each(({ jarvis }) => jarvis?.close())

/** Problems that need probes, as `kind object`. */
const found = ({ incidents }: TestJarvis): string[] =>
  incidents
    .active()
    .filter(({ kind }) => PROBED.test(kind))
    .map(({ kind, object }) => `${kind} ${object}`)
    .sort()

const PROBED =
  /^(?:disk|pool|raid|service|network|process|docker|samba|certificate|updates|ssh|firewall|ceph|node\.(?:api|ssh|log|out-of-memory))/

/** Until every probe has been read on every node. */
const readAll = async ({ cluster }: TestJarvis) => {
  const nodes = cluster.snapshot().nodes.map((n) => n.name)
  const isRead = () =>
    nodes.every((node) =>
      (['acceptsPasswords', 'lacksSubscription', 'stuckProcesses'] as const).every(
        (topic) => cluster.probes.node(topic, node).isKnown,
      ),
    )
  await until(isRead)
  assert.ok(isRead(), 'every node was read')
  await cluster.refresh()
}

ailing('a healthy cluster has no such problem, and everything about it is known', async (t) => {
  const jarvis = await openTestJarvis({ probes: 'all', ssh: true })
  t.jarvis = jarvis
  await readAll(jarvis)
  assert.equal(found(jarvis), [])
  const { probes } = jarvis.cluster
  assert.equal(probes.cluster('ceph').isKnown, true)
  const pools = probes.node('thinPools', 'pve')
  assert.equal(pools.isKnown && pools.value.map((p) => p.name), ['pve/data'])
})

ailing('every fault of a node is found at the first look', async (t) => {
  const lab = await openLab({ ssh: true, pace: 0.02 })
  const pve = lab.world.node('pve')!
  for (const ailment of Object.keys(ailments) as Ailment[]) setAilment(pve, ailment, true)
  const jarvis = await openTestJarvis({ probes: 'all', ssh: true, lab })
  t.jarvis = jarvis
  await readAll(jarvis)
  assert.equal(found(jarvis), [
    'certificate.expiring node/pve',
    'certificate.key node/pve',
    'disk.counters node/pve',
    'disk.failing node/pve',
    'docker.blocks node/pve',
    'firewall.off cluster',
    'network.hangs node/pve',
    'network.hangs node/pve',
    'node.log node/pve',
    'node.out-of-memory node/pve',
    'node.ssh-key cluster',
    'pool.degraded node/pve',
    'pool.full node/pve',
    'raid.degraded node/pve',
    'samba.errors node/pve',
    'samba.open node/pve',
    'service.failed node/pve',
    'ssh.passwords cluster',
    'updates.security cluster',
  ])
})

ailing('without SSH there is one quiet line, and the API still tells of the rest', async (t) => {
  const lab = await openLab({ pace: 0.02 })
  setAilment(lab.world.node('pve')!, 'disk-failing', true)
  const jarvis = await openTestJarvis({ probes: 'all', lab })
  t.jarvis = jarvis
  const disks = () => jarvis.cluster.probes.node('disks', 'pve').isKnown
  await until(disks)
  await jarvis.cluster.refresh()
  assert.equal(
    found(jarvis).filter((line) => !line.startsWith('updates')),
    ['disk.failing node/pve'],
  )
  const { cluster } = jarvis
  const all = problemsIn(cluster.snapshot(), { probes: cluster.probes })
  assert.equal(
    all.filter((p) => /SSH/.test(JSON.stringify(p))).map((p) => `${p.severity} ${sentenceOf(p)}`),
    ['info Jarvis cannot read temperatures, logs and services of the nodes.'],
  )
})

ailing.run()
