/** Finds the .pxarexclude files of a container, whose patterns only a backup to a Proxmox Backup Server obeys. */
import { minutes } from '../../base/clock.ts'
import { harmless } from '../../base/sanitize.ts'
import { guestScript, hasEnded, runOn } from '../../cluster/machine.ts'
import { disksIn } from '../../cluster/proxmox/guest-disks.ts'
import type { GuestRef } from '../../cluster/proxmox/guests.ts'
import { readSettings } from '../steps/settings.ts'
import type { JobSite } from '../steps/types.ts'

const MOST_FILES = 20

/**
 * Takes the mount points. A file with only comments and patterns that include again leaves nothing out. `find` also
 * fails for a file that vanishes under it, or for the folder lost+found, so only a signal counts as a failure.
 */
export const FIND_EXCLUDE_FILES = guestScript(
  'exclude-files',
  `found=$(find "$@" -xdev -name .pxarexclude -exec grep -l '^[[:space:]]*[^#![:space:]]' {} + 2>/dev/null)
[ $? -le 1 ] || exit 1
printf '%s\\n' "$found" | head -n ${MOST_FILES}
echo end`,
)

/**
 * Searches the guest itself, because a pattern such as `*` keeps its own file out of the backup. Returns undefined
 * if the search has not ended, as in a guest that is off.
 */
export const findExcludeFiles = async (
  site: JobSite,
  ref: GuestRef,
  signal: AbortSignal,
): Promise<string[] | undefined> => {
  try {
    const settings = await readSettings(site, ref)
    const mountPoints = disksIn(settings)
      .filter(({ isBackedUp }) => isBackedUp)
      .flatMap(({ key }) => /(?:^|,)mp=\/?([^,]+)/.exec(settings[key] ?? '')?.[1] ?? [])
    const args = ['', ...mountPoints].map((path) => `/${path}`)
    const call = { script: FIND_EXCLUDE_FILES, args, timeoutMs: minutes(3), signal }
    const { stdout } = await runOn(site.ssh, ref, call)
    if (!hasEnded(stdout)) return undefined
    const paths = stdout.split('\n').filter((line) => line.startsWith('/'))
    return paths.map((path) => harmless(path, 200))
  } catch {
    signal.throwIfAborted()
    return undefined
  }
}
