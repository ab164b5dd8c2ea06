/** What the incident of failed checks says about their cause, and how urgent it is. Pure. */

import { minutes, seconds } from '../../base/clock.ts'
import { timeOfDay, withStop } from '../../base/format.ts'
import { harmless, nameOf } from '../../base/sanitize.ts'
import type { ProblemWords } from '../../base/sentences/problem.ts'
import { refIn } from '../../base/sites.ts'
import { paths } from '../../base/urls.ts'
import { findByService } from '../../cluster/applications/find.ts'
import { isMovable } from '../../cluster/checks/move.ts'
import { machineKey } from '../../cluster/machine.ts'
import { type MachineState, namePlace } from '../../cluster/state/machines.ts'
import type { GuestState } from '../../cluster/state/types.ts'
import { CAUSE_WORDS } from '../diagnosis/causes.ts'
import { describeFlaw, meaningOfFlaw } from '../diagnosis/errors/flaws.ts'
import { checksOf } from '../diagnosis/evidence/collect.ts'
import {
  isPausedOnPurpose,
  isShutDownOnPurpose,
  outlastsBackupExcuse,
  staysOff,
} from '../diagnosis/evidence/excuses.ts'
import { applicationsIn, namesOf } from '../diagnosis/evidence/failing-checks.ts'
import type { CheckGroup } from '../diagnosis/evidence/groups.ts'
import { examinedIn, isSameService, serviceOf } from '../diagnosis/evidence/target.ts'
import type { OutageEvidence as Facts, InsideAnswer } from '../diagnosis/evidence/types.ts'
import { isStore, listStartedSince } from '../diagnosis/needs.ts'
import { type Diagnosed, recordChecked } from '../diagnosis/outages.ts'
import { describePast, meaningOf } from '../diagnosis/reasons.ts'
import type { Diagnosis, Outage } from '../diagnosis/record.ts'
import { buildGuestButton } from '../repairs/repair.ts'
import { allowRepair } from './inside-rules.ts'
import type { Assessment, Evidence, Scene } from './types.ts'

/** The first alert waits this long at most for the examination. */
const EXAMINED_MS = minutes(2)

/** `circumstance` continues "is down", and `sentence` follows it. `facts` follow the results of the checks. */
export type OutageExplanation = Partial<Assessment> & {
  circumstance?: string
  sentence?: string | undefined
  facts?: Evidence[]
}

/** `Its service has failed`. The service is named if some of the checks belong to another one. */
const sentenceOf = (
  { reason, service, detail = '' }: Diagnosis,
  all: readonly Diagnosed[],
): string => {
  const noun = service?.kind === 'container' ? 'container' : 'service'
  const isShared = all.every(({ state }) => isSameService(serviceOf(state), service))
  const own = `${applicationsIn(all.map(({ state }) => state)).length > 1 ? 'Their' : 'Its'} ${noun}`
  const named = `The ${noun} ${nameOf(service?.name.replace(/\.service$/, ''))}`
  const alike = all.filter(({ diagnosis }) => diagnosis.reason === reason).map(({ state }) => state)
  const check = alike.length < all.length ? `The check of ${namesOf(alike, 3)}` : 'The check'
  return meaningOf(reason)
    .says.replace('{service}', () => (isShared || !service ? own : named))
    .replace('{check}', () => check)
    .replace('{detail}', () => detail)
}

/** Of several applications, "it" would not say which one had failed. */
const nameInPast = ({ service }: Diagnosis, all: readonly Diagnosed[]): string => {
  if (applicationsIn(all.map(({ state }) => state)).length <= 1) return 'It'
  return service ? nameOf(service.name) : harmless(all[0]!.state.check.name)
}

const tellFlaw = ({ flaw }: Diagnosis): string[] =>
  flaw ? [describeFlaw(flaw)].filter(Boolean) : []

const tellDoubt = ({ doubtfulNeed, detail, flaw }: Diagnosis): string[] =>
  doubtfulNeed && !flaw && detail !== doubtfulNeed.name
    ? [`It uses ${doubtfulNeed.name}, which runs but may be at fault.`]
    : []

/** Returns the subject of a headline about a service without a check. */
export const nameUnchecked = ({ serviceName, diagnoses }: Outage): string =>
  `${serviceName ?? nameOf(diagnoses[0]?.service?.name)} in {name}`

