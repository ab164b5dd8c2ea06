/** The steps after the first repair of a guest: a revert, a reboot, and the ways back. */

import { hours, minutes } from '../../base/clock.ts'
import { dateTime, dayName, lostTime, someOf, timeOfDay } from '../../base/format.ts'
import { keyOf } from '../../base/keys.ts'
import { harmless } from '../../base/sanitize.ts'
import { isNeverBackedUp } from '../../cluster/backups/condition.ts'
import { findGuest, guestName } from '../../cluster/state/find-guest.ts'
import type { RecentUpdate } from '../../cluster/state/past.ts'
import { meaningOf } from '../diagnosis/reasons.ts'
import { listDiagnoses, listUpdates, type Suspect } from '../diagnosis/record.ts'
import type { Finding } from '../problems/types.ts'
import { chooseBackup, chooseSnapshot, followsChange, updateToUndo } from './least-loss.ts'
import { type Repair, type RepairScene, type RepairStep, vmidOf } from './repair.ts'
import { outcomeOf } from './service.ts'

const findSetting = ({ toRevert }: RepairScene): Suspect | undefined =>
  toRevert?.find(({ settings, canRevert }) => settings && canRevert)

const nameIn = (problem: Finding, { snapshot }: RepairScene): string => {
  const guest = findGuest(snapshot, vmidOf(problem))
  return guest ? guestName(guest) : String(vmidOf(problem))
}

export const revertChange: Repair = {
  name: 'revert-change',
  title: 'Revert the settings of a guest',
  when: 'A change of the settings of a guest explains why it does not start, or why its service is down.',
  tools: ['change_revert'],
  steps(problem, scene) {
    const change = findSetting(scene)?.changes[0]
    return change
      ? [{ tool: 'change_revert', args: { vmid: vmidOf(problem), changes: [change] } }]
      : undefined
  },
  words(_, scene) {
    const change = `the change of ${findSetting(scene)?.subject}`
    return { action: `Revert ${change}`, phrase: [['revert', change]] }
  },
  // Time for the guest to boot, and for a check to pass again.
  overWithinMs: minutes(10),
  needsClick: true,
  isProved: (_, scene) => findSetting(scene)?.isCause === true,
  isAlternative: true,
  isTriedOnce: true,
  onRealNode: 'in part: its tool',
}

const explainReboot = (problem: Finding): string | undefined => {
  if (problem.outage?.supervisorFault)
    return 'The Supervisor of Home Assistant has failed, and only it can restart this application.'
  const [first] = listDiagnoses(problem)
  return first && meaningOf(first.reason).beforeReboot
}

export const rebootGuest: Repair = {
  name: 'reboot-guest',
  title: 'Reboot guest',
  when: 'A restart of the service has not helped, or Jarvis cannot examine it. It is also the step for a VM with a read-only file system, and for a Supervisor of Home Assistant that has ended. It waits for a click, unless the check allows a reboot, the guest is not protected, and none of its checks passes.',
  tools: ['guest_reboot'],
  does: 'reboot',
  steps(problem, { snapshot }) {
    const vmid = vmidOf(problem)
    // Only the boot of a VM checks its file systems.
    if (problem.kind === 'guest.read-only' && findGuest(snapshot, vmid)?.kind !== 'qemu')
      return undefined
    return [{ tool: 'guest_reboot', args: { vmid } }]
  },
  words: (problem, scene) => ({
    action: `Reboot ${nameIn(problem, scene)}`,
    phrase: [['reboot', nameIn(problem, scene)]],
    why: explainReboot(problem),
  }),
  outcome: outcomeOf,
  overWithinMs: minutes(2),
  isTriedOnce: true,
  needsGuest: true,
  onRealNode: 'yes, for containers',
}

export const forceRestart: Repair = {
  name: 'force-restart',
  title: 'Force stop and start',
  when: 'A VM is frozen, or the reboot of a guest has failed. It waits for a click, unless the VM is frozen and its check allows a reboot.',
  tools: ['guest_stop_frozen', 'guest_start'],
  does: 'force-stop',
  steps(problem) {
    const args = { vmid: vmidOf(problem) }
    return [
      { tool: 'guest_stop_frozen', args },
      { tool: 'guest_start', args },
    ]
  },
  words: (problem, scene) => ({
    action: `Force stop and start ${nameIn(problem, scene)}`,
    phrase: [['force-stop'], ['start', nameIn(problem, scene)]],
  }),
  outcome: outcomeOf,
  overWithinMs: minutes(5),
  isTriedOnce: true,
  needsGuest: true,
  onRealNode: 'yes, after a kernel panic',
}

/** An older update comes into question only if the failing container is one of its own. */
const findImageUpdate = (problem: Finding, { toRevert }: RepairScene): RecentUpdate | undefined => {
  const failed = problem.outage?.diagnoses[0]?.service?.name ?? problem.detail ?? ''
  return listUpdates(toRevert).find(
    ({ oldImages }, index) => oldImages && (index === 0 || oldImages.members.includes(failed)),
  )
}

export const revertImages: Repair = {
  name: 'revert-images',
  title: 'Revert to the old images',
  when: 'A service fails inside its guest, a restart has not helped, and an update of Docker images is on probation. Only the projects of that update go back, and their data is kept.',
  tools: ['guest_update_revert'],
  steps(problem, scene) {
    const update = findImageUpdate(problem, scene)
    return update && [revertOf(update)]
  },
  words(problem, scene) {
    const { oldImages } = findImageUpdate(problem, scene)!
    return {
      action: `Revert to the old images of ${someOf(oldImages!.projects)}`,
      phrase: [['revert', `to the old images of ${someOf(oldImages!.projects)}`]],
      why: 'It worked before the update.',
    }
  },
  overWithinMs: minutes(2),
  needsClick: true,
  leads: true,
  isAlternative: true,
  isTriedOnce: true,
  onRealNode: 'yes',
}

