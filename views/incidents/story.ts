/** What happened during an incident, as steps with their times. */

import { html } from 'hono/html'
import { capitalised, withStop } from '../../lib/base/format.ts'
import { withoutPaths, YOU } from '../../lib/base/sentences/actions.ts'
import type { Outcome } from '../../lib/base/sentences/facts.ts'
import { endText } from '../../lib/base/sentences/incidents.ts'
import { describeRecord, type WorkRecord } from '../../lib/base/sentences/record.ts'
import { paths } from '../../lib/base/urls.ts'
import type { FindingButton } from '../../lib/incidents/problems/types.ts'
import type { IncidentLogEntry } from '../../lib/incidents/store.ts'
import { whenOf } from '../cluster/time-range.ts'
import { glyph, type StateSign } from '../components/icons.ts'
import { iso } from '../components/panel-frame.ts'
import { shown } from '../components/safe-text.ts'
import { undoButtons } from '../jobs/progress.ts'
import type { Html } from '../layout.ts'
import { withPathBreaks } from './path-breaks.ts'

type Now = { now: number; timeZone: string }

/** An entry of the log. An action has its `record`, and the `error` that its repair has noted. */
export type TimelineEntry = IncidentLogEntry & { record?: WorkRecord; error?: string | undefined }

/** One thing that happened. `author`: of a note, whose text does not name them. */
export type TimelineRow = {
  at: number
  text: string
  sign: StateSign
  author?: string | undefined
  job?: number | undefined
}

/** Only an action has a `round`, which counts how often its incident had been reopened. */
type Row = TimelineRow & { round: number | undefined }

/** `isExplained`: a row before the end names the action that brought it. */
const textOf = (
  { what, text, who, record, error, cause }: TimelineEntry,
  isExplained: boolean,
  reader: string | undefined,
): string => {
  if (what === 'opened') return withStop(`Detected: ${text}`)
  if (what === 'returned') return withStop(`Reopened: ${text}`)
  if (what === 'worse') return withStop(`Worse: ${text}`)
  if (what === 'state') return `${reader && who === reader ? YOU : who} dismissed the incident.`
  if (what === 'ended') return isExplained ? 'Resolved.' : `${capitalised(endText(cause))}.`
  if (!record) return who === 'Jarvis' ? withoutPaths(text) : text
  return describeRecord(error ? { ...record, reason: extractReason(error) } : record, reader)
}

const signs: { [key in IncidentLogEntry['what'] | Outcome]?: StateSign } = {
  opened: 'attention',
  returned: 'attention',
  worse: 'failed',
  ended: 'proven',
  running: 'working',
}

/** The row of the action says already what has failed. */
const extractReason = (text: string): string =>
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
export const timelineOf = (entries: readonly TimelineEntry[], reader?: string): TimelineRow[] => {
  const rows: Row[] = []
  let actor: string | undefined
  let round = 0
  for (const [index, entry] of entries.entries()) {
    const { at, what, who, action, record, cause } = entry
    const isExplained = cause?.is === 'action' && cause.who === actor
    const text = shown(textOf(entry, isExplained, reader))
    const author = what === 'note' && who && who !== 'Jarvis' ? shown(who) : undefined
    const hasHelped =
      record?.outcome === 'done' &&
      entries.slice(index + 1).find((one) => one.action || one.what === 'ended')?.what === 'ended'
    const sign = hasHelped ? 'proven' : (signs[record?.outcome ?? what] ?? 'off')
    if (what === 'returned') round++
    rows.push({ at, text, sign, author, job: record?.job, round: action && round })
    if (action || what === 'returned') actor = who
  }
  return joinTries(rows)
}

/** For text without markup. */
export const rowText = ({ text, author }: TimelineRow): string =>
  author ? `${text} (${author})` : text

const undoOf = (text: string, button: FindingButton | undefined): Html | '' =>
  button ? undoButtons(text, [button]) : ''

export const steps = (
  rows: readonly TimelineRow[],
  m: Now,
  undos?: ReadonlyMap<number, FindingButton>,
): Html =>
  html`<ol class="story">${rows.map(
    ({ at, text, sign, author, job }) => html`<li>${glyph(sign)}<p>${withPathBreaks(text)}${
      job ? html` <a href="${paths.job(job)}">Job ${job}</a>` : ''
    }${
      author ? html` <span class="note">(${author})</span>` : ''
    }</p><time class="fig" datetime="${iso(at)}">${whenOf(at, m)}</time>${undoOf(text, undos?.get(job ?? 0))}</li>
`,
  )}</ol>`
