/** What happened during an incident: as steps with their times, and as a line from down to proven. */
import { html } from 'hono/html'
import { inTense } from '../../lib/base/action-names.ts'
import { duration } from '../../lib/base/format.ts'
import {
  endText,
  isMerged,
  type Joined,
  joinActions,
  type Progress,
} from '../../lib/base/incident-ends.ts'
import type { Incident, LogEntry } from '../../lib/incidents/store.ts'
import { whenOf } from '../cluster/time-range.ts'
import { glyph, type State } from '../components/icons.ts'
import { iso } from '../components/panel-frame.ts'
import { cut, shown } from '../components/safe-text.ts'
import { type Moment, timeline } from '../components/timeline.ts'
import type { Html } from '../layout.ts'

type Now = { now: number; timeZone: string }

/** One thing that happened. `author`: of a note, whose text does not name them. */
export type TimelineRow = { at: number; text: string; sign: State; author?: string | undefined }

const withStop = (text: string): string => (/[.!?…]$/.test(text) ? text : `${text}.`)
const capitalised = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1)

/** `Resolved after alice started 303 web.` */
export const endSentence = (endedBy: string | undefined): string =>
  withStop(capitalised(shown(endText(endedBy))))

const actionText = ({ who = 'Somebody', text, outcome = 'done' }: Joined<LogEntry>): string => {
  const [plain, past] = [inTense(text, 'plain'), inTense(text, 'past')]
  if (!plain) return `${text} (${who}): ${outcome}.`
  return {
    running: `${who} is ${inTense(text, 'progressive')}.`,
    begun: `${who} began to ${plain}.`,
    done: `${who} ${past}.`,
    warnings: `${who} ${past}, with warnings.`,
    failed: `${who} could not ${plain}.`,
    stopped: `${who} began to ${plain}, but that was stopped.`,
    unknown: `${who} tried to ${plain}. The outcome is unknown.`,
  }[outcome]
}

/** Earlier releases noted this after a repair. */
const REPAIRED = /^Repaired\. [\w -]+ done: (.+)/
/** What lib/runbooks/reports.ts notes when the problem is still there. */
const NOT_REPAIRED = /^[^:]+: (.+ \(job \d+\))$/

/** The row of an action, with what a note says of its result. Undefined for any other note. */
const withResult = (action: Joined<LogEntry>, { text, who }: LogEntry): string | undefined => {
  const failure = who === 'Jarvis' && NOT_REPAIRED.exec(text)?.[1]
  if (failure) return `${actionText(action)} ${failure}`
  const proof = who === action.who && REPAIRED.exec(text)?.[1]
  if (!proof) return undefined
  const result = proof.replace(/^.+?(?= (?:is|has) )/, (subject) =>
    action.text.endsWith(` ${subject}`) ? 'it' : subject,
  )
  return `${actionText(action).slice(0, -1)}: ${result}`
}

/** `isExplained`: a row before the end names the action that brought it. */
const textOf = (entry: Joined<LogEntry>, isExplained: boolean): string => {
  const { what, text, who } = entry
  if (what === 'opened') return withStop(`Detected: ${text}`)
  if (what === 'returned') return withStop(`Reopened: ${text}`)
  if (what === 'worse') return withStop(`Worse: ${text}`)
  if (what === 'state' && text === 'dismissed') return `${who} acknowledged the incident.`
  if (what === 'action') return actionText(entry)
  if (what === 'ended') return isExplained ? 'Resolved.' : endSentence(text)
  return text.replace(REPAIRED, 'Repaired: $1')
}

const signs: { [key in LogEntry['what'] | Progress]?: State } = {
  opened: 'attention',
  returned: 'attention',
  worse: 'failed',
  ended: 'proven',
  running: 'working',
  done: 'proven',
}

