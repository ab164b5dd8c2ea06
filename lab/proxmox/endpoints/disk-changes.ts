/** Adds, changes and removes the disks and mount points of a guest. */
import {
  allocate,
  disksOf,
  free,
  furtherDisks,
  isDiskKey,
  isUnused,
  keepAsUnused,
  parseDisk,
  printDisk,
} from '../../world/disks.ts'
import { type Guest, inBrief } from '../../world/types.ts'
import type { World } from '../../world/world.ts'
import { items, type Values } from '../parameters.ts'
import { died } from '../response.ts'

/** Protection covers every change of a container's mounts, and the removal of a VM's disks. */
const refuseIfProtected = (guest: Guest, changed: string[], removed: string[]): void => {
  if (!guest.protection) return
  const drive = (key: string) => `${inBrief(guest.kind)} ${guest.vmid} drive '${key}'`
  if (removed[0]) throw died(`can't remove ${drive(removed[0])} - protection mode enabled`)
  if (changed[0] && guest.kind === 'lxc')
    throw died(`can't update ${drive(changed[0])} - protection mode enabled`)
}

/** A volume that is detached becomes unused; removing an unused one deletes it. */
export const changeDisks = (world: World, guest: Guest, values: Values): void => {
  const changed = Object.keys(values).filter(isDiskKey)
  const removed = items(values.delete).filter(isDiskKey)
  refuseIfProtected(guest, changed, removed)
  for (const key of removed) {
    const disk = furtherDisks(guest).find((one) => one.key === key)
    delete guest.own?.[key]
    if (disk && isUnused(disk)) free(world, guest, disk)
    else if (disk) keepAsUnused(guest, disk)
  }
  for (const key of changed) {
    const wanted = parseDisk(key, values[key]!)
    const isNew = /:[\d.]+$/.test(wanted.volid)
    const disk = isNew ? allocate(world, guest, wanted, disksOf(guest)) : wanted
    const before = furtherDisks(guest).find((one) => one.key === key)
    const others = Object.entries(guest.own ?? {}).filter(([, value]) => value !== disk.volid)
    guest.own = { ...Object.fromEntries(others), [key]: isNew ? printDisk(disk) : values[key]! }
    if (before && before.volid !== disk.volid) keepAsUnused(guest, before)
  }
}
