/** Collects from a scene what the diagnosis of a failed check goes by. Pure. */

import { isIP, isIPv4, isIPv6 } from 'node:net'
import { seconds } from '../../../base/clock.ts'
import { nameOf } from '../../../base/sanitize.ts'
import { machineOf } from '../../../cluster/checks/define.ts'
import type { CheckState } from '../../../cluster/checks/types.ts'
import { failedUnits, isMissed, mayBeStopped } from '../../../cluster/inside/faults.ts'
import type { ServiceOwner } from '../../../cluster/inside/types.ts'
import { machineKey } from '../../../cluster/machine.ts'
import { findAddress, type MachineState, nameMachine } from '../../../cluster/state/machines.ts'
import type { GuestState } from '../../../cluster/state/types.ts'
import { diagnose } from '../diagnose.ts'
import { findProject, isInSameProject } from '../needs.ts'
import type { Diagnosis } from '../record.ts'
import type { OutageScene } from '../scene.ts'
import { seesGuest } from '../scene.ts'
import { nameKind } from '../service-kinds.ts'
import { listDiskFaults } from './disk-faults.ts'
import { guestOf, isOfSameOutage, ownObjectOf, SAME_OUTAGE_MS } from './failing-checks.ts'
import { guessNeeds } from './guessed-needs.ts'
import { createIsUnrelated, listNeedStates } from './need-states.ts'
import { isSameService, parentIn, serviceOf, stalledIn } from './target.ts'
import type { OutageEvidence, ReverseProxy } from './types.ts'

const addressOf = ({ check, last }: CheckState): string | undefined => last?.address ?? check.host

/** The address and port that a check connects to. */
export const gateOf = (state: CheckState): string | undefined => {
  const [address, { port }] = [addressOf(state), state.check]
  return address && port ? `${isIPv6(address) ? `[${address}]` : address}:${port}` : undefined
}

type Index = {
  byGate: Map<string | undefined, CheckState[]>
  byGuest: Map<string | undefined, CheckState[]>
  guestAt: Map<string | undefined, MachineState>
  diagnoses: Map<CheckState, Diagnosis>
}
const indexes = new WeakMap<OutageScene, Index>()

const add = (groups: Index['byGate'], key: string | undefined, state: CheckState): void => {
  if (key !== undefined && !groups.get(key)?.push(state)) groups.set(key, [state])
}

/** Built once for each scene in which a check fails. */
const indexOf = (scene: OutageScene): Index => {
  const known = indexes.get(scene)
  if (known) return known
  const index: Index = {
    byGate: new Map(),
    byGuest: new Map(),
    guestAt: new Map(),
    diagnoses: new Map(),
  }
  for (const state of scene.checks ?? []) {
    add(index.byGate, gateOf(state), state)
    add(index.byGuest, machineOf(state.check), state)
  }
  for (const guest of scene.snapshot.guests) index.guestAt.set(scene.addressOf?.(guest.vmid), guest)
  index.guestAt.delete(undefined)
  indexes.set(scene, index)
  return index
}

export const checksOf = (machine: MachineState, scene: OutageScene): CheckState[] =>
  indexOf(scene).byGuest.get(machineKey(machine)) ?? []

export const checksThrough = (state: CheckState, scene: OutageScene): CheckState[] =>
  indexOf(scene).byGate.get(gateOf(state)) ?? []

/** The other guest to whose address a check goes. */
export const proxyGuestOf = (state: CheckState, scene: OutageScene): MachineState | undefined => {
  const guest = indexOf(scene).guestAt.get(addressOf(state))
  const isOwn = machineOf(state.check)
    ? String(guest?.vmid) === state.check.guest
    : isIP(state.check.host ?? '')
  return isOwn ? undefined : guest
}

/** Unlike 502 and 504, these do not blame what is behind a proxy. */
const OWN_ERRORS: readonly (number | undefined)[] = [500, 503]

