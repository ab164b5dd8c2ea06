/** Plans a restore from the configuration in the backup. Only reads. */

import { minutes } from '../../base/clock.ts'
import type { GuestKind } from '../../base/conditions.ts'
import { AppError } from '../../base/errors.ts'
import { bytes } from '../../base/format.ts'
import { harmless } from '../../base/sanitize.ts'
import { kindOf, readArchiveSettings } from '../../cluster/proxmox/files/archives.ts'
import { type ConfiguredDisk, disksIn } from '../../cluster/proxmox/guest-disks.ts'
import type { StorageRow, Vmid } from '../../cluster/proxmox/types.ts'
import type { Room } from '../steps/guard.ts'
import { isThick, reserveOf } from '../steps/room.ts'
import { bridgesIn, type GuestSettings, hostKeysIn, whyRoot } from '../steps/settings.ts'
import type { JobSite } from '../steps/types.ts'
import { blameBackup } from './blame.ts'

/** `at` in ms; `size` in bytes, compressed unless it is on a backup server. `node` sees it, if that is known. */
export type Backup = { volid: string; at: number; size: number; node?: string }

export type RestorePlan = {
  node: string
  kind: GuestKind
  backup: Backup
  asRoot: boolean
  /** Where its disks go. */
  params: Record<string, string>
  storages: string[]
  /** Keys of what the backup lacks, and of what a restore beside the original does without. */
  leftOut: string[]
  /**
   * Set after a restore over the guest: a container's mounts of the node's folders, so that nothing is
   * unpacked into them, and the disks of a VM that backups leave out, which Proxmox detaches.
   */
  binds: GuestSettings
  memoryMiB: number
  room: Room[]
  /** The archive has Protection on. It and `hasLease` are absent if they were never read. */
  isProtected?: boolean
  /** A copy with its MAC addresses would release the IP addresses of the original. */
  hasLease?: boolean
}

export const vmidOf = (volid: string): Vmid =>
  Number(/(?:vzdump-\w+-|:backup\/(?:ct|vm)\/)(\d+)/.exec(volid)?.[1])

export const readBackup = async (
  { proxmox }: JobSite,
  node: string,
  volume: string,
): Promise<GuestSettings> => {
  const options = { role: 'operate', timeout: minutes(2) } as const
  const settings = await readArchiveSettings(proxmox, node, volume, options).catch(blameBackup)
  if (settings) return settings
  throw new AppError('failed', 'The backup cannot be restored: it has no readable configuration.', {
    code: 'bad-backup',
  })
}

/** Archives were rarely seen to unpack to more than this many times their size. */
const UNPACKS_TO = 3

export const declaredSize = (disks: readonly ConfiguredDisk[]): number =>
  disks.reduce((sum, { gib }) => sum + gib * 2 ** 30, 0)

const unpackedSize = (disks: readonly ConfiguredDisk[], { volid, size }: Backup): number => {
  const data = /:backup\/(?:ct|vm)\//.test(volid) ? size : size * UNPACKS_TO
  return Math.min(data, declaredSize(disks) || data)
}

/** Deleting a guest frees the addresses of its MACs in an SDN zone with DHCP (pve-network, `del_ips_from_mac`). */
const hasLease = async ({ proxmox }: JobSite, settings: GuestSettings): Promise<boolean> => {
  // These names are those of a node's own bridges.
  const networks = bridgesIn(settings).filter((bridge) => !/^vmbr\d+$/.test(bridge))
  if (networks.length === 0) return false
  const [vnets, zones] = await Promise.all([
    proxmox.get<{ vnet: string; zone?: string }[]>('/cluster/sdn/vnets'),
    proxmox.get<{ zone: string; dhcp?: string }[]>('/cluster/sdn/zones'),
  ])
  return vnets.some(
    ({ vnet, zone }) =>
      networks.includes(vnet) && zones.some((one) => one.zone === zone && one.dhcp),
  )
}

export type WantedRestore = {
  node: string
  backup: Backup
  /** Those of the node, if they were just read. */
  storages?: StorageRow[] | undefined
  /** Default: where the disks were. */
  storage?: string | undefined
  /** The present settings of the guest to restore over. Its host mounts stay. */
  over?: GuestSettings | undefined
}

/** Throws `conflict` if the restore would delete one of them. */
const excludedDisks = (
  present: GuestSettings,
  restored: readonly ConfiguredDisk[],
): ConfiguredDisk[] => {
  const excluded = disksIn(present).filter(({ isCdrom, isBackedUp }) => !isCdrom && !isBackedUp)
  const lost = excluded.filter(({ key }) => restored.some((disk) => disk.key === key))
  if (lost.length === 0) return excluded
  throw new AppError(
    'conflict',
    `The restore would replace ${lost.map(({ key }) => key).join(', ')}, whose present state no backup holds.`,
    { next: 'Include it in backups, or restore beside the guest.' },
  )
}

