/** Finds the files, packages and images that have changed since a service worked. */

import { minutes } from '../../../base/clock.ts'
import { isKeyOf, keyOf, parseKey } from '../../../base/keys.ts'
import { isBelow, nameOf } from '../../../base/sanitize.ts'
import {
  chooseBackup,
  dropData,
  listReadableSnapshots,
  withoutCopiedData,
} from '../../../cluster/changes/baseline/backups.ts'
import { findBindOf, toNodePath } from '../../../cluster/changes/bound-folders.ts'
import { findArea, isLeftToBaseline } from '../../../cluster/changes/node-files.ts'
import type { ServiceState } from '../../../cluster/changes/services/types.ts'
import type { Change, TimeSpan } from '../../../cluster/changes/types.ts'
import { machineOf } from '../../../cluster/checks/define.ts'
import type { ExaminedService, Inside, ServiceOwner } from '../../../cluster/inside/types.ts'
import { findGuest } from '../../../cluster/state/find-guest.ts'
import { isMachineKey } from '../../../cluster/state/machines.ts'
import { findError, type ServiceError } from '../errors/decisive-line.ts'
import type { Flaw } from '../errors/flaws.ts'
import { isListedIn } from '../evidence/groups.ts'
import { listNeedStates } from '../evidence/need-states.ts'
import { examinedIn, isSameService, serviceOf } from '../evidence/target.ts'
import { listNeeded } from '../needs.ts'
import { meaningOf } from '../reasons.ts'
import { type Diagnosis, listDiagnoses, listSuspects, type Suspect } from '../record.ts'
import type { OutageScene } from '../scene.ts'
import { hasReadItsData, listVain, sparesOwner } from './cleared.ts'
import { joinDifferences } from './differences.ts'
import { findNewPort, judgeEffect } from './effect.ts'
import { type OpenChange, ROUNDING_MS } from './inquiry.ts'
import { isNewKernel } from './node.ts'
import { listOpenChanges } from './open-changes.ts'
import { compareSuspects } from './rank.ts'
import {
  canFollow,
  findFurthest,
  joinClosed,
  listParts,
  toNextError,
  wasPartOf,
} from './together.ts'
import type { Candidate, FailingProblem } from './types.ts'

/** `isOfNeed`: the change belongs to a service that the failing one needs. */
type Involved = OpenChange & { machine: string; isOfNeed: boolean }

/** `failedLoadAt`: the start or reload with which the service has not worked, if that is how it has failed. Times in ms. */
type Onset = { since: number; failedLoadAt: number | undefined; flaw: Flaw | undefined }

const SHORTLY_MS = minutes(30)

/** A new version can bring any error, while a file that the error does not name can bring only some. */
const fitsFlaw = ({ kind, how, subject }: Involved, flaw: Flaw | undefined): boolean => {
  if (how === 'permissions' || how === 'unproved') return false
  if (!flaw || flaw.kind === 'other') return true
  if (flaw.kind === 'stale-lock' || flaw.kind === 'port-taken') return false
  const isProgram = kind !== 'files' || /\/s?bin\//.test(subject)
  if (isProgram || flaw.kind === 'login-refused') return true
  if (flaw.kind === 'bad-config') return !flaw.subject
  return flaw.kind !== 'damaged-data' && /\/systemd\/|compose/.test(subject)
}

const weigh = (
  change: Involved,
  { since, failedLoadAt, flaw }: Onset,
): Suspect['evidence'] | undefined => {
  if (change.naming > 0) return 'named'
  const wasLoaded = failedLoadAt !== undefined && change.earliest <= failedLoadAt + ROUNDING_MS
  if (wasLoaded && change.isOwn && !change.isOfNeed && fitsFlaw(change, flaw)) return 'first-start'
  const isRecent = change.at > since - SHORTLY_MS && change.earliest <= since + ROUNDING_MS
  if (!isRecent || flaw?.kind === 'stale-lock' || flaw?.holder) return undefined
  return change.isOfNeed ? 'needed' : 'nearby'
}

