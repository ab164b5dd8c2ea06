/** Tiers. Settings can raise the tier of a tool for a target or a time of day. Nothing can lower one. */
import { rulesOf } from '../base/tools/declared.ts'
import { declared } from '../base/tools/generated.ts'
import type { Tier, ToolRules } from '../base/tools/types.ts'

export type { Tier }

const ORDER: readonly Tier[] = ['GREEN', 'YELLOW', 'RED', 'BLACK']

export const rankOf = (tier: Tier): number => ORDER.indexOf(tier)

export const higher = (a: Tier, b: Tier): Tier => (rankOf(a) >= rankOf(b) ? a : b)

/** An object that an action changes. */
export type Target = {
  kind: 'guest' | 'node' | 'storage' | 'service' | 'container' | 'task' | 'file' | 'mail'
  /** VMID, name or UPID. */
  id: string
  /** Its node, if known, for limits per node. */
  node?: string | undefined
  /** For tasks: whether Jarvis started it. */
  own?: boolean | undefined
  /** For guests: this call neither stops nor replaces it, although its tool can. */
  keepsRunning?: boolean | undefined
}

export type TierRule = {
  tier: Tier
  /** In words, for the approval card. */
  reason: string
}

const undoable = (reason: string): TierRule => ({ tier: 'YELLOW', reason })
const risky = (reason: string): TierRule => ({ tier: 'RED', reason })

/** The lowest tier that each tool declares, without the tools whose arguments decide it. */
export const tiers: Readonly<Record<string, TierRule>> = Object.fromEntries(
  Object.entries(declared).flatMap(
    ([
      name,
      {
        rules: { tier },
      },
    ]) => ('reason' in tier ? [[name, { tier: tier.lowest, reason: tier.reason }]] : []),
  ),
)

/** Services without a state of their own: a restart loses nothing. */
const STATELESS = new Set([
  'pveproxy',
  'pvedaemon',
  'pvestatd',
  'spiceproxy',
  'pvescheduler',
  'pvefw-logger',
  'chrony',
  'chronyd',
  'systemd-timesyncd',
  'smartmontools',
  'smartd',
  'prometheus-node-exporter',
  'node_exporter',
  'zfs-zed',
  'ksmtuned',
  'nginx',
  'caddy',
  'haproxy',
  'cron',
  'rsyslog',
  'postfix',
])

/**
 * Services that carry the cluster: without the first two, a node loses its configuration and its
 * vote.
 */
const CLUSTER_STACK = new Set([
  'pve-cluster',
  'corosync',
  'pmxcfs',
  'pve-ha-lrm',
  'pve-ha-crm',
  'watchdog-mux',
  'corosync-qdevice',
  'corosync-qnetd',
])

/** Without the type: `ssh.service` is `ssh`. */
export const unitName = (unit: string): string =>
  unit.toLowerCase().replace(/\.(?:service|socket|target)$/, '')

export const isClusterStack = (unit: string): boolean => {
  const name = unitName(unit)
  if (!name.includes('*')) return CLUSTER_STACK.has(name)
  const pattern = new RegExp(`^${name.replace(/[.+^${}()|[\]\\]/g, '\\$&').replace(/\*+/g, '.*')}$`)
  return [...CLUSTER_STACK].some((unit) => pattern.test(unit))
}

/** The two daemons that answer the API of a node. */
export const isApiService = (unit: string): boolean => /^pve(?:proxy|daemon)$/.test(unitName(unit))

export const isStateless = (unit: string): boolean => STATELESS.has(unitName(unit))

/** The tier of restarting a service, by its name. */
export const serviceTier = (unit: string): TierRule => {
  if (isClusterStack(unit))
    return {
      tier: 'BLACK',
      reason: `${unitName(unit)} is a cluster service; without it, the node leaves the cluster`,
    }
  return isStateless(unit)
    ? undoable(`a restart of ${unitName(unit)} loses nothing`)
    : risky('a restart disconnects the users of this service')
}

const textAt = (args: Record<string, unknown>, ...names: string[]) => {
  for (const name of names) if (typeof args[name] === 'string') return args[name]
  return ''
}

export type RatedCall = {
  tool: string
  /** Default: those that the tool of this name declares. */
  rules?: ToolRules | undefined
  args: Record<string, unknown>
  targets: readonly Target[]
}

/** The tier for a tool with these arguments. Undefined for unknown tools and for commands. */
export const tierFor = ({
  tool,
  rules = rulesOf(tool),
  args,
  targets,
}: RatedCall): TierRule | undefined => {
  if (!rules) return undefined
  const { tier } = rules
  if ('reason' in tier) return { tier: tier.lowest, reason: tier.reason }
  if (tier.by === 'service') return serviceTier(textAt(args, 'service', 'unit', 'name'))
  if (tier.by !== 'task') return undefined
  return targets.length > 0 && targets.every((t) => t.own)
    ? undoable('Jarvis started this task')
    : risky('someone else started this task')
}

/**
 * Raises a tier. All given conditions must match. Read-only tools are affected only if the override
 * names the tool.
 */
export type Override = {
  tier: Tier
  why: string
  tool?: string | undefined
  /** `guest/303`, `node/pve`. */
  target?: string | undefined
  /** Local hours, such as from 22 until 6. */
  hours?: readonly [from: number, until: number] | undefined
}

/** `from` may be later than `until`: the hours then pass midnight. */
export const inHours = ([from, until]: readonly [number, number], hour: number) =>
  from <= until ? from <= hour && hour < until : hour >= from || hour < until

/** The applications on a node are a service with the name of that node, and obey its overrides. */
const isNamedBy = (key: string, { kind, id, node }: Target): boolean =>
  key === `${kind}/${id}` || (kind === 'service' && id === node && key === `node/${node}`)

/** Applies the overrides, which can only raise the tier. */
export const withOverrides = (
  line: TierRule,
  overrides: readonly Override[],
  { tool, targets, hour }: { tool: string; targets: readonly Target[]; hour: number },
): TierRule =>
  overrides
    .filter((r) => (r.tool === undefined ? line.tier !== 'GREEN' : r.tool === tool))
    .filter((r) => !r.target || targets.some((t) => isNamedBy(r.target!, t)))
    .filter((r) => !r.hours || inHours(r.hours, hour))
    .reduce(
      (before, r) =>
        rankOf(r.tier) > rankOf(before.tier) ? { tier: r.tier, reason: r.why } : before,
      line,
    )
