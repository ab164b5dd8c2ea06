/** Keeps the present state, changes it, starts and checks the services, and undoes the change if they are broken. */

import { seconds } from '../../base/clock.ts'
import { AppError, toAppError } from '../../base/errors.ts'
import { someOf } from '../../base/format.ts'
import type { Left } from '../../base/job.ts'
import { LOOK_FOR_DATA } from '../../cluster/changes/data/inspect.ts'
import { KEPT_IN } from '../../cluster/changes/types.ts'
import { describePlace, machineKey } from '../../cluster/machine.ts'
import { runChecks } from '../judge/health.ts'
import type { Verdict } from '../judge/verdict.ts'
import { mayPass } from '../patience.ts'
import { requireApproval } from '../steps/guard.ts'
import { eventsSince, readTasks } from '../steps/guest-mark.ts'
import { memoryOf, once, recall } from '../steps/step.ts'
import type { Step } from '../steps/types.ts'
import {
  FORMER_ERRORS,
  hasKind,
  judgeTrial,
  mayGetFurther,
  readFound,
  revertsOnlyFiles,
  worksUnchanged,
} from './check.ts'
import { TRIAL_KINDS } from './kinds.ts'
import { awaitLogs, identifyErrors } from './new-error.ts'
import { FOUND, readProgress } from './progress.ts'
import { refuse } from './run.ts'
import { readRuns, reverseStarts, startFallen, startServices, toWord } from './services.ts'
import {
  CANNOT_UNDO,
  CHANGE,
  CHECK,
  FETCH,
  KEEP,
  RESULT,
  RETURN,
  ROLL_BACK,
  START,
  type TrialInput,
  type TrialKind,
  type TrialReadBack,
  type TrialRun,
  type TrialSteps,
} from './types.ts'
import { recallDoubtfulData, requireUsableData } from './versions/data.ts'
import { hasBegunRollback } from './versions/former-rollback.ts'

/** The lines of a log have their times in whole seconds. */
const LOG_ROUNDING_MS = seconds(2)

export const NOT_NEEDED = 'not needed'
const REPLACED_IS_BACK = 'The replaced version is back.'

export type Saved = Pick<Step, 'savedBy'>
/** `lead` is the kind of the first `part`. */
export type Trial = TrialInput & { lead: TrialKind<unknown>; part: unknown; steps: TrialSteps }
type Work = (run: TrialRun, input: Trial) => Promise<string | undefined>

const joinSentences = (texts: unknown[]): string =>
  [...new Set(texts)].filter((text) => text && typeof text === 'string').join(' ')

const describeKept = (saved: Saved, { parts }: TrialInput): string =>
  joinSentences(parts.map(({ kind }) => recall(saved, KEEP, `kept ${kind}`)))

const listBegun = (saved: Saved, { parts }: TrialInput): TrialInput['parts'] =>
  parts.filter(({ kind }) => recall(saved, CHANGE, `began ${kind}`))

/** Stores a fault for the step that returns. Returns its sentence, which is empty without a fault. */
const noteFault = (step: Step, { lead }: Trial, work: () => Promise<unknown>): Promise<string> =>
  once(step, 'fault', async () => {
    try {
      await work()
      return ''
    } catch (thrown) {
      const error = toAppError(thrown)
      if (step.signal.aborted || mayPass(error) || error.code === 'lapsed') throw thrown
      if (lead.isFault?.(error) === false) throw thrown
      if (error.details?.fault === 'unchanged') memoryOf(step, 'is unchanged').set(true)
      step.report(error.message, { hasFailed: true })
      return error.message
    }
  })

const requireSameGuest = async ({ site, guest, step }: TrialRun, input: Trial): Promise<void> => {
  const { label, ref, mark } = guest
  if (ref.kind !== 'node' && mark) {
    const tasks = await readTasks(site, ref).catch((thrown) => {
      const { kind, message } = toAppError(thrown)
      if (kind !== 'failed') throw thrown
      // The step tries again, because one failed read must not leave a change unjudged.
      throw new AppError('unreachable', `Jarvis cannot read the tasks of ${label}. ${message}`)
    })
    if (eventsSince(mark, tasks).includes('replaced'))
      throw refuse('guard', `${label} was restored, rolled back or moved outside this job.`)
  }
  if (!input.lead.continuesAfterAbsence) requireApproval(step)
}

const readBack = async (
  run: TrialRun,
  { parts }: TrialInput,
  options: TrialReadBack,
): Promise<string[]> => {
  const lost: string[] = []
  for (const { kind, part } of parts)
    lost.push(...((await TRIAL_KINDS[kind]!.readBack?.(run, part, options)) ?? []))
  return lost
}

const fetch: Work = async (run, { lead, part }) => {
  const fetched = await lead.fetch!(run, part)
  if (!fetched) memoryOf(run.step, 'is idle').set(true)
  return fetched ?? 'nothing new'
}