/** The words of a service without a check. */
export const wordUnchecked = ({ diagnoses: [first] }: Outage, headline: string): ProblemWords => ({
  headline,
  why: first && tellFlaw(first),
  past: first && describePast(first.reason, first.detail),
  service: nameOf(first?.service?.name),
})

/** The result of the check adds something only where the cause is vague. */
const quoteResult = ({ cause, reason }: Diagnosis, { state }: Facts): string[] =>
  ['unknown', 'wrong-check'].includes(cause) &&
  reason !== 'recovering' &&
  !meaningOf(reason).causeWords
    ? [withStop(`The check reports: ${harmless(state.last?.text)}`)]
    : []

const ANSWER_WORDS: Record<InsideAnswer['is'], string> = {
  passes: 'it answers',
  slow: 'it answers too late',
  error: 'it answers with an error',
  'no-keyword': 'keyword not found',
  silent: 'no answer',
  closed: 'no connection',
  broken: 'it ends the connection',
}

const factsOf = ({ service, suspectedNeed }: Diagnosis, facts: Facts, scene: Scene): Evidence[] => {
  const { state, guest, inside, examination, diskFaults, now } = facts
  if (!guest) return []
  const bootedAt = now - seconds(guest.uptime ?? Number.POSITIVE_INFINITY)
  const { answer } = examination?.samples.at(-1) ?? {}
  const recent = (at: number | undefined) =>
    at && now - at < minutes(120) ? timeOfDay(at, scene.timeZone ?? 'UTC') : undefined
  const rows = {
    'Runs as': service && `${nameOf(service.name)} ${namePlace(guest)}`,
    'Asked inside the guest':
      answer &&
      `${ANSWER_WORDS[answer.is]}${answer.status && !state.check.protocol ? ` (${state.check.type === 'dns' ? 'code' : 'HTTP'} ${answer.status})` : ''}`,
    'Boot of the guest':
      (state.passedAt ?? 0) < bootedAt &&
      recent(bootedAt) &&
      `${recent(bootedAt)}; it has not worked since`,
    'Started in the meantime': listStartedSince(facts, service).slice(0, 3).join(', '),
    'Last start': recent(examinedIn(inside, service)?.startedAt),
    'Last update of the guest': recent(inside?.examined?.updatedAt),
    'File systems': diskFaults
      .map(({ text }) => text)
      .slice(0, 3)
      .join('; '),
    'Still working': checksOf(guest, scene)
      .filter((one) => one.status === 'up' && isSameService(serviceOf(one), service))
      .map(({ check }) => harmless(check.name))
      .slice(0, 3)
      .join(', '),
    'May need': suspectedNeed && `${suspectedNeed}, which is down too`,
    'Not examined': inside ? undefined : scene.whyUnseen?.(machineKey(guest)),
  }
  return Object.entries(rows).flatMap(([label, value]) => (value ? { label, value } : []))
}

/** A person has paused its VM, or stopped its container through Jarvis, and needs no alert about that. */
const isStoppedOnRequest = (
  { reason, service }: Diagnosis,
  { guest, inside }: Facts,
  scene: Scene,
  wasQuiet: boolean,
): boolean => {
  if (guest && reason === 'vm-paused') return wasQuiet || isPausedOnPurpose(guest, scene)
  if (!guest || reason !== 'stopped' || service?.kind !== 'container') return false
  const endedAt = inside?.containers?.find(({ name }) => name === service.name)?.end?.at
  // Jarvis forgets the request when it restarts, and then goes by the incident.
  return (
    wasQuiet ||
    (endedAt !== undefined && scene.wasAskedToStop?.(machineKey(guest), endedAt) === true)
  )
}

/** The first cause of an outage may be gone while its service is still down. */
const recallLack = ({ reason }: Diagnosis, { examination }: Facts): string[] =>
  examination?.relief && reason !== 'not-recovered'
    ? [`It was already down while ${examination.relief.text}.`]
    : []

/** What a person had switched off, and has just switched on again, needs a moment before its check passes. */
const isJustSwitchedOn = (
  { cause, reason, service }: Diagnosis,
  { guest, inside, now }: Facts,
): boolean => {
  const onAt = Math.max(guest?.since ?? 0, examinedIn(inside, service)?.startedAt ?? 0)
  return (cause === 'starting' || meaningOf(reason).isPassing === true) && now - onAt < EXAMINED_MS
}

