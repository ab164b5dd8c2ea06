/** Binds a check to its guest. Proxmox gives the VMID of a deleted guest to the next new one. */
import { ownerOf } from '../../base/ownership.ts'
import type { CheckMemory, CheckResult, GuestSighting } from './types.ts'

/** As a proxy shows it for a service that is silent, gone or not ready. */
const getsNoAnswer = ({ code, status = 0 }: CheckResult): boolean =>
  code === 'timeout' || [502, 503, 504].includes(status)

/** Updates the memory of a check after a result. Returns false if another guest has its VMID now. */
export const learnGuest = (
  memory: CheckMemory,
  guest: GuestSighting,
  result: CheckResult,
): boolean => {
  const { guestIdentity: known } = memory
  const hasPassed = result.code === 'ok'
  const isOther = ownerOf({ is: 'check', of: known }, guest.identity) === 'foreign'
  const isAnsweredByIt =
    hasPassed && guest.address !== undefined && result.address === guest.address
  if (isOther && !isAnsweredByIt) return false
  if (isOther) memory.owner = undefined
  if (hasPassed) memory.guestIdentity = guest.identity ?? known
  if (hasPassed && guest.address) memory.guestAddress = isAnsweredByIt ? guest.address : undefined
  if (hasPassed && guest.isSeen) memory.likelyOwner = guest.likelyOwner
  if (memory.hasPassed && getsNoAnswer(result)) memory.likelyOwner ??= guest.suspect
  // While the service is down, another program may hold its port, such as the stub of systemd-resolved.
  memory.owner = hasPassed ? (guest.owner ?? memory.owner) : (memory.owner ?? guest.owner)
  return true
}
