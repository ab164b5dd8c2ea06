/**
 * What is wrong with the cluster at a moment. The headline, the wall, `jarvis status`, answers,
 * metrics, alerts and runbooks all draw from this list.
 */

import { isFresh } from '../../base/clock.ts'
import { messageOf } from '../../base/errors.ts'
import { list } from '../../base/format.ts'
import { isKeyOf, parseKey } from '../../base/keys.ts'
import { isServiceOutage } from '../../base/sentences/problem.ts'
import { findGuest } from '../../cluster/state/find-guest.ts'
import { rewordForNode } from '../diagnosis/node-words.ts'
import { withOneCause } from './causes/checks.ts'
import { withCausesInGuests } from './causes/guests.ts'
import { withKernelCauses } from './causes/kernels.ts'
import { withMountCauses } from './causes/mounts.ts'
import { withPoolCauses } from './causes/pools.ts'
import { withLostVotes } from './causes/quorum.ts'
import { awaitsSickNode, withSickCauses } from './causes/sick-nodes.ts'
import { withSharedCauses } from './causes/storages.ts'
import { withoutHarmfulAdvice } from './details/backup-advice.ts'
import { withDiskConsumers } from './details/disk-consumers.ts'
import { withRestartStory } from './details/node-restart.ts'
import { withShortages } from './details/shortages.ts'
import { withSuspects } from './details/suspects.ts'
import { awaitsGuests, findBootFault } from './of-nodes/boot-ends.ts'
import { kindInfo, type ProblemKind, rules } from './registry.ts'
import { withOverdueChecks } from './silence-guard.ts'
import type {
  Evidence,
  Finding,
  FindingButton,
  ProblemRule,
  ProblemSeverity,
  Scene,
} from './types.ts'
import { pageLine } from './words.ts'

/** What happens next about a problem, or what a person can do. */
export type NextStep = {
  /** This storage has lacked room for a restore or its test copy. */
  fullStorage?: { node: string; storage: string }
  /** Takes the place of the advice of the rule. */
  text?: string | undefined
  /** The same for an alert, whose reader has no button in front of him. */
  inAlert?: string | undefined
  /** The same without the name of its button. */
  besideButton?: string | undefined
  /** The sentences of `text` that tell what has been tried. */
  tried?: string | undefined
  /** It continues the subject of an alert about a failed repair. */
  news?: string | undefined
  /** The tools of its repair, while that runs. */
  runningTools?: readonly string[] | undefined
  /** What Jarvis does about the problem. Undefined: the next move is that of a person. */
  activity?: 'repairing' | 'examining' | undefined
  /** Unless somebody answers, Jarvis takes the step of `button` at this time (ms). */
  fixesAt?: number | undefined
  /** While an announcement holds, the sentence with its time. `text` and `inAlert` have that time too. */
  promise?: string | undefined
  /** Its text is a question, and its two buttons are the answers. */
  isQuestion?: boolean | undefined
  /** None while a repair runs, and when nothing is left that has not just failed. */
  button?: FindingButton | undefined
  /** A way back, or a repair that Jarvis advises against. */
  otherButton?: FindingButton | undefined
  /** Its repair has further steps to take, so the incident stays open even if the first one has ended the problem. */
  isUnfinished?: boolean | undefined
}

export type Problem = Finding & {
  /** `storage.full storage/nas`: the same as long as the problem lasts. */
  id: string
  kind: ProblemKind
  /** How many checked services it takes down. */
  services?: number | undefined
  /** The id of the problem that explains it. Its open incident is merged into that one's. */
  partOf?: string | undefined
  /** The record that its incident stores, where the problem keeps the words of an earlier reason. */
  recorded?: Finding['outage']
  /** Set by its incident, which also puts its text into `nextStep`. `advice`: what the rule had there. */
  step?: (NextStep & { advice: string | undefined }) | undefined
}

type Identity = Pick<Problem, 'kind' | 'object' | 'detail'>

export type ProblemScan = {
  /** The most urgent first. */
  problems: Problem[]
  /**
   * Whether a problem that is not in the list is over: `false` = its object cannot be judged now.
   */
  isOver(problem: Identity): boolean
  /** The id of the worse problem that has taken its place. */
  successorOf(problem: Identity): string | undefined
  /** The same problems as their rules found them, before any merge. */
  found: Problem[]
  /** Rules that threw, with the reason. */
  broken: { kind: ProblemKind; why: string }[]
}

/** Each folds problems into the one that explains them. The order decides what the owner is told. */
const MERGES = [
  withSickCauses,
  withMountCauses,
  // Lost nodes join the lost quorum first, so that the checks of their guests are listed there.
  withLostVotes,
  // A read-only disk explains failed units, which would otherwise explain the failed checks.
  withCausesInGuests,
  withOneCause,
  // The next two merge the problems of storages, which have got their failed checks by then.
  withPoolCauses,
  withSharedCauses,
  withShortages,
  withDiskConsumers,
  withOverdueChecks,
  withSuspects,
  withKernelCauses,
  // The restart of a node lists what is left.
  withRestartStory,
]