export const weighChanges = (
  changes: readonly Involved[],
  onset: Onset,
  observe?: (suspect: Candidate) => Pick<Suspect, 'effect' | 'newPort'>,
): Candidate[] =>
  changes.flatMap((change) => {
    const { earliest, isOfNeed, ...rest } = change
    const evidence = weigh(change, onset)
    if (!evidence) return []
    const suspect: Candidate = { ...rest, evidence }
    if (evidence === 'first-start') suspect.failedLoadAt = onset.failedLoadAt
    // The failure of its client says nothing about a service that is needed.
    return isOfNeed ? suspect : { ...suspect, ...observe?.(suspect) }
  })

/** With these findings, no file or version of the service is at fault. */
const isExplained = ({ reason, cause, failedNeed }: Diagnosis): boolean =>
  failedNeed !== undefined ||
  ['frozen', 'migrating', 'installing', 'disk-failed', 'device-gone', 'never-passed'].includes(
    reason,
  ) ||
  (cause === 'stopped' && reason !== 'removed' && reason !== 'stopped') ||
  meaningOf(reason).lies === 'closed-guest'

/** The other changes of a node itself are weighed in `node.ts`. */
const mayReachApplications = (change: Change): boolean =>
  change.kind === 'files'
    ? change.items.some(({ path }) => [undefined, 'name', 'dns', 'mounts'].includes(findArea(path)))
    : !isNewKernel(change)

const SIGKILL = 9

const wasKilled = ({ name }: ServiceOwner, { units = [], containers = [] }: Inside): boolean =>
  units.some(
    (one) => one.name === name && one.end?.result === 'signal' && one.end.status === SIGKILL,
  ) ||
  containers.some((one) => one.name === name && one.exitCode === 128 + SIGKILL && !one.isLooping)

/**
 * Returns the start with which the service has failed (ms). A start that is merely slow has not failed. A start during
 * an outage has not begun that outage, and so does not change the verdict on the former start.
 */
const findFailedLoad = (
  diagnosis: Diagnosis,
  inside: Inside,
  times: { loadedAt: number; since: number; formerFailedLoadAt: number | undefined },
): number | undefined => {
  const { cause, service, flaw, reason } = diagnosis
  const { loadedAt, since, formerFailedLoadAt } = times
  if (cause === 'stopped' || reason === 'ended' || wasKilled(service!, inside)) return undefined
  if (cause === 'crashed' || flaw) return loadedAt
  return cause !== 'starting' && loadedAt <= since + ROUNDING_MS ? loadedAt : formerFailedLoadAt
}

/** The open incident keeps the failed start, also across a restart of Jarvis. */
const recallFailedLoad = (
  { kind, object }: FailingProblem,
  service: ServiceOwner,
  scene: OutageScene,
): number | undefined => {
  const open = scene.openOn?.(kind, object) ?? []
  const incident = open.find((one) => isSameService(listDiagnoses(one)[0]?.service, service))
  return listSuspects(incident ?? {}).find((one) => one.failedLoadAt)?.failedLoadAt
}

/** A unit without a port of its own, such as Docker's, can still fail by a file or package of the whole guest. */
const toUnrecorded = ({ kind, name }: ServiceOwner): ServiceState => ({
  kind,
  name,
  roots: [],
  packages: [],
  libraries: [],
  versions: {},
})

/** Returns when the service last worked (ms), or 0. */
export const findPassedAt = ({ outage, object }: FailingProblem, scene: OutageScene): number =>
  outage?.passedAt ??
  examinedIn(scene.inside?.(object), outage?.diagnoses[0]?.service)?.workedAt ??
  0

const listNewLines = (examined: ExaminedService | undefined, passedAt: number): string =>
  (examined?.log ?? [])
    .flatMap(({ text, firstAt = 0 }) => (firstAt > passedAt ? text : []))
    .join(' ')

/** The owner has changed such a folder on the node, and knows it by its path there. */
const nameOnNode = (
  suspect: Candidate,
  { snapshot, changes, hardwareOf }: OutageScene,
): Candidate => {
  const { how, machine, subject } = suspect
  const guest = how === 'permissions' && findGuest(snapshot, Number(parseKey(machine).ref))
  if (!guest) return suspect
  const present = changes?.surveyOf(machine)?.files[subject]
  const bind = findBindOf(hardwareOf?.(guest.vmid)?.binds ?? [], subject, present)
  if (!bind) return suspect
  return { ...suspect, subject: `${toNodePath(bind, subject)} on ${nameOf(guest.node)}` }
}

