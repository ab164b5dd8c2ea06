/** Reads the configuration of a guest or a backup: what ties it to its node. */

import type { GuestKind } from '../../base/conditions.ts'
import { disksIn } from '../../cluster/proxmox/guest-disks.ts'
import type { GuestRef } from '../../cluster/proxmox/guests.ts'
import { path } from '../../cluster/proxmox/path.ts'
import type { Vmid } from '../../cluster/proxmox/types.ts'
import type { JobSite } from './types.ts'

export type GuestSettings = Record<string, string>

/** `GET config` has the raw lines as a list of pairs. */
export const settingsOf = ({ lxc, ...rest }: Record<string, unknown>): GuestSettings =>
  Object.fromEntries(
    [...Object.entries(rest), ...(Array.isArray(lxc) ? lxc : [])].map(([k, v]) => [k, String(v)]),
  )

export const pathOf = ({ node, kind, vmid }: GuestRef): string =>
  path`/nodes/${node}/${kind}/${vmid}`

export const readSettings = async ({ proxmox }: JobSite, ref: GuestRef): Promise<GuestSettings> =>
  settingsOf(await proxmox.get(`${pathOf(ref)}/config`))

/** Proxmox writes these by itself, with any write of a configuration, a snapshot or a backup. */
const PASSING = ['digest', 'lock', 'meta', 'parent']

/** The keys that say how a guest is set up. */
export const lastingKeysIn = (settings: GuestSettings): string[] =>
  Object.keys(settings).filter((key) => !PASSING.includes(key))

/** All that a failed restore leaves of a VM (qemu-server, `restore_vma_archive`). */
export const isEmptyVm = ({ kind }: GuestRef, settings: GuestSettings): boolean =>
  kind === 'qemu' &&
  !settings.lock &&
  settings.memory === '128' &&
  lastingKeysIn(settings).length === 1

/** Devices and programs of the node. Only root may restore or remove them. */
export const hostKeysIn = (settings: GuestSettings): string[] =>
  Object.keys(settings).filter((key) =>
    /^(?:usb|serial)\d+$/.test(key)
      ? !/^(?:host=)?spice\b|^socket$/.test(settings[key]!)
      : /^(?:(?:dev|hostpci|parallel|virtiofs)\d+|hookscript|args|ivshmem)$/.test(key),
  )

/** Raw lines that give a container no mount, device or network. */
export const HARMLESS_RAW = ['lxc.idmap', 'lxc.apparmor.profile', 'lxc.cap.drop']

export const rawKeysIn = (settings: GuestSettings): string[] =>
  Object.keys(settings).filter((key) => key.startsWith('lxc.'))

/** Disks that Proxmox has not made for this guest: those of the node or of the original, and CDs. */
export const foreignDisksIn = (settings: GuestSettings, vmid: Vmid): string[] =>
  disksIn(settings)
    .filter(({ volume, storage }) =>
      storage ? !new RegExp(`[:/](?:vm|subvol)-${vmid}-[^/]*$`).test(volume) : volume !== 'none',
    )
    .map(({ key }) => key)

const cardsIn = (settings: GuestSettings) =>
  Object.entries(settings).filter(([key]) => /^net\d+$/.test(key))

export const bridgesIn = (settings: GuestSettings): string[] =>
  cardsIn(settings).flatMap(([, card]) => /(?:^|,)bridge=([^,]+)/.exec(card)?.[1] ?? [])

/** The cards that are connected, with the values that disconnect them. */
export const disconnecting = (settings: GuestSettings): GuestSettings =>
  Object.fromEntries(
    cardsIn(settings)
      .filter(([, card]) => !card.split(',').includes('link_down=1'))
      .map(([key, card]) => [key, `${card.replace(/,?link_down=\w+/, '')},link_down=1`]),
  )

/** Why only root can restore it; undefined if a token can. */
export const whyRoot = (settings: GuestSettings, kind: GuestKind): string | undefined => {
  if (kind === 'lxc' && settings.unprivileged !== '1') return 'it is a privileged container'
  const disks = kind === 'qemu' ? disksIn(settings).filter(({ volume }) => volume[0] === '/') : []
  const [key] = [...hostKeysIn(settings), ...rawKeysIn(settings), ...disks.map((d) => d.key)]
  return key && `it has the setting ${key}`
}
