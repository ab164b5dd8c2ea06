/**
 * One cause, one incident: follows each check to its unit or container, guest, storage and node. A failed
 * check that another problem explains is listed there, and has no problem of its own. Pure.
 */
import { minutes } from '../base/clock.ts'
import { keyOf } from '../base/keys.ts'
import type { CheckState, ResultCode } from '../checks/types.ts'
import type { GuestState } from '../cluster/state/types.ts'
import type { Problem } from './problems.ts'
import { guestKey, shareOf, storageKey } from './scene.ts'
import { guestOf, isTroubled, namesOf, outagesIn } from './subjects/checks.ts'
import type { Scene } from './types.ts'

/** A problem that is older than this when a check fails was reported without it, and may be acknowledged. */
const SAME_OUTAGE_MS = minutes(10)
const GUEST_DOWN = ['guest.crashed', 'guest.stopped', 'guest.io-error', 'guest.panicked']
const DOWN = [...GUEST_DOWN, 'quorum.lost', 'node.lost', 'node.down', 'storage.away']
const SILENCE = new Set<ResultCode | undefined>(['timeout', 'unreachable', 'no-resolver'])

const isSilent = ({ status, last }: CheckState): boolean =>
  status === 'down' && SILENCE.has(last?.code)

export const withOneCause = (problems: Problem[], scene: Scene): Problem[] => {
  const { checks = [] } = scene
  if (checks.length === 0) return problems
  const outages = outagesIn(scene)
  const isCutOff = isOwnNetworkDown(checks, scene)
  const causeOf = createCauses(problems, scene, outages, isCutOff)
  const affected = new Map<Problem, CheckState[]>()
  // While every check passes, only something that is down can affect one.
  const isCalm = outages.size === 0 && !problems.some(({ kind }) => DOWN.includes(kind))
  for (const state of isCalm ? [] : checks) {
    const cause = causeOf(state)
    if (cause) affected.set(cause, [...(affected.get(cause) ?? []), state])
  }
  // The check of a unit reports and repairs it, with a better proof.
  const watched = new Set(
    checks.flatMap(({ check, owner }) =>
      owner && check.origin !== 'environment'
        ? `guest.unit-failed guest/${check.guest} ${owner.name}`
        : [],
    ),
  )
  return problems.flatMap((problem) => {
    const isExplained =
      problem.kind === 'check.down' &&
      outages.get(problem.object)?.every((state) => (causeOf(state) ?? problem) !== problem)
    if (isExplained || watched.has(problem.id))
      return scene.sinceOf?.(problem.id) === undefined ? [] : { ...problem, mayRepair: false }
    const states = affected.get(problem)
    const own = problem.kind === 'check.down' ? outages.get(problem.object) : undefined
    if (!states && !own) return problem
    const services = countServices([...(own ?? []), ...(states ?? [])])
    return { ...(states ? listing(problem, states, isCutOff) : problem), services }
  })
}

/** Environments are for trying things, so nobody misses their services. */
const countServices = (states: readonly CheckState[]): number =>
  new Set(states.filter(({ check }) => check.origin !== 'environment')).size

