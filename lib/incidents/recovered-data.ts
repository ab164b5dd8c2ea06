/** Keeps the incident of an outage from ending until its services are seen to have their data. */
import { type Clock, minutes } from '../base/clock.ts'
import { isKeyOf, keyOf } from '../base/keys.ts'
import { nameOf } from '../base/sanitize.ts'
import { isServiceOutage } from '../base/sentences/problem.ts'
import { splitKey } from '../base/sites.ts'
import { findByCheck, findByService } from '../cluster/applications/find.ts'
import { judgeService } from '../cluster/applications/state.ts'
import { STARTS_MS } from '../cluster/changes/data/proof.ts'
import { SEEN_LATE_MS } from '../cluster/changes/data/reports.ts'
import type { ServiceOwner } from '../cluster/inside/types.ts'
import { machineKey } from '../cluster/machine.ts'
import {
  findMachine,
  listMachines,
  type MachineState,
  namePlace,
} from '../cluster/state/machines.ts'
import type { NodeState } from '../cluster/state/types.ts'
import { isUnderWork } from './diagnosis/scene.ts'
import { failedServiceOf } from './problems/failed-service.ts'
import type { Problem } from './problems/problems.ts'
import { identityOf, type SiteWatch } from './site-watch.ts'
import type { Tracked } from './track.ts'

/** A guest gets this long to start its services and to be looked into. */
const BOOTS_MS = minutes(3)
/** A check of its file systems may keep a machine out of sight for this long. */
const UNSEEN_MS = minutes(10)

const nameKind = (key: string): Problem['kind'] =>
  isKeyOf('node', key) ? 'node.data-missing' : 'guest.data-missing'

export const isAboutData = ({ kind, object }: Pick<Problem, 'kind' | 'object'>): boolean =>
  kind === nameKind(splitKey(object).key)

/** These problems stop all services of their guest. */
const OF_WHOLE_GUESTS: readonly Problem['kind'][] = ['guest.crashed', 'guest.stopped']

/** These problems have stopped all services of each node that has booted meanwhile. */
const OF_WHOLE_NODES: readonly Problem['kind'][] = [
  'node.lost',
  'quorum.lost',
  'cluster.unreachable',
]

/** A problem of a guest, such as its full disk, takes the place of the outages of these checks. */
const listCovered = ({ object, affected = [], outage }: Problem): readonly string[] =>
  isKeyOf('guest', splitKey(object).key) && !isServiceOutage({ outage }) ? affected : []

export const hasInterrupted = (problem: Problem): boolean =>
  isServiceOutage(problem) ||
  [...OF_WHOLE_GUESTS, ...OF_WHOLE_NODES].includes(problem.kind) ||
  listCovered(problem).length > 0

/** Returns the services of the failed applications and of what they have failed for, by the key of their machine. */
const listServices = (problem: Problem, watch: SiteWatch): Map<string, string[]> => {
  const all = new Map<string, string[]>()
  const add = (key: string, services: readonly { name: string }[] = []): void =>
    void all.set(
      key,
      [...new Set([...(all.get(key) ?? []), ...services.map(({ name }) => name)])].sort(),
    )
  const own = splitKey(problem.object).key
  const applicationsOf = (key: string) => watch.diagnosis?.applicationsOf?.(key)
  for (const part of [problem, ...(problem.parts ?? []).map((one) => one.problem)]) {
    const failed = failedServiceOf(identityOf(part))
    if (failed) add(own, findByService(applicationsOf(own), failed)?.services ?? [failed])
    for (const check of [...(part.outage?.checks ?? []), ...listCovered(part)])
      add(own, findByCheck(applicationsOf(own), check)?.services)
    for (const { errorIn } of part.outage?.diagnoses ?? [])
      if (errorIn) add(errorIn.machine, [errorIn.service])
  }
  return all
}

/**
 * `successor` is the id of the problem with which the incident goes on. `doubt` is the reason for which it is
 * closed, and not resolved. Undefined: nothing is in the way of the end.
 */
type Verdict = { successor?: string; doubt?: string } | undefined

/**
 * `since` is the beginning of the outage (ms), and `backSince` its end (monotonic ms). Without `services`, the whole
 * machine was down. `awaited` has the checks that have to pass first.
 */
type Interruption = {
  key: string
  services?: readonly string[] | undefined
  awaited?: readonly string[]
  since: number
  backSince: number | undefined
}

const giveUp = (machine: MachineState): Verdict => ({
  doubt: `it could not compare the data ${namePlace(machine)}`,
})

