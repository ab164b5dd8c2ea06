import type { GuestRef } from '../../../cluster/proxmox/guests.ts'
import { finishOrCancel, requireSuccess } from '../../../cluster/proxmox/tasks/own-tasks.ts'
import type { BuildServices } from './services.ts'

/** Shuts a container down, by force if it takes too long. False if it was stopped already. */
export const shutDown = async (
  services: BuildServices,
  ref: GuestRef,
  signal: AbortSignal,
): Promise<boolean> => {
  const { guests } = services.proxmox
  const isStopped = async () => (await guests.status(ref)).status === 'stopped'
  if (await isStopped()) return false
  try {
    const write = await guests.shutdown(ref, { thenStop: true, role: 'environments' })
    requireSuccess(await finishOrCancel(services.proxmox.tasks, write, signal, 'environments'))
  } catch (thrown) {
    // A shutdown that was requested before a restart of the server may have ended meanwhile.
    if (signal.aborted || !(await isStopped())) throw thrown
  }
  services.reportStatus?.({ vmid: ref.vmid, status: 'stopped' })
  return true
}
