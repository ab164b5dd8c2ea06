/** Chooses among the snapshots, updates and backups of a guest by what a return to them loses. Pure. */
import type { PastSnapshot } from '../../cluster/changes/types.ts'
import type { RecentUpdate } from '../../cluster/state/past.ts'
import { isInside, isStrong, listSuspects, listUpdates, type Suspect } from '../diagnosis/record.ts'
import type { Finding } from '../problems/types.ts'
import type { DecidedPlan, RunbookPlan } from './plan.ts'
import { type RepairScene, vmidOf } from './repair.ts'

/** A reboot would only load the same change again. It may complete an update, though. */
export const followsChange = (problem: Finding): boolean =>
  listSuspects(problem).some(
    (one) => isStrong(one) && !one.update && one.machine === problem.object,
  )

/** The newest update loses least. */
export const updateToUndo = (suspects: readonly Suspect[] = []): RecentUpdate | undefined =>
  listUpdates(suspects).find(
    ({ snapshot, backup, hasJarvis }) => (snapshot || backup) && !hasJarvis,
  )

/** Returns the time (ms) after which a state of the guest may hold the fault, or 0 if that is unknown. */
export const findLastGood = (problem: Finding): number => {
  const { outage } = problem
  const [update] = listUpdates(outage?.suspects)
  const suspects = listSuspects(problem).filter((one) => isInside(one) || one.settings)
  const toTime = ({ at, unchangedAt = at }: Suspect): number => unchangedAt
  if (followsChange(problem))
    return Math.min(outage?.since ?? Infinity, ...suspects.filter(isStrong).map(toTime))
  return Math.min(outage?.passedAt ?? 0, update?.at ?? Infinity, ...suspects.map(toTime))
}

/** Returns the newest snapshot from before the fault, unless a backup or the rollback of an update loses less. */
export const chooseSnapshot = (problem: Finding, scene: RepairScene): PastSnapshot | undefined => {
  const { guest, tried = [] } = scene
  const lastGood = findLastGood(problem)
  const found = guest?.snapshots().find(({ at }) => at <= lastGood)
  if (!guest || !found || guest.isVital()) return undefined
  const hasTried = (name: string): boolean => tried.some(({ runbook }) => runbook === name)

  const update = updateToUndo(listSuspects(problem))
  if (update?.snapshot === found.name) return undefined
  if (update && update.at >= found.at && !hasTried('roll-back-update')) return undefined

  const { points = [] } = scene.snapshot.backups.find(({ vmid }) => vmid === vmidOf(problem)) ?? {}
  const untested = hasTried('find-working-backup')
    ? undefined
    : points.find(({ at }) => at <= lastGood)
  const backup = guest.workingBackup() ?? untested
  return backup && backup.at > found.at ? undefined : found
}

/** Returns the backup that is proved to work. If the search could not tell, it is the newest untried one from before the fault. */
export const chooseBackup = (
  problem: Finding,
  { guest, snapshot, tried = [], spentSteps = [] }: RepairScene,
): { volid: string; at: number } | undefined => {
  if (!guest || guest.isVital()) return undefined
  const working = guest.workingBackup()
  if (working || !tried.some(({ runbook }) => runbook === 'find-working-backup')) return working
  const { points = [] } = snapshot.backups.find(({ vmid }) => vmid === vmidOf(problem)) ?? {}
  return points
    .filter(({ isCorrupt, isOwnerUnknown }) => !isCorrupt && !isOwnerUnknown)
    .filter(({ volid }) => !spentSteps.some(({ args }) => args.backup === volid))
    .find(({ at, volid }) => at <= findLastGood(problem) && !guest.hasFailedTest(volid))
}

/** A change is the cause, and the guest has a state from before that change. */
export const canRollBackCause = (problem: Finding, scene: RepairScene): boolean =>
  listSuspects(problem).some(({ isCause, machine }) => isCause && machine === problem.object) &&
  (chooseSnapshot(problem, scene) ?? updateToUndo(listSuspects(problem))) !== undefined

/**
 * Keeps the main button from each step that loses data while a smaller one could not be tried. A person can still
 * choose it. `untried` has the steps that were refused, with their loss where that is known.
 */
export const holdBackLosses = (
  plans: readonly DecidedPlan[],
  untried: readonly Pick<RunbookPlan, 'losesSince'>[],
): DecidedPlan[] =>
  plans.map((plan) => {
    const { losesSince = Infinity } = plan
    return untried.some((one) => (one.losesSince ?? Infinity) > losesSince)
      ? { ...plan, decision: { when: 'click', code: 'smaller-first', isDiscouraged: true } }
      : plan
  })
