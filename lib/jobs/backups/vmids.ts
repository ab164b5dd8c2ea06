/** Chooses the VMID of a restored guest, within what the datacenter option `next-id` allows. */

import { AppError } from '../../base/errors.ts'
import type { ClusterCalls } from '../../cluster/proxmox/cluster.ts'
import type { Vmid } from '../../cluster/proxmox/types.ts'
import type { JobSite } from '../steps/types.ts'
import type { CopyStore } from './copies/store.ts'

/** Far from the numbers that Proxmox suggests, so that the owner's next guest takes none of them. */
export const FIRST_VMID = 980_000
const USUAL_UPPER = 1_000_000

/** A deleted guest gets its number back, unless Proxmox would refuse that. */
export const chooseForDeleted = async (cluster: ClusterCalls, former: Vmid): Promise<Vmid> => {
  const { lower, upper, isEnforced, isUnique } = (await cluster.options()).vmids
  const isRefused = isEnforced && (isUnique || former < lower || former >= upper)
  return isRefused ? cluster.nextid() : former
}

/** Returns a function that does not wait, so that its caller can store the number before another job chooses. */
export const prepareCopyVmid = async (
  { id, proxmox }: JobSite,
  copies: CopyStore,
): Promise<() => Vmid> => {
  const [{ guests }, { vmids }] = await Promise.all([
    proxmox.cluster.resources(),
    proxmox.cluster.options(),
  ])
  const { lower, upper, isEnforced, isUnique } = vmids
  // Only Proxmox knows which numbers were ever used.
  const unused = isEnforced && isUnique ? await proxmox.cluster.nextid() : undefined
  const isTaken = (vmid: Vmid): boolean =>
    guests.some((guest) => guest.vmid === vmid) ||
    copies.open().some((copy) => copy.site === id && copy.vmid === vmid)

  return () => {
    if (unused !== undefined) {
      if (isTaken(unused)) throw new AppError('busy', `Another copy is about to get ${unused}.`)
      return unused
    }
    if (!isEnforced || (lower < FIRST_VMID && upper >= USUAL_UPPER)) {
      let vmid = FIRST_VMID
      while (copies.has(id, vmid) || isTaken(vmid)) vmid++
      return vmid
    }
    // The range may be small, so copies share its highest numbers, which Proxmox suggests last.
    for (let vmid = upper - 1; vmid >= lower; vmid--) if (!isTaken(vmid)) return vmid
    throw new AppError('conflict', `No VMID from ${lower} to ${upper - 1} is free for the copy.`, {
      next: 'Widen the range of VMIDs in Proxmox, under Datacenter > Options.',
    })
  }
}
