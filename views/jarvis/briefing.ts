/** What Jarvis says unasked: what is so, what he has done since the reader last looked, and what he needs. */

import { createHash } from 'node:crypto'
import { days } from '../../lib/base/clock.ts'
import { count, namePartOfDay } from '../../lib/base/format.ts'
import { isClosed, isMerged } from '../../lib/base/sentences/facts.ts'
import { putInFirstPerson } from '../../lib/base/sentences/first-person.ts'
import {
  describeLiberty,
  describeRecovery,
  incidentSentence,
} from '../../lib/base/sentences/incidents.ts'
import { paths } from '../../lib/base/urls.ts'
import type { ClusterSnapshot } from '../../lib/cluster/state/types.ts'
import type { PresentProblem } from '../../lib/incidents/incidents.ts'
import type { Incident } from '../../lib/incidents/store.ts'
import { describeStates, listTiles, type Tile } from '../applications/tiles.ts'
import { describeDown } from '../checks/down.ts'
import { judged } from '../checks/state.ts'
import { sentenceOf } from '../cluster/headline.ts'
import { shown } from '../components/safe-text.ts'
import { tellProblem } from '../incidents/lead.ts'
import type { TimelineRow } from '../incidents/story.ts'
import { historyOf } from '../panels/history.ts'
import { shortenPaths } from '../panels/incidents.ts'
import type { PanelData } from '../panels/types.ts'
import { nameCause } from './readings.ts'
import { findState, isBlind, type JarvisState, listUrgent } from './state.ts'

export type Listener = {
  /** The name of the account, which Jarvis calls "you". */
  name?: string | undefined
  address?: string | undefined
  /** When this device last showed a briefing (ms). */
  lookedAt: number
}

export type PastRow = TimelineRow & {
  href?: string | undefined
  incident?: Incident
  /** It is listed, but Jarvis does not open with it. */
  isAside?: boolean
}

export type Briefing = {
  state: JarvisState
  /** Empty during an outage. */
  greeting: string
  /** What is so. The dashboard has its own headline and its list of problems for that. */
  verdict: string
  why: string
  /** What he is doing or needs. */
  need: string
  /** The newest thing that has happened since the reader looked, or else a remark. */
  news: string
  /** The other problems, besides that of `state`. */
  others: PresentProblem[]
  /** What is over, the newest first, without the row that `news` tells. */
  past: PastRow[]
}

/** He makes one remark a day. None claims anything but that no problem is open. */
const REMARKS = [
  'I have nothing to repair, and I bear it bravely.',
  'The machines are behaving. I remain suspicious, as is my duty.',
  'I could invent a crisis, but I gather that you prefer it this way.',
  'It is all rather uneventful. I take that as a compliment.',
  'Nothing needs you at present. I trust that you will find some use for the time.',
  'I am keeping an eye on things, and they seem to know it.',
  'I shall let you know the moment that it becomes interesting.',
]

/** An owner should see who has been given access, without looking for it. */
const OF_ACCESS = /^(account|token|factor|safety)\./
const MOST_PAST = 6
const SIGNS = { info: 'off', good: 'proven', warn: 'attention', crit: 'failed' } as const

const describeNeed = ({ is, problem }: JarvisState, extra: PanelData): string => {
  if (is === 'stopped') return 'I shall change nothing until you release STOP.'
  if (is === 'blind') return 'I cannot vouch for anything until the cluster answers.'
  if (!problem) {
    if (is === 'repairing') return 'I am making sure that the repair holds.'
    if (is === 'examining') return 'I am looking into it.'
    return is === 'waiting' ? 'A request is waiting for your approval.' : ''
  }
  // The name of a failed task or job is a title, such as "Backup of 103".
  const isTitle = /^(task|backup|job)\.failed$/.test(problem.kind)
  const name = isTitle ? `“${shown(problem.name)}”` : shown(nameCause(problem))
  if (is === 'repairing') return `I am repairing ${name}.`
  if (is === 'examining') return `I am examining ${name}.`
  const { button, isQuestion } = problem.step ?? {}
  if (isQuestion) return `I need your answer about ${name}.`
  if (extra.approvalOf?.(problem.incident) !== undefined || (button && !button.isPage))
    return `I know what to try for ${name}, and need your approval.`
  return `I am afraid that I need your help with ${name}.`
}

const listShown = (snapshot: ClusterSnapshot, extra: PanelData): Tile[] =>
  listTiles(snapshot, extra).filter(({ isHidden, state }) => !isHidden && state !== 'removed')

const describeUnwell = (tiles: readonly Tile[]): string =>
  describeStates(tiles, ['down', 'degraded'])

/** A muted outage has no problem, so the verdict claims only what the readings show. */
const describeCalm = (snapshot: ClusterSnapshot, extra: PanelData): string => {
  const lost = snapshot.nodes.filter(({ reach }) => reach !== 'online').length
  if (lost > 0) return `${count(lost, 'node')} ${lost === 1 ? 'is' : 'are'} not online.`
  const tiles = listShown(snapshot, extra)
  const unwell = describeUnwell(tiles)
  if (unwell) return shown(unwell)
  const checks = judged(snapshot, extra).filter(({ check }) => check.origin !== 'environment')
  return checks.length > 0 &&
    checks.every(({ is }) => is === 'up') &&
    tiles.every(({ state }) => state === 'up')
    ? 'All services are up.'
    : 'I have no outage to report.'
}

