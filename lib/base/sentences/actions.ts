import { conjugate, type Phrase } from '../action-names.ts'
import { UPDATE_SCHEDULE } from '../requester.ts'
import type { Outcome } from './facts.ts'

/** It takes the place of a name where the page knows that its reader has acted. */
export const YOU = 'You'

export const nameActor = (by: string): string =>
  by === UPDATE_SCHEDULE ? 'The update schedule' : by

/** `alice started 303 web.` */
export const actionSentence = (by: string, phrase: Phrase, outcome: Outcome): string => {
  const who = nameActor(by)
  const [plain, past] = [conjugate(phrase, 'plain'), conjugate(phrase, 'past')]
  return {
    running: `${who} ${who === YOU ? 'are' : 'is'} ${conjugate(phrase, 'progressive')}.`,
    begun: `${who} began to ${plain}.`,
    done: `${who} ${past}.`,
    warnings: `${who} ${past}, with warnings.`,
    failed: `${who} could not ${plain}.`,
    stopped: `${who} began to ${plain}, but that was stopped.`,
    cancelled: `${who} began to ${plain}, but that was cancelled.`,
    'rolled-back': `${who} tried to ${plain}. That did not work, so Jarvis rolled it back.`,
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

type Refused = {
  askedKind?: string | undefined
  askedBy?: string | undefined
  endedBy?: string | undefined
}

/** A person who says no to their own request has cancelled it. */
export const nameRefusal = ({ askedKind, askedBy, endedBy }: Refused): string =>
  askedKind === 'person' && askedBy === endedBy ? 'Cancelled' : 'Denied'
