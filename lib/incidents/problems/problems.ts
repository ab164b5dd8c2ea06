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
import { findApplicationProblems } from './application.ts'
import { linkBrokenJobs } from './causes/backup-jobs.ts'
import { traceChecks } from './causes/checks.ts'
import { buildCauseGraph } from './causes/graph.ts'
import { linkInGuests } from './causes/guests.ts'
import { linkKernels } from './causes/kernels.ts'
import { linkMounts } from './causes/mounts.ts'
import { linkFailedStarts } from './causes/no-room.ts'
import { linkPools } from './causes/pools.ts'
import { linkLostVotes } from './causes/quorum.ts'
import { linkSickNodes } from './causes/sick-nodes.ts'
import { linkStorages } from './causes/storages.ts'
import { withoutHarmfulAdvice } from './details/backup-advice.ts'
import { awaitsSickNode, withCheckup } from './details/checkups.ts'
import { withDiskConsumer } from './details/disk-consumers.ts'
import { withRestartStory } from './details/node-restart.ts'
import { withRunningState } from './details/running-state.ts'
import { withShortage } from './details/shortages.ts'
import { withSuspects } from './details/suspects.ts'
import { awaitsGuests, findBootFault } from './of-nodes/boot-ends.ts'
import { kindInfo, type ProblemKind, rules } from './registry.ts'
import { withOverdueChecks } from './silence-guard.ts'
import type { Evidence, Finding, FindingButton, ProblemRule, Scene } from './types.ts'
import { byUrgency } from './urgency.ts'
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
  /** These buttons stand beside the main one, and only a person may press them. */
  answers?: readonly FindingButton[] | undefined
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
  /** Those of a failed application. The problem tells of the first. */
  parts?: readonly FailedPart[] | undefined
  /** The ids that the problem of its application had until now. Their incident goes on with this one. */
  replaces?: readonly string[] | undefined
  /** The record that its incident stores, where the problem keeps the words of an earlier reason. */
  recorded?: Finding['outage']
  /** Set by its incident, which also puts its text into `nextStep`. `advice`: what the rule had there. */
  step?: (NextStep & { advice: string | undefined }) | undefined
}

/** What is found of one unit, container or group of checks, in the names of its site. `since` is its first sighting (ms). */
export type FailedPart = { problem: Problem; since: number; isConfirmed: boolean }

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

const reduceToCauses = (found: Problem[], scene: Scene): Problem[] => {
  const checks = traceChecks(
    found.map((one) => withCheckup(one, scene)),
    scene,
  )
  // Where two links claim a problem, the earlier one explains it.
  const links = [
    linkSickNodes,
    linkMounts,
    linkLostVotes,
    linkInGuests,
    () => checks.links,
    linkPools,
    linkStorages,
    linkFailedStarts,
    linkKernels,
    linkBrokenJobs,
  ].flatMap((findLinks) => findLinks(checks.problems, scene))
  return checks.listIn(buildCauseGraph(checks.problems, links, scene))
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

/** Each adds to the account of one problem. It may return no problem while it is too early to tell. */
const DETAILS: ((problem: Problem, scene: Scene, all: Problem[]) => Problem | Problem[])[] = [
  withShortage,
  withDiskConsumer,
  withSuspects,
  withRunningState,
  withRestartStory,
  withoutHarmfulAdvice,
  withNodeWords,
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
  /** A step that throws must not hide the problems that the rules have found. */
  const attempt = <T>(work: () => T, otherwise: T): T => {
    try {
      return work()
    } catch (error) {
      broken.push({ kind: 'check.down', why: messageOf(error) })
      return otherwise
    }
  }
  let merged = attempt(() => reduceToCauses(problems, scene), problems)
  merged = attempt(() => withOverdueChecks(merged, scene), merged)
  for (const add of DETAILS)
    merged = merged.flatMap((one, _, others) => attempt(() => add(one, scene, others), one))
  const successorOf: ProblemScan['successorOf'] = (problem) =>
    kindInfo(problem.kind)
      .worsensTo?.map((kind) => idOf(kind, problem))
      .find((id) => found.has(id)) ?? findBootFault(problem, merged, scene)
  const isOver: ProblemScan['isOver'] = (problem) =>
    canJudge(problem, scene) &&
    isSeen(problem) &&
    !successorOf(problem) &&
    !awaitsSickNode(problem, scene) &&
    !awaitsGuests(problem, scene)
  return {
    problems: attempt(() => findApplicationProblems(merged, isOver, scene), merged).toSorted(
      byUrgency,
    ),
    isOver,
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

/** `vault is down too` */
export const downToo = (victims: readonly string[]): string =>
  `${list(victims)} ${victims.length > 1 ? 'are' : 'is'} down too`
