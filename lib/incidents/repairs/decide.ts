/**
 * The one place that says whether a step runs now, at a time, on a click or never, and why. It goes by the
 * record of the outage and the row of its reason. The course adds only the tries, the level and STOP. Pure.
 */

import { isDeepStrictEqual } from 'node:util'
import { minutes } from '../../base/clock.ts'
import { isKeyOf } from '../../base/keys.ts'
import { mayEndWithBoot, meaningOfFlaw } from '../diagnosis/errors/flaws.ts'
import type { AtWork, WorkSign } from '../diagnosis/presence/signs.ts'
import { meaningOf, rankReason } from '../diagnosis/reasons.ts'
import type { Diagnosis, FailureSigns, Outage, Restraint } from '../diagnosis/record.ts'
import {
  findQuestioned,
  hasCauseInside,
  isBrokenInside,
  isReported,
  isStrong,
  type Suspect,
} from '../diagnosis/record.ts'

/**
 * `service` starts or restarts a unit or container, and `need` one that it uses. `application` and `docker` restart
 * what encloses it. `revert` takes one suspect back, and `rollback` a whole guest that no change speaks against.
 * `search` looks for a backup that works. `choice` is any step that only a person may choose, and `routine` any other repair.
 */
export type StepKind =
  | 'service'
  | 'need'
  | 'application'
  | 'docker'
  | 'revert'
  | 'rollback'
  | 'resume'
  | 'more-memory'
  | 'reboot'
  | 'force-stop'
  | 'search'
  | 'restore'
  | 'choice'
  | 'routine'

type WhyUnasked =
  | 'is-down' // The step starts what does not run.
  | 'proved-hang'
  | 'no-progress' // The service has failed without progress for its whole time.
  | 'makes-progress' // The time moves on while that lasts.
  | 'setting' // The check sets `restartAfterMinutes`.
  | 'need-is-down'
  | 'need-is-back'
  | 'need-makes-progress'
  | 'lost-network'
  | 'does-not-last' // After two relapses, the owner gets time to choose the next step.
  | 'reboot-allowed' // The checks set `mayReboot`.
  | 'persons-turn' // A person has just acted on the object.
  | 'no-answer' // The step would need a click, but an admin has allowed it after a time.
  | 'routine'

export type WhyClick =
  | Restraint
  | 'stopped'
  | 'may-be-stopped'
  | 'serves-others'
  | 'has-flaw' // Its log names a mistake that a restart would meet again.
  | 'not-proved' // Nothing shows that a restart would interrupt no work.
  | 'protected'
  | 'installing' // A package manager runs in the guest, and may hang.
  | 'others-work' // Other checks of the guest pass.
  | 'unseen'
  | 'slow-look'
  | 'loops-again' // Docker has started the container afresh many times already.
  | 'moves-data'
  | 'reboot-not-allowed'
  | 'loses-unsaved'
  | 'may-leak'
  | 'starved' // Its node is overloaded, which no step in the guest can end.
  | 'read-log-first'
  | 'owners-choice'
  | 'left-by-rule'
  | 'last-way' // It loses much, so it is the next step only when no smaller one is left.
  | 'smaller-first' // It loses data, and a smaller step could not be tried.
  | 'undone' // An Undo has just started it, and it has failed as it did before.
  | 'failed-today' // The course gives this code and the next, from the tries.
  | 'same-file'

type WhyNever =
  | 'cannot-help'
  | 'restart-first' // Too little speaks for the step until a restart has failed.
  | 'other-cause' // The log or a change explains the failure better.

/** `isDiscouraged`: the step would probably do harm now, so it is no next step. A person can still choose it. */
export type OutageDecision = { isDiscouraged?: boolean | undefined } & (
  | { when: 'now'; code: WhyUnasked }
  | { when: 'at'; code: WhyUnasked; at: number }
  | { when: 'at'; code: 'somebody-at-work'; at: number; sign: WorkSign }
  | { when: 'click'; code: WhyClick }
  | { when: 'never'; code: WhyNever }
)

