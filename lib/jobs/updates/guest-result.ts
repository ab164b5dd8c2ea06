/** The end of the update of one guest: clears up what is no longer needed, and says how it went. */

import { dateTime } from '../../base/format.ts'
import { harmless } from '../../base/sanitize.ts'
import type { JobResult } from '../../base/sentences/facts.ts'
import { refIn } from '../../base/sites.ts'
import { requireNotReplaced } from '../backups/overwrite.ts'
import type { JobSite, Step } from '../steps/types.ts'
import { nameOfWay } from '../steps/way-back.ts'
import { judgeApplication } from './application/run.ts'
import {
  countUpdates,
  DOWNLOAD,
  type GuestsInput,
  type GuestUpdate,
  INSTALL,
  kindIn,
  notesOf,
  stepName,
} from './guest-notes.ts'
import { removeImages, warningsBy } from './images/images.ts'
import { howToRollBack } from './images/own-guest.ts'
import type { PendingImage } from './images/types.ts'
import { sayLeftovers, sayNothingToInstall } from './leftovers.ts'
import { dropInstalled, keepLeftovers } from './looks.ts'
import { clearUp } from './probation/clear-up.ts'
import { tryRepositories } from './release/run.ts'
import { resultIn, resultStep, type UpdateResult } from './results.ts'
import type { UpdateServices } from './services.ts'
import { summariseUpdate } from './summary.ts'

type Ending = { site: JobSite; step: Step; input: GuestsInput; guest: GuestUpdate }

export const conclude = async (
  services: UpdateServices,
  { site, step, input, guest }: Ending,
): Promise<Pick<UpdateResult, 'outcome' | 'text'>> => {
  const { looks, clock, timeZone, probations } = services
  const { label, ref, isApk, outside = [] } = guest
  const notes = notesOf(step, guest)
  const { packages, way, health, fault, needsUndo, stillBroken, needsReboot, hadNewer } = notes
  const where = { site: site.id, vmid: ref.vmid }
  const leftovers = keepLeftovers(looks, where, packages, notes.left)
  const lacks = sayLeftovers(leftovers, input.window !== undefined)
  const kind = kindIn(input)
  const application = looks.of(where, 'application')?.found?.application
  if (kind === 'packages' && application && !input.window)
    lacks.push(`${application.name} has an updater of its own, on the page Updates.`)
  if (!way || !health) {
    const nothing = {
      images: `${label} has no image that Jarvis can update.`,
      application: `The application of ${label} has that version already.`,
      packages: application
        ? `${label} has no package that Jarvis can update.`
        : sayNothingToInstall(label, leftovers),
    }[kind]
    return { outcome: 'current', text: [nothing, ...lacks].join(' ') }
  }
  await requireNotReplaced(
    site,
    guest,
    needsUndo && !guest.hasJarvis && !notes.isOnOldImages ? 1 : 0,
  )
  const judged =
    input.application && !fault
      ? await judgeApplication({ site, step, guest }, looks, stepName(DOWNLOAD, guest))
      : undefined
  if (fault || !input.probationHours) probations.change(guest.run, { oldImages: undefined })
  const { left, staying } = await clearUp(services, step, input, guest, judged)
  const withRest = (...sentences: string[]): string => [...sentences, ...staying].join(' ')
  const keepsImages = probations.all().some((one) => one.run === guest.run && one.oldImages)
  if (input.images && !keepsImages && !step.whyLapsed())
    await removeImages(site, ref, packages, fault ? 'new' : 'old')

  if (fault && !needsUndo)
    return { outcome: 'failed', text: withRest(`${label} is unchanged: ${fault}.`) }
  if (fault && notes.isOnOldImages) {
    const back = `${label} runs its old images again, because ${fault}.`
    const data = `What the new images have written stays, and its other services have lost nothing.${left}`
    return { outcome: 'rolled-back', text: withRest(back, 'It works again.', data) }
  }
  if (fault && guest.hasJarvis) {
    const back = `${label} runs its old images again, because ${fault}.`
    const now = stillBroken ? `Even so, ${stillBroken}.` : 'It works again.'
    const data = `What the new images have written stays. ${howToRollBack(ref.vmid, nameOfWay(way))}.`
    return { outcome: 'rolled-back', text: withRest(back, now, data) }
  }
  if (fault) {
    const edits = packages.flatMap(({ name, replaces, edit }: PendingImage) =>
      replaces && !edit
        ? `Its files still name ${name}. Change that back to ${replaces} before you run docker compose up.`
        : [],
    )
    const back = `${label} is rolled back to ${dateTime(way.at, timeZone)}, because ${fault}.`
    const now = stillBroken ? `Even so, ${stillBroken}.${left}` : 'It works again.'
    const newer = hadNewer
      ? [
          `The ZFS snapshots that were taken during the update are deleted, and ${nameOfWay(way)} stays until the next update, because a replication may need it.`,
        ]
      : []
    const saved = notes.savedState
      ? [`What it had written since then is in the backup ${harmless(notes.savedState, 200)}.`]
      : []
    return {
      outcome: 'rolled-back',
      text: withRest(back, now, ...saved, ...edits, ...outside, ...newer),
    }
  }
  if (!input.images) looks.set(where, 'reboot', { at: clock.now(), found: needsReboot })
  const reboot = needsReboot ? ` It needs a reboot, because ${needsReboot}.` : ''
  if (judged) return { outcome: judged.outcome, text: withRest(`${judged.text}${reboot}${left}`) }
  if (input.release) {
    looks.outdate(where)
    const failing = await tryRepositories(site, step, guest, looks)
    return {
      outcome: 'updated',
      text: withRest(`${label} now has Debian 13.${reboot}${left}`, ...failing),
    }
  }
  // The newer tags were looked up for the tag that the guest has just left.
  if (packages.some(({ replaces }: PendingImage) => replaces)) looks.outdate(where)
  dropInstalled(looks, where, input.images ? 'images' : 'packages', packages)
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

export const resultsOfUpdate = (input: GuestsInput, steps: Pick<Step, 'savedBy'>): JobResult[] =>
  input.guests.flatMap((guest): JobResult | [] => {
    const subject = refIn(input.site, guest.label)
    const { outcome } = resultIn(steps.savedBy(resultStep(guest.ref.vmid))) ?? {}
    if (!outcome || outcome === 'unverified') return []
    if (outcome === 'current') return { subject, outcome }
    const { stillBroken, failure, fault, packages, savedState } = notesOf(steps, guest)
    const update = summariseUpdate(input, packages)
    if (outcome === 'updated') return { subject, update, outcome }
    if (outcome !== 'rolled-back') return { subject, outcome: 'not-updated' }
    if (stillBroken) return { subject, outcome: 'still-broken' }
    if (failure) return { subject, update, savedState, outcome: 'install-rolled-back' }
    return { subject, update, fault, savedState, outcome: 'rolled-back' }
  })
