/** The backups on a storage that are beyond a retention, one item for each guest. */
import { seconds } from '../../base/clock.ts'
import { count, dayName } from '../../base/format.ts'
import { harmless, nameOf } from '../../base/sanitize.ts'
import { isSavedState, type Retention } from '../../cluster/proxmox/storage.ts'
import { MOST_DELETED, planPrune } from '../backups/prune-plan.ts'
import { retained } from '../backups/retention.ts'
import type { JobServices } from '../backups/services.ts'
import type { JobSite } from '../steps/types.ts'
import { labelOf, listContent, sizeOf } from './parts.ts'
import type { Disk, SpaceOffer, WantedSpace } from './types.ts'

/** Proxmox opens each archive to tell whose it is. Jarvis remembers that, so the next look gets further. */
const PLANS_MS = seconds(12)

const SAVED_STATE =
  'One of these backups holds the data that a restore or rollback has overwritten.'

type BackupJob = { storage?: string; 'prune-backups'?: Record<string, string | number> }

/** The retention of a job takes the place of that of its storage. */
const hasJobWithRetention = async (
  { proxmox }: JobSite,
  storage: string,
  usual: Retention,
): Promise<boolean> =>
  (await proxmox.get<BackupJob[]>('/cluster/backup')).some(
    (job) =>
      (job.storage ?? storage) === storage &&
      Object.entries(job['prune-backups'] ?? {}).some(
        ([option, number]) =>
          Number(number) !== (usual[option.slice('keep-'.length) as keyof Retention] ?? 0),
      ),
  )

export const offerBackups = async (
  services: JobServices,
  site: JobSite,
  { node, storage, plugin }: Disk['storages'][number] & { node: string },
  { keepLast, ids }: WantedSpace,
): Promise<SpaceOffer> => {
  const offer: SpaceOffer = { items: [], notes: [] }
  const until = site.clock.monotonic() + PLANS_MS
  const config = (await site.proxmox.storages()).find((one) => one.storage === storage)
  const retention = keepLast ? { last: keepLast } : (config?.retention ?? {})
  if (Object.keys(retention).length === 0) return offer
  const rows = (await listContent(site, node, storage))
    .filter((row) => row.content === 'backup' && !row.protected)
    .sort((a, b) => (b.ctime ?? 0) - (a.ctime ?? 0))
  const caution =
    !keepLast && (await hasJobWithRetention(site, storage, retention))
      ? 'A backup job has a retention of its own, which may keep them on purpose.'
      : undefined
  const candidates = site.cluster
    .snapshot()
    .guests.map((guest) => {
      const own = rows.filter(({ vmid }) => vmid === guest.vmid)
      const kept = retained(own, retention, services.timeZone)
      return {
        guest,
        id: `backups:${storage}:${guest.vmid}`,
        size: sizeOf(own) - sizeOf([...kept]),
      }
    })
    // The backups of a guest whose node is lost may be all that is left of it.
    .filter(
      ({ guest, id, size }) =>
        size > 0 && guest.condition !== 'unknown' && (ids?.includes(id) ?? true),
    )
    .sort((a, b) => b.size - a.size)
  for (const [i, { guest, id }] of candidates.entries()) {
    if (!ids && site.clock.monotonic() > until) {
      offer.notes.push(
        `The backups of ${count(candidates.length - i, 'more guest')} are not checked yet. Reload this page for them.`,
      )
      break
    }
    const original = { node: guest.node, vmid: guest.vmid, kind: guest.kind }
    const label = labelOf(site, guest.vmid)
    const request = { original, label, storage, node, wanted: { last: keepLast } }
    const { input: prune, backups } = await planPrune(services, site, request)
    if (prune.going.length === 0) continue
    const { ctime = 0 } = backups.find(({ volid }) => volid === prune.going[0]?.volid) ?? {}
    if (prune.going.length === MOST_DELETED)
      offer.notes.push(`At most ${MOST_DELETED} backups of ${label} go at once.`)
    const hasSavedState = backups.some(
      (one) => isSavedState(one) && prune.going.some(({ volid }) => volid === one.volid),
    )
    offer.items.push({
      kind: 'backups',
      id,
      title: `${prune.going.length} of the ${backups.length} backups of ${label}, none newer than ${dayName(ctime * 1000, services.timeZone)}`,
      size: plugin === 'pbs' ? undefined : sizeOf(prune.going),
      names: prune.going.map(({ volid }) => harmless(volid)),
      caution: hasSavedState ? SAVED_STATE : caution,
      prune,
      newestAt: ctime * 1000,
    })
  }
  if (plugin === 'pbs' && offer.items.length > 0)
    offer.notes.push(
      `${nameOf(storage)} gets the space of deleted backups back only with a later garbage collection.`,
    )
  return offer
}