/** Times in ms. */
export type DecisionFacts = {
  now: number
  /** Undefined for a problem that is not that of a service. */
  outage: Outage | undefined
  /** The rule of the problem leaves its repair to a person, or another incident has taken the problem over. */
  isLeftByRule?: boolean | undefined
  isProtected?: boolean | undefined
  /** Two restarts have each ended the outage only for a while. */
  keepsRelapsing?: boolean | undefined
  hasRebootFailed?: boolean | undefined
  /** The change that a `revert` takes back. */
  suspect?: Suspect | undefined
  /** A repair has run in vain since the problem came, or one was just refused. */
  hasRepairFailed?: boolean | undefined
  wasRepairRefused?: boolean | undefined
  isGuestLooping?: boolean | undefined
  /** A service without a check of its own takes a check down. */
  takesCheckDown?: boolean | undefined
  /** When the last action of a person on the object ended, unless the object has failed after that action. */
  personActedAt?: number | undefined
  /** An Undo has started the service, which has not worked since. */
  followsUndo?: boolean | undefined
  /** Somebody works in the guest. presence/signs.ts says how long each sign lasts. */
  atWork?: AtWork | undefined
  /** Jarvis has announced that it takes this `choice` then, unless somebody answers. */
  answerDueAt?: number | undefined
  /** A package manager runs in the guest, however long it has done so. */
  isInstalling?: boolean | undefined
}

/** A service that fails and makes no progress gets this long, unless its check sets another time. */
const RESTART_AFTER_MS = minutes(10)
/** Jarvis must have watched a service for this long before it can say that there is no progress. */
const WATCHED_MS = minutes(2)
/** Most clients reconnect by themselves within this time after their server is back. */
const RECONNECTS_MS = minutes(2)
/** A guess about what a service needs puts off its restart for this long at most. */
const GUESS_MS = minutes(30)
/** A service that is not seen to be broken gets this long to come back before a reboot that its owner allows. */
const UNSEEN_REBOOT_MS = minutes(5)
/** A container in a crash loop can make its guest too slow for a look, so looks are repeated for this long. */
const SLOW_LOOK_MS = minutes(15)
/** After a person has acted on an object, repairs leave that object alone for this long. */
const PERSON_MS = minutes(5)

const ADD_LOAD: readonly StepKind[] = ['reboot', 'force-stop', 'search', 'restore']

const OF_SUPERVISOR: readonly StepKind[] = ['service', 'application', 'docker']

const NEVER: OutageDecision = { when: 'never', code: 'cannot-help' }
const RESTART_FIRST: OutageDecision = { when: 'never', code: 'restart-first' }
const OTHER_CAUSE: OutageDecision = { when: 'never', code: 'other-cause' }
const click = (code: WhyClick): OutageDecision => ({ when: 'click', code })
const atOnce = (code: WhyUnasked): OutageDecision => ({ when: 'now', code })

/** Whether Jarvis takes the step by itself, now or later. */
export const isUnasked = ({ when }: OutageDecision): boolean => when === 'now' || when === 'at'

export const decideStep = (step: StepKind, facts: DecisionFacts): OutageDecision => {
  const { now, outage, isLeftByRule, personActedAt, atWork, isInstalling } = facts
  if (isReported(facts)) return decideForReport(step, facts)
  // What its owner may have meant calls for no reboot and no restore, until the mild step has not helped.
  const mayBeMeant = outage?.restraint === 'may-be-meant' || outage?.restraint === 'disabled'
  if (mayBeMeant && !facts.hasRepairFailed && ADD_LOAD.includes(step)) return OTHER_CAUSE
  const decision = decideByEvidence(step, facts)
  // The load may be a coincidence, so a restart is tried until it has proved not to last.
  const isFutile = step === 'service' ? facts.keepsRelapsing : ADD_LOAD.includes(step)
  if (outage?.isStarved && isFutile && decision.when !== 'never')
    return { when: 'click', code: 'starved', isDiscouraged: true }
  // A search works in a copy, and leaves the guest alone.
  if (!isUnasked(decision) || step === 'search') return decision

  const { isDiscouraged } = decision
  const restraint = outage?.restraint ?? (isLeftByRule ? 'left-by-rule' : undefined)
  if (restraint) return { when: 'click', code: restraint, isDiscouraged }
  if (facts.followsUndo) return { when: 'click', code: 'undone', isDiscouraged }

  // The owner of a VM that stands on a full storage has nearly always just made room.
  const at = personActedAt === undefined || step === 'resume' ? 0 : personActedAt + PERSON_MS
  const dueAt = decision.when === 'at' ? decision.at : now
  if (atWork && atWork.until > Math.max(at, dueAt))
    return {
      when: 'at',
      code: 'somebody-at-work',
      at: atWork.until,
      sign: atWork.sign,
      isDiscouraged,
    }
  if (isInstalling && (step === 'reboot' || step === 'force-stop')) return click('installing')
  return at > dueAt ? { when: 'at', code: 'persons-turn', at, isDiscouraged } : decision
}

