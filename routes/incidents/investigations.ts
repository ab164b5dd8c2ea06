/** What a person does with the investigation of an incident: start it, take up its proposal, ask about it. */

import * as z from 'zod'
import {
  type InvestigationDiagnosis,
  toEditCall,
  toScriptCall,
} from '../../lib/assistant/investigations/diagnosis.ts'
import { readFileConsent } from '../../lib/assistant/llm/file-consent.ts'
import { stepIn } from '../../lib/assistant/runbooks/step-in-site.ts'
import { AppError } from '../../lib/base/errors.ts'
import { paths } from '../../lib/base/urls.ts'
import type { ToolCall } from '../../lib/tools/define-tool.ts'
import { diagnosisText } from '../../views/incidents/diagnosis.ts'
import { patienceFor } from '../cluster/actions.ts'
import { text, whole } from '../http/fields.ts'
import { idFrom } from '../http/request.ts'
import { ACCEPTED, route } from '../http/route.ts'
import { isInPlace } from '../jobs/progress.ts'

const common = {
  method: 'post',
  scope: 'operate',
  person: 'Only a person starts an investigation or uses its result.',
  params: { id: 'The number of the incident.' },
  response: () => z.strictObject({ url: z.string() }),
} as const

const goTo = (url: string) => [url, { json: () => ({ url }), says: ACCEPTED }] as const

export const start = route(
  {
    ...common,
    path: paths.investigation(':id'),
    summary: 'Lets a model look for the cause, with tools that only read.',
    outcomes: {
      404: 'There is no such incident.',
      409: 'There is no model, or it is looking already.',
    },
  },
  ({ caller, params, done }, { investigations }) => {
    const incident = idFrom(params.id)
    investigations.start(incident, caller)
    return done(...goTo(paths.incident(incident)))
  },
)

export const runPlan = route(
  {
    ...common,
    path: paths.investigation(':id', 'plan'),
    summary: 'Runs the plan that a model has proposed. Steps that may lose data ask first.',
    body: () => z.strictObject({ job: whole(1, Number.MAX_SAFE_INTEGER) }),
    outcomes: { 409: 'The problem is over, or there is a newer investigation.' },
  },
  ({ caller, params, body, done }, { investigations }) => {
    const job = investigations.runPlan(idFrom(params.id), body.job, caller)
    return done(...goTo(paths.job(job.id)))
  },
)

const toCall = (
  incident: number,
  { edit, cure, step }: InvestigationDiagnosis,
): ToolCall | undefined => {
  if (edit) return toEditCall(edit)
  if (cure) return toScriptCall(cure)
  return step && { tool: 'incident_repair', args: { incident, step: step.step } }
}

export const requestFix = route(
  {
    ...common,
    path: paths.investigation(':id', 'fix'),
    summary:
      'Requests the edit, script or step that a model has proposed. An edit or a script needs an admin.',
    body: () => z.strictObject({ job: whole(1, Number.MAX_SAFE_INTEGER) }),
    outcomes: {
      409: 'The problem is over, the file has changed, or there is a newer investigation.',
    },
  },
  async ({ c, caller, params, body, done }, { investigations, incidents, tools }) => {
    const incident = idFrom(params.id)
    const { job, diagnosis } = investigations.of(incident, caller) ?? {}
    const call = diagnosis && toCall(incident, diagnosis)
    if (!call || job?.id !== body.job || incidents.find(incident)?.endedAt !== undefined)
      throw new AppError('conflict', 'This fix is no longer proposed, or it needs an admin.', {
        next: 'Open the incident again.',
      })
    const { data, error, approval } = await tools.call({ ...call, caller, waitMs: patienceFor(c) })
    if (error) throw error
    if (data?.job && !approval && isInPlace(c)) return c.redirect(paths.job(Number(data.job)), 303)
    return done(...goTo(approval ? paths.approval(approval.id) : paths.incident(incident)))
  },
)

export const requestMandate = route(
  {
    ...common,
    path: paths.investigation(':id', 'mandate'),
    scope: 'admin',
    summary: 'Requests that a model may run scripts in the guest of this outage.',
    outcomes: { 409: 'It is no outage of a service in a guest, or no model may fix it now.' },
  },
  async ({ c, caller, params, done }, { investigations, tools }) => {
    const incident = idFrom(params.id)
    const offer = investigations.offerFix(incident)
    if (!offer)
      throw new AppError('conflict', 'No model can fix this incident now.', {
        next: 'Open the incident again.',
      })
    const call = stepIn(offer.site, {
      tool: 'incident_model_fix',
      args: { incident, vmid: offer.vmid },
    })
    const { error, approval } = await tools.call({ ...call, caller, waitMs: patienceFor(c) })
    if (error) throw error
    return done(...goTo(approval ? paths.approval(approval.id) : paths.incident(incident)))
  },
)

export const converse = route(
  {
    ...common,
    path: paths.investigation(':id', 'conversation'),
    summary:
      'Asks a question in your conversation about the incident, which begins with the diagnosis.',
    body: () => z.strictObject({ text: text(2000) }),
    outcomes: { 409: 'There is no diagnosis.' },
  },
  ({ caller, params, body, done }, app) => {
    const { investigations, chat } = app
    const incident = idFrom(params.id)
    // The conversation may go to the paid model, and the diagnosis may quote a file.
    const reader = readFileConsent(app)?.isGiven === false ? undefined : caller
    const { job, diagnosis } = investigations.of(incident, reader) ?? {}
    if (!job || !diagnosis) throw new AppError('conflict', 'There is no diagnosis yet.')
    const question = `Why did incident ${incident} happen? (job ${job.id})`
    const { conversation } = chat.ask({
      conversation: chat.list(caller).find(({ title }) => title === question)?.id,
      history: [{ question, answer: diagnosisText(diagnosis) }],
      tainted: 'the diagnosis of an incident',
      text: body.text,
      caller,
      origin: 'web',
    })
    return done(...goTo(paths.conversation(conversation)))
  },
)
