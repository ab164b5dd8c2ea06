/** `/incidents`: what is wrong, what was, and what a person says about it. */

import * as z from 'zod'
import { readFileConsent } from '../../lib/assistant/llm/file-consent.ts'
import { days, hours } from '../../lib/base/clock.ts'
import { AppError } from '../../lib/base/errors.ts'
import { withStop } from '../../lib/base/format.ts'
import type { Requester } from '../../lib/base/requester.ts'
import { describeProblem } from '../../lib/base/sentences/problem.ts'
import { paths } from '../../lib/base/urls.ts'
import { orderCause } from '../../lib/incidents/diagnosis/errors/order-cause.ts'
import { findQuestioned } from '../../lib/incidents/diagnosis/record.ts'
import { isOfOneCheck } from '../../lib/incidents/mutes.ts'
import { detailOf } from '../../lib/incidents/problems/problems.ts'
import { kindInfo } from '../../lib/incidents/problems/registry.ts'
import { mayBeRemoved } from '../../lib/incidents/removal.ts'
import type { Incident } from '../../lib/incidents/store.ts'
import { covers } from '../../lib/safety/accounts/auth.ts'
import {
  type IncidentPage,
  incidentDetailJson,
  incidentPage,
  incidentText,
} from '../../views/incidents/incident.ts'
import {
  type IncidentsPage,
  incidentsJson,
  incidentsPage,
  incidentsText,
} from '../../views/incidents/incidents.ts'
import type { IncidentLead } from '../../views/incidents/lead.ts'
import type { ShownRepair } from '../../views/jobs/progress.ts'
import { createAddressFinder } from '../applications/addresses.ts'
import type { AppContext, RouteServices } from '../context.ts'
import { text, wholeIn } from '../http/fields.ts'
import { callerIn, idFrom, isPerson, siteIn } from '../http/request.ts'
import { type Ctx, formOf } from '../http/respond.ts'
import { pageTypes, route } from '../http/route.ts'
import { readCourse, readStanding } from '../jobs/repair-of.ts'
import { listScriptsOfIncident } from '../jobs/scripts.ts'
import { findUndoButton } from '../jobs/undo-buttons.ts'
import { judgeJob } from '../jobs/verdict.ts'
import { awaitedApproval } from './awaited-approval.ts'
import { closerLookAt } from './closer-look.ts'
import { manualFix, repairOffers } from './fixes.ts'
import { readLead } from './lead.ts'
import { listMutes } from './left-alone.ts'
import { recordMute } from './mute.ts'
import { loadDiskHistory, readingsFor } from './readings.ts'
import { forgetRemovedApplications } from './removed-applications.ts'
import * as schemas from './schemas.ts'
import { readTimeline } from './timeline.ts'

export const list = route(
  {
    method: 'get',
    path: paths.incidents(),
    bySite: true,
    scope: 'view',
    summary: 'What is wrong now, and what was over within the last seven days.',
    response: schemas.incidents,
    types: pageTypes,
  },
  ({ c, send }, app) => {
    const page = listOf(c, app)
    return send({
      html: () => incidentsPage(page),
      text: () => incidentsText(page),
      json: () => incidentsJson(page),
    })
  },
)

export const mayAct = (c: Ctx) => covers(c.get('caller')?.scope ?? 'view', 'operate')

export const listOf = (c: Ctx, app: AppContext): IncidentsPage => {
  const { incidents, clock, config } = app
  const open = incidents.active()
  const ended = incidents.ended({ endedSince: clock.now() - days(7), limit: 100 })
  return {
    now: clock.now(),
    timeZone: config.timeZone,
    site: siteIn(c),
    open,
    clearing: incidents.clearing(),
    ended,
    approval: (incident) => awaitedApproval(callerIn(c), app, incident),
    repairOf: repairOffers(app),
    holds: listMutes(app, callerIn(c)),
    mayAct: mayAct(c),
  }
}

const id = { id: 'The number of the incident.' }

export const show = route(
  {
    method: 'get',
    path: paths.incident(':id'),
    scope: 'view',
    summary: 'One incident with its evidence and everything that happened.',
    params: id,
    response: schemas.incidentDetail,
    types: pageTypes,
  },
  async ({ c, params, send }, app) => {
    if (formOf(c) === 'html') await loadDiskHistory(app, find(app, params.id))
    const page = pageOf(c, app, find(app, params.id))
    return send({
      html: () => incidentPage(page),
      text: () => incidentText(page),
      json: () => incidentDetailJson(page),
    })
  },
)

export const pageOf = (c: Ctx, app: AppContext, incident: Incident): IncidentPage => {
  const page = buildPage(app, incident, callerIn(c))
  // The readings hold text of strangers, which a machine must not get without being tainted.
  return isPerson(c) ? page : { ...page, investigation: undefined }
}

