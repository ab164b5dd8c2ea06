/** Starts the Docker containers of a copy that no restart policy starts. */

import { lookInto } from '../../../cluster/inside/look.ts'
import type { Inside } from '../../../cluster/inside/types.ts'
import { runOn } from '../../../cluster/machine.ts'
import type { GuestRef } from '../../../cluster/proxmox/guests.ts'
import { isRunning } from '../../steps/power.ts'
import { START } from '../../steps/start-containers.ts'
import type { JobSite } from '../../steps/types.ts'

/** The exit code of `timeout -s KILL`. */
const KILLED = 137

/** Returns their names, or undefined if the guest is off or does not tell. */
export const listRunningContainers = async (
  site: JobSite,
  guest: GuestRef,
  signal: AbortSignal,
): Promise<string[] | undefined> => {
  if (!site.ssh || site.hasDocker(guest.vmid) === false) return undefined
  try {
    if (!(await isRunning(site, guest))) return undefined
    const found = await lookInto(site.ssh, guest, site.clock.now(), signal)
    if (typeof found === 'string') return undefined
    return found.containers?.filter(({ state }) => state === 'running').map(({ name }) => name)
  } catch {
    // The node of the original may be off, and its backup can be tested all the same.
    return undefined
  }
}

/**
 * The function that it returns takes each look into the copy, and starts each container once. Without the
 * `running` ones of the original, it takes those that ran when the backup was made.
 */
export const createContainerStarter = (
  ssh: NonNullable<JobSite['ssh']>,
  copy: GuestRef,
  running: readonly string[] | undefined,
  signal: AbortSignal,
) => {
  const started = new Set<string>()
  return async ({ containers = [] }: Inside): Promise<string[]> => {
    const names = containers
      .filter(({ name, state, end }) => state === 'exited' && !end?.hasPolicy && !started.has(name))
      .filter(({ name, end }) => (running ? running.includes(name) : end?.wasCutOff))
      .map(({ name }) => name)
    if (names.length === 0) return names
    // The checks tell if one of them has not started. On a slow node, the next look starts those that had no turn.
    const { code } = await runOn(ssh, copy, { script: START, args: names, signal })
    if (code !== KILLED) for (const name of names) started.add(name)
    return names
  }
}