const tellEnd = (incident: Incident, at: number, { name }: Listener): PastRow[] => {
  const { end, id, severity } = incident
  if (!end || severity === 'info' || isMerged(incident)) return []
  const { headline, how } = describeRecovery(incident, end, name)
  const text = end.isOneOff ? incidentSentence(incident) : `${headline}. ${how}`.trim()
  const sign = end.isOneOff || end.awaitsData || isClosed(incident) ? 'attention' : 'proven'
  return [
    { at, sign, text: shortenPaths(shown(text), incident), href: paths.incident(id), incident },
  ]
}

/** Logins and other routine stay on the page Activity, and an open problem has its own place on the screen. */
const listPast = (extra: PanelData, listener: Listener, tellsClearing: boolean): PastRow[] => {
  const { events, incidents, clearing = [], now } = extra
  const ends = [...(tellsClearing ? clearing : []), ...(incidents?.ended ?? [])].flatMap((one) =>
    tellEnd(one, one.endedAt ?? now, listener),
  )
  const recent = historyOf(events).flatMap(
    ({ at, text, href, severity, kind, events: steps }): PastRow | [] => {
      const { incident, job, action } = steps[0]?.episode ?? {}
      const isWarning = severity === 'warn' || severity === 'crit'
      if (!steps[0]?.episode && (isWarning || OF_ACCESS.test(kind)))
        return { at, text, sign: SIGNS[severity], isAside: true }
      if (incident || !(job || action)) return []
      const isRemedy = (one: Incident): boolean =>
        steps.some(({ subject }) => subject === one.object) &&
        one.end?.cause.is === 'action' &&
        at >= one.openedAt &&
        at <= (one.endedAt ?? now)
      if (!isWarning && [...clearing, ...(incidents?.ended ?? [])].some(isRemedy)) return []
      return { at, text, href, sign: SIGNS[severity] }
    },
  )
  return [...ends, ...recent]
    .sort((a, b) => b.at - a.at)
    .map((row) => ({ ...row, text: putInFirstPerson(row.text) }))
}

const tellNews = ({ incident, text }: PastRow): string =>
  shown(incident && describeLiberty(incident), text)

const tellOutage = (
  { problem }: JarvisState,
  snapshot: ClusterSnapshot,
  extra: PanelData,
): Pick<Briefing, 'verdict' | 'why'> | undefined => {
  if (isBlind(snapshot, extra.now))
    return { verdict: sentenceOf(snapshot, extra).first, why: describeDown(extra.downChecks) }
  if (problem) return tellProblem(problem)
  const down = describeDown(extra.downChecks)
  return down ? { verdict: down, why: '' } : undefined
}

/** `standsAlone`: no list of problems is on the same screen. */
export const writeBriefing = (
  snapshot: ClusterSnapshot,
  extra: PanelData,
  listener: Listener,
  standsAlone: boolean,
): Briefing => {
  const { now, timeZone } = extra
  const state = findState(snapshot, extra)
  const urgent = listUrgent(extra)
  const others = urgent.filter((one) => one !== state.problem)
  const need = describeNeed(state, extra)
  const outage = tellOutage(state, snapshot, extra)
  // Below a sentence about a problem, an aside would read as that problem.
  const past = listPast(extra, listener, standsAlone)
    .filter(({ isAside }) => !isAside || (!outage && urgent.length === 0))
    .slice(0, MOST_PAST)
  if (outage) return { ...outage, state, greeting: '', need, news: '', others, past }
  const unseen = past.filter(({ at, isAside }) => !isAside && at > listener.lookedAt)
  const newest = unseen.find(({ incident }) => incident) ?? unseen[0]
  const isAtEase =
    state.is === 'watching' &&
    urgent.length === 0 &&
    !extra.clearing?.length &&
    !describeUnwell(listShown(snapshot, extra))
  const remark = isAtEase ? REMARKS[Math.floor(now / days(1)) % REMARKS.length]! : ''
  const address = listener.address ? `, ${shown(listener.address)}` : ''
  return {
    state,
    greeting: `Good ${namePartOfDay(now, timeZone)}${address}.`,
    verdict: describeCalm(snapshot, extra),
    why: '',
    need: need || mentionWarnings(urgent.length),
    news: newest ? tellNews(newest) : remark,
    others,
    past: past.filter((row) => row !== newest),
  }
}

const mentionWarnings = (warnings: number): string => {
  if (warnings === 0) return ''
  return `Nothing is on fire, but ${warnings === 1 ? 'one matter deserves' : 'some matters deserve'} a look when you have a moment.`
}

/** The gist changes whenever the briefing of any reader may have changed. */
export const gistOf = (snapshot: ClusterSnapshot, extra: PanelData): string => {
  const facts = [
    findState(snapshot, extra).is,
    isBlind(snapshot, extra.now) || describeCalm(snapshot, extra),
    namePartOfDay(extra.now, extra.timeZone),
    describeDown(extra.downChecks),
    extra.events.find(({ kind }) => /^(action|job|incident)\./.test(kind))?.id,
    extra.clearing?.length,
    extra.safety?.level,
    listUrgent(extra).map((one) => [one.incident, one.says, one.words, one.nextStep, one.state]),
  ]
  return createHash('sha256').update(JSON.stringify(facts)).digest('base64url').slice(0, 8)
}
