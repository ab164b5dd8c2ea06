/** An order for a larger disk reaches only the first disk of a guest, and cannot be undone. */
import { percent } from '../../../base/format.ts'
import { keyOf } from '../../../base/keys.ts'
import { guestRef } from '../../../base/sites.ts'
import { paths } from '../../../base/urls.ts'
import { type IntentContext, plainText } from '../lookups/saying.ts'
import type { IntentAnswer } from './answer.ts'
import type { OrderCall } from './order-calls.ts'
import { siteArgument } from './site-names.ts'

/** Returns an answer in place of the call if another file system than the root is the one that is full. */
export const refuseWrongDisk = (
  { args }: OrderCall,
  world: IntentContext,
): IntentAnswer | undefined => {
  const { snapshot } = world
  const guest = snapshot.guests.find(
    ({ vmid, site }) => vmid === args.vmid && siteArgument(snapshot, site).cluster === args.cluster,
  )
  if (!args.grow || !guest) return undefined
  const [fullest] = (world.fileSystemsOf?.(guest) ?? [])
    .map(({ mount, bytes }) => ({ mount, share: bytes.used / bytes.total }))
    .filter(({ share }) => share >= world.thresholds(keyOf('guest', guestRef(guest))).diskWarn)
    .sort((a, b) => b.share - a.share)
  if (!fullest || fullest.mount === '/') return undefined
  return {
    intent: 'other disk',
    text: `Nothing was changed. ${plainText(fullest.mount)} of ${plainText(guest.name)} is ${percent(fullest.share)} full, but this order enlarges only the first disk, which may not hold it. Edit the guest to choose the disk, or use the button of its incident.`,
    tainted: true,
    page: { text: 'Edit the guest', href: paths.guestEditForm(guestRef(guest)) },
  }
}
