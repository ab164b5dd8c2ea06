/** Gives the Compose projects of an update their old images again, and keeps their data. */

import { harmless } from '../../../base/sanitize.ts'
import type { DataRollback } from '../../../cluster/changes/data/inspect.ts'
import { machineKey, runOn } from '../../../cluster/machine.ts'
import type { GuestRef } from '../../../cluster/proxmox/guests.ts'
import type { Health } from '../../judge/health.ts'
import { causeIn, installOnce, newRunName } from '../../steps/detached.ts'
import { defineRecord } from '../../steps/record.ts'
import type { JobSite, Step } from '../../steps/types.ts'
import type { OldImages } from '../probation/store.ts'
import { type Recreation, sourceOf } from './images.ts'
import { type DockerGuest, list, listPatiently } from './look.ts'
import { whyNotAsBefore } from './proof.ts'
import { CAN_GO_BACK, RUN } from './scripts.ts'
import type { PendingImage } from './types.ts'

/** `run` names the installation that is undone. */
export type ImageUpdate = Pick<Recreation, 'args' | 'expected'> & {
  run: string
  packages: readonly PendingImage[]
}

const record = defineRecord<{ 'run back': string }>()

const argsOf = ({ run, packages, args: [, , ...projects] }: ImageUpdate): string[] => [
  run,
  packages.map(({ name, from }) => `${sourceOf(name, from)} ${name}`).join('\n'),
  ...projects,
]

/** Returns what the probation of an update remembers for this way back. */
export const planOldImages = (
  { args, expected, members }: Recreation,
  before: Health,
): OldImages => ({
  args,
  expected,
  members,
  projects: [...new Set(expected.map(({ project }) => project))],
  // The owner may change the rest of the guest during the probation.
  health: {
    checks: before.checks,
    units: [],
    ports: [],
    containers: before.containers.filter((name) => members.includes(name)),
    inspected: (before.inspected ?? []).filter(({ name }) => members.includes(name)),
  },
})

/** `at` is the time of the update's snapshot (ms). Within the job of the update, no look may have recorded its change yet. */
export const describeGoingBack = (
  { site, ref }: Pick<DockerGuest, 'site' | 'ref'>,
  expected: ImageUpdate['expected'],
  at = 0,
): DataRollback => {
  const services = expected.map(({ name }) => name)
  const { latest = site.clock.now() } =
    site.changes
      .of(machineKey(ref))
      .filter((one) => one.kind === 'image' && one.latest >= at)
      .findLast((one) => one.services?.some((name) => services.includes(name))) ?? {}
  return { earliest: at, latest, services }
}

/** Says in a sentence why the guest is no longer as the update has left it. It changes nothing. */
export const whyNotOldImages = async (
  target: DockerGuest,
  update: ImageUpdate,
): Promise<string | undefined> => {
  const inventory = await list(target)
  if (!inventory) return 'Docker does not run.'
  for (const { name, project, service, digest } of update.expected) {
    const now = inventory.containers.filter(
      (one) => one.project === project && one.service === service,
    )
    if (now.length === 0) return `The container ${name} has been removed since the update.`
    const old = update.packages.find(({ to }) => to === digest)?.from
    const isKnown = (one: string): boolean => one === digest || one === old
    if (digest && !now.every(({ digests }) => digests.some(isKnown)))
      return `The container ${name} has got another image since the update.`
  }
  const { code, stdout, stderr } = await runOn(target.site.ssh, target.ref, {
    script: CAN_GO_BACK,
    args: argsOf(update),
  })
  if (code === 0) return undefined
  const [, refusal] = /^E: (.*)/m.exec(stdout) ?? []
  return refusal ? harmless(refusal, 400) : `Its files cannot be read (${causeIn(stderr)}).`
}

/** Can be repeated. Returns a clause if that fails. */
export const recreateOld = async (
  site: JobSite,
  step: Step,
  ref: GuestRef,
  update: ImageUpdate,
  prove: () => Promise<void>,
): Promise<string | undefined> => {
  const name = await record.once(step, 'run back', async () => newRunName())
  const args = ['back', ...argsOf(update)]
  const failure = await installOnce(site, step, ref, { script: RUN, name, args }, prove)
  if (failure) return failure.text
  const after = await listPatiently({ site, ref, label: `${ref.vmid}` }, step)
  const expected = update.expected.map((one) => ({
    ...one,
    digest: update.packages.find(({ to }) => to === one.digest)?.from,
  }))
  return whyNotAsBefore(expected, after?.containers ?? [])
}
