/** All that can be freed on a disk. What cannot be read is not offered, and a note says so. */
import { messageOf } from '../../base/errors.ts'
import { harmless } from '../../base/sanitize.ts'
import type { JobSite } from '../steps/types.ts'
import { keepsOldImages } from '../updates/probation/store.ts'
import type { UpdateServices } from '../updates/services.ts'
import { offerGrowingLogs } from './growing-logs.ts'
import { offerBackups } from './offer-backups.ts'
import { offerFiles, offerKernels } from './offer-files.ts'
import { offerSnapshots, offerTrims } from './offer-volumes.ts'
import type { Disk, SpaceOffer, WantedSpace } from './types.ts'

/** Less is not worth a line. */
const LEAST = 2 ** 20
export const MOST_ITEMS = 100

export const readOffer = async (
  services: UpdateServices,
  site: JobSite,
  disk: Disk,
  wanted: WantedSpace,
): Promise<SpaceOffer> => {
  const { node, guest, mount, storages } = disk
  const offers: Promise<SpaceOffer>[] = []
  const add = (what: string, offer: Promise<SpaceOffer>): void => {
    const noteOf = (thrown: unknown) =>
      `${what} could not be checked. ${harmless(messageOf(thrown))}`
    offers.push(offer.catch((thrown) => ({ items: [], notes: [noteOf(thrown)] })))
  }
  const probations = guest ? services.probations.of(site.id, guest.vmid) : []
  const kept = probations
    .filter(keepsOldImages)
    .flatMap(({ packages }) => packages.flatMap(({ from }) => from ?? []))
  if (mount) add('Caches and logs', offerFiles(site, disk, kept))
  if (mount && site.ssh) add('Growing logs', offerGrowingLogs(site, disk))
  if (mount && !guest && site.ssh) add('Kernels', offerKernels(site, disk))
  if (site.ssh) add('The disks of guests', offerTrims(site, disk))
  add('Snapshots', offerSnapshots(services, site, disk))
  for (const storage of storages.filter(({ content }) => content.includes('backup')))
    add('Backups', offerBackups(services, site, { ...storage, node }, wanted))
  const all = await Promise.all(offers)
  const items = all
    .flatMap((offer) => offer.items)
    .filter(({ id, size = LEAST }) => size >= LEAST && (wanted.ids?.includes(id) ?? true))
  return { items: items.slice(0, MOST_ITEMS), notes: all.flatMap(({ notes }) => notes) }
}
