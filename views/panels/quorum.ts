/** The votes of the cluster, and whether it has quorum. */

import { html } from 'hono/html'
import { isFresh } from '../../lib/base/clock.ts'
import { count, DASH } from '../../lib/base/format.ts'
import { hasSeveralSites } from '../../lib/cluster/sites/rows.ts'
import type { ClusterSnapshot, ClusterState, NodeState } from '../../lib/cluster/state/types.ts'
import { reachWords } from '../components/labels.ts'
import { voteMarks } from '../components/navigation.ts'
import { jsonOf, named, textOf } from '../components/panel-frame.ts'
import { type Frame, frameOf, type Moment } from '../components/panel-state.ts'
import { domId, shown } from '../components/safe-text.ts'
import { createTable } from '../components/table.ts'
import type { Html } from '../layout.ts'
import type { Model, Panel, PanelData } from './types.ts'

export type VoteRow = {
  id: string
  name: string
  is: 'online' | 'off' | 'unknown'
  state: string
  votes: string
  source: NodeState
}
export type QuorumModel = Model<VoteRow> & {
  cluster: ClusterState
  /** With several sites: how many answer and have quorum. */
  sites?: { online: number; total: number } | undefined
}

const model = (snapshot: ClusterSnapshot, extra: PanelData): QuorumModel => {
  const rows = snapshot.nodes.map((n) => rowOf(n, extra))
  const frame = frameOf({
    name: 'quorum',
    title: 'Quorum',
    part: snapshot.parts.status,
    moment: extra,
    rows: rows.length,
    count: '',
    empty: 'No votes are known.',
  })
  if (hasSeveralSites(snapshot)) return ofSites(snapshot, rows, frame)
  frame.notes.unshift(verdict(snapshot.cluster, frame))
  frame.count = votesOf(snapshot.cluster)
  return { rows, frame, cluster: snapshot.cluster }
}

const ofSites = (
  { sites = [], cluster }: ClusterSnapshot,
  rows: VoteRow[],
  frame: Frame,
): QuorumModel => {
  const states = sites.map(({ name, cluster, parts: { status } }) => {
    const isHeard = isFresh(status, frame.moment.now)
    const votes = votesOf(cluster)
    const words = isHeard ? verdict(cluster, { ...frame, state: 'fresh' }) : 'It is not responding.'
    return {
      isWell: isHeard && cluster.quorate,
      note: `${shown(name)}: ${words}${votes && ` ${votes}.`}`,
    }
  })
  const online = states.filter(({ isWell }) => isWell).length
  const summary = `${online} of ${count(sites.length, 'site')} with quorum`
  const notes = states.map(({ note }) => note)
  return {
    rows,
    cluster,
    sites: { online, total: sites.length },
    frame: { ...frame, count: summary, notes },
  }
}

const rowOf = (n: NodeState, m: Moment): VoteRow => ({
  id: domId('vote', n.name),
  name: shown(n.name),
  is: n.reach === 'online' ? 'online' : n.reach === 'offline' ? 'off' : 'unknown',
  state: reachWords(n.reach, n.since, m),
  votes: n.votes === undefined ? DASH : String(n.votes),
  source: n,
})

const votesOf = ({ votes }: ClusterState) =>
  votes
    ? `${votes.online} of ${count(votes.total, 'vote')}, ${votes.needed} needed${votes.assumed ? ', by one vote each' : ''}`
    : ''

/** A stale reading is told in the past tense. */
const verdict = (cluster: ClusterState, { state, at }: Frame) => {
  if (state === 'loading' || at === undefined) return 'Whether the cluster has quorum is not known.'
  const now = state === 'fresh'
  if (cluster.quorate === undefined) return 'Whether the cluster has quorum cannot be known now.'
  if (cluster.standalone) return 'A single node needs no quorum.'
  if (cluster.quorate)
    return now ? 'The cluster has quorum.' : 'The cluster had quorum at the last update.'
  return now
    ? 'No quorum. Proxmox refuses changes until enough nodes are back.'
    : 'The cluster had no quorum at the last update.'
}

const table = createTable<VoteRow>({
  is: (r) => r.is,
  columns: [
    { key: 'node', head: 'Node', isRowHead: true, text: (r) => r.name, html: (r) => named(r.name) },
    { key: 'state', head: 'State', class: 'is', text: (r) => r.state },
    { key: 'votes', head: 'Votes', text: (r) => r.votes, align: 'right' },
  ],
})

export const clusterJson = (c: ClusterState) => ({
  name: c.name ?? null,
  standalone: c.standalone,
  quorate: c.quorate ?? null,
  votes: c.votes ? { ...c.votes, assumed: c.votes.assumed ?? false } : null,
  entry: c.entry ?? null,
})

/** Beside the headline: a mark for each vote; opened, a table of the nodes. */
const votesOfPage = ({ cluster, sites, frame, rows }: QuorumModel): Html => {
  // The element stays for the live stream, because the node may join a cluster.
  if (cluster.standalone && !sites && frame.state === 'fresh' && rows.length > 0)
    return html`<section id="panel-quorum" hidden></section>`
  const votes = sites ?? cluster.votes
  const known = votes !== undefined && frame.state === 'fresh'
  const marks = known ? Math.min(votes.total, MOST_MARKS) : 0
  return html`<section id="panel-quorum" class="quorum" data-state="${frame.state}" aria-labelledby="panel-quorum-title">
<h2 id="panel-quorum-title" class="unseen">Quorum</h2>
<details class="votes"><summary>${
    marks > 0 ? voteMarks(Math.min(votes!.online, marks), marks) : ''
  }<span>${summaryOf(frame, known)}</span></summary>
<div class="shown">${frame.notes.map((n) => html`<p>${n}</p>`)}${
    frame.next ? html`<p><code>${frame.next}</code></p>` : ''
  }${frame.empty ? html`<p class="empty">${frame.empty}</p>` : ''}${
    rows.length > 0 ? table.html(rows) : ''
  }</div></details></section>
`
}

const MOST_MARKS = 16

const summaryOf = (frame: Frame, known: boolean) => {
  if (known) return frame.count
  if (frame.state === 'stale' && frame.count) return `${frame.count}, at the last update`
  return frame.state === 'forbidden' ? 'votes not permitted' : 'votes not known'
}

export const quorum = {
  name: 'quorum',
  title: 'Quorum',
  topic: false,
  model,
  html: (m) => votesOfPage(m),
  row: table.row,
  text: (m) => textOf(m.frame, table.columns, m.rows),
  json: (m) => ({
    ...jsonOf(
      m.frame,
      m.rows.map(({ source: n }) => ({ node: n.name, reach: n.reach, votes: n.votes ?? null })),
    ),
    cluster: clusterJson(m.cluster),
  }),
} satisfies Panel<QuorumModel>
