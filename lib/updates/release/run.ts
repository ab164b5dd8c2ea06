/** The steps of an update that changes the release of Debian. */
import { AppError } from '../../base/errors.ts'
import { defineRecord } from '../../job-steps/record.ts'
import type { JobSite, Step } from '../../job-steps/types.ts'
import { type Failure, follow, installOnce, newRunName } from '../detached.ts'
import type { GuestUpdate } from '../guest-notes.ts'
import type { Package } from '../packages.ts'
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
): Promise<Failure | undefined> =>
  installOnce(site, step, ref, { script: RUN, name: run, args: ['install'] }, prove)
