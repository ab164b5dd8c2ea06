/** What happened during an incident: as steps with their times, and as a line from down to proven. */
import { html } from 'hono/html'
import { duration } from '../../lib/base/format.ts'
import { BY_ITSELF } from '../../lib/base/incident-ends.ts'
import type { Incident, LogEntry } from '../../lib/incidents/store.ts'
import { whenOf } from '../cluster/time-range.ts'
import { glyph, type State } from '../components/icons.ts'
import { iso } from '../components/panel-frame.ts'
import { cut, shown } from '../components/safe-text.ts'
import { type Moment, timeline } from '../components/timeline.ts'
import type { Html } from '../layout.ts'

type Now = { now: number; timeZone: string }

/** `Detected: crashed`, `Start: done`, `Auto-resolved`. */
export const entryText = ({ what, text }: LogEntry): string => {
  const words = shown(text)
  if (what === 'opened') return `Detected: ${words}`
  if (what === 'returned') return `Reopened: ${words}`
  if (what !== 'ended') return words
  return text === BY_ITSELF ? 'Auto-resolved' : `Resolved (${words})`
}

const signs: { [what in LogEntry['what']]?: State } = {
  opened: 'attention',
  returned: 'attention',
  worse: 'failed',
  ended: 'proven',
}

/** Only the last entry can be an action that is still running. */
const signOf = ({ what, text }: LogEntry, isLast: boolean): State => {
  if (what !== 'action') return signs[what] ?? 'off'
  if (/ done$/.test(text)) return 'proven'
  return isLast ? 'working' : 'off'
}

export const steps = (log: readonly LogEntry[], m: Now): Html =>
  html`<ol class="story">${log.map(
    (e) => html`<li>${glyph(signOf(e, e === log.at(-1)))}<p>${entryText(e)}${
      e.who ? html` <span class="note">by ${shown(e.who)}</span>` : ''
    }</p><time class="fig" datetime="${iso(e.at)}">${whenOf(e.at, m)}</time></li>
`,
  )}</ol>`

const MOST_MOMENTS = 6
/** Words of neighbours would touch below this share of the line. */
const LEAST_GAP = 0.18

type Point = { at: number; text: string; way: Moment['way']; proven?: boolean }

/** `Start` for `Start 303 homeassistant`, and `done` for its end. */
const shortened = (action: string, { name }: Incident): string =>
  shown(/: (\w+)$/.exec(action)?.[1] ?? action.replace(` ${name}`, ''))

/** The first sight, the newest events, and the end or now. */
const pointsOf = (i: Incident, log: readonly LogEntry[], now: number): Point[] => {
  const told = log.filter(({ what }) => what === 'action' || what === 'returned')
  const hasActed = (before: number) => told.some(({ what, at }) => what === 'action' && at < before)
  const last: Point =
    i.endedAt === undefined
      ? { at: now, text: 'now', way: hasActed(now) ? 'back' : 'down' }
      : {
          at: i.endedAt,
          text: 'resolved',
          way: hasActed(i.endedAt) ? 'back' : 'down',
          proven: true,
        }
  return [
    { at: i.seenSince, text: 'detected', way: 'down' },
    ...told.slice(-(MOST_MOMENTS - 2)).map(
      ({ at, what, text }): Point => ({
        at,
        text: what === 'returned' ? 'reopened' : cut(shortened(text, i), 18),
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
