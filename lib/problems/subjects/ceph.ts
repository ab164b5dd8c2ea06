import { failure, subject, twice } from '../define.ts'
import { clusterFactRule } from '../fact-rules.ts'
import type { Reasoned } from '../manual.ts'
import type { Finding } from '../types.ts'

const ceph = { object: 'cluster', name: 'Ceph' }

const states = { ok: 'HEALTH_OK', warning: 'HEALTH_WARN', error: 'HEALTH_ERR' }

const health = clusterFactRule('ceph', (found): Finding[] => {
  if (!found || found.state === 'ok') return []
  const evidence = [
    { label: 'State', value: states[found.state] },
    { label: 'OSDs', value: String(found.osds) },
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

export const cephProblems = subject({
  'ceph.unhealthy': failure('Ceph', health, twice(5), { manual: inspect }),
})
