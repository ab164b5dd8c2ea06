/**
 * The dependency graph: what must not go down, because Jarvis or other services depend on it. Built
 * from the cluster and the configuration. Data from the cluster can add protection but never remove
 * it.
 */

import { keyOf, parseKey } from '../base/keys.ts'
import { clean } from '../base/log.ts'
import { nearest } from '../base/suggest.ts'
import type { Target } from './tiers.ts'

/** The parts of a `ClusterSnapshot` that are needed here. */
export type ClusterObjects = {
  guests: readonly {
    vmid: number
    name: string
    node: string
    tags: readonly string[]
    ha?: string | undefined
    /** Storages of its disks, if known. */
    storages?: readonly string[] | undefined
  }[]
  nodes: readonly {
    name: string
    aliases?: readonly string[]
    reach: 'online' | 'offline' | 'unknown'
    votes?: number | undefined
  }[]
  storages: readonly { id: string; storage: string; content?: readonly string[] | undefined }[]
  cluster: {
    standalone: boolean
    votes?: { online: number; total: number; needed: number } | undefined
  }
}

/** Keys are `guest/103`, `node/pve`, `storage/cluster-backup`. */
export type ProtectionSettings = {
  /** The guest or node that Jarvis runs in, from the configuration. */
  self?: string | undefined
  /** The same, detected by address and MAC. If both differ, both are protected. */
  found?: string | undefined
  /** Which guest or node has which role. */
  roles?: Partial<Record<DependencyRole, readonly string[]>> | undefined
  /** Protected by the operator, with the reason. */
  marked?: Readonly<Record<string, string>> | undefined
  /** Protection that the operator has removed in the settings. Does not affect `self`. */
  unmarked?: readonly string[] | undefined
}

export type DependencyRole =
  | 'model'
  | 'dns'
  | 'gateway'
  | 'vpn'
  | 'proxy'
  | 'mail'
  | 'backup'
  | 'quorum'

const ROLE_TEXTS: Record<DependencyRole, string> = {
  model: 'the model server of Jarvis',
  dns: 'the DNS server',
  gateway: 'the internet gateway',
  vpn: 'the VPN server',
  proxy: 'the reverse proxy',
  mail: 'the mail server for alerts',
  backup: 'the backup server',
  quorum: 'a quorum vote of the cluster',
}

/** Roles by the name of a guest. Names are untrusted, but here they can only add protection. */
const ROLE_PATTERNS: [DependencyRole, RegExp][] = [
  ['dns', /adguard|pi-?hole|unbound|bind9?|dnsmasq|technitium|\bdns\b/i],
  ['vpn', /wireguard|tailscale|twingate|headscale|netbird|zerotier|openvpn|\bvpn\b|\bwg\d*\b/i],
  ['gateway', /opnsense|pfsense|openwrt|vyos|\brouter\b|gateway|firewall/i],
  ['model', /ollama|llama|vllm|lm-?studio|localai/i],
  ['backup', /\bpbs\b|proxmox-?backup|backup-?server/i],
  ['proxy', /traefik|nginx-?proxy|\bnpm\b|caddy|haproxy/i],
]

/** Most names match no role; one search finds that out. */
const ANY_ROLE = new RegExp(ROLE_PATTERNS.map(([, { source }]) => source).join('|'), 'i')

const roleOf = (name: string): DependencyRole | undefined =>
  ANY_ROLE.test(name) ? ROLE_PATTERNS.find(([, pattern]) => pattern.test(name))?.[0] : undefined

export const PROTECTING_TAG =
  /^(?:protected?|critical|vital|infra(?:structure)?|do-?not-?touch|jarvis-protected)$/i

/** Where a reason comes from. The operator can remove only `name`, `tag` and `mark`. */
export type ProtectionSource = 'self' | 'role' | 'ha' | 'name' | 'tag' | 'votes' | 'mark'
const REMOVABLE: readonly ProtectionSource[] = ['name', 'tag', 'mark']

export type ProtectedObject = {
  key: string
  /** `103 jarvis`; safe to show. */
  label: string
  /** The reasons, most important first. */
  why: string[]
  /** The source of each reason. */
  sources: ProtectionSource[]
  /** STOP, approvals and alerts of Jarvis depend on it. */
  vital: boolean
}

