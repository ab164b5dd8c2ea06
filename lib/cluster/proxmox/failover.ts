/**
 * Chooses the node to ask: the one that answered last, until it fails or another proves faster. A
 * failed node is skipped for 5 s, doubled with each failure up to 60 s, so that a dead node costs one
 * timeout instead of one per call.
 */

import type { HostAndPort } from '../../base/address.ts'
import { type Clock, isWithin, seconds } from '../../base/clock.ts'
import type { NodeAddress } from '../../base/config/connections.ts'
import { sorted } from './decode.ts'
import { formatPlace, placeOf, type Trust } from './tls.ts'
import { createLine, type NodeTransport } from './transport.ts'

export type EntryNode = { name: string; place: HostAndPort; host: string; line: NodeTransport }

/** What the cluster reports about a node. */
export type ClusterMember = {
  name: string
  ip?: string | undefined
  online?: boolean | undefined
  fingerprint?: string | undefined
}

export type BrokenNode = { node: string; until: number; reason: string }

export type Failover = {
  /** The node that currently answers. */
  current(): EntryNode
  /** Nodes to try, best first. Failed ones are left out while another is available. */
  order(): EntryNode[]
  named(name: string): EntryNode | undefined
  /** `before` served when the call began. A late answer does not undo a change since then. */
  served(entry: EntryNode, before?: EntryNode): void
  /** A node to compare with a slow one: each in turn, and at most one in 30 s. */
  rival(): EntryNode | undefined
  failed(entry: EntryNode, reason: string): void
  broken(): BrokenNode[]
  /** Takes the complete member list from `/nodes` or `/cluster/status`. */
  updateMembers(nodes: ClusterMember[]): void
  /** The exact name of a node, ignoring case; undefined = unknown so far. */
  known(name: string): string | undefined
  /** True if the cluster reported the node as offline less than 15 s ago. */
  isOffline(name: string): boolean
  close(): void
}

type Options = { nodes: NodeAddress[]; ca?: string | undefined; clock: Clock }
/** `at`: last failure (ms); the node is skipped for `rest` ms after it. */
type State = { failures: number; at: number; rest: number; reason: string }

const OFFLINE_COUNTS_MS = seconds(15)
const RIVAL_EVERY_MS = seconds(30)

export const createFailover = ({ nodes, ca, clock }: Options): Failover => {
  const entries = new Map<string, EntryNode>()
  const states = new Map<string, State>()
  const members = new Map<string, ClusterMember & { at: number }>()

  const open = (node: NodeAddress, trust: Trust) => {
    const place = placeOf(node.address)
    const line = createLine(node, place, trust, clock)
    entries.set(node.name.toLowerCase(), {
      name: node.name,
      place,
      host: `${node.name} (${formatPlace(place)})`,
      line,
    })
  }
  for (const node of nodes)
    open(node, node.fingerprint === undefined ? { ca } : { fingerprint: node.fingerprint })
  const first = entries.values().next().value
  if (!first) throw new Error('a cluster needs at least one node address')
  let serving = first
  let rivals = 0
  let rivalAt = 0

  /** Also uses nodes that are not configured, if their certificate can be verified. */
  const addMember = ({ name, ip, fingerprint }: ClusterMember) => {
    if (!ip || entries.has(name.toLowerCase()) || !(ca || fingerprint)) return
    const address = formatPlace({ host: ip, port: first.place.port })
    if ([...entries.values()].some((e) => formatPlace(e.place) === address)) return
    open({ name, address }, ca ? { ca } : { fingerprint })
  }

  const isOffline = (name: string) => {
    const member = members.get(name.toLowerCase())
    return member?.online === false && isWithin(member.at, OFFLINE_COUNTS_MS, clock.now())
  }
  const pausedUntil = (entry: EntryNode) => {
    const state = states.get(entry.name)
    return state && isWithin(state.at, state.rest, clock.now()) ? state.at + state.rest : 0
  }

  return {
    current: () => serving,
    order() {
      const others = [...entries.values()].filter((e) => e !== serving)
      const all = sorted([serving, ...others], (e) => (isOffline(e.name) ? 1 : 0))
      const available = all.filter((e) => pausedUntil(e) === 0)
      if (available.length > 0) return available
      // All nodes failed: try only the one whose pause ends first.
      return [...all].sort((a, b) => pausedUntil(a) - pausedUntil(b)).slice(0, 1)
    },
    named: (name) => entries.get(name.toLowerCase()),
    served(entry, before = serving) {
      if (serving === before) serving = entry
      states.delete(entry.name)
    },
    rival() {
      if (isWithin(rivalAt, RIVAL_EVERY_MS, clock.now())) return undefined
      rivalAt = clock.now()
      const others = [...entries.values()].filter(
        (e) => e !== serving && !isOffline(e.name) && pausedUntil(e) === 0,
      )
      return others[rivals++ % others.length]
    },
    failed(entry, reason) {
      const failures = (states.get(entry.name)?.failures ?? 0) + 1
      const rest = Math.min(seconds(60), seconds(5) * 2 ** (failures - 1))
      states.set(entry.name, { failures, at: clock.now(), rest, reason })
    },
    broken: () =>
      [...states].map(([node, { at, rest, reason }]) => ({ node, until: at + rest, reason })),
    updateMembers(list) {
      const at = clock.now()
      // Both sources list every node regardless of permissions, so a missing one has left the
      // cluster.
      const names = new Set(list.map((one) => one.name.toLowerCase()))
      for (const name of members.keys()) if (!names.has(name)) members.delete(name)
      for (const one of list) {
        const before = members.get(one.name.toLowerCase())
        const merged = { ...before, ...defined(one), name: one.name, at: before?.at ?? 0 }
        if (one.online !== undefined) merged.at = at
        members.set(one.name.toLowerCase(), merged)
        addMember(merged)
      }
    },
    known: (name) => members.get(name.toLowerCase())?.name,
    isOffline,
    close() {
      for (const { line } of entries.values()) line.close()
    },
  }
}

const defined = <T extends object>(object: T): Partial<T> =>
  Object.fromEntries(Object.entries(object).filter(([, v]) => v !== undefined)) as Partial<T>
