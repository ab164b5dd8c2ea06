/** The steps that stop an environment, and that return it to the state after its build. */
import { minutes } from '../../base/clock.ts'
import type { JobStep } from '../../jobs/types.ts'
import { finishOrCancel, requireSuccess } from '../../proxmox/tasks/own-tasks.ts'
import {
  listSavingSteps,
  requireSavedState,
  type SavingInput,
} from '../../restores/rollback-job.ts'
import { CLEAN_STATE, findContainer } from './find-container.ts'
import type { BuildServices } from './services.ts'
import { shutDown } from './shut-down.ts'
import { type BuildInput, startSteps } from './steps.ts'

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

/** Without `saving`, its owner has approved the reset without a backup. */
export type ResetInput = BuildInput & { saving?: SavingInput | undefined }

export const resetSteps = (services: BuildServices, input: ResetInput): Step[] => [
  ...(input.saving ? listSavingSteps<BuildInput>(services.backups, input.saving) : []),
  {
    name: 'Return to the clean state',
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
      services.store.setSettings(input.id, input.settings)
    },
  },
  ...startSteps(services, input),
]
