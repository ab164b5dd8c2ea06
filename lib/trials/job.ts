/** Keeps the present state, changes it, starts and checks the services, and returns if that has not helped. */

import { AppError, toAppError } from '../base/errors.ts'
import { refIn } from '../base/sites.ts'
import { machineKey } from '../cluster/machine.ts'
import { requireApproval } from '../job-steps/guard.ts'
import { eventsSince, readTasks } from '../job-steps/guest-mark.ts'
import { guestKey, holdsIn } from '../job-steps/holds.ts'
import { memoryOf, once, recall, repeatable } from '../job-steps/step.ts'
import type { Step } from '../job-steps/types.ts'
import { mayPass } from '../jobs/patience.ts'
import { defineJob, type JobKind, type JobStep, type Left } from '../jobs/types.ts'
import type { UpdateServices } from '../updates/services.ts'
import { TRIAL_KINDS } from './kinds.ts'
import { keepNewError } from './new-error.ts'
import { refuse } from './run.ts'
import { startServices } from './services.ts'
import { CHANGE, CHECK, KEEP, KEPT_IN, RETURN, type TrialInput, type TrialRun } from './types.ts'
import { awaitVerdict, type Verdict } from './verdict.ts'

const START = 'Start the services'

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
  if (eventsSince(guest.mark, await readTasks(site, guest.ref)).includes('replaced'))
    throw refuse('guard', `${guest.label} was restored, rolled back or moved outside this job.`)
  requireApproval(step)
}

const keep: Work = async (run, input) => {
  await requireSameGuest(run)
  for (const { kind, part } of input.parts)
    await once(run.step, `kept ${kind}`, () => TRIAL_KINDS[kind]!.keep(run, part))
  return describeKept(run.step, input)
}

const change: Work = async (run, { parts }) => {
  await requireSameGuest(run)
  return noteFault(run.step, async () => {
    for (const { kind, part } of parts)
      await once(run.step, `changed ${kind}`, async () => {
        memoryOf(run.step, `began ${kind}`).set(true)
        await TRIAL_KINDS[kind]!.change(run, part)
        return true
      })
  })
}

const start: Work = async (run, { starts }) => {
  if (recall(run.step, CHANGE, 'fault')) return 'not needed'
  await requireSameGuest(run)
  return noteFault(run.step, () => once(run.step, 'orphans', () => startServices(run, starts)))
}

const check: Work = async (run, { expected, at }) => {
  if (findFault(run.step)) return 'not needed'
  const orphans = recall<string[]>(run.step, START, 'orphans') ?? []
  const services = expected.services.filter(({ name }) => !orphans.includes(name))
  // Only a check can tell that the successor of a renamed container works.
  const wanted = expected.checks.length > 0 ? { ...expected, services } : expected
  const { hasHelped, text } = await once(run.step, 'verdict', () => awaitVerdict(run, wanted))
  if (!hasHelped) await keepNewError(run, wanted, at)
  run.step.report(text, { hasFailed: !hasHelped })
  return text
}

const goBack: Work = async (run, input) => {
  const { step } = run
  if (recall<Verdict>(step, CHECK, 'verdict')?.hasHelped) return 'The change stays.'
  // A kind may roll the guest back itself, so this is proved only before the first one.
  await once(step, 'is the same guest', () => requireSameGuest(run).then(() => true))
  const notes: string[] = []
  for (const { kind, part } of listBegun(step, input).toReversed()) {
    const undo = async (): Promise<string> => (await TRIAL_KINDS[kind]!.undo(run, part)) ?? ''
    notes.push(await once(step, `undone ${kind}`, undo))
  }
  if (step.savedBy(START)) notes.push(await noteFault(step, () => startServices(run, input.starts)))
  const text = joinSentences(['Jarvis has returned to the state that it found.', ...notes])
  memoryOf(step, 'returned').set(text)
  return text
}

const conclude: Work = async (run, input) => {
  const { step, site, guest } = run
  const verdict = recall<Verdict>(step, CHECK, 'verdict')
  await site.lookAgain(machineKey(guest.ref))
  const unchanged = recall<string>(step, CHANGE, 'fault')
  if (unchanged) throw new AppError('failed', unchanged)
  if (!verdict?.hasHelped) {
    const why = verdict?.text ?? findFault(step)
    throw new AppError('failed', `It has not helped. ${why}`, { code: 'persists' })
  }
  const notes: (string | undefined)[] = [verdict.text, describeKept(step, input)]
  for (const { kind, part } of input.parts) notes.push(await TRIAL_KINDS[kind]!.finish?.(run, part))
  return joinSentences(notes)
}

const describeLeft = (saved: Saved, input: TrialInput): Left => {
  const { label } = input.guest
  if (listBegun(saved, input).length === 0)
    return { text: `Jarvis has not changed ${label}.`, isAsBefore: true }
  const returned = recall<string>(saved, RETURN, 'returned')
  if (returned) return { text: returned, isAsBefore: true }
  const isWhole = recall(saved, CHANGE, 'fault') === '' && !saved.savedBy(RETURN)
  const state = isWhole ? 'is still in place' : 'may be partly in place'
  return { text: `What Jarvis has changed in ${label} ${state}. ${describeKept(saved, input)}` }
}

export const changeRevertJob = (services: UpdateServices): JobKind<TrialInput> => {
  const toStep = (name: string, work: Work): JobStep<TrialInput> =>
    repeatable(name, async (step) => {
      const { site, guest, at } = step.input
      const time = new Date(at).toISOString().slice(0, 19).replaceAll(':', '')
      const folder = `${KEPT_IN}/${time}-job-${step.job}`
      services.work.begin(step.job, site, guest.ref.vmid)
      const run = { services, site: services.siteOf(site), guest, step, folder }
      return (await work(run, step.input)) || undefined
    })
  return defineJob<TrialInput>({
    kind: 'change-revert',
    target: ({ site, guest }) => guestKey(site, guest.ref.vmid),
    title: ({ site, guest, parts }) =>
      `${parts[0]?.kind === 'edits' ? 'Edit of a file' : 'Revert of a change'} in ${refIn(site, guest.label)}`,
    holds: ({ site, guest }) => holdsIn(site, { guests: [guest.ref] }),
    isPatient: true,
    whyNotContinued: () => 'Its approval was for one attempt. Request it again.',
    windUp: async (context) => describeLeft(context, context.input),
    reportsItself: ({ input, left }) =>
      (input as TrialInput).hasIncident && left?.isAsBefore === true,
    steps: () => [
      toStep(KEEP, keep),
      toStep(CHANGE, change),
      toStep(START, start),
      toStep(CHECK, check),
      { ...toStep(RETURN, goBack), title: 'Keep the change or undo it' },
      toStep('Result', conclude),
    ],
  })
}
