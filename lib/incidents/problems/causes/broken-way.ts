/** Services of several guests or hosts that work, and cannot be reached, are one problem. Pure. */

import { minutes } from '../../../base/clock.ts'
import { isKeyOf, keyOf } from '../../../base/keys.ts'
import { harmless } from '../../../base/sanitize.ts'
import { machineOf } from '../../../cluster/checks/define.ts'
import type { CheckState } from '../../../cluster/checks/types.ts'
import { CAUSE_WORDS } from '../../diagnosis/causes.ts'
import { diagnosisOf } from '../../diagnosis/evidence/collect.ts'
import {
  applicationsIn,
  namesOf,
  resultsOf,
  WAIT_FOR_CAUSE_MS,
} from '../../diagnosis/evidence/failing-checks.ts'
import { isListedIn } from '../../diagnosis/evidence/groups.ts'
import { describePast, meaningOf } from '../../diagnosis/reasons.ts'
import { listDiagnoses } from '../../diagnosis/record.ts'
import { vmidOf } from '../../repairs/repair.ts'
import type { Problem } from '../problems.ts'
import type { Scene } from '../types.ts'
import type { CauseLink } from './graph.ts'

const ID = 'check.down jarvis way'
/** One that is examined first waits this long at most for those that have failed with it. */
const TOGETHER_MS = minutes(2)

/** A check whose service is unknown follows the others of its guest. */
const isShared = (problem: Problem): boolean => {
  const seen = listDiagnoses(problem).filter(({ reason }) => reason !== 'unseen')
  return seen.length > 0 && seen.every(({ reason }) => meaningOf(reason).lies === 'way')
}

/** A guest that does not answer its own node in time may be at fault itself. */
const isSilentAndUnseen = (problem: Problem, scene: Scene): boolean =>
  (problem.cause === 'timeout' || problem.cause === 'unreachable') &&
  listDiagnoses(problem).length > 0 &&
  listDiagnoses(problem).every(({ reason }) => reason === 'unseen') &&
  isKeyOf('guest', problem.object) &&
  scene.whyUnseen?.(problem.object) !== undefined &&
  scene.obstacleOf?.(keyOf('guest', vmidOf(problem))) !== 'no-answer'

/** Where Jarvis cannot look inside, only the coincidence tells of a common cause. */
const fellSilentWithOthers = (problem: Problem, all: readonly Problem[], scene: Scene): boolean =>
  isSilentAndUnseen(problem, scene) &&
  all.some(
    (other) =>
      other.object !== problem.object &&
      (isShared(other) || isSilentAndUnseen(other, scene)) &&
      Math.abs((other.since ?? 0) - (problem.since ?? 0)) < TOGETHER_MS,
  )

const problemOf = (
  parts: readonly Problem[],
  states: readonly CheckState[],
  scene: Scene,
): Problem => {
  const diagnoses = parts.flatMap(listDiagnoses)
  const [first] = diagnoses
  const isAlike = diagnoses.every(
    ({ reason, detail }) => reason === first?.reason && detail === first.detail,
  )
  const { says, advice } = meaningOf(
    isAlike && first?.cause === 'blocked' ? first.reason : 'works-inside',
  )
  const how =
    isAlike && first?.reason === 'proxy-dead'
      ? says.replace('{detail}', () => first.detail ?? '')
      : undefined
  const isProved = parts.length === 0 || parts.some(isShared)
  const why = how ?? (isProved ? undefined : 'They fell silent together')
  const state = why ? 'cannot be reached' : 'cannot be reached over the network'
  const isPlural = applicationsIn(states).length > 1
  const since = Math.min(...states.map((state) => state.since))
  const inside = states.filter(
    (state) => scene.examinationOf?.(state.check.name)?.samples.at(-1)?.answer?.is === 'passes',
  )
  return {
    id: ID,
    kind: 'check.down',
    object: 'jarvis',
    detail: 'way',
    name: namesOf(states, 3),
    says: why ? `${state}. ${why}` : state,
    words: {
      headline: `{name} ${state}`,
      why: why ? [`${why}.`] : [],
      past: how
        ? describePast('proxy-dead', first?.detail)
        : `${isPlural ? 'They' : 'It'} could not be reached over the network`,
      isPlural,
    },
    severity: 'crit',
    since,
    evidence: [
      ...resultsOf(states),
      { label: 'Cause', value: CAUSE_WORDS[isProved ? 'blocked' : 'unknown'] },
      ...(inside.length > 0 ? [{ label: 'Answers inside its guest', value: namesOf(inside) }] : []),
    ],
    nextStep: advice,
    command: parts[0]?.command,
    outage: {
      checks: states.map(({ check }) => harmless(check.name)),
      diagnoses,
      passedAt: Math.min(...states.map(({ passedAt = 0 }) => passedAt)),
    },
    victims: states.map(({ check }) => harmless(check.name)),
    isCertain: scene.now - since >= WAIT_FOR_CAUSE_MS,
  }
}

/** It has not recovered while its checks fail for another cause, so it becomes a part of that. */
const linkToNewCause = (scene: Scene, problemBehind: ProblemBehind): CauseLink[] => {
  const open = scene.openOn?.('check.down', 'jarvis').find(({ id }) => id === ID) ?? {}
  const states = (scene.checks ?? []).filter(
    (state) => state.status === 'down' && isListedIn(open, state),
  )
  const cause = states.map(problemBehind).find(Boolean)
  if (!cause) return []
  const way = { ...problemOf([], states, scene), keepsWords: true }
  return [{ causes: [cause], effects: [way], areSymptoms: true }]
}

type ProblemBehind = (state: CheckState) => Problem | undefined

/** `outages`: the failing checks that nothing else explains, by the id of their problem. */
export const findBrokenWay = (
  problems: Problem[],
  outages: ReadonlyMap<string, CheckState[]>,
  scene: Scene,
  problemBehind: ProblemBehind,
): { problems: Problem[]; links: CauseLink[] } => {
  const unexplained = problems.filter(({ id }) => outages.get(id)?.length)
  const parts = unexplained.filter(
    (problem) =>
      (isShared(problem) || fellSilentWithOthers(problem, unexplained, scene)) &&
      problem.severity === 'crit' &&
      problem.object !== 'jarvis' &&
      !scene.isMuted?.(problem) &&
      !scene.hasOwnRunbook?.(problem),
  )
  const [first] = parts
  if (!first) return { problems, links: linkToNewCause(scene, problemBehind) }
  if (parts.every(({ object }) => object === first.object) && scene.sinceOf?.(ID) === undefined) {
    const isUndecided = (state: CheckState): boolean =>
      machineOf(state.check) !== undefined &&
      diagnosisOf(state, scene)?.cause === 'unknown' &&
      scene.now - Math.min(state.since, first.since ?? 0) < TOGETHER_MS
    const isWaiting = [...outages.values()].flat().some(isUndecided)
    return {
      problems: problems.map((one) => (parts.includes(one) ? { ...one, isWaiting } : one)),
      links: [],
    }
  }
  const states = parts.flatMap(({ id }) => outages.get(id) ?? [])
  const whole = problemOf(parts, states, scene)
  return {
    problems: [whole, ...problems],
    links: [{ causes: [whole], effects: parts, areSymptoms: true }],
  }
}