const keep: Work = async (run, input) => {
  const { expected, triesStart } = input
  await requireSameGuest(run, input)
  if (expected && (mayGetFurther(input) || revertsOnlyFiles(input)))
    await once(run.step, FORMER_ERRORS, async () => {
      await awaitLogs(run, expected)
      return identifyErrors(run, expected)
    })
  if (
    expected &&
    triesStart &&
    (await once(run.step, 'works unchanged', () => worksUnchanged(run, expected)))
  )
    throw new AppError('conflict', 'The application works again without the revert.', {
      code: 'nothing-to-mend',
    })
  if (input.going) await requireUsableData(run, input.going)
  for (const { kind, part } of input.parts)
    await once(run.step, `kept ${kind}`, async () => TRIAL_KINDS[kind]!.keep?.(run, part) ?? '')
  await once(run.step, FOUND, () => readFound(run, input))
  return describeKept(run.step, input)
}

const change: Work = async (run, input) => {
  await requireSameGuest(run, input)
  const done: unknown[] = []
  const fault = await noteFault(run.step, input, async () => {
    for (const { kind, part } of input.parts)
      await once(run.step, `changed ${kind}`, async () => {
        memoryOf(run.step, `began ${kind}`).set(true)
        done.push(await TRIAL_KINDS[kind]!.change?.(run, part))
        return true
      })
  })
  return fault || joinSentences(done)
}

const start: Work = async (run, input) => {
  const { step, site } = run
  const { starts, expected } = input
  if (recall(step, CHANGE, 'fault')) return NOT_NEEDED
  await requireSameGuest(run, input)
  await once(step, 'at', async () => site.clock.now() - LOG_ROUNDING_MS)
  const done: unknown[] = []
  const fault = await noteFault(step, input, async () => {
    for (const { kind, part } of input.parts) done.push(await TRIAL_KINDS[kind]!.start?.(run, part))
    await once(step, 'orphans', async () => {
      const { orphans, added } = await startServices(run, starts)
      memoryOf(step, 'added').set(added)
      return orphans
    })
    await once(step, 'written again', () => readBack(run, input, { restarted: starts }))
    if (starts.length > 0) await startFallen(run, expected?.rest?.services ?? [])
  })
  const again = memoryOf<string[]>(step, 'written again').get() ?? []
  if (fault || again.length === 0) return fault || joinSentences(done)
  return `The application overwrote ${someOf(again)} when it stopped, so Jarvis wrote it again. What the application saved is kept in ${input.keptIn ?? KEPT_IN}.`
}

const describeVerdict = (verdict: Verdict, { expected, guest }: TrialInput): string => {
  if (verdict.is !== 'works') return `Afterwards, ${verdict.text}.`
  const curesNothing = !expected?.services.length && !expected?.checks.length
  return curesNothing
    ? `Jarvis has seen no new fault ${describePlace(guest)}.`
    : 'The application works.'
}

const showVerdict = ({ step }: TrialRun, input: Trial, verdict: Verdict): string => {
  const text = describeVerdict(verdict, input)
  step.report(text, { hasFailed: verdict.is !== 'works' })
  return text
}

const check: Work = async (run, input) => {
  const { lead, part } = input
  const verdict = await once(run.step, 'verdict', async () => {
    const judge = () => lead.judge?.(run, part) ?? judgeTrial(run, input)
    const judged = await once(run.step, 'judged', judge)
    return judged && (lead.confirm?.(run, judged, part) ?? judged)
  })
  return verdict ? showVerdict(run, input, verdict) : NOT_NEEDED
}

const judgeReturn = async (run: TrialRun, input: Trial, stage: string): Promise<string> => {
  const judge = () => input.lead.judgeReturn!(run, input.part, stage)
  return showVerdict(run, input, await once(run.step, 'verdict', judge))
}

/** A change that has failed skips the stage that starts the services, although it may have stopped them. */
const startStopped = async (run: TrialRun, input: Trial): Promise<void> => {
  const words = listBegun(run.step, input).flatMap(
    ({ kind, part }) => TRIAL_KINDS[kind]!.listStopped?.(part) ?? [],
  )
  const starts = reverseStarts(input.starts).filter((one) => words.includes(toWord(one)))
  if (starts.length === 0) return
  await requireSameGuest(run, input)
  const runs = await readRuns(run, starts)
  await startServices(
    run,
    starts.filter((_, at) => runs[at]!.is !== 'running'),
  )
}