/** Only a look at the application tells whether a step has helped. A failure that joins a report takes over its incident. */
const findReportedAddress = (app: RouteServices, incident: Incident): string | undefined => {
  const own =
    incident.kind === 'application.broken' && detailOf({ ...incident, id: incident.problem })
  const application = app.applications
    .list()
    .find(({ id }) => id === own || app.incidents.findReported(id)?.id === incident.id)
  return application && createAddressFinder(app)(application)
}

export const buildPage = (
  app: RouteServices,
  incident: Incident,
  reader: Requester,
): IncidentPage => {
  const lead = readLead(app, reader, incident)
  const { mayAct, lastError, incident: present } = lead
  const isAdmin = reader.kind === 'person' && reader.scope === 'admin'
  const { incidents } = app
  const problem = incidents.problemsOf(incident.object).find((p) => p.incident === incident.id)
  const why = orderCause(present, describeProblem(present).why, lastError && withStop(lastError))
  const timeline = readTimeline(app, incident.id)
  const lastRepair = readRepair(app, lead, reader)
  return {
    ...lead,
    readings: readingsFor(app, incident),
    mayBeRemoved: mayBeRemoved(incident) && !incident.outage?.removed && !findQuestioned(incident),
    log: incidents.entries(incident.id),
    timeline,
    address: findReportedAddress(app, incident),
    notes: mayAct ? incidents.keptNotes.about(incident) : [],
    earlier: incidents
      .ended({ object: incident.object, limit: 6 })
      .filter((i) => i.id !== incident.id),
    reader: reader.kind === 'person' ? reader.name : undefined,
    explanation: why.filter(Boolean).join(' '),
    canAsk: app.llm.status().providers.length > 0,
    // A diagnosis may quote the logs of guests, which can hold passwords.
    investigation: mayAct ? app.investigations.of(incident.id, reader) : undefined,
    whyNoModel: app.investigations.whyWaiting(incident.id),
    fixer: isAdmin ? app.investigations.offerFix(incident.id)?.fixer.title : undefined,
    scripts: listScriptsOfIncident(app, incident, reader),
    fileConsent: reader.scope === 'admin' ? readFileConsent(app) : undefined,
    closerLook: mayAct ? closerLookAt(app, incident) : undefined,
    manual: manualFix(app, incident, mayAct && reader.kind === 'person'),
    cause: problem?.outage?.diagnoses[0]?.cause,
    isTemporary: kindInfo(incident.kind).persist !== undefined,
    repair:
      problem && lead.job?.state !== 'running'
        ? app.runbooks.planFor(problem)?.runbook.title
        : undefined,
    lastRepair,
    earlierUndos: listEarlierUndos(app, timeline, lastRepair, reader),
  }
}

/** A relapse does not take away the Undo of an earlier repair. */
const listEarlierUndos = (
  app: RouteServices,
  timeline: IncidentPage['timeline'],
  shown: ShownRepair | undefined,
  reader: Requester,
): IncidentPage['earlierUndos'] =>
  new Map(
    timeline.flatMap(({ record }) => {
      const job = app.jobs.find(record?.job ?? 0)
      const undo = job && findUndoButton(app, job, reader)
      const isShown = shown?.course.undo?.some(({ path }) => path === undo?.path)
      return undo && !isShown ? [[job.id, undo] as const] : []
    }),
  )

/** The holds on a whole object, without its maintenance window. */
const holdsOn = ({ incidents }: RouteServices, object: string) =>
  incidents.mutes
    .list()
    .filter((hold) => hold.object === object && !hold.kind && !hold.repeats && !isOfOneCheck(hold))

/** A repair that waits for its approval has not begun, and one that had worked says nothing about a relapse. */
const readRepair = (
  app: RouteServices,
  lead: IncidentLead,
  reader: Requester,
): ShownRepair | undefined => {
  const { job, incident, approval } = lead
  // The timeline tells what has become of Jarvis' own tries.
  if (
    !job ||
    (job.by.kind === 'machine' && job.state === 'failed' && !job.steps.some((one) => one.approval))
  )
    return undefined
  const isUnbegun = approval && job.steps[0]?.state === 'running'
  if (isUnbegun || (job.endedAt ?? Infinity) < app.incidents.beganAt(incident)) return undefined
  const course = readCourse(app, job, reader)
  return { job, course, verdict: judgeJob(job, readStanding(app, job.target, job)) }
}

export const find = ({ incidents }: RouteServices, given: string): Incident => {
  const incident = incidents.find(idFrom(given))
  if (incident) return incident
  throw new AppError(
    'not-found',
    `There is no incident ${idFrom(given) || ''}.`.replace(' .', '.'),
    {
      next: `All incidents: ${paths.incidents()}`,
    },
  )
}

