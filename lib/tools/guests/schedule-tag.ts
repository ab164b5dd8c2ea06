import { harmless } from '../../base/sanitize.ts'
import type { SettingChange } from '../../cluster/changes/types.ts'
import { hasTag } from '../../jobs/updates/schedule/bounds.ts'
import type { PreparedAction, ToolContext } from '../define-tool.ts'

/** Only an admin approves updates, and so also a change that puts a guest on their schedule. */
export const guardScheduleTag = (
  { clusterJobs, site }: ToolContext,
  changes: readonly SettingChange[],
  action: PreparedAction,
): PreparedAction => {
  const tag = clusterJobs?.schedules.of(site)?.tag
  const { before, after } = changes.find(({ key }) => key === 'tags') ?? {}
  if (tag === undefined || hasTag(before, tag) || !hasTag(after, tag)) return action
  const reason = `the tag ${harmless(tag)} puts the guest on the schedule of updates`
  const warning =
    'The schedule of updates then updates the guest, and may roll it back, without asking'
  return {
    ...action,
    minimum: action.minimum ?? { tier: 'RED', reason },
    fingerprint: `${action.fingerprint}|scheduled`,
    plan: {
      ...action.plan,
      needsAdmin: true,
      isHarmless: false,
      warnings: [warning, ...(action.plan.warnings ?? [])],
    },
  }
}