/** An address is that of a proxy if it belongs to another guest, or if services of several share it. */
const proxyOf = (state: CheckState, scene: OutageScene): ReverseProxy | undefined => {
  const { check, last } = state
  const gate = gateOf(state)
  const isOwn = findAddress(guestOf(state, scene), scene) === addressOf(state)
  if (!gate || isOwn || check.type === 'dns') return undefined
  const peers = checksThrough(state, scene)
  const object = ownObjectOf(state)
  const isShared = peers.some((peer) => ownObjectOf(peer) !== object)
  const guest = proxyGuestOf(state, scene)
  if (!isShared && !(guest && machineOf(check))) return undefined
  // A proxy that works is silent too, while it waits for one application.
  const isSilent = isShared && peers.every((peer) => peer.last?.code === 'timeout')
  const isErring =
    isShared &&
    OWN_ERRORS.includes(last?.status) &&
    peers.every((peer) => peer.last?.status === last?.status)
  return {
    name: guest ? nameMachine(guest) : nameOf(gate),
    isDead: last?.code === 'refused' || last?.code === 'unreachable' || isSilent || isErring,
  }
}

/** The id of the problem that a failed unit or container has if no check watches it. */
export const problemOfService = ({ kind, name }: ServiceOwner, guest: MachineState): string =>
  `${nameKind(kind, guest)} ${machineKey(guest)} ${name}`

/** What has a page of its own is rarely something that a neighbour waits for. */
const isApplication = (
  service: ServiceOwner,
  guest: MachineState | undefined,
  scene: OutageScene,
): boolean =>
  (guest ? checksOf(guest, scene) : []).some(
    (one) => one.check.type === 'http' && isSameService(serviceOf(one), service),
  )

/** The end of a container is known only as exactly as a look takes. */
const END_KNOWN_MS = seconds(30)

/** The units and containers of a guest that have failed at about the time at which a check did. */
export const failedServicesIn = (
  guest: MachineState,
  state: CheckState,
  scene: OutageScene,
): ServiceOwner[] => {
  const inside = scene.inside?.(machineKey(guest))
  if (!inside) return []
  const units = failedUnits(inside, guest.kind).filter(
    ({ end }) => !end || !(end.isOneShot || mayBeStopped(end)),
  )
  const own = serviceOf(state)
  const containers = (inside.containers ?? []).filter((one) => {
    const service: ServiceOwner = { kind: 'container', name: one.name }
    const isPeer = isInSameProject(inside, service, own)
    // The containers of two Compose projects rarely need each other.
    if (!isPeer && one.name !== own?.name && one.member?.project && findProject(inside, own))
      return false
    const hasEnded = isMissed(one) && (one.end?.at ?? 0) <= state.since + END_KNOWN_MS
    return hasEnded || (isPeer && one.isLooping && !isApplication(service, guest, scene))
  })
  const failed: ServiceOwner[] = [
    ...units.map(({ name }): ServiceOwner => ({ kind: 'unit', name })),
    ...containers.map(({ name }): ServiceOwner => ({ kind: 'container', name })),
  ]
  const isUnrelated = createIsUnrelated(state, scene)
  return failed.filter((service) => {
    if (machineKey(guest) === machineOf(state.check) && isUnrelated(service)) return false
    const watcher = checksOf(guest, scene).find((one) => isSameService(serviceOf(one), service))
    return watcher?.status === 'down'
      ? watcher.since > state.since - SAME_OUTAGE_MS
      : isOfSameOutage(problemOfService(service, guest), state, scene)
  })
}

const stalledParentOf = (state: CheckState, scene: OutageScene): ServiceOwner[] => {
  const parent = parentIn(scene.checks ?? [], state)
  const inside = parent && scene.inside?.(ownObjectOf(parent))
  return parent ? stalledIn(inside).filter((one) => isSameService(one, serviceOf(parent))) : []
}

const isSilent = ({ status, last }: CheckState): boolean =>
  status === 'down' && (last?.code === 'timeout' || last?.code === 'unreachable')