/** No evidence speaks for or against a step, so each one waits for a click. */
const decideForReport = (step: StepKind, { outage }: DecisionFacts): OutageDecision =>
  step === 'docker' && outage?.diagnoses[0]?.service?.kind !== 'container'
    ? NEVER
    : click('owners-choice')

const decideByEvidence = (step: StepKind, facts: DecisionFacts): OutageDecision => {
  const { outage } = facts
  // While a restart waits for what the service needs, a harsher step would help even less.
  if (outage && (step === 'reboot' || step === 'search')) {
    const { when, code } = decideService(outage, facts)
    if (when === 'at' && code === 'need-is-down') return NEVER
  }
  // Every step inside Home Assistant OS passes its Supervisor, which a boot starts anew.
  if (outage?.supervisorFault) {
    if (OF_SUPERVISOR.includes(step)) return NEVER
    if (step === 'reboot') return decideReboot(facts)
  }
  const flaw = outage?.diagnoses[0]?.flaw
  if (flaw && !mayEndWithBoot(flaw)) {
    const { backup } = meaningOfFlaw(flaw)
    if ((step === 'reboot' && !outage.hasDrifted) || step === 'force-stop') return NEVER
    // A restore loses a day of data, which is too much for a mistake in one file.
    if (((step === 'search' && !lacksCopy(outage)) || step === 'restore') && backup !== 'next')
      return backup && mayNeedWayBack(facts)
        ? { ...click(hasRestartFailed(facts) ? 'last-way' : 'owners-choice'), isDiscouraged: true }
        : NEVER
  }
  switch (step) {
    case 'service':
      return outage ? decideService(outage, facts) : NEVER
    case 'need':
      return decideNeed(facts)
    case 'application':
    case 'docker':
      return decideRung(step, facts)
    case 'revert':
      return facts.suspect ? decideRevert(facts.suspect, facts) : NEVER
    case 'rollback':
      return hasRestartFailed(facts) ? decideStep('restore', facts) : RESTART_FIRST
    case 'resume':
      if (outage && !callsFor('resume', outage)) return NEVER
      return outage?.diagnoses[0]?.reason === 'vm-paused'
        ? click('may-be-stopped')
        : atOnce('is-down')
    case 'more-memory':
      if (!outage) return atOnce('routine')
      return callsFor('more-memory', outage) ? click('may-leak') : NEVER
    case 'reboot':
      return decideReboot(facts)
    case 'force-stop':
      return decideForceStop(facts)
    case 'search':
      if (!mayNeedWayBack(facts)) return NEVER
      return outage?.checks.length === 0 ? click('read-log-first') : atOnce('routine')
    case 'restore':
      return mayNeedWayBack(facts) ? click('owners-choice') : NEVER
    case 'choice':
      return facts.answerDueAt === undefined
        ? click('owners-choice')
        : { when: 'at', code: 'no-answer', at: facts.answerDueAt }
    case 'routine':
      return atOnce('routine')
  }
}

/** In a loop, systemd, Docker or Jarvis has started the service again several times. */
const hasRestartFailed = ({ hasRepairFailed, isGuestLooping, outage }: DecisionFacts): boolean =>
  hasRepairFailed || isGuestLooping || outage?.diagnoses[0]?.reason === 'crash-loop'

