/** The end of the update of one guest: clears up what is no longer needed, and says how it went. */

import { count, dateTime } from '../../../base/format.ts'
import { harmless } from '../../../base/sanitize.ts'
import type { JobResult } from '../../../base/sentences/facts.ts'
import { refIn } from '../../../base/sites.ts'
import { requireNotReplaced } from '../../backups/overwrite.ts'
import { HAD_NEWER } from '../../steps/destroy.ts'
import { recall } from '../../steps/step.ts'
import type { Step } from '../../steps/types.ts'
import { nameOfWay } from '../../steps/way-back.ts'
import { judgeApplication } from '../../updates/application/run.ts'
import { countUpdates, kindIn } from '../../updates/guest-input.ts'
import { removeImages, warningsBy } from '../../updates/images/images.ts'
import { howToRollBack } from '../../updates/images/own-guest.ts'
import type { PendingImage } from '../../updates/images/types.ts'
import { sayLeftovers, sayNothingToInstall } from '../../updates/leftovers.ts'
import { dropInstalled, keepLeftovers } from '../../updates/looks.ts'
import { leftBy } from '../../updates/manager.ts'
import { tryRepositories } from '../../updates/release/run.ts'
import { keepResult, resultIn, type UpdateResult } from '../../updates/results.ts'
import { summariseUpdate } from '../../updates/summary.ts'
import { CHANGE, FETCH, RESULT, ROLL_BACK, START, type TrialRun } from '../types.ts'
import { clearUp } from './clear-up.ts'
import { failUpdate, readUpdate, record, type UpdatePart } from './record.ts'

/** `left` says where the state from before the update is. */
const describeReturn = (
  { services, step }: TrialRun,
  update: UpdatePart,
  left: string,
): string[] => {
  const { label, ref, outside = [] } = update
  const { packages, way, fault, afterwards, isRolledBack } = readUpdate(step)
  const now = afterwards?.text ? `Even so, ${afterwards.text}.` : 'It works again.'
  if (!isRolledBack) {
    const rest = update.hasJarvis
      ? `. ${howToRollBack(ref.vmid, nameOfWay(way!))}.`
      : `, and its other services have lost nothing.${left}`
    const data = `What the new images have written stays${rest}`
    return [`${label} runs its old images again, because ${fault}.`, now, data]
  }
  const { 'saved state': saved, [HAD_NEWER]: hadNewer } = record.of(step, ROLL_BACK)
  const sentences = [
    `${label} is rolled back to ${dateTime(way!.at, services.timeZone)}, because ${fault}.`,
    afterwards?.text ? `${now}${left}` : now,
  ]
  if (saved)
    sentences.push(`What it had written since then is in the backup ${harmless(saved, 200)}.`)
  for (const { name, replaces, edit } of packages as PendingImage[])
    if (replaces && !edit)
      sentences.push(
        `Its files still name ${name}. Change that back to ${replaces} before you run docker compose up.`,
      )
  const newer = `The ZFS snapshots that were taken during the update are deleted, and ${nameOfWay(way!)} stays until the next update, because a replication may need it.`
  return [...sentences, ...outside, ...(hadNewer ? [newer] : [])]
}

type Ending = Pick<UpdateResult, 'outcome' | 'text'>

const settle = async (run: TrialRun, update: UpdatePart): Promise<Ending> => {
  const { services, site, step } = run
  const { looks, probations } = services
  const { label, ref, images, window } = update
  const { packages, way, fault, needsUndo, isRolledBack } = readUpdate(step)
  const where = { site: site.id, vmid: ref.vmid }
  const leftovers = keepLeftovers(looks, where, packages, leftBy(step, FETCH))
  const lacks = sayLeftovers(leftovers, window !== undefined)
  const kind = kindIn(update)
  const application = looks.of(where, 'application')?.found?.application
  if (kind === 'packages' && application && !window)
    lacks.push(`${application.name} has an updater of its own, on the page Updates.`)
  if (!way) {
    const nothing = {
      images: `${label} has no image that Jarvis can update.`,
      application: `The application of ${label} has that version already.`,
      packages: application
        ? `${label} has no package that Jarvis can update.`
        : sayNothingToInstall(label, leftovers),
    }[kind]
    return { outcome: 'current', text: [nothing, ...lacks].join(' ') }
  }
  await requireNotReplaced(site, update, isRolledBack ? 1 : 0)
  const judged =
    update.application && !fault
      ? await judgeApplication({ site, step, guest: update }, looks, FETCH)
      : undefined
  if (fault || !update.probationHours) probations.change(update.run, { oldImages: undefined })
  const { left, staying } = await clearUp(run, update, judged)
  const end = (outcome: Ending['outcome'], ...sentences: string[]): Ending => ({
    outcome,
    text: [...sentences, ...staying].join(' '),
  })
  const keepsImages = probations.all().some((one) => one.run === update.run && one.oldImages)
  if (images && !keepsImages && !step.whyLapsed())
    await removeImages(site, ref, packages, fault ? 'new' : 'old')
  if (needsUndo) return end('rolled-back', ...describeReturn(run, update, left))
  if (fault) return end('failed', `${label} is unchanged: ${fault}.`)

  const started = record.of(step, START)
  const found = started['has rebooted'] ? undefined : started.needsReboot
  if (!images) looks.set(where, 'reboot', { at: site.clock.now(), found })
  const rest = found ? ` It needs a reboot, because ${found}.${left}` : left
  if (judged) return end(judged.outcome, `${judged.text}${rest}`)
  // The newer tags were looked up for the tag that the guest has just left.
  if (update.release || packages.some(({ replaces }: PendingImage) => replaces))
    looks.outdate(where)
  if (update.release) {
    const failing = await tryRepositories(site, step, update, looks)
    return end('updated', `${label} now has Debian 13.${rest}`, ...failing)
  }
  dropInstalled(looks, where, images ? 'images' : 'packages', packages)
  const text = `${label} is updated: ${countUpdates(update, packages)}.${rest}`
  return end('updated', text, ...warningsBy(step, CHANGE), ...lacks)
}

export const conclude = async (run: TrialRun, update: UpdatePart): Promise<string> => {
  const { services, site, step } = run
  const { ref, guests, rest } = update
  const { vmid } = ref
  services.work.end(step.job, vmid)
  const { outcome, text } = await settle(run, update)
  keepResult(services, step, { vmid, outcome, text, packages: readUpdate(step).packages })
  site.forgetUpdates(vmid)
  if (outcome === 'failed' || outcome === 'rolled-back') throw failUpdate(update, text)
  const isLast = rest.length === 0 && guests.length > 1
  return isLast ? `${text} All ${count(guests.length, 'guest')} are done.` : text
}

export const readResult = (saved: Pick<Step, 'savedBy'>, part: UpdatePart): JobResult | [] => {
  const subject = refIn(part.site, part.label)
  const { outcome } = resultIn(saved.savedBy(RESULT)) ?? {}
  if (!outcome || outcome === 'unverified') return []
  if (outcome === 'current') return { subject, outcome }
  const { afterwards, fault, packages } = readUpdate(saved)
  const update = summariseUpdate(part, packages)
  if (outcome === 'updated') return { subject, update, outcome }
  if (outcome !== 'rolled-back') return { subject, outcome: 'not-updated' }
  if (afterwards?.text) return { subject, outcome: 'still-broken' }
  const savedState = record.of(saved, ROLL_BACK)['saved state']
  return recall(saved, CHANGE, 'fault')
    ? { subject, update, savedState, outcome: 'install-rolled-back' }
    : { subject, update, fault, savedState, outcome: 'rolled-back' }
}
