/** Looks into each running guest and node at intervals, soon after its start, and on request. */

import { type Clock, hours, isWithin, minutes } from '../../base/clock.ts'
import type { Db } from '../../base/db/db.ts'
import { messageOf } from '../../base/errors.ts'
import type { Bus } from '../../base/event-bus.ts'
import type { Events } from '../../base/events/types.ts'
import { keyOf } from '../../base/keys.ts'
import type { Log } from '../../base/log.ts'
import { type SiteId, splitKey } from '../../base/sites.ts'
import { type Machine, machineKey, nodeMachine } from '../machine.ts'
import type { Proxmox } from '../proxmox/client.ts'
import type { Vmid } from '../proxmox/types.ts'
import type { Ssh } from '../ssh/ssh.ts'
import { findMachine, listMachines, type MachineState, type Machines } from '../state/machines.ts'
import { askAgent, hasReplied, readSigns } from './agent.ts'
import { parseAgentLook } from './agent-look.ts'
import { isByDesign } from './faults.ts'
import { findSystem, lookInto } from './look.ts'
import { listAiling, orderSuspects } from './looks/suspects.ts'
import { needsLookSoon } from './looks/urgency.ts'
import { createInsideMemory } from './memory.ts'
import { isRefusal, type Obstacle } from './obstacles.ts'
import { listUnrecovered, markQuietFailures } from './quiet-failures.ts'
import { followSigns, type Stillness } from './stillness.ts'
import type { GuestContainer, Inside, Insides, ServiceOwner } from './types.ts'
import { createUsageHistory } from './usage-history.ts'

export type InsidesOptions = {
  clock: Pick<Clock, 'now'>
  log: Pick<Log, 'debug'>
  /** Of the site. */
  bus: Pick<Bus<Events>, 'on'>
  /** Of all sites. */
  actions: Pick<Bus<Events>, 'on'>
  site?: SiteId
  db?: Db
  ssh: Pick<Ssh, 'exec'>
  source: Pick<Proxmox['guests'], 'status'>
  snapshot(): Machines
  /** By its configuration. */
  isWindows(vmid: Vmid): boolean
  everyMs: number
  /** It follows the files of each guest. `follow` never rejects. */
  surveyor?:
    | {
        listRoots(key: string): string[]
        follow(machine: Machine, inside: Inside): Promise<void>
        awaitsProof(key: string, at: number): boolean
        maskLogs(key: string, inside: Inside): void
      }
    | undefined
  /** After a look on request. The next poll judges the others. */
  onRead(): void
}

/** Of the five commands that SSH runs on a node at once, two stay free for everything else. */
const PER_NODE = 3
/** Services need a moment after the start. Until `BOOT_S`, a guest is looked at every minute. */
const FIRST_LOOK_S = 20
const BOOT_S = 180
const SOON_MS = minutes(1)
/** Most looks have ended by then. */
const FIRST_POLL_MS = 1000
const MAX_PAUSE_MS = hours(1)
/** Nodes report the uptime of a guest with different delays. */
const UPTIME_JITTER_S = 15
const CHANGES_INSIDE = /^guest_(?:unit_|docker_|disk_|mount$|thaw$)/

/** What is known of one run of a guest. */
type Entry = {
  node: string
  uptime: number
  last?: Inside
  tried?: { at: number; pauseMs: number }
  failures: number
  obstacle?: Obstacle | undefined
  /** Of a VM, while its agent is silent. */
  stillness?: Stillness | undefined
  /** How long the last look took that succeeded (ms). */
  tookMs?: number
}

const canBeAsked = (guest: MachineState | undefined): guest is MachineState =>
  guest?.condition === 'running' && !guest.lock

/** Proxmox tells the uptime of a node only to a token with Sys.Audit. */
const hidesUptime = ({ kind, uptime }: MachineState): boolean =>
  kind === 'node' && uptime === undefined

const findGoneUnits = (before: Inside | undefined, now: Inside): Inside['lastActiveAt'] => {
  if (!before || !now.units || now.incomplete?.includes('units')) return before?.lastActiveAt
  const gone = new Map(before.lastActiveAt)
  for (const { name, state } of before.units ?? [])
    if (state === 'active') gone.set(name, before.at)
  for (const { name } of now.units) gone.delete(name)
  // Each login and each one-off command has a unit with a new name.
  for (const [name, at] of gone) if (now.at - at > hours(24)) gone.delete(name)
  return gone
}

