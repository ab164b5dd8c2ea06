/**
 * Checks what the cluster loses when a node goes down: votes, guests, and running backups or
 * migrations. Reads the votes on two nodes, because an isolated node trusts its own view.
 */
import { minutes } from '../../base/clock.ts'
import { age, count } from '../../base/format.ts'
import { clean } from '../../base/log.ts'
import { rulesOf } from '../../base/tools/declared.ts'
import type { ClusterStatus, QuorumDevice } from '../../cluster/proxmox/types.ts'
import { countVotes } from '../../cluster/state/votes.ts'
import { rebootsByJobs } from '../../jobs/updates/results.ts'
import { refusal, type ToolContext } from '../define-tool.ts'
import { joinNames } from '../find-target.ts'

export type QuorumVotes = {
  /** A single node without a cluster, so no quorum is needed. */
  standalone: boolean
  online: number
  needed: number
  total: number
  /** Votes of the node that goes down. */
  own: number
  isOnline: boolean
  /** Other nodes that are offline, and a QDevice without connection. */
  down: string[]
  /** Why the sum may be too pessimistic: something that gives votes cannot be read. */
  doubt?: string | undefined
}

/** Throws `conflict` if two nodes disagree, or if only one can be asked. */
export const readVotes = async (
  { proxmox }: Pick<ToolContext, 'proxmox'>,
  node: string,
): Promise<QuorumVotes> => {
  const { cluster } = proxmox
  const first = await cluster.status()
  const member = first.nodes.find((n) => n.name === node)
  if (!first.cluster)
    return {
      standalone: true,
      online: 1,
      needed: 1,
      total: 1,
      own: 1,
      isOnline: member?.online ?? true,
      down: [],
    }
  const witnesses = first.nodes
    .filter((n) => n.online)
    .sort((a, b) => Number(a.name === node) - Number(b.name === node))
    .slice(0, 2)
  if (witnesses.length < 2)
    throw refusal(
      'quorum',
      'conflict',
      'Only one node is online, so its view of the votes cannot be confirmed.',
      NEXT_STEP,
    )
  const seen = await Promise.all(witnesses.map((w) => cluster.status({ node: w.name })))
  if (viewOf(seen[0]!) !== viewOf(seen[1]!))
    throw refusal(
      'quorum',
      'conflict',
      `${witnesses.map((w) => w.name).join(' and ')} disagree about which nodes are online.`,
      NEXT_STEP,
    )
  const [votes, device] = await Promise.all([
    cluster.votes().catch(() => undefined),
    cluster.quorumDevice().catch((): 'unreadable' => 'unreadable'),
  ])
  const known = device === 'unreadable' ? undefined : device
  const { nodes } = seen[0]!
  return {
    standalone: false,
    ...countVotes(seen[0]!, { votes, device: known })!,
    own: votes?.get(node) ?? 1,
    isOnline: nodes.some((n) => n.name === node && n.online),
    down: [
      ...nodes.filter((n) => !n.online && n.name !== node).map((n) => n.name),
      ...(known?.isConnected === false ? ['the QDevice'] : []),
    ],
    doubt: doubtOf(device, nodes.length),
  }
}

const doubtOf = (device: QuorumDevice | 'unreadable' | undefined, nodes: number) => {
  if (device === 'unreadable') return 'whether there is a QDevice cannot be read'
  if (device) return device.votes === undefined ? 'the votes of the QDevice are unknown' : undefined
  return nodes === 2 ? 'whether two_node is set in corosync.conf cannot be read' : undefined
}

const NEXT_STEP = 'Wait until the nodes agree, and check the network between them.'

const viewOf = ({ cluster, nodes }: ClusterStatus): string =>
  [
    cluster?.quorate,
    ...nodes
      .filter((n) => n.online)
      .map((n) => n.name)
      .sort(),
  ].join(' ')

const isMajorityLost = ({ standalone, isOnline, online, own, needed }: QuorumVotes) =>
  !standalone && isOnline && online - own < needed

/**
 * Throws `conflict` if the remaining nodes would lose quorum. Applies to people too, unless not all votes
 * can be read: then a person decides.
 */
export const requireQuorumWithout = (votes: QuorumVotes, node: string, byHand: string): void => {
  if (!isMajorityLost(votes) || votes.doubt) return
  const left = votes.online - votes.own
  throw refusal(
    'quorum',
    'conflict',
    `Without ${node}, ${left} of ${votes.total} votes remain, but ${votes.needed} are needed. The cluster would lose quorum.`,
    `Bring another node back first${votes.down.length > 0 ? ` (${votes.down.map(clean).join(', ')})` : ''}. To do it anyway, run on ${node}: ${byHand}.`,
  )
}

export const describeMargin = (votes: QuorumVotes): string => {
  const { standalone, online, own, needed, total } = votes
  if (standalone) return 'Single node; no quorum is needed'
  const left = online - own
  const words = `${left} of ${total} votes remain without it, ${needed} are needed`
  return isMajorityLost(votes) ? `THE CLUSTER MAY LOSE QUORUM: ${words}` : words
}

export const warnOfMargin = ({ standalone, online, own, needed }: QuorumVotes): string[] =>
  !standalone && online - own === needed ? ['If one more node fails, the cluster loses quorum'] : []

const RECENT_MS = minutes(15)
const BUSY_TASKS = new Set(['vzdump', 'qmigrate', 'vzmigrate'])

/** They only start a job, which may reboot a node much later, or none. */
const JOB_TOOLS = new Set(['node_update', 'node_rolling_reboot'])

/** Reasons not to take a node down now. They stop machines; a person sees them on the card. */
export const findHazards = async (
  { proxmox, clock, actions, clusterJobs, site }: ToolContext,
  votes: QuorumVotes,
): Promise<string[]> => {
  const { down, doubt } = votes
  const now = clock.now()
  const byActions = actions
    .startedSince(now - RECENT_MS)
    .filter((d) => rulesOf(d.tool)?.takesNodeDown && !JOB_TOOLS.has(d.tool) && d.state !== 'failed')
    .map((d) => ({ node: d.label, at: d.startedAt }))
  const byJobs = clusterJobs ? rebootsByJobs(clusterJobs.jobs, site, now - RECENT_MS) : []
  const recent = [...byActions, ...byJobs].map(({ node, at }) =>
    at === undefined
      ? `a running job will reboot ${clean(node)}`
      : `${clean(node)} went down ${age(at, now)} ago`,
  )
  const busy = (await proxmox.cluster.tasks())
    .filter((t) => t.endtime === undefined && BUSY_TASKS.has(t.type))
    .map(
      (t) =>
        `${t.type === 'vzdump' ? 'a backup' : 'a migration'} of ${clean(t.id) || 'guests'} runs on ${t.node}`,
    )
  const off =
    down.length > 0 ? [`${joinNames(down)} ${down.length === 1 ? 'is' : 'are'} offline`] : []
  const unsure = doubt && isMajorityLost(votes) ? [`the cluster may lose quorum, and ${doubt}`] : []
  return [...unsure, ...off, ...recent, ...busy]
}

/** `3 guests go down: 103 management, …` */
export const describeRunningGuests = async (
  { proxmox }: Pick<ToolContext, 'proxmox'>,
  node: string,
): Promise<string> => {
  const { guests } = await proxmox.cluster.resources()
  const running = guests.filter((g) => g.node === node && g.status === 'running')
  if (running.length === 0) return 'No guests are running there'
  const names = running.map((g) => `${g.vmid} ${clean(g.name ?? '')}`.trim())
  return `${count(running.length, 'guest goes', 'guests go')} down: ${names.join(', ').slice(0, 400)}`
}
