/** Says what an update has lost or may have lost, and where: no snapshot or backup undoes a loss on a share or in a bind mount. */
import { isBelow } from '../../../base/sanitize.ts'
import type { Machine } from '../../machine.ts'
import { type DataUpdate, findDoubtAtStop, findLoss, hasTraceOfUpdate } from './compare.ts'
import { dropBelow } from './listing.ts'
import type { DatabaseSite } from './tables/inspect.ts'
import type { DataListing, DataRecord, Loss } from './types.ts'

const listBindTargets = (site: DatabaseSite, machine: Machine): readonly string[] =>
  machine.kind === 'lxc' ? site.bindTargetsOf(machine.vmid) : []

export const hasDataOutside = (site: DatabaseSite, machine: Machine, record: DataRecord): boolean =>
  record.lacksShares === true ||
  [...(record.shares ?? []), ...listBindTargets(site, machine)].some((place) =>
    Object.keys(record.files).some((path) => isBelow(path, place)),
  )

const keepBelow = <Some extends Pick<DataListing, 'files'>>(some: Some, place: string): Some => ({
  ...some,
  files: Object.fromEntries(Object.entries(some.files).filter(([path]) => isBelow(path, place))),
})

/** A loss outside comes first. `doubtful` names data that is unread, or that either the update or somebody else has changed. */
export const placeLoss = (
  site: DatabaseSite,
  machine: Machine,
  update: DataUpdate,
): { loss: Loss | undefined; doubtful?: string | undefined } => {
  const { record, present } = update
  const shares = [...new Set([...(record.shares ?? []), ...(present.shares ?? [])])]
  const bound = listBindTargets(site, machine)
  const places = [...shares, ...bound]
  const losses = (
    present.lacksShares
      ? bound.filter((one) => !shares.some((share) => isBelow(share, one)))
      : places
  ).flatMap((place) => {
    const outside = { record: keepBelow(record, place), present: keepBelow(present, place) }
    const loss = findLoss({ ...update, ...outside })
    const elsewhere = shares.includes(place) ? 'its share' : 'its bind mount'
    return loss ? { place, loss: { ...loss, elsewhere } } : []
  })
  const within = { record: dropBelow(record, places), present: dropBelow(present, places) }
  const proved = losses.find(({ place, loss }) => hasTraceOfUpdate(update, place, loss.path))
  if (proved) return { loss: proved.loss }
  const unread = (record.lacksShares ?? present.lacksShares) && (shares[0] ?? 'its share')
  const doubtful = losses[0]?.loss.path ?? unread ?? findDoubtAtStop(update)
  return { loss: findLoss({ ...update, ...within }), doubtful }
}