/** Its guest can be entered, and it is too early to tell a fault from a start, or a start from a loop. */
const isBeingExamined = (
  { state, diagnosis }: Diagnosed,
  guest: MachineState,
  scene: Scene,
): boolean => {
  // The incident of the frozen file systems is about to explain it.
  if (scene.obstacleOf?.(machineKey(guest)) === 'frozen')
    return scene.now - state.since < 2 * EXAMINED_MS
  if (!scene.examinationOf || scene.whyUnseen?.(machineKey(guest)) !== undefined) return false
  const samples = scene.examinationOf(state.check.name)?.samples.length ?? 0
  const isOpen =
    diagnosis.cause === 'starting' ||
    (diagnosis.reason === 'waits-for' && samples < 3) ||
    (diagnosis.cause === 'unknown' && samples < 2)
  return isOpen && !diagnosis.flaw && scene.now - state.since < EXAMINED_MS
}

/** A start without progress is critical after this time. */
const SLOW_START_MS = minutes(6)

/** Nobody can hurry a start, and a person who stops a unit knows it, so neither wakes anybody. */
const isMild = ({ reason, flaw, service }: Diagnosis, { inside, state, now }: Facts): boolean => {
  if (reason === 'migrating') return true
  const { crashes = [], wasSignalled } = examinedIn(inside, service) ?? {}
  if (reason === 'stopped')
    return (
      service?.kind === 'unit' &&
      !wasSignalled &&
      (inside?.lastActiveAt?.has(service.name) ?? false)
    )
  const hasCrashed = crashes.some(({ at }) => at > (state.passedAt ?? 0))
  const isStarting = reason === 'starting' || reason === 'just-started'
  return isStarting && !flaw && !hasCrashed && now - state.since < SLOW_START_MS
}

const DURING_BACKUP: OutageExplanation = {
  circumstance: ' during the backup of its guest',
  severity: 'warn',
  mayRepair: false,
  nextStep:
    'The backup may be slowing it down. Jarvis changes nothing in the guest until the backup has ended. To get the service back sooner, cancel the backup.',
}

const explainShutdown = ({ vmid }: GuestState, scene: Scene): OutageExplanation => ({
  circumstance: ', because its guest has been shut down',
  severity: 'info',
  mayRepair: false,
  nextStep: 'Start the guest, or pause the check if it is meant to be off.',
  button: buildGuestButton('Start', 'start', refIn(scene.site, vmid)),
})

/** Its owner most likely knows, so this wakes nobody. */
const explainRemoval = (outage: Outage, guest: MachineState): OutageExplanation => {
  const isOne = outage.removed?.length === 1
  return {
    outage,
    circumstance: `, because ${isOne ? 'it has' : 'they have'} been removed from ${nameOf(guest.name)}`,
    words: { past: `${isOne ? 'It' : 'They'} had been removed` },
    severity: 'warn',
    mayRepair: false,
    nextStep: `If that was a mistake, install ${isOne ? 'it' : 'them'} again.`,
  }
}

