/** Where Compose projects write, and which of that a snapshot of the guest does not reach. Pure. */
import { posix } from 'node:path'
import { harmless, nameOf } from '../../../base/sanitize.ts'
import type { GuestRef } from '../../../cluster/proxmox/guests.ts'
import type { DockerInventory, ImageLook, Mount, ProjectData } from './types.ts'

const isWithin = (path: string, folder: string): boolean =>
  folder === '/' || `${path}/`.startsWith(`${folder}/`)

export const mountHolding = (guest: readonly Mount[], path: string): Mount | undefined =>
  guest
    .toSorted((a, b) => a.point.length - b.point.length)
    .findLast((one) => isWithin(path, one.point))

/** What a container that does not run would mount at `point`, by its path in the guest. */
export const mountOf = (guest: readonly Mount[], path: string, point: string): Mount[] => {
  const holder = mountHolding(guest, path)
  if (!holder) return []
  return [{ ...holder, point, root: posix.join(holder.root, path.slice(holder.point.length)) }]
}

/** Of several mounts of a device, the outermost is the guest's own, and the others are Docker's. */
export const dataOf = ({ containers, mounts }: DockerInventory): ProjectData[] => {
  const outermost = mounts.toSorted((a, b) => a.root.length - b.root.length)
  const found = new Map<string, ProjectData>()
  for (const { project, mounts: own } of containers.filter((one) => one.project))
    for (const { device, root, point, type } of own) {
      const holder = outermost.find((one) => one.device === device && isWithin(root, one.root))
      const rest = holder ? `${holder.point}/${root.slice(holder.root.length)}` : point
      const path = harmless(rest.replace(/\/+/g, '/').replace(/(.)\/$/, '$1'))
      if (/^\/(?:dev|proc|sys|run)(?:\/|$)|\.sock$/.test(path)) continue
      const images = containers
        .filter((one) => one.project === project)
        .map(({ image }) => harmless(image, 400))
      found.set(`${project} ${path}`, {
        project: nameOf(project),
        images: [...new Set(images)],
        path,
        mount: harmless(holder?.point ?? point),
        type: nameOf(type),
      })
    }
  return [...found.values()]
}

type Settings = Readonly<Record<string, unknown>>

/** Returns a clause if a rollback does not reach that place. */
export const placeOf = (
  { mount, type }: ProjectData,
  settings: Settings,
  kind: GuestRef['kind'],
): string | undefined => {
  const values = (key: RegExp): string[] =>
    Object.entries(settings).flatMap(([name, value]) => (key.test(name) ? [String(value)] : []))
  if (mount === '/') return undefined
  if (/^(?:nfs4?|cifs|smb3|ceph|glusterfs)$/.test(type)) return `is on a network share (${type})`
  if (/^(?:virtiofs|9p)$/.test(type)) return `is in a folder of the node (${type})`
  if (/^fuse(?:\.|$)/.test(type)) return `is on a FUSE file system (${type})`
  if (kind === 'lxc') {
    const point = values(/^mp\d+$/).find(
      (value) => /(?:^|,)mp=([^,]*?)\/?(?:,|$)/.exec(value)?.[1] === mount,
    )
    return point && !/^\/|(?:^|,)volume=\//.test(point)
      ? undefined
      : 'is on a bind mount or device of the node'
  }
  const hasOwnDisk = values(/^(?:scsi|sata|virtio|ide)\d+$/).some((value) =>
    /^(?:file=)?\/dev\//.test(value),
  )
  return hasOwnDisk || values(/^(?:hostpci|usb)\d+$/).length > 0
    ? `is on ${mount}, which may be a disk that is passed through`
    : undefined
}

/** Sentences about the projects with a waiting image. `settings`: the configuration of the guest in Proxmox. */
export const dataOutside = (
  { waiting, data }: Pick<ImageLook, 'waiting' | 'data'>,
  settings: Settings,
  kind: GuestRef['kind'],
): string[] =>
  data
    .filter(({ images }) =>
      waiting.some(({ name, edit, replaces = '' }) => images.includes(edit ? replaces : name)),
    )
    .flatMap((one) => {
      const place = placeOf(one, settings, kind)
      return place
        ? [`A rollback does not undo what ${one.project} writes to ${one.path}: it ${place}.`]
        : []
    })
