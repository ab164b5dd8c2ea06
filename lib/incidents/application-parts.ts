/**
 * Gives an application one incident. The problem of each failed part is tracked by itself, so that each part has to
 * prove its recovery. One of those problems leads: the incident has its words and its repair. Pure.
 */

import { minutes } from '../base/clock.ts'
import { someOf } from '../base/format.ts'
import { nameOf } from '../base/sanitize.ts'
import { splitKey } from '../base/sites.ts'
import { findByCheck, findByService } from '../cluster/applications/find.ts'
import type { Application } from '../cluster/applications/types.ts'
import { CORE, isCoreInDoubt } from '../cluster/inside/home-assistant.ts'
import { isListedIn } from './diagnosis/evidence/groups.ts'
import { isStore } from './diagnosis/needs.ts'
import { isStrong, listDiagnoses, listSuspects } from './diagnosis/record.ts'
import { isOnItsWay } from './diagnosis/same-fault.ts'
import { asItsSiteSees } from './in-site.ts'
import { failedServiceOf } from './problems/failed-service.ts'
import type { Problem } from './problems/problems.ts'
import type { Scene } from './problems/types.ts'
import { byUrgency } from './problems/urgency.ts'
import { essentialLine } from './problems/words.ts'
import { decideStep } from './repairs/decide.ts'
import { identityOf } from './site-watch.ts'
import type { Incident } from './store.ts'
import type { Tracked } from './track.ts'

type PartProblem = Pick<Problem, 'id' | 'kind' | 'object' | 'outage'>

/** `incidents` are the open ones of the application. */
export type FailedApplication = { lead: Tracked; others: Tracked[]; incidents: Incident[] }

/** A try to repair a problem, which has ended at this time (ms). */
export type EndedRepair = { incident: number; problem: string; endedAt: number }

/** A part that Jarvis can start leads for this long, so that a part which stays broken blocks no other repair. */
const TURN_MS = minutes(5)

/** An outage of several applications belongs to none of them, and neither does a check that may be mistyped. */
const findApplication = (part: PartProblem, scene: Scene): Application | undefined => {
  const service = failedServiceOf(identityOf(part))
  if (!service && part.kind !== 'check.down') return undefined
  const applications = scene.applicationsOf?.(splitKey(part.object).key)
  if (service) return findByService(applications, service)
  const found = (scene.checks ?? [])
    .filter((state) => state.hasPassed && isListedIn(part, state))
    .flatMap(({ check }) => findByCheck(applications, check.name) ?? [])
  return found.every(({ id }) => id === found[0]?.id) ? found[0] : undefined
}

/**
 * Lists the checks that keep the incident of a part open although its application has no problem of its own left.
 * A fault of its guest may explain them, or a task may excuse them.
 */
export const listAwaitedChecks = (
  part: PartProblem,
  problems: readonly Problem[],
  scene: Scene,
): string[] => {
  const application = findApplication(part, scene)
  if (!application || problems.some((one) => findApplication(one, scene)?.id === application.id))
    return []
  const inside = scene.inside?.(splitKey(part.object).key)
  const isCore = application.services[0]?.name === CORE
  return (scene.checks ?? [])
    .filter(({ check, hasPassed }) => hasPassed && application.checks.includes(check.name))
    .filter(
      ({ status, since }) =>
        status === 'down' || (status === 'up' && isCore && isCoreInDoubt(inside, since)),
    )
    .map(({ check }) => check.name)
}

