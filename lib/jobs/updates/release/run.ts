/** The steps of an update that changes the release of Debian. */

import { AppError, messageOf } from '../../../base/errors.ts'
import { harmless } from '../../../base/sanitize.ts'
import { type DetachedFailure, follow, installOnce, newRunName } from '../../steps/detached.ts'
import { defineRecord } from '../../steps/record.ts'
import type { JobSite, Step } from '../../steps/types.ts'
import type { GuestUpdate } from '../guest-input.ts'
import { keepWaiting, type LookStore } from '../looks.ts'
import { refreshWaiting } from '../manager.ts'
import type { Package } from '../packages.ts'
import { describeBroken } from '../repositories.ts'
import { RUN, WOULD_REMOVE } from './scripts.ts'
import { NEXT_RELEASE, surveyRelease } from './survey.ts'

const record = defineRecord<{ run: string; packages: Package[] }>()

/** Throws before anything is changed. */
export const downloadRelease = async (
  site: JobSite,
  step: Step,
  { ref, label }: Pick<GuestUpdate, 'ref' | 'label'>,
): Promise<void> => {
  const name = await record.once(step, 'run', async () => {
    await surveyRelease(site, ref, label)
    return newRunName()
  })
  const { code, cause } = await follow(site, step, ref, { script: RUN, name, args: ['download'] })
  if (code !== 0) {
    // A retry needs a run of its own.
    record.set(step, 'run', undefined)
    if (code === WOULD_REMOVE)
      throw new AppError(
        'conflict',
        `${label} is unchanged, because it would lose packages that run a service or were installed by hand. ${cause.replace(/^E: /, '')}`,
        {
          next: 'Remove them if nothing needs them. Otherwise upgrade by hand, and install their successors.',
        },
      )
    throw new AppError('conflict', `${label} is unchanged: the download failed (${cause}).`)
  }
  record.set(step, 'packages', [NEXT_RELEASE])
}

/** See `installOnce`. */
export const installRelease = (
  site: JobSite,
  step: Step,
  { ref, run }: Pick<GuestUpdate, 'ref' | 'run'>,
  prove: () => Promise<void>,
): Promise<DetachedFailure | undefined> =>
  installOnce(site, step, ref, { script: RUN, name: run, args: ['install'] }, prove)

/** The apt of Debian 13 rejects keys that its predecessor took. Returns sentences about what fails now. */
export const tryRepositories = async (
  site: JobSite,
  step: Step,
  { ref, label }: Pick<GuestUpdate, 'ref' | 'label'>,
  looks: LookStore,
): Promise<string[]> => {
  if (step.whyLapsed()) return ['Run "apt-get update" to see whether its repositories still work.']
  const at = site.clock.now()
  try {
    const found = await refreshWaiting(site, ref, label)
    keepWaiting(looks, { site: site.id, vmid: ref.vmid }, 'packages', { at, found })
    return (found.broken ?? []).map(describeBroken)
  } catch (thrown) {
    return [harmless(messageOf(thrown), 500)]
  }
}
