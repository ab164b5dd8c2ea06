import { harmless } from '../../base/sanitize.ts'
import { unlessFull } from '../../db/disk-full.ts'
import { keepWaiting } from '../../updates/looks.ts'
import type { Package } from '../../updates/packages.ts'
import { lookAtImages } from '../../updates/schedule/look.ts'
import { refusal, type ToolContext } from '../define-tool.ts'
import { clusterJobsOf } from '../start-job.ts'
import { type Found, readGuest } from './guest-plan.ts'

export const findImages = async (context: ToolContext, vmid: number): Promise<Found> => {
  const { clusterJobs, site } = clusterJobsOf(context)
  const guest = await readGuest(context, vmid)
  const { label, ref } = guest
  const found = await lookAtImages(site, ref, label)
  const look = { at: context.clock.now(), found }
  unlessFull(
    () => keepWaiting(clusterJobs.looks, { site: site.id, vmid }, 'images', look),
    () => undefined,
  )
  const { waiting, hasDocker } = found
  const leftAlone = found.left.map(({ text }) => text)
  if (!hasDocker) throw refusal('state', 'conflict', `Docker does not run in ${label}.`)
  if (waiting.length === 0)
    throw refusal(
      'state',
      'conflict',
      harmless(`Jarvis found no newer image for ${label}. ${leftAlone.join(' ')}`.trim(), 1000),
    )
  const outside = [...new Set(Object.values(found.outside).flat())]
  return { ...guest, packages: waiting, wanted: waiting, outside, leftAlone }
}

/** `sha256:` and twelve digits, as Docker shortens ids. */
export const describeImage = ({ name, from = '', to = '' }: Package): string =>
  `${name} ${from.slice(0, 19)} -> ${to.slice(0, 19)}`

export const FOR_IMAGES = [
  'pull the images, and note which checks, units, ports and containers work',
  'take a snapshot, or else make a backup and prove it in a copy',
  'recreate the containers whose image has changed, with the files of their Compose project',
  'check again, and roll back if something that worked now fails; otherwise remove the old images',
]
