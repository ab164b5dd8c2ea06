/**
 * What a restore does to volumes. Follows `create_vm` of pve-container and `restore_vma_archive` of
 * qemu-server.
 */
import {
  allocate,
  disksOf,
  dropSnapshots,
  firstDisk,
  free,
  freeDisks,
  furtherDisks,
  isUnused,
  keepAsUnused,
  type LabDisk,
  parseDisk,
  printDisk,
  withoutDisks,
} from '../../../world/disks.ts'
import type { Guest, Records } from '../../../world/types.ts'
import { copying } from '../../../world/volumes.ts'
import type { World } from '../../../world/world.ts'
import type { Values } from '../../parameters.ts'
import type { Work } from '../../tasks.ts'

export type Unpacking = {
  world: World
  work: Work
  /** The guest that is restored, with its old volumes if it has any. */
  guest: Guest
  archive: { volid: string; saved: Guest; isTruncated?: boolean }
  values: Values
}

/** Without `rootfs` a container gets all mounts of the archive; with it, only those of the call. */
export const wantedMounts = (saved: Guest, values: Values): LabDisk[] => {
  const root = firstDisk(saved)
  if (values.rootfs === undefined)
    return [root, ...furtherDisks(saved)]
      .filter((disk) => !isUnused(disk))
      .map((disk) => (disk.storage ? { ...disk, storage: values.storage ?? 'local' } : disk))
  const named = furtherDisks({ own: values }).filter((disk) => !isUnused(disk))
  return [{ ...parseDisk('rootfs', values.rootfs), used: root.used }, ...named]
}

/** Frees what it has made if one volume cannot be made. */
const allocateAll = ({ world, guest }: Unpacking, wanted: LabDisk[], old: LabDisk[]): LabDisk[] => {
  const made: LabDisk[] = []
  try {
    for (const disk of wanted) made.push(allocate(world, guest, disk, [...old, ...made]))
    return made
  } catch (thrown) {
    for (const disk of made) free(world, guest, disk)
    throw thrown
  }
}

const attach = (guest: Guest, saved: Guest, [first, ...further]: LabDisk[]): void => {
  const { volid, storage, size, used } = first!
  guest.disk = { volid, storage: storage!, size, used, destroyed: false }
  const lines = further.map((disk) => [disk.key, disk.storage ? printDisk(disk) : bindOf(disk)])
  if (saved.own) guest.own = { ...withoutDisks(saved.own), ...Object.fromEntries(lines) }
  else delete guest.own
}
const bindOf = ({ volid, options }: LabDisk): string => [volid, ...options].join(',')

/** Returns whether all data found room. */
const copyData = async ({ world, work, guest, archive }: Unpacking, made: LabDisk[]) => {
  work.log(`restoring '${archive.volid}' now..`)
  const fits = made.every((disk) => {
    const storage = world.storage(disk.storage!)!
    return world.figures.storage(storage, world.node(guest.node)!, world.now()).avail > 0
  })
  await work.take(copying(archive.saved.disk.used))
  return fits
}

/**
 * The new volumes are made before the old ones are deleted. All old ones go, also those that the
 * archive lacks. If no room is found, the old volumes stay behind without a guest.
 */
export const unpackContainer = async (job: Unpacking): Promise<void> => {
  const { world, work, guest, archive, values } = job
  const { saved } = archive
  const wanted = wantedMounts(saved, values)
  const volumes = wanted.filter(({ storage }) => storage)
  const made = allocateAll(job, volumes, disksOf(guest))
  freeDisks(world, guest)
  attach(guest, saved, [...made, ...wanted.filter(({ storage }) => !storage)])
  try {
    if (!(await copyData(job, made))) throw new Error('unable to write: No space left on device')
    if (archive.isTruncated) {
      work.log('tar: Unexpected EOF in archive')
      throw new Error("command 'tar xpf - --zstd' failed: exit code 2")
    }
  } catch (thrown) {
    freeDisks(world, guest)
    throw thrown
  }
  // The archive is one tree: files of a mount that is not made again land on the root disk.
  const records: Records = {}
  for (const disk of disksOf(saved)) {
    const { volid } = made.find(({ path }) => path === disk.path) ?? made[0]!
    records[volid] = [...(records[volid] ?? []), ...(saved.records?.[disk.volid] ?? [])]
  }
  guest.records = records
}

const VMA_FULL = 'blk_pwrite to  failed (-28)'
const VMA_SHORT = 'short vma extent (515618 < 1049088)'

/** The disks that the archive has are deleted before it is read. The others become unused. */
export const unpackVm = async (job: Unpacking): Promise<void> => {
  const { world, work, guest, archive, values } = job
  const { saved } = archive
  const archived = [firstDisk(saved), ...furtherDisks(saved)].filter((disk) => disk.isBackedUp)
  const isReplaced = (disk: LabDisk) => archived.some(({ key }) => key === disk.key)
  const kept = disksOf(guest).filter((disk) => !isReplaced(disk))
  for (const disk of disksOf(guest).filter(isReplaced)) free(world, guest, disk)
  dropSnapshots(guest)
  guest.disk.destroyed = true
  guest.own = withoutDisks(guest.own)
  try {
    const wanted = archived.map((disk) => ({ ...disk, storage: values.storage ?? disk.storage }))
    const made = allocateAll(job, wanted, kept)
    try {
      const fits = await copyData(job, made)
      if (!fits || archive.isTruncated) {
        work.log(`vma: restore failed - ${fits ? VMA_SHORT : VMA_FULL}`)
        throw new Error(
          "command 'set -o pipefail && zstd -q -d -c | vma extract' failed: exit code 133",
        )
      }
    } catch (thrown) {
      for (const disk of made) free(world, guest, disk)
      throw thrown
    }
    attach(guest, saved, made)
    const filled = made.map(({ volid }, i) => [volid, saved.records?.[archived[i]!.volid] ?? []])
    guest.records = { ...guest.records, ...Object.fromEntries(filled) }
  } finally {
    for (const disk of kept) keepAsUnused(guest, disk)
  }
}