const decideRevert = (suspect: Suspect, facts: DecisionFacts): OutageDecision => {
  const { outage, wasRepairRefused } = facts
  const { flaw, cause, reason } = outage?.diagnoses[0] ?? {}
  const offer = click('owners-choice')
  // The kernel of a node goes back by a reboot of that node.
  if (isKeyOf('node', suspect.machine) && !suspect.isOfService)
    return !outage || isBrokenInside(outage) || reason === 'vm-frozen' ? offer : NEVER
  if (suspect.settings && flaw?.kind === 'damaged-data') return OTHER_CAUSE
  if (suspect.update && cause === 'starting') return NEVER
  if (isStrong(suspect) || suspect.rivalsData || suspect === findQuestioned(facts)) return offer
  if (suspect.evidence === 'relapse' && flaw?.kind !== 'damaged-data') return offer
  if (suspect.update) return hasRestartFailed(facts) ? offer : RESTART_FIRST
  if (flaw) return suspect.settings || flaw.kind === 'damaged-data' ? OTHER_CAUSE : offer
  if (suspect.settings) return hasRestartFailed(facts) ? offer : RESTART_FIRST
  if (hasRestartFailed(facts) || wasRepairRefused) return offer
  // Without a failed service, only a repair that fails can speak against the change.
  if (!outage) return RESTART_FIRST
  const hasWorkedWithIt = suspect.at <= (outage.passedAt ?? 0) - minutes(1)
  return cause === 'crashed' || cause === 'stopped' || hasWorkedWithIt ? RESTART_FIRST : offer
}

const decideNeed = (facts: DecisionFacts): OutageDecision => {
  const { doubtfulNeed, cause, flaw } = facts.outage?.diagnoses[0] ?? {}
  if (!doubtfulNeed) return NEVER
  if (flaw || (cause !== 'dependency' && hasCauseInside(facts))) return OTHER_CAUSE
  if (facts.outage?.hasDrifted && !facts.hasRebootFailed) return OTHER_CAUSE
  return cause === 'dependency' || facts.hasRepairFailed ? click('owners-choice') : RESTART_FIRST
}

/** Selects one diagnosis for each service to repair. The first one decides, and takes those along that allow the same. */
export const selectToRepair = (diagnoses: readonly Diagnosis[]): Diagnosis[] => {
  const all = diagnoses
    .flatMap((one) => [...(one.stoppedWith ?? []).map((service) => ({ ...one, service })), one])
    .filter(({ reason, service }) => service && meaningOf(reason).step)
  const alike = all.filter(({ reason }) => rankReason(reason) === rankReason(all[0]!.reason))
  return alike.filter(
    ({ service }, i) => alike.findIndex((one) => isDeepStrictEqual(one.service, service)) === i,
  )
}

/** Of several services, the one that must wait longest decides. */
const decideService = (outage: Outage, { now, keepsRelapsing }: DecisionFacts): OutageDecision => {
  const all = selectToRepair(outage.diagnoses)
  if (all.length === 0) return NEVER
  const restarts = all.filter(({ reason }) => meaningOf(reason).step?.does === 'restart')
  if (restarts.length === 0) return decideStart(all[0]!, outage, now)

  const { reason, flaw } = all[0]!
  if (reason === 'missed-address' && outage.suspects?.some(isStrong)) return click('not-proved')
  // A restart would only load the same change again.
  const wouldFailAgain =
    reason === 'fails-inside' && (hasCauseInside({ outage }) || outage.hasDrifted)
  // Without a check, no other step would take the main button.
  const isDiscouraged =
    outage.checks.length > 0 &&
    (meaningOf(reason).step?.isDiscouraged || flaw !== undefined || wouldFailAgain || undefined)
  const times: Time[] = []
  for (const diagnosis of restarts) {
    const time = timeRestart(diagnosis, now)
    if (typeof time === 'string') return { when: 'click', code: time, isDiscouraged }
    times.push(time)
  }
  if (keepsRelapsing)
    times.push({ at: (outage.since ?? 0) + RESTART_AFTER_MS, code: 'does-not-last' })
  const { at, code } = findLatest(times)
  if (at <= now) return atOnce(code)
  return { when: 'at', code, at, isDiscouraged: isDiscouraged || code === 'need-is-down' }
}

const decideStart = ({ reason, cause }: Diagnosis, outage: Outage, now: number): OutageDecision => {
  const { step, isBroken } = meaningOf(reason)
  if (step?.runs === 'at-once') return atOnce('is-down')
  if (isBroken && isRebootAllowed(outage, now)) return atOnce('reboot-allowed')
  return click(cause === 'stopped' ? 'stopped' : 'may-be-stopped')
}

type Time = { at: number; code: WhyUnasked }

const findLatest = (times: readonly Time[]): Time =>
  times.reduce((latest, time) => (time.at > latest.at ? time : latest))

