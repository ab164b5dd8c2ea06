/** The cluster as a whole: whether it answers, and its quorum. */

import { isFresh, minutes, seconds } from '../../../base/clock.ts'
import { list } from '../../../base/format.ts'
import { keyOf } from '../../../base/keys.ts'
import { harmless, nameOf } from '../../../base/sanitize.ts'
import type { ClusterState } from '../../../cluster/state/types.ts'
import { lostNodes, nodesOfQuorum, QUORUM_LOST } from '../causes/quorum.ts'
import { advice, failure, lasting, STATE, subject } from '../define.ts'
import { onlineNode, type Reasoned } from '../manual.ts'
import { hasNoSpareVote, onlineNodes, realGuestsOn } from '../scene.ts'
import type { Evidence, ProblemRule, Scene } from '../types.ts'
import { pageLine, reasonLine } from '../words.ts'
import { DOCTOR, JARVIS_HOST, restartApi, startApi } from './access.ts'
import { named as listGuests, waitingGuests, wakeNode } from './nodes.ts'

const named = ({ name }: ClusterState) => (name ? `Cluster ${nameOf(name)}` : 'The cluster')

/** Stale data: nothing else can be judged then. */
const unreachable: ProblemRule = {
  reads: 'poll',
  find({ snapshot: { parts, cluster, nodes, hasClockJumped }, now, sinceOf }) {
    if (hasClockJumped) return []
    const { resources, status } = parts
    // While pvedaemon is frozen, pveproxy still lists the resources, but each poll waits for the status in vain.
    const silence = status.failure?.kind === 'unreachable' ? status.failure : undefined
    const goesOn = silence && sinceOf?.('cluster.unreachable cluster') !== undefined
    if (isFresh(resources, now) && !goesOn) return []
    if (resources.at === undefined && !resources.failure) return []
    if (nodes.length > 0 && nodes.every(({ planned }) => planned)) return []
    const failure = resources.failure ?? silence
    // One slow answer after the start of Jarvis is no outage.
    const isFirstTry = resources.at === undefined && failure?.kind === 'unreachable'
    if (isFirstTry && now - failure.since < resources.limit) return []
    const isRefused = failure?.kind === 'unauthorized' || failure?.kind === 'forbidden'
    return [
      {
        object: 'cluster',
        name: named(cluster),
        says: isRefused ? 'rejects the API token of Jarvis' : 'is not responding',
        severity: 'crit',
        evidence: failure ? [reasonLine(harmless(failure.text))] : [],
        nextStep:
          failure?.next ??
          'Check that the nodes are on, and that their web interface opens. The command jarvis doctor tests each connection.',
        cause: failure?.kind,
      },
    ]
  },
  sees: ({ snapshot: { parts }, now }) => isFresh(parts.resources, now),
}

const parts = {
  status: 'the members of the cluster',
  guests: 'all guests',
  storages: 'all storages',
  storage: 'the state of the storages',
  tasks: 'all tasks',
  backups: 'the backups',
  temperatures: 'temperatures, logs and services of the nodes',
} as const

/** A node that boots or is busy misses a reading or two. */
const STORAGES_SILENT_MS = minutes(2)

/** What the tokens or the SSH key of Jarvis do not open. */
const hidden: ProblemRule = {
  reads: 'poll',
  find: ({ snapshot: { parts: read, nodes }, now, sinceOf }) =>
    Object.entries(parts).flatMap(([part, what]) => {
      const { failure, at } = read[part as keyof typeof parts]
      // If the cluster does not answer, this is reported once.
      if (!failure || read.resources.failure) return []
      // A failed listing is repeated first.
      const isRetried = part === 'backups' && failure.kind === 'failed'
      if (isRetried && now - failure.since < STORAGES_SILENT_MS) return []
      if (failure.kind === 'unreachable') {
        const isKnown = nodes.some(({ name }) => sinceOf?.(`node.api ${keyOf('node', name)}`))
        if (part !== 'storage' || isKnown || now - failure.since < STORAGES_SILENT_MS) return []
      }
      // One line for all that needs SSH; nodes that refuse it are reported as such.
      if (part === 'temperatures' && failure.kind !== 'forbidden') return []
      return {
        object: 'cluster',
        name: 'Jarvis',
        says: `cannot read ${what}`,
        // What never worked is a matter of the set-up, not a fault.
        severity:
          at === undefined || failure.kind === 'forbidden' ? ('info' as const) : ('warn' as const),
        evidence: [reasonLine(harmless(failure.text))],
        nextStep: failure.next ?? 'Jarvis keeps trying. If this lasts, check the nodes.',
        detail: part,
      }
    }),
  sees: ({ snapshot: { parts: read }, now }) =>
    isFresh(read.resources, now) && !read.resources.failure,
}

const quorumUnknown: ProblemRule = {
  reads: 'poll',
  find({ snapshot: { cluster, parts: read, nodes }, now }) {
    if (cluster.standalone) return []
    if (cluster.quorate !== undefined || nodes.length === 0 || !isFresh(read.resources, now))
      return []
    return [
      {
        object: 'cluster',
        name: named(cluster),
        says: 'answers, but its quorum is not known',
        severity: 'warn',
        evidence: [],
        nextStep:
          'Jarvis changes nothing until it knows. The command pvecm status on a node shows the votes.',
      },
    ]
  },
  sees: ({ snapshot: { cluster } }) => cluster.quorate !== undefined,
}

