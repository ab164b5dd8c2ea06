import { inTense } from '../action-names.ts'
import { UPDATE_SCHEDULE } from '../requester.ts'
import type { Progress } from './facts.ts'

/** It takes the place of a name where the page knows that its reader has acted. */
export const YOU = 'You'

/** `alice started 303 web.` for the name `Start 303 web`. */
export const actionSentence = (by: string, name: string, outcome: Progress | 'tried'): string => {
  const who = by === UPDATE_SCHEDULE ? 'The update schedule' : by
  const action = inTense(name, 'plain') ? name : `Run "${name}"`
  const [plain, past] = [inTense(action, 'plain'), inTense(action, 'past')]
  return {
    running: `${who} ${who === YOU ? 'are' : 'is'} ${inTense(action, 'progressive')}.`,
    begun: `${who} began to ${plain}.`,
    done: `${who} ${past}.`,
    warnings: `${who} ${past}, with warnings.`,
    failed: `${who} could not ${plain}.`,
    stopped: `${who} began to ${plain}, but that was stopped.`,
    tried: `${who} tried to ${plain}.`,
    unknown: `${who} tried to ${plain}. The outcome is unknown.`,
  }[outcome]
}

const REQUEST =
  /\b(?:GET|POST|PUT|DELETE) \/\S* (?:on|asked through) \S+(?: \(\S+\))?: (?:\d{3} )?/g
const UNANSWERED = /(?<= answers?) (?:GET|POST|PUT|DELETE) \/\S*(?=: )/g
const POINTER = / See \/(?:jobs|backups)\/\S+| \(job \d+\)$/g

/** Errors and results name requests and pages. That helps a script, and not the reader of an alert or a row. */
export const withoutPaths = (text: string): string =>
  text.replace(REQUEST, '').replace(UNANSWERED, '').replace(POINTER, '')