export const change = (action: Parameters<typeof paths.incidentAction>[1]) =>
  ({
    method: 'post',
    path: paths.incidentAction(':id', action),
    scope: 'operate',
    person: 'Only a person decides what is said about an incident.',
    params: id,
    response: schemas.incidentDetail,
    outcomes: { 404: 'There is no such incident.', 409: 'It is over already.' },
  }) as const

/** Back to the page of the incident, or its new state. */
export const changed = (c: Ctx, app: AppContext, given: string) => {
  const page = () => pageOf(c, app, find(app, given))
  return [
    paths.incident(idFrom(given)),
    { json: () => incidentDetailJson(page()), text: () => incidentText(page()) },
  ] as const
}

export const dismiss = route(
  {
    ...change('dismiss'),
    summary:
      'Acknowledges the incident, which ends its reminders. Its repairs go on. A doubt about data ends with that.',
  },
  ({ c, params, done }, app) => {
    const incident = find(app, params.id)
    if (!app.incidents.dismiss(incident.id, nameOf(c)))
      throw new AppError('conflict', 'This incident is already resolved.')
    return done(...changed(c, app, params.id))
  },
)

export const acceptRemoval = route(
  {
    ...change('removed'),
    summary:
      'Ends the incident of something that was removed on purpose, such as a disk or a pool. Of an application, it also deletes the failing checks, which needs an admin.',
  },
  ({ c, params, done }, app) => {
    const incident = find(app, params.id)
    forgetRemovedApplications(c, app, incident)
    if (findQuestioned(incident) || !app.incidents.acceptRemoval(incident.id, nameOf(c)))
      throw new AppError(
        'conflict',
        'Jarvis still sees what this incident is about, or it is already resolved.',
      )
    return done(...changed(c, app, params.id))
  },
)

export const acceptOff = route(
  {
    ...change('off'),
    summary:
      'Says that a guest that stopped by itself, or a node that is offline, is meant to be off.',
  },
  ({ c, params, done }, app) => {
    if (!app.incidents.acceptOff(find(app, params.id).id, nameOf(c)))
      throw new AppError('conflict', 'Its guest or node is not off.')
    return done(...changed(c, app, params.id))
  },
)

export const acceptNoticed = route(
  {
    method: 'post',
    path: paths.acceptNoticed(),
    scope: 'operate',
    person: 'Only a person decides what is said about an incident.',
    summary: 'Accepts all open incidents that are only worth knowing.',
    response: schemas.incidents,
  },
  ({ c, done }, app) => {
    for (const { id, severity } of app.incidents.active())
      if (severity === 'info') app.incidents.dismiss(id, nameOf(c))
    return done(paths.hud(), { json: () => incidentsJson(listOf(c, app)) })
  },
)

const noteBody = () =>
  z.strictObject({ text: text(500).pipe(z.string().trim().min(1, 'Write something.')) })

export const note = route(
  {
    ...change('note'),
    summary: 'Adds a line to the incident.',
    body: noteBody,
  },
  ({ c, params, body, done }, app) => {
    const incident = find(app, params.id)
    app.incidents.note(incident.id, body.text, nameOf(c))
    app.runbooks.takeAnswer(incident)
    return done(...changed(c, app, params.id))
  },
)

export const keepNote = route(
  {
    ...change('keep'),
    summary: 'Keeps a note on the object, to be shown when the same problem happens there again.',
    body: noteBody,
    outcomes: { 404: 'There is no such incident.', 409: 'The problem has too many notes.' },
  },
  ({ c, params, body, done }, app) => {
    app.incidents.keptNotes.keep(find(app, params.id), body.text, nameOf(c))
    return done(...changed(c, app, params.id))
  },
)

export const hold = route(
  {
    ...change('hold'),
    summary: 'Says nothing about the object for some hours; 0 ends the silence.',
    body: () => z.strictObject({ hours: wholeIn('hours', 0, 24 * 31) }),
  },
  ({ c, params, body, done }, app) => {
    const { object, id: incident } = find(app, params.id)
    const until = app.clock.now() + hours(body.hours)
    const { mutes } = app.incidents
    const old = holdsOn(app, object)
    for (const { id } of old) mutes.remove(id)
    const mute = { object, until, reason: `incident ${incident}`, incident, madeBy: nameOf(c) }
    const after = body.hours > 0 ? mutes.add(mute) : undefined
    recordMute(app, c.get('caller')!, object, { before: old[0], after })
    return done(...changed(c, app, params.id))
  },
)

export const nameOf = (c: Ctx) => c.get('caller')?.name ?? ''
