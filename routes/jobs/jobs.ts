/** `/jobs/ID`: work in steps, as a page, text or JSON, and what a person can do with it. */

import * as z from 'zod'
import { stepTitle } from '../../lib/base/display-names.ts'
import { AppError } from '../../lib/base/errors.ts'
import type { Job } from '../../lib/base/job.ts'
import { parseKey } from '../../lib/base/keys.ts'
import { LOG_HIDDEN, type LogReader, mayReadLogs } from '../../lib/base/mask/log-access.ts'
import { paths } from '../../lib/base/urls.ts'
import { leftOut } from '../../lib/jobs/job-log.ts'
import { whyNoUndo } from '../../lib/jobs/trials/kept.ts'
import { covers } from '../../lib/safety/accounts/auth.ts'
import { jobJson, jobPage, jobText, type ShownLog } from '../../views/jobs/job.ts'
import type { JobsPage } from '../../views/jobs/jobs.ts'
import type { JobView } from '../../views/jobs/steps.ts'
import { actionOutcomes, answerAction, patienceFor } from '../cluster/actions.ts'
import { machineArgs } from '../cluster/machines.ts'
import { actionDone } from '../cluster/schemas.ts'
import type { AppContext } from '../context.ts'
import { callerIn, idFrom } from '../http/request.ts'
import { type Ctx, sendJson, sendText } from '../http/respond.ts'
import { ACCEPTED, pageTypes, route } from '../http/route.ts'
import { isInPlace, sendJobProgress } from './progress.ts'
import { readCourse, readStanding } from './repair-of.ts'
import * as schemas from './schemas.ts'
import { readScriptOfJob } from './scripts.ts'

/** Characters of the log on the page; the rest is in the text and in the stream. */
const LOG_ON_PAGE = 64_000
/** Of a longer log, these come from its beginning. */
const BEGINNING_ON_PAGE = 8000
const MOST_JOBS = 100

export const jobsOf = ({ jobs, clock, config }: Shown, target?: string): JobsPage => ({
  now: clock.now(),
  timeZone: config.timeZone,
  jobs: target ? jobs.listAbout(target, MOST_JOBS) : jobs.list({ limit: MOST_JOBS }),
})

const id = { id: 'The number of the job; `12.txt` and `12.json` choose the format.' }

export const logQuery = () =>
  z.object({
    step: z.string().optional().meta({ description: 'Only the log of this step, from 1' }),
  })

export const show = route(
  {
    method: 'get',
    path: paths.job(':id'),
    scope: 'view',
    summary: 'A job with its steps. The end of its log needs the scope operate.',
    params: id,
    query: logQuery,
    response: schemas.job,
    types: pageTypes,
    outcomes: { 404: 'There is no such job.' },
  },
  ({ c, params, query, send }, app) => {
    const [number = '', format] = params.id.split('.')
    const job = findJob(app, number)
    if (isInPlace(c)) return sendJobProgress(c, app, job)
    const page = {
      ...viewOf(app, job),
      ...logOf(app, job, query.step, callerIn(c)),
      mayAct: mayAct(c),
      undo: readCourse(app, job, callerIn(c)).undo,
      standing: readStanding(app, job.target, job),
      scripts: readScriptOfJob(app, job, callerIn(c)),
    }
    const text = () => `${jobText(page)}\n${page.log}`
    if (format === 'txt') return sendText(c, text())
    if (format === 'json') return sendJson(c, jobJson(page))
    return send({ html: () => jobPage(page), text, json: () => jobJson(page) })
  },
)

const mayAct = (c: Ctx) => covers(c.get('caller')?.scope ?? 'view', 'operate')

export const findJob = ({ jobs }: Pick<AppContext, 'jobs'>, given: string): Job => {
  const job = jobs.find(idFrom(given))
  if (job) return job
  throw new AppError('not-found', 'There is no such job.', {
    next: `All jobs: ${paths.activity({ show: 'jobs' })}`,
  })
}

type Shown = Pick<AppContext, 'jobs' | 'clock' | 'config'>

export const viewOf = ({ jobs, clock, config }: Shown, job: Job): JobView => ({
  now: clock.now(),
  timeZone: config.timeZone,
  job,
  canSkip: jobs.canSkip(job),
  canRetry: jobs.canRetry(job),
  followUp: job.needsAttention ? jobs.followUp(job)?.text : undefined,
})

