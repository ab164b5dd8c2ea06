/** What the disks of guests can give back to their storage: expired snapshots and deleted blocks. */
import { dayName } from '../../base/format.ts'
import { disksIn } from '../../cluster/proxmox/guest-disks.ts'
import type { StorageContent } from '../../cluster/proxmox/types.ts'
import type { GuestState } from '../../cluster/state/types.ts'
import { seeGuest } from '../steps/guest-mark.ts'
import type { JobSite } from '../steps/types.ts'
import { readZfs } from '../steps/zfs.ts'
import { obstacleIn, snapshotsNamed } from '../steps/zfs-losses.ts'
import { endingOf, isSeenToWork } from '../updates/probation/ending.ts'
import type { Probation } from '../updates/probation/store.ts'
import type { UpdateServices } from '../updates/services.ts'
import { runAt } from './disk.ts'
import { holdsDisks, labelOf, listWithDisks } from './parts.ts'
import { POOL } from './scripts.ts'
import type { Disk, SpaceItem, SpaceOffer } from './types.ts'

const see = async (site: JobSite, { node, vmid, kind }: GuestState) => {
  const ref = { node, vmid, kind }
  const { mark, settings } = await seeGuest(site, ref)
  return { guest: { label: labelOf(site, vmid), ref, mark }, settings }
}

export const isExpired = (services: UpdateServices, site: JobSite, one: Probation): boolean =>
  one.isOver ? isSeenToWork(site, one) : endingOf(services, site, one) === 'passed'

export const offerSnapshots = async (
  services: UpdateServices,
  site: JobSite,
  disk: Disk,
): Promise<SpaceOffer> => {
  const items: SpaceItem[] = []
  for (const one of services.probations.all()) {
    const { snapshot: name, vmid, at } = one
    const state = site.cluster.guest(vmid)
    const isHere = disk.storages.some(({ storage }) => one.storages.includes(storage))
    if (!name || one.site !== site.id || state?.node !== disk.node || !isHere) continue
    if (!isExpired(services, site, one)) continue
    const { guest, settings } = await see(site, state)
    const onZfs = snapshotsNamed(await readZfs(site, disk.node, settings), name)
    if (!(name in guest.mark.snapshots) || obstacleIn(onZfs)) continue
    const inPool = onZfs
      .filter(({ dataset }) => dataset.split('/')[0] === disk.pool)
      .map(({ dataset }) => `${dataset}@${name}`)
    const sizes = inPool.length > 0 ? await runAt(site, disk, POOL, [disk.pool!, ...inPool]) : ''
    items.push({
      kind: 'snapshot',
      id: `snapshot:${one.run}`,
      title: `The snapshot of ${guest.label} from before its update on ${dayName(at, services.timeZone)}`,
      size: sizes.match(/^\d+$/gm)?.reduce((sum, size) => sum + Number(size), 0),
      names: [name],
      caution:
        one.isKept || one.isRolledBack
          ? 'It was kept as the way back to the data from before that update.'
          : undefined,
      guest,
      name,
    })
  }
  return { items, notes: [] }
}

/** A file system keeps this share of its volume for its journal and its tables, which no trim frees. */
const OVERHEAD = 0.03
const THIN = ['lvmthin', 'dir', 'btrfs', 'zfspool']
const MOST_TRIMMED = 20

/** What its volumes occupy beyond what their file systems use. */
const trimmableOf = async (
  site: JobSite,
  state: GuestState,
  volumes: StorageContent[],
): Promise<SpaceItem[]> => {
  const { guest, settings } = await see(site, state)
  // A snapshot holds the blocks.
  if (settings.lock || Object.keys(guest.mark.snapshots).length > 0) return []
  const fileSystems = site.fileSystemsOf(state.vmid) ?? []
  const disks = disksIn(settings).filter(
    ({ key, isCdrom }) => !isCdrom && !/^(?:efi|tpm)/.test(key),
  )
  const excessOf = (volid: string, inside: number): number => {
    const { used = 0, size = 0 } = volumes.find((one) => one.volid === volid) ?? {}
    return Math.max(0, Math.round(used - inside - size * OVERHEAD))
  }
  let size = 0
  for (const { key, volume, options } of disks) {
    if (state.kind === 'qemu') {
      // With a second disk, nothing tells which file system lies on which.
      if (disks.length > 1 || fileSystems.length === 0 || !options.includes('discard=on')) continue
      size += excessOf(
        volume,
        fileSystems.reduce((sum, { bytes }) => sum + bytes.used, 0),
      )
    } else {
      const use =
        key === 'rootfs'
          ? state.disk
          : fileSystems.find(({ mount }) => options.includes(`mp=${mount}`))?.bytes
      if (use && !options.includes('ro=1')) size += excessOf(volume, use.used)
    }
  }
  const title = `The blocks of files that ${guest.label} has deleted (trim)`
  return [{ kind: 'trim', id: `trim:${state.vmid}`, title, size, names: [], guest }]
}

/** Of the running guests with the largest volumes. */
export const offerTrims = async (site: JobSite, { node, storages }: Disk): Promise<SpaceOffer> => {
  const thin = storages.filter((one) => THIN.includes(one.plugin) && holdsDisks(one))
  const lists = await Promise.all(thin.map((one) => listWithDisks(site, node, one)))
  const volumes = lists
    .flat()
    .filter(({ used, format }) => used !== undefined && format !== 'subvol')
    .sort((a, b) => b.used! - a.used!)
  const guests = [...new Set(volumes.flatMap(({ vmid = 0 }) => site.cluster.guest(vmid) ?? []))]
    .filter((guest) => guest.node === node && guest.condition === 'running')
    .slice(0, MOST_TRIMMED)
  const items: SpaceItem[] = []
  for (const guest of guests) items.push(...(await trimmableOf(site, guest, volumes)))
  return { items, notes: [] }
}
