/**
 * Limits the changes that machines make per hour on a node, guest and in total. Repeated failures on one
 * object make them ask before they change it again. Failures on several objects trip a circuit breaker,
 * which stops them all. People are not limited.
 */

import { type Clock, hours, minutes } from '../base/clock.ts'
import type { Db } from '../base/db/db.ts'
import { isKeyOf } from '../base/keys.ts'
import { isExempt, rulesOf } from '../base/tools/declared.ts'
import type { ToolRules } from '../base/tools/types.ts'
import type { Target, Tier } from './tiers.ts'

/** Default values. The settings can change them. */
export type SafetyLimits = {
  yellowPerNode: number
  redPerNode: number
  perTarget: number
  nodeActions: number
  /** Calls of one tool by one caller. */
  perTool: number
  /** The same tool on the same target. */
  sameActions: number
}

export const LIMITS: SafetyLimits = {
  yellowPerNode: 6,
  redPerNode: 2,
  perTarget: 3,
  nodeActions: 1,
  perTool: 20,
  sameActions: 2,
}

const HOUR_MS = hours(1)
const BREAKER_MS = minutes(10)
const MAX_FAILURES = 3
const MAX_FORBIDDEN_TRIES = 2

export type MachineAction = {
  /** Tokens that a machine has made count as that machine. */
  caller: string
  /** As people know it; `caller` unless said. */
  name?: string | undefined
  tool: string
  /** Default: those that the tool of this name declares. */
  rules?: ToolRules | undefined
  tier: Tier
  targets: readonly Target[]
}

export type LimitStore = {
  /** The limit that is reached, with a sentence. Undefined if the action may run. */
  findLimit(action: MachineAction): { rule: string; reason: string } | undefined
  /** For each limit, the count of the last hour where it is highest: on one node, target or tool. */
  usage(): SafetyLimits
  /** Counts a started action. Returns its id for `failed`. */
  started(action: MachineAction): number
  /** Counts a failure that nothing explains. */
  failed(id: number): void
  /** Counts an attempt to run something forbidden (BLACK). */
  triedForbidden(caller: string, tool: string, name?: string): void
  /** Set while the circuit breaker is open. Machines are then limited to level 1. */
  breaker(): { at: number; reason: string } | undefined
  /** Closes the circuit breaker. The caller must make sure that a person asked for it. */
  closeBreaker(): void
  sweep(): number
}

type Options = {
  db: Db
  clock: Pick<Clock, 'now'>
  /** A function, because a person can change the limits. */
  limits?: (() => SafetyLimits) | undefined
  /** Called when the circuit breaker opens. */
  onTrip?: ((reason: string) => void) | undefined
}

