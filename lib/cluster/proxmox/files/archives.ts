/** What the name of a backup and the configuration in it say about its guest. */

import type { GuestKind } from '../../../base/conditions.ts'
import type { Proxmox } from '../client.ts'
import { path } from '../path.ts'
import type { CallOptions } from '../request.ts'

export const kindOf = (volid: string): GuestKind =>
  /vzdump-(?:lxc|openvz)-|:backup\/ct\//.test(volid) ? 'lxc' : 'qemu'

/**
 * Raw lines of a container keep their names, such as `lxc.idmap`. Undefined for a damaged archive:
 * Proxmox ignores an error of the decompressor here.
 */
export const readArchiveSettings = async (
  proxmox: Pick<Proxmox, 'get'>,
  node: string,
  volume: string,
  options: CallOptions,
): Promise<Record<string, string> | undefined> => {
  const text = await proxmox.get(path`/nodes/${node}/vzdump/extractconfig`, { volume }, options)
  const [current = ''] = String(text ?? '').split(/^\[/m)
  const pairs = [...current.matchAll(/^([a-z][\w.-]*)\s*[:=](.*)$/gm)]
  return pairs.length > 0
    ? Object.fromEntries(pairs.map(([, key, value]) => [key!, value!.trim()]))
    : undefined
}
