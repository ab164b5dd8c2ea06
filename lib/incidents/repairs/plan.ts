/** A repair with its steps for one problem, and the attempts to carry it out. */

import { isDeepStrictEqual } from 'node:util'
import type { Phrase } from '../../base/action-names.ts'
import type { Job } from '../../base/job.ts'
import type { OutageFault } from '../diagnosis/same-fault.ts'
import type { OutageDecision } from './decide.ts'
import type { Repair, RepairWords, Tries } from './repair.ts'

export type ToolStep = { tool: string; args: Record<string, unknown>; isDetached?: boolean }

export type RunbookPlan = Tries & {
  runbook: Omit<Repair, 'tools' | 'when' | 'steps' | 'onRealNode'>
  steps: ToolStep[]
  words?: RepairWords | undefined
  /** A plan that a person has put together has none. */
  decision?: OutageDecision
  /** Nothing but the lack of an answer keeps it from running. */
  mayBeAnnounced?: boolean | undefined
  isAnnounced?: boolean | undefined
}

export type DecidedPlan = RunbookPlan & { decision: OutageDecision }

/** What the job of a runbook stores. */
export type RunbookInput = Pick<Tries, 'flaw' | 'faultyVersion'> & {
  runbook: string
  title: string
  /** The text of its button, if that differs from the title. */
  action?: string | undefined
  /** What it does, for sentences. Without it, they quote the name of the job. */
  phrase?: Phrase | undefined
  /** The fault that it sets out to end, and the same as a clause for the recovery. */
  fault?: OutageFault | undefined
  past?: string | undefined
  incident: number
  /** How often the incident had come when the job started. */
  times?: number | undefined
  /** Id of the problem, and key of its object. */
  problem: string
  object: string
  /** The job runs beside another on the same object: one that it starts, or that waits for an approval. */
  isBeside?: boolean | undefined
  /** The name of what has the problem; unset in jobs of former versions. */
  subject?: string | undefined
  /** The problem as a sentence. */
  text: string
  steps: ToolStep[]
  overWithinMs?: number | undefined
  isPreparation?: boolean | undefined
  startsJob?: boolean | undefined
  /** Why it was due, or why it had waited for a click. */
  decided?: OutageDecision['code'] | undefined
  /** Jarvis had said that it would take this step unless somebody answered. */
  isAnnounced?: boolean | undefined
  /** It had the main button when it started. */
  wasNext?: boolean | undefined
  /** A person has chosen it against the advice of Jarvis. */
  isDiscouraged?: boolean | undefined
  /** Set if a script or a model has requested it: the context whose taint counts. */
  requestedIn?: string | undefined
}

export const inputOf = (job: Job) => (job.outer ?? job).input as RunbookInput

/**
 * - `done`: its steps have run, and nothing says that they have not helped.
 * - `persists`: its steps have worked, and the problem is still there.
 * - `unsure`: its change stays, although the application is not seen to work.
 * - `failed`: one of its steps has failed.
 * - `refused`: it could not run, or may not have, which is no reason for a harsher step.
 * - `declined`: a person has denied or cancelled it, or has not answered its request.
 */
export type AttemptResult =
  | 'running'
  | 'done'
  | 'persists'
  | 'unsure'
  | 'failed'
  | 'refused'
  | 'declined'

/** `isOfThisOutage`: it was made since the problem last came. `hasRelapsed`: it had ended the problem, and the same incident has returned. */
export type RepairAttempt = {
  job: Job
  result: AttemptResult
  isOfThisOutage: boolean
  hasRelapsed?: boolean
  noRoom?: NoRoom | undefined
}

/** A step was refused because this storage lacks room. `text` says how much it needs. */
export type NoRoom = { node: string; storage: string; text: string }

const MOST_RELAPSES = 2

/** True if this repair has ended the problem of an incident twice, and the problem is back again. */
export const doesNotLast = (runbook: string, attempts: readonly RepairAttempt[]): boolean =>
  attempts.filter(({ job, hasRelapsed }) => hasRelapsed && inputOf(job).runbook === runbook)
    .length >= MOST_RELAPSES

export const wasInVain = ({ result }: RepairAttempt): boolean =>
  result === 'persists' || result === 'unsure' || result === 'failed'

/** An announced step has had its turn, also through "Do it now", and could not run. STOP only cancels such a step. */
export const isRefusedAnnouncement = ({ result, job }: RepairAttempt): boolean =>
  result === 'refused' && job.state === 'failed' && inputOf(job).isAnnounced === true

/** Whether a script or a model has asked for it. */
export const isRequested = (job: Job): boolean => inputOf(job).requestedIn !== undefined

/** Returns what tells a step from others. The service that an outage names may change while its revert stays the same. */
export const identifyStep = ({ tool, args }: ToolStep): [string, ToolStep['args']] => {
  const { service, ...others } = args
  return [tool, tool === 'change_revert' && !args.recreate ? others : args]
}

export const isAttemptOf = ({ job }: RepairAttempt, { runbook, steps }: RunbookPlan): boolean =>
  inputOf(job).runbook === runbook.name &&
  isDeepStrictEqual(inputOf(job).steps.map(identifyStep), steps.map(identifyStep))
