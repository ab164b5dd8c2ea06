/** Chooses among the snapshots, updates and backups of a guest by what a return to them loses. Pure. */
import type { PastSnapshot } from '../../changes/types.ts'
import type { RecentUpdate } from '../../cluster/state/past.ts'
import { isStrong, type Suspect } from '../../outages/record.ts'
import { type RepairScene, vmidOf } from '../repair.ts'
import type { Finding } from '../types.ts'

const listSuspects = ({ outage, suspectSettings = [] }: Finding): Suspect[] => [
  ...(outage?.suspects ?? []),
  ...suspectSettings,
]

/** A reboot would only load the same change again. */
export const followsChange = (problem: Finding): boolean =>
  listSuspects(problem).some((one) => isStrong(one) && one.vmid === vmidOf(problem))

/** The newest update loses least. */
export const updateToUndo = ({ suspectUpdates = [] }: Finding): RecentUpdate | undefined =>
  suspectUpdates.find(({ snapshot, backup, hasJarvis }) => (snapshot || backup) && !hasJarvis)

/** Returns the time (ms) after which a state of the guest may hold the fault, or 0 if that is unknown. */
export const findLastGood = (problem: Finding): number => {
  const { outage, suspectUpdates = [] } = problem
  const suspects = listSuspects(problem)
  const toTime = ({ at, unchangedAt = at }: Suspect): number => unchangedAt
  if (followsChange(problem))
    return Math.min(outage?.since ?? Infinity, ...suspects.filter(isStrong).map(toTime))
  return Math.min(outage?.passedAt ?? 0, suspectUpdates[0]?.at ?? Infinity, ...suspects.map(toTime))
}

/** Returns the newest snapshot from before the fault, unless a backup or the rollback of an update loses less. */
export const chooseSnapshot = (problem: Finding, scene: RepairScene): PastSnapshot | undefined => {
  const { guest, tried = [] } = scene
  const lastGood = findLastGood(problem)
  const found = guest?.snapshots().find(({ at }) => at <= lastGood)
  if (!guest || !found || guest.isVital()) return undefined
  const hasTried = (name: string): boolean => tried.some(({ runbook }) => runbook === name)

  const update = updateToUndo(problem)
  if (update?.snapshot === found.name) return undefined
  if (update && update.at >= found.at && !hasTried('roll-back-update')) return undefined

  const { points = [] } = scene.snapshot.backups.find(({ vmid }) => vmid === vmidOf(problem)) ?? {}
  const untested = hasTried('find-working-backup')
    ? undefined
    : points.find(({ at }) => at <= lastGood)
  const backup = guest.workingBackup() ?? untested
  return backup && backup.at > found.at ? undefined : found
}

/** A change is the cause, and the guest has a state from before that change. */
export const canRollBackCause = (problem: Finding, scene: RepairScene): boolean =>
  listSuspects(problem).some(({ isCause, vmid }) => isCause && vmid === vmidOf(problem)) &&
  (chooseSnapshot(problem, scene) ?? updateToUndo(problem)) !== undefined
