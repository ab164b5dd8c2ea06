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