/** Pure: the same scene gives the same problems. */
export const lookForProblems = (scene: Scene, all = rules): ProblemScan => {
  const problems: Problem[] = []
  const broken: ProblemScan['broken'] = []
  const working = new Map<ProblemKind, ProblemRule>()
  for (const rule of all) {
    try {
      for (const finding of rule.find(scene))
        problems.push(withNamesake(problemOf(rule.kind, finding), scene))
      working.set(rule.kind, rule)
    } catch (error) {
      broken.push({ kind: rule.kind, why: messageOf(error) })
    }
  }
  const found = new Set(problems.map(({ id }) => id))
  for (const problem of scene.unfinished ?? [])
    if (!found.has(problem.id)) problems.push(problem as Problem)
  const isSeen = ({ kind, object, detail = '' }: Identity): boolean => {
    const rule = working.get(kind)
    return rule?.sees(scene, object) === true && rule.seesPart?.(scene, object, detail) !== false
  }
  let merged = problems
  for (const merge of MERGES) {
    try {
      merged = merge(merged, scene)
    } catch (error) {
      broken.push({ kind: 'check.down', why: messageOf(error) })
    }
  }
  const successorOf: ProblemScan['successorOf'] = (problem) =>
    kindInfo(problem.kind)
      .worsensTo?.map((kind) => idOf(kind, problem))
      .find((id) => found.has(id)) ?? findBootFault(problem, merged, scene)
  return {
    problems: merged
      .map((problem) => withNodeWords(withoutHarmfulAdvice(problem, scene)))
      .sort(byUrgency),
    isOver: (problem) =>
      canJudge(problem, scene) &&
      isSeen(problem) &&
      !successorOf(problem) &&
      !awaitsSickNode(problem, scene) &&
      !awaitsGuests(problem, scene),
    successorOf,
    found: problems,
    broken,
  }
}

/** Without the list of nodes, most rules find nothing. */
const canJudge = ({ kind, object }: Identity, { snapshot, now }: Scene): boolean =>
  object === 'jarvis' ||
  kind.startsWith('job.') ||
  kind.startsWith('check.') ||
  kind.startsWith('pbs.') ||
  (kindInfo(kind).rule.reads === 'inside' && snapshot.nodes.some((node) => node.answersSsh)) ||
  isFresh(snapshot.parts.resources, now)

const idOf = (kind: string, { object, detail }: Pick<Finding, 'object' | 'detail'>): string =>
  `${kind} ${object}${detail ? ` ${detail}` : ''}`

/** Incidents store only the id of their problem, which ends with the detail. */
export const detailOf = ({ id, kind, object }: Pick<Problem, 'id' | 'kind' | 'object'>): string =>
  id.slice(`${kind} ${object} `.length)

/** Mails, terminals and models get ordinary spaces between figures and units. */
const plain = (text: string) => text.replaceAll('\u2009', ' ')

const plainLine = (line: Evidence): Evidence => {
  const copy = { ...line, value: plain(line.value) }
  if (line.sentence) copy.sentence = plain(line.sentence)
  return copy
}

const problemOf = (kind: ProblemKind, finding: Finding): Problem => ({
  id: idOf(kind, finding),
  kind,
  ...finding,
  says: plain(finding.says),
  evidence: finding.evidence.map(plainLine),
})

/** Messages leave out the VMID of a guest, unless this line says that its name is not enough. */
const withNamesake = (problem: Problem, { snapshot }: Scene): Problem => {
  if (!isKeyOf('guest', problem.object)) return problem
  const guest = findGuest(snapshot, Number(parseKey(problem.object).ref))
  const other =
    guest && snapshot.guests.find(({ name, vmid }) => name === guest.name && vmid !== guest.vmid)
  if (!other) return problem
  return {
    ...problem,
    evidence: [...problem.evidence, { ...pageLine('Same name', `${other.vmid}`), key: 'namesake' }],
  }
}

const withNodeWords = (problem: Problem): Problem => {
  if (!isKeyOf('node', problem.object) || !isServiceOutage(problem)) return problem
  const words = { ...problem.words }
  if (words.headline) words.headline = rewordForNode(words.headline)
  if (words.past) words.past = rewordForNode(words.past)
  if (words.why) words.why = words.why.map(rewordForNode)
  return {
    ...problem,
    words,
    says: rewordForNode(problem.says),
    nextStep: problem.nextStep && rewordForNode(problem.nextStep),
    evidence: problem.evidence.map((line) => ({ ...line, label: rewordForNode(line.label) })),
  }
}

const urgency: Record<ProblemSeverity, number> = { crit: 0, warn: 1, info: 2 }

/** Rules are listed by importance, and sorting keeps their order within a severity. */
export const byUrgency = (a: Pick<Problem, 'severity'>, b: Pick<Problem, 'severity'>): number =>
  urgency[a.severity] - urgency[b.severity]

/** The problem as a sentence: `303 homeassistant crashed.` */
export const sentenceOf = ({ name, says }: Pick<Problem, 'name' | 'says'>): string =>
  `${name} ${says}.`

/** `vault is down too` */
export const downToo = (victims: readonly string[]): string =>
  `${list(victims)} ${victims.length > 1 ? 'are' : 'is'} down too`