const chooseLead = (
  parts: readonly Tracked[],
  incidents: readonly Incident[],
  repairs: readonly EndedRepair[],
  scene: Scene,
): Tracked => {
  const { now } = scene
  const findIncident = ({ id }: Problem): Incident | undefined =>
    incidents.find(({ problem }) => problem === id)
  const isDatabase = ({ problem }: Tracked): boolean =>
    listDiagnoses(problem).some(({ service }) => service && isStore(service))
  const isMain = ({ problem }: Tracked): boolean =>
    failedServiceOf(problem)?.name === findApplication(problem, scene)?.services[0]?.name
  const isUntried = ({ problem, since }: Tracked): boolean =>
    !repairs.some((one) => one.problem === problem.id && one.endedAt >= since)
  // A part that has waited for the repair of another one gets its turn afterwards.
  const hasWaited = (part: Tracked): boolean =>
    isUntried(part) && repairs.some(({ endedAt }) => now - endedAt < TURN_MS)
  const hasTurn = (part: Tracked): boolean =>
    (now - part.since < TURN_MS || hasWaited(part)) &&
    decideStep('service', { now, outage: part.problem.outage }).when === 'now'
  // Each preference narrows the choice, unless no part meets it.
  const preferences: ((part: Tracked) => boolean)[] = [
    ({ phase }) => phase !== 'clearing',
    ({ phase }) => phase !== 'uncertain',
    (part) => part.phase !== 'pending' || (incidents.length > 0 && hasTurn(part)),
    ({ problem }) => findIncident(problem)?.stage === 'acting',
    ({ problem }) => !problem.partOf && !scene.isMuted?.(identityOf(problem)),
    ({ problem }) => problem.severity !== 'info',
    ({ problem }) => !isOnItsWay(problem),
    hasTurn,
    (part) => hasTurn(part) && isUntried(part),
    ({ problem }) => problem.severity === 'crit',
    ({ problem }) => listSuspects(problem).some(isStrong),
    ({ problem }) => listDiagnoses(problem)[0]?.cause === 'crashed',
    (part) => isDatabase(part) && !isOnItsWay(part.problem),
    (part) => isMain(part) && !isOnItsWay(part.problem),
    ({ problem }) => findIncident(problem) !== undefined,
  ]
  let left = parts
  for (const isPreferred of preferences) if (left.some(isPreferred)) left = left.filter(isPreferred)
  return left[0]!
}

/** A part that only has to prove its recovery adds nothing to what the incident has told. */
const keepAccount = ({ problem, phase }: Tracked, incident: Incident | undefined): Problem =>
  incident && problem.kind !== 'check.down' && (isOnItsWay(problem) || phase === 'uncertain')
    ? { ...problem, name: incident.name, keepsWords: true }
    : problem

/** The lead speaks for the whole application, so it is as urgent as any part, and names the other parts. */
const speakFor = (lead: Problem, others: readonly Tracked[]): Problem => {
  const failing = others
    .filter(({ phase, problem }) => phase === 'present' && !problem.partOf)
    .map(({ problem }) => problem)
  if (failing.length === 0) return lead
  const { severity } = [lead, ...failing].sort(byUrgency)[0]!
  const affected = failing.flatMap((one) => [
    ...(one.outage?.checks ?? []),
    ...(one.affected ?? []),
  ])
  const names = failing
    .filter((one) => !isOnItsWay(one))
    .flatMap((one) => failedServiceOf(one)?.name ?? [])
    .filter((name) => name !== failedServiceOf(lead)?.name)
  const parts = someOf([...new Set(names)].map((name) => nameOf(name)))
  const lines =
    names.length > 0 ? [essentialLine('Also failing', parts, `The failure includes ${parts}.`)] : []
  return {
    ...lead,
    severity,
    affected: affected.length > 0 ? [...(lead.affected ?? []), ...affected] : lead.affected,
    evidence: [...lead.evidence, ...lines],
  }
}

/** Takes the problems and the open incidents of one site. A problem with a runbook of the owner keeps its own incident. */
export const listFailedApplications = (
  tracked: ReadonlyMap<string, Tracked>,
  open: readonly Incident[],
  repairs: readonly EndedRepair[],
  scene: Scene,
): FailedApplication[] => {
  const groups = new Map<string | undefined, { parts: Tracked[]; incidents: Incident[] }>()
  for (const part of tracked.values()) {
    const id = findApplication(part.problem, scene)?.id
    if (!id || scene.hasOwnRunbook?.(asItsSiteSees(part.problem))) continue
    if (!groups.has(id)) groups.set(id, { parts: [], incidents: [] })
    groups.get(id)!.parts.push(part)
  }
  for (const incident of open) {
    const part = tracked.get(incident.problem)
    const problem = part?.problem ?? { ...incident, id: incident.problem }
    const group = groups.get(findApplication(problem, scene)?.id)
    if (!part || group?.parts.includes(part)) group?.incidents.push(incident)
  }
  return [...groups.values()].map(({ parts, incidents }) => {
    const own = repairs.filter(({ incident }) => incidents.some(({ id }) => id === incident))
    const chosen = chooseLead(parts, incidents, own, scene)
    const others = parts.filter((one) => one !== chosen)
    const problem = speakFor(keepAccount(chosen, incidents[0]), others)
    // An application that is already reported needs no second confirmation.
    const phase = chosen.phase === 'pending' && incidents.length > 0 ? 'present' : chosen.phase
    return {
      lead: { ...chosen, phase, problem },
      others,
      incidents,
    }
  })
}
