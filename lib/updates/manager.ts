/** Runs the package manager of a guest or node. */
import { AppError } from '../base/errors.ts'
import { memoryOf, once, recall } from '../job-steps/step.ts'
import type { JobSite, Step } from '../job-steps/types.ts'
import {
  causeIn,
  type Failure,
  follow,
  installOnce,
  type Machine,
  newRunName,
  runOn,
} from './detached.ts'
import { isSamePlan, type Package, parsePlan, pinsOf, whyNoUpdate } from './packages.ts'
import { NO_MANAGER, RUN, WAITING } from './scripts.ts'

export type Waiting = { manager: 'apt' | 'apk'; packages: Package[] }

/** From the lists that it has. Throws `conflict` if it cannot be updated. */
export const readWaiting = async (
  site: JobSite,
  machine: Machine,
  label: string,
): Promise<Waiting> => {
  const isNode = typeof machine === 'string'
  const { code, stdout, stderr } = await runOn(site, machine, WAITING, [isNode ? 'node' : 'guest'])
  const manager = /^manager (apt|apk)$/m.exec(stdout)?.[1] as Waiting['manager'] | undefined
  if (code === 0 && manager) return { manager, packages: parsePlan(stdout) }
  if (code === NO_MANAGER) throw new AppError('conflict', `${label} has neither apt nor apk.`)
  const needsAgent = !manager && !isNode && machine.kind === 'qemu'
  throw new AppError('conflict', `The packages of ${label} cannot be read: ${causeIn(stderr)}`, {
    ...(needsAgent && {
      next: 'A virtual machine needs Linux and a running QEMU guest agent that allows commands.',
    }),
  })
}

/**
 * Downloads exactly `wanted`, or else refreshes the lists and downloads what is new. The step keeps the
 * plan for `downloadedBy`. Throws before anything is installed.
 */
export const download = async (
  site: JobSite,
  step: Step,
  machine: Machine,
  label: string,
  wanted?: readonly Package[],
): Promise<Package[]> => {
  const name = await once(step, 'run', async () => newRunName())
  const args = ['download', ...pinsOf(wanted ?? [])]
  const { code, cause, plan } = await follow(site, step, machine, { script: RUN, name, args })
  const refuse = (why: string) => new AppError('conflict', `${label} is unchanged: ${why}`)
  if (code !== 0) throw refuse(`the download failed. ${cause}`)
  const packages = parsePlan(plan)
  const refusal = whyNoUpdate(packages)
  if (refusal) throw refuse(refusal)
  if (wanted && !isSamePlan(packages, wanted))
    throw refuse('apt now plans other changes than those that were approved.')
  memoryOf<Package[]>(step, 'packages').set(packages)
  return packages
}

export const downloadedBy = (step: Pick<Step, 'savedBy'>, name: string): Package[] =>
  recall<Package[]>(step, name, 'packages') ?? []

/** See `installOnce`. */
export const install = (
  site: JobSite,
  step: Step,
  machine: Machine,
  { run, packages }: { run: string; packages: readonly Package[] },
  prove: () => Promise<void>,
): Promise<Failure | undefined> => {
  const args = ['install', ...pinsOf(packages)]
  return installOnce(site, step, machine, { script: RUN, name: run, args }, prove)
}
