/** Follows a check to its unit or container, guest, storage and node, and finds the problem behind it. Pure. */

import { isDeepStrictEqual } from 'node:util'
import { keyOf } from '../../../base/keys.ts'
import type { CheckState, ResultCode } from '../../../cluster/checks/types.ts'
import { machineKey } from '../../../cluster/machine.ts'
import type { MachineState } from '../../../cluster/state/machines.ts'
import {
  checksOf,
  checksThrough,
  diagnosisOf,
  evidenceFor,
  failedServicesIn,
  problemOfService,
  proxyGuestOf,
} from '../../diagnosis/evidence/collect.ts'
import { guestOf, isOfSameOutage, isTroubled } from '../../diagnosis/evidence/failing-checks.ts'
import type { CheckGroup } from '../../diagnosis/evidence/groups.ts'
import { listChecksOf, proxySiteOf } from '../../diagnosis/evidence/need-states.ts'
import { serviceOf } from '../../diagnosis/evidence/target.ts'
import type { NeededService } from '../../diagnosis/record.ts'
import { shareOf } from '../../diagnosis/scene.ts'
import { nameKind, SERVICE_KINDS } from '../../diagnosis/service-kinds.ts'
import type { Problem } from '../problems.ts'
import { storageKey } from '../scene.ts'
import type { Scene } from '../types.ts'

export const GUEST_DOWN = [
  'guest.crashed',
  'guest.stopped',
  'guest.io-error',
  'guest.panicked',
  'guest.frozen-disks',
]
const CUTTING_OFF = ['bridge.no-port', 'bridge.loose-ports', 'docker.blocks']
const SILENCE = new Set<ResultCode | undefined>(['timeout', 'unreachable', 'no-resolver'])

export const isSilent = ({ status, last }: CheckState): boolean =>
  status === 'down' && SILENCE.has(last?.code)

/** One certificate may serve the checks of several guests. Returns the check that it failed first, if that is another one. */
const findFirstWithCertificate = (
  state: CheckState,
  checks: readonly CheckState[],
): CheckState | undefined => {
  const { code, certificate } = state.last ?? {}
  if (code !== 'certificate' || !certificate) return undefined
  const [first] = checks
    .filter(({ status, last }) => status === 'down' && last?.code === code)
    .filter(({ last }) => isDeepStrictEqual(last?.certificate, certificate))
    .sort((a, b) => a.since - b.since)
  return first === state ? undefined : first
}

