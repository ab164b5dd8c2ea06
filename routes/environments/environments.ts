/** `/environments/:name`: an environment, and its actions by the tools of lib/tools/environments. */

import * as z from 'zod'
import type { Job } from '../../lib/base/job.ts'
import { type EnvironmentAction, environmentActions, paths } from '../../lib/base/urls.ts'
import { covers } from '../../lib/safety/accounts/auth.ts'
import { CLEAN_STATE } from '../../lib/workspaces/environments/build/find-container.ts'
import { hostNameOf } from '../../lib/workspaces/environments/build/services.ts'
import type { Environment } from '../../lib/workspaces/environments/build/store.ts'
import type { Environments } from '../../lib/workspaces/environments/environments.ts'
import { compareWithFile } from '../../lib/workspaces/environments/files/applying.ts'
import {
  isOnlyPorts,
  type SettingDiff,
} from '../../lib/workspaces/environments/files/differences.ts'
import { runJson } from '../../views/claude/state.ts'
import {
  type EnvironmentPage,
  environmentPage,
  environmentText,
} from '../../views/environments/environment.ts'
import { serviceJson } from '../../views/environments/services.ts'
import { environmentJson } from '../../views/environments/state.ts'
import { jobJson } from '../../views/jobs/job.ts'
import { visibleQuestions, visibleRun } from '../claude/visible.ts'
import { actionOutcomes, answerAction, patienceFor } from '../cluster/actions.ts'
import { createReader } from '../cluster/live-reads.ts'
import * as actionSchemas from '../cluster/schemas.ts'
import type { AppContext } from '../context.ts'
import { maybe } from '../http/fields.ts'
import { formIn } from '../http/page-formats.ts'
import { isRefetch } from '../http/request.ts'
import type { Ctx } from '../http/respond.ts'
import { pageTypes, type Route, route } from '../http/route.ts'
import { logOf, logQuery, viewOf } from '../jobs/jobs.ts'
import { terminalFiles } from '../terminals/terminals.ts'
import { needsSsh, panelOf, rowOf, runsIn, usageOf } from './rows.ts'
import * as schemas from './schemas.ts'
import { serviceRows } from './services.ts'

const SHOWN_JOBS = 20
const SHOWN_RUNS = 5

const environmentsOf = ({ environments }: AppContext): Environments => {
  if (environments) return environments
  throw needsSsh()
}

const params = { name: 'The name of the environment.' }

export const show = route(
  {
    method: 'get',
    path: paths.environment(':name'),
    scope: 'view',
    summary: 'An environment with the steps of its last job. Without one, browsers get its file.',
    params,
    query: logQuery,
    response: schemas.environment,
    types: pageTypes,
    outcomes: { 404: 'There is no such environment; the response suggests the most similar.' },
  },
  async ({ c, params: { name }, query, send }, app) => {
    const exists = app.environments?.list().some((one) => one.name === name)
    const hasFile = app.environmentFiles.list().some((file) => file.name === name)
    // A page that is open says that its environment is gone.
    if (!exists && hasFile && formIn(c) === 'html' && !isRefetch(c))
      return c.redirect(paths.environmentFile(name), 303)
    const { services, named } = environmentsOf(app)
    await app.live.reuse(c, 'services', () => services.check(named(name)))
    const page = pageOf(c, app, environmentsOf(app).named(name), query.step)
    const { row } = page
    const snapshots = formIn(c) === 'html' ? await snapshotsOf(app, page) : undefined
    return send({
      html: () => environmentPage({ ...page, snapshots }),
      text: () => environmentText(page),
      json: () => ({
        ...environmentJson(row),
        services: page.services.map(serviceJson),
        runs: page.runs.map(runJson),
        last_job: row.job ? jobJson({ ...page, job: row.job }) : null,
      }),
    })
  },
)

/** Undefined while a job works on it, and without a container. */
const snapshotsOf = (app: AppContext, { row: { environment, state, job } }: EnvironmentPage) => {
  const guest = app.sites.home.cluster
    .snapshot()
    .guests.find(({ vmid }) => vmid === environment.vmid)
  const isAtRest = (state === 'running' || state === 'stopped') && job?.state !== 'running'
  if (!guest || !isAtRest) return undefined
  return createReader(app)(async (options) =>
    (await app.proxmox.guests.snapshots(guest, options))
      .map(({ name, at }) => ({ name, at: at && at * 1000, isClean: name === CLEAN_STATE }))
      .reverse(),
  )
}

