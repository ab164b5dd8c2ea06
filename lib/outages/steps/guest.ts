/** The steps after the first repair of a guest: a revert, a reboot, and the ways back. */

import { isNeverBackedUp } from '../../base/backups/condition.ts'
import { hours, minutes, seconds } from '../../base/clock.ts'
import type { ReasonCode } from '../../base/failures/reasons.ts'
import { dateTime, dayName, lostTime, someOf, timeOfDay } from '../../base/format.ts'
import { keyOf } from '../../base/keys.ts'
import { harmless } from '../../base/sanitize.ts'
import type { SettingChange } from '../../changes/types.ts'
import { findGuest } from '../../cluster/state/find-guest.ts'
import { list } from '../../problems/fact-rules.ts'
import type { RecentUpdate } from '../../problems/history.ts'
import { revertOf, rollbackOf } from '../../problems/recent-updates.ts'
import { type GuestChange, type Repair, type RepairScene, vmidOf } from '../../problems/repair.ts'
import { guestName } from '../../problems/scene.ts'
import type { Finding } from '../../problems/types.ts'
import { isBrokenInside } from '../decide.ts'
import { meaningOf } from '../reasons.ts'
import { listDiagnoses } from '../record.ts'
import { outcomeOf } from './service.ts'

const NETWORK = /^(?:net|ipconfig)\d+$/
const MEMORY = /^(?:memory|swap|balloon)$/
/** The settings that can be behind the reason of a failed start. */
const BEHIND_START: Partial<Record<ReasonCode | 'unknown', RegExp>> = {
  'bridge-missing': NETWORK,
  'no-memory': MEMORY,
  'cpu-too-small': /^(?:cores|sockets|vcpus|cpu)$/,
}
const SILENCE = ['unreachable', 'timeout']
/** A service that has worked for longer than this after a change does not fail because of it. */
const SUSPECT_MS = hours(1)
/** Proxmox writes a setting before it applies it, and connections that are open may outlast it. */
const TAKES_EFFECT_MS = seconds(30)

/** Its service may be well, and only out of reach. */
const mayBeCutOff = ({ outage, cause = '' }: Finding): boolean =>
  listDiagnoses({ outage }).some(
    ({ cause: found, reason }) =>
      reason === 'no-link' ||
      ((found === 'blocked' || meaningOf(reason).isUnseen) && SILENCE.includes(cause)),
  )

/** A change of the network takes effect at once, or with the next start. */
const hasWorkedWith = (change: GuestChange, problem: Finding, scene: RepairScene): boolean => {
  const { uptime = 0 } = findGuest(scene.snapshot, vmidOf(problem)) ?? {}
  const startedAt = scene.guest!.now - seconds(uptime)
  return (problem.outage?.passedAt ?? 0) > Math.max(change.at, startedAt) + TAKES_EFFECT_MS
}

const suspectOf = (problem: Finding, scene: RepairScene): GuestChange | undefined => {
  const { guest, tried = [] } = scene
  const newest = (keys: RegExp, withinMs = Number.POSITIVE_INFINITY) =>
    guest?.changes().find(({ ageMs, settings }) => {
      return ageMs <= withinMs && settings.some(({ key }) => keys.test(key))
    })
  if (problem.failedStart) {
    // However old it is: a change may only take effect with the next start.
    const keys = BEHIND_START[problem.failedStart.code]
    return keys && newest(keys)
  }
  const cutOff = mayBeCutOff(problem) ? newest(NETWORK, SUSPECT_MS) : undefined
  if (cutOff && !hasWorkedWith(cutOff, problem, scene)) return cutOff
  return problem.outage && isBrokenInside(problem.outage) && tried.length > 0
    ? newest(MEMORY, SUSPECT_MS)
    : undefined
}

const nameIn = (problem: Finding, { snapshot }: RepairScene): string => {
  const guest = findGuest(snapshot, vmidOf(problem))
  return guest ? guestName(guest) : String(vmidOf(problem))
}

/** A network card has many options, of which only those that differ are named. */
const describeSetting = ({ key, before, after }: SettingChange): string => {
  const [was, is] = [before?.split(',') ?? [], after?.split(',') ?? []]
  const [gone, come] = [
    was.filter((one) => !is.includes(one)),
    is.filter((one) => !was.includes(one)),
  ]
  const setting = /^net\d+$/.test(key) ? `network card ${key}` : `setting ${key}`
  if (gone.length === 0) return `its ${setting} was given ${come.join(',')}`
  if (come.length === 0) return `its ${setting} lost ${gone.join(',')}`
  const [[option, from], [newOption, to]] = [gone[0]!.split('='), come[0]!.split('=')]
  if (gone.length + come.length === 2 && option === newOption && from && to)
    return `the ${option} of its ${setting} was changed from ${from} to ${to}`
  return `its ${setting} was changed from ${gone.join(',')} to ${come.join(',')}`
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
    const { settings = [], at = 0 } = suspectOf(problem, scene) ?? {}
    const { now = at, timeZone = 'UTC' } = scene.guest ?? {}
    const when =
      now - at < hours(12) ? `At ${timeOfDay(at, timeZone)}` : `On ${dayName(at, timeZone)}`
    const change = `the change of ${list(settings.map(({ key }) => key))}`
    return {
      action: `Revert ${change}`,
      phrase: [['revert', change]],
      why: `${when}, Jarvis noticed that ${harmless(list(settings.map(describeSetting)), 300)}.`,
    }
  },
  // Time for the guest to boot, and for a check to pass again.
  overWithinMs: minutes(10),
  needsClick: true,
  isTriedOnce: true,
  onRealNode: 'in part: its tool',
}