export const createInsides = (options: InsidesOptions): Insides & { close(): void } => {
  const { clock, log, ssh, source, snapshot, everyMs } = options
  const entries = new Map<string, Entry>()
  const running = new Map<string, { node: string; done: Promise<void> }>()
  const closing = new AbortController()
  /** The Docker containers that were seen running. They outlast a restart of their guest. */
  const ran = new Map<string, Set<string | undefined>>()
  const memory = createInsideMemory(options.db, options.site)
  const usage = createUsageHistory()
  const listeners: ((key: string, inside: Inside) => void)[] = []
  const sources: ((key: string) => readonly ServiceOwner[])[] = []
  const suspectsIn = (key: string): ServiceOwner[] => sources.flatMap((list) => list(key))

  const entryOf = (key: string, { node, uptime = 0 }: MachineState): Entry => {
    if (!entries.has(key)) entries.set(key, { node, uptime, failures: 0 })
    return entries.get(key)!
  }
  const takeLook = async (ref: Machine, entry: Entry, at: number) => {
    if (ref.kind === 'qemu' && !(await source.status(ref)).agent) return 'no-agent'
    if (ref.kind !== 'node' && (options.isWindows(ref.vmid) || entry.obstacle === 'windows')) {
      const system = await findSystem(ssh, ref, closing.signal)
      if (system !== 'cannot-run') return system
    }
    const key = machineKey(ref)
    // A slow guest may manage the look only without them.
    const isSlow = entry.obstacle === 'no-answer'
    const listSuspects = (inside: Inside | undefined): ServiceOwner[] =>
      isSlow ? [] : orderSuspects(suspectsIn(key), listAiling(ref, inside, memory))
    const suspects = listSuspects(entry.last)
    // The second poll then finds the result, so that a look leaves three lines in the journal of a VM.
    const firstPollMs = Math.max((entry.tookMs ?? 0) / 2, FIRST_POLL_MS)
    const lookFor = async (owners: readonly ServiceOwner[]) => {
      const began = clock.now()
      const found = await lookInto(
        ssh,
        ref,
        at,
        closing.signal,
        owners,
        firstPollMs,
        options.surveyor?.listRoots(key),
      )
      if (typeof found !== 'string') entry.tookMs = clock.now() - began
      return found
    }
    const found = await lookFor(suspects)
    const isNew = ({ name }: ServiceOwner): boolean => !suspects.some((one) => one.name === name)
    // The first alert about a failed service needs its log.
    if (typeof found !== 'string' && !isSlow && listAiling(ref, found, memory).some(isNew)) {
      const examined = await lookFor([...listSuspects(found), ...suspects])
      return typeof examined === 'string' ? found : examined
    }
    return found
  }
  const read = async ({ vmid, node, kind }: MachineState, entry: Entry, at: number) => {
    const ref = kind === 'node' ? nodeMachine(node) : { vmid, node, kind }
    const found: Inside | Obstacle = await takeLook(ref, entry, at)
    const signs =
      ref.kind === 'qemu' && found === 'agent-silent'
        ? await readSigns(ssh, ref, closing.signal)
        : undefined
    entry.stillness = followSigns(entry.stillness, signs, at)
    entry.obstacle = typeof found === 'string' ? found : undefined
    // An agent that holds its port open still runs.
    if (signs?.isConnected) entry.obstacle = 'no-answer'
    if (typeof found !== 'string') return found
    const canAsk = ref.kind === 'qemu' && isRefusal(found)
    const reply = canAsk ? await askAgent(ssh, ref, 'get-fsinfo', closing.signal) : undefined
    if (!reply || !hasReplied(reply)) throw new Error(found)
    return parseAgentLook(reply.is === 'answer' ? reply.value : undefined, at)
  }
  const markWhatRan = (key: string, { containers, at }: Inside): void => {
    if (!containers) return
    // Jarvis may have lost power together with the guest.
    const wasJustCutOff = ({ end }: GuestContainer): boolean =>
      end?.wasCutOff === true && at - (end.at ?? 0) < hours(1)
    for (const one of containers) one.wasRunning = ran.get(key)?.has(one.id) || wasJustCutOff(one)
    const known = containers.filter((one) => one.state === 'running' || one.wasRunning)
    ran.set(key, new Set(known.map(({ id }) => id)))
  }
  const update = async (guest: MachineState): Promise<void> => {
    const key = machineKey(guest)
    const entry = entryOf(key, guest)
    const at = clock.now()
    let isSoon = entry.uptime < BOOT_S && !hidesUptime(guest)
    try {
      const inside = await read(guest, entry, at)
      inside.tookMs = clock.now() - at
      markWhatRan(key, inside)
      inside.lastActiveAt = findGoneUnits(entry.last, inside)
      memory.learn(key, inside, guest.uptime ?? entry.uptime)
      usage.add(key, inside)
      markQuietFailures(inside, entry.last, memory.unrecoveredOf(key))
      memory.keepUnrecovered(
        key,
        listUnrecovered(inside).filter((one) => !isByDesign(one, guest.kind)),
      )
      isSoon ||= needsLookSoon(inside, entry.last, at)
      // The first alert of an outage waits for what has changed, and proposed checks for their applications' names.
      const isFirstSight = !entry.last && options.surveyor?.listRoots(key).length === 0
      if (!inside.examined && !isFirstSight) entry.last = inside
      if (inside.fileDigest) await options.surveyor?.follow(guest, inside)
      options.surveyor?.maskLogs(key, inside)
      isSoon ||= options.surveyor?.awaitsProof(key, at) === true
      Object.assign(entry, { last: inside, failures: 0 })
      for (const listener of listeners) listener(key, inside)
    } catch (error) {
      isSoon ||= entry.obstacle === 'frozen' || entry.stillness?.isConnected === true
      if (!isSoon) entry.failures += 1
      log.debug('inside: a machine did not answer', { key, reason: messageOf(error) })
    }
    const pauseMs = Math.min(everyMs * 2 ** Math.max(0, entry.failures - 1), MAX_PAUSE_MS)
    entry.tried = { at, pauseMs: isSoon ? SOON_MS : Math.max(pauseMs, everyMs) }
  }
  const start = (guest: MachineState): Promise<void> => {
    const done = update(guest).then(() => {
      running.delete(machineKey(guest))
      startDue(guest.node)
    })
    running.set(machineKey(guest), { node: guest.node, done })
    return done
  }
  const isDue = (guest: MachineState): boolean => {
    if (!canBeAsked(guest) || running.has(machineKey(guest))) return false
    const tried = entries.get(machineKey(guest))?.tried
    if (tried) return !isWithin(tried.at, tried.pauseMs, clock.now())
    return hidesUptime(guest) || (guest.uptime ?? 0) >= FIRST_LOOK_S
  }
  const failuresOf = (guest: MachineState): number => entries.get(machineKey(guest))?.failures ?? 0
  /** Guests that did not answer last time come last, and take only a node that is idle. */
  const startDue = (only?: string): void => {
    if (closing.signal.aborted) return
    const busy = new Map<string, number>()
    const occupy = (node: string) => busy.set(node, (busy.get(node) ?? 0) + 1)
    for (const { node } of running.values()) occupy(node)
    const due = listMachines(snapshot()).filter(
      (guest) => (only ?? guest.node) === guest.node && isDue(guest),
    )
    for (const guest of due.sort((a, b) => failuresOf(a) - failuresOf(b))) {
      if ((busy.get(guest.node) ?? 0) >= (failuresOf(guest) > 0 ? 1 : PER_NODE)) continue
      occupy(guest.node)
      void start(guest)
    }
  }
  const forgetEndedRuns = (): void => {
    for (const [key, entry] of entries) {
      const guest = findMachine(snapshot(), key)
      const uptime = guest?.uptime ?? entry.uptime
      const isSameRun =
        guest?.node === entry.node &&
        guest.condition !== 'stopped' &&
        uptime >= entry.uptime - UPTIME_JITTER_S
      if (isSameRun) entry.uptime = uptime
      else entries.delete(key)
    }
  }
  const look = async (key: string): Promise<void> => {
    const guest = findMachine(snapshot(), key)
    if (closing.signal.aborted) return
    if (!canBeAsked(guest)) {
      // The lock of a snapshot shows until the next poll, which then makes up for this look.
      delete entries.get(key)?.tried
      return
    }
    await (running.get(key)?.done ?? start(guest))
    if (!closing.signal.aborted) options.onRead()
  }
  const stopListening = [
    options.bus.on('cluster.polled', () => {
      forgetEndedRuns()
      startDue()
    }),
    options.bus.on('guest.vanished', ({ vmid }) => {
      ran.delete(keyOf('guest', vmid))
      memory.forget(keyOf('guest', vmid))
      usage.forget(keyOf('guest', vmid))
    }),
    options.actions.on('action.finished', ({ tool, target }) => {
      const { site, key } = splitKey(target)
      if (site !== options.site || !CHANGES_INSIDE.test(tool)) return
      // A look that is under way may have begun before the change.
      const before = running.get(key)?.done
      void (before ? before.then(() => look(key)) : look(key))
    }),
  ]

  return {
    of(key) {
      const last = entries.get(key)?.last
      const isRunning = findMachine(snapshot(), key)?.condition === 'running'
      return last && isRunning && isWithin(last.at, 3 * everyMs, clock.now()) ? last : undefined
    },
    obstacleOf: (key) => entries.get(key)?.obstacle,
    stillnessOf: (key) => entries.get(key)?.stillness,
    connectionsOf: memory.connectionsOf,
    usageOf: usage.of,
    hasAnswered: (key) => entries.get(key)?.last !== undefined,
    look,
    onLook: (listener) => void listeners.push(listener),
    examine: (source) => void sources.push(source),
    close() {
      closing.abort()
      for (const stop of stopListening) stop()
    },
  }
}
