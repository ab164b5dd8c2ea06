/** Gathers evidence about the checks of one site that are down. While all pass, it does nothing. */

import { type Clock, isWithin, minutes, seconds } from '../../../base/clock.ts'
import { messageOf } from '../../../base/errors.ts'
import { keyOf } from '../../../base/keys.ts'
import type { Log } from '../../../base/log.ts'
import { machineOf } from '../../../cluster/checks/define.ts'
import type { CheckState } from '../../../cluster/checks/types.ts'
import type { Inside, Insides, ServiceOwner } from '../../../cluster/inside/types.ts'
import type { VirtualHosts } from '../../../cluster/inside/virtual-hosts.ts'
import { machineKey } from '../../../cluster/machine.ts'
import type { Vmid } from '../../../cluster/proxmox/types.ts'
import type { Ssh } from '../../../cluster/ssh/ssh.ts'
import {
  findAddress,
  findMachine,
  type MachineState,
  type Machines,
} from '../../../cluster/state/machines.ts'
import { describeLacks, findApplicationBehind, listCutOff, listNeeded } from '../needs.ts'
import { diagnoseState } from '../state.ts'
import { listAnsweringCards } from './ask-address.ts'
import { askInside, sendsSecrets } from './ask-inside.ts'
import { ownObjectOf } from './failing-checks.ts'
import {
  countNeedBytes,
  isSameNeed,
  listNeeds,
  locateService,
  selectNeedsOfStart,
  type TiedService,
} from './needed.ts'
import { hasMovedData, hasProgressedBetween, isFrozen, streakOf } from './samples.ts'
import {
  countNeighbourBytes,
  distinct,
  examinedIn,
  isSameService,
  parentIn,
  portsToAsk,
  serviceOf,
  servicesIn,
  stalledIn,
} from './target.ts'
import type { CheckSample, Examination, InsideAnswer } from './types.ts'

export type Examiner = {
  /** By the name of the check. Undefined until its present outage has been examined. */
  of(check: string): Examination | undefined
  /** Examines the guests that are due, and goes on until no check is down. */
  wake(): void
  close(): void
}

export type ExaminerOptions = {
  clock: Clock
  log: Pick<Log, 'debug'>
  ssh: Pick<Ssh, 'exec'>
  insides: Pick<Insides, 'of' | 'look' | 'examine' | 'connectionsOf'>
  virtualHosts?: VirtualHosts | undefined
  snapshot(): Machines
  /** Their `guest` is a bare VMID. */
  checks(): readonly CheckState[]
  /** When the last action on the machine with this key began (ms). */
  actedAt?(machine: string): number | undefined
  addressOf(vmid: Vmid): string | undefined
  /** Runs a check out of turn. */
  runCheck?(name: string): void
  onSample(): void
}

const TICK_MS = seconds(5)
/** While the evidence is new or changes; after that, and for a check that has never passed. */
const PAUSE_MS = { new: seconds(15), settled: minutes(1), neverPassed: minutes(5) }
const NEW_MS = minutes(4)
/** Looks would add to the load of a slow node, so they take a third of the time at most, up to this pause. */
const LONGEST_REST_MS = seconds(90)
/** Of the five commands that SSH runs on a node at once, some stay free for repairs. */
const PER_NODE = 3
const MOST_CHECKS = 6
const MOST_NEIGHBOURS = 6
const MOST_OTHER_GUESTS = 4
const MOST_SAMPLES = 20
/** Longer than most checks wait, so that a slow service is not taken for a silent one. */
const PATIENCE_S = 30
const FROZEN_PATIENCE_S = 5
/** The answers of a proxy that cannot reach the service. Those from 520 on are Cloudflare's. */
const GATEWAY_ERRORS: readonly (number | undefined)[] = [
  502, 503, 504, 520, 521, 522, 523, 524, 530,
]

type Entry = Examination & { since: number; changedAt: number }

/** True if the request from inside lacks the secrets, the JSON query or the port of the check. */
const isEasier = ({ check }: CheckState, port: number): boolean =>
  port !== check.port ||
  sendsSecrets(check) ||
  Boolean(check.json ?? check.invertKeyword ?? check.answer)

/** True if the service itself answered the failed check. An easier request from inside then proves nothing. */
const wasAnswered = ({ last }: CheckState): boolean =>
  last?.code === 'no-record' ||
  last?.code === 'keyword' ||
  (last?.status !== undefined && !GATEWAY_ERRORS.includes(last.status))

const isTimedOut = ({ last }: CheckState): boolean => last?.code === 'timeout'

