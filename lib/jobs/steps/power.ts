/** Starts one of the owner's guests, within a step or after a job has ended badly. */
import { errorText, toAppError } from '../../base/errors.ts'
import type { FollowUp, Left } from '../../base/job.ts'
import type { SiteId } from '../../base/sites.ts'
import type { GuestRef } from '../../cluster/proxmox/guests.ts'
import { requireSuccess } from '../../cluster/proxmox/tasks/own-tasks.ts'
import { mayPass } from '../patience.ts'
import type { WindUpContext } from '../types.ts'
import { runTask, type TaskSpec } from './task.ts'
import type { JobSite, Step } from './types.ts'

/** The migration of a VM is `qmigrate` (qemu-server, `migrate_vm`). */
export const taskType = ({ kind }: Pick<GuestRef, 'kind'>, verb: string): string =>
  `${kind === 'lxc' ? 'vz' : 'qm'}${verb}`.replace('qmmigrate', 'qmigrate')

export const isRunning = async ({ proxmox }: JobSite, ref: GuestRef): Promise<boolean> =>
  (await proxmox.guests.status(ref)).status === 'running'

/** HA takes the request in a task of its own. */
export const powerTask = async (
  { proxmox }: JobSite,
  ref: GuestRef,
  verb: 'start' | 'shutdown',
): Promise<TaskSpec> => {
  const { ha } = await proxmox.guests.status(ref)
  const ofHa = verb === 'start' ? 'hastart' : 'hastop'
  return { ...ref, name: `${verb} ${ref.vmid}`, type: ha?.managed ? ofHa : taskType(ref, verb) }
}

/** Does nothing if it runs. */
export const startGuest = async (site: JobSite, step: Step, ref: GuestRef): Promise<void> => {
  const { guests } = site.proxmox
  if (!(await isRunning(site, ref)))
    await runTask(site, step, await powerTask(site, ref, 'start'), {
      begin: () => guests.start(ref),
    })
  site.cluster.reportStatus(await guests.status(ref))
}

export const followUpIn = (
  site: SiteId,
  text: string,
  tool: string,
  args: FollowUp['args'],
): FollowUp => ({ text, tool, args: site === undefined ? args : { ...args, cluster: site } })

/**
 * For a guest that should run after its job has ended badly. `isSafe`: it is whole, and nobody else has
 * touched it. Without `followUp` in the result, it runs.
 */
export const leaveRunning = async (
  site: JobSite,
  { mayAct }: Pick<WindUpContext<unknown>, 'mayAct'>,
  ref: GuestRef,
  isSafe: boolean,
): Promise<Pick<Left, 'text' | 'followUp'>> => {
  const { guests } = site.proxmox
  if (await isRunning(site, ref)) return { text: 'It is running.' }
  const followUp = followUpIn(site.id, 'Start it', 'guest_start', { vmid: ref.vmid })
  if (!isSafe || !mayAct()) return { text: 'It is shut down.', followUp }
  try {
    requireSuccess(await (await guests.start(ref)).outcome)
  } catch (thrown) {
    const error = toAppError(thrown)
    if (mayPass(error)) throw thrown
    return { text: `It is shut down, and does not start. ${errorText(error)}`, followUp }
  }
  site.cluster.reportStatus(await guests.status(ref))
  return { text: 'Jarvis has started it again.' }
}
