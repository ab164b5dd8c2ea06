/** Recognises the check of a proxy's site whose application runs on another machine, which a copy cannot reach. */
import { keyOf } from '../../../base/keys.ts'
import type { Check } from '../../../cluster/checks/types.ts'
import type { Vmid } from '../../../cluster/proxmox/types.ts'
import type { JobSite } from '../../steps/types.ts'

const LOOPBACK = /^(?:localhost$|127\.)/

/** Answers for the original guest, and with false in doubt. */
export const isRemoteSite = async (
  site: JobSite,
  vmid: Vmid,
  { http }: Check,
): Promise<boolean> => {
  if (!http) return false
  const served = await site.readVirtualHosts(vmid)
  const upstream = served.find(({ name }) => name === new URL(http).hostname)?.upstream
  if (!upstream || LOOPBACK.test(upstream.host) || upstream.host === site.addressOf(vmid))
    return false
  const { guests } = site.cluster.snapshot()
  if (guests.some((guest) => site.addressOf(guest.vmid) === upstream.host)) return true
  // A name may be the guest's own, or that of a Docker container whose port is not published.
  const inside = site.insideOf(keyOf('guest', vmid))
  return (
    site.hasDocker(vmid) === false &&
    inside?.ports.some(({ port }) => port === upstream.port) === false
  )
}
