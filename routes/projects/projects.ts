/** `/projects`: the registry, its scan, and environments for projects. */
import * as z from 'zod'
import { AppError } from '../../lib/base/errors.ts'
import { paths } from '../../lib/base/urls.ts'
import { covers } from '../../lib/safety/accounts/auth.ts'
import { taintContextOf } from '../../lib/tools/policy-input.ts'
import { API_KEY } from '../../lib/workspaces/agents/access.ts'
import { TESTED_VERSIONS } from '../../lib/workspaces/agents/protocol.ts'
import { adviceText, findAdvice, ruleText } from '../../lib/workspaces/projects/placement.ts'
import type { Project } from '../../lib/workspaces/projects/types.ts'
import { jobJson } from '../../views/jobs/job.ts'
import { changeJson, projectJson, registryJson } from '../../views/projects/json.ts'
import { projectPage, projectText } from '../../views/projects/project.ts'
import {
  PROJECT_FILTERS,
  type ProjectsPage,
  projectsPage,
  projectsText,
} from '../../views/projects/projects.ts'
import type { AppContext } from '../context.ts'
import { changeFile, fileOutcomes } from '../environments/change-file.ts'
import { doneMessages } from '../environments/files.ts'
import { noFields } from '../http/fields.ts'
import { idFrom } from '../http/request.ts'
import { type Ctx, sendJson } from '../http/respond.ts'
import { pageTypes, route } from '../http/route.ts'
import { viewOf } from '../jobs/jobs.ts'
import { job } from '../jobs/schemas.ts'
import * as schemas from './schemas.ts'

const RECENT_CHANGES = 12

/** READMEs often hold commands and logins, so they need the same right as actions. */
const mayAct = (c: Ctx) => covers(c.get('caller')?.scope ?? 'view', 'operate')

const adviceFor = ({ config }: AppContext, project: Project): string | undefined => {
  const rule = findAdvice(config.projects.placement, project)
  return rule && project.goneAt === undefined ? adviceText(rule) : undefined
}

const pageOf = (c: Ctx, app: AppContext, query: ProjectsPage['query']): ProjectsPage => {
  const { q = '', only } = query
  const gone = only === 'gone'
  const found = app.projects.search(q, { gone, inReadmes: mayAct(c) })
  return {
    now: app.clock.now(),
    timeZone: app.config.timeZone,
    query,
    projects: found.filter(({ risks }) => !only || gone || risks.some((risk) => risk === only)),
    changes: app.projects.changesSince(0, RECENT_CHANGES),
    scans: app.projects.scans(),
    job: app.projects.runningScan()?.id,
    rules: app.config.projects.placement.map(ruleText),
    adviceFor: (project) => adviceFor(app, project),
    contextFiles:
      app.config.projects.contextFiles.length > 0 ? app.contextFiles?.lastSeen() : undefined,
    hasSsh: app.hasSshKey === true,
    mayAct: mayAct(c),
  }
}

export const list = route(
  {
    method: 'get',
    path: paths.projects(),
    scope: 'view',
    summary: 'The projects on nodes, in containers and in environments.',
    query: () =>
      z.object({
        q: z
          .string()
          .max(200)
          .optional()
          .meta({ description: 'Words in name, path, host, languages or README' }),
        only: z
          .enum(['', ...PROJECT_FILTERS])
          .optional()
          .meta({ description: 'Only projects in this state' }),
      }),
    response: schemas.registry,
    types: pageTypes,
  },
  ({ c, query, send }, app) => {
    const page = pageOf(c, app, query)
    return send({
      html: () => projectsPage(page),
      text: () => projectsText(page),
      json: () => registryJson(page),
    })
  },
)

export const registry = route(
  {
    method: 'get',
    path: paths.projectRegistry(),
    scope: 'view',
    summary: 'All projects, recent changes and the last scan of each host.',
    response: schemas.registry,
  },
  ({ c }, app) => sendJson(c, registryJson(pageOf(c, app, {}))),
)

export const scan = route(
  {
    method: 'post',
    path: paths.projectScan(),
    scope: 'operate',
    summary: 'Starts a scan, unless one is running, and answers with its job.',
    body: () =>
      z.strictObject({
        scanOnly: z.boolean().default(false).meta({ description: 'Only update the registry' }),
      }),
    response: job,
    outcomes: { 409: 'SSH is not set up.', 503: 'STOP is pressed.' },
  },
  ({ caller, body, done }, app) => {
    const started = app.projects.scan(caller, { isScanOnly: body.scanOnly })
    // The job may write context files. What its requester has read until now counts for that.
    app.safety.taint.copy(taintContextOf({ caller }), `job/${started.id}`)
    return done(paths.job(started.id), { json: () => jobJson(viewOf(app, started)) })
  },
)

const params = { id: 'The number of the project.' }
const NOT_FOUND = 'There is no such project.'

const find = (app: AppContext, id: string) => {
  const project = app.projects.find(idFrom(id))
  if (project) return project
  throw new AppError('not-found', NOT_FOUND, { next: `All projects: ${paths.projects()}` })
}

export const show = route(
  {
    method: 'get',
    path: paths.project(':id'),
    scope: 'view',
    summary: 'A project with its history. Its README needs the scope operate.',
    params,
    response: schemas.details,
    types: pageTypes,
    outcomes: { 404: NOT_FOUND },
  },
  ({ c, params: { id }, send }, app) => {
    const project = find(app, id)
    const history = app.projects.history(project.id)
    const readme = mayAct(c) ? app.projects.readme(project.id) : ''
    const advice = adviceFor(app, project)
    const page = {
      timeZone: app.config.timeZone,
      project,
      advice,
      history,
      readme,
      mayAct: mayAct(c),
    }
    return send({
      html: () => projectPage(page),
      text: () => projectText(page),
      json: () => ({ ...projectJson(project), advice, readme, history: history.map(changeJson) }),
    })
  },
)

export const openInEnvironment = route(
  {
    method: 'post',
    path: paths.projectEnvironment(':id'),
    scope: 'operate',
    summary: 'Writes the file of an environment that clones the project. Nothing is built.',
    params,
    body: noFields,
    response: schemas.environmentFile,
    outcomes: { ...fileOutcomes, 404: NOT_FOUND, 409: 'The project has no remote.' },
  },
  async ({ c, params: { id }, done }, app) => {
    const { environmentFileFor } = await import('../../lib/workspaces/projects/environment-file.ts')
    const auth = app.secrets.has(API_KEY) ? 'relay' : 'login'
    const { name, text } = environmentFileFor(find(app, id), {
      auth,
      version: TESTED_VERSIONS.at(-1),
    })
    const url = paths.environmentFile(name)
    const answer = { json: () => ({ name, url }) }
    if (app.environmentFiles.list().some((file) => file.name === name)) return done(url, answer)
    return (
      (await changeFile(c, app, 'write', { name, text })) ??
      done(url, { ...answer, says: doneMessages.added })
    )
  },
)
