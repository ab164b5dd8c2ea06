/**
 * Finds out whether the disks of a guest still exist. Its configuration does not tell: after a
 * deletion that failed halfway, it names disks that are gone.
 */
import { clean } from '../../base/log.ts'
import type { StorageContent } from '../../cluster/proxmox/types.ts'
import type { ToolContext } from '../define-tool.ts'
import type { Volume } from './impact.ts'

/** Volume ids. A disk in neither list could not be checked. */
export type VolumeCheck = { present: string[]; missing: string[] }

const isDisk = ({ content }: StorageContent) => content === 'images' || content === 'rootdir'

/**
 * Compares the volumes with the lists of their storages. Proxmox leaves out what a token may not use,
 * so a missing disk counts only if the token sees others, or saw one `before`.
 */
export const checkVolumes = async (
  { proxmox, hasRole }: Pick<ToolContext, 'proxmox' | 'hasRole'>,
  node: string,
  volumes: readonly Volume[],
  before?: VolumeCheck,
): Promise<VolumeCheck> => {
  const roles = hasRole('destroy') ? (['destroy', 'audit'] as const) : (['audit'] as const)
  const lists = new Map<string, StorageContent[]>()
  for (const storage of new Set(volumes.map((v) => v.storage)))
    for (const role of roles) {
      const rows = await proxmox.nodes
        .storageContent(node, storage, undefined, { role })
        .catch(() => undefined)
      if (rows) lists.set(storage, [...(lists.get(storage) ?? []), ...rows.filter(isDisk)])
    }
  const seen = new Set([...lists.values()].flat().map((row) => row.volid))
  const canSee = seen.size > 0 || (before?.present.length ?? 0) > 0
  const isMissing = ({ volid, storage }: Volume) => canSee && lists.has(storage) && !seen.has(volid)
  return {
    present: volumes.map((v) => v.volid).filter((volid) => seen.has(volid)),
    missing: volumes.filter(isMissing).map((v) => v.volid),
  }
}

/** After a deletion that failed: ` Its disks are gone: …`. Starts with a space. */
export const describeRest = ({ present, missing }: VolumeCheck, all: readonly Volume[]): string => {
  if (missing.length > 0)
    return ` Its configuration is left, but these disks are gone: ${missing.map(clean).join(', ')}.`
  return present.length === all.length
    ? ' Its disks are still there.'
    : ' Its disks may be gone; the API token cannot list them.'
}
