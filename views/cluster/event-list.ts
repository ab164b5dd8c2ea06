/** The events of one object, newest first, as a list and as marks in the graphs. */
import { html } from 'hono/html'
import type { Events, Severity } from '../../lib/base/events/types.ts'
import { timeOfDay } from '../../lib/base/format.ts'
import { glyph, type Icon, icon } from '../components/icons.ts'
import { iso } from '../components/panel-frame.ts'
import { shown } from '../components/safe-text.ts'
import { taskTypeWords } from '../components/task-types.ts'
import type { Html } from '../layout.ts'
import { historyOf } from '../panels/history.ts'
import type { EventLine } from '../panels/types.ts'
import type { GraphMark } from './graphs.ts'
import { dayOf } from './time-range.ts'

type Moment = { now: number; timeZone: string }

const icons: Record<string, Icon> = {
  guest: 'box',
  node: 'rack',
  task: 'clock',
  job: 'clock',
  action: 'hand',
  storage: 'box',
  backup: 'box',
  approval: 'hand',
  incident: 'eye',
  stop: 'pause',
  session: 'key',
  token: 'key',
  disk: 'box',
  server: 'power',
}

/** Warnings and failures have the sign of a state, other events the icon of their subject. */
export const signOf = (severity: Severity, kind: string): Html => {
  if (severity === 'crit') return glyph('failed', 'critical')
  if (severity === 'warn') return glyph('attention', 'warning')
  if (severity === 'good') return glyph('well', 'good')
  return icon(icons[kind.slice(0, kind.indexOf('.'))] ?? 'grid')
}

/** `14:18:45` today, `18 Nov` before. */
const when = (at: number, { now, timeZone }: Moment) =>
  now - at < 86_400_000 ? timeOfDay(at, timeZone) : dayOf(at, timeZone)

export const feedOf = (events: readonly EventLine[], m: Moment): Html =>
  html`<ol class="feed">${historyOf(events).map(
    (e) =>
      html`<li data-severity="${e.severity}"><time
  datetime="${iso(e.at)}">${when(e.at, m)}</time>${signOf(e.severity, e.kind)}<p>${e.href ? html`<a href="${e.href}">${e.text}</a>` : e.text}</p></li>
`,
  )}</ol>`

export const feedLines = (events: readonly EventLine[], m: Moment): string[] =>
  events.length === 0
    ? ['  Nothing.']
    : historyOf(events).map((e) => `  ${when(e.at, m).padEnd(6)}  ${e.text}`)

type Short = { [K in keyof Events]?: (payload: Events[K]) => string | undefined }

/** Short words for marks in graphs; other kinds of events have no mark. */
const shorts: Short = {
  'guest.condition': (e) => (e.to === 'unknown' ? undefined : shown(e.to)),
  'guest.moved': (e) => `moved to ${shown(e.to).slice(0, 20)}`,
  'node.lost': () => 'offline',
  'node.back': () => 'back',
  'storage.lost': () => 'not available',
  'storage.back': () => 'available',
  'storage.filling': () => 'filling up',
  'task.finished': (e) =>
    e.outcome === 'failed' ? `${taskTypeWords(e.type).slice(0, 20)} failed` : undefined,
}

export const marksOf = (events: readonly EventLine[], timeZone: string): GraphMark[] =>
  events.flatMap((e) => {
    const words = (
      shorts[e.kind as keyof Events] as ((p: unknown) => string | undefined) | undefined
    )?.(e.payload)
    return words ? [{ at: e.at, text: `${words} ${timeOfDay(e.at, timeZone)}` }] : []
  })
