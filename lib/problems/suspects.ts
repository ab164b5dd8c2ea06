/** Puts the suspects of a failure into its outage, and begins its account with them. Pure. */
import { findSuspects } from '../outages/outages.ts'
import { isInside, listDiagnoses } from '../outages/record.ts'
import { findWorkedAt, UNSEEN_MS } from '../outages/suspects/around.ts'
import { findPassedAt } from '../outages/suspects/inside.ts'
import { isRemoval } from '../outages/suspects/rank.ts'
import { listUpdatesBefore } from '../outages/suspects/updates.ts'
import {
  describePastCause,
  describeSuspects,
  describeUpdate,
  MOST_NAMED,
} from '../outages/suspects/words.ts'
import type { Problem } from './problems.ts'
import type { Scene } from './types.ts'
import { essentialLine, pageLine } from './words.ts'

const addSuspects = (problem: Problem, scene: Scene): Problem => {
  const suspects = findSuspects(problem, scene)
  const updates = listUpdatesBefore(problem, scene).slice(0, MOST_NAMED)
  if (suspects.length + updates.length === 0) return problem
  const outage = { checks: [], diagnoses: [], ...problem.outage, suspects }
  const words = { ...problem.words }
  const evidence = [...problem.evidence]
  const { cause, reason, needBackAt } = listDiagnoses(problem)[0] ?? {}

  const inside = suspects.filter(isInside)
  if (inside[0]) {
    words.changed = describeSuspects(inside, findPassedAt(problem, scene), scene)
    if (inside[0].isCause) words.past = describePastCause(inside[0], words.isPlural)
    evidence.push(pageLine('What changed', words.changed))
  }
  const around = suspects.filter((one) => !isInside(one) && !one.update)
  if (around[0]) {
    const changed = describeSuspects(around, findWorkedAt(problem, scene) - UNSEEN_MS, scene)
    words.changed = `${changed} ${words.changed ?? ''}`.trim()
    evidence.push(pageLine('Changed in Proxmox', changed))
  }
  // Beside another cause, a message that names the update would suggest a connection.
  const isRelevant = !needBackAt && (suspects.some(({ update }) => update) || cause === 'starting')
  const toLine = isRelevant ? essentialLine : pageLine
  for (const one of updates)
    evidence.push(toLine('Recent update', describeUpdate(one, scene.timeZone)))

  const told = { ...problem, outage, words, evidence }
  if (reason === 'no-such-unit' && inside.some((one) => isRemoval(one) && one.evidence === 'named'))
    return { ...told, button: undefined, nextStep: 'If you meant to remove it, delete its check.' }
  return told
}

export const withSuspects = (problems: Problem[], scene: Scene): Problem[] =>
  problems.map((problem) => addSuspects(problem, scene))