/** The beginning and the end of the log: of the step with this number if it has begun, else of the whole job. */
export const logOf = (
  { jobs }: Shown,
  job: Job,
  number: string | undefined,
  reader: LogReader,
): ShownLog => {
  if (!mayReadLogs(reader)) return { log: LOG_HIDDEN, isLogHidden: true }
  const step = job.steps[Number(number) - 1]
  const { from = 0, to = job.logSize } = step?.log ?? {}
  const part = (start: number, end: number) => jobs.log(job.id, start, end).text
  const [cut, left] = [from + BEGINNING_ON_PAGE, to - from - LOG_ON_PAGE]
  const log = left > 0 ? part(from, cut) + leftOut(left) + part(cut + left, to) : part(from, to)
  return { log, step: step?.log && stepTitle(step) }
}

const change = (action: 'cancel' | 'retry' | 'skip' | 'follow-up' | 'undo') =>
  ({
    method: 'post',
    path: paths.jobAction(':id', action),
    scope: 'operate',
    person: 'Only a person decides about a job.',
    params: { id: 'The number of the job.' },
    response: schemas.job,
    outcomes: { 404: 'There is no such job.', 409: 'Not possible in its present state.' },
  }) as const

const changed = (app: AppContext, given: string) => {
  const view = () => viewOf(app, findJob(app, given))
  const answer = { json: () => jobJson(view()), text: () => jobText(view()), says: ACCEPTED }
  return [paths.job(idFrom(given)), answer] as const
}

export const cancel = route(
  { ...change('cancel'), summary: 'Ends the running step. What was done stays.' },
  ({ caller, params, done }, app) => {
    app.jobs.cancel(findJob(app, params.id).id, caller)
    return done(...changed(app, params.id))
  },
)

export const retry = route(
  {
    ...change('retry'),
    summary: 'Runs the failed step again, or from a named step on.',
    body: () =>
      z.strictObject({
        from: z.string().max(200).optional().meta({ description: 'The name of a step' }),
      }),
  },
  ({ caller, params, body, done }, app) => {
    app.jobs.retry(findJob(app, params.id).id, caller, body.from)
    return done(...changed(app, params.id))
  },
)

export const followUp = route(
  {
    ...change('follow-up'),
    summary: 'Calls the tool that a job offers after it has ended badly. It may need an approval.',
    response: actionDone,
    outcomes: { ...actionOutcomes, 404: 'There is no such job.' },
  },
  async ({ c, caller, params }, app) => {
    const job = findJob(app, params.id)
    const { tool, args } = (job.needsAttention && app.jobs.followUp(job)) || {}
    if (!tool)
      throw new AppError('conflict', `Job ${job.id} offers no next step now.`, {
        next: `See ${paths.job(job.id)}.`,
      })
    const result = await app.tools.call({ tool, args, caller, waitMs: patienceFor(c) })
    const isContinued = findJob(app, params.id).state !== job.state
    if (isContinued && isInPlace(c)) return c.redirect(paths.job(job.id), 303)
    return answerAction(
      c,
      result,
      () => '',
      isContinued ? paths.job(job.id) : paths.activity({ show: 'jobs' }),
    )
  },
)

export const undo = route(
  {
    ...change('undo'),
    scope: 'admin',
    summary: 'Requests that the revert, edit or script of this job is undone.',
    response: actionDone,
    outcomes: { ...actionOutcomes, 404: 'There is no such job.' },
  },
  async ({ c, caller, params }, app) => {
    const job = findJob(app, params.id)
    const why = whyNoUndo(app.jobs, job, app.clock.now(), app.sites.find)
    if (why) throw new AppError('conflict', why, { next: `See ${paths.job(job.id)}.` })
    const args = { ...machineArgs(parseKey(job.target).ref), undo: job.id }
    const result = await app.tools.call({
      tool: 'change_revert',
      args,
      caller,
      waitMs: patienceFor(c),
    })
    return answerAction(c, result, () => '', paths.activity({ show: 'jobs' }))
  },
)

export const skip = route(
  { ...change('skip'), summary: 'Skips the failed step and continues.' },
  ({ caller, params, done }, app) => {
    app.jobs.skip(findJob(app, params.id).id, caller)
    return done(...changed(app, params.id))
  },
)
