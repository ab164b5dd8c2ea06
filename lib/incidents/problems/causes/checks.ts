/**
 * Puts the checks into the graph of causes: a failed check that another problem explains is listed there, and has
 * no problem of its own. Pure.
 */

import { minutes } from '../../../base/clock.ts'
import { groupBy } from '../../../base/group-by.ts'
import { harmless } from '../../../base/sanitize.ts'
import { machineOf } from '../../../cluster/checks/define.ts'
import { splitCheckName } from '../../../cluster/checks/names.ts'
import type { CheckState } from '../../../cluster/checks/types.ts'
import { diagnosisOf, problemOfService } from '../../diagnosis/evidence/collect.ts'
import { guestOf, isTroubled, namesOf } from '../../diagnosis/evidence/failing-checks.ts'
import { groupFailingChecks, isListedIn } from '../../diagnosis/evidence/groups.ts'
import { listChecksOf } from '../../diagnosis/evidence/need-states.ts'
import { parentIn, serviceOf } from '../../diagnosis/evidence/target.ts'
import { type Diagnosis, listDiagnoses } from '../../diagnosis/record.ts'
import { isOpen } from '../../diagnosis/scene.ts'
import { findFailed } from '../../diagnosis/service-kinds.ts'
import type { Problem } from '../problems.ts'
import { findingOf } from '../subjects/checks.ts'
import type { Finding, Scene } from '../types.ts'
import { essentialLine } from '../words.ts'
import { createCauses, GUEST_DOWN, isSilent } from './behind-check.ts'
import { findBrokenWay } from './broken-way.ts'
import type { CauseGraph, CauseLink } from './graph.ts'

const DOWN = [...GUEST_DOWN, 'quorum.lost', 'node.lost', 'node.down', 'storage.away']

/** A cluster that was silent within `FLAP_MS` may be so again, which shows up to `LAG_MS` after a check fails. */
const FLAP_MS = minutes(10)
const LAG_MS = minutes(2)

export type TracedChecks = {
  /** An outage keeps only the checks that nothing else explains, so that only they decide its step. */
  problems: Problem[]
  links: CauseLink[]
  /** Lists each check in the problem at the root of its failure. */
  listIn(graph: CauseGraph): Problem[]
}

export const traceChecks = (found: Problem[], scene: Scene): TracedChecks => {
  const { checks = [] } = scene
  const outages = groupFailingChecks(scene)
  const isCutOff = isOwnNetworkDown(checks, scene)
  const watched = listWatched(found, scene)
  const findCause = createCauses(
    found.filter(({ id }) => !watched.has(id)),
    scene,
    outages,
    isCutOff,
  )
  // While every check passes, only something that is down can affect one.
  const isCalm = outages.length === 0 && !found.some(({ kind }) => DOWN.includes(kind))
  const causes = new Map(isCalm ? [] : checks.map((state) => [state, findCause(state)]))
  const outageOf = new Map(outages.flatMap((one) => one.states.map((state) => [state, one])))
  const unexplained = new Map(
    outages.map(({ id, states }) => [id, states.filter((state) => !causes.get(state))]),
  )
  const doubtful = doubtfulIn(scene).map(({ check }) => harmless(check.name))

  const narrow = (problem: Problem): Problem[] => {
    const { id, kind } = problem
    // A passing check says nothing about Docker's own test, which may ask for more.
    if (watched.has(id) && problem.cause !== 'unhealthy')
      return [{ ...problem, mayRepair: false, isLeftToCheck: true }]
    const own = unexplained.get(id) ?? []
    if (own.length === 0) return [problem]
    const outage = outageOf.get(own[0]!)!
    const isWhole = own.length === outage.states.length
    return (isWhole ? [problem] : findingOf({ ...outage, states: own }, scene)).map((finding) => ({
      ...finding,
      id,
      kind,
      isWaiting: finding.isWaiting || own.every((state) => awaitsParent(state, finding, checks)),
    }))
  }
  const narrowed = found.flatMap(narrow)
  const byId = new Map(narrowed.map((problem) => [problem.id, problem]))
  const problemBehind = (state: CheckState): Problem | undefined =>
    causes.get(state) ?? byId.get(outageOf.get(state)?.id ?? '')

  /** Returns the problem of which this one is only a symptom. */
  const findSource = (problem: Problem): Problem | undefined => {
    const { id, kind, object, detail = '' } = problem
    const findOutage = (fits: (diagnoses: readonly Diagnosis[]) => boolean) =>
      found.find(
        (one) => one.object === object && one.kind === 'check.down' && fits(listDiagnoses(one)),
      )
    // The outage of a guest without memory offers more memory itself.
    if (kind === 'guest.memory') return findOutage(([first]) => first?.reason === 'memory-full')
    if (watched.has(id))
      return findOutage((all) => all.some(({ service }) => service?.name === detail))
    if (unexplained.get(id)?.length === 0)
      return causes.get(outages.find((one) => one.id === id)!.states[0]!)
    if (findFailed(kind) !== 'loop') return undefined
    // An application that crashes for want of its database belongs to the incident of that database.
    const victim = listChecksOf(object, { kind: 'container', name: detail }, scene).find(
      (state) => diagnosisOf(state, scene)?.failedNeed,
    )
    return victim && causes.get(victim)
  }
  const links = narrowed.flatMap((problem): CauseLink | [] => {
    const source = findSource(problem)
    return source ? { causes: [source], effects: [problem], areSymptoms: true } : []
  })
  const way = findBrokenWay(narrowed, unexplained, scene, problemBehind)
  const isInDoubt = ({ kind, outage, mayRepair }: Problem): boolean =>
    kind === 'check.down' && !mayRepair && !!outage?.checks.every((name) => doubtful.includes(name))

  return {
    problems: way.problems.map((one) => (isInDoubt(one) ? { ...one, isWaiting: true } : one)),
    links: [...links, ...way.links],
    listIn({ problems, rootOf }) {
      const listed = groupBy(checks, (state) => rootOf(problemBehind(state)?.id ?? ''))
      return problems
        .filter(({ id, isLeftToCheck }) => !isLeftToCheck || isOpen(scene, id))
        .map((problem) => {
          const states = listed.get(problem.id)
          if (!states) return problem
          const others = states.filter((state) => !isListedIn(problem, state))
          const told = others.length > 0 ? listing(problem, others, isCutOff) : problem
          return { ...told, services: countServices(states) }
        })
    },
  }
}

