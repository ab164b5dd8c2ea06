/** Finds the edit of a guest's fstab with which a missing mount has never come up. Pure. */

import { seconds } from '../../../base/clock.ts'
import {
  describeMount,
  FSTAB,
  hasOtherSource,
  locateMount,
} from '../../../cluster/changes/fstab.ts'
import { compareVersions } from '../../../cluster/changes/passages/passages.ts'
import type { FileChange, FileVersion } from '../../../cluster/changes/types.ts'
import { machineOf } from '../../../cluster/checks/define.ts'
import type { MissingMount } from '../../../cluster/inside/types.ts'
import { findMachine } from '../../../cluster/state/machines.ts'
import { serviceOf } from '../evidence/target.ts'
import type { OutageScene } from '../scene.ts'
import { ROUNDING_MS } from './inquiry.ts'
import { listStandingItems } from './reverted.ts'
import type { Candidate, FailingProblem } from './types.ts'

/** A new line is proved by a look that finds it mounted. A mount keeps its former options until the next boot. */
const findProofTime = ({ lastFine }: MissingMount, isNewLine: boolean): number =>
  (isNewLine ? lastFine?.at : lastFine?.bootedAt) ?? Number.POSITIVE_INFINITY

const findFailedService = (
  { object, affected = [] }: FailingProblem,
  { checks = [] }: OutageScene,
): string | undefined =>
  checks
    .filter(({ check }) => machineOf(check) === object && affected.includes(check.name))
    .filter(({ status, hasPassed }) => status === 'down' && hasPassed)
    .flatMap((state) => serviceOf(state) ?? [])[0]?.name

export const listMountSuspects = (problem: FailingProblem, scene: OutageScene): Candidate[] => {
  const { object: machine, kind, detail: path = '' } = problem
  const { changes } = scene
  if (!changes || kind !== 'guest.mount-missing') return []
  const mount = scene.inside?.(machine)?.missingMounts?.find((one) => one.path === path)
  const version = changes.surveyOf(machine)?.files[FSTAB]?.id
  const present = changes.copies.read(version)
  if (!mount || !version || !present) return []

  const read = (file: FileVersion | undefined): Buffer | undefined =>
    file ? changes.copies.read(file.id) : Buffer.alloc(0)
  const saves = changes
    .of(machine)
    .filter((one) => one.kind === 'files' && !scene.isOwnRepair?.(machine, one))
  const unproved = listStandingItems<FileChange>(saves).flatMap(({ change, item }) => {
    if (item.path !== FSTAB || item.how === 'unproved' || item.how === 'permissions') return []
    const [former, saved] = [read(item.before), read(item.after)]
    if (!former || !saved) return []
    const was = describeMount(former, path)
    if ([saved, present].some((one) => describeMount(one, path) === was)) return []
    const isProved = change.latest < findProofTime(mount, was === '') - ROUNDING_MS
    return isProved ? [] : { change, how: item.how, former }
  })
  // The later saves have tried in vain to mend the first one.
  const first = unproved.at(-1)
  const line = locateMount(present, path)
  if (!first || line === 0) return []

  const { change, how, former } = first
  // The owner may have moved the data and mounted it by hand, and the former source then holds an older state.
  if (hasOtherSource(former, present, path)) return []

  const hasOtherPassages = compareVersions(former, present).passages.length > 1
  const { uptime } = findMachine(scene.snapshot, machine) ?? {}
  const hasBooted =
    uptime !== undefined && scene.now - seconds(uptime) > change.latest - ROUNDING_MS
  return [
    {
      machine,
      changes: [change.id],
      kind: 'files',
      at: change.latest,
      // Until the next boot, nothing may have tried to mount the line.
      evidence: hasBooted ? 'first-start' : 'nearby',
      subject: FSTAB,
      how,
      faulty: { path: FSTAB, version, line },
      smallest: hasOtherPassages ? { changes: [change.id], path: FSTAB, lines: [line] } : undefined,
      failedService: findFailedService(problem, scene),
      canRevert: true,
    },
  ]
}
