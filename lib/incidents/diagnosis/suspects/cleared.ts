/** Clears the changes that the failure itself, or a revert, has shown to be innocent. Pure. */

import type { FileChange, VainRevert } from '../../../cluster/changes/types.ts'
import { classifyLine, type Flaw } from '../errors/flaws.ts'
import type { Suspect } from '../record.ts'
import type { OutageScene } from '../scene.ts'
import type { OpenChange, SuspectInquiry } from './inquiry.ts'
import { listParts } from './together.ts'
import type { Candidate, FailingProblem } from './types.ts'

/** A service that finds its data damaged has read that data, unless one of its lines says that it was kept out. */
export const hasReadItsData = (flaw: Flaw | undefined, lines: readonly string[]): boolean =>
  flaw?.kind === 'damaged-data' && !lines.some((line) => classifyLine(line) === 'denied')

const keepsOwnersRights = ({ before, after }: FileChange): boolean =>
  before !== undefined &&
  before.uid === after?.uid &&
  before.gid === after.gid &&
  before.mode.at(-3) === after.mode.at(-3)

/** Answers for a recorded change what `sparesOwner` of a difference says. */
export const sparesOwner = (change: OpenChange, { changes }: SuspectInquiry): boolean =>
  change.how === 'permissions' &&
  changes
    .filter(({ id }) => change.changes.includes(id))
    .every((one) => one.kind === 'files' && one.items.every(keepsOwnersRights))

/** Lists the reverts in a machine that have not helped during this outage, the newest first. */
export const listVain = (
  machine: string,
  { outage, id }: FailingProblem,
  scene: OutageScene,
): VainRevert[] => {
  const since = outage?.since ?? scene.sinceOf?.(id)
  if (since === undefined) return []
  return (scene.listVainReverts?.(machine) ?? []).filter(({ at }) => at >= since)
}

/** Tells whether one revert of exactly these suspects has not helped during this outage. */
const wasInVain = (
  suspects: readonly Suspect[],
  problem: FailingProblem,
  scene: OutageScene,
): boolean => {
  const parts = new Set(suspects.flatMap(listParts))
  if (parts.size === 0) return false
  return listVain(suspects[0]!.machine, problem, scene).some(
    ({ reverted }) =>
      reverted.every((one) => parts.has(one)) && new Set(reverted).size === parts.size,
  )
}

/** Leaves out each suspect whose revert has not helped. Edited files stay until they have also gone back together. */
export const dropRefuted = (
  suspects: readonly Candidate[],
  problem: FailingProblem,
  scene: OutageScene,
): Candidate[] => {
  const edits = suspects.filter(
    ({ kind, machine, canRevert, movedData }) =>
      kind === 'files' && machine === problem.object && canRevert && !movedData,
  )
  return suspects.flatMap((one) => {
    if (!wasInVain([one], problem, scene)) return one
    const mayShareBlame = edits.includes(one) && !wasInVain(edits, problem, scene)
    return mayShareBlame ? { ...one, hasNotHelped: true } : []
  })
}
