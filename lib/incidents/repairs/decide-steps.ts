/** Passes each repair of a problem through `decideStep`. Pure. */

import { isKeyOf } from '../../base/keys.ts'
import { isServiceOutage } from '../../base/sentences/problem.ts'
import { findGuestByKey } from '../../cluster/state/find-guest.ts'
import { isMachineKey } from '../../cluster/state/machines.ts'
import { listSuspects } from '../diagnosis/record.ts'
import type { Finding } from '../problems/types.ts'
import { type DecisionFacts, decideStep, isUnasked, type StepKind } from './decide.ts'
import type { DecidedPlan, RunbookPlan } from './plan.ts'
import type { RepairScene, Tries } from './repair.ts'

/** What `decideSteps` needs of a runbook, which may also be one that the owner has written. */
type Candidate<Problem> = RunbookPlan['runbook'] & {
  steps(problem: Problem, scene: RepairScene<Problem>): RunbookPlan['steps'] | undefined
}

/** Decides on each repair, and keeps those that can help. The repairs of all other problems come this way too. */
export const decideSteps = <Problem extends Finding & { kind: string }>(
  runbooks: readonly Candidate<Problem>[],
  problem: Problem,
  given: RepairScene<Problem>,
): DecidedPlan[] => {
  const { tried = [], spentSteps = [] } = given
  const facts: DecisionFacts = {
    now: given.now ?? given.snapshot.now,
    outage: isServiceOutage(problem) ? problem.outage : undefined,
    isLeftByRule: problem.mayRepair === false,
    hasRepairFailed: tried.length > 0,
    wasRepairRefused: tried.length === 0 && spentSteps.length > 0,
    hasRebootFailed: tried.some((one) => one.runbook === 'reboot-guest' && one.hasFailed),
    isGuestLooping: problem.kind === 'guest.crash-loop',
    keepsRelapsing: given.keepsRelapsing,
    takesCheckDown: problem.severity === 'crit',
    followsUndo:
      isServiceOutage(problem) &&
      (problem.outage?.passedAt ?? given.seenSince ?? Infinity) <= (given.failedAfterUndoAt ?? 0),
    atWork: given.atWork,
    isInstalling: given.isInstalling,
  }
  const toRevert = listSuspects(problem).filter(
    (suspect) => decideStep('revert', { ...facts, suspect }).when !== 'never',
  )
  const scene = { ...given, toRevert }
  const guest = findGuestByKey(given.snapshot, problem.object)
  const canUseProxmox = !isKeyOf('node', problem.object) && !guest?.isSeenBySsh
  // Its services may lack nothing but a start, which the problem of the guest itself offers.
  const mayBeOff =
    facts.outage && (guest?.condition === 'stopped' || guest?.condition === 'unknown')
  return putInOrder(runbooks, problem).flatMap((runbook) => {
    const kind = findKind(runbook, problem)
    // A check may watch a host, in which Jarvis can repair nothing.
    if (runbook.does && facts.outage && !isMachineKey(problem.object)) return []
    if (runbook.needsGuest && !canUseProxmox) return []
    const tries: Tries = runbook.tries?.(problem, scene) ?? { losesNothing: runbook.losesNothing }
    if (mayBeOff && (runbook.needsGuest || tries.losesSince !== undefined)) return []
    const own: DecisionFacts = {
      ...facts,
      isProtected:
        (kind === 'reboot' || kind === 'force-stop') && scene.guest?.whyProtected() !== undefined,
      personActedAt: findPersonsAction(problem, scene, tries.losesNothing),
    }
    const decision = decideStep(kind, own)
    const steps = decision.when === 'never' ? undefined : runbook.steps(problem, scene)
    if (!steps) return []
    const words = runbook.words?.(problem, scene, decision)
    const plan = { runbook, steps, decision, words, ...tries }
    if (!runbook.isProved?.(problem, scene)) return plan
    if (wouldFailAgain(problem)) own.isLeftByRule = false
    return awaitAnswer(plan, own, scene.answerDueAt?.(steps))
  })
}

/** The rule of such a problem only holds back a start that would fail again, and a revert removes that obstacle. */
const wouldFailAgain = ({
  failedStart,
  outage,
  partOf,
  isLeftToCheck,
}: Finding & { partOf?: string | undefined }): boolean =>
  failedStart?.isWanted === true ||
  (outage?.diagnoses[0]?.reason === 'crash-loop' && !partOf && !isLeftToCheck)

const awaitAnswer = (
  plan: DecidedPlan,
  facts: DecisionFacts,
  dueAt: number | undefined,
): DecidedPlan => {
  const decision = decideStep('choice', { ...facts, answerDueAt: dueAt ?? facts.now })
  if (!isUnasked(decision)) return plan
  return dueAt === undefined
    ? { ...plan, mayBeAnnounced: true }
    : { ...plan, decision, mayBeAnnounced: true, isAnnounced: true }
}

const putInOrder = <One extends RunbookPlan['runbook']>(
  runbooks: readonly One[],
  problem: Finding,
): readonly One[] => {
  const reboot = runbooks.findIndex(({ does }) => does === 'reboot')
  if (reboot < 0) return runbooks
  const early = runbooks.filter((one, index) => index < reboot || one.precedesReboot?.(problem))
  return [...early, ...runbooks.filter((one) => !early.includes(one))]
}

const findKind = ({ does, needsClick }: RunbookPlan['runbook'], problem: Finding): StepKind => {
  if (typeof does === 'function') return does(problem)
  return does ?? (needsClick ? 'choice' : 'routine')
}

/** What goes down after a person has acted is started as usual. */
const findPersonsAction = (
  { since: told, mayRepair }: Finding,
  { personsAction, seenSince }: Pick<RepairScene, 'personsAction' | 'seenSince'>,
  losesNothing = false,
): number | undefined => {
  if (!personsAction) return undefined
  const since = told ?? seenSince ?? Number.POSITIVE_INFINITY
  const hasFailedSince = !personsAction.isRunning && since > personsAction.endedAt
  return hasFailedSince && (mayRepair || losesNothing) ? undefined : personsAction.endedAt
}
