/**
 * The daily report: how the cluster is, what happened, what waits. Made by rules alone, at most twelve
 * lines before the figures.
 */

import { isFresh } from '../../lib/base/clock.ts'
import { count, dollars, percent, withStop } from '../../lib/base/format.ts'
import { keyOf } from '../../lib/base/keys.ts'
import { describeLeftAlone, incidentSentence, titleOf } from '../../lib/base/sentences/incidents.ts'
import { problemSentence, type Told } from '../../lib/base/sentences/problem.ts'
import { guestRef } from '../../lib/base/sites.ts'
import type { CheckState } from '../../lib/cluster/checks/types.ts'
import { hasSeveralSites } from '../../lib/cluster/sites/rows.ts'
import type { ClusterSnapshot, NodeState } from '../../lib/cluster/state/types.ts'
import type { PresentProblem } from '../../lib/incidents/incidents.ts'
import type { Incident } from '../../lib/incidents/store.ts'
import type { ProjectChange } from '../../lib/workspaces/projects/types.ts'
import { describeDown } from '../checks/down.ts'
import { part } from '../components/labels.ts'
import { shown } from '../components/safe-text.ts'
import { columns, type TextColumn } from '../components/text-table.ts'
import { projectLines } from './projects.ts'

export type ReportInput = {
  snapshot: ClusterSnapshot
  /** The most urgent first. */
  problems: readonly PresentProblem[]
  downChecks?: readonly CheckState[]
  /** The outages that a mute keeps out of `problems`. */
  leftAlone?: readonly Incident[]
  /** Incidents that ended within the last day. */
  ended: readonly Incident[]
  /** Guests and nodes that came, went, moved or were renamed within the last day, as sentences. */
  changes?: readonly string[]
  /** Of the last day. */
  projectChanges?: readonly ProjectChange[] | undefined
  /** Approvals that wait. */
  waiting: number
  /** Actions of the last day. */
  actions: number
  /** US dollars spent on models today; undefined without a model. */
  spent?: number | undefined
}

export type NodeLine = {
  name: string
  cpu: string
  memory: string
  disk: string
  hottest: string
}

export type DailyReport = {
  /** `HomeCluster: nothing is down, 2 open problems` */
  subject: string
  /** The most important sentence. */
  first: string
  isDown: boolean
  /** What follows it, if anything does. */
  lead: string
  /** Numbers of the cluster, as a figure and its words. */
  figures: [figure: string, words: string][]
  /** `incident`: its number. */
  lookAt: { text: string; next: string; incident?: number }[]
  happened: string[]
  jarvis: string
  nodes: NodeLine[]
}

/** Longer lists end with one line that names the rest. */
const MOST_TO_LOOK_AT = 5
const MOST_LEFT_ALONE = 3
const MOST_HAPPENED = 4
const MOST_CHANGES = 5
const MOST_NAMED = 12

/** `3 of 4 nodes up`, `nodes up: unknown` */
export const figureText = ([figure, words]: DailyReport['figures'][number]): string =>
  figure === 'unknown' ? `${words}: unknown` : `${figure} ${words}`

export const reportOf = (input: ReportInput): DailyReport => {
  const { snapshot, problems, ended, downChecks = [] } = input
  const down = problems.filter((p) => p.severity === 'crit')
  const others = problems.filter((p) => p.severity !== 'crit')
  const name = hasSeveralSites(snapshot) ? 'All sites' : shown(snapshot.cluster.name, 'Cluster')
  const [calm, calmSentence] = isKnown(snapshot)
    ? ['nothing is down', 'Nothing is down.']
    : ['state unknown', 'The state of the cluster is unknown.']
  const worst = down.slice(0, 3)
  const unnamed = downChecks.filter(({ check }) => !worst.some((one) => one.name === check.name))
  // The checks that are down are named anyway.
  const leftAlone = (input.leftAlone ?? []).filter(({ outage }) => !outage?.checks.length)
  const outages = [...worst.map(sentenceOf), ...leftAloneLines(leftAlone), describeDown(unnamed)]
    .join(' ')
    .trim()
  const ofMuted = leftAlone.length === 0 ? calm : `${count(leftAlone.length, 'outage')} left alone`
  const ofChecks = downChecks.length === 0 ? ofMuted : `${count(downChecks.length, 'check')} down`
  const state = down.length === 0 ? ofChecks : count(down.length, 'critical problem')
  const look =
    others.length === 0
      ? ''
      : `, ${count(others.length, down.length === 0 ? 'open problem' : 'other problem')}`
  return {
    subject: `${name}: ${state}${look}`,
    first: outages || calmSentence,
    isDown: outages !== '',
    lead: leadOf(others.length, ended.length),
    figures: figuresOf(snapshot, ended),
    lookAt: linesOf(
      [...down.slice(3), ...others],
      MOST_TO_LOOK_AT,
      (p) => ({
        text: sentenceOf(p) + forecastOf(p, snapshot),
        next: shown(p.nextStep, ''),
        incident: p.incident,
      }),
      (rest) => ({ text: `Also: ${rest}`, next: '' }),
    ),
    happened: happenedLines(input),
    jarvis: jarvisLine(input),
    nodes: snapshot.nodes.map(nodeLine),
  }
}

const leftAloneLines = (incidents: readonly Incident[]): string[] =>
  linesOf(
    incidents,
    MOST_LEFT_ALONE,
    (one) => `${sentenceOf(one)} ${describeLeftAlone(one)}`,
    (rest) => `Also left alone: ${rest}`,
  )

