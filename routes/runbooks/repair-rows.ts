/** What each repair does at present, and why it may not run by itself. The policy gives the answers. */

import type { Runbook } from '../../lib/assistant/runbooks/types.ts'
import type { RepairChoice } from '../../lib/base/requester.ts'
import { rulesOf } from '../../lib/base/tools/declared.ts'
import type { ToolRules } from '../../lib/base/tools/types.ts'
import type { Protection } from '../../lib/safety/dependencies.ts'
import type { AutomationLevel } from '../../lib/safety/levels.ts'
import { findChoice } from '../../lib/safety/repair-choices.ts'
import { createWhatIf } from '../../lib/safety/what-if.ts'
import type { RepairObstacle, RepairRow } from '../../views/runbooks/repairs.ts'
import type { AppContext } from '../context.ts'
import { ownOf } from './own.ts'

type Verdict = ReturnType<ReturnType<typeof createWhatIf>>

/** `atBest` is the verdict of the policy with the highest level and the choice "by itself". */
const findBar = (
  runbook: Runbook,
  atBest: Verdict,
  isOffInFile: boolean,
  fixesWhenAway: boolean,
): RepairObstacle | undefined => {
  const rules = rulesOf(runbook.tools[0]!)
  if (atBest === 'refuse') return 'forbidden'
  if (runbook.isProved && fixesWhenAway && !isOffInFile) return 'unanswered'
  if (runbook.tier === 'RED' || rules?.tier.lowest === 'RED') return 'risky'
  if (runbook.does === 'force-stop') return 'loses-unsaved'
  if (runbook.does === 'reboot') return 'reboots'
  if (runbook.needsClick || rules?.asksMachines) return 'persons-choice'
  if (atBest === 'ask') return 'override'
  return isOffInFile ? 'file' : undefined
}

/** Judges the first tool of each repair, for a target without protection, exception or override. */
export const listRepairs = (app: AppContext): RepairRow[] => {
  const { safety, runbooks } = app
  const {
    repairs: choices,
    fixesWhenAway,
    night: [nightHour, dayHour] = [0, 0],
  } = safety.settings.get()
  // The questions have no target, so the graph is never asked.
  const whatIf = createWhatIf(safety, { protection: {} as Protection })

  const rowOf = (runbook: Runbook, isOwn: boolean): RepairRow => {
    const { name, title, when, kinds } = runbook
    const tool = runbook.tools[0]!
    const declared = rulesOf(tool)!
    // Without arguments, a tool whose tier depends on them would get its highest one.
    const { lowest } = declared.tier
    const rules = { ...declared, tier: { lowest, highest: lowest, reason: title } } as ToolRules
    const judge = (
      level: AutomationLevel,
      hour: number,
      choice: RepairChoice | undefined,
    ): Verdict => whatIf(level, { tool, rules, isRunbook: true, hour, choice })
    const chosen = findChoice(choices, name)
    const bar = findBar(
      runbook,
      judge(5, dayHour, 'by-itself'),
      runbooks.isOffInFile(name),
      fixesWhenAway && safety.level() > 2 && chosen === undefined,
    )
    const runsAt = (hour: number): boolean => !bar && judge(safety.level(), hour, chosen) === 'run'
    const unlessOff = runsAt(dayHour) ? 'by-itself' : 'ask'
    const does = chosen === 'never' || bar === 'forbidden' ? 'never' : unlessOff
    const asksAtNight = runsAt(dayHour) && !runsAt(nightHour)
    return { name, title, when, kind: isOwn ? undefined : kinds[0], chosen, does, bar, asksAtNight }
  }

  return [
    ...runbooks.all().map((runbook) => rowOf(runbook, false)),
    ...ownOf(app).flatMap(({ runbook }) => (runbook ? rowOf(runbook, true) : [])),
  ]
}