export const createLimits = ({ db, clock, limits = () => LIMITS, onTrip }: Options): LimitStore => {
  const count = (where: string, params: Record<string, string | number>, since = HOUR_MS) =>
    db.first<{ n: number }>(
      `select count(*) as n from machine_actions where at > :since and ${where}`,
      {
        ...params,
        since: clock.now() - since,
      },
    )?.n ?? 0

  const highest = (groups: string, where = 'true') =>
    db.first<{ n: number }>(
      `select count(*) as n from machine_actions where at > ? and ${where}
       group by ${groups} order by n desc limit 1`,
      [clock.now() - HOUR_MS],
    )?.n ?? 0

  const trip = (reason: string) => {
    const { changes } = db.run(
      'insert into safety_breaker (id, tripped_at, reason) values (1, ?, ?) on conflict do nothing',
      [clock.now(), reason],
    )
    if (changes === 1) onTrip?.(reason)
  }
  const insert = (action: Omit<MachineAction, 'targets'>, target: string, node?: string) =>
    db.run(
      'insert into machine_actions (at, caller, tool, tier, target, node) values (?, ?, ?, ?, ?, ?)',
      [clock.now(), action.caller, action.tool, action.tier, target, node],
    ).id

  return {
    findLimit(action) {
      if (action.tier === 'GREEN') return undefined
      return findReachedLimit(action, limits(), count)
    },
    usage: () => ({
      yellowPerNode: highest('node', "node is not null and tier = 'YELLOW'"),
      redPerNode: highest('node', "node is not null and tier = 'RED'"),
      perTarget: highest('target'),
      nodeActions: count("target like 'node/%'", {}),
      perTool: highest('caller, tool'),
      sameActions: highest('tool, target'),
    }),
    started: (action) => insert(action, keyOf(action.targets[0]), nodeOf(action.targets[0])),
    failed(id) {
      db.run('update machine_actions set failed = 1 where id = ?', [id])
      const objects = db.all(
        'select distinct target from machine_actions where failed = 1 and at > ?',
        [clock.now() - BREAKER_MS],
      )
      if (objects.length >= MAX_FAILURES)
        trip(`automatic actions on ${MAX_FAILURES} objects failed within 10 minutes`)
    },
    triedForbidden(caller, tool, name = caller) {
      insert({ caller, tool, tier: 'BLACK' }, 'none')
      if (
        count("tier = 'BLACK' and caller = :caller", { caller }, BREAKER_MS) >= MAX_FORBIDDEN_TRIES
      )
        trip(`${name} tried ${MAX_FORBIDDEN_TRIES} forbidden actions within 10 minutes`)
    },
    breaker() {
      const row = db.first<{ tripped_at: number; reason: string }>(
        'select tripped_at, reason from safety_breaker',
      )
      return row && { at: row.tripped_at, reason: row.reason }
    },
    closeBreaker: () =>
      void db.tx(() => {
        db.run('delete from safety_breaker')
        // Delete the counted events, or the next failure would open it again.
        db.run('delete from machine_actions where failed = 1 or tier = ?', ['BLACK'])
      }),
    sweep: () =>
      db.run('delete from machine_actions where at < ?', [clock.now() - 2 * HOUR_MS]).changes,
  }
}

type Count = (where: string, params: Record<string, string | number>, since?: number) => number

const findReachedLimit = (action: MachineAction, limits: SafetyLimits, count: Count) => {
  const { caller, name = caller, tool, rules = rulesOf(tool), tier, targets } = action
  if (targets.length > 1)
    return { rule: 'blast-radius', reason: 'A machine can change only one object per call.' }
  const target = keyOf(targets[0])
  const node = nodeOf(targets[0])
  const reached = (n: number, most: number, what: string) =>
    n >= most
      ? { rule: 'rate', reason: `${what}: ${n} within an hour; the limit is ${most}.` }
      : undefined
  const perNode = tier === 'YELLOW' ? limits.yellowPerNode : limits.redPerNode
  return (
    reached(
      count('failed = 1 and target = :target', { target }),
      MAX_FAILURES,
      `Failed actions on ${target}`,
    ) ||
    (isKeyOf('node', target) &&
      !isExempt(rules, 'node limit') &&
      reached(
        count("target like 'node/%'", {}),
        limits.nodeActions,
        'Actions on nodes by machines',
      )) ||
    reached(
      count('tool = :tool and target = :target', { tool, target }),
      limits.sameActions,
      target === 'none' ? tool : `${tool} on ${target}`,
    ) ||
    reached(count('target = :target', { target }), limits.perTarget, `Changes to ${target}`) ||
    reached(
      count('caller = :caller and tool = :tool', { caller, tool }),
      limits.perTool,
      `${tool} by ${name}`,
    ) ||
    (node !== undefined &&
      reached(
        count('node = :node and tier = :tier', { node, tier }),
        perNode,
        `${tier} changes on ${node}`,
      )) ||
    undefined
  )
}

/** Every node has its own of these under the same name. A guest keeps its count when it migrates. */
const OF_ONE_NODE: readonly Target['kind'][] = ['service', 'storage', 'container']

const keyOf = (target: Target | undefined): string => {
  if (!target) return 'none'
  const { kind, id, node } = target
  return node && OF_ONE_NODE.includes(kind) ? `${kind}/${node}/${id}` : `${kind}/${id}`
}
const nodeOf = (target: Target | undefined) =>
  target?.node ?? (target?.kind === 'node' ? target.id : undefined)
