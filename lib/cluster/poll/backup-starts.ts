/**
 * To back up a VM that is off, Proxmox starts its QEMU without booting it, and ends it again. No task
 * tells of that, and the list of guests shows it as `running` or `prelaunch`. Such a VM stays off for Jarvis.
 */
import { seconds } from '../../base/clock.ts'
import type { GuestResource, TaskRow, Vmid } from '../proxmox/types.ts'
import { statusOf } from './direct-states.ts'
import type { PollReadings } from './readings.ts'

/** `at`: when it was last seen off, or locked by its backup (ms). */
type OffVm = { at: number; isStarted: boolean; lastStart: string | undefined }

/** The VMs that are off, and not because a backup in stop mode has shut them down. */
export type OffVms = Map<Vmid, OffVm>

/** The list shows a lock at once, but a status up to 10 s late, and later on a busy node. */
const LAG_MS = seconds(30)

const lastStartOf = (tasks: readonly TaskRow[], vmid: Vmid): string | undefined => {
  const starts = tasks.filter(
    ({ type, id }) => id === String(vmid) && /^qm(?:start|resume)$/.test(type),
  )
  return starts.sort((a, b) => b.starttime - a.starttime)[0]?.upid
}

const isBackingUp = (
  { tasks, clocks }: PollReadings,
  { vmid, node }: GuestResource,
  now: number,
): boolean =>
  (tasks.value ?? []).some(
    (task) =>
      task.type === 'vzdump' &&
      task.node === node &&
      (task.id === '' || task.id === String(vmid)) &&
      (task.endtime === undefined || now + (clocks.get(node) ?? 0) - task.endtime * 1000 < LAG_MS),
  )

/** Updates `readings.offVms`. Call it before each snapshot. */
export const noteBackupStarts = (readings: PollReadings, now: number): void => {
  const { offVms, memory, directStates, resources } = readings
  const tasks = readings.tasks.value ?? []
  for (const row of resources.value?.guests ?? []) {
    if (row.type !== 'qemu') continue
    const { vmid } = row
    const word = statusOf(row, directStates, now)
    const isLocked = row.lock === 'backup'
    const off = offVms.get(vmid)
    // Jarvis may have been restarted during the backup.
    const wasOff = !readings.hasSeenVms && memory.guests.get(vmid)?.condition === 'stopped'
    if (word === 'unknown') {
      if (off) off.isStarted = false
    } else if (word === 'stopped' ? off || wasOff || !isLocked : wasOff && isLocked) {
      const lastStart = off ? off.lastStart : lastStartOf(tasks, vmid)
      offVms.set(vmid, { at: now, isStarted: word !== 'stopped', lastStart })
    } else if (off) {
      const start = lastStartOf(tasks, vmid)
      const isStartedByTask = start !== undefined && start !== off.lastStart
      const mayLag = now - off.at < LAG_MS && (off.isStarted || isBackingUp(readings, row, now))
      const isInBackup = isLocked || mayLag
      if (isStartedByTask || !isInBackup) offVms.delete(vmid)
      else offVms.set(vmid, { ...off, at: isLocked ? now : off.at, isStarted: true })
    }
  }
  readings.hasSeenVms ||= resources.value !== undefined
}