/** A storage that is nearly full has no second problem for its trend. */
const forecastOf = ({ kind, object }: PresentProblem, { storages }: ClusterSnapshot): string => {
  const days = storages.find(({ id }) => keyOf('storage', id) === object)?.fullInDays
  return kind === 'storage.full' && days !== undefined
    ? ` It lasts ${days < 1 ? 'less than a day' : `about ${count(Math.floor(days), 'day')}`}.`
    : ''
}

const happenedLines = ({ ended, changes = [], projectChanges = [] }: ReportInput): string[] => {
  const more = changes.length - MOST_CHANGES
  const named = [
    ...changes.slice(0, MOST_CHANGES),
    ...(more > 0 ? [`${more} more in Events.`] : []),
  ]
  const changed = [
    ...(named.length > 0 ? [`Changed: ${named.join(' ')}`] : []),
    ...projectLines(projectChanges),
  ]
  const most = MOST_HAPPENED - changed.length
  const briefOf = (incident: Incident): string => shown(withStop(titleOf(incident)))
  return [
    ...linesOf(ended, most, endedLine, (rest) => `Also resolved: ${rest}`, briefOf),
    ...changed,
  ]
}

const leadOf = (others: number, ended: number): string =>
  [
    ended === 0 ? '' : `${count(ended, 'problem')} ${ended === 1 ? 'is' : 'are'} resolved.`,
    others === 0 ? '' : `${count(others, 'problem')} ${others === 1 ? 'needs' : 'need'} attention.`,
  ]
    .filter(Boolean)
    .join(' ')

export const sentenceOf = (problem: Told) => shown(problemSentence(problem))

/** A line each, and one that names the rest. */
export const linesOf = <T extends Told, R>(
  all: readonly T[],
  most: number,
  lineOf: (one: T) => R,
  restOf: (sentences: string) => R,
  briefOf: (one: T) => string = sentenceOf,
): R[] => {
  if (all.length <= most) return all.map(lineOf)
  const rest = all.slice(most - 1)
  const more = rest.length - MOST_NAMED
  const sentences = rest.slice(0, MOST_NAMED).map(briefOf)
  if (more > 0) sentences.push(`${more} more in Incidents.`)
  return [...all.slice(0, most - 1).map(lineOf), restOf(sentences.join(' '))]
}

/** False without a current reading, as after the token was revoked. */
const isKnown = ({ parts, nodes, now }: ClusterSnapshot): boolean =>
  isFresh(parts.resources, now) && nodes.some(({ reach }) => reach !== 'unknown')

const figuresOf = (
  snapshot: ClusterSnapshot,
  ended: readonly Incident[],
): DailyReport['figures'] => {
  const { nodes, guests, backups, parts } = snapshot
  const real = guests.filter((g) => !g.template)
  const up = real.filter((g) => g.condition === 'running').length
  const numbers = new Set(real.map((g) => guestRef(g)))
  const kept = backups.filter((b) => numbers.has(guestRef(b)) && b.last).length
  const isSeen = isKnown(snapshot)
  const share = (isRead: boolean, some: number, all: number) =>
    isRead ? `${some} of ${all}` : 'unknown'
  return [
    [share(isSeen, nodes.filter((n) => n.reach === 'online').length, nodes.length), 'nodes up'],
    [share(isSeen, up, real.length), 'guests running'],
    [share(parts.backups.at !== undefined, kept, real.length), 'backed up'],
    [String(ended.length), ended.length === 1 ? 'incident resolved' : 'incidents resolved'],
  ]
}

/** `303 web crashed. 303 web is back after 5 min. alice started it.` */
export const endedLine = (incident: Incident): string => shown(incidentSentence(incident))

const jarvisLine = ({ actions, waiting, spent }: ReportInput): string =>
  [
    `${actions === 0 ? 'No actions' : count(actions, 'action')} in 24 hours.`,
    waiting > 0 ? `${count(waiting, 'approval')} pending.` : '',
    spent === undefined ? '' : `Models cost ${dollars(spent)} today.`,
  ]
    .filter(Boolean)
    .join(' ')

const nodeLine = (n: NodeState): NodeLine => {
  const heat = n.temperatures?.hottest
  return {
    name: shown(n.name),
    cpu: n.reach === 'online' ? percent(n.cpu) : n.reach,
    memory: percent(part(n.memory)),
    disk: percent(part(n.root)),
    hottest: heat ? `${Math.round(heat.celsius)}\u2009°C` : '–',
  }
}

const nodeColumns: TextColumn<NodeLine>[] = [
  { head: 'NODE', text: (n) => n.name },
  { head: 'CPU', text: (n) => n.cpu },
  { head: 'MEMORY', text: (n) => n.memory },
  { head: 'DISK', text: (n) => n.disk },
  { head: 'HOTTEST', text: (n) => n.hottest },
]

/** For a terminal, a phone, and mail programs without HTML. */
export const reportText = (r: DailyReport): string =>
  [
    r.first,
    r.figures.map(figureText).join(', '),
    ...r.lookAt.map(({ text, next }) => `- ${[text, next].filter(Boolean).join(' ')}`),
    ...r.happened,
    r.jarvis,
    '',
    ...columns(nodeColumns, r.nodes),
  ]
    .join('\n')
    .replace(/\u2009/g, ' ')
