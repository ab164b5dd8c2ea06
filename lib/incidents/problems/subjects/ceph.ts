import type { CephReading } from '../../../cluster/proxmox/ceph/health.ts'
import { failure, subject, twice } from '../define.ts'
import { clusterFactRule } from '../fact-rules.ts'
import type { Reasoned } from '../manual.ts'
import type { Finding, ProblemRule, Scene } from '../types.ts'
import { pageLine } from '../words.ts'

const ceph = { object: 'cluster', name: 'Ceph' }

const states = { ok: 'HEALTH_OK', warning: 'HEALTH_WARN', error: 'HEALTH_ERR' }

/** Only Ceph itself proves its health. One without OSDs may also be removed, as its incident advises. */
const isProven = ({ probes, openOn }: Scene): boolean => {
  const read = probes.cluster('ceph')
  if (!read.isKnown) return false
  if (read.value) return 'osds' in read.value
  const evidence = openOn?.('ceph.unhealthy', ceph.object)[0]?.evidence ?? []
  return evidence.some(({ key, value }) => key === 'osds' && value === '0')
}

const cephRule = (judge: (found: CephReading, scene: Scene) => Finding[]): ProblemRule => ({
  ...clusterFactRule('ceph', judge),
  sees: isProven,
})

const silence = cephRule((found, { openOn }): Finding[] => {
  // After a restart of Jarvis, an open incident shows that there is a Ceph.
  const isKnownToExist = ['ceph.silent', 'ceph.unhealthy'].some(
    (kind) => openOn?.(kind, ceph.object).length,
  )
  if (found?.state !== 'silent' && !(found?.state === 'unknown' && isKnownToExist)) return []
  return [
    {
      ...ceph,
      says: 'does not answer',
      severity: 'crit',
      evidence: [],
      nextStep: 'Check that more than half of its monitors run and can reach each other.',
    },
  ]
})

const health = cephRule((found): Finding[] => {
  if (!found || !('osds' in found) || found.state === 'ok') return []
  const evidence = [
    pageLine('State', states[found.state]),
    { key: 'osds', label: 'OSDs', value: String(found.osds) },
  ]
  if (found.osds === 0)
    return [
      {
        ...ceph,
        says: 'is set up, but has no OSDs',
        severity: 'info',
        evidence,
        nextStep: 'Give it a disk (OSD) on three nodes, or remove it: pveceph purge',
      },
    ]
  return [
    {
      ...ceph,
      says: found.state === 'error' ? 'has errors, and data may be at risk' : 'has a warning',
      severity: found.state === 'error' ? 'crit' : 'warn',
      evidence,
      nextStep: 'For details: ceph health detail',
    },
  ]
})

const inspect: Reasoned = () => ({
  why: 'Ceph recovers by itself where that is safe. A wrong step beyond that can lose data.',
  commands: [
    ['See what is wrong', 'ceph health detail'],
    ['See which OSDs are down', 'ceph osd tree'],
  ],
  tab: 'dc/ceph',
})

const inspectMonitors: Reasoned = () => ({
  why: 'Jarvis cannot tell why the monitors are lost, and a wrong repair of a monitor can lose the cluster.',
  commands: [
    ['See whether the monitor runs, on each node that has one', "systemctl status 'ceph-mon@*'"],
    ['Read its log', "journalctl -n 50 -u 'ceph-mon@*'"],
  ],
  tab: 'dc/ceph',
})

export const cephProblems = subject({
  'ceph.silent': failure('Ceph does not answer', silence, twice(5), {
    recovery: 'Ceph answers again',
    manual: inspectMonitors,
  }),
  'ceph.unhealthy': failure('Ceph', health, twice(5), {
    recovery: 'Ceph no longer reports a problem',
    manual: inspect,
  }),
})