const seesQuorum: ProblemRule['sees'] = ({ snapshot: { parts, cluster }, now }) =>
  isFresh(parts.status, now) && cluster.quorate !== undefined

/** A node that boots without quorum starts none of its guests. */
const listBlocked = (scene: Scene): Evidence[] => {
  if (scene.snapshot.cluster.quorate !== false) return []
  const guests = onlineNodes(scene).flatMap(({ name }) => realGuestsOn(scene, name))
  return listGuests(
    'Guests that cannot start without quorum',
    guests.filter(
      ({ vmid, condition }) => condition !== 'running' && scene.ends.get(vmid)?.shouldRun,
    ),
  )
}

/** It stays open for the nodes that come back a little after the quorum. */
const quorumLost: ProblemRule = {
  reads: 'poll',
  find(scene) {
    const { cluster, nodes } = scene.snapshot
    const missing = nodesOfQuorum(scene)
    if (cluster.quorate !== false && missing.length === 0) return []
    const names = lostNodes(scene).map(({ name }) => nameOf(name))
    return [
      {
        object: 'cluster',
        name: named(cluster),
        says:
          names.length > 0
            ? `lost its quorum when ${list(names.sort())} went offline`
            : 'has lost its quorum: nothing can be changed',
        severity: 'crit',
        evidence: [...votesOf(cluster), ...waitingGuests(scene, missing), ...listBlocked(scene)],
        nextStep: quorumAdvice(cluster, names),
        nodes: missing.map(({ name }) => name),
        isCertain: nodes.some(({ reach }) => reach === 'offline'),
        keepsWords:
          scene.sinceOf?.(QUORUM_LOST) !== undefined &&
          (cluster.quorate !== false || names.length === 0),
      },
    ]
  },
  sees: seesQuorum,
}

const quorumAdvice = ({ quorate }: ClusterState, offline: readonly string[]): string => {
  if (quorate) return `The quorum is back. Jarvis still waits for ${list(offline)}.`
  if (offline.length === 0)
    return 'Check on each node that it is on and that corosync runs. Running guests keep running.'
  return `Check the power and network of ${list(offline)}. Without quorum nothing can be changed, but running guests keep running.`
}

/** Quorum and members are read by two calls, so the nodes that cost it may show one poll later. */
const AFTER_ITS_NODES = lasting(seconds(5), STATE.closesAfter)

/** One more lost vote would stop every change. */
const quorumThin: ProblemRule = {
  reads: 'poll',
  find({ snapshot: { cluster, nodes } }) {
    if (!hasNoSpareVote(cluster)) return []
    // The incident of the node says so. Otherwise, the missing vote is that of a QDevice.
    const isExplained = nodes.some(({ reach }) => reach === 'offline')
    return [
      {
        object: 'cluster',
        name: named(cluster),
        says: 'loses its quorum if one more node fails',
        severity: isExplained ? 'info' : 'warn',
        evidence: votesOf(cluster),
        nextStep: 'Restart no node until the missing one is back.',
      },
    ]
  },
  sees: seesQuorum,
}

/** A node without corosync lists all as online, so its count means nothing. */
const votesOf = ({ votes }: ClusterState) =>
  votes && votes.needed <= votes.total
    ? [pageLine('Votes', `${votes.online} of ${votes.total}, ${votes.needed} needed`)]
    : []

const regainVotes: Reasoned = ({ snapshot }) => ({
  why: 'The missing nodes must come back. Lowering the expected votes can start a guest twice.',
  commands: [
    ['See which votes are missing', 'pvecm status'],
    ['Check the links to the other nodes', 'corosync-cfgtool -s'],
  ],
  on: onlineNode(snapshot),
  tab: 'dc/cluster',
})

const grant: Reasoned = () => ({
  why: 'Jarvis cannot change its own permissions, or repair what it cannot read.',
  commands: [DOCTOR],
  on: JARVIS_HOST,
  tab: 'dc/permissions',
})

export const clusterProblems = subject({
  'cluster.unreachable': failure('Cluster not responding', unreachable, STATE, {
    recovery: '{name} answers again',
    repair: startApi,
    manual: restartApi,
  }),
  'quorum.lost': failure('Quorum lost', quorumLost, AFTER_ITS_NODES, {
    repair: wakeNode,
    manual: regainVotes,
  }),
  'quorum.thin': advice('Quorum at risk', quorumThin, STATE, {
    recovery: 'The quorum is no longer at risk',
    manual: regainVotes,
  }),
  'quorum.unknown': failure('Quorum unknown', quorumUnknown, lasting(seconds(20)), {
    recovery: 'The quorum is known again',
    manual: grant,
  }),
  'cluster.hidden': failure('Incomplete cluster data', hidden, lasting(seconds(20)), {
    recovery: 'Jarvis can read the cluster again',
    manual: grant,
  }),
})
