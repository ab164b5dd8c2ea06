/** Takes the projects of an update on probation back to their old images, and checks them. */

import { hours } from '../../base/clock.ts'
import { AppError } from '../../base/errors.ts'
import { textIn } from '../../base/sites.ts'
import { machineKey } from '../../cluster/machine.ts'
import { guard } from '../../job-steps/guard.ts'
import type { ApprovedGuest } from '../../job-steps/guest-mark.ts'
import { guestKey, holdsIn } from '../../job-steps/holds.ts'
import { once, repeatable } from '../../job-steps/step.ts'
import type { InSite, Step } from '../../job-steps/types.ts'
import { defineJob, type JobKind, type JobStep } from '../../jobs/types.ts'
import type { Health } from '../../judge/health.ts'
import { findBroken, PROVES_MS } from '../../judge/verdict.ts'
import { REVERT_TITLE } from '../guest-notes.ts'
import { removeImages } from '../images/images.ts'
import { type ImageUpdate, recreateOld, whyNotOldImages } from '../images/old-images.ts'
import type { UpdateServices } from '../services.ts'
import { ON_OLD_IMAGES } from './store.ts'

/** `health`: what has to work afterwards. */
export type RevertInput = InSite & { guest: ApprovedGuest; update: ImageUpdate; health: Health }

const listSteps = (services: UpdateServices, input: RevertInput): JobStep<RevertInput>[] => {
  const { guest, update, health } = input
  const { label, ref, mark } = guest
  const { probations, looks, work } = services

  const goBack = async (step: Step): Promise<void> => {
    const site = services.siteOf(input.site)
    work.begin(step.job, input.site, ref.vmid)
    const failure = await recreateOld(site, step, ref, update, async () => {
      // Only the first attempt asks, because Compose removes containers while it works.
      const why = await once(
        step,
        'refusal',
        async () => (await whyNotOldImages({ site, ref, label }, update)) ?? '',
      )
      if (why) throw new AppError('conflict', `${label} is unchanged. ${why}`)
      const notSince = { mark, events: ['stopped'] } as const
      await guard(site, step, { guest, notSince, wayBack: { backups: [] }, room: [] })
      // The work in the guest goes on without this job, so the snapshot is kept from here on.
      probations.change(update.run, { isHeld: true, isKept: true })
    })
    looks.outdate({ site: input.site, vmid: ref.vmid })
    if (failure)
      throw new AppError('failed', `${label} could not go back to its old images: ${failure}.`)
    probations.change(update.run, ON_OLD_IMAGES)
  }

  const check = async (step: Step): Promise<string> => {
    const site = services.siteOf(input.site)
    work.begin(step.job, input.site, ref.vmid)
    const verdict = await findBroken(site, step, ref, health, { holdsMs: PROVES_MS })
    await site.lookAgain(machineKey(ref))
    const back = `${label} runs its old images again`
    if (verdict) throw new AppError('failed', `${back}, but ${verdict.text}.`)
    probations.change(update.run, { hasWorked: true })
    if (!step.whyLapsed()) await removeImages(site, ref, update.packages, 'new')
    const seen = health.checks.length > 0 ? 'its checks pass' : 'their containers keep running'
    return `${back}, and ${seen}. What the new images have written stays.`
  }

  return [
    {
      ...repeatable('Go back to the old images', goBack, { title: REVERT_TITLE }),
      timeoutMs: hours(2),
    },
    repeatable('Check its services', check),
  ]
}

export const revertJob = (services: UpdateServices): JobKind<RevertInput> =>
  defineJob<RevertInput>({
    kind: 'update-revert',
    target: ({ site, guest }) => guestKey(site, guest.ref.vmid),
    title: ({ site, guest }) => textIn(site, `Revert of ${guest.label} to its old images`),
    holds: ({ site, guest }) => holdsIn(site, { guests: [guest.ref] }),
    isPatient: true,
    continuesAfterAbsence: true,
    whyNotContinued: () => 'Its approval was for one attempt. Ask again on the page Updates.',
    steps: (input) => listSteps(services, input),
  })