/**
 * Checks whose silence may be that of Jarvis' own network: the cluster has just fallen silent too, or
 * they flap together with it, or they have not run since the first answers came back.
 */
const doubtfulIn = (scene: Scene): CheckState[] => {
  const { checks = [], snapshot, now, sinceOf } = scene
  const { failure, limit } = snapshot.parts.resources
  const silent = checks.filter(isSilent)
  if (failure?.kind === 'unreachable' && now - failure.since < limit) return silent
  const flapping = silent.filter(({ isFlapping, since }) => isFlapping && now - since < LAG_MS)
  if (flapping.length > 0 && scene.hadIncident?.('cluster.unreachable', 'cluster', now - FLAP_MS))
    return flapping
  if (sinceOf?.('cluster.unreachable cluster') === undefined) return []
  return silent.filter(({ last }) =>
    checks.some(({ status, since }) => status === 'up' && since > (last?.at ?? now)),
  )
}

/** A check of an open port passes while its service hangs, so it cannot report that. */
const isBlindTo = ({ object, outage }: Problem, scene: Scene): boolean => {
  const { reason, service } = outage?.diagnoses[0] ?? {}
  if (reason !== 'frozen' && reason !== 'deadlocked') return false
  // A check that has recovered since the look knows more than that look.
  const lookedAt = scene.inside?.(object)?.at ?? 0
  return (service ? listChecksOf(object, service, scene) : []).every(
    ({ status, last, since }) => status === 'up' && last?.code === 'ok' && since <= lookedAt,
  )
}

/** Returns the ids of the problems of units and containers that a check reports and repairs, with a better proof. */
const listWatched = (problems: readonly Problem[], scene: Scene): Set<string> => {
  const watched = new Set(
    (scene.checks ?? []).flatMap((state) => {
      const service = state.status === 'down' ? serviceOf(state) : state.owner
      const isWatching = state.check.origin !== 'environment' && !state.isOfEarlierGuest
      const guest = service && isWatching ? guestOf(state, scene) : undefined
      return service && guest ? problemOfService(service, guest) : []
    }),
  )
  return new Set(
    problems.filter((one) => watched.has(one.id) && !isBlindTo(one, scene)).map(({ id }) => id),
  )
}

/** The check that it depends on has failed and is not down yet, or has not run since. */
const awaitsParent = (
  state: CheckState,
  { isCertain }: Finding,
  checks: readonly CheckState[],
): boolean => {
  const { last, status, check } = parentIn(checks, state) ?? {}
  if (!last || status === 'down' || last.code === 'cannot-run' || check?.type === 'push')
    return false
  return last.code !== 'ok' || (last.at < state.since && !isCertain)
}

/** Environments are for trying things, so nobody misses their services. */
const countServices = (states: readonly CheckState[]): number =>
  new Set(states.filter(({ check }) => check.origin !== 'environment')).size

const listing = (problem: Problem, states: readonly CheckState[], isCutOff: boolean): Problem => {
  const names = namesOf(states, 30)
  // The headline names the application already, which does not affect itself.
  const { application } = splitCheckName(problem.outage?.serviceName ?? '')
  const others = states.filter(
    ({ check }) => splitCheckName(check.name).application !== application,
  )
  const sentence = others.length > 0 ? `This affects ${namesOf(others, 30)}.` : ''
  const line = essentialLine('Affected services', names, sentence)
  const matters = states.some((state) => isTroubled(state) && state.check.origin !== 'environment')
  return {
    ...problem,
    affected: states.map(({ check }) => check.name),
    evidence: [...problem.evidence, { ...line, key: 'affected' }],
    ...(matters && problem.severity !== 'info' && { severity: 'crit' }),
    ...(matters && problem.kind !== 'check.down' && { isCertain: true }),
    ...(isCutOff &&
      problem.kind === 'cluster.unreachable' && {
        says: 'is not responding, nor is any other host: the network of Jarvis is probably down',
        nextStep: 'Check the network of the machine that runs Jarvis.',
      }),
  }
}

/** No check gets an answer, also of a host outside the cluster. */
const isOwnNetworkDown = (checks: readonly CheckState[], { snapshot }: Scene): boolean => {
  const remote = checks.filter(
    ({ check: { host, origin } }) =>
      host && origin !== 'environment' && !/^(?:127\.|::1$|localhost$)/.test(host),
  )
  const isOutside = ({ check }: CheckState) =>
    !machineOf(check) && !snapshot.nodes.some(({ address }) => address === check.host)
  return remote.every(isSilent) && remote.some(isOutside)
}
