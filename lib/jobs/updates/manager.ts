/** Runs the package manager of a guest or node. */

import { minutes, seconds } from '../../base/clock.ts'
import { AppError } from '../../base/errors.ts'
import { UPDATES_ITSELF } from '../../cluster/inside/home-assistant.ts'
import { type Machine, runOn } from '../../cluster/machine.ts'
import type { GuestRef } from '../../cluster/proxmox/guests.ts'
import type { ExecResult } from '../../cluster/ssh/exec.ts'
import {
  causeIn,
  type DetachedFailure,
  follow,
  installOnce,
  newRunName,
  TOO_LONG,
} from '../steps/detached.ts'
import { defineRecord } from '../steps/record.ts'
import type { JobSite, Step } from '../steps/types.ts'
import { parseSurvey, type UpdateLeftovers } from './leftovers.ts'
import { isSamePlan, type Package, pinsOf, whyNoSubset, whyNoUpdate } from './packages.ts'
import { NO_MANAGER, NOT_REFRESHED, REFRESH_SECONDS, RUN, WAITING } from './scripts.ts'

export type Waiting = UpdateLeftovers & { manager: 'apt' | 'apk'; packages: Package[] }

/** `refreshedAt`: only if the download has refreshed the lists of apt. */
export type LeftByDownload = UpdateLeftovers & { refreshedAt?: number | undefined }

const record = defineRecord<{ run: string; packages: Package[]; left: LeftByDownload }>()

const waitingIn = (
  { code, stdout, stderr, truncated }: ExecResult,
  machine: Machine,
  label: string,
): Waiting => {
  const manager = /^manager (apt|apk)$/m.exec(stdout)?.[1] as Waiting['manager'] | undefined
  if (code === 0 && manager && !truncated) return { manager, ...parseSurvey(stdout) }
  if (code === NO_MANAGER && stdout.includes('ID=haos'))
    throw new AppError('conflict', `${label} runs Home Assistant OS. ${UPDATES_ITSELF}`)
  if (code === NO_MANAGER) throw new AppError('conflict', `${label} has neither apt nor apk.`)
  const needsAgent = !manager && machine.kind === 'qemu'
  const cause = truncated ? TOO_LONG : causeIn(stderr)
  throw new AppError('conflict', `The packages of ${label} cannot be read: ${cause}`, {
    ...(needsAgent && {
      next: 'A virtual machine needs Linux and a running QEMU guest agent that allows commands.',
    }),
  })
}

/** From the lists that it has. Throws `conflict` if it cannot be updated. */
export const readWaiting = async (
  site: JobSite,
  machine: Machine,
  label: string,
): Promise<Waiting> => {
  const args = [machine.kind === 'node' ? 'node' : 'guest']
  return waitingIn(await runOn(site.ssh, machine, { script: WAITING, args }), machine, label)
}

/** Refreshes the lists first. Also throws `conflict` if they are locked, or no repository works. */
export const refreshWaiting = async (
  site: JobSite,
  ref: GuestRef,
  label: string,
): Promise<Waiting> => {
  const timeoutMs = seconds(REFRESH_SECONDS) + minutes(1)
  const ran = await runOn(site.ssh, ref, { script: WAITING, args: ['guest', 'refresh'], timeoutMs })
  if (ran.code !== NOT_REFRESHED) return waitingIn(ran, ref, label)
  throw new AppError(
    'conflict',
    `The package lists of ${label} cannot be refreshed: ${causeIn(ran.stderr)}`,
  )
}

/**
 * Downloads exactly `wanted`, or else refreshes the lists and downloads what is new. The step keeps the
 * plan for `downloadedBy` and `leftBy`. Throws before anything is installed.
 * `isSubset`: `wanted` are some of the waiting upgrades, and the plan may add what they newly depend on.
 */
export const download = async (
  site: JobSite,
  step: Step,
  machine: Machine,
  label: string,
  wanted?: readonly Package[],
  { isSubset = false } = {},
): Promise<Package[]> => {
  const pins = pinsOf((wanted ?? []).filter(({ from, to }) => !isSubset || (from && to)))
  if (isSubset && pins.length === 0) return []
  const name = await record.once(step, 'run', async () => newRunName())
  const args = [isSubset ? 'subset' : 'download', ...pins]
  const { code, cause, plan } = await follow(site, step, machine, { script: RUN, name, args })
  const refuse = (why: string) => new AppError('conflict', `${label} is unchanged: ${why}`)
  if (code !== 0) throw refuse(`the download failed. ${cause}`)
  const { packages, ...left } = parseSurvey(plan)
  const refusal =
    whyNoUpdate(packages) ?? (isSubset ? whyNoSubset(packages, wanted ?? []) : undefined)
  if (refusal) throw refuse(refusal)
  if (wanted && !isSubset && !isSamePlan(packages, wanted))
    throw refuse('apt now plans other changes than those that were approved.')
  const refreshedAt = left.kept && pins.length === 0 ? site.clock.now() : undefined
  record.set(step, 'left', { ...left, refreshedAt })
  record.set(step, 'packages', packages)
  return packages
}

export const downloadedBy = (step: Pick<Step, 'savedBy'>, name: string): Package[] =>
  record.of(step, name).packages ?? []

export const leftBy = (step: Pick<Step, 'savedBy'>, name: string): LeftByDownload =>
  record.of(step, name).left ?? {}

/** See `installOnce`. */
export const install = (
  site: JobSite,
  step: Step,
  machine: Machine,
  { run, packages }: { run: string; packages: readonly Package[] },
  prove: () => Promise<void>,
): Promise<DetachedFailure | undefined> => {
  const args = ['install', ...pinsOf(packages)]
  return installOnce(site, step, machine, { script: RUN, name: run, args }, prove)
}
