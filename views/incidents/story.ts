/** What happened during an incident, as steps with their times. */

import { html } from 'hono/html'
import { capitalised, withStop } from '../../lib/base/format.ts'
import { actionSentence, withoutPaths, YOU } from '../../lib/base/sentences/actions.ts'
import { type ActionProgress, joinActions } from '../../lib/base/sentences/facts.ts'
import { endText } from '../../lib/base/sentences/incidents.ts'
import type { IncidentLogEntry } from '../../lib/incidents/store.ts'
import { whenOf } from '../cluster/time-range.ts'
import { glyph, type StateSign } from '../components/icons.ts'
import { iso } from '../components/panel-frame.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'
import { withPathBreaks } from './path-breaks.ts'

type Now = { now: number; timeZone: string }

/** One thing that happened. `author`: of a note, whose text does not name them. */
export type TimelineRow = { at: number; text: string; sign: StateSign; author?: string | undefined }

/** Only an action has a `round`, which counts how often its incident had been reopened. */
type Row = TimelineRow & { round: number | undefined }

/** `isExplained`: a row before the end names the action that brought it. */
const textOf = (
  { what, text, who, action, cause }: IncidentLogEntry,
  isExplained: boolean,
  reason: string | undefined,
): string => {
  if (what === 'opened') return withStop(`Detected: ${text}`)
  if (what === 'returned') return withStop(`Reopened: ${text}`)
  if (what === 'worse') return withStop(`Worse: ${text}`)
  if (what === 'state') return `${who} acknowledged the incident.`
  if (what === 'ended') return isExplained ? 'Resolved.' : `${capitalised(endText(cause))}.`
  if (!action) return who === 'Jarvis' ? withoutPaths(text) : text
  const { phrase, outcome, result, job } = action
  // A job may have made its change and then undone it, so "could not" would be untrue.
  if (job && outcome === 'failed')
    return `${actionSentence(who ?? 'Somebody', phrase, 'tried')} ${reason ?? result ?? 'That did not work.'}`
  return `${actionSentence(who ?? 'Somebody', phrase, result ? 'begun' : outcome)} ${reason ?? result ?? ''}`.trim()
}

const signs: { [key in IncidentLogEntry['what'] | ActionProgress]?: StateSign } = {
  opened: 'attention',
  returned: 'attention',
  worse: 'failed',
  ended: 'proven',
  running: 'working',
}

/** A repair notes the error of its action right after that action has failed. */
const NOTED_WITHIN_MS = 5000

const listErrorNotes = (log: readonly IncidentLogEntry[]): IncidentLogEntry[] =>
  log.filter(({ what, who, at }, index) => {
    const last = log[index - 1]
    return (
      what === 'note' &&
      who === 'Jarvis' &&
      last?.action?.outcome === 'failed' &&
      at - last.at < NOTED_WITHIN_MS
    )
  })

/** The row of the action says already what has failed. */
const extractReason = ({ text }: IncidentLogEntry): string =>
  capitalised(withoutPaths(text).replace(/^.*? failed: /, ''))

/** Of the same try, only the last one keeps its row. */
const joinTries = (rows: readonly Row[]): TimelineRow[] =>
  rows.flatMap(({ round, ...row }, index) => {
    const isSame = (one: Row): boolean => one.round === round && one.text === row.text
    if (round === undefined) return row
    if (rows.findLastIndex(isSame) > index) return []
    const times = rows.filter(isSame).length
    return times > 1 ? { ...row, text: `${row.text} (${times} times)` } : row
  })

/** The log as people read it. A step gets its tick only if the incident has ended after it. */
export const timelineOf = (log: readonly IncidentLogEntry[], reader?: string): TimelineRow[] => {
  const rows: Row[] = []
  let actor: string | undefined
  let round = 0
  const errors = listErrorNotes(log)
  const entries = joinActions(log.filter((one) => !errors.includes(one)))
  for (const [index, entry] of entries.entries()) {
    const { at, what, who, action, cause } = entry
    const told = reader && who === reader ? { ...entry, who: YOU } : entry
    const isExplained = cause?.is === 'action' && cause.who === actor
    const error = action && errors.find((one) => log[log.indexOf(one) - 1]?.action === action)
    const text = shown(textOf(told, isExplained, error && extractReason(error)))
    const author = what === 'note' && who && who !== 'Jarvis' ? shown(who) : undefined
    const hasHelped =
      action?.outcome === 'done' &&
      entries.slice(index + 1).find((one) => one.action || one.what === 'ended')?.what === 'ended'
    const sign = hasHelped ? 'proven' : (signs[action?.outcome ?? what] ?? 'off')
    if (what === 'returned') round++
    rows.push({ at, text, sign, author, round: action && round })
    if (action || what === 'returned') actor = who
  }
  return joinTries(rows)
}

/** For text without markup. */
export const rowText = ({ text, author }: TimelineRow): string =>
  author ? `${text} (${author})` : text

export const steps = (rows: readonly TimelineRow[], m: Now): Html =>
  html`<ol class="story">${rows.map(
    ({ at, text, sign, author }) => html`<li>${glyph(sign)}<p>${withPathBreaks(text)}${
      author ? html` <span class="note">by ${author}</span>` : ''
    }</p><time class="fig" datetime="${iso(at)}">${whenOf(at, m)}</time></li>
`,
  )}</ol>`
