/**
 * A short summary of the safety state, for every page, the panel, `/readyz` and `jarvis status`.
 */
import { levels } from '../../lib/safety/levels.ts'
import type { BriefSafety } from '../../views/cluster/brief.ts'
import type { SafetyBadge } from '../../views/components/automation-badge.ts'
import type { AppContext } from '../context.ts'

export const safetyNow = ({ safety }: Pick<AppContext, 'safety'>): SafetyBadge => {
  const { level: set, readOnly } = safety.settings.get()
  const breaker = safety.limits.breaker()
  const level = safety.level()
  return {
    level,
    name: levels[level].name,
    title: levels[level].title,
    set,
    breaker,
    readOnly,
    waiting: safety.approvals.countWaiting(),
  }
}

/** The same with STOP and the state of protection. */
export const briefSafety = (
  app: Pick<AppContext, 'safety' | 'self'> & { stop: Pick<AppContext['stop'], 'state'> },
): BriefSafety => {
  const { level, name, set, breaker, readOnly, waiting } = safetyNow(app)
  return {
    stopped: app.stop.state().pressed,
    level,
    name,
    set,
    breaker: breaker?.reason ?? null,
    readOnly,
    waiting,
    protectionKnown: app.safety.protection() !== undefined,
    self: { told: app.self.told() ?? null, found: app.self.found()?.key ?? null },
  }
}
