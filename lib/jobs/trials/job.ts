/** Makes a job of the stages of one or more trials. */

import { keyOf } from '../../base/keys.ts'
import { keyIn } from '../../base/sites.ts'
import { machineKey } from '../../cluster/machine.ts'
import { holdInside } from '../steps/holds.ts'
import { recall, repeatable } from '../steps/step.ts'
import { defineJob, type JobKind, type JobStep } from '../types.ts'
import type { UpdateServices } from '../updates/services.ts'
import { hasKind } from './check.ts'
import { locateFolder } from './kept.ts'
import { TRIAL_KINDS } from './kinds.ts'
import { describeLeft, NOT_NEEDED, type Saved, STAGES, type Trial } from './stages.ts'
import {
  CHANGE,
  CHECK,
  FETCH,
  KEEP,
  RESULT,
  RETURN,
  START,
  type TrialInput,
  type TrialRun,
  type TrialSteps,
} from './types.ts'

const USUAL_STEPS: TrialSteps = {
  [KEEP]: {},
  [CHANGE]: {},
  [START]: {},
  [CHECK]: {},
  [RETURN]: { title: 'Undo it if the application is broken' },
  [RESULT]: {},
}

const toTrial = (input: TrialInput): Trial => {
  const { kind, part } = input.parts[0]!
  const lead = TRIAL_KINDS[kind]!
  return { ...input, lead, part, steps: lead.steps?.(part) ?? USUAL_STEPS }
}

/** Lets one trial of a job read what it has stored by the names of its stages. */
const narrow = <Job extends Saved>(job: Job, steps: TrialSteps): Job => ({
  ...job,
  savedBy: (stage: string) => job.savedBy(steps[stage]?.name ?? stage),
})

const perform = async (run: TrialRun, trial: Trial, stage: string): Promise<string | undefined> => {
  const { ref } = trial.guest
  const isIdle = recall(run.step, FETCH, 'is idle')
  if (isIdle && stage !== RESULT) return NOT_NEEDED
  // A download or a backup may take hours, in which a machine that is not under repair has to raise its alarms.
  if (trial.expected || !(isIdle || stage === FETCH || stage === KEEP))
    run.services.work.begin(run.step.job, trial.site, ref.vmid ?? machineKey(ref))
  return (await STAGES[stage]!(run, trial)) || undefined
}

/** Returns the steps of a job that runs these trials in turn, and ends with the first one that fails. */
export const runTrials = <Input>(
  services: UpdateServices,
  listInputs: (input: Input) => TrialInput[],
): Pick<JobKind<Input>, 'steps' | 'windUp' | 'results'> => {
  const listTrials = (input: Input) => listInputs(input).map(toTrial)
  const locate = (job: number, trial: TrialInput): Omit<TrialRun, 'step'> => ({
    services,
    site: services.siteOf(trial.site),
    guest: trial.guest,
    folder: locateFolder(job, trial),
  })
  const toStep = (trial: Trial, stage: string): JobStep<Input> => ({
    ...repeatable(stage, (step) =>
      perform({ ...locate(step.job, trial), step: narrow(step, trial.steps) }, trial, stage),
    ),
    ...trial.steps[stage],
  })
  return {
    steps: (input) =>
      listTrials(input).flatMap((trial) =>
        Object.keys(STAGES).flatMap((stage) => (trial.steps[stage] ? toStep(trial, stage) : [])),
      ),
    async windUp(context) {
      const { job, input, savedBy } = context
      const open = job.steps.filter(({ state }) => state !== 'done').map(({ name }) => name)
      const trials = listTrials(input)
      const trial = trials.find(({ steps }) => open.includes(steps[RESULT]!.name ?? RESULT))
      const { lead, part, steps, ...own } = trial ?? trials.at(-1)!
      const run = { ...locate(job.id, own), step: narrow({ job: job.id, savedBy }, steps) }
      return (await lead.windUp?.(run, part, context)) ?? describeLeft(run.step, own)
    },
    results: (input, saved) =>
      listTrials(input).flatMap(
        ({ lead, part, steps }) => lead.result?.(narrow(saved, steps), part) ?? [],
      ),
  }
}

/** The API names the `kind` of a job, so each tool keeps the name that it has had. */
export const trialJob = (services: UpdateServices, kind: string): JobKind<TrialInput> =>
  defineJob<TrialInput>({
    ...runTrials(services, (trial: TrialInput) => [trial]),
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
    reportsItself({ input, left, state }, code) {
      const trial = input as TrialInput
      if (!trial.hasIncident || left?.followUp || left?.mayLackData) return false
      if (hasKind(trial, 'script') && state === 'failed') return true
      return left?.isAsBefore === true || code === 'persists' || code === 'unsure'
    },
  })