export type Edge = { from: string; to: string; what: string }

export type Protection = {
  of(target: Pick<Target, 'kind' | 'id'>): ProtectedObject | undefined
  /** All protected objects, sorted by key. */
  protectedObjects: ProtectedObject[]
  /** The keys of the guests or nodes in which Jarvis runs. */
  runsIn: string[]
  /** For drawing. */
  edges: Edge[]
}

/** Builds the graph. Undefined if the cluster is unknown; then every change is RED. */
export const buildProtection = (
  world: ClusterObjects | undefined,
  given: ProtectionSettings = {},
): Protection | undefined => {
  if (!world || world.nodes.length === 0) return undefined
  const marks = asMeant(given, world)
  const edges = edgesOf({ ...world, guests: neededGuests(world, marks) }, marks)
  const protectedObjects = new Map<string, ProtectedObject>()
  const labelOf = labelsIn(world)
  const protect: Protect = (key, why, source, vital = false) => {
    const old = protectedObjects.get(key)
    const isNew = !old?.why.includes(why)
    protectedObjects.set(key, {
      key,
      label: labelOf(key) ?? clean(key),
      why: [...(old?.why ?? []), ...(isNew ? [why] : [])],
      sources: [...(old?.sources ?? []), ...(isNew ? [source] : [])],
      vital: vital || (old?.vital ?? false),
    })
  }
  for (const self of ownLocations(marks)) protectSelf(self, edges, labelOf, protect)
  protectByRole(marks, edges, labelOf, protect)
  protectByGuest(world, marks, protect)
  protectByVotes(world, protect)
  for (const [key, why] of Object.entries(marks.marked ?? {}))
    protect(key, `marked by the operator: ${clean(why)}`, 'mark')
  const sorted = [...protectedObjects.values()].sort((a, b) => (a.key < b.key ? -1 : 1))
  return {
    of: (target) => protectedObjects.get(`${target.kind}/${target.id}`),
    protectedObjects: sorted,
    runsIn: [...ownLocations(marks)],
    get edges() {
      return edgesOf(world, marks)
    },
  }
}

/**
 * Whether the operator can remove the protection. Not possible for what Jarvis or other services
 * need.
 */
export const isRemovable = ({ sources }: ProtectedObject): boolean =>
  sources.every((source) => REMOVABLE.includes(source))

type Protect = (key: string, why: string, source: ProtectionSource, vital?: boolean) => void
type LabelOf = (key: string) => string | undefined

/** Few of thousands of guests are protected, so labels are made on demand. */
const labelsIn = ({ guests, nodes, storages }: ClusterObjects): LabelOf => {
  const names = new Map<number, string>()
  for (const { vmid, name } of guests) names.set(vmid, name)
  const others = new Map([
    ...nodes.map((n) => [keyOf('node', n.name), n.name] as const),
    ...storages.map((s) => [keyOf('storage', s.storage), s.storage] as const),
  ])
  return (key) => {
    const { kind, ref } = parseKey(key)
    const name = kind === 'guest' ? names.get(Number(ref)) : undefined
    return name === undefined ? others.get(key) : clean(`${ref} ${name}`)
  }
}

/** A node or storage that is mistyped, or named by an alias, would leave the real one unprotected. */
const asMeant = (
  marks: ProtectionSettings,
  { nodes, storages }: ClusterObjects,
): ProtectionSettings => {
  const meant = (key: string): string => {
    const { kind, ref } = parseKey(key)
    if (kind !== 'node' && kind !== 'storage') return key
    const names = kind === 'node' ? nodes.map(({ name }) => name) : storages.map((s) => s.storage)
    if (names.includes(ref)) return key
    const isAlias = (alias: string) => kind === 'node' && alias.toLowerCase() === ref.toLowerCase()
    const name = nodes.find((node) => node.aliases?.some(isAlias))?.name ?? nearest(ref, names)
    return keyOf(kind, name ?? ref)
  }
  const roles = Object.entries(marks.roles ?? {}).map(([role, keys]) => [
    role,
    [...new Set([...keys, ...keys.map(meant)])],
  ])
  return { ...marks, self: marks.self && meant(marks.self), roles: Object.fromEntries(roles) }
}

