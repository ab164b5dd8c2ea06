/** What the incident of failed checks says about their cause, and what it allows. Pure. */
import { minutes } from '../base/clock.ts'
import { timeOfDay } from '../base/format.ts'
import { harmless, nameOf } from '../base/sanitize.ts'
import { paths } from '../base/urls.ts'
import type { CheckState } from '../checks/types.ts'
import { hasStaleLock } from '../cluster/state/locks.ts'
import type { GuestState } from '../cluster/state/types.ts'
import { CAUSE_WORDS, meaningOf } from '../diagnosis/reasons.ts'
import { examinedIn, isSameService } from '../diagnosis/target.ts'
import type { Answer, Diagnosis, Evidence as Facts } from '../diagnosis/types.ts'
import { checksOf, diagnosisOf, evidenceFor } from './evidence.ts'
import { applicationsIn, namesOf } from './outages.ts'
import { guestKey, guestName } from './scene.ts'
import type { Assessment, Evidence, Scene } from './types.ts'

/** After a start, services get this long to come up. */
const BOOT_S = 180
/** The first alert waits this long at most for the examination. */
const EXAMINED_MS = minutes(2)

/** A service that Jarvis cannot examine gets this long to come back before a reboot that its owner allows. */
const UNSEEN_REBOOT_MS = minutes(5)

/** `reason` follows "is down", with its punctuation. `facts` follow the results of the checks. */
export type Explanation = Partial<Assessment> & { reason?: string | undefined; facts?: Evidence[] }

type Diagnosed = { state: CheckState; diagnosis: Diagnosis }

/** It is off, or Proxmox works on it: a backup, a migration, a restart. */
const isUnderMaintenance = (
  guest: GuestState,
  { snapshot: { tasks }, isWorkedOn }: Scene,
): boolean =>
  isWorkedOn?.(guest.vmid) === true ||
  guest.condition !== 'running' ||
  (guest.lock !== undefined && !hasStaleLock(guest, tasks)) ||
  tasks.some(
    ({ object, outcome, type }) =>
      outcome === 'running' && object === String(guest.vmid) && !/proxy|shell/.test(type),
  )

/** What Jarvis can repair comes first, then what a person can, then what only explains. */
const rankOf = ({ diagnosis }: Diagnosed): number => {
  const { step, when, says } = meaningOf(diagnosis.reason)
  if (step && when !== 'anyway') return when === 'unasked' ? 0 : 1
  return says ? 2 : 3
}

/** That it is still starting is only presumed, and another check of its service may have seen more. */
const corrected = (one: Diagnosed, _: number, all: readonly Diagnosed[]): Diagnosed => {
  const { reason, service } = one.diagnosis
  const filtered = all.find(
    ({ diagnosis }) => diagnosis.reason === 'filtered' && isSameService(diagnosis.service, service),
  )
  return filtered && reason === 'just-started' ? { ...one, diagnosis: filtered.diagnosis } : one
}

/** `Its service has failed`. The service is named if some of the checks belong to another one. */
const sentenceOf = (
  { reason, service, detail = '' }: Diagnosis,
  all: readonly Diagnosed[],
): string => {
  const noun = service?.kind === 'container' ? 'container' : 'service'
  const isShared = all.every(({ diagnosis }) => isSameService(diagnosis.service, service))
  const own = `${applicationsIn(all.map(({ state }) => state)).length > 1 ? 'Their' : 'Its'} ${noun}`
  const named = `The ${noun} ${nameOf(service?.name.replace(/\.service$/, ''))}`
  const alike = all.filter(({ diagnosis }) => diagnosis.reason === reason).map(({ state }) => state)
  const check = alike.length < all.length ? `The check of ${namesOf(alike, 3)}` : 'The check'
  return meaningOf(reason)
    .says.replace('{service}', () => (isShared || !service ? own : named))
    .replace('{check}', () => check)
    .replace('{detail}', () => detail)
}

const ANSWER_WORDS: Record<Answer['is'], string> = {
  passes: 'it answers',
  slow: 'it answers too late',
  error: 'it answers with an error',
  'no-keyword': 'keyword not found',
  silent: 'no answer',
  closed: 'no connection',
  broken: 'it ends the connection',
}

const factsOf = ({ service }: Diagnosis, facts: Facts, scene: Scene): Evidence[] => {
  const { guest, inside, examination, diskFaults, now } = facts
  if (!guest) return []
  const { answer } = examination?.samples.at(-1) ?? {}
  const recent = (at: number | undefined) =>
    at && now - at < minutes(120) ? timeOfDay(at, scene.timeZone ?? 'UTC') : undefined
  const rows = {
    'Runs as': service && `${nameOf(service.name)} in ${guestName(guest)}`,
    'Asked inside the guest':
      answer && `${ANSWER_WORDS[answer.is]}${answer.status ? ` (HTTP ${answer.status})` : ''}`,
    'Last start': recent(examinedIn(inside, service)?.startedAt),
    'Last update of the guest': recent(inside?.examined?.updatedAt),
    'File systems': diskFaults
      .map(({ text }) => text)
      .slice(0, 3)
      .join('; '),
    'Not examined': inside ? undefined : scene.whyUnseen?.(guest.vmid),
  }
  return Object.entries(rows).flatMap(([label, value]) => (value ? { label, value } : []))
}