const pageOf = (
  c: Ctx,
  app: AppContext,
  environment: Environment,
  step: string | undefined,
): EnvironmentPage => {
  const { clock, config, jobs } = app
  const row = rowOf(app, environmentsOf(app), environment)
  const { job } = row
  const runs = runsIn(app, environment)
  const differences = changesIn(app, environment)
  const scope = c.get('caller')?.scope ?? 'view'
  return {
    now: clock.now(),
    timeZone: config.timeZone,
    row,
    ...(job ? logOf(app, job, step, { scope }) : { log: '' }),
    isLogChosen: step !== undefined,
    usage: usageOf(app),
    canSkip: job ? app.jobs.canSkip(job) : false,
    canRetry: job ? app.jobs.canRetry(job) : false,
    followUp: job && viewOf(app, job).followUp,
    jobs: job
      ? jobs
          .list({ target: job.target, limit: SHOWN_JOBS })
          .filter((one) => one.startedAt >= environment.createdAt)
      : [],
    tookBefore: job && tookBefore(app, job),
    services: serviceRows(c, app, environment),
    differences,
    isOnlyPorts: differences && isOnlyPorts(differences),
    terminal:
      row.state === 'running' && covers(scope, 'admin') ? terminalIn(app, environment) : undefined,
    runs: runs.slice(0, SHOWN_RUNS).map((run) => visibleRun(c, run)),
    questions: visibleQuestions(c, app.claude.openQuestions()).filter((question) =>
      runs.some(({ id }) => id === question.run),
    ),
    all: panelOf(app),
    files: app.environmentFiles.list(),
    isDemo: config.mode === 'lab',
    mayAct: covers(scope, 'operate'),
  }
}

const tookBefore = ({ jobs }: AppContext, { id, kind, target }: Job): number | undefined => {
  const last = jobs
    .list({ kind, target, before: id, limit: SHOWN_JOBS })
    .find(({ state }) => state === 'done')
  return last?.endedAt && (last.endedAt - last.startedAt) / 1000
}

/** Undefined if its file is gone or has mistakes, and for a template, which has only a part of it. */
const changesIn = (
  { environmentFiles }: AppContext,
  { name, settings, isTemplate }: Environment,
): SettingDiff[] | undefined => {
  if (isTemplate) return undefined
  const file = environmentFiles.list().find((one) => one.name === (settings.file ?? name))
  return file?.environment && compareWithFile(settings, file.environment)
}

const terminalIn = ({ terminals, config }: AppContext, environment: Environment) => ({
  files: terminalFiles(config.root),
  open: terminals.list().find(({ host }) => host === hostNameOf(environment)),
})

const summaries: Record<EnvironmentAction, string> = {
  build: 'Makes the environment from its file.',
  prepare: 'Makes a template from a file, so that its later builds are linked clones.',
  apply: 'Brings an environment to its changed file, after an approval.',
  start: 'Starts an environment.',
  stop: 'Stops an environment.',
  reset: 'Returns an environment to the state after its build.',
  retry: 'Goes on with a failed build, from the failed step or a named one.',
  extend: 'Adds time to its lease.',
  destroy: 'Deletes an environment with its disk, after an approval.',
  forget: 'Removes the record of an environment. Its container stays.',
}

const argumentsOf = (action: EnvironmentAction) => {
  const lifetime = maybe(10).meta({ description: '2h, 3d' })
  if (action === 'retry') return { from: maybe(100).meta({ description: 'The name of a step' }) }
  if (action === 'destroy')
    return { backups: maybe(10).meta({ description: 'keep (default) or delete' }) }
  return action === 'build' || action === 'extend' ? { lifetime } : {}
}

const act = (action: EnvironmentAction) =>
  route(
    {
      method: 'post',
      path: paths.environmentAction(':name', action),
      scope: 'operate',
      summary: summaries[action],
      params,
      body: () => z.strictObject(argumentsOf(action)),
      response: actionSchemas.actionDone,
      outcomes: actionOutcomes,
    },
    async ({ c, caller, params: { name }, body }, app) => {
      const result = await app.tools.call({
        tool: action === 'build' ? 'environment_create' : `environment_${action}`,
        args: {
          ...(action === 'build' || action === 'prepare' ? { file: name } : { name }),
          ...body,
        },
        caller,
        waitMs: patienceFor(c),
      })
      const leadsToList = action === 'forget' || action === 'prepare'
      return answerAction(
        c,
        result,
        () => '',
        leadsToList ? paths.environments() : paths.environment(name),
      )
    },
  )

export const actions: readonly Route[] = environmentActions.map(act)
