/** Tells a loss on the disks of a machine from one on a share or in a bind mount, which no snapshot or backup undoes. */
import { isBelow } from '../../base/sanitize.ts'
import type { Machine } from '../../cluster/machine.ts'
import { findLoss, hasTraceOfUpdate, type Update } from './compare.ts'
import { dropBelow } from './listing.ts'
import type { Site } from './tables/inspect.ts'
import type { DataRecord, Listing, Loss } from './types.ts'

const listBindTargets = (site: Site, machine: Machine): readonly string[] =>
  machine.kind === 'lxc' ? site.bindTargetsOf(machine.vmid) : []

export const hasDataOutside = (site: Site, machine: Machine, record: DataRecord): boolean =>
  record.lacksShares === true ||
  [...(record.shares ?? []), ...listBindTargets(site, machine)].some((place) =>
    Object.keys(record.files).some((path) => isBelow(path, place)),
  )

const keepBelow = <Some extends Pick<Listing, 'files'>>(some: Some, place: string): Some => ({
  ...some,
  files: Object.fromEntries(Object.entries(some.files).filter(([path]) => isBelow(path, place))),
})

/** A loss outside comes first. `isInDoubt`: the data outside is unread, or somebody else may have changed it. */
export const placeLoss = (
  site: Site,
  machine: Machine,
  update: Update,
): { loss: Loss | undefined; isInDoubt: boolean } => {
  const { record, present } = update
  const shares = [...new Set([...(record.shares ?? []), ...(present.shares ?? [])])]
  const bound = listBindTargets(site, machine)
  const places = [...shares, ...bound]
  const isUnread = (record.lacksShares ?? present.lacksShares) === true
  const losses = (
    isUnread ? bound.filter((one) => !shares.some((share) => isBelow(share, one))) : places
  ).flatMap((place) => {
    const outside = { record: keepBelow(record, place), present: keepBelow(present, place) }
    const loss = findLoss({ ...update, ...outside })
    const elsewhere = shares.includes(place) ? 'its share' : 'its bind mount'
    return loss ? { place, loss: { ...loss, elsewhere } } : []
  })
  const within = { record: dropBelow(record, places), present: dropBelow(present, places) }
  const proved = losses.find(({ place }) => hasTraceOfUpdate(update, place))
  if (proved) return { loss: proved.loss, isInDoubt: false }
  return { loss: findLoss({ ...update, ...within }), isInDoubt: isUnread || losses.length > 0 }
}