/** A proxy passes on the silence and the errors of an application, so its sites tell which one is meant. */
const mayFailBehind = (state: CheckState): boolean =>
  state.check.type === 'http' && (isTimedOut(state) || (state.last?.status ?? 0) >= 500)

/** Lists the applications behind the web servers among `checked`, what these need, and all that listens. */
const listNeighbours = (inside: Inside, checked: readonly ServiceOwner[]): ServiceOwner[] => {
  const behind = checked.flatMap((service) => findApplicationBehind(inside, service) ?? [])
  const needed = [...checked, ...behind].flatMap((service) => listNeeded(inside, service))
  return distinct([...behind, ...needed, ...servicesIn(inside)])
}

export const createExaminer = (options: ExaminerOptions): Examiner => {
  const { clock, log, ssh, insides, snapshot } = options
  const records = new Map<string, Entry>()
  /** By check: what its service needs. */
  const needs = new Map<string, TiedService[]>()
  const triedAt = new Map<string, number>()
  const lookMs = new Map<string, number>()
  const running = new Map<string, string>()
  const closing = new AbortController()
  let cancel: (() => void) | undefined

  const listFailing = (): CheckState[] =>
    options
      .checks()
      .filter(({ status, isOfEarlierGuest }) => status === 'down' && !isOfEarlierGuest)
      .filter(
        ({ check }) => machineOf(check) && check.type !== 'push' && check.origin !== 'environment',
      )
  const listFailingIn = (key: string): CheckState[] =>
    listFailing()
      .filter(({ check }) => machineOf(check) === key)
      .sort((a, b) => b.since - a.since)
      .slice(0, MOST_CHECKS)

  /** A check of a port passes also while its service hangs, and keeps those waiting that depend on it. */
  const listSilentParents = (states: readonly CheckState[]): CheckState[] =>
    states.filter(isTimedOut).flatMap((state) => parentIn(options.checks(), state) ?? [])

  /** A service that fails again after a restart within its outage is no longer taken for a migration. */
  const listWorkers = (state: CheckState, inside: Inside): TiedService[] =>
    records.get(state.check.name)?.restarts
      ? []
      : selectNeedsOfStart(state, needs.get(state.check.name) ?? [], inside)

  /** Lists the services of the failing checks of a guest, then the others that they may wait for. */
  const listSuspects = (key: string): ServiceOwner[] => {
    const states = listFailingIn(key)
    const parents = listSilentParents(listFailing()).filter(({ check }) => machineOf(check) === key)
    const inside = states.length > 0 ? insides.of(key) : undefined
    const checked = [...states, ...parents].flatMap((state) => serviceOf(state) ?? [])
    const cutOff = checked
      .flatMap((service) => (inside ? listCutOff(inside, service) : []))
      .map(({ name }): ServiceOwner => ({ kind: 'container', name }))
    const others = [...cutOff, ...(inside ? listNeighbours(inside, checked) : [])].filter(
      (service) => !checked.some((one) => isSameService(one, service)),
    )
    const needed = listFailing()
      .flatMap(({ check }) => needs.get(check.name) ?? [])
      .filter((need) => need.machine === key)
    return [
      ...checked,
      ...needed.map(({ service }) => service),
      ...others.slice(0, MOST_NEIGHBOURS),
    ]
  }
  insides.examine(listSuspects)

  /** The best answer of its ports. One that speaks no HTTP ends the connection, which says nothing. */
  const ask = async (
    guest: MachineState,
    state: CheckState,
    ports: readonly number[],
    limitS: number,
  ) => {
    const { check } = state
    const asking = { ssh, guest, signal: closing.signal }
    let best: { port: number | undefined; answer: InsideAnswer | undefined } = {
      port: undefined,
      answer: undefined,
    }
    for (const port of ports) {
      const other = port === check.port ? undefined : port
      const answer = await askInside(asking, {
        check,
        port: other,
        address: findAddress(guest, options),
        limitS,
      })
      if (answer === 'no-program') break
      if (answer?.is === 'passes')
        return { port, answer: isEasier(state, port) && wasAnswered(state) ? undefined : answer }
      if (!best.answer && !(other && answer?.is === 'broken')) best = { port, answer }
    }
    return best
  }

  const takeSample = async (
    guest: MachineState,
    state: CheckState,
    inside: Inside,
  ): Promise<CheckSample> => {
    const service = serviceOf(state)
    const examined = examinedIn(inside, service)
    const stalled = [
      ...stalledIn(inside),
      ...listSilentParents([state]).flatMap((parent) =>
        stalledIn(insides.of(ownObjectOf(parent))).filter((one) =>
          isSameService(one, serviceOf(parent)),
        ),
      ),
    ].filter((one) => !isSameService(one, service))
    const sample: CheckSample = {
      at: inside.at,
      service: examined,
      isLooping: service && diagnoseState(service, inside)?.reason === 'crash-loop',
      stalled,
      applicationBytes: examinedIn(inside, findApplicationBehind(inside, service))?.processes
        ?.bytes,
      neighbourBytes: countNeighbourBytes(inside, service),
      needBytes: countNeedBytes(listWorkers(state, inside), insides.of),
      lacks: describeLacks(inside, service, guest.kind, stalled),
      port: undefined,
      answer: undefined,
    }
    // A guest that runs commands would answer a ping.
    if (state.check.type === 'ping') return { ...sample, answer: { is: 'passes' } }
    if (state.last?.code === 'certificate') return sample
    // A frozen service cannot answer, and each question would delay its restart. One that cpulimit stops works in between.
    const last = records.get(state.check.name)?.samples.at(-1)?.service ?? examined
    const hasRun = last?.processes?.cpuMs !== examined?.processes?.cpuMs
    if (isFrozen(sample) && !hasRun) return { ...sample, port: state.check.port }
    const limitS = examined?.processes?.frozen
      ? FROZEN_PATIENCE_S
      : Math.max(PATIENCE_S, state.check.timeoutSeconds)
    const ports = portsToAsk(state, inside)
    // The look has shown that nothing listens, and a repair may be waiting for this node.
    if (ports.length === 1 && !inside.ports.some(({ port }) => port === ports[0]))
      return { ...sample, port: ports[0], answer: service ? { is: 'closed' } : undefined }
    return { ...sample, isListening: true, ...(await ask(guest, state, ports, limitS)) }
  }

  const record = (state: CheckState, sample: CheckSample): void => {
    const known = records.get(state.check.name)
    const before = known?.since === state.since ? known : undefined
    const last = before?.samples.at(-1)
    const isNewRun =
      Boolean(last?.service?.run && sample.service?.run) &&
      last?.service?.run !== sample.service?.run
    // The start of a service that was down may be a try of Jarvis, which is no loop.
    const wasDown = last?.service?.processes?.count === 0
    const isRestart = isNewRun && !wasDown
    const actedAt = options.actedAt?.(ownObjectOf(state)) ?? 0
    // An action excuses only the first start that follows it.
    const isAsked = isRestart && actedAt > (before?.beforeRestart?.at ?? state.since)
    const passes = sample.answer?.is === 'passes'
    const isSame = before && !isNewRun && last?.answer?.is === sample.answer?.is
    const hasProgressed = last && hasProgressedBetween(last, sample)
    const hasNeighbourProgressed =
      last && hasMovedData(last.neighbourBytes, sample.neighbourBytes, sample.at - last.at)
    const regained = last?.lacks?.find((text) => !sample.lacks?.includes(text))
    records.set(state.check.name, {
      relief: regained ? { at: sample.at, text: regained } : before?.relief,
      progressAt: hasProgressed ? sample.at : before?.progressAt,
      neighbourProgressAt: hasNeighbourProgressed ? sample.at : before?.neighbourProgressAt,
      since: state.since,
      samples: [...(before?.samples ?? []), sample].slice(-MOST_SAMPLES),
      workedAt: passes ? sample.at : before?.workedAt,
      restarts: passes ? 0 : (before?.restarts ?? 0) + Number(isRestart),
      askedRestarts: passes ? 0 : (before?.askedRestarts ?? 0) + Number(isAsked),
      beforeRestart: isNewRun ? last : before?.beforeRestart,
      firstRun: passes ? undefined : (before?.firstRun ?? (isNewRun ? last : undefined)),
      changedAt: isSame ? before.changedAt : sample.at,
    })
  }

  const lookIntoNeeds = async (state: CheckState): Promise<void> => {
    const checks = options.checks()
    const found = listNeeds(state, {
      insideOf: insides.of,
      connectionsOf: insides.connectionsOf,
      addressOf: options.addressOf,
      virtualHostsOf: options.virtualHosts?.of,
      checks,
      snapshot: snapshot(),
    })
    needs.set(state.check.name, found)
    // The checks of the needed services would otherwise tell their part only after the first alert.
    for (const other of checks.filter(
      ({ status, last }) => status === 'up' && (last?.at ?? 0) < state.since,
    )) {
      const place = locateService(other)
      if (found.some((need) => isSameNeed(need, place))) options.runCheck?.(other.check.name)
    }
    const others = [...new Set(found.map(({ machine }) => machine))]
      .filter((machine) => machine !== locateService(state)?.machine)
      .slice(0, MOST_OTHER_GUESTS)
      .filter((machine) => !isWithin(insides.of(machine)?.at ?? 0, TICK_MS, clock.now()))
    await Promise.all(others.map((machine) => insides.look(machine)))
  }

  const examine = async (guest: MachineState): Promise<void> => {
    for (const { check } of listSilentParents(listFailingIn(machineKey(guest))))
      void insides.look(machineOf(check) ?? '')
    const began = clock.now()
    await insides.look(machineKey(guest))
    lookMs.set(machineKey(guest), clock.now() - began)
    const inside = insides.of(machineKey(guest))
    if (!inside || inside.isFromAgent) return
    let claims: string[] | undefined
    for (const state of listFailingIn(machineKey(guest))) {
      const lastAt = records.get(state.check.name)?.samples.at(-1)?.at
      if (inside.at < state.since || inside.at === lastAt) continue
      if (mayFailBehind(state)) await options.virtualHosts?.read(guest)
      await lookIntoNeeds(state)
      const sample = await takeSample(guest, state, inside)
      const address = guest.vmid && options.addressOf(guest.vmid)
      if (address && sample.answer?.is === 'passes') {
        claims ??= await listAnsweringCards({ ssh, guest, signal: closing.signal }, address)
        sample.claims = { address, cards: claims }
      }
      record(state, sample)
    }
  }

  /** A fault of the proxy, and its end, would otherwise be seen only with its next regular look. */
  const lookIntoProxies = async (key: string): Promise<void> => {
    const addresses = listFailingIn(key).flatMap(({ last }) => last?.address ?? [])
    for (const proxy of snapshot().guests) {
      const isProxy =
        machineKey(proxy) !== key && addresses.includes(options.addressOf(proxy.vmid) ?? '')
      const seenAt = isProxy ? insides.of(keyOf('guest', proxy.vmid))?.at : undefined
      if (seenAt && !isWithin(seenAt, PAUSE_MS.settled, clock.now()))
        await insides.look(keyOf('guest', proxy.vmid))
    }
  }

  const choosePause = (state: CheckState): number => {
    const { changedAt = state.since, samples = [] } = records.get(state.check.name) ?? {}
    const restMs = Math.min(3 * (lookMs.get(ownObjectOf(state)) ?? 0), LONGEST_REST_MS)
    // The restart of a frozen service waits only for the second sample.
    if (streakOf(samples, isFrozen).length === 1) return Math.max(TICK_MS, restMs)
    if (isWithin(changedAt, NEW_MS, clock.now())) return Math.max(PAUSE_MS.new, restMs)
    return state.hasPassed ? PAUSE_MS.settled : PAUSE_MS.neverPassed
  }

  const start = async (guest: MachineState): Promise<void> => {
    running.set(machineKey(guest), guest.node)
    triedAt.set(machineKey(guest), clock.now())
    await examine(guest).catch((error: unknown) =>
      log.debug('diagnosis: a guest was not examined', {
        machine: machineKey(guest),
        reason: messageOf(error),
      }),
    )
    running.delete(machineKey(guest))
    void lookIntoProxies(machineKey(guest))
    if (!closing.signal.aborted) options.onSample()
  }

  const wake = (): void => {
    cancel?.()
    if (closing.signal.aborted) return
    const states = listFailing()
    const sinceOf = new Map(states.map(({ check, since }) => [check.name, since]))
    for (const [name, { since }] of records) if (sinceOf.get(name) !== since) records.delete(name)
    for (const name of needs.keys()) if (!sinceOf.has(name)) needs.delete(name)
    if (states.length === 0) return
    const lastTry = ({ check }: CheckState): number => triedAt.get(machineOf(check)!) ?? 0
    const due = states.filter(
      (state) =>
        lastTry(state) < state.since || !isWithin(lastTry(state), choosePause(state), clock.now()),
    )
    for (const state of due.sort((a, b) => lastTry(a) - lastTry(b))) {
      const guest = findMachine(snapshot(), ownObjectOf(state))
      if (guest?.condition !== 'running' || running.has(machineKey(guest))) continue
      const onNode = [...running.values()].filter((node) => node === guest.node)
      if (onNode.length < PER_NODE) void start(guest)
    }
    cancel = clock.after(TICK_MS, wake)
  }

  return {
    of: (check) => records.get(check),
    wake,
    close() {
      closing.abort()
      cancel?.()
    },
  }
}
