/** The steps that bring a built environment to its changed file. Each can be repeated. */

import { requireSuccess } from '../../../cluster/proxmox/tasks/own-tasks.ts'
import type { JobStep } from '../../../jobs/types.ts'
import { findNewScripts } from '../files/applying.ts'
import type { ResolvedEnvironment } from '../files/schema.ts'
import { findContainer } from './find-container.ts'
import { OWN_TAG } from './ownership.ts'
import type { BuildServices } from './services.ts'
import { type BuildInput, bringUpSteps, scriptStep } from './steps.ts'

export type ApplyInput = BuildInput & { before: ResolvedEnvironment }
type Step = JobStep<BuildInput>

const SIZES = ['cores', 'memory', 'swap', 'onboot'] as const

export const applySteps = (services: BuildServices, { before, settings }: ApplyInput): Step[] => {
  const [old, wanted] = [before.platform, settings.platform]
  const scripts = findNewScripts(before, settings)
  const steps: Step[] = []
  if (SIZES.some((key) => old[key] !== wanted[key]) || String(old.tags) !== String(wanted.tags))
    steps.push(configureStep(services, before))
  if (wanted.disk > old.disk) steps.push(growStep(services))
  if (scripts.length > 0)
    steps.push(
      ...bringUpSteps(services, scripts),
      ...scripts.map((one) => scriptStep(services, one)),
    )
  steps.push({
    name: 'Store the settings',
    isDone: () => false,
    run: async ({ input }) => services.store.setSettings(input.id, input.settings),
  })
  return steps
}

/** A later step may fail, so the record follows the container at once. */
const storePlatform = (
  { store }: BuildServices,
  id: string,
  changed: Partial<ResolvedEnvironment['platform']>,
): void => {
  const settings = store.find(id)!.settings
  store.setSettings(id, { ...settings, platform: { ...settings.platform, ...changed } })
}

/** It sends only what the file has changed, so what the owner has set in Proxmox stays. */
const configureStep = (services: BuildServices, { platform: old }: ResolvedEnvironment): Step => ({
  name: 'Change the container',
  isDone: () => false,
  async run({ input }) {
    const { ref, config } = await findContainer(services, services.store.find(input.id))
    const { platform } = input.settings
    const changed = SIZES.filter((key) => old[key] !== platform[key])
    const others = (config.all.tags ?? '')
      .split(';')
      .filter((tag) => tag && !old.tags.includes(tag))
    const tags = [...new Set([OWN_TAG, ...others, ...platform.tags])].join(';')
    const sizes = Object.fromEntries(changed.map((key) => [key, platform[key]]))
    const write = await services.proxmox.guests.configure(ref, { ...sizes, tags })
    requireSuccess(await write.outcome)
    storePlatform(services, input.id, { ...sizes, tags: platform.tags })
  },
})

const growStep = (services: BuildServices): Step => ({
  name: 'Enlarge the disk',
  isDone: () => false,
  async run({ input }) {
    const { ref, config } = await findContainer(services, services.store.find(input.id))
    const { disk } = input.settings.platform
    const [, size = 0, unit] = /size=([\d.]+)([GT])/.exec(config.all.rootfs ?? '') ?? []
    if (Number(size) * (unit === 'T' ? 1024 : 1) < disk) {
      const write = await services.proxmox.guests.resize(ref, 'rootfs', `${disk}G`)
      requireSuccess(await write.outcome)
    }
    storePlatform(services, input.id, { disk })
    return `${disk} GiB`
  },
})