/** Explains the checks of one outage. Returns undefined while their failure is no alarm. */
export const explain = (
  { id, states }: CheckGroup,
  scene: Scene,
): OutageExplanation | undefined => {
  const severity = scene.severityOf?.(id)
  const isOpen = scene.sinceOf?.(id) !== undefined
  const { outage, diagnosed: all, evidence: facts } = recordChecked(states, scene)
  const guest = facts.state.check.type === 'push' ? undefined : facts.guest
  const diagnosis = all[0]?.diagnosis
  const meaning = diagnosis && meaningOf(diagnosis.reason)
  const isExcused = outage.restraint === 'guest-busy'
  if (guest && severity !== 'crit' && outlastsBackupExcuse(guest, facts.state, scene))
    return DURING_BACKUP
  if (isExcused && !isOpen) return undefined
  if (guest?.vmid && isShutDownOnPurpose(guest, scene)) return explainShutdown(guest, scene)
  if (guest?.vmid && staysOff(guest, scene))
    return {
      ...explainShutdown(guest, scene),
      circumstance: ', because its guest is off',
      severity,
    }
  if (isExcused && severity && severity !== 'crit')
    return { severity, keepsWords: true, mayRepair: false }
  if (!diagnosis || !meaning) return { keepsWords: isExcused }
  if (guest && outage.removed) return explainRemoval(outage, guest)

  // Each sentence reads all checks, and hundreds may fail alike.
  const distinct = new Map(
    all.map(({ diagnosis: one }) => [JSON.stringify([one.reason, one.service, one.detail]), one]),
  )
  const sentences = new Set(
    [...distinct.values()].map((one) => sentenceOf(one, all)).filter(Boolean),
  )
  const [sentence, ...others] = sentences
  // A recovery must say which of a web server and the service behind it was restarted.
  const application =
    guest && findByService(scene.applicationsOf?.(machineKey(guest)), diagnosis.service)
  const programs = application?.services.filter((one) => !isStore(one)) ?? []
  const isApplication =
    diagnosis.service &&
    programs.length <= 1 &&
    !facts.needs?.some(({ need }) => !isStore(need.service))
  const explanation: OutageExplanation = {
    outage,
    sentence,
    words: {
      why: sentence
        ? [
            `${sentence}.`,
            ...tellFlaw(diagnosis),
            ...tellDoubt(diagnosis),
            ...recallLack(diagnosis, facts),
            ...quoteResult(diagnosis, facts),
            ...others.slice(0, 1).map(withStop),
          ]
        : undefined,
      past: describePast(diagnosis.reason, diagnosis.detail, nameInPast(diagnosis, all)),
      service: isApplication && !meaning.lies ? nameOf(diagnosis.service?.name) : undefined,
    },
    facts: [
      ...(guest || sentence
        ? [
            {
              label: 'Cause',
              value: meaning.causeWords ?? CAUSE_WORDS[diagnosis.cause],
              code: meaning.causeWords ? diagnosis.reason : diagnosis.cause,
            },
          ]
        : []),
      ...others.slice(0, 3).map((value) => ({ label: 'Also', value })),
      ...factsOf(diagnosis, facts, scene),
    ],
    isCertain: meaning.isCertain,
    keepsWords: isExcused,
  }
  if (meaning.advice)
    explanation.nextStep = meaning.advice.replace('{detail}', () => diagnosis.detail ?? '')
  if (diagnosis.flaw) explanation.nextStep = meaningOfFlaw(diagnosis.flaw).advice
  if (diagnosis.cause === 'wrong-check')
    explanation.button = {
      text: 'Edit the check',
      path: paths.check(facts.state.check.name),
      isPage: true,
    }
  const { move, state } = facts
  if (diagnosis.reason === 'address-changed' && isMovable(state.check, move?.from))
    explanation.button = {
      text: `Move the check to ${move?.to}`,
      path: paths.checkAction(state.check.name, 'move'),
      needsPerson: true,
    }
  if (!guest) return explanation
  if (severity !== 'crit' && all.every((one) => isMild(one.diagnosis, facts)))
    explanation.severity = 'warn'
  if (all.every((one) => isStoppedOnRequest(one.diagnosis, facts, scene, severity === 'info')))
    explanation.severity = 'info'
  if (severity && diagnosis.reason === 'recovering') explanation.severity = severity
  if (severity === 'info' && isJustSwitchedOn(diagnosis, facts)) explanation.severity = 'info'

  explanation.isWaiting = all.every((one) => isBeingExamined(one, guest, scene))
  explanation.mayRepair = outage.restraint === undefined
  return explanation
}

/**
 * Explains a service without a check by its reason alone: one that another service needs, or that runs again
 * and keeps its open incident until it has proved to work.
 */
export const explainUnchecked = (outage: Outage, scene: Scene): Assessment => {
  const { reason, cause, service, detail = '' } = outage.diagnoses[0]!
  const { says, advice } = meaningOf(reason)
  const name = nameOf(service?.name)
  const fill = (subject: string): string =>
    says.replace('{service}', () => subject).replace('{detail}', detail)
  return {
    outage,
    detail: service?.name,
    says: `${fill('has a service that')} (${name})`,
    words: wordUnchecked(outage, fill(nameUnchecked(outage))),
    evidence: [],
    nextStep:
      cause === 'stopped'
        ? 'Start it, unless it is meant to be off.'
        : advice.replace('{detail}', detail),
    keepsWords: cause === 'starting',
    mayRepair: allowRepair(outage, scene),
  }
}