/** Returns the function that finds the deepest problem behind a check. */
export const createCauses = (
  problems: readonly Problem[],
  scene: Scene,
  outages: readonly CheckGroup[],
  isCutOff: boolean,
) => {
  const { checks = [], snapshot, probes } = scene
  const byKey = new Map<string, Problem[]>()
  for (const problem of problems) {
    const key = `${problem.kind} ${problem.object}`
    byKey.set(key, [...(byKey.get(key) ?? []), problem])
  }
  const byId = new Map(problems.map((problem) => [problem.id, problem]))
  const on = (object: string, ...kinds: string[]): Problem[] =>
    kinds.flatMap((kind) => byKey.get(`${kind} ${object}`) ?? [])
  const ofNode = (name: string) => [
    ...on(keyOf('node', name), 'node.lost', 'node.down'),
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

  const behindGuest = (guest: MachineState, state: CheckState): Problem[] => {
    const key = machineKey(guest)
    const used = (guest.vmid && scene.storagesOf?.(guest.vmid)) || []
    const lost = away.filter(
      ({ storage, nodes }) => used.includes(storage) && nodes.includes(guest.node),
    )
    const outside = [
      ...ofNode(guest.node),
      ...lost.flatMap((storage) => on(storageKey(storage), 'storage.away')),
      ...on(key, ...GUEST_DOWN),
    ]
    if (!isTroubled(state)) return outside
    // Without Proxmox, Jarvis can neither see whether the guest runs, nor start it.
    if (guest.condition === 'unknown') outside.push(...on(keyOf('node', guest.node), 'node.sick'))
    outside.push(
      ...depriving
        .filter(
          ({ object, guests }) =>
            object === keyOf('node', guest.node) && guests?.some((vmid) => vmid === guest.vmid),
        )
        .filter(({ kind }) => (CUTTING_OFF.includes(kind) ? isSilent(state) : !worksInside(state))),
    )
    const diagnosis = diagnosisOf(state, scene)
    // It works inside, or fails for a reason of its own.
    if (
      diagnosis &&
      diagnosis.cause !== 'dependency' &&
      diagnosis.cause !== 'unknown' &&
      diagnosis.reason !== 'crash-loop'
    )
      return outside
    const isForNeighbour = diagnosis?.cause === 'dependency' && diagnosis.reason !== 'disk-failed'
    const loopsOf = (name: string | undefined): Problem[] =>
      on(key, nameKind('loop', guest)).filter(({ detail }) => detail === name)
    return [
      ...outside,
      ...withIds(evidenceFor(state, scene).diskFaults.flatMap(({ problem }) => problem ?? [])),
      ...((shareOf(guest.disk) ?? 0) >= 0.99 ? on(key, 'guest.disk') : []),
      ...on(key, 'guest.filesystem').filter(({ severity }) => severity === 'crit'),
      ...behindSite(state),
      ...problemsOfNeed(state),
      ...(isForNeighbour ? loopsOf(diagnosis.detail) : []),
      ...loopsOf(serviceOf(state)?.name),
      ...(isForNeighbour ? failedIn(guest, state) : []),
    ]
  }

  /** The machine to which a proxy passes on the site of the check is down. */
  const behindSite = (state: CheckState): Problem[] => {
    const { machine } = proxySiteOf(state, scene) ?? {}
    return machine ? [...ofNode(machine.node), ...on(machineKey(machine), ...GUEST_DOWN)] : []
  }

  const withIds = (ids: readonly string[]): Problem[] => ids.flatMap((id) => byId.get(id) ?? [])
  const findFailedNeed = (state: CheckState): NeededService | undefined => {
    const { cause, failedNeed } = diagnosisOf(state, scene) ?? {}
    return cause === 'dependency' ? failedNeed : undefined
  }
  const problemsOfNeed = (state: CheckState): Problem[] => {
    const need = findFailedNeed(state)
    if (!need) return []
    return on(need.machine, ...SERVICE_KINDS).filter(({ detail }) => detail === need.service.name)
  }
  const checkOfNeed = (state: CheckState): CheckState | undefined => {
    const need = findFailedNeed(state)
    return (
      need &&
      listChecksOf(need.machine, need.service, scene).find(({ status }) => status === 'down')
    )
  }
  const failedIn = (guest: MachineState, state: CheckState): Problem[] =>
    withIds(
      failedServicesIn(guest, state, scene).map((service) => problemOfService(service, guest)),
    )

  const worksInside = (state: CheckState): boolean => diagnosisOf(state, scene)?.cause === 'blocked'
  /** Its own service is not seen to be at fault. */
  const mayBeInnocent = (state: CheckState): boolean => {
    const cause = diagnosisOf(state, scene)?.cause
    return cause === 'blocked' || cause === 'unknown'
  }

  const behindProxy = (state: CheckState): Problem[] => {
    const proxy = mayBeInnocent(state) ? proxyGuestOf(state, scene) : undefined
    if (!proxy) return []
    const key = machineKey(proxy)
    const full = on(key, 'guest.filesystem').filter(({ severity }) => severity === 'crit')
    const disks = [...full, ...on(key, 'guest.read-only', 'guest.mount-missing')]
    // A guest whose service has failed still answers, if only with a refusal.
    const isDead = diagnosisOf(state, scene)?.reason === 'proxy-dead' && !isSilent(state)
    const failed = isDead ? [...failedIn(proxy, state), ...disks] : []
    return [...ofNode(proxy.node), ...on(key, ...GUEST_DOWN), ...failed]
  }

  /** The check of the proxy itself, if that is down for a reason of its own. */
  const proxyCheckOf = (state: CheckState): CheckState | undefined => {
    if (diagnosisOf(state, scene)?.reason !== 'proxy-dead') return undefined
    const proxy = proxyGuestOf(state, scene)
    const candidates = proxy
      ? checksOf(proxy, scene)
      : checksThrough(state, scene).filter(({ owner }) => owner)
    // Where the address is known to be that of the proxy, its own check needs no proof.
    return candidates.find(
      (one) =>
        one.status === 'down' &&
        (proxy ? diagnosisOf(one, scene)?.reason !== 'works-inside' : !mayBeInnocent(one)),
    )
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
    const guest = state.isOfEarlierGuest ? undefined : guestOf(state, scene)
    const isInCluster = guest || snapshot.nodes.some(({ address }) => address === state.check.host)
    return [
      ...(isSilent(state) && (isInCluster || isCutOff) ? unreachable : []),
      ...(guest ? behindGuest(guest, state) : behindHost(state)),
      ...behindProxy(state),
    ].find(({ id }) => !isTroubled(state) || isOfSameOutage(id, state, scene))
  }

  const problemOf = new Map(
    outages.flatMap(({ id, states }) => states.map((state) => [state, byId.get(id)])),
  )
  const byName = new Map(checks.map((state) => [state.check.name.toLowerCase(), state]))
  const deadResolver = checks.find(
    ({ check, status }) => check.type === 'dns' && check.host && status === 'down',
  )
  const parentOf = (state: CheckState): CheckState | undefined =>
    (state.last?.code === 'no-resolver' ? deadResolver : undefined) ??
    proxyCheckOf(state) ??
    checkOfNeed(state) ??
    findFirstWithCertificate(state, checks) ??
    byName.get(state.check.dependsOn?.toLowerCase() ?? '')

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
