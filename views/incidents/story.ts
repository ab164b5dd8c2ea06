/** What happened during an incident: as steps with their times, and as a line from down to proven. */
import { html } from 'hono/html'
import { actionSentence, withoutPaths } from '../../lib/base/account/actions.ts'
import {
  isMerged,
  joinActions,
  type LoggedAction,
  type Progress,
} from '../../lib/base/account/facts.ts'
import { endText } from '../../lib/base/account/incidents.ts'
import { capitalised, duration, withStop } from '../../lib/base/format.ts'
import type { Incident, LogEntry } from '../../lib/incidents/store.ts'
import { whenOf } from '../cluster/time-range.ts'
import { glyph, type State } from '../components/icons.ts'
import { iso } from '../components/panel-frame.ts'
import { cut, shown } from '../components/safe-text.ts'
import type { Moment } from '../components/timeline.ts'
import type { Html } from '../layout.ts'

type Now = { now: number; timeZone: string }

/** One thing that happened. `author`: of a note, whose text does not name them. */
export type TimelineRow = { at: number; text: string; sign: State; author?: string | undefined }

/** `isExplained`: a row before the end names the action that brought it. */
const textOf = ({ what, text, who, action, cause }: LogEntry, isExplained: boolean): string => {
  if (what === 'opened') return withStop(`Detected: ${text}`)
  if (what === 'returned') return withStop(`Reopened: ${text}`)
  if (what === 'worse') return withStop(`Worse: ${text}`)
  if (what === 'state') return `${who} acknowledged the incident.`
  if (what === 'ended') return isExplained ? 'Resolved.' : `${capitalised(endText(cause))}.`
  if (!action) return who === 'Jarvis' ? withoutPaths(text) : text
  const { name, outcome, result } = action
  return `${actionSentence(who ?? 'Somebody', name, result ? 'begun' : outcome)} ${result ?? ''}`.trim()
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
  let actor: string | undefined
  for (const entry of joinActions(log)) {
    const { at, what, who, action, cause } = entry
    const text = shown(textOf(entry, cause?.is === 'action' && cause.who === actor))
    const author = what === 'note' && who && who !== 'Jarvis' ? shown(who) : undefined
    rows.push({ at, text, sign: signs[action?.outcome ?? what] ?? 'off', author })
    if (action || what === 'returned') actor = who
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

/** `Start` for `Start 303 homeassistant`, and `done` for its end. More would run into its neighbours. */
const shortened = ({ name, outcome }: LoggedAction): string =>
  outcome === 'running' ? shown(name.split(' ')[0]) : outcome

/** The first sight, the newest events, and the end or now. */
const pointsOf = (i: Incident, log: readonly LogEntry[], now: number): Point[] => {
  const told = log.filter(({ what }) => what === 'action' || what === 'returned')
  const hasActed = (before: number) => told.some(({ what, at }) => what === 'action' && at < before)
  const last: Point =
    i.endedAt === undefined
      ? { at: now, text: 'now', way: hasActed(now) ? 'back' : 'down' }
      : {
          at: i.endedAt,
          text: isMerged(i) ? 'merged' : 'resolved',
          way: hasActed(i.endedAt) ? 'back' : 'down',
          proven: !isMerged(i),
        }
  return [
    { at: i.seenSince, text: 'detected', way: 'down' },
    ...told.slice(-(MOST_MOMENTS - 2)).map(
      ({ at, what, action }): Point => ({
        at,
        text: action ? cut(shortened(action), 12) : 'reopened',
        way: what === 'action' && hasActed(at) ? 'back' : 'down',
      }),
    ),
    last,
  ]
}

export type Story = { moments: Moment[]; label: string }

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
