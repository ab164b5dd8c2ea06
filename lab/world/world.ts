/** The state of the simulated cluster. Changes only through the functions below. */

import { type Clock, seconds } from '../../lib/base/clock.ts'
import { createFigures } from '../proxmox/load-curves.ts'
import { createDocker } from '../ssh/docker.ts'
import { endedByBoot, hasAilment, setAilment } from './ailments.ts'
import { createDatacenter, type Release } from './datacenter.ts'
import { type Cast, createCast } from './default-cluster.ts'
import { bootKernel } from './kernels.ts'
import { createMembership, type QuorumOptions } from './membership.ts'
import type { Random } from './random.ts'
import { FIRST_REPORT, lastReport } from './reports.ts'
import {
  type Guest,
  type GuestState,
  type Halt,
  isRunning,
  isUp,
  type Kind,
  type LogLine,
  type Node,
  type Sdn,
  type Storage,
} from './types.ts'

/** A killed container is listed as running for this time (measured on PVE 9.2.11). */
const DYING = seconds(4)

export type World = ReturnType<typeof createWorld>
export type WorldOptions = {
  clock: Clock
  random: Random
  nodes: number
  guests: number
  /** Multiplies the time that a node needs to join and to report. */
  pace: number
  quorum: QuorumOptions
  /** Default: 9.3. */
  release?: Release | undefined
  /** Other nodes, guests and storages than the default ones. */
  cast?: ((now: number) => Cast) | undefined
}