const goBack: Work = async (run, input) => {
  const { step } = run
  if (!readProgress(step).needsUndo) return NOT_NEEDED
  const begun = listBegun(step, input)
  for (const { kind, part } of begun) {
    const { undo, whyStays } = TRIAL_KINDS[kind]!
    const obstacle = undo ? await whyStays?.(run, part) : CANNOT_UNDO
    if (!obstacle) continue
    if (readProgress(step).error) await startStopped(run, input)
    return obstacle
  }
  if (!hasBegunRollback(run)) await requireSameGuest(run, input)
  memoryOf(step, 'has begun').set(true)
  const notes: string[] = []
  for (const { kind, part } of begun.toReversed()) {
    const undo = async (): Promise<string> => (await TRIAL_KINDS[kind]!.undo!(run, part)) ?? ''
    notes.push(await once(step, `undone ${kind}`, undo))
  }
  for (const { kind, part } of begun) await TRIAL_KINDS[kind]!.startAgain?.(run, part)
  const startAsBefore = async (): Promise<void> => {
    await startServices(run, reverseStarts(input.starts))
    await readBack(run, input, { restarted: input.starts, isUndone: true })
  }
  const startAgain = step.savedBy(START) ? startAsBefore : () => startStopped(run, input)
  notes.push(await noteFault(step, input, startAgain))
  const text = joinSentences(['Jarvis has undone its change.', ...notes])
  memoryOf(step, 'returned').set(text)
  return input.lead.judgeReturn ? judgeReturn(run, input, RETURN) : text
}

const rollBack: Work = async (run, input) => {
  const { needsUndo, afterwards } = readProgress(run.step)
  if (!needsUndo || afterwards?.is === 'works') return NOT_NEEDED
  await input.lead.rollBack!(run, input.part)
  return judgeReturn(run, input, ROLL_BACK)
}

const conclude: Work = async (run, input) => {
  const { step, site, guest } = run
  const { verdict, error, fault, afterwards } = readProgress(step)
  // A check that has passed with the change says nothing about the state after its undo.
  if (recall(step, RETURN, 'returned') && !afterwards) await runChecks(site, guest.ref)
  if (!recall(step, FETCH, 'is idle')) await site.lookAgain(machineKey(guest.ref))
  if (input.lead.conclude) return input.lead.conclude(run, input.part)
  const unchanged = recall<string>(step, CHANGE, 'fault')
  if (unchanged) throw new AppError('failed', unchanged)
  const seen = verdict ? describeVerdict(verdict, input) : error
  // An Undo is asked to bring a version back, also one that is known to fail.
  if (hasKind(input, 'undo') && verdict?.is !== 'works')
    return joinSentences([REPLACED_IS_BACK, seen])
  if (verdict?.is === 'unsure') {
    const text = `Jarvis cannot tell yet whether it has helped. ${seen} ${verdict.doubt}`
    throw new AppError('failed', text, { code: 'unsure' })
  }
  if (fault) throw new AppError('failed', `It has not helped. ${seen}`, { code: 'persists' })
  const lost = await readBack(run, input, { restarted: [] })
  const overwritten =
    lost.length > 0 ? `The change of ${someOf(lost)} was overwritten after the start.` : undefined
  memoryOf(step, 'overwritten').set(lost.length > 0)
  if (overwritten && !hasKind(input, 'files'))
    throw new AppError(
      'failed',
      `${overwritten} Change this setting in the application, or where the file is generated.`,
    )
  const notes: (string | undefined)[] = [seen, overwritten, describeKept(step, input)]
  for (const { kind, part } of input.parts) notes.push(await TRIAL_KINDS[kind]!.finish?.(run, part))
  return joinSentences(notes)
}

export const describeLeft = (saved: Saved, input: TrialInput): Left | undefined => {
  const { label } = input.guest
  if (listBegun(saved, input).length === 0)
    return saved.savedBy(START)
      ? undefined
      : { text: `Jarvis has not changed ${label}.`, isAsBefore: true }
  const returned = recall<string>(saved, RETURN, 'returned')
  if (returned) return { text: returned, isAsBefore: true, isRolledBack: true }
  if (hasKind(input, 'guard') && readProgress(saved).verdict?.is !== 'works')
    return {
      text: `Jarvis has not confirmed its change, so ${label} takes it back by itself. If it cannot, you get an alert about its service jarvis-guard.`,
    }
  const isWhole =
    recall(saved, CHANGE, 'fault') === '' &&
    !saved.savedBy(RETURN) &&
    !recall(saved, RESULT, 'overwritten')
  if (isWhole && hasKind(input, 'undo')) return { text: REPLACED_IS_BACK }
  const state = isWhole ? 'is still in place' : 'may be partly in place'
  const text = `What Jarvis has changed ${describePlace(input.guest)} ${state}.`
  const kept = describeKept(saved, input)
  if (recallDoubtfulData(saved))
    return { text: joinSentences([text, kept, LOOK_FOR_DATA]), mayLackData: true }
  const { verdict, fault } = readProgress(saved)
  const isInPlace = isWhole && !fault && (!verdict || verdict.is === 'works')
  return { text: joinSentences([text, kept]), ...(isInPlace && { isInPlace }) }
}

export const STAGES: Record<string, Work> = {
  [FETCH]: fetch,
  [KEEP]: keep,
  [CHANGE]: change,
  [START]: start,
  [CHECK]: check,
  [RETURN]: goBack,
  [ROLL_BACK]: rollBack,
  [RESULT]: conclude,
}
