/** Environment files over HTTP: list, editor, check while one types, copy, rename, delete. */

import * as z from 'zod'
import { AppError, toAppError } from '../../lib/base/errors.ts'
import { limits, limitText } from '../../lib/base/limits.ts'
import { paths } from '../../lib/base/urls.ts'
import { covers } from '../../lib/safety/accounts/auth.ts'
import { taintOfWords } from '../../lib/safety/taint-sources.ts'
import { compareWithFile } from '../../lib/workspaces/environments/files/applying.ts'
import { newFileText } from '../../lib/workspaces/environments/files/new-file.ts'
import { redPartsOf, unreviewedPart } from '../../lib/workspaces/environments/files/red-parts.ts'
import type { EnvironmentReading } from '../../lib/workspaces/environments/files/resolve.ts'
import { secretsOf } from '../../lib/workspaces/environments/files/secret-references.ts'
import {
  checkJson,
  type FileCheck,
  type FilePage,
  filePage,
  filePageJson,
  fileText,
} from '../../views/environments/file.ts'
import {
  type EnvironmentsPage,
  environmentsJson,
  environmentsPage,
  environmentsText,
} from '../../views/environments/list.ts'
import type { EnvironmentPlanView } from '../../views/environments/plan.ts'
import { visibleRun } from '../claude/visible.ts'
import type { AppContext } from '../context.ts'
import { maybe, maybeWhole, maybeWholeIn, noFields, text } from '../http/fields.ts'
import { type Ctx, formOf, sendJson, sendPage, varies } from '../http/respond.ts'
import { pageTypes, route } from '../http/route.ts'
import { assetsOf } from '../http/static-files.ts'
import { changeFile, fileOutcomes } from './change-file.ts'
import { lastWorkedIn, needsSsh, panelOf, usageOf } from './rows.ts'
import * as schemas from './schemas.ts'

const mayAct = (c: Ctx) => covers(c.get('caller')?.scope ?? 'view', 'operate')

const SHOWN_RUNS = 8

const listOf = (c: Ctx, app: AppContext): EnvironmentsPage => {
  const all = panelOf(app)
  const running = all.rows.flatMap(({ source }) =>
    source.state === 'running' ? [source.environment] : [],
  )
  return {
    ...all.frame.moment,
    all,
    usage: usageOf(app),
    files: app.environmentFiles.list(),
    runs: app.claude.list({ limit: SHOWN_RUNS }).map((run) => visibleRun(c, run)),
    lastTerminal: c.get('caller')?.scope === 'admin' ? lastWorkedIn(app, running) : undefined,
    mayAct: mayAct(c),
  }
}

/** Names and states do not taint, as in `environment_list`. The title of a run is free text. */
const taintOfList = (page: EnvironmentsPage): string | undefined =>
  page.runs.length > 0 ? 'the titles of runs' : taintOfWords(environmentsJson(page))

export const list = route(
  {
    method: 'get',
    path: paths.environments(),
    scope: 'view',
    summary: 'The environments, the files that they are made from, and the last runs in them.',
    response: schemas.environments,
    taints: (c, app) => taintOfList(listOf(c, app)),
    types: pageTypes,
  },
  ({ c, send }, app) => {
    const page = listOf(c, app)
    return send({
      html: () => environmentsPage(page),
      text: () => environmentsText(page),
      json: () => environmentsJson(page),
    })
  },
)

const checked = (
  { secrets, environments, environmentFiles }: AppContext,
  reading: EnvironmentReading,
): FileCheck => {
  const { environment } = reading
  return {
    reading,
    redParts: environment
      ? [
          ...environmentFiles.unreviewed(reading).map(unreviewedPart),
          ...redPartsOf(environment, environments?.isScriptApproved),
        ]
      : [],
    missingSecrets: environment ? secretsOf(environment).filter((name) => !secrets.has(name)) : [],
  }
}

/** What a build would do now, or what changed since the last one. */
const planFor = async (
  { environments }: AppContext,
  { environment: settings, isAbstract }: EnvironmentReading,
): Promise<EnvironmentPlanView | undefined> => {
  if (!settings || isAbstract) return undefined
  const { name } = settings
  if (!environments) return { name, error: needsSsh() }
  const built = environments.list().find((one) => one.name === name)
  if (built)
    return {
      name,
      differences: compareWithFile(built.settings, settings),
      isBuilt: built.readyAt !== undefined,
    }
  try {
    return { name, plan: await environments.plan(settings) }
  } catch (thrown) {
    return { name, error: toAppError(thrown) }
  }
}

const pageOf = async (c: Ctx, app: AppContext, name: string, typed?: string): Promise<FilePage> => {
  const file = app.environmentFiles.read(name)
  const reading = typed === undefined ? file : app.environmentFiles.check(name, typed)
  return {
    now: app.clock.now(),
    timeZone: app.config.timeZone,
    file,
    text: typed ?? file.text,
    ...checked(app, reading),
    plan: await planFor(app, reading),
    mayAct: mayAct(c),
    script: assetsOf(app.config.root).url('yaml-editor.js'),
  }
}

const params = { name: 'The name of the file, without .yaml.' }
const notFound = 'There is no such file; the response suggests the most similar.'

export const doneMessages: Record<string, string> = {
  saved: 'Saved. Environments that exist stay as they are.',
  added: 'File created. Nothing is built yet.',
}

