/**
 * Jobs: work in named steps that survives a restart of the server. Runbooks, builds of environments
 * and runs of agents are jobs. Times in ms since 1970.
 */

import type { AppError, OutcomeCode } from '../base/errors.ts'
import type { FollowUp, Job, JobRequester, Left, StepFacts } from '../base/job.ts'
import type { JobResult } from '../base/sentences/facts.ts'
import type { Holds } from './holds.ts'

/** What a step works with. */
export type StepContext<Input> = {
  job: number
  input: Input
  by: JobRequester
  /** 1 for the first attempt. */
  attempt: number
  /** What this step stored with `save`, also before a restart. Unset when a person tries it again. */
  saved: unknown
  /** Stores what the step must know to continue after a restart, before it returns. Plain JSON. */
  save(data: unknown): void
  /** What an earlier step has saved. */
  savedBy(step: string): unknown
  /** Adds to the log. Control characters are removed. */
  log(text: string): void
  /** Says in a few words what the step does now. */
  report(text: string, facts?: StepFacts): void
  /** Aborted on cancel, STOP, time-out and when the server stops. The step must end then. */
  signal: AbortSignal
  /** Why the approval of the job no longer holds, as a sentence. */
  whyLapsed(): string | undefined
}

export type WindUpContext<Input> = Pick<StepContext<Input>, 'savedBy'> & {
  job: Job
  input: Input
  /** What ended it. */
  error: AppError
  isCancelled: boolean
  /** False during STOP and with a restored database. It may then only read. */
  mayAct(): boolean
}

export type JobStep<Input> = {
  /** Unique within the job. Stored jobs resume by it, so it never changes: `Start the guest`. */
  name: string
  /** Shown instead of the name. */
  title?: string | undefined
  /** A heading under which it is shown with its neighbours: `Container`. */
  phase?: string | undefined
  /** A text that it returns says how it ended, in a few words. Throws if it failed. */
  run(context: StepContext<Input>): Promise<unknown>
  /**
   * Whether the step has had its effect. Asked before a step is repeated, also after a restart.
   * Without it, a step that was interrupted is left to a person. `() => false`: it can be repeated.
   */
  isDone?(context: StepContext<Input>): boolean | Promise<boolean>
  /** Default: 10 min. */
  timeoutMs?: number | undefined
  /** It has no end of its own to wait for, so it is aborted when its owner loses their rights. */
  isOpenEnded?: boolean | undefined
  /** A person may skip it after it failed. */
  canSkip?: boolean | undefined
}

export type JobKind<Input = never> = {
  kind: string
  target(input: Input): string
  title(input: Input): string
  /** Pure: the same input gives the same steps, also after a restart. */
  steps(input: Input): JobStep<Input>[]
  /** The executor refuses other changes to these until the job has ended. No `job` before its start. */
  holds?(input: Input, job?: number): Holds
  /** It only watches whether a restart has helped, or waits for its first approval, so an approved trial may end it. */
  canGiveWay?(job: Job): boolean
  /** Whether work that this step starts through a tool becomes a part of this job, in place of a second job. */
  takesWork?(input: Input, step: string): boolean
  /** Its steps can be repeated at any point, so they wait for slow nodes and for room on the disk. */
  isPatient?: boolean | undefined
  /** Otherwise it ends after an absence of over an hour. Steps that do harm must then ask `whyLapsed`. */
  continuesAfterAbsence?: boolean | undefined
  /** After a failure or a cancellation, while the job still has its holds. It can be repeated. */
  windUp?(context: WindUpContext<Input>): Promise<Left | undefined>
  /** What it has done to each of its objects. Asked at its end. */
  results?(input: Input, steps: Pick<StepContext<Input>, 'savedBy'>): JobResult[]
  /** Used if `windUp` has named none. */
  followUp?(job: Job): FollowUp | undefined
  /** Whether another incident tells of this failure, so that the job needs no attention of its own. */
  reportsItself?(job: Job, code?: OutcomeCode): boolean
  /** A retry begins where it has stopped, because a repeated step would forget the former state or a rollback. */
  onlyResumes?: boolean
  /** Why a job that has ended must not go on, as a sentence; undefined if it may. */
  whyNotContinued?(job: Job, by: JobRequester): string | undefined
  /** Called once for each end, also after a retry. `code`: that of the error that ended it. */
  onEnd?(job: Job, code?: OutcomeCode): void
}

/** Only fixes the type of the input. */
export const defineJob = <Input>(kind: JobKind<Input>): JobKind<Input> => kind
