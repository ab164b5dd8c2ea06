import { isKeyOf, keyOf, parseKey } from '../../base/keys.ts'
import { nameOf } from '../../base/sanitize.ts'
import type { ClusterSnapshot, GuestState } from './types.ts'

const indexes = new WeakMap<object, ReadonlyMap<number, GuestState>>()

/** Takes constant time after the first call for a snapshot, so it may be called for each problem. */
export const findGuest = (
  { guests }: Pick<ClusterSnapshot, 'guests'>,
  vmid: number,
): GuestState | undefined => {
  const index = indexes.get(guests) ?? new Map(guests.map((guest) => [guest.vmid, guest]))
  indexes.set(guests, index)
  return index.get(vmid)
}

/** Returns undefined for the key of a node. */
export const findGuestByKey = (
  snapshot: Pick<ClusterSnapshot, 'guests'>,
  key: string,
): GuestState | undefined =>
  isKeyOf('guest', key) ? findGuest(snapshot, Number(parseKey(key).ref)) : undefined

export const guestKey = ({ vmid }: GuestState) => keyOf('guest', vmid)

/** `303 homeassistant` */
export const guestName = ({ vmid, name }: Pick<GuestState, 'vmid' | 'name'>): string =>
  name === String(vmid) ? name : `${vmid} ${nameOf(name)}`
