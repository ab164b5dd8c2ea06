/** Prepares a template: a build that ends with a template of Proxmox, for linked clones. */
import { sleep } from '../../../base/clock.ts'
import { AppError } from '../../../base/errors.ts'
import { requireSuccess } from '../../../cluster/proxmox/tasks/own-tasks.ts'
import type { JobStep } from '../../../jobs/types.ts'
import type { ResolvedEnvironment } from '../files/schema.ts'
import { SAVE_CLEAN_STATE } from './clean-state.ts'
import { whyNotCloned } from './copy-container.ts'
import { findContainer } from './find-container.ts'
import { stopSteps } from './power-steps.ts'
import type { BuildServices } from './services.ts'
import { type BuildInput, buildSteps } from './steps.ts'

const EVERY_MS = 250

/** Leaves out what concerns a running environment. Throws `conflict` if it would never be cloned. */
export const templateSettingsOf = (settings: ResolvedEnvironment): ResolvedEnvironment => {
  const reason = whyNotCloned(settings)
  if (reason) throw new AppError('conflict', `This file cannot be a template: ${reason}.`)
  return {
    ...settings,
    lifetime: undefined,
    idle_stop: undefined,
    at_end: 'stop',
    on_start: [],
    services: [],
    closed_ports: undefined,
    platform: { ...settings.platform, vmid: undefined, onboot: false },
  }
}

/** Without the clean state: a container with snapshots cannot become a template. */
export const templateSteps = (
  services: BuildServices,
  input: BuildInput,
): JobStep<BuildInput>[] => [
  ...buildSteps(services, input).filter((step) => step.name !== SAVE_CLEAN_STATE),
  ...stopSteps(services),
  convertStep(services),
]

const convertStep = ({ proxmox, store, clock }: BuildServices): JobStep<BuildInput> => ({
  name: 'Make it a template',
  title: 'Convert to template',
  isDone: () => false,
  async run({ input, signal }) {
    const find = () => findContainer({ proxmox }, store.find(input.id))
    const { ref, config } = await find()
    store.change(input.id, { address: undefined })
    if (!config.template) requireSuccess(await (await proxmox.guests.makeTemplate(ref)).outcome)
    // The answer names no task to follow (recorded on 9.2.11).
    while (!(await find()).config.template) await sleep(clock, EVERY_MS, signal)
  },
})