/** A check that goes through a proxy has never passed at the address of its guest, so it cannot lose that. */
const findMove = (
  state: CheckState,
  guest: GuestState,
  scene: OutageScene,
): OutageEvidence['move'] => {
  const { guestAddress: from } = state
  const usesDhcp = scene.hardwareOf?.(guest.vmid)?.addresses.length === 0
  if (!from || !isIPv4(from) || !usesDhcp || addressOf(state) !== from) return undefined
  if (scene.lacksAddress?.(guest.vmid)) return { from, to: undefined }
  const to = scene.addressOf?.(guest.vmid)
  return to && to !== from ? { from, to } : undefined
}

/** A second card of the guest itself answers too, so only its configuration tells a stranger. */
const findRival = (
  state: CheckState,
  guest: GuestState,
  scene: OutageScene,
): string | undefined => {
  const { address, cards = [] } =
    scene.examinationOf?.(state.check.name)?.samples.at(-1)?.claims ?? {}
  const own = scene.hardwareOf?.(guest.vmid)?.macs
  const card = own && cards.find((one) => !own.includes(one))
  if (!card) return undefined
  const other = scene.snapshot.guests.find(({ vmid }) =>
    scene.hardwareOf?.(vmid)?.macs.includes(card),
  )
  return `${address} is also used by ${other ? nameMachine(other) : `another device, with the MAC address ${card}`}`
}

export const evidenceFor = (state: CheckState, scene: OutageScene): OutageEvidence => {
  const guest = guestOf(state, scene)
  const look = guest && scene.inside?.(machineKey(guest))
  const inside = look && !look.isFromAgent && look.at >= state.since ? look : undefined
  const others = guest ? checksOf(guest, scene) : []
  const isGuestSilent = others.every(
    (one) => one.check.type === 'push' || one.isPaused || isSilent(one),
  )
  const isUnrelated = createIsUnrelated(state, scene)
  return {
    now: scene.now,
    state,
    guest,
    isGuestGone: !guest && state.check.guest !== undefined && seesGuest(scene, ownObjectOf(state)),
    inside,
    examination: scene.examinationOf?.(state.check.name),
    proxy: proxyOf(state, scene),
    isVmSilent:
      guest?.kind === 'qemu' && scene.hasFallenSilent?.(guest.vmid) === true && isGuestSilent,
    isGuestSilent: isGuestSilent && look === undefined,
    isSluggish: guest && scene.obstacleOf?.(machineKey(guest)) === 'no-answer',
    ...guessNeeds(state, scene),
    needs: inside ? listNeedStates(state, scene) : [],
    isUnrelated,
    move: guest?.vmid ? findMove(state, guest, scene) : undefined,
    rival: guest?.vmid ? findRival(state, guest, scene) : undefined,
    servesOthers: others.some(
      (one) =>
        one.status === 'up' &&
        one.check.type === state.check.type &&
        one.check.protocol === state.check.protocol &&
        isSameService(serviceOf(one), serviceOf(state)),
    ),
    diskFaults: guest && inside ? listDiskFaults(inside, guest, state, scene) : [],
    failedServices: guest && inside ? failedServicesIn(guest, state, scene) : [],
    stalledServices: [
      ...stalledParentOf(state, scene),
      ...stalledIn(inside).filter(
        (one) =>
          !isSameService(one, serviceOf(state)) &&
          !isApplication(one, guest, scene) &&
          !isUnrelated(one),
      ),
    ],
  }
}

/** Undefined for a check that is not down, and for a job: Jarvis only hears from it. */
export const diagnosisOf = (state: CheckState, scene: OutageScene): Diagnosis | undefined => {
  if (state.status !== 'down' || state.check.type === 'push') return undefined
  const { diagnoses } = indexOf(scene)
  if (!diagnoses.has(state)) diagnoses.set(state, diagnose(evidenceFor(state, scene)))
  return diagnoses.get(state)
}

/** Lists the checks that are down because they need this service. */
export const listDependents = (
  service: ServiceOwner,
  guest: MachineState,
  scene: OutageScene,
): CheckState[] =>
  (scene.checks ?? []).filter((state) => {
    const need = diagnosisOf(state, scene)?.failedNeed
    return need?.machine === machineKey(guest) && isSameService(service, need.service)
  })
