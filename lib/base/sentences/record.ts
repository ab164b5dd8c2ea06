/**
 * The one record of a piece of work: who asked, who approved and how it ended. Activity, the audit log, the
 * timeline of an incident and the history of an application all read it, so they cannot disagree.
 */

import { actionPhrase, type NamedAction, type Phrase } from '../action-names.ts'
import { hideCommand } from '../hidden-commands.ts'
import { asWork, type Job } from '../job.ts'
import { actionSentence, nameActor, withoutPaths, YOU } from './actions.ts'
import type { ActionFacts, ActionProgress, JobResult, Outcome } from './facts.ts'
import { hasBadResult, hasPlainResult, jobSentence } from './jobs.ts'

export type WorkRecord = {
  askedBy: string
  /** It is set only if that was somebody else. */
  approvedBy?: string | undefined
  outcome: Outcome
  /** What was asked for. A job that no action has started has none. */
  phrase?: Phrase | undefined
  /** What its job has achieved, in sentences that take the place of the phrase. */
  result?: string | undefined
  /** Why it has not worked, or what was seen in place of its effect. */
  reason?: string | undefined
  job?: number | undefined
}

export type RecordedAction = NamedAction &
  ActionFacts & {
    who: string
    askedBy?: string | undefined
    state: Exclude<ActionProgress, 'begun'>
  }

/** An approved action runs in the name of its approver. */
export const findPeople = (
  actor: string,
  askedBy = actor,
): Pick<WorkRecord, 'askedBy' | 'approvedBy'> =>
  askedBy === actor ? { askedBy } : { askedBy, approvedBy: actor }

/** Sentences name who has asked. But a person who approves what Jarvis has proposed has chosen it. */
export const nameDoer = ({
  askedBy,
  approvedBy,
}: Pick<WorkRecord, 'askedBy' | 'approvedBy'>): string =>
  askedBy === 'Jarvis' ? (approvedBy ?? askedBy) : askedBy

const ROLLED_BACK: readonly JobResult['outcome'][] = ['rolled-back', 'install-rolled-back']

const findOutcome = (job: Job): Outcome => {
  const { state, code, left, results = [], steps } = job
  if (state === 'running' || state === 'cancelled') return state
  if (left?.isRolledBack || results.some(({ outcome }) => ROLLED_BACK.includes(outcome)))
    return 'rolled-back'
  if (code === 'unsure' || code === 'restored') return 'unknown'
  if (state === 'failed') return 'failed'
  return hasBadResult(job) || steps.some(({ hasFailed }) => hasFailed) ? 'warnings' : 'done'
}

export const recordOfJob = (job: Job): WorkRecord => ({
  ...findPeople(job.by.name, job.by.askedBy),
  outcome: findOutcome(job),
  result: jobSentence(job),
  job: job.id,
})

/** An action that has started a job ends as that job does. `job` is undefined once it has been deleted. */
export const recordOfAction = (action: RecordedAction, job: Job | undefined): WorkRecord => {
  const { who, askedBy, state, isInDoubt, seen = '' } = action
  const phrase = actionPhrase({ ...action, args: hideCommand(action).args })
  const asked = { ...findPeople(who, askedBy), phrase }
  if (job) {
    const work = asWork(job)
    const result = hasPlainResult(work) ? undefined : jobSentence(work)
    return { ...asked, outcome: findOutcome(work), result, job: job.id }
  }
  if (isInDoubt) return { ...asked, outcome: 'tried', reason: withoutPaths(seen) }
  return { ...asked, outcome: action.job && state === 'done' ? 'begun' : state }
}

const tellPeople = ({ askedBy, approvedBy }: WorkRecord, name: (who: string) => string): string => {
  const asked = `${nameActor(name(askedBy))} asked for it`
  if (!approvedBy) return askedBy === 'Jarvis' ? '' : `${asked}.`
  return `${asked}, and ${name(approvedBy) === YOU ? 'you' : approvedBy} approved it.`
}

/** `bob restarted Immich in 303 web. alice approved it.` The `reader` is called "you". */
export const describeRecord = (record: WorkRecord, reader?: string): string => {
  const { askedBy, approvedBy, outcome, phrase = [], result, reason, job } = record
  const name = (who: string): string => (who === reader ? YOU : who)
  if (result && !reason) return `${result} ${tellPeople(record, name)}`.trim()
  // A job may have made a part of its change, so "could not" would be untrue.
  const isTry = job !== undefined && outcome === 'failed'
  const did = actionSentence(name(nameDoer(record)), phrase, isTry ? 'tried' : outcome)
  const why = reason ?? (isTry && 'That did not work.')
  const other =
    askedBy === 'Jarvis' ? 'Jarvis had proposed it.' : `${name(approvedBy ?? '')} approved it.`
  return [did, why, approvedBy && other].filter(Boolean).join(' ')
}
