/** Finds the guest that serves a storage, as a NAS in a VM does. Pure. */
import { hostOf } from '../../base/address.ts'
import type { GuestState, StorageState } from '../../cluster/state/types.ts'
import { guestOf } from '../diagnosis/evidence/failing-checks.ts'
import { storageConfigOf } from './scene.ts'
import type { Scene } from './types.ts'

export const findServerOf = (storage: StorageState, scene: Scene): GuestState | undefined => {
  const host = hostOf(storageConfigOf(storage, scene)?.server ?? '').toLowerCase()
  if (!host) return undefined
  const guests = scene.snapshot.guests.filter(({ template }) => !template)
  const check = scene.checks?.find(({ guestAddress }) => guestAddress === host)
  const matches = [
    guests.filter(({ vmid }) => scene.addressOf?.(vmid) === host),
    guests.filter(({ vmid }) => scene.lastAddressOf?.(vmid) === host),
    guests.filter((guest) => check && guest === guestOf(check, scene)),
    guests.filter(({ name }) => name.toLowerCase() === host.split('.')[0]),
  ].find((found) => found.length > 0)
  // A stopped clone may have the address of the guest that runs.
  const running = matches?.find(({ condition }) => condition === 'running')
  return running ?? (matches?.length === 1 ? matches[0] : undefined)
}
