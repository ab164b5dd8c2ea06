/** Finds the files, packages and images that have changed since a service worked. */

import { isKeyOf, keyOf, parseKey } from '../../../base/keys.ts'
import { isBelow, nameOf } from '../../../base/sanitize.ts'
import {
  listReadableSnapshots,
  selectInBackup,
  withoutCopiedData,
} from '../../../cluster/changes/baseline/backups.ts'
import { findBindOf, toNodePath } from '../../../cluster/changes/bound-folders.ts'
import { findArea, isLeftToBaseline } from '../../../cluster/changes/node-files.ts'
import type { ServiceState } from '../../../cluster/changes/services/types.ts'
import type { Change, TimeSpan } from '../../../cluster/changes/types.ts'
import { machineOf } from '../../../cluster/checks/define.ts'
import type { ExaminedService, ServiceOwner } from '../../../cluster/inside/types.ts'
import { findGuest } from '../../../cluster/state/find-guest.ts'
import { isMachineKey } from '../../../cluster/state/machines.ts'
import { findError, type ServiceError } from '../errors/decisive-line.ts'
import { isListedIn } from '../evidence/groups.ts'
import { listNeedStates } from '../evidence/need-states.ts'
import { examinedIn, isSameService, serviceOf } from '../evidence/target.ts'
import { listNeeded } from '../needs.ts'
import { meaningOf } from '../reasons.ts'
import type { Diagnosis, Suspect } from '../record.ts'
import type { OutageScene } from '../scene.ts'
import { hasReadItsData, sparesOwner } from './cleared.ts'
import { joinDifferences } from './differences.ts'
import { findNewPort, judgeEffect } from './effect.ts'
import { ROUNDING_MS } from './inquiry.ts'
import { isNewKernel } from './node.ts'
import { findFailedLoad, findPassedAt, recallFailedLoad } from './onset.ts'
import { listOpenChanges } from './open-changes.ts'
import type { Candidate, FailingProblem } from './types.ts'
import { type Involved, weighChanges } from './weigh.ts'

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

/** A unit without a port of its own, such as Docker's, can still fail by a file or package of the whole guest. */
const toUnrecorded = ({ kind, name }: ServiceOwner): ServiceState => ({
  kind,
  name,
  roots: [],
  packages: [],
  libraries: [],
  versions: {},
})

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
export const listCandidates = (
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
    const states = comparison ? listStates(machine, scene) : []
    const differences = withoutCopiedData(comparison?.files ?? [], changes, machine, states)
      .filter((one) => !isKeyOf('node', machine) || isLeftToBaseline(one))
      .filter((one) => !(hasAccess && one.sparesOwner))
    const inBackup = selectInBackup(differences, changes, machine, states)
    const log = isOfNeed || nextError ? '' : listNewLines(examined, passedAt)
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
      hasReadItsData: hasAccess,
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
  return weighChanges(candidates, { since, flaw: loggedFlaw, failedLoadAt }, observe).map((one) =>
    isKeyOf('node', one.machine) ? { ...one, isOfService: true } : nameOnNode(one, scene),
  )
}
