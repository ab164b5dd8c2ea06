/** How the last update of a guest or node has ended. */
import { html } from 'hono/html'
import { age } from '../../lib/base/format.ts'
import { paths } from '../../lib/base/urls.ts'
import type { UpdateKind } from '../../lib/jobs/updates/looks.ts'
import type { UpdateResult } from '../../lib/jobs/updates/results.ts'
import { glyph, type StateSign } from '../components/icons.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'

/**
 * `unchanged`: there was nothing to install, but that does not prove the guest up to date.
 * `interrupted`: it ended after the installation had begun. `unfinished`: before that, or after it was verified.
 */
export type LastRun = Pick<UpdateResult, 'job' | 'at' | 'text'> & {
  outcome:
    | UpdateResult['outcome']
    | 'unchanged'
    | 'rebooted'
    | 'running'
    | 'interrupted'
    | 'unfinished'
  /** Nothing is left to do about it, for example because it was rolled back since. */
  isSettled?: boolean
  /** The images or packages that it was asked to install, if it had a list. */
  names?: string[] | undefined
  /** Only for a guest. */
  kind?: UpdateKind | 'release'
}

const outcomes: Record<LastRun['outcome'], [StateSign, string]> = {
  updated: ['proven', 'Updated'],
  rebooted: ['proven', 'Rebooted'],
  current: ['proven', 'Up to date'],
  unverified: ['attention', 'Result unknown'],
  unchanged: ['attention', 'Nothing installed'],
  'rolled-back': ['attention', 'Rolled back'],
  failed: ['failed', 'Update failed'],
  passed: ['proven', 'Rehearsal passed'],
  broke: ['failed', 'Rehearsal failed'],
  running: ['working', 'Running'],
  interrupted: ['failed', 'Interrupted'],
  unfinished: ['attention', 'Did not finish'],
}

const INTERRUPTED = 'Updates may have been installed, and the result was not checked. See the job.'

const stateOf = ({ outcome, isSettled }: LastRun): StateSign =>
  isSettled ? 'off' : outcomes[outcome][0]

const whyOf = ({ outcome, text, isSettled }: LastRun): string => {
  if (outcome === 'interrupted') return isSettled ? '' : INTERRUPTED
  return outcomes[outcome][0] === 'proven' || outcome === 'unchanged' ? '' : shown(text, '')
}

/** It bears on the next update. */
export const isOfNote = ({ outcome, isSettled }: LastRun): boolean =>
  !isSettled && !['updated', 'rebooted', 'current', 'unchanged'].includes(outcome)

export const lastRunWords = ({ outcome, at }: LastRun, now: number): string =>
  `${outcomes[outcome][1]}${outcome === 'running' ? '' : `, ${age(at, now)} ago`}`

export const lastRunHtml = (last: LastRun, now: number): Html =>
  html`${glyph(stateOf(last))} <a href="${paths.job(last.job)}">${lastRunWords(last, now)}</a> <span class="note why-ended">${whyOf(last)}</span>`