const listing = (problem: Problem, states: readonly CheckState[], isCutOff: boolean): Problem => {
  const matters = states.some((state) => isTroubled(state) && state.check.origin !== 'environment')
  return {
    ...problem,
    evidence: [...problem.evidence, { label: 'Affected services', value: namesOf(states, 30) }],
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
    !check.guest && !snapshot.nodes.some(({ address }) => address === check.host)
  return remote.every(isSilent) && remote.some(isOutside)
}

/** Returns the function that finds the deepest problem behind a check. */
const createCauses = (
  problems: readonly Problem[],
  scene: Scene,
  outages: ReadonlyMap<string, CheckState[]>,
  isCutOff: boolean,
) => {
  const { checks = [], snapshot, probes } = scene
  const byKey = new Map<string, Problem[]>()
  for (const problem of problems) {
    const key = `${problem.kind} ${problem.object}`
    byKey.set(key, [...(byKey.get(key) ?? []), problem])
  }
  const on = (object: string, ...kinds: string[]): Problem[] =>
    kinds.flatMap((kind) => byKey.get(`${kind} ${object}`) ?? [])
  const ofNode = (name: string) => [
    ...on(keyOf('node', name), 'node.lost', 'node.down').filter(({ partOf }) => !partOf),
    ...on('cluster', 'quorum.lost').filter(({ nodes }) => nodes?.includes(name)),
  ]
  const away = snapshot.storages.filter((storage) =>
    byKey.has(`storage.away ${storageKey(storage)}`),
  )
  const configs = probes.cluster('storageConfigs')
  const unreachable = on('cluster', 'cluster.unreachable').filter(
    ({ cause }) => cause === 'unreachable',
  )

  const depriving = problems.filter(({ guests }) => guests?.length)

  const behindGuest = (guest: GuestState, state: CheckState): Problem[] => {
    const key = guestKey(guest)
    const used = scene.storagesOf?.(guest.vmid) ?? []
    const lost = away.filter(
      ({ storage, nodes }) => used.includes(storage) && nodes.includes(guest.node),
    )
    const outside = [
      ...ofNode(guest.node),
      ...lost.flatMap((storage) => on(storageKey(storage), 'storage.away')),
      ...on(key, ...GUEST_DOWN),
    ]
    if (!isTroubled(state)) return outside
    return [
      ...outside,
      ...depriving
        .filter(
          ({ object, guests }) =>
            object === keyOf('node', guest.node) && guests?.includes(guest.vmid),
        )
        .filter(({ kind }) => kind !== 'bridge.no-port' || isSilent(state)),
      ...((shareOf(guest.disk) ?? 0) >= 0.99 ? on(key, 'guest.disk') : []),
      ...on(key, 'guest.filesystem').filter(({ severity }) => severity === 'crit'),
      ...on(key, 'guest.docker-loop').filter(({ detail }) => detail === state.owner?.name),
    ]
  }

  /** The host of the check is a node, or the server of a storage. */
  const behindHost = ({ check: { host } }: CheckState): Problem[] => {
    const serves = (name: string) =>
      configs.isKnown &&
      configs.value.some(({ storage, server }) => storage === name && server === host)
    return host === undefined
      ? []
      : [
          ...snapshot.nodes
            .filter(({ address }) => address === host)
            .flatMap(({ name }) => ofNode(name)),
          ...away
            .filter(({ storage }) => serves(storage))
            .flatMap((one) => on(storageKey(one), 'storage.away')),
        ]
  }

  const directCause = (state: CheckState): Problem | undefined => {
    const guest = guestOf(state, scene)
    const isInCluster = guest || snapshot.nodes.some(({ address }) => address === state.check.host)
    return [
      ...(isSilent(state) && (isInCluster || isCutOff) ? unreachable : []),
      ...(guest ? behindGuest(guest, state) : behindHost(state)),
    ].find(
      ({ id }) =>
        !isTroubled(state) || (scene.sinceOf?.(id) ?? scene.now) > state.since - SAME_OUTAGE_MS,
    )
  }

  const problemOf = new Map(
    [...outages].flatMap(([object, states]) =>
      states.map((state) => [state, on(object, 'check.down')[0]]),
    ),
  )
  const byName = new Map(checks.map((state) => [state.check.name.toLowerCase(), state]))
  const deadResolver = checks.find(
    ({ check, status }) => check.type === 'dns' && check.host && status === 'down',
  )
  const parentOf = ({ check, last }: CheckState): CheckState | undefined =>
    (last?.code === 'no-resolver' ? deadResolver : undefined) ??
    byName.get(check.dependsOn?.toLowerCase() ?? '')

  return (state: CheckState): Problem | undefined => {
    const chain = [state]
    for (let next = parentOf(state); next?.status === 'down'; next = parentOf(next)) {
      // Checks that depend on each other explain nothing.
      if (chain.includes(next)) return directCause(state)
      chain.push(next)
    }
    const deeper = chain.slice(1).map((one) => directCause(one) ?? problemOf.get(one))
    const cause = deeper.findLast(Boolean) ?? directCause(state)
    return cause === problemOf.get(state) ? undefined : cause
  }
}
