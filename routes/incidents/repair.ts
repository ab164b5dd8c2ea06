/** The button of an incident: starts its next step. */

import * as z from 'zod'
import { seconds } from '../../lib/base/clock.ts'
import { AppError } from '../../lib/base/errors.ts'
import type { Job, JobRequester } from '../../lib/base/job.ts'
import { paths } from '../../lib/base/urls.ts'
import { takeBackChange } from '../../lib/incidents/repairs/changes.ts'
import { revertChange, revertImages } from '../../lib/incidents/repairs/guest.ts'
import { inputOf, type RunbookPlan } from '../../lib/incidents/repairs/plan.ts'
import type { Incident } from '../../lib/incidents/store.ts'
import { incidentDetailJson } from '../../views/incidents/incident.ts'
import type { AppContext } from '../context.ts'
import { text } from '../http/fields.ts'
import { formOf } from '../http/respond.ts'
import { ACCEPTED, route } from '../http/route.ts'
import { isInPlace } from '../jobs/progress.ts'
import { approvalOf } from './awaited-approval.ts'
import { change, find, pageOf } from './incidents.ts'
import { isPlanShown } from './shown-plan.ts'

/** The plan of a revert reads the guest, and a press that does not wait for it would still need a confirmation. */
const PLANNING_MS = seconds(15)

const isRevert = ({ runbook }: RunbookPlan): boolean =>
  [takeBackChange, revertChange, revertImages].some(({ name }) => name === runbook.name)

/** A page may be old, and two people may press the same button. */
export const startOffered = (
  app: AppContext,
  incident: Incident,
  name: string,
  by: JobRequester,
): Job => {
  const { id, object } = incident
  const running = app.runbooks.jobOf(id)
  if (running?.state === 'running' && inputOf(running).runbook === name) return running
  const problem = app.incidents.problemsOf(object).find((p) => p.incident === id)
  const next = `Open the incident again: ${paths.incident(id)}`
  if (!problem) throw new AppError('conflict', 'The problem is over or muted.', { next })
  const revert = app.runbooks.planFor(problem, name)
  if (running && app.jobs.canGiveWay(running) && revert && isRevert(revert))
    return app.runbooks.start(id, by, revert)
  if (running?.state === 'running' && running.by.kind === 'machine')
    throw new AppError(
      'conflict',
      'Jarvis is just trying another step. Press the button again when that step has ended.',
      { next },
    )
  const step = app.runbooks.stepBeforeDue(problem) ?? app.runbooks.reviewStep(id)
  const isOffered = [step?.button, step?.otherButton].some(
    (button) => button?.path === paths.incidentRepair(id, name),
  )
  const plan = isOffered ? app.runbooks.planFor(problem, name) : undefined
  if (!plan) throw new AppError('conflict', 'This is no longer the next step.', { next })
  return app.runbooks.start(id, by, plan)
}

export const repair = route(
  {
    ...change('repair'),
    person:
      'Only a person presses the button of an incident. Scripts call the tool incident_repair.',
    summary: 'Starts the next runbook for the problem. Steps that may lose data ask first.',
    query: () =>
      z.object({
        runbook: text(100)
          .optional()
          .meta({ description: 'Only this one, and only while the incident offers it.' }),
        shown: text(100).optional().meta({
          description:
            'For a form: identifies the diff beside its button. A plan that changes just those lines is confirmed at once.',
        }),
      }),
    outcomes: {
      307: 'For a form with `runbook`: repeat the POST at this URL to open the approval.',
      404: 'There is no such incident.',
      409: 'It is over already, or this step is no longer offered.',
    },
  },
  async ({ c, caller, params, query: { runbook, shown }, done }, app) => {
    const incident = find(app, params.id)
    const json = () => incidentDetailJson(pageOf(c, app, find(app, params.id)))
    if (!runbook) return done(paths.job(app.runbooks.start(incident.id, caller).id), { json })
    const job = startOffered(app, incident, runbook, caller)
    const patienceMs = shown && inputOf(job).steps.length === 1 ? PLANNING_MS : undefined
    const approval = formOf(c) === 'html' ? await approvalOf(app, job, patienceMs) : undefined
    if (approval) {
      const isConfirmed = isPlanShown(app, app.safety.approvals.find(approval), caller, shown)
      return c.redirect((isConfirmed ? paths.approvalApprove : paths.approvalOpen)(approval), 307)
    }
    return done(isInPlace(c) ? paths.job(job.id) : paths.incident(incident.id), {
      json,
      says: ACCEPTED,
    })
  },
)
