/** Reads the file systems that the guest agent of a VM tells without running a command. */
import { number, row, text } from '../proxmox/decode.ts'
import { MAX, plainPath } from './parse.ts'
import { LOCAL_TYPES } from './script.ts'
import type { FileSystem, Inside } from './types.ts'

/** The agent does not say what is read-only. Discs and images are always full, and have other types. */
const WRITABLE = new RegExp(`^(?:${LOCAL_TYPES}|fuseblk|ntfs|refs|fat|fat32|ufs)$`, 'i')
/** A volume of Windows without a letter, such as the recovery partition, is "System Reserved". */
const MOUNTED = /^(?:\/|[A-Z]:\\)/i

/** Lists each device once, because the agent also reports bind mounts. */
const fileSystemsIn = (volumes: unknown[]): FileSystem[] => {
  const byDevice = new Map<string, FileSystem>()
  for (const volume of volumes.map(row)) {
    const path = text(volume.mountpoint) ?? ''
    const used = number(volume['used-bytes']) ?? -1
    const total = number(volume['total-bytes']) ?? 0
    if (!WRITABLE.test(text(volume.type) ?? '') || !MOUNTED.test(path)) continue
    if (used < 0 || used > total || total <= 0 || total > Number.MAX_SAFE_INTEGER) continue
    const mount = path.startsWith('/') ? plainPath(path) : plainWindowsPath(path)
    const device = text(volume.name) ?? path
    const known = byDevice.get(device)
    if (!known || mount.length < known.mount.length)
      byDevice.set(device, { mount, bytes: { used, total } })
  }
  const byMount = new Map([...byDevice.values()].map((one) => [one.mount, one]))
  return [...byMount.values()].sort((a, b) => (a.mount < b.mount ? -1 : 1))
}

const plainWindowsPath = (path: string): string => path.slice(0, 100).replace(/[^\w.:\\-]/g, '_')

/** A look from the answer to `get-fsinfo`, which the agent of BSD may lack. */
export const parseAgentLook = (volumes: unknown, at: number): Inside => {
  const all = Array.isArray(volumes) ? fileSystemsIn(volumes) : undefined
  return {
    at,
    isFromAgent: true,
    ports: [],
    fileSystems: all?.slice(0, MAX.fileSystems),
    incomplete: all && all.length > MAX.fileSystems ? ['fileSystems'] : [],
  }
}
