/** The part of the card of an update that is about Docker images. */

import { days, isWithin, seconds, sleep } from '../../base/clock.ts'
import { unlessFull } from '../../base/db/disk-full.ts'
import { harmless } from '../../base/sanitize.ts'
import { canSnapshot } from '../../jobs/steps/way-back.ts'
import { dataOutside, placeOf } from '../../jobs/updates/images/data.ts'
import { listAsFiled } from '../../jobs/updates/images/look.ts'
import { partsOf } from '../../jobs/updates/images/registry.ts'
import { planRetag, type Retag } from '../../jobs/updates/images/retag.ts'
import { listEdits, listLines } from '../../jobs/updates/images/tag-file.ts'
import { isMajorStep } from '../../jobs/updates/images/tags.ts'
import type { PendingImage } from '../../jobs/updates/images/types.ts'
import { keepWaiting } from '../../jobs/updates/looks.ts'
import { lookAtImages } from '../../jobs/updates/schedule/look.ts'
import { refusal, type ToolContext } from '../define-tool.ts'
import { clusterJobsOf } from '../start-job.ts'
import { type GuestToUpdate, type PreparedGuestUpdate, readGuest } from './guest-plan.ts'

/** A request has 30 s. */
const LOOKS_MS = seconds(15)

/** In a slow guest the card shows the last look, while the new one goes on. The job proves everything again. */
const lookInTime = async (context: ToolContext, { ref, label }: GuestToUpdate) => {
  const { clock } = context
  const { clusterJobs, site } = clusterJobsOf(context)
  const where = { site: site.id, vmid: ref.vmid }
  const last = clusterJobs.looks.of(where, 'images')
  const looking = lookAtImages(site, ref, label).then((found) => {
    unlessFull(
      () => keepWaiting(clusterJobs.looks, where, 'images', { at: clock.now(), found }),
      () => undefined,
    )
    return found
  })
  if (!last?.found?.waiting.length || !isWithin(last.at, days(1), clock.now())) return looking
  const wait = new AbortController()
  const inTime = await Promise.race([looking, sleep(clock, LOOKS_MS, wait.signal)]).finally(() =>
    wait.abort(),
  )
  return inTime ?? last.found
}

export const findImages = async (
  context: ToolContext,
  vmid: number,
): Promise<PreparedGuestUpdate> => {
  const guest = await readGuest(context, vmid)
  const { label } = guest
  const found = await lookInTime(context, guest)
  const { waiting, hasDocker } = found
  const outdated = found.left.filter((one) => one.isOutdated)
  const leftAlone = [...new Set([...outdated, ...found.left])].map(({ text }) => text)
  const nothing =
    outdated.length > 0
      ? `Jarvis cannot update the outdated images of ${label}.`
      : `Jarvis found no newer image for ${label}.${found.versioned?.length ? ' For a newer tag, name it with newTag, or press Update in its row.' : ''}`
  if (!hasDocker) throw refusal('state', 'conflict', `Docker does not run in ${label}.`)
  if (waiting.length === 0)
    throw refusal('state', 'conflict', harmless(`${nothing} ${leftAlone.join(' ')}`.trim(), 1000))
  const outside = [...new Set(Object.values(found.outside).flat())]
  const { site } = clusterJobsOf(context)
  const hasJarvis = site.runsIn(vmid)
  if (hasJarvis && !(await canSnapshot(site, guest.ref)))
    throw refusal(
      'state',
      'conflict',
      `Jarvis runs in ${label}, and updates its images only if it can take a snapshot.`,
    )
  const warnings = warnOfMajorSteps(waiting)
  return { ...guest, packages: waiting, warnings, wanted: waiting, outside, leftAlone, hasJarvis }
}

const warnOfMajorSteps = (images: readonly PendingImage[]): string[] =>
  images
    .filter(
      ({ name, replaces }) => replaces && isMajorStep(partsOf(replaces).tag, partsOf(name).tag),
    )
    .map(({ name, replaces }) => `From ${replaces} to ${name} is a major step`)

/** If the owner has changed the tag in the files meanwhile, this is the usual update of images. */
export const findNewTag = async (
  context: ToolContext,
  vmid: number,
  wanted: Retag,
): Promise<PreparedGuestUpdate> => {
  const guest = await readGuest(context, vmid)
  const { ref, label, settings } = guest
  const target = { site: clusterJobsOf(context).site, ref, label }
  const inventory = await listAsFiled(target)
  if (!inventory || inventory.containers.some(({ formerImage }) => formerImage === wanted.image))
    return findImages(context, vmid)
  const { waiting, data, places } = await planRetag(target, inventory, wanted)
  for (const place of places) {
    const unreached = placeOf(place, settings, ref.kind)
    if (!unreached) continue
    const why = `A rollback could not put ${harmless(place.path)} back: it ${unreached}.`
    throw refusal('state', 'conflict', why, 'Change the tag yourself, and press Update.')
  }
  const outside = dataOutside({ waiting, data }, settings, ref.kind)
  const warnings = warnOfMajorSteps(waiting)
  return { ...guest, packages: waiting, warnings, wanted: waiting, outside, leftAlone: [] }
}

/** `sha256:` and twelve digits, as Docker shortens ids. */
export const describeImage = (image: PendingImage): string => {
  const { name, from = '', to = '', oneShots, followers, replaces, version } = image
  const changes = listEdits(image).flatMap((edit) =>
    listLines(edit).map(
      ({ line, text }) => `line ${line} of ${harmless(edit.file)} becomes "${text}"`,
    ),
  )
  const how = changes.length > 0 ? `for which ${changes.join(', and ')}` : 'as its files now say'
  const parts = [
    replaces
      ? `${replaces} -> ${name}, ${how}`
      : `${name} ${version ?? from.slice(0, 19)} -> ${to.slice(0, 19)}`,
  ]
  if (oneShots) parts.push(`runs ${oneShots.join(', ')} again`)
  if (followers) parts.push(`may restart ${followers.join(', ')}`)
  return parts.join('; ')
}

export const FOR_IMAGES = [
  'pull the images, and note which checks, units, ports and containers work',
  'take a snapshot, or else make a backup and prove it in a copy',
  'run docker compose up for the services with a new image and those that they need, and compare their mounts and networks with those from before',
  'check again, and roll back if something that worked now fails; otherwise remove the old images when the probation ends',
]