/** The log as people read it, with one row for each action. */
export const timelineOf = (log: readonly LogEntry[]): TimelineRow[] => {
  const rows: TimelineRow[] = []
  let last: { action: Joined<LogEntry>; row: TimelineRow; hasResult?: true } | undefined
  for (const entry of joinActions(log)) {
    const { at, what, text, who, outcome } = entry
    const result = what === 'note' && last && !last.hasResult && withResult(last.action, entry)
    if (last && result) {
      last.row.text = shown(result)
      last.hasResult = true
      continue
    }
    const isExplained = last !== undefined && text.startsWith(`${last.action.who}: `)
    const author = what === 'note' && who && who !== 'Jarvis' ? shown(who) : undefined
    const sign = signs[outcome ?? what] ?? 'off'
    const row = { at, text: shown(textOf(entry, isExplained)), sign, author }
    rows.push(row)
    if (outcome) last = { action: entry, row }
    else if (what === 'returned') last = undefined
  }
  return rows
}

/** For text without markup. */
export const rowText = ({ text, author }: TimelineRow): string =>
  author ? `${text} (${author})` : text

export const steps = (rows: readonly TimelineRow[], m: Now): Html =>
  html`<ol class="story">${rows.map(
    ({ at, text, sign, author }) => html`<li>${glyph(sign)}<p>${text}${
      author ? html` <span class="note">by ${author}</span>` : ''
    }</p><time class="fig" datetime="${iso(at)}">${whenOf(at, m)}</time></li>
`,
  )}</ol>`

const MOST_MOMENTS = 6
/** Words of neighbours would touch below this share of the line. */
const LEAST_GAP = 0.18

type Point = { at: number; text: string; way: Moment['way']; proven?: boolean }

/** `Start` for `Start 303 homeassistant`, and `done` for its end. */
const shortened = (action: string, { name }: Incident): string =>
  shown(/: (\w+)$/.exec(action)?.[1] ?? action.replace(` ${name}`, '').replace(/ \d{3,} .*/, ''))

/** The first sight, the newest events, and the end or now. */
const pointsOf = (i: Incident, log: readonly LogEntry[], now: number): Point[] => {
  const told = log.filter(({ what }) => what === 'action' || what === 'returned')
  const hasActed = (before: number) => told.some(({ what, at }) => what === 'action' && at < before)
  const last: Point =
    i.endedAt === undefined
      ? { at: now, text: 'now', way: hasActed(now) ? 'back' : 'down' }
      : {
          at: i.endedAt,
          text: isMerged(i.endedBy) ? 'merged' : 'resolved',
          way: hasActed(i.endedAt) ? 'back' : 'down',
          proven: !isMerged(i.endedBy),
        }
  return [
    { at: i.seenSince, text: 'detected', way: 'down' },
    ...told.slice(-(MOST_MOMENTS - 2)).map(
      ({ at, what, text }): Point => ({
        at,
        text: what === 'returned' ? 'reopened' : cut(shortened(text, i), 12),
        way: what === 'action' && hasActed(at) ? 'back' : 'down',
      }),
    ),
    last,
  ]
}

export type Story = { moments: Moment[]; label: string }

/** `isSmall`: without words, for a row. */
export const storyLine = (i: Incident, log: readonly LogEntry[], m: Now, isSmall = false): Html => {
  const { moments, label } = storyOf(i, log, m)
  return timeline(isSmall ? moments.map((one) => ({ ...one, text: undefined })) : moments, label)
}

/** The first moment has the time of day, the others the time since then. */
export const storyOf = (i: Incident, log: readonly LogEntry[], m: Now): Story => {
  const points = pointsOf(i, log, m.now)
  const span = Math.max(1, points.at(-1)!.at - points[0]!.at)
  let at = 0
  const moments = points.map((point, n): Moment => {
    const share = n === 0 ? 0 : (point.at - points[n - 1]!.at) / span
    at += n === 0 ? 0 : Math.max(LEAST_GAP, share)
    const { way, proven = false } = point
    const time = n === 0 ? whenOf(point.at, m) : duration((point.at - i.seenSince) / 1000)
    return { at, way, proven, text: point.text, time }
  })
  const label = points.map((point) => `${point.text} ${whenOf(point.at, m)}`).join(', ')
  return { moments, label }
}