/** Returns when a service that runs and fails is restarted, or why that waits for a click. */
const timeRestart = (diagnosis: Diagnosis, now: number): Time | WhyClick => {
  const { reason, cause, signs } = diagnosis
  const { runs } = meaningOf(reason).step!
  if (!signs && runs === 'at-once') return { at: now, code: 'proved-hang' }
  if (!signs || runs === 'on-click') return 'not-proved'
  const { since, restartAfterMinutes, startedAt, progressAt, firstSampleAt = now } = signs
  if (restartAfterMinutes === 'never') return 'restart-off'

  // The samples may be of the container that owns the network. The container that lost it is then a neighbour.
  if (runs === 'when-quiet') {
    const at = Math.max(firstSampleAt, progressAt, signs.neighbourProgressAt) + WATCHED_MS
    return { at, code: 'lost-network' }
  }
  if (runs === 'at-once' && cause === 'crashed') return { at: now, code: 'is-down' }
  if (restartAfterMinutes !== undefined)
    return findLatest([
      { at: since + minutes(restartAfterMinutes), code: 'setting' },
      timeReconnect(diagnosis),
    ])
  if (runs === 'at-once') {
    const proved: Time = { at: now, code: 'proved-hang' }
    // A service whose workers all wait for a database looks just like a deadlock.
    return reason === 'deadlocked' ? putOffForNeeds(proved, diagnosis, signs) : proved
  }

  if (diagnosis.flaw && !meaningOfFlaw(diagnosis.flaw).isCommon) return 'has-flaw'
  if (signs.servesOthers) return 'serves-others'
  if (!signs.failsInside) return 'not-proved'
  const idleSince = Math.max(since, startedAt, progressAt)
  const watchedSince = signs.isWatched ? firstSampleAt : now
  const at = Math.max(idleSince + RESTART_AFTER_MS, watchedSince + WATCHED_MS)
  const time = putOffForNeeds({ at, code: 'no-progress' }, diagnosis, signs)
  return signs.isMakingProgress ? { at: time.at, code: 'makes-progress' } : time
}

const timeReconnect = ({ needBackAt }: Diagnosis): Time => ({
  at: needBackAt ? needBackAt + RECONNECTS_MS : 0,
  code: 'need-is-back',
})

const putOffForNeeds = (own: Time, diagnosis: Diagnosis, signs: FailureSigns): Time => {
  const lastGuess = signs.since + GUESS_MS
  // An application is idle while its database runs a migration for it.
  const neighbourAt = Math.min(signs.neighbourProgressAt + RESTART_AFTER_MS, lastGuess)
  return findLatest([
    own,
    timeReconnect(diagnosis),
    { at: diagnosis.suspectedNeed ? lastGuess : 0, code: 'need-is-down' },
    { at: neighbourAt, code: 'need-makes-progress' },
  ])
}

/** These restarts are the milder forms of a reboot, so the same evidence speaks for them. */
const decideRung = (step: 'application' | 'docker', facts: DecisionFacts): OutageDecision => {
  const { outage } = facts
  const reboot = decideStep('reboot', facts)
  // A click in front of it would hold up the reboot that the owner has allowed.
  if (!outage || reboot.when !== 'click' || reboot.isDiscouraged) return NEVER
  const [first] = outage.diagnoses
  if (!first?.service || isUnseen(outage) || meaningOf(first.reason).guestStep) return NEVER
  if (step === 'docker' && first.service.kind !== 'container') return NEVER
  if (outage.hasDrifted)
    return step === 'docker' && outage.isOfDocker ? click('owners-choice') : NEVER
  return click('owners-choice')
}

