/** What each level allows, and what it would have done with the requests of the last seven days. */

import { RUNBOOK_CALLER } from '../../lib/assistant/runbooks/tool-step.ts'
import { days } from '../../lib/base/clock.ts'
import { parseKey } from '../../lib/base/keys.ts'
import { splitKey } from '../../lib/base/sites.ts'
import type { Protection } from '../../lib/safety/dependencies.ts'
import type { AutomationLevel } from '../../lib/safety/levels.ts'
import type { Target, Tier } from '../../lib/safety/tiers.ts'
import { createWhatIf, type MachineRequest } from '../../lib/safety/what-if.ts'
import type { Ability, AbilityRow, LevelWeek } from '../../views/safety/levels.ts'
import type { AppContext } from '../context.ts'

const LEVELS: readonly AutomationLevel[] = [1, 2, 3, 4, 5]
const MOST_ROWS = 500

const examples = [
  { what: 'Read and answer', tool: 'cluster_status' },
  { what: 'Start, restart, wake', tool: 'guest_start' },
  { what: 'Back up, snapshot, migrate', tool: 'guest_backup' },
  { what: 'Change memory and disks', tool: 'guest_memory_raise' },
  { what: 'Roll back, delete', tool: 'guest_delete' },
  { what: 'Restart cluster services', tool: 'service_restart', args: { service: 'corosync' } },
]

/** For an object without protection, exception or stricter rule. */
export const abilitiesOf = ({ safety }: AppContext): AbilityRow[] => {
  // The examples have no target, so the graph is never asked.
  const whatIf = createWhatIf(safety, { overrides: [], protection: {} as Protection })
  const [nightHour, dayHour] = safety.settings.get().night ?? [0, 0]
  const abilityOf = (
    level: AutomationLevel,
    call: Pick<MachineRequest, 'tool' | 'args'>,
  ): Ability => {
    const verdict = (hour: number, isRunbook = false) => whatIf(level, { ...call, hour, isRunbook })
    if (verdict(nightHour) === 'run') return 'does it'
    if (verdict(dayHour) === 'run') return 'by day'
    if (verdict(dayHour, true) === 'run') return 'in runbooks'
    return verdict(dayHour) === 'ask' ? 'asks' : 'never'
  }
  return examples.map(({ what, ...call }) => ({
    what,
    byLevel: LEVELS.map((level) => abilityOf(level, call)),
  }))
}

/** Judges last week again at each level, with the night hours, exceptions and protection of today. */
export const lastWeekOf = (app: AppContext): LevelWeek[] => {
  const since = app.clock.now() - days(7)
  const requests = [...madeRequests(app, since), ...untriedRepairs(app, since)]
  const whatIf = createWhatIf(app.safety)
  return LEVELS.map((level) => {
    const verdicts = requests.map((request) => whatIf(level, request))
    const count = (verdict: string) => verdicts.filter((v) => v === verdict).length
    return { level, alone: count('run'), asked: count('ask') }
  })
}

const targetsOf = (key: string): Target[] => {
  const { kind, ref } = parseKey(splitKey(key).key)
  return [{ kind: kind as Target['kind'], id: ref }]
}

type Recorded = {
  tool: string
  args: Record<string, unknown>
  target: string
  tier?: Tier | undefined
}

/** What machines did alone, and what they asked for. */
const madeRequests = ({ tools, safety }: AppContext, since: number): MachineRequest[] => {
  const requestOf = ({ tool, args, target, tier }: Recorded, by: string, at: number) => ({
    tool,
    args,
    targets: targetsOf(target),
    minimum: tier && { tier, reason: 'as recorded' },
    // Anything else on a protected target was recorded as RED.
    interruptsNothing: tier === 'YELLOW',
    isRunbook: by === RUNBOOK_CALLER.name,
    hour: safety.hourOf(at),
  })
  const alone = tools.since(since).filter((a) => a.whoKind === 'machine')
  const asked = safety.approvals
    .list(MOST_ROWS)
    .filter((a) => a.askedKind === 'machine' && a.askedAt >= since)
  return [
    ...alone.map((a) => requestOf(a, a.who, a.startedAt)),
    ...asked.map((a) => ({
      ...requestOf(a, a.askedBy, a.askedAt),
      isTainted: a.plan.tainted === true,
    })),
  ]
}

/** The first step for each incident whose runbook did not start by itself, as at level 1. */
const untriedRepairs = (
  { incidents, runbooks, safety }: AppContext,
  since: number,
): MachineRequest[] => {
  const kinds = new Set(runbooks.all().flatMap((runbook) => runbook.kinds))
  return [...incidents.active(), ...incidents.ended({ endedSince: since, limit: MOST_ROWS })]
    .filter((i) => kinds.has(i.kind) && runbooks.jobOf(i.id)?.by.kind !== 'machine')
    .flatMap((i) => {
      const detail = i.problem.slice(`${i.kind} ${i.object} `.length)
      const problem = {
        ...i,
        id: i.problem,
        detail,
        incident: i.id,
        since: i.seenSince,
        isUncertain: false,
      }
      const step = runbooks.planFor(problem)?.steps[0]
      return step
        ? {
            ...step,
            targets: targetsOf(i.object),
            isRunbook: true,
            hour: safety.hourOf(i.openedAt),
          }
        : []
    })
}
