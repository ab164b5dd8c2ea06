/** The steps after the first repair of a guest: a revert, a reboot, and the ways back. */
import { hours, minutes } from '../base/clock.ts'
import type { ReasonCode } from '../base/failure-reasons.ts'
import { dateTime, dayName, timeOfDay } from '../base/format.ts'
import { findGuest } from '../cluster/state/find-guest.ts'
import { list } from './fact-rules.ts'
import { type GuestChange, type Repair, type RepairScene, vmidOf } from './repair.ts'
import { guestName } from './scene.ts'
import type { Finding } from './types.ts'

const NETWORK = /^(?:net|ipconfig)\d+$/
const MEMORY = /^(?:memory|swap|balloon)$/
/** The settings that can be behind the reason of a failed start. */
const BEHIND_START: Partial<Record<ReasonCode | 'unknown', RegExp>> = {
  'bridge-missing': NETWORK,
  'no-memory': MEMORY,
  'cpu-too-small': /^(?:cores|sockets|vcpus|cpu)$/,
}
const CUT_OFF = ['unreachable', 'timeout', 'no-link']
/** A service that has worked for longer than this after a change does not fail because of it. */
const SUSPECT_MS = hours(1)

const suspectOf = (problem: Finding, { guest, hasTried }: RepairScene): GuestChange | undefined => {
  const newest = (keys: RegExp, withinMs = Number.POSITIVE_INFINITY) =>
    guest?.changes().find(({ ageMs, settings }) => {
      return ageMs <= withinMs && settings.some(({ key }) => keys.test(key))
    })
  if (problem.failedStart) {
    // However old it is: a change may only take effect with the next start.
    const keys = BEHIND_START[problem.failedStart.code]
    return keys && newest(keys)
  }
  const cutOff = CUT_OFF.includes(problem.cause ?? '') ? newest(NETWORK, SUSPECT_MS) : undefined
  return cutOff ?? (problem.restarts && hasTried ? newest(MEMORY, SUSPECT_MS) : undefined)
}

const nameIn = (problem: Finding, { snapshot }: RepairScene): string => {
  const guest = findGuest(snapshot, vmidOf(problem))
  return guest ? guestName(guest) : String(vmidOf(problem))
}

export const revertChange: Repair = {
  name: 'revert-change',
  title: 'Revert the change',
  when: 'A change of the settings of a guest explains why it does not start, or why its service is down.',
  tools: ['guest_revert_change'],
  steps(problem, scene) {
    const change = suspectOf(problem, scene)?.id
    return change
      ? [{ tool: 'guest_revert_change', args: { vmid: vmidOf(problem), change } }]
      : undefined
  },
  words(problem, scene) {
    const keys = list(suspectOf(problem, scene)?.settings.map(({ key }) => key) ?? [])
    return {
      action: `Revert the change of ${keys}`,
      why: `The settings of ${nameIn(problem, scene)} were changed before it failed.`,
    }
  },
  // Time for the guest to boot, and for a check to pass again.
  overWithinMs: minutes(10),
  needsClick: true,
  isTriedOnce: true,
  onRealNode: 'in part: its tool',
}

export const rebootGuest: Repair = {
  name: 'reboot-guest',
  title: 'Reboot guest',
  when: 'A restart of the service has not helped, or Jarvis does not know its unit. It waits for a click if the guest is protected, or if another of its checks passes.',
  tools: ['guest_reboot'],
  steps: (problem) =>
    problem.restarts && [{ tool: 'guest_reboot', args: { vmid: vmidOf(problem) } }],
  words: (problem, scene) => ({ action: `Reboot ${nameIn(problem, scene)}` }),
  whyAsk({ stillWorking = [] }, { guest }) {
    if (stillWorking.length > 0) return `A reboot would interrupt ${list(stillWorking)}.`
    return guest?.isProtected() ? 'Jarvis does not reboot a protected guest by itself.' : undefined
  },
  overWithinMs: minutes(2),
  isTriedOnce: true,
  onRealNode: 'yes, for containers',
}

export const rollBackUpdate: Repair = {
  name: 'roll-back-update',
  title: 'Roll back the update',
  when: 'A service went down during an update that was interrupted, or within an hour after it.',
  tools: ['guest_rollback'],
  steps(problem, { guest }) {
    const snapshot = guest?.snapshotOfUpdate()
    return snapshot && snapshot.ageMs <= SUSPECT_MS
      ? [{ tool: 'guest_rollback', args: { vmid: vmidOf(problem), snapshot: snapshot.name } }]
      : undefined
  },
  words: (problem, scene) => ({
    action: 'Roll back the update',
    why: `An update of ${nameIn(problem, scene)} was interrupted. A rollback loses what the guest has written since it began.`,
  }),
  overWithinMs: minutes(5),
  needsClick: true,
  isTriedOnce: true,
  // The owner may have deleted the snapshot, and the search that follows changes nothing.
  yieldsIfRefused: true,
  onRealNode: 'no',
}

export const findWorkingBackup: Repair = {
  name: 'find-working-backup',
  title: 'Find a working backup',
  when: 'No restart has helped a service. Backups are tried in a copy without a network, the newest first.',
  tools: ['backup_find_working'],
  steps: (problem, { guest, hasTried }) =>
    problem.restarts && hasTried && guest && !guest.workingBackup()
      ? [{ tool: 'backup_find_working', args: { vmid: vmidOf(problem) } }]
      : undefined,
  words: () => ({ action: 'Find the newest backup that works' }),
  isTriedOnce: true,
  isPreparation: true,
  startsJob: true,
  onRealNode: 'in part: its tool',
}

export const restoreBackup: Repair = {
  name: 'restore-backup',
  title: 'Restore backup',
  when: 'The checks of the guest have passed in a copy of a backup since its service went down.',
  tools: ['guest_restore_over'],
  steps(problem, { guest }) {
    const backup = problem.restarts && guest?.workingBackup()?.volid
    return backup
      ? [{ tool: 'guest_restore_over', args: { vmid: vmidOf(problem), backup } }]
      : undefined
  },
  words(problem, scene) {
    const { now, timeZone, workingBackup } = scene.guest!
    const { at } = workingBackup()!
    const isToday = dayName(at, timeZone) === dayName(now, timeZone) && now - at < hours(24)
    const lost = Math.max(1, Math.ceil((now - at) / hours(1)))
    const loses = lost > 72 ? `${Math.ceil(lost / 24)} days` : `${lost} h`
    return {
      action: `Restore the backup of ${(isToday ? timeOfDay : dateTime)(at, timeZone)} (loses ${loses})`,
      why: `Jarvis has found a backup of ${nameIn(problem, scene)} in which the checks pass.`,
    }
  },
  overWithinMs: minutes(5),
  needsClick: true,
  isTriedOnce: true,
  startsJob: true,
  onRealNode: 'in part: its tool',
}
