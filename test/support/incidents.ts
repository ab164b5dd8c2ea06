/** The problems of a snapshot that a test chooses, without waits. */

import { minutes } from '../../lib/base/clock.ts'
import type { ProbeResults } from '../../lib/cluster/probes/results.ts'
import type { ClusterFacts, NodeFacts } from '../../lib/cluster/probes/topics.ts'
import type { ClusterSnapshot } from '../../lib/cluster/state/types.ts'
import type { PresentProblem } from '../../lib/incidents/incidents.ts'
import { lookForProblems, type Problem } from '../../lib/incidents/problems/problems.ts'
import { kindInfo } from '../../lib/incidents/problems/registry.ts'
import type { Scene } from '../../lib/incidents/problems/types.ts'
import type { Incident } from '../../lib/incidents/store.ts'
import { DEFAULTS } from '../../lib/incidents/thresholds.ts'
import { NOON } from './clock.ts'

/** Slow facts; those of a node count for every node. What is not given is unknown. */
export type Facts = Partial<NodeFacts & ClusterFacts>

export const probed = (facts: Facts, at = NOON): ProbeResults => {
  const find = (topic: string) =>
    topic in facts ? { isKnown: true, value: facts[topic as keyof Facts], at } : { isKnown: false }
  return { node: find, cluster: find } as ProbeResults
}

export const sceneOf = (snapshot: ClusterSnapshot, more: Partial<Scene> = {}): Scene => ({
  snapshot,
  probes: probed({}),
  now: snapshot.now,
  thresholds: () => DEFAULTS,
  ends: new Map(),
  crashes: new Map(),
  own: [],
  ...more,
})

export const problemsIn = (snapshot: ClusterSnapshot, more: Partial<Scene> = {}): Problem[] =>
  lookForProblems(sceneOf(snapshot, more)).problems

/** Problems as pages get them: those that count within 10 minutes count at once, except the lock of 103. */
export const presentIn = (snapshot: ClusterSnapshot, more: Partial<Scene> = {}): PresentProblem[] =>
  problemsIn(snapshot, more)
    .filter(({ kind }) => kindInfo(kind).opensAfter <= minutes(10) && kind !== 'guest.locked')
    .map((problem, i) => ({
      ...problem,
      incident: i + 1,
      since: problem.since ?? snapshot.now,
      isUncertain: false,
    }))

/** An open incident about an object with this name. */
export const incidentOf = (name: string, id = 1, more: Partial<Incident> = {}): Incident => ({
  id,
  problem: `guest.crashed guest/${id}`,
  kind: 'guest.crashed',
  object: `guest/${id}`,
  name,
  says: 'crashed',
  severity: 'crit',
  evidence: [{ label: 'Result', value: 'oom-kill' }],
  state: 'open',
  phase: 'present',
  seenSince: NOON - 60_000,
  openedAt: NOON - 60_000,
  times: 1,
  ...more,
})
