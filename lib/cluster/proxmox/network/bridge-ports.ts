/**
 * Finds bridges whose network cards are gone in the answer of `GET /nodes/N/network`. It lists what is
 * configured, whether it exists or not, and adds each physical card. Only those have `exists`; a virtual
 * one that is up has `active` (pve-common, PVE/Network/Interfaces.pm).
 */
import { filled, flag, type ProxmoxRow, text } from '../decode.ts'

export type BridgePorts = {
  /** `missing`: the cards that it names, directly or through a bond or VLAN. */
  withoutPort: { bridge: string; missing: string[] }[]
  /** Wired cards that exist, are down, and belong to nothing. */
  unusedCards: string[]
  /** The cards behind its bridges that are named by their place, which a new kernel may see differently. */
  unpinnedCards: string[]
}

/** Names that the kernel, systemd or the pinning tool of Proxmox give to wired cards. */
const CARD_NAME = /^(?:en[a-z0-9]+|eth\d+|nic\d+)$/

/** `enx…` is named by its MAC address, and the pinning tool gives `nic0` (man systemd.net-naming-scheme). */
const BY_PLACE = /^(?:en[ops]\d|enP\d|eth\d)/

const namesOf = ({ iface, altnames }: ProxmoxRow): unknown[] =>
  Array.isArray(altnames) ? [iface, ...altnames] : [iface]

const portsOf = (row: ProxmoxRow | undefined): string[] =>
  (filled(row?.bridge_ports) ?? filled(row?.slaves) ?? filled(row?.['vlan-raw-device']) ?? '')
    .split(/\s+/)
    .filter(Boolean)
    .map((port) => port.replace(/\.\d+$/, ''))

export const bridgePorts = (rows: readonly ProxmoxRow[]): BridgePorts => {
  const rowsOf = (name: string): ProxmoxRow[] => rows.filter((row) => namesOf(row).includes(name))
  const cardsBehind = (name: string, above: readonly string[]): string[] => {
    const ports = above.includes(name) ? [] : portsOf(rowsOf(name)[0])
    return ports.length > 0 ? ports.flatMap((port) => cardsBehind(port, [...above, name])) : [name]
  }
  const isGone = (name: string): boolean =>
    CARD_NAME.test(name) && !rowsOf(name).some(({ exists, active }) => flag(exists) || flag(active))

  const used = new Set<unknown>(rows.flatMap(portsOf))
  const isUnused = (row: ProxmoxRow): boolean =>
    row.type === 'eth' &&
    flag(row.exists) &&
    !flag(row.active) &&
    !namesOf(row).some((name) => used.has(name))
  const bridges = rows
    .filter((row) => row.type === 'bridge' && portsOf(row).length > 0)
    .map(({ iface }) => text(iface) ?? '')
    .sort()
  const cards = new Set(bridges.flatMap((bridge) => cardsBehind(bridge, [])))
  return {
    withoutPort: bridges
      .map((bridge) => ({ bridge, missing: cardsBehind(bridge, []) }))
      .filter(({ missing }) => missing.every(isGone)),
    unpinnedCards: [...cards].filter((name) => BY_PLACE.test(name) && !isGone(name)),
    unusedCards: rows
      .filter(isUnused)
      .map(({ iface }) => text(iface) ?? '')
      .filter((name) => CARD_NAME.test(name))
      .sort(),
  }
}
