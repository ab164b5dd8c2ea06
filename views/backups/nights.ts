/** The last nights of a guest as a bar. A night without a backup is a failed one only with evidence. */
import { html } from 'hono/html'
import { days, hours } from '../../lib/base/clock.ts'
import { count, dateTime } from '../../lib/base/format.ts'
import type { RestoreTest } from '../../lib/cluster/state/past.ts'
import type { BackupState } from '../../lib/cluster/state/types.ts'
import type { Html } from '../layout.ts'

export const NIGHTS = 14

/** Of several in one night, the first counts. */
const WORDS = {
  tested: 'test passed',
  bad: 'corrupt or test failed',
  kept: 'backed up',
  failed: 'failure reported',
  missed: 'run missed',
  unknown: 'not known',
  empty: 'none made, or pruned',
}
type Mark = keyof typeof WORDS
const MARKS = Object.keys(WORDS) as Mark[]

export type Night = { date: string; mark: Mark }

export type NightEvidence = {
  state: BackupState
  /** All backup storages of its site were read. */
  isSure: boolean
  /** The newest first. */
  tests: readonly RestoreTest[]
  /** When a backup of it was seen to have failed (ms). */
  failures: readonly number[]
}

/** The oldest first. A night begins at 18:00, lasts 24 hours, and has the date of its morning. */
export const nightsOf = (
  { state, isSure, tests, failures }: NightEvidence,
  { now, timeZone }: { now: number; timeZone: string },
): Night[] => {
  const dateOf = (at: number): string => dateTime(at + hours(6), timeZone).slice(0, 10)
  const seen = failures.map((at): Night => ({ date: dateOf(at), mark: 'failed' }))
  if (state.job?.missed) seen.push({ date: dateOf(state.job.missed.at), mark: 'missed' })
  // Only the newest and oldest archives are read, so the others count unless those raise a doubt.
  const isInDoubt = state.isOwnerUnknown || state.foreign
  for (const { at, volid, isCorrupt, isOwnerUnknown } of state.points ?? []) {
    if (now - at > days(NIGHTS + 1)) continue
    const test = tests.find(({ backup, outcome }) => backup === volid && outcome !== 'not-run')
    const kept = !test && isOwnerUnknown && isInDoubt ? 'unknown' : 'kept'
    const good = test?.proof === 'checks' ? 'tested' : kept
    seen.push({ date: dateOf(at), mark: isCorrupt || test?.outcome === 'failed' ? 'bad' : good })
  }
  seen.sort((a, b) => MARKS.indexOf(a.mark) - MARKS.indexOf(b.mark))
  const mark = isSure && !state.isIncomplete ? 'empty' : 'unknown'
  const first = Date.parse(dateOf(now)) - days(NIGHTS - 1)
  return Array.from({ length: NIGHTS }, (_, i): Night => {
    const date = new Date(first + days(i)).toISOString().slice(0, 10)
    return seen.find((night) => night.date === date) ?? { date, mark }
  })
}

const marksIn = (nights: readonly Night[]): Mark[] =>
  MARKS.filter((mark) => nights.some((night) => night.mark === mark))

export const nightsBar = (nights: readonly Night[]): Html => {
  const counts = marksIn(nights).map(
    (mark) => `${count(nights.filter((one) => one.mark === mark).length, 'night')}: ${WORDS[mark]}`,
  )
  return html`<span class="nights" role="img" aria-label="${counts.join('; ')}">${nights.map(({ date, mark }) => html`<i data-night="${mark}" title="${date}: ${WORDS[mark]}"></i>`)}</span>`
}

export const nightsLegend = (nights: readonly Night[]): Html =>
  html`<p class="nights-legend" aria-hidden="true">${marksIn(nights).map((mark) => html`<span><i data-night="${mark}"></i>${WORDS[mark]}</span>`)}<span>The newest night is on the right.</span></p>`