const ownLocations = ({ self, found }: ProtectionSettings) => [
  ...new Set([self, found].filter((key): key is string => key !== undefined)),
]

/** Only these pass protection on to their node and storages. */
const neededGuests = ({ guests }: ClusterObjects, marks: ProtectionSettings) => {
  const keys = [...ownLocations(marks), ...Object.values(marks.roles ?? {}).flat()]
  return guests.filter(({ vmid }) => keys.includes(keyOf('guest', vmid)))
}

const edgesOf = (world: ClusterObjects, marks: ProtectionSettings): Edge[] => [
  ...ownLocations(marks).map((to) => ({ from: 'jarvis', to, what: 'runs in' })),
  ...Object.entries(marks.roles ?? {}).flatMap(([role, keys]) =>
    keys.map((to) => ({ from: 'jarvis', to, what: ROLE_TEXTS[role as DependencyRole] })),
  ),
  ...world.guests.flatMap((g) => [
    { from: keyOf('guest', g.vmid), to: keyOf('node', g.node), what: 'runs on' },
    ...(g.storages ?? []).map((s) => ({
      from: keyOf('guest', g.vmid),
      to: keyOf('storage', s),
      what: 'has disks on',
    })),
  ]),
]

/** Protects everything that Jarvis depends on, directly or indirectly. */
const protectSelf = (self: string, edges: Edge[], labelOf: LabelOf, protect: Protect) => {
  const walk = (key: string, chain: string, seen: ReadonlySet<string>) => {
    protect(key, chain, 'self', true)
    for (const { to, what } of edges.filter((e) => e.from === key && !seen.has(e.to)))
      walk(to, `${chain}, which ${what} ${labelOf(to) ?? to}`, new Set([...seen, to]))
  }
  walk(self, `Jarvis runs in ${labelOf(self) ?? self}`, new Set([self]))
}

const protectByRole = (
  { roles = {} }: ProtectionSettings,
  edges: Edge[],
  labelOf: LabelOf,
  protect: Protect,
) => {
  for (const [role, keys] of Object.entries(roles))
    for (const key of keys) {
      protect(key, `it is ${ROLE_TEXTS[role as DependencyRole]}`, 'role')
      for (const { to, what } of edges.filter((e) => e.from === key))
        protect(
          to,
          `${labelOf(key) ?? key}, ${ROLE_TEXTS[role as DependencyRole]}, ${what} it`,
          'role',
        )
    }
}

const protectByGuest = (
  world: ClusterObjects,
  { unmarked = [] }: ProtectionSettings,
  protect: Protect,
) => {
  for (const guest of world.guests) {
    const key = keyOf('guest', guest.vmid)
    if (guest.ha) protect(key, `it is managed by HA (${clean(guest.ha)})`, 'ha')
    if (unmarked.includes(key)) continue
    const role = roleOf(guest.name)
    if (role) protect(key, `its name suggests that it is ${ROLE_TEXTS[role]}`, 'name')
    const tag = guest.tags.find((t) => PROTECTING_TAG.test(t))
    if (tag) protect(key, `it has the tag ${clean(tag)}`, 'tag')
  }
}

/**
 * Protects nodes without which the cluster loses quorum. If the votes are unknown, that is every
 * node.
 */
const protectByVotes = ({ nodes, cluster }: ClusterObjects, protect: Protect) => {
  if (cluster.standalone) {
    for (const node of nodes) protect(keyOf('node', node.name), 'it is the only node', 'votes')
    return
  }
  for (const node of nodes) {
    const left =
      cluster.votes && cluster.votes.online - (node.reach === 'online' ? (node.votes ?? 1) : 0)
    if (left === undefined || left < cluster.votes!.needed)
      protect(
        keyOf('node', node.name),
        left === undefined
          ? 'the votes of the cluster are unknown'
          : `without it, ${left} of ${cluster.votes!.total} votes remain, but ${cluster.votes!.needed} are needed`,
        'votes',
      )
  }
}
