/** Folders that a container mounts from its node, and whose permissions only that node can change. Pure. */
import { dirname } from 'node:path'
import { isBelow } from '../../base/sanitize.ts'
import type { Bind } from '../guest-inventory.ts'
import type { FileVersion } from './types.ts'

/** A container sees each owner of its node that it has no number for as this one (man user_namespaces). */
const UNMAPPED = 65534

/** Root of a container has no special rights on such a file. */
const isForeign = ({ uid, gid }: FileVersion): boolean => uid === UNMAPPED || gid === UNMAPPED

/** Returns the mount of a path, if the container cannot change the permissions that this version has there. */
export const findBindOf = (
  binds: readonly Bind[],
  path: string,
  present: FileVersion | undefined,
): Bind | undefined => {
  const [bind] = binds
    .filter(({ target }) => isBelow(path, target))
    .sort((a, b) => b.target.length - a.target.length)
  if (!bind || bind.hasOwnIds || bind.source === '/' || !present) return undefined
  return bind.isReadOnly || isForeign(present) ? bind : undefined
}

export const toNodePath = ({ source, target }: Bind, path: string): string =>
  source + path.slice(target.length)

const isClosed = (version: FileVersion | undefined): boolean => {
  if (version?.type !== 'folder' || !isForeign(version)) return false
  const shift = version.uid === 0 ? 6 : version.gid === 0 ? 3 : 0
  return ((Number.parseInt(version.mode, 8) >> shift) & 5) !== 5
}

/** A survey cannot list such a path, which is therefore neither deleted nor new. */
export const isBehindClosedFolder = (
  files: Readonly<Record<string, FileVersion>>,
  path: string,
): boolean =>
  path.length > 1 && (isClosed(files[dirname(path)]) || isBehindClosedFolder(files, dirname(path)))
