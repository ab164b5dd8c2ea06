/** The stored record of a job. lib/jobs/ runs it. Times are in ms since 1970. */

import type { Requester } from './requester.ts'
import type { JobFacts } from './sentences/facts.ts'

export type JobState = 'running' | 'done' | 'failed' | 'cancelled'

export type StepState = 'waiting' | 'running' | 'done' | 'failed' | 'skipped'

/** For whom a job acts. It survives a restart, a session does not. */
export type JobRequester = Omit<Requester, 'session'> & {
  /** Who has asked for it, if it needed an approval. The job then acts for its approver. */
  askedBy?: string | undefined
  /** Who has tried it again last. From then on it depends on their rights. */
  continuedBy?: Pick<Requester, 'kind' | 'name' | 'scope' | 'token'> | undefined
}

/** `approval`: the one that it waits for. `hasFailed`: it is done, but what it has tested does not work. */
export type StepFacts = { approval?: number; hasFailed?: boolean }

export type StepRow = StepFacts & {
  name: string
  /** Shown instead of the name. Not stored. */
  title?: string | undefined
  /** Its job was cancelled while it ran. Its state is `failed` all the same, so that it can be tried again. Not stored. */
  isCancelled?: boolean | undefined
  phase?: string | undefined
  /** Its last attempt in the log of the job, in characters; no `to` while it runs. */
  log?: { from: number; to: number | undefined } | undefined
  state: StepState
  /** 0 = never started. */
  attempt: number
  /** What it does now, or how it ended. */
  text?: string | undefined
  startedAt?: number | undefined
  endedAt?: number | undefined
}

/** The one button after a bad end: a call of a tool, with `cluster` if its site has an id. */
export type FollowUp = { text: string; tool: string; args: Record<string, unknown> }

/** What a job left when it ended badly. */
export type Left = {
  /** Whole sentences: `302 adguard is unchanged, and runs again.` */
  text: string
  /** The object that they are about, if the job has several. */
  key?: string | undefined
  /** Nothing is left to do, so a job that was cancelled needs no attention. */
  isAsBefore?: boolean | undefined
  /** It has made its change, and then taken it back. */
  isRolledBack?: boolean | undefined
  /** It has made all of its change, and was ended before anything spoke against that. */
  isInPlace?: boolean | undefined
  /** Data may be gone, which a later job of the same kind does not make good. */
  mayLackData?: boolean | undefined
  followUp?: FollowUp | undefined
}

export const leavesNoTask = ({ left }: Pick<Job, 'left'>): boolean =>
  !left || (left.isAsBefore === true && !left.followUp)

/** What a repair was before its tool started work of another kind, such as a trial, in the same job. */
export type OuterJob = Pick<Job, 'kind' | 'target' | 'input'> & {
  /** The step that has called the tool, and the steps of the work, which follow it. */
  step: string
  workSteps: string[]
  /** The work acts for the person who has approved it, and otherwise for the caller of its tool. */
  workBy: JobRequester
  workStartedAt: number
}

/** Work that fails ends its job, so it has a code here only if it was not needed. */
export type WorkEnd = { at: number; text: string; code?: 'nothing-to-mend' | undefined }

export type Job = JobFacts & {
  id: number
  kind: string
  /** Key of what it works on, such as `guest/303`. Only one job per target is open. */
  target: string
  title: string
  input: unknown
  by: JobRequester
  state: JobState
  /** How it ended: the error, and then the state that it left. */
  text?: string | undefined
  left?: Left | undefined
  /** Why its approval no longer holds. */
  lapsed?: string | undefined
  /** It ended badly, and nobody has dealt with that yet. */
  needsAttention?: boolean | undefined
  startedAt: number
  endedAt?: number | undefined
  steps: StepRow[]
  /** Characters. */
  logSize: number
  /** If it is set, `kind`, `target` and `input` are those of the work. */
  outer?: OuterJob | undefined
  /** The work is over and holds nothing, while the repair goes on. */
  workEnd?: WorkEnd | undefined
}

/** The step that has called a tool ends when the work begins, so people see the steps of that work in its place. */
export const listShownSteps = ({ steps, outer }: Job): StepRow[] =>
  steps.filter(({ name }) => name !== outer?.step)

/** Returns a job as far as its work goes, which can have succeeded although the problem persists. */
export const asWork = (job: Job): Job => {
  const { outer, workEnd } = job
  if (!outer) return job
  const steps = job.steps.filter(({ name }) => outer.workSteps.includes(name))
  const work = { ...job, steps, by: outer.workBy, startedAt: outer.workStartedAt }
  if (!workEnd) return work
  const { at: endedAt, text, code } = workEnd
  const state = code ? 'failed' : 'done'
  return { ...work, state, text, code, endedAt, left: undefined, needsAttention: false }
}

/** Returns a job as its repair sees it, for which all the work is the step that has called the tool. */
export const asOuter = (job: Job): Job => {
  const { outer, workEnd, ...own } = job
  if (!outer) return job
  const { kind, target, input, step, workSteps } = outer
  const state = workEnd ? 'done' : job.state === 'running' ? 'running' : 'failed'
  const text = workEnd?.text ?? job.text ?? 'started'
  const steps = job.steps
    .filter(({ name }) => !workSteps.includes(name))
    .map((row): StepRow => (row.name === step ? { ...row, state, text } : row))
  return { ...own, kind, target, input, steps }
}
