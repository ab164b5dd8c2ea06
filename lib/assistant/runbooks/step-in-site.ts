import type { SiteId } from '../../base/sites.ts'
import type { ToolStep } from '../../incidents/repairs/plan.ts'
import { toolNamed } from '../../tools/registry.ts'
import { takeSite } from '../../tools/site-arguments.ts'

/** A step about a problem runs in the site of that problem, unless it names another. */
export const stepIn = (site: SiteId, step: ToolStep): ToolStep =>
  site === undefined || toolNamed(step.tool)?.reach === 'jarvis' || takeSite(step.args).named
    ? step
    : { ...step, args: { ...step.args, cluster: site } }
