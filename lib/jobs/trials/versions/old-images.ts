/** The kind that takes an update on probation back to its old images. Its next step is the rollback, so it has no undo. */
import { AppError } from '../../../base/errors.ts'
import { removeImages } from '../../updates/images/images.ts'
import { type ImageUpdate, recreateOld, whyNotOldImages } from '../../updates/images/old-images.ts'
import { ON_OLD_IMAGES } from '../../updates/probation/store.ts'
import { refuse, requireGuest } from '../run.ts'
import type { TrialKind } from '../types.ts'
import { requireUntouched } from '../whole-guest.ts'

export const oldImagesKind: TrialKind<ImageUpdate> = {
  async keep(run, update) {
    const { site, guest } = run
    const why = await whyNotOldImages({ ...guest, site }, update)
    if (why) throw refuse('state', why)
    return ''
  },
  async change(run, update) {
    const { site, step } = run
    const { probations, looks } = run.services
    const guest = requireGuest(run)
    const failure = await recreateOld(site, step, guest.ref, update, async () => {
      await requireUntouched(run, [])
      // The work in the guest goes on without this job, so the snapshot is kept from here on.
      probations.change(update.run, { isHeld: true, isKept: true })
    })
    looks.outdate({ site: site.id, vmid: guest.ref.vmid })
    if (failure)
      throw new AppError(
        'failed',
        `${guest.label} could not go back to its old images: ${failure}.`,
      )
    probations.change(update.run, { ...ON_OLD_IMAGES, revertedAt: site.clock.now() })
  },
  async finish({ services, site, guest }, update) {
    services.probations.change(update.run, { hasWorked: true })
    await removeImages(site, requireGuest({ guest }).ref, update.packages, 'new')
    return `${guest.label} runs its old images again. What the new images have written stays.`
  },
}
