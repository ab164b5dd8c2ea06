/** Refreshes the package lists of VMs, and stale ones of containers, so that the card of an update names its packages. */
import { hours, isWithin, seconds } from '../../lib/base/clock.ts'
import { keyOf } from '../../lib/base/keys.ts'
import type { Requester } from '../../lib/base/requester.ts'
import type { AppContext } from '../context.ts'

/** After this time the card is shown all the same, and says that more may be installed. */
const PATIENCE_MS = seconds(45)
const FRESH_MS = hours(1)
/** Each refresh takes one of the few commands that a node runs at once. */
const MOST_REFRESHED = 3

type Request = { caller: Requester; vmids: readonly number[]; cluster: string | undefined }

export const refreshStaleLists = async (
  app: Pick<AppContext, 'sites' | 'clusterJobs' | 'clock' | 'tools'>,
  { caller, vmids, cluster }: Request,
): Promise<void> => {
  // A program would have to ask for a second approval, and can call the tool itself.
  if (caller.kind !== 'person') return
  const site = app.sites.all.find(({ name }) => name === cluster) ?? app.sites.home
  const isStale = (vmid: number): boolean => {
    const { at = 0 } = app.clusterJobs.looks.of({ site: site.id, vmid }, 'packages') ?? {}
    const isSeen = site.insides?.of(keyOf('guest', vmid))?.isFromAgent !== true
    return (
      (site.cluster.guest(vmid)?.kind === 'qemu' ||
        site.guestUpdates?.hasStaleLists(vmid) === true) &&
      isSeen &&
      !isWithin(at, FRESH_MS, app.clock.now())
    )
  }
  const refresh = (vmid: number) =>
    app.tools.call({
      caller,
      waitMs: PATIENCE_MS,
      tool: 'guest_packages_refresh',
      args: cluster ? { vmid, cluster } : { vmid },
    })
  // The request for the update explains whatever stands in the way.
  await Promise.allSettled(vmids.filter(isStale).slice(0, MOST_REFRESHED).map(refresh))
}
