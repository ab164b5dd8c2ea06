/**
 * MAC addresses of the nodes: from the configuration, or learned while a node is on, from its options or
 * from the network. What was learned is stored.
 */

import { type Clock, hours, isWithin, minutes } from '../../base/clock.ts'
import type { Db } from '../../base/db/db.ts'
import { messageOf } from '../../base/errors.ts'
import type { Bus } from '../../base/event-bus.ts'
import type { Events } from '../../base/events/types.ts'
import type { Log } from '../../base/log.ts'
import { refIn, rowsOfSite, type SiteId } from '../../base/sites.ts'
import type { KnownNode } from '../poll/readings.ts'
import type { Proxmox } from '../proxmox/client.ts'
import type { NodeState } from '../state/types.ts'
import { neighbourMac } from './neighbours.ts'

export type Mac = {
  mac: string
  /** Broadcast address from the node's options. */
  broadcast?: string | undefined
  from: 'configuration' | 'learned'
}

export type Macs = {
  /** By node name; undefined = unknown. */
  of(node: string): Mac | undefined
  /** Names of all known nodes, even if the cluster does not answer. */
  known(): string[]
  learn(node: string, mac: string): void
  /** Stops reading. */
  close(): void
}

export type MacsOptions = {
  db: Db
  site?: SiteId
  clock: Pick<Clock, 'now'>
  log: Log
  bus: Pick<Bus<Events>, 'on'>
  nodes: readonly KnownNode[]
  source: Pick<Proxmox['nodes'], 'config'>
  /** The neighbour table of this machine. */
  neighbours(): string
  /** The current nodes. */
  seen(): readonly NodeState[]
}

type Row = { node: string; mac: string; broadcast: string | null }

/** A MAC address changes only with the network card. */
const REFRESH_MS = hours(6)
/** While none is known, somebody may be about to set it. */
const RETRY_MS = minutes(2)

export const createMacs = (options: MacsOptions): Macs => {
  const { db, clock, log, source, neighbours, site } = options
  const configured = new Map(
    options.nodes.flatMap(({ name, mac }) => (mac ? [[name.toLowerCase(), mac] as const] : [])),
  )
  const learned = new Map<string, WakeOptions>(
    rowsOfSite(site, db.all<Row>('select node, mac, broadcast from node_macs')).map((r) => [
      r.node,
      { mac: r.mac, broadcast: r.broadcast ?? undefined },
    ]),
  )
  const attempts = new Map<string, { at: number; validMs: number }>()

  const store = (node: string, found: WakeOptions) => {
    const before = learned.get(node)
    if (before?.mac === found.mac && before.broadcast === found.broadcast) return
    db.run(
      `insert into node_macs (node, mac, broadcast, learned_at) values (?, ?, ?, ?)
       on conflict (node) do update set mac = excluded.mac, broadcast = excluded.broadcast,
         learned_at = excluded.learned_at`,
      [refIn(site, node), found.mac, found.broadcast ?? null, clock.now()],
    )
    learned.set(node, found)
  }

  /** Asks the node itself if possible, which brings it into the neighbour table. */
  const readOptions = async (node: string) => {
    try {
      const { wakeonlan } = await source.config(node, { node }).catch(() => source.config(node))
      return wakeOptions(wakeonlan)
    } catch (error) {
      log.debug('wake: the options of a node were not read', { node, reason: messageOf(error) })
      return undefined
    }
  }

  const read = async ({ name, address }: NodeState): Promise<void> => {
    attempts.set(name, { at: clock.now(), validMs: RETRY_MS })
    const options = await readOptions(name)
    if (closed) return
    const mac = options?.mac ?? neighbourMac(neighbours(), address)
    if (mac) store(name, { mac, broadcast: options?.broadcast })
    if (mac) attempts.set(name, { at: clock.now(), validMs: REFRESH_MS })
  }

  const isDue = ({ name, reach }: NodeState): boolean => {
    if (reach !== 'online' || configured.has(name.toLowerCase())) return false
    const last = attempts.get(name)
    return !last || !isWithin(last.at, last.validMs, clock.now())
  }

  let closed = false
  const stopListening = options.bus.on('cluster.polled', () => {
    for (const node of options.seen()) if (isDue(node)) void read(node)
  })

  return {
    of(node) {
      const mac = configured.get(node.toLowerCase())
      if (mac) return { mac, from: 'configuration' }
      const found = learned.get(node)
      return found && { ...found, from: 'learned' }
    },
    known: () => [...new Set([...options.nodes.map((n) => n.name), ...learned.keys()])],
    learn: (node, mac) => store(node, { ...learned.get(node), mac: mac.toLowerCase() }),
    close() {
      closed = true
      stopListening()
    },
  }
}

type WakeOptions = { mac: string; broadcast?: string | undefined }

/**
 * Parses `[mac=]<MAC>[,bind-interface=…][,broadcast-address=…]` (pve-manager PVE/NodeConfig.pm). No
 * other part of the API has the MAC address of a node (9.2).
 */
export const wakeOptions = (text: string | undefined): WakeOptions | undefined => {
  const parts = (text ?? '').split(',').map((part) => part.trim())
  const mac = /^(?:mac=)?((?:[0-9a-f]{2}:){5}[0-9a-f]{2})$/i
  const found = parts.map((part) => mac.exec(part)?.[1]).find(Boolean)
  if (!found) return undefined
  const broadcast = parts
    .map((part) => /^broadcast-address=(\d{1,3}(?:\.\d{1,3}){3})$/.exec(part)?.[1])
    .find(Boolean)
  return { mac: found.toLowerCase(), broadcast }
}
