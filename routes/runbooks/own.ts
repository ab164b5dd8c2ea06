/** The runbooks that the owner has written, and what their steps would do now. */

import { whyNoObject } from '../../lib/assistant/runbooks/names.ts'
import type { OwnRunbook } from '../../lib/assistant/runbooks/own-runbooks.ts'
import { RUNBOOK_CALLER } from '../../lib/assistant/runbooks/tool-step.ts'
import { errorText, toAppError } from '../../lib/base/errors.ts'
import type { ToolStep } from '../../lib/incidents/repairs/plan.ts'
import type { Caller } from '../../lib/safety/accounts/auth.ts'
import { findChoice } from '../../lib/safety/repair-choices.ts'
import type { RunbookDryRun, StepTry } from '../../views/runbooks/own-runbook.ts'
import type { AppContext } from '../context.ts'

/** An object that does not exist is shown as a mistake, because the runbook never runs. */
export const ownOf = ({ runbooks, sites }: AppContext): OwnRunbook[] =>
  runbooks.own().map((own) => {
    const text = whyNoObject(own, sites)
    return text ? { name: own.name, mistakes: [{ path: 'object', text }] } : own
  })

/** What a step would do now, as a runbook. */
const tryOut = async (
  { tools, safety }: AppContext,
  name: string,
  step: ToolStep,
  caller: Caller,
): Promise<StepTry> => {
  try {
    const choice = findChoice(safety.settings.get().repairs, name)
    const asked = {
      ...RUNBOOK_CALLER,
      choice,
      scope: caller.scope === 'view' ? 'operate' : caller.scope,
    }
    const { label, plan, whyNot, verdict } = await tools.dryRun({ ...step, caller: asked })
    return { tool: step.tool, label, calls: plan?.calls ?? [], whyNot, verdict }
  } catch (error) {
    return { tool: step.tool, label: '', calls: [], whyNot: errorText(toAppError(error)) }
  }
}

/** Undefined unless the owner has written a runbook of this name. */
export const tryOwnRunbook = async (
  app: AppContext,
  name: string | undefined,
  caller: Caller,
): Promise<RunbookDryRun | undefined> => {
  const own = ownOf(app).find((one) => one.name === name)
  if (!own) return undefined
  const steps = own.runbook?.fixedSteps ?? []
  return { own, tries: await Promise.all(steps.map((step) => tryOut(app, own.name, step, caller))) }
}