const explainReboot = (problem: Finding): string | undefined => {
  const [first] = listDiagnoses(problem)
  return first && meaningOf(first.reason).beforeReboot
}

export const rebootGuest: Repair = {
  name: 'reboot-guest',
  title: 'Reboot guest',
  when: 'A restart of the service has not helped, or Jarvis cannot examine it. It waits for a click, unless the check allows a reboot, the guest is not protected, and none of its checks passes.',
  tools: ['guest_reboot'],
  does: 'reboot',
  steps: (problem) => [{ tool: 'guest_reboot', args: { vmid: vmidOf(problem) } }],
  words: (problem, scene) => ({
    action: `Reboot ${nameIn(problem, scene)}`,
    phrase: [['reboot', nameIn(problem, scene)]],
    why: explainReboot(problem),
  }),
  outcome: outcomeOf,
  overWithinMs: minutes(2),
  isTriedOnce: true,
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
  onRealNode: 'yes, after a kernel panic',
}

/** The newest update loses least. */
const updateToUndo = ({ suspectUpdates = [] }: Finding): RecentUpdate | undefined =>
  suspectUpdates.find(({ snapshot, backup, hasJarvis }) => (snapshot || backup) && !hasJarvis)

/** In a loop, systemd, Docker or Jarvis has started the service again several times. */
const hasRestartFailed = (
  problem: Finding & { kind: string },
  { tried = [] }: RepairScene,
): boolean =>
  tried.length > 0 ||
  problem.kind === 'guest.crash-loop' ||
  problem.outage?.diagnoses[0]?.reason === 'crash-loop'

/** An older update comes into question only if the failing container is one of its own. */
const findImageUpdate = (problem: Finding & { kind: string }): RecentUpdate | undefined => {
  const failed = problem.outage?.diagnoses[0]?.service?.name ?? problem.detail ?? ''
  return problem.suspectUpdates?.find(
    ({ oldImages }, index) => oldImages && (index === 0 || oldImages.members.includes(failed)),
  )
}

export const revertImages: Repair = {
  name: 'revert-images',
  title: 'Go back to the old images',
  when: 'A service fails inside its guest, a restart has not helped, and an update of Docker images is on probation. Only the projects of that update go back, and their data is kept.',
  tools: ['guest_update_revert'],
  steps(problem, scene) {
    const update = findImageUpdate(problem)
    return update && hasRestartFailed(problem, scene) ? [revertOf(update)] : undefined
  },
  words(problem) {
    const { oldImages } = findImageUpdate(problem)!
    return {
      action: `Go back to the old images of ${someOf(oldImages!.projects)}`,
      phrase: [['go', `back to the old images of ${someOf(oldImages!.projects)}`]],
      why: 'It worked before the update.',
    }
  },
  overWithinMs: minutes(2),
  needsClick: true,
  isAlternative: true,
  isTriedOnce: true,
  startsJob: true,
  onRealNode: 'yes',
}

export const rollBackUpdate: Repair = {
  name: 'roll-back-update',
  title: 'Roll back the update',
  when: 'A service fails inside its guest, a restart has not helped, and an update of that guest, or of one that it depends on, is on probation.',
  tools: ['guest_rollback', 'guest_restore_over'],
  steps(problem, scene) {
    const update = updateToUndo(problem)
    return update && hasRestartFailed(problem, scene) ? [rollbackOf(update)] : undefined
  },
  words(problem, { snapshot }) {
    const { label, vmid, at } = updateToUndo(problem)!
    const whose = problem.object === keyOf('guest', vmid) ? '' : ` of ${label}`
    return {
      action: `Roll back the update${whose} (loses ${lostTime(snapshot.now - at)})`,
      phrase: [['roll', `back the update${whose}`]],
      why: 'It worked before the update.',
    }
  },
  overWithinMs: minutes(5),
  needsClick: true,
  isAlternative: true,
  isTriedOnce: true,
  startsJob: true,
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
  startsJob: true,
  onRealNode: 'in part: its tool',
}

export const restoreBackup: Repair = {
  name: 'restore-backup',
  title: 'Restore backup',
  when: 'The checks of the guest have passed in a copy of a backup since its service went down.',
  tools: ['guest_restore_over'],
  does: 'restore',
  steps(problem, { guest }) {
    const backup = !guest?.isVital() && guest?.workingBackup()?.volid
    return backup
      ? [{ tool: 'guest_restore_over', args: { vmid: vmidOf(problem), backup } }]
      : undefined
  },
  words(problem, scene) {
    const { now, timeZone, workingBackup } = scene.guest!
    const { at } = workingBackup()!
    const isToday = dayName(at, timeZone) === dayName(now, timeZone) && now - at < hours(24)
    const backup = `the backup of ${(isToday ? timeOfDay : dateTime)(at, timeZone)}`
    return {
      action: `Restore ${backup} (loses ${lostTime(now - at)})`,
      phrase: [['restore', backup]],
      news: 'but a backup works',
      why: `Jarvis has found a backup of ${nameIn(problem, scene)} in which the checks pass.`,
    }
  },
  overWithinMs: minutes(5),
  needsClick: true,
  isTriedOnce: true,
  startsJob: true,
  onRealNode: 'in part: its tool',
}