/** Lists the snapshots and backups of a machine from which a file may come. */
const listStates = (machine: string, { snapshot, changes }: OutageScene): { at: number }[] => {
  const isOwn = ({ vmid }: { vmid: number }): boolean => keyOf('guest', vmid) === machine
  const { points = [] } = snapshot.backups.find(isOwn) ?? {}
  return [
    ...(changes ? listReadableSnapshots(changes, snapshot.guests.find(isOwn)) : []),
    ...points.filter(({ isCorrupt, isOwnerUnknown }) => !isCorrupt && !isOwnerUnknown),
  ]
}

/** `nextError` takes the place of the present error. */
const listCandidates = (
  problem: FailingProblem,
  scene: OutageScene,
  nextError?: ServiceError,
): Candidate[] => {
  const { outage } = problem
  const [diagnosis] = outage?.diagnoses ?? []
  const { changes } = scene
  if (!changes || !outage || !diagnosis?.service || !isMachineKey(problem.object)) return []
  const inside = scene.inside?.(problem.object)
  if (!inside?.fileDigest || isExplained(diagnosis)) return []

  const { service } = diagnosis
  const { flaw } = nextError ?? diagnosis
  const examined = examinedIn(inside, service)
  const since = outage.since ?? scene.sinceOf?.(problem.id) ?? scene.now
  const passedAt = findPassedAt(problem, scene)
  const source = diagnosis.errorIn ?? { machine: problem.object, service }
  const look = scene.inside?.(source.machine)
  const error = nextError ?? findError(examinedIn(look, source.service), look, outage.passedAt)
  const state = scene.checks?.find((one) => isListedIn(problem, one))
  const needs = state ? listNeedStates(state, scene).filter(({ tie }) => tie !== 'beside') : []
  const involved = [
    { machine: problem.object, service },
    // No change of a container keeps Docker itself from running.
    {
      machine: problem.object,
      service: diagnosis.reason === 'no-docker' ? undefined : state && serviceOf(state),
    },
    ...needs.map(({ need }) => need),
    // A crash loop has no check, by which its needs could be found.
    ...(state ? [] : listNeeded(inside, service)).map((one) => ({
      machine: problem.object,
      service: one,
    })),
  ]

  const closedPorts = [state?.check.port ?? [], examined?.closedPorts ?? []]
    .flat()
    .filter((port) => !inside.ports.some((one) => one.port === port && !one.isLocal))

  // A look may catch a service between two crashes, where its diagnosis has no flaw.
  const loggedFlaw = diagnosis.cause === 'starting' ? (flaw ?? error?.flaw) : flaw
  const isBetweenCrashes = diagnosis.reason === 'on-trial' && error !== undefined
  const logged = [examined, examinedIn(look, source.service)].flatMap((one) => one?.log ?? [])
  const hasAccess = hasReadItsData(
    loggedFlaw,
    logged.map(({ text }) => text),
  )
  const candidates: Involved[] = []
  // An invalid unit has failed to load without a start.
  let loadedAt = examined?.isInvalid ? inside.at : (examined?.startedAt ?? 0)
  for (const [index, one] of involved.entries()) {
    const { machine } = one
    const survey = changes.surveyOf(machine)
    const recorded = survey?.services.find((other) => isSameService(other, one.service))
    const known = recorded ?? (index === 0 ? toUnrecorded(service) : undefined)
    if (!survey || !known) continue
    const isOfNeed = index > 1
    if (!isOfNeed) loadedAt = Math.max(loadedAt, known.loadedAt ?? 0)
    const inquiry = {
      service: known,
      survey,
      changes: changes
        .of(machine)
        .filter((change) => !isKeyOf('node', machine) || mayReachApplications(change)),
      copies: changes.copies,
      passedAt,
      error: error?.lines.join(' ') ?? '',
      around: error?.around?.join(' '),
      flaw: loggedFlaw,
      closedPorts: isOfNeed ? [] : closedPorts,
      isOwnRepair: (change: TimeSpan) => scene.isOwnRepair?.(machine, change) === true,
    }
    const comparison = changes.surveyor?.comparisons.of(machine)
    const differences = withoutCopiedData(comparison?.files ?? [], changes, machine)
      .filter((one) => !isKeyOf('node', machine) || isLeftToBaseline(one))
      .filter((one) => !(hasAccess && one.sparesOwner))
    const backedUp = differences.filter((one) => chooseBackup([one], listStates(machine, scene)))
    const inBackup = dropData(backedUp, changes, machine)
    const log = isOfNeed ? '' : listNewLines(examined, passedAt)
    const failsInside =
      !isOfNeed && (meaningOf(diagnosis.reason).isBroken || !!loggedFlaw || isBetweenCrashes)
    const recordedChanges = listOpenChanges(inquiry).filter((change) =>
      change.kind === 'files'
        ? !(hasAccess && sparesOwner(change, inquiry))
        : !inquiry.isOwnRepair({ earliest: change.earliest, latest: change.at }),
    )
    const listHolders = ({ path }: { path: string }) =>
      (changes.versions.dataOf(machine)[known.name] ?? []).filter(({ places }) =>
        places.some((place) => isBelow(path, place)),
      )
    for (const change of joinDifferences(recordedChanges, {
      ...inquiry,
      differences,
      state: comparison?.state,
      ofOthers: candidates.filter((other) => other.machine === machine),
      log,
      failsInside,
      isInBackup: (one) => inBackup.includes(one),
      isInData: (one) => listHolders(one).length > 0,
      isInStore: (one) => listHolders(one).some(({ hasServer }) => hasServer),
    }))
      candidates.push({ ...change, machine, isOfNeed })
  }
  // A unit that has gone with its package is no mistake of its check.
  const removal =
    diagnosis.reason === 'no-such-unit' &&
    candidates.find((one) => one.kind === 'packages' && one.isOwn && !one.isOfNeed && !one.after)
  if (removal) removal.naming = 2
  const formerFailedLoadAt = recallFailedLoad(problem, service, scene)
  const failedAt = findFailedLoad(diagnosis, inside, { loadedAt, since, formerFailedLoadAt })
  const failedLoadAt = (failedAt ?? 0) > passedAt - ROUNDING_MS ? failedAt : undefined
  const checks = (scene.checks ?? []).filter(({ check }) => machineOf(check) === problem.object)
  const newPort = state && findNewPort(diagnosis, state, checks, inside)
  const observe = (suspect: Candidate): Pick<Suspect, 'effect' | 'newPort'> => {
    const effect = judgeEffect(suspect, diagnosis, { flaw: loggedFlaw, newPort })
    if (effect !== 'runs-cleanly') return { effect }
    // A check that has passed with a change in effect does not fail by that change.
    const isInEffect = Math.max(suspect.at, loadedAt) > passedAt - ROUNDING_MS
    return isInEffect && suspect.isOwn ? { effect, newPort } : {}
  }
  return weighChanges(candidates, { since, flaw, failedLoadAt }, observe).map((one) =>
    isKeyOf('node', one.machine) ? { ...one, isOfService: true } : nameOnNode(one, scene),
  )
}

/** A revert that has led to another error was undone, so only its job still has the error that names the second fault. */
export const listInsideSuspects = (problem: FailingProblem, scene: OutageScene): Candidate[] => {
  const furthest = findFurthest(listVain(problem.object, problem, scene))
  const present = listCandidates(problem, scene)
  if (!furthest) return joinClosed(present.sort(compareSuspects))
  const named = listCandidates(problem, scene, toNextError(furthest)).filter(
    (one) => one.evidence === 'named' && one.machine === problem.object && canFollow(one, furthest),
  )
  const parts = named.flatMap(listParts)
  // While the present error names what has gone back, no other revert can help without it.
  const isNeeded = present.some((one) => one.evidence === 'named' && wasPartOf(one, furthest))
  return joinClosed([...present, ...named].sort(compareSuspects)).map((one) =>
    one.machine === problem.object &&
    canFollow(one, furthest) &&
    (isNeeded || listParts(one).some((part) => parts.includes(part)))
      ? { ...one, liesBehind: furthest.reverted }
      : one,
  )
}
