/** What the card of a rollback or a restore says about the services of its guest. */
import { someOf } from '../../base/format.ts'
import { keyOf } from '../../base/keys.ts'
import { harmless } from '../../base/sanitize.ts'
import type { Vmid } from '../../cluster/proxmox/types.ts'
import type { JobSite } from '../../jobs/steps/types.ts'
import { listServicesInside } from '../../jobs/updates/guest-services.ts'

const MOST_NAMED = 30

/**
 * Returns a sentence without its full stop, or none. It follows the sentence about the lost writes, and
 * belongs in no fingerprint, because containers come and go. `updated` names containers to leave out.
 */
export const describeServiceLosses = (
  site: JobSite,
  vmid: Vmid,
  updated: readonly string[] = [],
): string[] => {
  const inside = site.insideOf(keyOf('guest', vmid))
  const checks = site.checksOf(vmid).map(({ check }) => harmless(check.name))
  const all = new Set([...checks, ...(inside ? listServicesInside(inside) : [])])
  const names = [...all].filter((name) => !updated.includes(name))
  return names.length > 0
    ? [`That affects every service in it, including ${someOf(names, MOST_NAMED)}`]
    : []
}
