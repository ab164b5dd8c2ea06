/** The buttons of an incident, as tools and the chat offer them. */

import type { FindingButton } from '../../lib/incidents/problems/types.ts'
import { revertChange } from '../../lib/incidents/repairs/guest.ts'
import type { RunbookPlan } from '../../lib/incidents/repairs/plan.ts'
import { inputOf } from '../../lib/incidents/repairs/plan.ts'
import type { Incident } from '../../lib/incidents/store.ts'
import type { ToolCall } from '../../lib/tools/define-tool.ts'
import type { BeforeChat } from '../context.ts'
import { changesBefore, planRevert } from './changes.ts'
import { closerLookAt } from './closer-look.ts'
import { placeOf } from './space.ts'

/** `name` is the argument of `incident_repair`. A step starts a `plan` or makes a `call`, or has begun and waits for its `approval`. */
export type IncidentStep = { name: string; text: string } & (
  | { plan: RunbookPlan }
  | { call: ToolCall }
  | { approval: number }
)

/** `others`: the buttons that lead to a page, or that only a person may press. */
export type IncidentOffer = { steps: IncidentStep[]; others: FindingButton[] }

const listReverts = (app: BeforeChat, incident: Incident): IncidentStep[] =>
  (changesBefore(app, incident, true)?.changes ?? [])
    .filter(({ canRevert, isSuspect }) => canRevert && isSuspect)
    .filter((change) => change.kind === 'configuration')
    .map(({ id, items }) => ({
      name: `revert-change-${id}`,
      text: `Revert the change of ${items.map(({ key }) => key).join(', ')}`,
      plan: planRevert(incident, id),
    }))

const calls = (step: IncidentStep, name: string): boolean =>
  'plan' in step && step.plan.steps.some(({ tool }) => tool === name)

/** The steps are in the order of the page, the advised one first. */
export const listOffer = (app: BeforeChat, incident: Incident): IncidentOffer => {
  const { incidents, runbooks } = app
  const offer: IncidentOffer = { steps: [], others: [] }
  const problem = incidents.problemsOf(incident.object).find((one) => one.incident === incident.id)
  const job = runbooks.jobOf(incident.id)
  if (job?.state === 'running') {
    const { runbook: name, action, title } = inputOf(job)
    const approval = runbooks.approvalOf(incident.id)
    if (approval) offer.steps.push({ name, text: action ?? title, approval })
    return offer
  }
  if (!problem) return offer
  for (const button of [problem.step?.button, problem.step?.otherButton]) {
    if (!button) continue
    const { text, call, runbook } = button
    const plan = runbook && runbooks.planFor(problem, runbook)
    if (plan) offer.steps.push({ name: runbook, text, plan })
    else if (call) offer.steps.push({ name: call.tool, text, call })
    else offer.others.push(button)
  }
  const place = closerLookAt(app, incident) === 'space' && placeOf(app, incident)
  if (place) {
    const call = { tool: 'space_free', args: place }
    const free = { name: call.tool, text: `Free space on ${incident.name}`, call }
    // A disk cannot be shrunk again, so freeing comes before enlarging.
    if (offer.steps.some((step) => calls(step, 'guest_disk_grow'))) offer.steps.unshift(free)
    else offer.steps.push(free)
  }
  if (!offer.steps.some((step) => 'plan' in step && step.plan.runbook.name === revertChange.name))
    offer.steps.push(...listReverts(app, incident))
  return offer
}
