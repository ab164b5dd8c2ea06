/** Keeps actions away from what a running job holds. */
import type { AppError } from '../base/errors.ts'
import { isKeyOf } from '../base/keys.ts'
import { siteOfKey } from '../base/sites.ts'
import type { Holds } from '../jobs/holds.ts'
import { guestKey } from '../jobs/steps/holds.ts'
import type { ActionTool, PreparedAction } from './define-tool.ts'
import type { ToolExecutorOptions } from './types.ts'

const wantedBy = (tool: ActionTool, key: string, { targets, holds }: PreparedAction): Holds => {
  const site = siteOfKey(key)
  // What needs no quorum, such as stopping Claude Code, does not change the guest itself.
  const touched = tool.withoutQuorum ? [] : targets.filter(({ kind }) => kind === 'guest')
  const guests = touched.map(({ id }) => guestKey(site, Number(id)))
  // Waking a node must work during its update, and a command on a node disturbs no restore there.
  const isOnNode = isKeyOf('node', key) && !tool.rules.takesNodeDown
  return {
    changes: [...(isOnNode ? [] : [key]), ...guests, ...(holds?.changes ?? [])],
    needs: [...(isOnNode && !tool.withoutQuorum ? [key] : []), ...(holds?.needs ?? [])],
  }
}

/** The refusal, which names the job. */
export const whyHeld = (
  { clusterJobs }: Pick<ToolExecutorOptions, 'clusterJobs'>,
  tool: ActionTool,
  key: string,
  prepared: PreparedAction,
): AppError | undefined => {
  // The tools of an environment know its job, and deleting it cancels that.
  const ownJob = isKeyOf('environment', key) ? key : undefined
  return clusterJobs?.jobs.whyHeld(wantedBy(tool, key, prepared), ownJob ?? prepared.displaces)
}