export const createWorld = (options: WorldOptions) => {
  const { clock, random, nodes, guests, pace, quorum } = options
  const seed = Math.floor(random() * 4_294_967_296)
  const start = clock.now()
  const cast = options.cast?.(start) ?? createCast({ nodes, guests, now: start, seed })
  const datacenter = createDatacenter(options.release ?? '9.3', seed, () => clock.now())
  const byVmid = new Map(cast.guests.map((g) => [g.vmid, g]))
  const byName = new Map(cast.nodes.map((n) => [n.name, n]))
  const watchers: (() => void)[] = []
  const guestWatchers: (() => void)[] = []
  const changed = () => {
    for (const watcher of watchers) watcher()
  }
  const guestsChanged = () => {
    for (const watcher of guestWatchers) watcher()
  }

  const node = (name: string) => byName.get(name)
  const guest = (vmid: number | string) => byVmid.get(Number(vmid))
  const guestOn = (kind: Kind, on: string, vmid: number | string): Guest | undefined => {
    const found = guest(vmid)
    return found?.kind === kind && found.node === on ? found : undefined
  }
  const guestsOn = (name: string) => cast.guests.filter((g) => g.node === name)

  const membership = createMembership({
    nodes: cast.nodes,
    now: () => clock.now(),
    start,
    pace,
    quorum,
  })

  const journalWatchers = new Set<(n: Node, line: LogLine) => void>()
  /** Returns the function that stops watching. */
  const watchJournals = (watcher: (n: Node, line: LogLine) => void) => {
    journalWatchers.add(watcher)
    return () => void journalWatchers.delete(watcher)
  }
  const note = (n: Node, tag: string, text: string, at = clock.now()) => {
    n.syslog.push({ at, tag, text })
    if (n.syslog.length > 1000) n.syslog.splice(0, 200)
    for (const watcher of journalWatchers) watcher(n, { at, tag, text })
  }

  const become = (g: Guest, status: GuestState['status'], halt?: Halt) => {
    const at = clock.now()
    const now = g.states.at(-1)!
    const since = status === now.status ? now.since : at
    g.states.push({ at, status, since, ...(halt ? { halt } : {}) })
    if (g.states.length > 500) g.states.splice(1, 100)
    if (status === now.status) return
    const unit =
      g.kind === 'qemu'
        ? `${g.vmid}.scope`
        : `pve-container@${g.vmid}.service - PVE LXC Container: ${g.vmid}`
    if (status === 'running') note(node(g.node)!, 'systemd[1]', `Started ${unit}.`)
    guestsChanged()
  }
  /** The process of the guest is killed, without a task. */
  const kill = (g: Guest) => {
    if (!isRunning(g)) return
    if (g.kind === 'qemu') return become(g, 'stopped')
    const at = clock.now()
    const later = at + DYING * pace
    g.states.push({ at, status: 'running', since: at, dead: true })
    g.states.push({ at: later, status: 'stopped', since: later })
    guestsChanged()
  }
  /**
   * Writes the configuration of a new guest: its vmid is taken in the whole cluster from now on.
   */
  const settle = (g: Guest) => {
    delete g.identity
    datacenter.identify(g)
    datacenter.usedVmids.add(g.vmid)
    cast.guests.push(g)
    byVmid.set(g.vmid, g)
    guestsChanged()
  }
  const remove = (g: Guest) => {
    cast.guests.splice(cast.guests.indexOf(g), 1)
    byVmid.delete(g.vmid)
    datacenter.usedVmids.add(g.vmid)
    guestsChanged()
  }
  const move = (g: Guest, to: Node) => {
    g.node = to.name
    guestsChanged()
  }
  /** Like a reset button: the guest still runs, but uptime and counters start again. */
  const restart = (g: Guest) => {
    const at = clock.now()
    g.states.push({ at, status: 'running', since: at })
  }

  /** The node is lost at once, as in a power cut; `at` may be in the past. */
  const lose = (n: Node, { gone = false, at = clock.now() } = {}) => {
    const run = n.runs.at(-1)!
    if (run.to !== undefined) return
    Object.assign(run, { to: Math.max(at, run.from), gone })
    endReports(n, at)
    for (const g of guestsOn(n.name)) {
      g.held = false
      g.leaving = false
    }
    changed()
  }
  const endReports = (n: Node, at: number) => {
    const last = n.reports.at(-1)!
    last.to ??= Math.max(at, last.from)
  }
  /**
   * The node starts, at first without its API. Its guests are stopped; those with `onboot` start
   * later.
   */
  const boot = (n: Node) => {
    if (isUp(n)) return
    for (const g of guestsOn(n.name)) if (isRunning(g)) become(g, 'stopped')
    n.mute = true
    for (const ailment of endedByBoot) setAilment(n, ailment, false)
    for (const s of n.services) s.running = s.enabled
    n.runs.push({ from: clock.now() })
    n.reports.push({ from: clock.now() + FIRST_REPORT * pace })
    note(n, 'kernel', `Linux version ${bootKernel(n)} (build@proxmox) #1 SMP PREEMPT_DYNAMIC`)
    changed()
  }
  /** Starts or stops a service of a node, with its effect on the cluster. */
  const setService = (n: Node, name: string, running: boolean) => {
    const service = n.services.find((s) => s.name === name)
    if (!service) return
    service.running = running
    delete service.isHanging
    delete service.isUnwritable
    if (name === 'pvestatd' && running && n.reports.at(-1)!.to !== undefined)
      n.reports.push({ from: clock.now() })
    if (name === 'pvestatd' && !running) endReports(n, clock.now())
    // Without pveproxy a node refuses connections, but its guests go on.
    if (name === 'pveproxy')
      mute(n, !running || (n.mute === true && hasAilment(n, 'key-unreadable')))
  }
  const mute = (n: Node, silent: boolean) => {
    n.mute = silent
    changed()
  }

  const storage = (name: string) => cast.storages.find((s) => s.name === name)
  const storagesOn = (name: string): Storage[] =>
    cast.storages.filter((s) => !s.nodes || s.nodes.includes(name))

  return {
    ...cast,
    clock,
    random,
    start,
    clusterName: 'HomeCluster',
    datacenter,
    figures: createFigures(seed, start, storagesOn),
    node,
    guest,
    guestOn,
    guestsOn,
    storage,
    storagesOn,
    ...membership,
    lastReport: (n: Node) => lastReport(n, clock.now()),
    note,
    watchJournals,
    become,
    kill,
    restart,
    settle,
    remove,
    move,
    /** The containers in the management VM. */
    docker: createDocker({ now: () => clock.now(), host: () => byVmid.get(103) }),
    /** The guests in the nightly backup job, by vmid; deleted guests stay unless purged. */
    nightly: [103, 300, 302],
    /** Settings of that job that differ from the usual ones, as `/cluster/backup` lists them. */
    nightlySettings: {} as {
      enabled?: 0 | 1
      schedule?: string
      storage?: string
      node?: string
      pool?: string
    },
    sdn: { zones: [], vnets: [] } as Sdn,
    lose,
    boot,
    mute,
    setService,
    endReports,
    /** Called when a node goes on or off. */
    onPower: (watcher: () => void) => void watchers.push(watcher),
    /** Called when a guest was started, stopped, created, deleted or moved. */
    onGuests: (watcher: () => void) => void guestWatchers.push(watcher),
    now: () => clock.now(),
    after: (ms: number, work: () => void) => clock.after(ms, work),
  }
}
