/** Numbered records stand for the data of guests, so that a test can tell what was lost. */
import { disksOf } from './disks.ts'
import type { Guest, LabRecord, Records } from './types.ts'
import type { World } from './world.ts'
import { zfsOf } from './zfs.ts'

/** `key` names the disk; the default is the first one. */
export const writeRecord = (guest: Guest, record: LabRecord, key?: string): void => {
  const disk = disksOf(guest).find((one) => key === undefined || one.key === key)
  if (!disk) throw new Error(`${guest.vmid} has no disk ${key ?? ''}`)
  const before = guest.records?.[disk.volid] ?? []
  guest.records = { ...guest.records, [disk.volid]: [...before, record] }
}

/** What vzdump takes: no disk without backup, and of a container no path in `excluded`. */
export const recordsForBackup = (guest: Guest, excluded: string[] = []): Records => {
  const isTaken = ({ path = '' }: LabRecord) =>
    guest.kind === 'qemu' || !excluded.some((folder) => `${path}/`.startsWith(`${folder}/`))
  const disks = disksOf(guest).filter(({ isBackedUp }) => isBackedUp)
  return Object.fromEntries(
    disks.map(({ volid }) => [volid, (guest.records?.[volid] ?? []).filter(isTaken)]),
  )
}

export const idsIn = (records: Records = {}): number[] =>
  Object.values(records).flatMap((list) => list.map(({ id }) => id))

/** `name`: the volid of a volume or backup, or the name of a snapshot. */
export type Holder = {
  kind: 'volume' | 'snapshot' | 'foreign snapshot' | 'backup'
  vmid: number
  name: string
  ids: number[]
}

/** Everything that holds records. A truncated backup holds none. */
export const holdersIn = ({ guests, storages }: World): Holder[] => {
  const holders: Holder[] = []
  for (const guest of guests) {
    const { vmid, records = {}, snapshots } = guest
    for (const { name, records } of zfsOf(guest).foreign)
      holders.push({ kind: 'foreign snapshot', vmid, name, ids: idsIn(records) })
    for (const [name, list] of Object.entries(records))
      holders.push({ kind: 'volume', vmid, name, ids: list.map(({ id }) => id) })
    for (const { name, records } of snapshots)
      holders.push({ kind: 'snapshot', vmid, name, ids: idsIn(records) })
  }
  for (const { volid, saved, isTruncated } of storages.flatMap(({ volumes }) => volumes))
    if (saved && !isTruncated)
      holders.push({ kind: 'backup', vmid: saved.vmid, name: volid, ids: idsIn(saved.records) })
  return holders
}
