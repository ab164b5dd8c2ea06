/** Starts and shuts down one of the owner's guests within a step. Both do nothing if it is so already. */
import type { GuestRef } from '../proxmox/guests.ts'
import { runTask } from './task.ts'
import type { JobSite, Step } from './types.ts'

const SHUTDOWN_S = 180

export const taskType = ({ kind }: Pick<GuestRef, 'kind'>, verb: string): string =>
  `${kind === 'lxc' ? 'vz' : 'qm'}${verb}`

export const isRunning = async ({ proxmox }: JobSite, ref: GuestRef): Promise<boolean> =>
  (await proxmox.guests.status(ref)).status === 'running'

export const setPower = async (
  site: JobSite,
  step: Step,
  ref: GuestRef,
  verb: 'start' | 'shutdown',
): Promise<void> => {
  const { guests } = site.proxmox
  if ((await isRunning(site, ref)) !== (verb === 'start')) {
    // HA takes the request in a task of its own.
    const isHa = (await guests.status(ref)).ha?.managed
    const type = isHa ? (verb === 'start' ? 'hastart' : 'hastop') : taskType(ref, verb)
    await runTask(site, step, { ...ref, type, name: `${verb} ${ref.vmid}` }, () =>
      verb === 'start' ? guests.start(ref) : guests.shutdown(ref, { seconds: SHUTDOWN_S }),
    )
  }
  site.cluster.reportStatus(await guests.status(ref))
}
