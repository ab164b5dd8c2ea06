/** The steps that stop an environment, and that return it to the state after its build. */
import { minutes } from '../../../base/clock.ts'
import type { Left } from '../../../base/job.ts'
import { finishOrCancel, requireSuccess } from '../../../cluster/proxmox/tasks/own-tasks.ts'
import {
  listSavingSteps,
  requireSavedState,
  type SavingInput,
} from '../../../jobs/backups/rollback-job.ts'
import { awaitIdle, eventsSince } from '../../../jobs/steps/guest-mark.ts'
import { leaveRunning } from '../../../jobs/steps/power.ts'
import type { JobStep, WindUpContext } from '../../../jobs/types.ts'
import { findPortSteps } from '../files/applying.ts'
import type { ResolvedEnvironment } from '../files/schema.ts'
import { CLEAN_STATE, findContainer } from './find-container.ts'
import { scriptsAtStart } from './provision-scripts.ts'
import type { BuildServices } from './services.ts'
import { shutDown } from './shut-down.ts'
import { type BuildInput, bringUpSteps, scriptStep } from './steps.ts'

type Step = JobStep<BuildInput>

export const stopSteps = (services: BuildServices): Step[] => [
  {
    name: 'Stop it',
    title: 'Shut down the container',
    timeoutMs: minutes(5),
    isDone: async ({ input }) => (await statusOf(services, input)) === 'stopped',
    async run({ input, signal }) {
      const { ref } = await findContainer(services, services.store.find(input.id))
      return (await shutDown(services, ref, signal)) ? undefined : 'it was stopped already'
    },
  },
]

const statusOf = async (services: BuildServices, { id }: BuildInput): Promise<string> => {
  const { ref } = await findContainer(services, services.store.find(id))
  return (await services.proxmox.guests.status(ref)).status
}

export type ResetInput = BuildInput & {
  /** Without it, its owner has approved the reset without a backup. */
  saving?: SavingInput | undefined
  /** The settings of the clean state, if others have been applied since. */
  before?: ResolvedEnvironment | undefined
}

const ROLL_BACK = 'Return to the clean state'

export const resetSteps = (services: BuildServices, input: ResetInput): Step[] => [
  ...(input.saving ? listSavingSteps<BuildInput>(services.backups, input.saving) : []),
  {
    name: ROLL_BACK,
    title: 'Roll back to the clean state',
    timeoutMs: minutes(10),
    // A second rollback does no harm.
    isDone: () => false,
    async run(step) {
      const { signal } = step
      if (input.saving) await requireSavedState(services.backups, input.saving, step)
      const { ref } = await findContainer(services, services.store.find(input.id))
      const write = await services.proxmox.guests.rollback(ref, CLEAN_STATE, {
        role: 'environments',
      })
      requireSuccess(await finishOrCancel(services.proxmox.tasks, write, signal, 'environments'))
      const { closed_ports } = input.before ?? input.settings
      services.store.setSettings(input.id, { ...input.settings, closed_ports })
    },
  },
  ...stepsAfterRollback(services, input),
]

const stepsAfterRollback = (services: BuildServices, { before, settings }: ResetInput): Step[] => {
  const scripts = [...(before ? findPortSteps(before, settings) : []), ...scriptsAtStart(settings)]
  return [...bringUpSteps(services, scripts), ...scripts.map((one) => scriptStep(services, one))]
}

/** Starts a container that was shut down for its backup. Undefined if the rollback may have begun. */
export const windUpSaving = async (
  { backups }: BuildServices,
  context: WindUpContext<ResetInput>,
): Promise<Left | undefined> => {
  const { saving, settings } = context.input
  // The step saves the proof of the backup before it requests the rollback.
  if (!saving || context.savedBy(ROLL_BACK) !== undefined) return undefined
  const { name, on_start } = settings
  const state = `${name} is not reset.`
  const [shutdown] = listSavingSteps(backups, saving)
  if (!saving.wasRunning || context.savedBy(shutdown!.name) === undefined)
    return { text: state, isAsBefore: true }

  const site = backups.siteOf(saving.site)
  const events = eventsSince(saving.mark, await awaitIdle(site, saving.ref))
  const isLeftAlone = !events.includes('started') && !events.includes('replaced')
  const power = await leaveRunning(site, context, saving.ref, isLeftAlone)
  const text = `${state} ${power.text}`
  const start = { tool: 'environment_start', args: { name } }
  if (power.followUp) return { text, followUp: { text: 'Start it', ...start } }
  if (on_start.length === 0 || !events.includes('stopped')) return { text, isAsBefore: true }
  // A job that has ended runs no more scripts.
  return {
    text: `${text} Its on_start scripts have not run.`,
    followUp: { text: 'Run its on_start scripts', ...start },
  }
}
