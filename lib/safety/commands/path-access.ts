/** What a program needs from the host to read a path, in addition to the needs of its own rule. */
import type { SandboxAccess } from './rule.ts'

const NEEDS: readonly (readonly [RegExp, SandboxAccess])[] = [
  [/^\/proc\/(?:self\/|\d+\/)?net(?:\/|$)|^\/proc\/sys\/net(?:\/|$)/, 'network'],
  [/^\/(?:(?:var\/)?run(?:\/|$)|$)/, 'run'],
  // Proxmox shows the files of the cluster to the group of its web server, except for `priv`.
  [/^\/etc\/pve(?:\/|$)/, 'cluster'],
  [/^\/var\/log(?:\/|$)/, 'logs'],
  // Only their own daemons may open these folders.
  [/^\/var\/log\/(?:pveproxy|ceph)(?:\/|$)/, 'dac_read_search'],
  [/^\/proc\/slabinfo$/, 'dac_read_search'],
]

/** `path` may contain `*` and `?`. Words that are not absolute paths need nothing. */
export const accessForPath = (path: string): SandboxAccess[] =>
  path.startsWith('/')
    ? NEEDS.filter(([pattern]) => pattern.test(path)).map(([, access]) => access)
    : []
