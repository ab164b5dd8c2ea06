/** What ZFS holds of guests beside the snapshots that Proxmox lists. */
import type { Guest, Records } from './types.ts'
import { occupy } from './volumes.ts'
import type { World } from './world.ts'

/** Taken by another tool, such as sanoid. `records` has a key for each volume that it is of. */
export type ForeignSnapshot = { name: string; at: number; records: Records }

export type ZfsState = {
  foreign: ForeignSnapshot[]
  /** Names of snapshots, also of those of Proxmox. */
  held: Set<string>
  cloned: Set<string>
  /** Names of properties by volume. */
  properties: Record<string, string[]>
}

/** Not a part of the guest, because no backup holds it. */
const states = new WeakMap<Guest, ZfsState>()

export const zfsOf = (guest: Guest): ZfsState => {
  if (!states.has(guest))
    states.set(guest, { foreign: [], held: new Set(), cloned: new Set(), properties: {} })
  return states.get(guest)!
}

/** Stands for the blocks that the guest changes after a snapshot. */
const SNAPSHOT_BYTES = 8 * 2 ** 20

/** `by`: 1 for a new snapshot, -1 for one that is deleted. */
export const countSnapshot = (world: World, guest: Guest, by: 1 | -1): void => {
  const storage = world.storage(guest.disk.storage)
  if (storage?.type === 'zfspool') occupy(storage, world.node(guest.node)!, by * SNAPSHOT_BYTES)
}

/** Those of one volume, the oldest first. */
export const snapshotsOn = (guest: Guest, volid: string): { name: string; at: number }[] =>
  [
    ...guest.snapshots.filter(({ records }) => volid === guest.disk.volid || records?.[volid]),
    ...zfsOf(guest).foreign.filter(({ records }) => records[volid]),
  ].sort((a, b) => a.at - b.at)

/** Deletes the foreign snapshots of a volume that `isMeant` picks. */
export const dropForeign = (
  world: World,
  guest: Guest,
  volid: string,
  isMeant: (name: string) => boolean,
): void => {
  const state = zfsOf(guest)
  for (const { name, records } of state.foreign) if (isMeant(name)) delete records[volid]
  const left = state.foreign.filter(({ records }) => Object.keys(records).length > 0)
  for (let i = left.length; i < state.foreign.length; i++) countSnapshot(world, guest, -1)
  state.foreign = left
}

/** The words of `zfs destroy`. */
export const whyNotDestroyed = (
  guest: Guest,
  dataset: string,
  name: string,
): string | undefined => {
  const { held, cloned } = zfsOf(guest)
  if (cloned.has(name)) return `cannot destroy '${dataset}@${name}': snapshot has dependent clones`
  return held.has(name) ? `cannot destroy snapshot ${dataset}@${name}: it's being held.` : undefined
}