const judgeMachine = (
  { key, services: named, awaited = [], since, backSince }: Interruption,
  watch: SiteWatch,
  monotonic: number,
): Verdict => {
  const proof = watch.diagnosis?.changes?.surveyor?.data
  const machine = findMachine(watch.snapshot(), key)
  if (!proof || !machine) return undefined
  const inside = watch.inside?.(key)
  // Its owner may have removed such a service, and otherwise it has an incident of its own.
  const wasGone = (service: ServiceOwner): boolean =>
    ['stopped', 'missing'].includes(judgeService(service, inside)) &&
    inside?.servers?.some(
      (one) => one.name === service.name && (one.goneAt ?? since) < since - SEEN_LATE_MS,
    ) === true
  const services = proof
    .listWithData(key)
    .filter((one) => named?.includes(one.name) ?? !wasGone(one))
  if (services.length === 0) return undefined
  if (backSince === undefined) return {}
  if (machine.condition === 'stopped') return undefined
  if (isUnderWork(key, watch)) return {}
  if (!inside || (!named && inside.at <= since))
    return monotonic - backSince < UNSEEN_MS ? {} : giveUp(machine)

  const states = named ? [] : services.map((one) => judgeService(one, inside))
  const isBooting =
    states.includes('stopped') ||
    watch.checks?.()?.some(({ check, status }) => awaited.includes(check.name) && status === 'down')
  if (isBooting && monotonic - backSince < BOOTS_MS) return {}
  // A database may work through its log for a long time before it gives up its files.
  if (states.includes('unknown') && monotonic - backSince < STARTS_MS) return {}

  const applications = watch.diagnosis?.applicationsOf?.(key)
  const isUnwatched = services.some((one) => !findByService(applications, one)?.checks.length)
  const names = services.map(({ name }) => name)
  if (!proof.hasCompared({ machine, services: names, since, backSince, isUnwatched })) return {}
  const lacking = proof.listLacking(key).filter(({ name }) => names.includes(name))
  const fresh = lacking.find(({ at }) => named || at >= since - SEEN_LATE_MS)
  if (fresh) return { successor: `${nameKind(key)} ${key} ${fresh.name}` }
  // An older loss has an incident already, which would tell nobody that the machine is back.
  return (
    lacking[0] && {
      doubt: `${nameOf(lacking[0].name)} ${namePlace(machine)} may still lack its data`,
    }
  )
}

type Time = Pick<Clock, 'now' | 'monotonic'>

/** Judges the node itself and each of its guests. */
const judgeBoot = (node: string, watch: SiteWatch, clock: Time): Verdict[] => {
  const [now, monotonic] = [clock.now(), clock.monotonic()]
  const { at: since = now, readyAt } = watch.boots?.all().get(node) ?? {}
  // The node may never be seen to finish starting its guests.
  const startedAt = readyAt ?? since + STARTS_MS
  return listMachines(watch.snapshot())
    .filter((machine) => machine.node === node)
    .map((machine) => {
      const ago = now - Math.max(startedAt, machine.since)
      const backSince = ago < 0 ? undefined : monotonic - ago
      return judgeMachine({ key: machineKey(machine), since, backSince }, watch, monotonic)
    })
}

/** Only the first report of a node that is back tells whether it has booted. */
const judgeNode = (
  node: NodeState,
  { phase, phaseSince, since }: Tracked,
  watch: SiteWatch,
  clock: Time,
): Verdict[] => {
  if ((watch.boots?.all().get(node.name)?.noticedAt ?? 0) > since)
    return judgeBoot(node.name, watch, clock)
  if (node.reach !== 'online' || (!node.justBack && node.uptime)) return []
  const isEarly = phase !== 'clearing' || clock.monotonic() - phaseSince < UNSEEN_MS
  return listMachines(watch.snapshot())
    .filter((machine) => machine.node === node.name)
    .map((machine) => {
      const outage = { key: machineKey(machine), since, backSince: undefined }
      return judgeMachine(outage, watch, clock.monotonic()) && (isEarly ? {} : giveUp(machine))
    })
}

const listVerdicts = (entry: Tracked, watch: SiteWatch, clock: Time): Verdict[] => {
  const { problem, phase, phaseSince, since } = entry
  const { key } = splitKey(problem.object)
  if (OF_WHOLE_NODES.includes(problem.kind))
    return watch
      .snapshot()
      .nodes.filter(({ name }) => !isKeyOf('node', key) || key === keyOf('node', name))
      .flatMap((node) => judgeNode(node, entry, watch, clock))
  const outage = {
    awaited: listCovered(problem),
    since,
    backSince: phase === 'clearing' ? phaseSince : undefined,
  }
  const machines = OF_WHOLE_GUESTS.includes(problem.kind)
    ? [{ key }]
    : [...listServices(problem, watch)].map(([key, services]) => ({ key, services }))
  return machines.map((one) => judgeMachine({ ...outage, ...one }, watch, clock.monotonic()))
}

export const judgeRecoveredData = (entry: Tracked, watch: SiteWatch, clock: Time): Verdict => {
  const open = listVerdicts(entry, watch, clock).flatMap((one) => one ?? [])
  return open.find((one) => one.successor) ?? open.find((one) => !one.doubt) ?? open[0]
}

/** Takes the id of a problem that is gone. */
export const awaitsData = (watch: SiteWatch | undefined, id: string): boolean =>
  watch?.uncompared.has(id) === true && !watch.uncompared.get(id)!.doubt

/** Tells whether a service on this node or in one of its guests has not been seen with its data since the boot. */
export const awaitsDataAfterBoot = (node: string, watch: SiteWatch, clock: Time): boolean =>
  judgeBoot(node, watch, clock).some(Boolean)

const OF_MACHINES: readonly Problem['kind'][] = ['guest.crashed', 'node.lost', 'node.restarted']

/** A service may be started by hand after such an incident has ended. */
export const suspectInterrupted = (watch: SiteWatch): void => {
  const proof = watch.diagnosis?.changes?.surveyor?.data
  const sinces = new Map<string, number>()
  for (const { problem, since } of watch.tracked.values()) {
    if (!OF_MACHINES.includes(problem.kind)) continue
    const { key } = splitKey(problem.object)
    const guests = watch.snapshot().guests.filter(({ node }) => keyOf('node', node) === key)
    for (const one of [key, ...guests.map(machineKey)])
      sinces.set(one, Math.min(sinces.get(one) ?? since, problem.since ?? since))
  }
  for (const [key, since] of sinces) proof?.suspect(key, since)
}