/** Throws `conflict` with what is missing. */
export const planRestore = async (
  site: JobSite,
  settings: GuestSettings,
  { node, backup, storages: rows, storage, over }: WantedRestore,
): Promise<RestorePlan> => {
  const kind = kindOf(backup.volid)
  if (settings.template === '1')
    throw new AppError('conflict', 'This is the backup of a template.', {
      next: 'Restore it in Proxmox.',
    })
  const all = disksIn(settings).filter(({ isCdrom }) => !isCdrom)
  const disks = all.filter(({ isBackedUp }) => isBackedUp)
  const [bindsFrom, binds] =
    kind === 'qemu' && over
      ? [over, excludedDisks(over, disks)]
      : [settings, kind === 'lxc' ? all.filter((disk) => !disk.storage) : []]
  const passedThrough = disks.find((disk) => !disk.storage)
  if (passedThrough && !storage)
    throw new AppError(
      'conflict',
      `The backup holds ${passedThrough.key}, a disk of the node, which Proxmox would restore as a volume.`,
      {
        next: `Restore beside the guest, and name a storage. For new backups, set backup=0 on ${passedThrough.key}.`,
      },
    )
  const placeOf = (disk: ConfiguredDisk): string => storage ?? disk.storage ?? ''
  const storages = [...new Set(disks.map(placeOf))]
  // Over a guest, the token may name one storage, and no mounts.
  const isPlain = over && binds.length === 0 && (kind === 'qemu' || storages.length === 1)
  const notPlain =
    kind === 'lxc'
      ? 'it has a host mount, or disks on several storages'
      : 'its disks without backup must be attached again'
  const reason = whyRoot(settings, kind) ?? (over && !isPlain && notPlain)
  const asRoot = Boolean(reason) || !site.hasRole('restore')
  if (asRoot && !site.ssh) throw noAccess(reason)

  const content = kind === 'lxc' ? 'rootdir' : 'images'
  const usable = (rows ?? (await site.proxmox.nodes.storages(node))).filter(
    (row) => row.active && row.content.includes(content),
  )
  const choices = usable.map((row) => `${row.storage} (${bytes(row.avail)} free)`).join(', ')
  const room: Room[] = []
  for (const name of storages) {
    const row = usable.find((one) => one.storage === name)
    const next = `Make room, or choose another storage. ${node} has: ${choices || 'none for such disks'}.`
    if (!row)
      throw new AppError('conflict', `${node} has no storage ${harmless(name)} for its disks.`, {
        next,
      })
    const here = disks.filter((disk) => placeOf(disk) === name)
    const configs = row.type === 'zfspool' ? await site.proxmox.storages() : []
    const thick = isThick(
      row,
      configs.some((c) => c.storage === name && c.isSparse),
      kind,
    )
    // The disks of a VM are freed first; a container gets its new volumes beside the old ones.
    const replaced = kind === 'qemu' && over ? disksIn(over) : []
    const freed = replaced.filter(
      (old) => old.storage === name && here.some(({ key }) => key === old.key),
    )
    const size = thick ? declaredSize(here) : unpackedSize(here, backup)
    const needed = size - declaredSize(freed)
    if (needed <= 0) continue
    room.push({ storage: name, bytes: needed + reserveOf(row) })
    if (needed + reserveOf(row) > (row.avail ?? 0))
      throw new AppError(
        'conflict',
        `There is no room for the ${over ? 'restore' : 'copy'}: it needs about ${bytes(needed)}, and ${name} ${(row.avail ?? 0) > reserveOf(row) ? `has ${bytes(row.avail)} free, of which ${bytes(reserveOf(row))} are kept in reserve` : 'is full'}.`,
        {
          next: over
            ? `Make room on ${name}, or restore beside the guest on another storage.`
            : next,
          details: { node, fullStorage: name },
        },
      )
  }
  // A container gets only the mounts that are named, once `rootfs` is.
  const mounts = disks.map((disk) => [
    disk.key,
    [`${placeOf(disk)}:${Number(disk.gib.toFixed(9))}`, ...disk.options].join(','),
  ])
  const ofContainer = isPlain ? { storage: storages[0] } : Object.fromEntries(mounts)
  const missing = all.filter((disk) => !disks.includes(disk)).map(({ key }) => key)
  return {
    node,
    kind,
    backup,
    asRoot,
    storages,
    room,
    isProtected: settings.protection === '1',
    hasLease: !over && (await hasLease(site, settings)),
    params: kind === 'lxc' ? ofContainer : storage ? { storage } : {},
    leftOut: [...missing, ...hostKeysIn(settings)],
    binds: Object.fromEntries(binds.map(({ key }) => [key, bindsFrom[key]!])),
    memoryMiB: Number(/\d+/.exec(settings.memory ?? '')?.[0] ?? 512),
  }
}

const noAccess = (reason: string | false | undefined): AppError =>
  reason
    ? new AppError('conflict', `Only root can restore this backup, because ${reason}.`, {
        next: 'Connect SSH at /settings/ssh.',
      })
    : new AppError('conflict', 'A restore needs SSH, or an API token with the role restore.', {
        next: 'Connect SSH at /settings/ssh, or create the token: jarvis setup --add restore',
      })

/** For approval cards and dry runs. */
export const restoreCall = ({ node, kind, backup, asRoot }: RestorePlan, more: string): string =>
  `${asRoot ? `ssh ${node} pvesh create` : 'POST'} /nodes/${node}/${kind} ${harmless(backup.volid, 200)} ${more}`
