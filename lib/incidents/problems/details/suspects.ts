/** Puts the suspects of a failure into its outage, and begins its account with them. Pure. */
import { minutes } from '../../../base/clock.ts'
import { findSuspects } from '../../diagnosis/outages.ts'
import {
  isInside,
  isReported,
  listDiagnoses,
  type Outage,
  type Restraint,
} from '../../diagnosis/record.ts'
import { findWorkedAt, UNSEEN_MS } from '../../diagnosis/suspects/around.ts'
import { findPassedAt } from '../../diagnosis/suspects/onset.ts'
import { isRemoval } from '../../diagnosis/suspects/rank.ts'
import { listUpdatesBefore } from '../../diagnosis/suspects/updates.ts'
import {
  describeEdit,
  describePastCause,
  describeRecent,
  describeRelapses,
  describeSuspects,
  describeUpdate,
  MOST_NAMED,
} from '../../diagnosis/suspects/words.ts'
import type { Problem } from '../problems.ts'
import { nodeKey } from '../scene.ts'
import { BOOT_FAULT } from '../subjects/next-boot.ts'
import type { Scene } from '../types.ts'
import { essentialLine, pageLine } from '../words.ts'

/** A service that has not opened its port may need this long for its start. */
const OPENS_MS = minutes(5)

/** These explain the failing check in another way, or leave nothing to answer. */
const EXPLAINED: readonly Restraint[] = ['guest-busy', 'never-passed', 'environment', 'flapping']

/** True if the service runs cleanly after its likeliest change, and has had the time to start. */
const mayBeMeant = (
  { suspects, diagnoses, since = 0, ...outage }: Outage,
  now: number,
): boolean => {
  const [{ effect, newPort } = {}] = suspects ?? []
  if (effect !== 'runs-cleanly' || outage.removed) return false
  if (outage.restraint && EXPLAINED.includes(outage.restraint)) return false
  const isStarting = diagnoses.some(
    ({ reason, cause }) =>
      reason === 'recovering' || (cause === 'starting' && reason !== 'just-updated'),
  )
  return !isStarting || newPort !== undefined || now - since >= OPENS_MS
}

/** Its diagnosis would speak of a fault or of a start, for which nothing speaks. */
const askOwner = (problem: Problem, outage: Outage): Problem => {
  const { newPort } = outage.suspects![0]!
  const [result] = problem.evidence
  const [{ reason, detail } = {}] = outage.diagnoses
  const sign =
    reason === 'unpublished'
      ? `no longer publishes port ${detail}`
      : `its check reports: ${result?.value}`
  const why = `It runs, but ${newPort ? `now listens on port ${newPort}` : sign}.`
  return {
    ...problem,
    outage: { ...outage, restraint: 'may-be-meant' },
    words: { ...problem.words, why: [why] },
    says: `is down. ${why.slice(0, -1)}`,
    mayRepair: false,
    isWaiting: false,
  }
}

const addSuspects = (problem: Problem, scene: Scene): Problem => {
  const suspects = findSuspects(problem, scene)
  const updates = listUpdatesBefore(problem, scene).slice(0, MOST_NAMED)
  if (suspects.length + updates.length === 0) return problem
  const outage = { checks: [], diagnoses: [], ...problem.outage, suspects }
  const words = { ...problem.words }
  const evidence = [...problem.evidence]
  const [first] = suspects
  const isInQuestion = !isReported(problem) && mayBeMeant(outage, scene.now)
  if (first) {
    const workedAt = isInside(first)
      ? findPassedAt(problem, scene)
      : findWorkedAt(problem, scene) - UNSEEN_MS
    const hasFailed = problem.kind !== 'node.next-boot'
    words.changed = hasFailed
      ? describeSuspects(isInQuestion ? [{ ...first, isCause: true }] : suspects, workedAt, scene)
      : describeEdit(first, scene)
    if (isReported(problem)) words.changed = describeRecent(suspects, scene)
    else if (first.isCause && hasFailed) words.past = describePastCause(first, words.isPlural)
    // A restart ends most relapses before an alert is due, so their recovery names the change.
    if (first.evidence === 'relapse') words.past = describeRelapses(first, scene)
    evidence.push(pageLine('What changed', words.changed))
    // The headline of a removed application has told the change already.
    if (problem.outage?.removed) words.changed = undefined
  }
  for (const one of updates)
    evidence.push(pageLine('Recent update', describeUpdate(one, scene.timeZone)))

  const told = { ...problem, outage, words, evidence }
  if (isInQuestion) return askOwner(told, outage)
  const isUninstalled = suspects.some((one) => isRemoval(one) && one.evidence === 'named')
  if (isUninstalled && listDiagnoses(problem)[0]?.reason === 'no-such-unit')
    return { ...told, button: undefined, nextStep: 'If you meant to remove it, delete its check.' }
  return told
}

/** The only node is never listed as offline, because its API ends with it. */
const findLostNode = (problem: Problem, { snapshot }: Scene): string | undefined => {
  if (problem.kind === 'node.lost') return problem.object
  const [only, ...others] = snapshot.nodes
  const isSilent = problem.kind === 'cluster.unreachable' && problem.cause === 'unreachable'
  return isSilent && only && others.length === 0 && !only.answersSsh ? nodeKey(only) : undefined
}

const explainLoss = (problem: Problem, object: string, scene: Scene): Problem => {
  const told = addSuspects({ ...problem, kind: 'node.lost', object }, scene)
  const faults = (scene.openOn?.('node.next-boot', object) ?? [])
    .flatMap(({ evidence }) => evidence.filter(({ key }) => key === BOOT_FAULT))
    .map(({ value }) =>
      essentialLine('Boot check', value, `The boot checks had found that ${value}.`),
    )
  return {
    ...told,
    kind: problem.kind,
    object: problem.object,
    evidence: [...faults, ...told.evidence],
  }
}

export const withSuspects = (problem: Problem, scene: Scene): Problem => {
  const lost = findLostNode(problem, scene)
  return lost ? explainLoss(problem, lost, scene) : addSuspects(problem, scene)
}