/** A person has stopped its container through Jarvis, and needs no alert about that. */
const isStoppedOnRequest = (
  { cause, service }: Diagnosis,
  { guest, inside }: Facts,
  scene: Scene,
): boolean => {
  if (!guest || cause !== 'stopped' || service?.kind !== 'container') return false
  const endedAt = inside?.containers?.find(({ name }) => name === service.name)?.end?.at
  // The request is forgotten when Jarvis restarts.
  const wasQuiet = scene.severityOf?.(`check.down ${guestKey(guest)}`) === 'info'
  return wasQuiet || (endedAt !== undefined && scene.wasAskedToStop?.(guest.vmid, endedAt) === true)
}

/** Its guest can be entered, and the examination has not come to a result yet. */
const isBeingExamined = (
  { state, diagnosis }: Diagnosed,
  guest: GuestState,
  scene: Scene,
): boolean =>
  diagnosis.cause === 'unknown' &&
  scene.examinationOf !== undefined &&
  scene.whyUnseen?.(guest.vmid) === undefined &&
  (scene.examinationOf(state.check.name)?.samples.length ?? 0) < 2 &&
  scene.now - state.since < EXAMINED_MS

/** Of the checks of one guest or host. Undefined while their failure is no alarm. */
export const explain = (
  states: readonly CheckState[],
  scene: Scene,
  isOpen: boolean,
): Explanation | undefined => {
  const all = states
    .flatMap((state): Diagnosed | [] => {
      const diagnosis = diagnosisOf(state, scene)
      return diagnosis ? { state, diagnosis } : []
    })
    .map(corrected)
    .sort((a, b) => rankOf(a) - rankOf(b) || b.state.since - a.state.since)
  const facts = evidenceFor(all[0]?.state ?? states[0]!, scene)
  const guest = facts.state.check.type === 'push' ? undefined : facts.guest
  const diagnosis = all[0]?.diagnosis
  const meaning = diagnosis && meaningOf(diagnosis.reason)
  const isBooting = (guest?.uptime ?? BOOT_S) < BOOT_S && !meaning?.isCertain
  const isExcused = guest !== undefined && (isUnderMaintenance(guest, scene) || isBooting)
  if (isExcused && !isOpen) return undefined
  if (!diagnosis || !meaning) return { keepsWords: isExcused }

  // Each sentence reads all checks, and hundreds may fail alike.
  const distinct = new Map(
    all.map(({ diagnosis: one }) => [JSON.stringify([one.reason, one.service, one.detail]), one]),
  )
  const sentences = new Set(
    [...distinct.values()].map((one) => sentenceOf(one, all)).filter(Boolean),
  )
  const [sentence, ...others] = sentences
  const explanation: Explanation = {
    diagnoses: all.map((one) => one.diagnosis),
    reason: sentence && `. ${sentence}`,
    facts: [
      ...(guest || sentence ? [{ label: 'Cause', value: CAUSE_WORDS[diagnosis.cause] }] : []),
      ...others.slice(0, 3).map((value) => ({ label: 'Also', value })),
      ...factsOf(diagnosis, facts, scene),
    ],
    isCertain: meaning.isCertain,
    keepsWords: isExcused,
  }
  if (meaning.advice)
    explanation.nextStep = meaning.advice.replace('{detail}', () => diagnosis.detail ?? '')
  if (diagnosis.cause === 'wrong-check')
    explanation.button = {
      text: 'Edit the check',
      path: paths.check(facts.state.check.name),
      isPage: true,
    }
  if (!guest) return explanation
  if (all.every((one) => isStoppedOnRequest(one.diagnosis, facts, scene)))
    explanation.severity = 'info'

  // An application that waits for its database looks like one that hangs.
  const isAtWork = ({ diagnosis: { cause } }: Diagnosed): boolean =>
    cause === 'starting' || cause === 'busy'
  const mayBeWaiting = diagnosis.reason === 'deadlocked' && all.some(isAtWork)
  const { hasPassed, check, since } = facts.state
  // A look that is merely old, as after a pause of Jarvis, is about to be repeated.
  const isUnseenForGood = facts.inside !== undefined || scene.whyUnseen?.(guest.vmid) !== undefined
  const isLongUnseen = isUnseenForGood && scene.now - since >= UNSEEN_REBOOT_MS
  const isWanted =
    scene.restartPolicy?.(guest.vmid) !== 'no' &&
    hasPassed === true &&
    diagnosis.reason !== 'wrong-answer' &&
    check.origin !== 'environment'
  return {
    ...explanation,
    isWaiting: all.every((one) => isBeingExamined(one, guest, scene)),
    stillWorking: checksOf(guest, scene)
      .filter(({ status }) => status === 'up')
      .map((one) => harmless(one.check.name)),
    mayReboot: states.every((state) => state.check.mayReboot) && (meaning.isBroken || isLongUnseen),
    passedAt: facts.state.passedAt,
    hasDiskFault: facts.diskFaults.length > 0,
    mayRepair: isWanted && !isExcused && !mayBeWaiting,
  }
}