const decideReboot = (facts: DecisionFacts): OutageDecision => {
  const { outage, now } = facts
  if (!outage) return click('reboot-not-allowed')
  const isAllowed = isRebootAllowed(outage, now)
  // Unasked, even a VM that seems frozen first gets the chance to shut down cleanly.
  const mayHelp =
    isBrokenInside(outage) ||
    isUnseen(outage) ||
    callsFor('reboot', outage) ||
    (callsFor('force-stop', outage) && isAllowed)
  // A very slow start looks the same, so this calls for no reboot without a click, and for no restore.
  const idlesAgain = facts.hasRepairFailed && outage.diagnoses[0]?.reason === 'idle-since-start'
  const mayStillHelp =
    idlesAgain ||
    outage.hasDrifted ||
    outage.supervisorFault ||
    (facts.keepsRelapsing && isStalled(outage))
  if (!mayHelp) return mayStillHelp ? click('owners-choice') : NEVER
  if (awaitsSlowLook(outage, now)) return { ...click('slow-look'), isDiscouraged: true }
  if (isContainerLoop(outage)) return { ...click('loops-again'), isDiscouraged: true }
  const objection = findObjection(facts)
  if (objection) return click(objection)
  if (isAllowed) return atOnce('reboot-allowed')
  return click(isUnseen(outage) ? 'unseen' : 'reboot-not-allowed')
}

const awaitsSlowLook = (outage: Outage, now: number): boolean => {
  const { isTooSlowForLook = false, diagnoses, since = 0 } = outage
  const isOfContainer = diagnoses[0]?.service?.kind === 'container'
  return isTooSlowForLook && isOfContainer && isUnseen(outage) && now - since < SLOW_LOOK_MS
}

/** A flaw that the log names has been judged before, and may be one that a boot removes. */
const isContainerLoop = ({ diagnoses: [first] }: Outage): boolean =>
  first?.reason === 'crash-loop' && first.service?.kind === 'container' && !first.flaw

const decideForceStop = (facts: DecisionFacts): OutageDecision => {
  const { outage, now, hasRebootFailed } = facts
  const isFrozen = !outage || callsFor('force-stop', outage)
  if (!isFrozen && !(hasRebootFailed && mayNeedWayBack(facts))) return NEVER
  const objection = findObjection(facts)
  if (objection) return click(objection)
  // A VM that Jarvis merely cannot examine may be installing updates.
  const isAllowed = outage && isFrozen && isRebootAllowed(outage, now)
  return isAllowed ? atOnce('reboot-allowed') : click('loses-unsaved')
}

/** Says why a guest must not go down unasked, even if its checks allow that. */
const findObjection = ({ isProtected, outage }: DecisionFacts): WhyClick | undefined => {
  if (outage?.stillWorking?.length) return 'others-work'
  const [{ reason, signs } = {}] = outage?.diagnoses ?? []
  if (reason === 'error-persists' && signs?.isMakingProgress) return 'moves-data'
  return isProtected ? 'protected' : undefined
}

const isRebootAllowed = (outage: Outage, now: number): boolean => {
  const {
    mayReboot,
    diagnoses: [first],
    since = now,
    awaitsLook,
  } = outage
  if (!mayReboot || !first) return false
  if (meaningOf(first.reason).isBroken) return true
  return now - since >= UNSEEN_REBOOT_MS && (!awaitsLook || callsFor('reboot', outage))
}

/** A file is at fault of which Jarvis has no copy, so a backup that works would provide that file. */
export const lacksCopy = (outage: Outage | undefined): boolean =>
  outage?.suspects?.some(
    ({ isCause, kind, canRevert }) => isCause && kind === 'files' && !canRevert,
  ) ?? false

const callsFor = (step: StepKind, { diagnoses: [first] }: Outage): boolean =>
  first !== undefined && meaningOf(first.reason).guestStep === step

const isStalled = ({ diagnoses }: Outage): boolean =>
  diagnoses.some(({ reason }) => meaningOf(reason).step?.runs === 'when-stalled') &&
  !diagnoses.some(({ cause, signs }) => cause === 'starting' || signs?.isMakingProgress)

const isUnseen = ({ diagnoses }: Outage): boolean =>
  diagnoses.length > 0 && diagnoses.every(({ reason }) => meaningOf(reason).isUnseen)

/** True if the data of the guest may be at fault. A guest that Jarvis cannot enter may no longer boot. */
const mayNeedWayBack = ({ outage, takesCheckDown, now }: DecisionFacts): boolean => {
  // Only a check can tell whether a backup works.
  if (!outage || (outage.checks.length === 0 && !takesCheckDown)) return false
  if (awaitsSlowLook(outage, now)) return false
  if (outage.hasDiskFault || outage.diagnoses.some(({ cause }) => cause === 'blocked')) return false
  return isBrokenInside(outage) || isUnseen(outage) || callsFor('force-stop', outage)
}
