/** The nodes, guests and hosts on which a terminal can be opened. */

import type { SshHost } from '../../base/config/connections.ts'
import { AppError } from '../../base/errors.ts'
import { keyOf } from '../../base/keys.ts'
import { clean } from '../../base/log.ts'
import { guestRef, refIn } from '../../base/sites.ts'
import { nearest } from '../../base/suggest.ts'
import type { ClusterSnapshot } from '../../cluster/state/types.ts'

export type TerminalTarget = {
  /** `node/pve`, `guest/303` or `host/nas`. */
  key: string
  kind: 'node' | 'guest' | 'host'
  label: string
  /** The SSH host that leads to it. */
  host: string
  /** Undefined = the login shell. */
  command?: string | undefined
  /** Why it cannot be opened now, as a sentence. */
  whyNot?: string | undefined
}

export type TerminalMachines = Pick<ClusterSnapshot, 'nodes' | 'guests'>

/** Nodes first, then guests, then other hosts, each sorted by name. */
export const targetsOf = (hosts: readonly SshHost[], state: TerminalMachines): TerminalTarget[] => {
  const findHost = (name: string) =>
    hosts.find((h) => [h.name, ...h.aliases].some((n) => n.toLowerCase() === name.toLowerCase()))
  const nodes = state.nodes.flatMap((node): TerminalTarget[] => {
    const host = findHost(node.name)
    if (!host) return []
    const whyNot = node.reach === 'offline' ? `${node.name} is offline.` : undefined
    return [
      { key: keyOf('node', node.name), kind: 'node', label: node.name, host: host.name, whyNot },
    ]
  })
  const nodeHosts = new Set(nodes.map((t) => t.host))
  const guests = state.guests.flatMap((guest): TerminalTarget[] => {
    if (guest.template) return []
    // A direct connection is preferred to one through the node: its session survives a restart of
    // the node's tmux.
    const direct =
      findHost(guestRef(guest)) ??
      (guest.name ? findHost(refIn(guest.site, guest.name)) : undefined)
    const viaNode = guest.kind === 'lxc' ? findHost(guest.node) : undefined
    const host = direct && !nodeHosts.has(direct.name) ? direct : viaNode
    if (!host) return []
    const label = `${guestRef(guest)} ${clean(guest.name).trim()}`.trim()
    return [
      {
        key: keyOf('guest', guestRef(guest)),
        kind: 'guest',
        label,
        host: host.name,
        // Only the number goes into the command line.
        command: host === direct ? undefined : `pct enter ${Number(guest.vmid)}`,
        whyNot: guest.condition === 'running' ? undefined : `${label} is ${guest.condition}.`,
      },
    ]
  })
  const others = hosts
    .filter((h) => !h.isGuest && !nodeHosts.has(h.name))
    .map(
      (h): TerminalTarget => ({
        key: keyOf('host', h.name),
        kind: 'host',
        label: h.name,
        host: h.name,
      }),
    )
  const byName = (a: TerminalTarget, b: TerminalTarget) =>
    a.label.localeCompare(b.label, 'en', { numeric: true })
  return [...nodes.sort(byName), ...guests.sort(byName), ...others.sort(byName)]
}

/** Throws `not-found` with the nearest target, or `conflict` if the target is off. */
export const demandTarget = (targets: readonly TerminalTarget[], key: string): TerminalTarget => {
  const target = targets.find((t) => t.key.toLowerCase() === key.toLowerCase())
  if (!target) {
    const suggestion = nearest(
      key,
      targets.map((t) => t.key),
    )
    throw new AppError('not-found', `A terminal cannot be opened on ${clean(key).slice(0, 60)}.`, {
      next: suggestion
        ? `Did you mean ${suggestion}?`
        : 'A terminal needs an SSH key and a host. See ssh: in the configuration.',
    })
  }
  if (target.whyNot)
    throw new AppError('conflict', target.whyNot, { next: 'Start it first, then open it again.' })
  return target
}
