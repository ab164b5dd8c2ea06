/** The cluster in a few figures and sentences: what `jarvis status` prints and scripts read. */

import type { GuestCondition } from '../../lib/base/conditions.ts'
import { bytes, count, duration, percent } from '../../lib/base/format.ts'
import { clean } from '../../lib/base/log.ts'
import { DEFAULT_SITE } from '../../lib/base/sites.ts'
import type { ClusterSnapshot, NodeState } from '../../lib/cluster/state/types.ts'
import type { PresentProblem } from '../../lib/incidents/incidents.ts'

export type Brief = {
  version: string
  mode: string
  pid: number
  upSeconds: number
  cluster: {
    name: string | null
    standalone: boolean
    quorate: boolean | null
    votes: { online: number; total: number; needed: number } | null
  }
  /** Only with sites; `cluster` is that of the first. */
  sites?: { id: string; cluster: Brief['cluster']; ageSeconds: number | null }[]
  /** Seconds since the last good reading; null = none yet. */
  ageSeconds: number | null
  nodes: {
    name: string
    reach: NodeState['reach']
    /** Fraction 0-1; null = not known. */
    cpu: number | null
    memory: { used: number; total: number } | null
  }[]
  guests: { total: number } & Record<GuestCondition, number>
  /** What Jarvis may do, and whether the protected objects are known. */
  safety: BriefSafety
  /** Problems, one sentence each; empty = none. */
  failure: string[]
  /** Worth knowing, but nothing is wrong. */
  notes: string[]
}

export type BriefSafety = {
  stopped: boolean
  /** 1 while the breaker is down. */
  level: number
  name: string
  set: number
  breaker: string | null
  readOnly: boolean
  /** Requests that wait for a person. */
  waiting: number
  /** False: every change needs approval. */
  protectionKnown: boolean
  /** Where Jarvis runs: `told` by the configuration, and `found` in the cluster. */
  self: { told: string | null; found: string | null }
}

export type BriefInput = {
  snapshot: ClusterSnapshot
  mode: string
  version: string
  pid: number
  upSeconds: number
  /** The most urgent first. */
  problems: readonly PresentProblem[]
  safety: BriefSafety
}

export const brief = ({ snapshot, problems, safety, ...rest }: BriefInput): Brief => {
  const { sites, nodes, guests, now } = snapshot
  const conditions: GuestCondition[] = ['running', 'stopped', 'paused', 'unknown', 'other']
  const tally = conditions.map((c) => [c, guests.filter((g) => g.condition === c).length] as const)
  return {
    ...rest,
    ...readingOf(snapshot, now),
    ...(sites && {
      sites: sites.map((site) => ({ id: site.id ?? DEFAULT_SITE, ...readingOf(site, now) })),
    }),
    nodes: nodes.map(({ name, reach, cpu, memory }) => ({
      name,
      reach,
      cpu: cpu ?? null,
      memory: memory ?? null,
    })),
    guests: {
      total: guests.length,
      ...(Object.fromEntries(tally) as Record<GuestCondition, number>),
    },
    safety,
    failure: [...heldUp(safety), ...problems.filter((p) => !isNote(p)).map(lineOf)],
    notes: problems.filter(isNote).map(lineOf),
  }
}

const readingOf = (
  { cluster, parts: { resources } }: Pick<ClusterSnapshot, 'cluster' | 'parts'>,
  now: number,
): Pick<Brief, 'cluster' | 'ageSeconds'> => ({
  cluster: {
    name: cluster.name ?? null,
    standalone: cluster.standalone,
    quorate: cluster.quorate ?? null,
    votes: cluster.votes ?? null,
  },
  ageSeconds: resources.at === undefined ? null : Math.round((now - resources.at) / 1000),
})

const isNote = ({ severity }: PresentProblem) => severity === 'info'

/** The problem, its reason and the next step. */
const lineOf = ({ name, says, evidence, nextStep }: PresentProblem): string => {
  const reason = evidence.find(({ key }) => key === 'reason')?.value
  return [`${name} ${says}${reason ? `: ${reason.replace(/\.$/, '')}` : ''}.`, nextStep]
    .filter(Boolean)
    .join(' ')
}

const heldUp = ({ stopped, breaker }: BriefSafety): string[] => [
  ...(stopped ? ['STOP is pressed: no action runs.'] : []),
  ...(breaker === null
    ? []
    : [`The circuit breaker tripped: ${breaker}. Automation is read-only.`]),
]

/** `automation level 4 operate, 2 approvals pending` */
const safetyLine = ({ level, name, readOnly, waiting }: BriefSafety) =>
  `  automation level ${level} ${name}${readOnly ? ', read-only' : ''}${waiting > 0 ? `, ${count(waiting, 'approval')} pending` : ''}`

const clusterLine = (b: Pick<Brief, 'cluster' | 'ageSeconds'>): string => {
  const { quorate, standalone, votes, name } = b.cluster
  const quorum = standalone
    ? 'a single node'
    : quorate === null
      ? 'quorum not known'
      : `${quorate ? 'quorate' : 'NO QUORUM'}${votes ? ` (${votes.online} of ${votes.total})` : ''}`
  const heard = b.ageSeconds === null ? 'no data yet' : `${duration(b.ageSeconds)} old`
  return `${name ?? 'The cluster'}: ${quorum}, ${heard}`
}

/** For a terminal: aligned, one node a line, the sentences at the end. */
export const briefText = (b: Brief): string => {
  const wide = Math.max(4, ...b.nodes.map((n) => n.name.length))
  const { total, ...by } = b.guests
  const parts = Object.entries(by).filter(([, n]) => n > 0)
  return [
    ...(b.sites?.map((site) => `Site ${site.id}. ${clusterLine(site)}`) ?? [
      `${clusterLine(b)}${b.mode === 'lab' ? ', demo mode' : ''}`,
    ]),
    ...b.nodes.map(
      (n) =>
        `  ${n.name.padEnd(wide)}  ${n.reach.padEnd(7)}  cpu ${percent(n.cpu).padStart(5)}  memory ${bytes(n.memory?.used)} of ${bytes(n.memory?.total)}`,
    ),
    `  ${count(total, 'guest')}${parts.length ? `: ${parts.map(([c, n]) => `${n} ${c}`).join(', ')}` : ''}`,
    safetyLine(b.safety),
    ...(b.failure.length ? ['', ...b.failure] : ['All is well.']),
    ...(b.notes.length ? ['', 'Recommendations:', ...b.notes.map((note) => `  ${note}`)] : []),
  ]
    .map(clean)
    .join('\n')
}
