/** The end of the update of one guest: clears up what is no longer needed, and says how it went. */
import { dateTime } from '../base/format.ts'
import type { JobSite, Step } from '../job-steps/types.ts'
import { requireNotReplaced } from '../restores/overwrite.ts'
import {
  countUpdates,
  type GuestsInput,
  type GuestUpdate,
  INSTALL,
  kindIn,
  notesOf,
  stepName,
} from './guest-notes.ts'
import { removeImages, warningsBy } from './images/images.ts'
import { sayLeftovers, sayNothingToInstall } from './leftovers.ts'
import { dropInstalled, keepLeftovers } from './looks.ts'
import { clearUp } from './probation/clear-up.ts'
import type { UpdateResult } from './results.ts'
import type { UpdateServices } from './services.ts'
import { nameOfWay } from './way-back.ts'

type Ending = { site: JobSite; step: Step; input: GuestsInput; guest: GuestUpdate }

export const conclude = async (
  services: UpdateServices,
  { site, step, input, guest }: Ending,
): Promise<Pick<UpdateResult, 'outcome' | 'text'>> => {
  const { looks, clock, timeZone } = services
  const { label, ref, isApk, outside = [] } = guest
  const notes = notesOf(step, guest)
  const { packages, way, health, fault, needsUndo, stillBroken, needsReboot, hadNewer } = notes
  const where = { site: site.id, vmid: ref.vmid }
  const leftovers = keepLeftovers(looks, where, packages, notes.left)
  const lacks = sayLeftovers(leftovers, input.window !== undefined)
  if (!way || !health) {
    const nothing = input.images
      ? `${label} has no image that Jarvis can update.`
      : sayNothingToInstall(label, leftovers)
    return { outcome: 'current', text: [nothing, ...lacks].join(' ') }
  }
  await requireNotReplaced(site, guest, needsUndo ? 1 : 0)
  const { left, staying } = await clearUp(services, step, input, guest)
  const withRest = (...sentences: string[]): string => [...sentences, ...staying].join(' ')
  if (input.images && !step.whyLapsed())
    await removeImages(site, ref, packages, fault ? 'new' : 'old')

  if (fault && !needsUndo)
    return { outcome: 'failed', text: withRest(`${label} is unchanged: ${fault}.`) }
  if (fault) {
    const back = `${label} is rolled back to ${dateTime(way.at, timeZone)}, because ${fault}.`
    const now = stillBroken ? `Even so, ${stillBroken}.${left}` : 'It works again.'
    const newer = hadNewer
      ? [
          `The ZFS snapshots that were taken during the update are deleted, and ${nameOfWay(way)} stays until the next update, because a replication may need it.`,
        ]
      : []
    return { outcome: 'rolled-back', text: withRest(back, now, ...outside, ...newer) }
  }
  dropInstalled(looks, where, kindIn(input), packages)
  if (!input.images) looks.set(where, 'reboot', { at: clock.now(), found: needsReboot })
  const reboot = needsReboot ? ` It needs a reboot, because ${needsReboot}.` : ''
  const restart = isApk ? ' apk restarts no services: restart them, or the guest.' : ''
  return {
    outcome: 'updated',
    text: withRest(
      `${label} is updated: ${countUpdates(input, packages)}.${reboot || restart}${left}`,
      ...warningsBy(step, stepName(INSTALL, guest)),
      ...lacks,
    ),
  }
}
