/** Finds the files of a node that differ from its baseline, and that may keep a guest from starting. */
import { days } from '../../../base/clock.ts'
import { keyOf } from '../../../base/keys.ts'
import { isBelow, nameOf } from '../../../base/sanitize.ts'
import type { FileDifference } from '../../../cluster/changes/baseline/types.ts'
import { holdsNodeFile } from '../../../cluster/changes/node-files.ts'
import { isFileOf } from '../../../cluster/changes/services/compare.ts'
import type { Suspect } from '../record.ts'
import type { OutageScene } from '../scene.ts'
import { ROUNDING_MS } from './inquiry.ts'
import { isStartExplained, type Timeline, UNPROVED_MS } from './settings.ts'
import type { FailingProblem } from './types.ts'

const MOST_TOGETHER = 10
const MOST_GUESSES = 3
/** With only its time against it, a difference is named for this long. */
const RECENT_MS = days(1)

const toSuspect = (
  node: string,
  group: readonly FileDifference[],
  evidence: Suspect['evidence'],
): Suspect => {
  const { path, movedTo, at, how } = group[0]!
  const paths = [...new Set(group.map((one) => one.path))]
  return {
    machine: keyOf('node', node),
    changes: [],
    kind: 'difference',
    at,
    evidence,
    subject: `${path} on ${nameOf(node)}`,
    difference: { how: group.every((one) => one.how === how) ? how : 'changed', movedTo, paths },
    onNode: { node, differences: paths },
    canRevert: true,
  }
}

export const listNodeDifferences = (
  node: string,
  problem: FailingProblem,
  { failedAt, goodStartAt: goodAt = failedAt - UNPROVED_MS }: Timeline,
  { changes }: OutageScene,
): Suspect[] => {
  if (!problem.failedStart || isStartExplained(problem)) return []
  const error = problem.evidence.find(({ key }) => key === 'log')?.value ?? ''
  const comparison = changes?.startComparisons?.of(node, { failedAt, goodAt, error })
  if (!comparison) return []
  // The record has the better way back for the node's own files.
  const open = comparison.files
    .filter(({ at, lacking }) => lacking === 0 && at > goodAt && at <= failedAt + ROUNDING_MS)
    .filter(({ path }) => !holdsNodeFile(path))
    .sort((a, b) => b.at - a.at)
  const words = error.match(/\/[\w./@+-]*\w/g) ?? []
  const named = open.filter(({ path }) => words.some((word) => isBelow(word, path)))
  if (named.length > 0) return [toSuspect(node, named.slice(0, MOST_TOGETHER), 'named')]
  const read = open.filter(({ path }) => comparison.read.includes(path))
  if (read.length > 0) return [toSuspect(node, read.slice(0, MOST_TOGETHER), 'first-start')]
  // What belongs to an application on the node starts no guest.
  const services = changes?.surveyOf(keyOf('node', node))?.services ?? []
  return open
    .filter(
      ({ at, path }) => at > failedAt - RECENT_MS && !services.some((one) => isFileOf(one, path)),
    )
    .slice(0, MOST_GUESSES)
    .map((one) => toSuspect(node, [one], 'nearby'))
}
