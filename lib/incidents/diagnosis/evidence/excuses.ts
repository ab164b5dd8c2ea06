/** Tells when the failing checks of a guest are no alarm. Pure. */

import { minutes, seconds } from '../../../base/clock.ts'
import type { CheckState } from '../../../cluster/checks/types.ts'
import { machineKey } from '../../../cluster/machine.ts'
import { hasStaleLock } from '../../../cluster/state/locks.ts'
import type { MachineState } from '../../../cluster/state/machines.ts'
import type { OutageScene } from '../scene.ts'
import { isUnderWork } from '../scene.ts'

/** After the start of a guest, its services get this long to come up. */
const BOOT_S = 180
/** A guest that is off for less than this may be between the stop and the start of one repair. */
const STAYS_OFF_MS = seconds(30)

export const isWorkedOnByTask = (
  guest: MachineState,
  { snapshot: { tasks }, isWorkedOn }: OutageScene,
): boolean =>
  isUnderWork(machineKey(guest), { isWorkedOn }) ||
  (guest.kind !== 'node' && guest.lock !== undefined && !hasStaleLock(guest, tasks)) ||
  tasks.some(
    ({ object, outcome, type }) =>
      outcome === 'running' && object === String(guest.vmid) && !/proxy|shell/.test(type),
  )

/** True if the guest is off, or a task or job works on it. A VM that sleeps or is paused has no such excuse. */
export const isUnderMaintenance = (guest: MachineState, scene: OutageScene): boolean =>
  isWorkedOnByTask(guest, scene) ||
  (guest.condition !== 'running' && guest.word !== 'suspended' && guest.word !== 'paused')

/** The newest task that pauses, resumes or starts the VM tells whether somebody wanted the pause. */
export const isPausedOnPurpose = ({ vmid }: MachineState, { snapshot }: OutageScene): boolean => {
  const [newest] = snapshot.tasks
    .filter(({ object, outcome }) => object === String(vmid) && outcome !== 'failed')
    .filter(({ type }) => ['qmpause', 'qmsuspend', 'qmresume', 'qmstart'].includes(type))
    .sort((a, b) => b.start - a.start)
  return newest?.type === 'qmpause' || newest?.type === 'qmsuspend'
}

export const isBooting = ({ uptime = BOOT_S }: MachineState): boolean => uptime < BOOT_S

export const isExcused = (guest: MachineState, scene: OutageScene): boolean =>
  isUnderMaintenance(guest, scene) || isBooting(guest)

export const staysOff = (guest: MachineState, scene: OutageScene): boolean =>
  guest.kind !== 'node' &&
  guest.condition === 'stopped' &&
  scene.now - guest.since >= STAYS_OFF_MS &&
  !scene.isWorkedOn?.(guest.vmid)

export const isShutDownOnPurpose = (guest: MachineState, scene: OutageScene): boolean =>
  guest.kind !== 'node' && staysOff(guest, scene) && scene.ends.get(guest.vmid)?.by !== undefined

/** A backup excuses a guest that keeps running for this long. */
const BACKUP_EXCUSES_MS = minutes(10)

export const outlastsBackupExcuse = (
  guest: MachineState,
  { status, since }: CheckState,
  scene: OutageScene,
): boolean =>
  guest.kind !== 'node' &&
  guest.lock === 'backup' &&
  guest.condition === 'running' &&
  !hasStaleLock(guest, scene.snapshot.tasks) &&
  !scene.isWorkedOn?.(guest.vmid) &&
  status === 'down' &&
  Math.min(scene.now - since, seconds(guest.uptime ?? 0)) >= BACKUP_EXCUSES_MS
