/** The interfaces that a node has now, and those that ifupdown2 will create at its next boot. Pure. */
import { number, row, text } from '../proxmox/decode.ts'
import { listRows, type Position } from './types.ts'

export type InterfaceSetting = { key: string; values: string[]; at: Position }

/** All stanzas of one name. Their `iface` lines are among the settings. */
export type Stanza = { name: string; isAuto: boolean; settings: InterfaceSetting[] }

export type InterfaceAddress = {
  ip: string
  prefix: number
  isDynamic: boolean
  isSecondary: boolean
}

/** `kind` is undefined for a physical card. A card that is down cannot tell whether it has a cable. */
export type Link = {
  name: string
  altnames: unknown[]
  kind: string | undefined
  mac: string | undefined
  master: string | undefined
  parent: string | undefined
  lacksCable: boolean
  addresses: InterfaceAddress[]
}

const toList = (value: unknown): unknown[] => (Array.isArray(value) ? value : [])

/** Throws unless the output has the JSON of `ip address`. */
export const parseLinks = (output: string): Link[] =>
  toList(JSON.parse(/^links (.*)/m.exec(output)?.[1] ?? ''))
    .map(row)
    .map((link) => ({
      name: text(link.ifname) ?? '',
      altnames: toList(link.altnames),
      kind: text(row(link.linkinfo).info_kind),
      mac: text(link.permaddr ?? link.address),
      master: text(link.master),
      parent: text(link.link),
      lacksCable: toList(link.flags).includes('NO-CARRIER'),
      addresses: toList(link.addr_info)
        .map(row)
        .filter(({ scope }) => scope === 'global')
        .map((one) => ({
          ip: text(one.local) ?? '',
          prefix: number(one.prefixlen) ?? 0,
          isDynamic: one.dynamic === true,
          isSecondary: one.secondary === true,
        })),
    }))

/** Proxmox gives these names to the ports of guests and of their firewalls. */
const isGuestPort = (name: string): boolean => /^(?:tap|veth|fwpr|fwln)\d+[ipo]\d/.test(name)

/** A VLAN on a bridge on a bond has four levels. */
const MOST_LEVELS = 6

export const listPresentCards = (link: Link, links: readonly Link[], level = 0): Link[] => {
  if (!/^(?:bridge|bond|vlan|openvswitch)$/.test(link.kind ?? '')) return [link]
  if (level > MOST_LEVELS) return []
  // The kernel shows the ports of all Open vSwitch bridges below one device.
  const master = link.kind === 'openvswitch' ? 'ovs-system' : link.name
  return links
    .filter((one) => (one.master === master || one.name === link.parent) && !isGuestPort(one.name))
    .flatMap((one) => listPresentCards(one, links, level + 1))
}

/** An alias such as `vmbr0:1` adds to its interface. */
const dropAlias = (name = ''): string => name.split(':')[0]!

/** ifupdown2 ignores an `auto` that follows its stanza (ifupdown/networkinterfaces.py). */
export const parseStanzas = (output: string): Stanza[] => {
  const stanzas = new Map<string, Stanza>()
  const autos: InterfaceSetting[] = []
  let open: Stanza | undefined
  for (const [path = '', line, key = '', ...values] of listRows(output, 'setting')) {
    const setting = { key, values, at: { path, line: Number(line) } }
    if (key === 'iface') {
      const name = dropAlias(values[0])
      open = stanzas.get(name) ?? { name, isAuto: false, settings: [] }
      stanzas.set(name, open)
    } else if (/^(?:auto$|allow-|vlan$)/.test(key)) {
      open = undefined
      autos.push(setting)
    }
    open?.settings.push(setting)
  }
  for (const stanza of stanzas.values()) {
    const { path, line = 0 } = stanza.settings.at(-1)!.at
    stanza.isAuto = autos
      .filter(({ at }) => at.path !== path || at.line! < line)
      .some(({ values }) => values.includes(stanza.name) || values.includes('all'))
  }
  return [...stanzas.values()]
}

export const listSettings = (stanza: Stanza | undefined, ...keys: string[]): InterfaceSetting[] =>
  stanza?.settings.filter(({ key }) => keys.includes(key)) ?? []

export const PORTS = [
  'bridge-ports',
  'bond-slaves',
  'bond-ports',
  'slaves',
  'ovs-ports',
  'ovs-bonds',
]

/** `at` is the line that names the interface. */
export type InterfaceMember = { name: string; at: Position }

const listLower = (
  { name, at }: InterfaceMember,
  stanzas: readonly Stanza[],
): InterfaceMember[] => {
  const stanza = stanzas.find((one) => one.name === name)
  const lower = listSettings(stanza, ...PORTS, 'vlan-raw-device', 'ovs-bridge').flatMap(
    ({ values, at }) => values.map((name) => ({ name, at })),
  )
  for (const other of stanzas)
    for (const { values, at } of listSettings(other, 'bond-master', 'ovs-bridge'))
      if (values[0] === name) lower.push({ name: other.name, at })
  const parent = /^(.+)\.\d+$/.exec(name)?.[1]
  return parent && lower.length === 0 ? [{ name: parent, at }] : lower
}

/** Returns the interface and all that it is built on, from the top down. */
export const listStack = (
  { name, settings }: Stanza,
  stanzas: readonly Stanza[],
): InterfaceMember[] => {
  const stack = [{ name, at: settings[0]!.at }]
  for (const member of stack)
    for (const lower of listLower(member, stanzas))
      if (!stack.some((one) => one.name === lower.name)) stack.push(lower)
  return stack
}