const ROLLBACK = {
  overWithinMs: minutes(5),
  needsClick: true,
  isAlternative: true,
  isTriedOnce: true,
  precedesReboot: followsChange,
} satisfies Partial<Repair>

export const rollBackSnapshot: Repair = {
  ...ROLLBACK,
  name: 'roll-back-snapshot',
  title: 'Roll back to a snapshot',
  when: 'A guest or its service fails after a change, or a restart has not helped, and a snapshot from before the fault loses less than any backup.',
  tools: ['guest_rollback'],
  does: (problem) => (followsChange(problem) ? 'choice' : 'rollback'),
  steps(problem, scene) {
    const snapshot = chooseSnapshot(problem, scene)?.name
    return snapshot ? [rollbackOf({ vmid: vmidOf(problem), snapshot })] : undefined
  },
  tries: (problem, scene) => ({ losesSince: chooseSnapshot(problem, scene)?.at }),
  words(problem, scene) {
    const { name, at } = chooseSnapshot(problem, scene)!
    const back = `back to the snapshot ${harmless(name)}`
    return {
      action: `Roll ${back} (loses ${lostTime(scene.guest!.now - at)})`,
      phrase: [['roll', back]],
      why: `The guest has a snapshot from before the ${followsChange(problem) ? 'change' : 'failure'}.`,
    }
  },
  needsGuest: true,
  onRealNode: 'in part: its tool',
}

export const rollBackUpdate: Repair = {
  ...ROLLBACK,
  name: 'roll-back-update',
  title: 'Roll back the update',
  when: 'A service fails inside its guest, a restart has not helped, and an update of that guest, or of one that it depends on, is on probation.',
  tools: ['guest_rollback', 'guest_restore_over'],
  steps(_, { toRevert }) {
    const update = updateToUndo(toRevert)
    return update && [rollbackOf(update)]
  },
  tries: (_, { toRevert }) => ({ losesSince: updateToUndo(toRevert)?.at }),
  words(problem, { snapshot, toRevert }) {
    const { label, vmid, at } = updateToUndo(toRevert)!
    const whose = problem.object === keyOf('guest', vmid) ? '' : ` of ${label}`
    return {
      action: `Roll back the update${whose} (loses ${lostTime(snapshot.now - at)})`,
      phrase: [['roll', `back the update${whose}`]],
      why: 'It worked before the update.',
    }
  },
  onRealNode: 'yes, to a snapshot',
}

const hasNoBackup = (problem: Finding, { snapshot }: RepairScene): boolean => {
  const state = snapshot.backups.find(({ vmid }) => vmid === vmidOf(problem))
  return state !== undefined && isNeverBackedUp(snapshot.parts.backups, state)
}

export const findWorkingBackup: Repair = {
  name: 'find-working-backup',
  title: 'Find a working backup',
  when: 'A service fails inside its guest, and neither a restart nor a reboot has helped. Backups are tried in a copy without a network, the newest first.',
  tools: ['backup_find_working'],
  does: 'search',
  steps: (problem, scene) =>
    scene.guest && !scene.guest.workingBackup() && !hasNoBackup(problem, scene)
      ? [{ tool: 'backup_find_working', args: { vmid: vmidOf(problem) } }]
      : undefined,
  words: () => ({
    action: 'Find the newest backup that works',
    phrase: [['find', 'the newest backup that works']],
  }),
  isTriedOnce: true,
  isPreparation: true,
  needsGuest: true,
  onRealNode: 'in part: its tool',
}

export const restoreBackup: Repair = {
  name: 'restore-backup',
  title: 'Restore backup',
  when: 'The checks of the guest have passed in a copy of a backup since its service went down. If no copy could be tested, the newest backup from before the fault is offered.',
  tools: ['guest_restore_over'],
  does: 'restore',
  steps(problem, scene) {
    const backup = chooseBackup(problem, scene)?.volid
    return backup
      ? [{ tool: 'guest_restore_over', args: { vmid: vmidOf(problem), backup } }]
      : undefined
  },
  tries: (problem, scene) => ({ losesSince: chooseBackup(problem, scene)?.at }),
  words(problem, scene) {
    const { now, timeZone, workingBackup } = scene.guest!
    const { at } = chooseBackup(problem, scene)!
    const isToday = dayName(at, timeZone) === dayName(now, timeZone) && now - at < hours(24)
    const backup = `the backup of ${(isToday ? timeOfDay : dateTime)(at, timeZone)}`
    return {
      action: `Restore ${backup} (loses ${lostTime(now - at)})`,
      phrase: [['restore', backup]],
      news: workingBackup() ? 'but a backup works' : 'but it has a backup',
      why: workingBackup()
        ? `Jarvis has found a backup of ${nameIn(problem, scene)} in which the checks pass.`
        : `${nameIn(problem, scene)} has a backup from before the failure, which Jarvis could not test now.`,
    }
  },
  overWithinMs: minutes(5),
  needsClick: true,
  isTriedOnce: true,
  needsGuest: true,
  onRealNode: 'in part: its tool',
}

export const rollbackOf = ({
  vmid,
  snapshot,
  backup,
}: Pick<RecentUpdate, 'vmid' | 'snapshot' | 'backup'>): RepairStep =>
  snapshot
    ? { tool: 'guest_rollback', args: { vmid, snapshot, backUp: true } }
    : { tool: 'guest_restore_over', args: { vmid, backup } }

export const revertOf = ({ vmid, job }: RecentUpdate): RepairStep => ({
  tool: 'guest_update_revert',
  args: { vmid, job },
})
