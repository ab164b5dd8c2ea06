/** Keeps the present state, changes it, starts and checks the services, and undoes the change if they are broken. */

import { seconds } from '../../base/clock.ts'
import { AppError, toAppError } from '../../base/errors.ts'
import { someOf } from '../../base/format.ts'
import type { Left } from '../../base/job.ts'
import { keyOf } from '../../base/keys.ts'
import { keyIn } from '../../base/sites.ts'
import { KEPT_IN } from '../../cluster/changes/types.ts'
import { describePlace, machineKey } from '../../cluster/machine.ts'
import { runChecks } from '../judge/health.ts'
import type { Verdict } from '../judge/verdict.ts'
import { mayPass } from '../patience.ts'
import { requireApproval } from '../steps/guard.ts'
import { eventsSince, readTasks } from '../steps/guest-mark.ts'
import { holdInside } from '../steps/holds.ts'
import { memoryOf, once, recall, repeatable } from '../steps/step.ts'
import type { Step } from '../steps/types.ts'
import { defineJob, type JobKind, type JobStep } from '../types.ts'
import type { UpdateServices } from '../updates/services.ts'
import { FORMER_ERRORS, FOUND, hasKind, judgeTrial, readFound, worksUnchanged } from './check.ts'
import { locateFolder } from './kept.ts'
import { TRIAL_KINDS } from './kinds.ts'
import { awaitLogs, identifyErrors } from './new-error.ts'
import { refuse } from './run.ts'
import { reverseStarts, startFallen, startServices } from './services.ts'
import {
  CANNOT_UNDO,
  CHANGE,
  CHECK,
  KEEP,
  RETURN,
  START,
  type TrialInput,
  type TrialReadBack,
  type TrialRun,
} from './types.ts'
import { recallDoubtfulData, requireUsableData } from './versions/data.ts'
import { hasBegunRollback } from './versions/former-rollback.ts'

/** The lines of a log have their times in whole seconds. */
const LOG_ROUNDING_MS = seconds(2)

const RESULT = 'Result'

type Saved = Pick<Step, 'savedBy'>
type Work = (run: TrialRun, input: TrialInput) => Promise<string | undefined>

const joinSentences = (texts: (string | undefined)[]): string =>
  [...new Set(texts)].filter(Boolean).join(' ')

const describeKept = (saved: Saved, { parts }: TrialInput): string =>
  joinSentences(parts.map(({ kind }) => recall(saved, KEEP, `kept ${kind}`)))

const listBegun = (saved: Saved, { parts }: TrialInput): TrialInput['parts'] =>
  parts.filter(({ kind }) => recall(saved, CHANGE, `began ${kind}`))

const findFault = (saved: Saved): string | undefined =>
  recall<string>(saved, CHANGE, 'fault') || recall<string>(saved, START, 'fault')

/** Stores an error for the step that returns. Returns its sentence, which is empty without an error. */
const noteFault = (step: Step, work: () => Promise<unknown>): Promise<string> =>
  once(step, 'fault', async () => {
    try {
      await work()
      return ''
    } catch (thrown) {
      const error = toAppError(thrown)
      if (step.signal.aborted || mayPass(error) || error.code === 'lapsed') throw thrown
      step.report(error.message, { hasFailed: true })
      return error.message
    }
  })

