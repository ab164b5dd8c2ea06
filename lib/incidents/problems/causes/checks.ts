/**
 * One cause, one incident: a failed check that another problem explains is listed there, and has no problem
 * of its own. Pure.
 */

import { minutes } from '../../../base/clock.ts'
import { harmless } from '../../../base/sanitize.ts'
import { machineOf } from '../../../cluster/checks/define.ts'
import { splitCheckName } from '../../../cluster/checks/names.ts'
import type { CheckState } from '../../../cluster/checks/types.ts'
import { diagnosisOf, problemOfService } from '../../diagnosis/evidence/collect.ts'
import { guestOf, isTroubled, namesOf } from '../../diagnosis/evidence/failing-checks.ts'
import { groupFailingChecks } from '../../diagnosis/evidence/groups.ts'
import { listChecksOf } from '../../diagnosis/evidence/need-states.ts'
import { parentIn, serviceOf } from '../../diagnosis/evidence/target.ts'
import { findFailed } from '../../diagnosis/service-kinds.ts'
import { asPartOf } from '../part-of.ts'
import type { Problem } from '../problems.ts'
import { findingOf } from '../subjects/checks.ts'
import type { Finding, Scene } from '../types.ts'
import { essentialLine } from '../words.ts'
import { createCauses, GUEST_DOWN, isSilent } from './behind-check.ts'
import { withOneBrokenWay } from './broken-way.ts'

const DOWN = [...GUEST_DOWN, 'quorum.lost', 'node.lost', 'node.down', 'storage.away']

/** A cluster that was silent within `FLAP_MS` may be so again, which shows up to `LAG_MS` after a check fails. */
const FLAP_MS = minutes(10)
const LAG_MS = minutes(2)

export const withOneCause = (problems: Problem[], scene: Scene): Problem[] => {
  const { checks = [] } = scene
  if (checks.length === 0) return problems
  const outages = groupFailingChecks(scene)
  const isCutOff = isOwnNetworkDown(checks, scene)
  const watched = watchedIn(scene)
  // A check of an open port passes while its service hangs, so it cannot report that.
  for (const { id, outage, object } of problems.filter(({ id }) => watched.has(id))) {
    const { reason, service } = outage?.diagnoses[0] ?? {}
    const own = service ? listChecksOf(object, service, scene) : []
    // A check that has recovered since the look knows more than that look.
    const lookedAt = scene.inside?.(object)?.at ?? 0
    const isBlind = own.every(
      ({ status, last, since }) => status === 'up' && last?.code === 'ok' && since <= lookedAt,
    )
    if (isBlind && (reason === 'frozen' || reason === 'deadlocked')) watched.delete(id)
  }
  const candidates = problems.filter(({ id }) => !watched.has(id))
  const causeOf = createCauses(candidates, scene, outages, isCutOff)
  const affected = new Map<string, CheckState[]>()
  // While every check passes, only something that is down can affect one.
  const isCalm = outages.length === 0 && !problems.some(({ kind }) => DOWN.includes(kind))
  for (const state of isCalm ? [] : checks) {
    const id = causeOf(state)?.id
    if (id) affected.set(id, [...(affected.get(id) ?? []), state])
  }
  const unexplained = new Map(
    outages.map(({ id, states }) => [id, states.filter((state) => !causeOf(state))]),
  )

  const withAffected = (problem: Problem, own: readonly CheckState[] = []): Problem => {
    const states = affected.get(problem.id)
    if (!states && own.length === 0) return problem
    const services = countServices([...own, ...(states ?? [])])
    return { ...(states ? listing(problem, states, isCutOff) : problem), services }
  }
  /** It keeps only the checks that nothing else explains, so that only they decide its step. */
  const judgeOutage = (problem: Problem): Problem[] => {
    const outage = outages.find(({ id }) => id === problem.id)
    // Its checks pass, and it only stays for the last steps of its repair.
    if (!outage) return [problem]
    const [all, own] = [outage.states, unexplained.get(problem.id)!]
    if (own.length === 0) return asPartOf(problem, causeOf(all[0]!)!, scene)
    const { id, kind } = problem
    const found = own.length < all.length ? findingOf({ ...outage, states: own }, scene) : [problem]
    return found.map((finding) => ({
      ...withAffected({ ...finding, id, kind }, own),
      isWaiting: finding.isWaiting || own.every((state) => awaitsParent(state, finding, checks)),
    }))
  }
  const judgeWatched = (problem: Problem): Problem[] => {
    const ofGuest = problems.filter(
      ({ kind, object }) => kind === 'check.down' && object === problem.object,
    )
    const outage = ofGuest.find((one) =>
      one.outage?.diagnoses.some(({ service }) => service?.name === problem.detail),
    )
    if (outage) return asPartOf(problem, outage, scene)
    // A passing check says nothing about Docker's own test, which may ask for more.
    if (problem.cause === 'unhealthy') return [problem]
    return scene.sinceOf?.(problem.id) === undefined
      ? []
      : [{ ...problem, mayRepair: false, isLeftToCheck: true }]
  }
  // The outage of a guest without memory offers more memory itself.
  const judgeMemory = (problem: Problem): Problem[] => {
    const outage = problems.find(
      (one) => one.object === problem.object && one.outage?.diagnoses[0]?.reason === 'memory-full',
    )
    return outage ? asPartOf(problem, outage, scene) : [problem]
  }
  // An application that crashes for want of its database belongs to the incident of that database.
  const judgeLoop = (problem: Problem): Problem[] => {
    const service = { kind: 'container', name: problem.detail ?? '' } as const
    const victim = listChecksOf(problem.object, service, scene).find(
      (state) => diagnosisOf(state, scene)?.failedNeed,
    )
    const cause = victim && causeOf(victim)
    return cause && cause.id !== problem.id
      ? asPartOf(problem, cause, scene)
      : [withAffected(problem)]
  }
  const judged = problems.flatMap((problem) => {
    if (problem.kind === 'guest.memory') return judgeMemory(problem)
    if (watched.has(problem.id)) return judgeWatched(problem)
    if (findFailed(problem.kind) === 'loop') return judgeLoop(problem)
    return problem.kind === 'check.down' ? judgeOutage(problem) : withAffected(problem)
  })
  const problemBehind = (state: CheckState): Problem | undefined => {
    const outage = outages.find(({ states }) => states.includes(state))
    return causeOf(state) ?? judged.find(({ id }) => id === outage?.id)
  }
  if (outages.length === 0) return judged
  const doubtful = doubtfulIn(scene).map(({ check }) => harmless(check.name))
  return withOneBrokenWay(judged, unexplained, scene, problemBehind).map((problem) =>
    problem.kind === 'check.down' &&
    problem.outage?.checks.every((name) => doubtful.includes(name)) &&
    !problem.mayRepair
      ? { ...problem, isWaiting: true }
      : problem,
  )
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

/** The problems of units and containers that a check reports and repairs, with a better proof. */
const watchedIn = (scene: Scene): Set<string> =>
  new Set(
    (scene.checks ?? []).flatMap((state) => {
      const service = state.status === 'down' ? serviceOf(state) : state.owner
      const isWatching = state.check.origin !== 'environment' && !state.isOfEarlierGuest
      const guest = service && isWatching ? guestOf(state, scene) : undefined
      return service && guest ? problemOfService(service, guest) : []
    }),
  )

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
