/**
 * Evaluates `/access/permissions`. Proxmox silently leaves out what a token may not see, so this
 * decides whether a list is complete.
 */
import type { Permissions } from './types.ts'

/** `yes`: on the path and everything below; `partly`: on some of it; `no`: nowhere. */
export type Held = 'yes' | 'partly' | 'no'

/** The paths on which the privileges of an area apply. */
const areas: Record<string, string[]> = {
  VM: ['/vms', '/pool'],
  Datastore: ['/storage'],
  Sys: ['/nodes'],
  Pool: ['/pool'],
  SDN: ['/sdn'],
  Mapping: ['/mapping'],
}

/** How far a privilege is held on a path and below it. */
export const held = (permissions: Permissions, path: string, privilege: string): Held => {
  const here = effective(permissions, path, privilege)
  const below = Object.entries(permissions).filter(([other]) => isBelow(other, path))
  // A permission on a deeper path replaces the inherited ones (pveum(1), "Inheritance").
  const cut = below.some(([other, mine]) => counts(other, privilege) && !(privilege in mine))
  if (here === 'downwards' && !cut) return 'yes'
  return here || below.some(([, mine]) => privilege in mine) ? 'partly' : 'no'
}

/** Whether a privilege is held on exactly this path. */
export const holds = (permissions: Permissions, path: string, privilege: string): boolean =>
  effective(permissions, path, privilege) !== undefined

/** A path that is not listed inherits from the nearest path above it, if that one propagates. */
const effective = (
  permissions: Permissions,
  path: string,
  privilege: string,
): 'downwards' | 'here' | undefined => {
  const exact = permissions[path]
  if (exact) return exact[privilege] ? 'downwards' : privilege in exact ? 'here' : undefined
  for (let up = parent(path); up; up = parent(up)) {
    const above = permissions[up]
    if (above) return above[privilege] ? 'downwards' : undefined
  }
  return undefined
}

const isBelow = (other: string, path: string) =>
  other !== path && other.startsWith(path === '/' ? '/' : `${path}/`)

const counts = (path: string, privilege: string) =>
  (areas[privilege.split('.')[0]!] ?? []).some((area) => path === area || isBelow(path, area))

const parent = (path: string) =>
  path === '/' ? undefined : path.slice(0, Math.max(1, path.lastIndexOf('/')))