export const show = route(
  {
    method: 'get',
    path: paths.environmentFile(':name'),
    scope: 'view',
    summary: 'A file, its mistakes, and all settings that it results in.',
    params,
    response: schemas.environmentFile,
    types: pageTypes,
    outcomes: { 404: notFound },
  },
  async ({ c, params: { name }, send }, app) => {
    const page = await pageOf(c, app, name)
    return send({
      html: () => filePage(page),
      text: () => fileText(page),
      json: () => filePageJson(page),
    })
  },
)

const wholeFile = () => text(limits.file.most, limitText(limits.file))

const change = {
  limits: { body: limits.file },
  method: 'post',
  scope: 'operate',
  response: schemas.environmentFile,
} as const

const changed = async (c: Ctx, app: AppContext, name: string, done: string) => {
  const page = formOf(c) === 'json' ? await pageOf(c, app, name) : undefined
  return [
    paths.environmentFile(name),
    {
      says: doneMessages[done],
      json: () => filePageJson(page!),
      text: () => `Saved ${name}.yaml.`,
    },
  ] as const
}

/** Browsers send CRLF at the end of each line of a form. */
const lines = (typed: string) => typed.replace(/\r\n?/g, '\n')

export const add = route(
  {
    ...change,
    path: paths.environments(),
    summary: 'Writes a new file: a copy, a text, or one that extends another. Nothing is built.',
    body: () =>
      z.strictObject({
        name: text(60),
        copy: maybe(60).meta({ description: 'The file to copy' }),
        text: wholeFile()
          .optional()
          .meta({ description: 'The whole file; the fields below do not count' }),
        extends: maybe(60),
        description: maybe(300),
        template: maybe(100),
        cores: maybeWhole(1, 512),
        memory: maybeWholeIn('MiB', 64, 16_777_216).meta({ description: 'MiB' }),
        disk: maybeWholeIn('GiB', 1, 65_536).meta({ description: 'GiB' }),
        lifetime: maybe(30).meta({ description: '24h, 30d' }),
      }),
    outcomes: { ...fileOutcomes, 409: 'The name is taken.' },
  },
  async ({ c, body, done }, app) => {
    const { name: typed, copy, text: whole, ...answers } = body
    const name = typed.trim()
    const content = copy ? app.environmentFiles.read(copy).text : whole && lines(whole)
    const args = { name, text: content ?? newFileText(answers), ...(copy && { copy }) }
    const waiting = await changeFile(c, app, 'write', args)
    if (waiting) return waiting
    return done(...(await changed(c, app, name, 'added')))
  },
)

export const save = route(
  {
    ...change,
    path: paths.environmentFile(':name'),
    summary: 'Changes a file. Environments that exist stay as they are.',
    params,
    body: () =>
      z.strictObject({
        text: wholeFile(),
        version: maybe(40).meta({ description: 'Required: the one that was edited, from GET' }),
      }),
    outcomes: {
      ...fileOutcomes,
      404: notFound,
      409: 'Somebody else has changed it since.',
      422: 'It has mistakes, or would break a file that extends it.',
    },
  },
  async ({ c, params: { name }, body, done }, app) => {
    const { version } = body
    if (!version)
      throw new AppError('invalid', 'version: missing.', {
        next: `Send the field "version" of GET ${paths.environmentFile(name)}?as=json, so that no change of others is lost.`,
        details: { version: 'missing' },
      })
    const waiting = await changeFile(c, app, 'write', { name, version, text: lines(body.text) })
    if (waiting) return waiting
    return done(...(await changed(c, app, name, 'saved')))
  },
)

export const check = route(
  {
    method: 'post',
    path: paths.environmentFileAction(':name', 'check'),
    scope: 'view',
    limits: { body: limits.file },
    summary: 'Checks a text as if it were this file. Nothing is saved.',
    params,
    body: () => z.strictObject({ text: wholeFile(), version: maybe(40) }),
    response: schemas.fileCheck,
    types: pageTypes,
  },
  async ({ c, params: { name }, body }, app) => {
    varies(c)
    if (formOf(c) === 'html') {
      const page = await pageOf(c, app, name, lines(body.text))
      const file = { ...page.file, version: body.version ?? page.file.version }
      return sendPage(c, app, filePage({ ...page, file }))
    }
    return sendJson(c, checkJson(checked(app, app.environmentFiles.check(name, body.text))))
  },
)

export const rename = route(
  {
    ...change,
    path: paths.environmentFileAction(':name', 'rename'),
    summary: 'Renames a file that no other one extends.',
    params,
    body: () => z.strictObject({ name: text(60) }),
    outcomes: {
      ...fileOutcomes,
      404: notFound,
      409: 'The name is taken, or other files extend it.',
    },
  },
  async ({ c, params: { name }, body, done }, app) => {
    const to = body.name.trim()
    const waiting = await changeFile(c, app, 'rename', { name, to })
    if (waiting) return waiting
    return done(...(await changed(c, app, to, 'saved')))
  },
)

export const remove = route(
  {
    method: 'post',
    path: paths.environmentFileAction(':name', 'delete'),
    scope: 'operate',
    summary: 'Deletes a file that no other one extends. Environments stay.',
    params,
    body: noFields,
    response: schemas.environments,
    outcomes: { ...fileOutcomes, 404: notFound, 409: 'Other files extend it.' },
  },
  async ({ c, params: { name }, done }, app) => {
    const waiting = await changeFile(c, app, 'delete', { name })
    if (waiting) return waiting
    return done(paths.environments(), {
      json: () => environmentsJson(listOf(c, app)),
      says: `${name}.yaml is deleted.`,
    })
  },
)