const requireSameGuest = async ({ site, guest, step }: TrialRun): Promise<void> => {
  const { ref, mark } = guest
  if (
    ref.kind !== 'node' &&
    mark &&
    eventsSince(mark, await readTasks(site, ref)).includes('replaced')
  )
    throw refuse('guard', `${guest.label} was restored, rolled back or moved outside this job.`)
  requireApproval(step)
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

const keep: Work = async (run, input) => {
  const { expected, isNamed, triesStart } = input
  await requireSameGuest(run)
  if (expected && (isNamed || hasKind(input, 'script')))
    await once(run.step, FORMER_ERRORS, async () => {
      if (expected.isLocal || hasKind(input, 'script')) await awaitLogs(run, expected)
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

const change: Work = async (run, { parts }) => {
  await requireSameGuest(run)
  return noteFault(run.step, async () => {
    for (const { kind, part } of parts)
      await once(run.step, `changed ${kind}`, async () => {
        memoryOf(run.step, `began ${kind}`).set(true)
        await TRIAL_KINDS[kind]!.change?.(run, part)
        return true
      })
  })
}

const start: Work = async (run, input) => {
  const { step, site } = run
  const { starts, expected } = input
  if (recall(step, CHANGE, 'fault')) return 'not needed'
  await requireSameGuest(run)
  await once(step, 'at', async () => site.clock.now() - LOG_ROUNDING_MS)
  const fault = await noteFault(step, async () => {
    for (const { kind, part } of input.parts) await TRIAL_KINDS[kind]!.start?.(run, part)
    await once(step, 'orphans', async () => {
      const { orphans, added } = await startServices(run, starts)
      memoryOf(step, 'added').set(added)
      return orphans
    })
    await once(step, 'written again', () => readBack(run, input, { restarted: starts }))
    if (starts.length > 0) await startFallen(run, expected?.rest?.services ?? [])
  })
  const again = memoryOf<string[]>(step, 'written again').get() ?? []
  if (fault || again.length === 0) return fault
  return `The application overwrote ${someOf(again)} when it stopped, so Jarvis wrote it again. What the application saved is kept in ${input.keptIn ?? KEPT_IN}.`
}

const describeVerdict = (verdict: Verdict, { expected, guest }: TrialInput): string => {
  if (verdict.is !== 'works') return `Afterwards, ${verdict.text}.`
  const curesNothing = expected?.services.length === 0 && expected.checks.length === 0
  return curesNothing
    ? `Jarvis has seen no new fault ${describePlace(guest)}.`
    : 'The application works.'
}

const check: Work = async (run, input) => {
  const { expected } = input
  if (findFault(run.step) || !expected) return 'not needed'
  const verdict = await once(run.step, 'verdict', async () => {
    const judged = await once(run.step, 'judged', () => judgeTrial(run, input, expected))
    const { kind, part } = input.parts[0]!
    return TRIAL_KINDS[kind]!.confirm?.(run, judged, part) ?? judged
  })
  const text = describeVerdict(verdict, input)
  run.step.report(text, { hasFailed: verdict.is !== 'works' })
  return text
}

const whyStays = (
  run: TrialRun,
  { kind, part }: TrialInput['parts'][number],
): string | undefined =>
  TRIAL_KINDS[kind]!.undo ? TRIAL_KINDS[kind]!.whyStays?.(run, part) : CANNOT_UNDO

const goBack: Work = async (run, input) => {
  const { step } = run
  const begun = listBegun(step, input)
  const isBroken = findFault(step) || recall<Verdict>(step, CHECK, 'verdict')?.is === 'broken'
  if (!isBroken) return 'not needed'
  const obstacle = begun.map((one) => whyStays(run, one)).find(Boolean)
  if (obstacle) return obstacle
  if (!hasBegunRollback(run)) await requireSameGuest(run)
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
  if (step.savedBy(START)) notes.push(await noteFault(step, startAsBefore))
  const text = joinSentences(['Jarvis has undone its change.', ...notes])
  memoryOf(step, 'returned').set(text)
  return text
}

const conclude: Work = async (run, input) => {
  const { step, site, guest } = run
  const verdict = recall<Verdict>(step, CHECK, 'verdict')
  // A check that has passed with the change says nothing about the state after its undo.
  if (recall(step, RETURN, 'returned')) await runChecks(site, guest.ref)
  await site.lookAgain(machineKey(guest.ref))
  const unchanged = recall<string>(step, CHANGE, 'fault')
  if (unchanged) throw new AppError('failed', unchanged)
  const seen = verdict ? describeVerdict(verdict, input) : findFault(step)
  if (hasKind(input, 'undo') && verdict?.is !== 'works')
    throw new AppError('failed', seen ?? '', { code: 'persists' })
  if (verdict?.is === 'unsure') {
    const text = `Jarvis cannot tell yet whether it has helped. ${seen} ${verdict.doubt}`
    throw new AppError('failed', text, { code: 'unsure' })
  }
  if (verdict?.is === 'broken' || findFault(step))
    throw new AppError('failed', `It has not helped. ${seen}`, { code: 'persists' })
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

const describeLeft = (saved: Saved, input: TrialInput): Left | undefined => {
  const { label } = input.guest
  if (listBegun(saved, input).length === 0)
    return saved.savedBy(START)
      ? undefined
      : { text: `Jarvis has not changed ${label}.`, isAsBefore: true }
  const returned = recall<string>(saved, RETURN, 'returned')
  if (returned) return { text: returned, isAsBefore: true }
  if (hasKind(input, 'guard') && recall<Verdict>(saved, CHECK, 'verdict')?.is !== 'works')
    return {
      text: `Jarvis has not confirmed its change, so ${label} takes it back by itself. If it cannot, you get an alert about its service jarvis-guard.`,
    }
  const isWhole =
    recall(saved, CHANGE, 'fault') === '' &&
    !saved.savedBy(RETURN) &&
    !recall(saved, RESULT, 'overwritten')
  if (isWhole && hasKind(input, 'undo')) return { text: 'The replaced version is back.' }
  const state = isWhole ? 'is still in place' : 'may be partly in place'
  const text = `What Jarvis has changed ${describePlace(input.guest)} ${state}.`
  const kept = describeKept(saved, input)
  if (!recallDoubtfulData(saved)) return { text: joinSentences([text, kept]) }
  const advice = 'Look whether the application has its data.'
  return { text: joinSentences([text, kept, advice]), mayLackData: true }
}

/** The API names the `kind` of a job, so each tool keeps the name that it has had. */
export const trialJob = (services: UpdateServices, kind: string): JobKind<TrialInput> => {
  const locate = (job: number, input: TrialInput): Omit<TrialRun, 'step'> => ({
    services,
    site: services.siteOf(input.site),
    guest: input.guest,
    folder: locateFolder(job, input),
  })
  const toStep = (name: string, work: Work): JobStep<TrialInput> =>
    repeatable(name, async (step) => {
      const { job, input } = step
      services.work.begin(job, input.site, machineKey(input.guest.ref))
      return (await work({ ...locate(job, input), step }, input)) || undefined
    })
  return defineJob<TrialInput>({
    kind,
    target: ({ site, guest }) => keyIn(site, machineKey(guest.ref)),
    title: ({ title }) => title,
    holds(input) {
      const { changes, needs } = holdInside(input.site, input.guest.ref)
      // All nodes share the firewall, and two of them without a network can cost the quorum.
      const network = hasKind(input, 'guard') ? [keyIn(input.site, keyOf('work', 'network'))] : []
      return { changes: [...changes, ...network], needs }
    },
    isPatient: true,
    canGiveWay: ({ input, steps }) =>
      hasKind(input as TrialInput, 'restart') &&
      steps.some(({ name, state }) => name === START && state === 'done'),
    whyNotContinued: () => 'Its approval was for one attempt. Request it again.',
    async windUp({ job, input, savedBy }) {
      const { kind, part } = input.parts[0]!
      const run = { ...locate(job.id, input), step: { job: job.id, savedBy } }
      return (await TRIAL_KINDS[kind]!.windUp?.(run, part)) ?? describeLeft({ savedBy }, input)
    },
    reportsItself({ input, left, state }, code) {
      const trial = input as TrialInput
      if (!trial.hasIncident || left?.followUp || left?.mayLackData) return false
      if (hasKind(trial, 'script') && state === 'failed') return true
      return left?.isAsBefore === true || code === 'persists' || code === 'unsure'
    },
    steps: ({ parts }) =>
      parts[0]?.kind === 'restart'
        ? [
            { ...toStep(KEEP, keep), title: 'Note what works' },
            { ...toStep(START, start), title: 'Restart the services' },
            toStep(CHECK, check),
            toStep(RESULT, conclude),
          ]
        : [
            toStep(KEEP, keep),
            toStep(CHANGE, change),
            toStep(START, start),
            toStep(CHECK, check),
            { ...toStep(RETURN, goBack), title: 'Undo it if the application is broken' },
            toStep(RESULT, conclude),
          ],
  })
}
