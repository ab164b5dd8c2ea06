/** Logs an environment in with a subscription of Anthropic. */
import * as z from 'zod'
import { AppError } from '../../lib/base/errors.ts'
import { paths } from '../../lib/base/urls.ts'
import {
  type ClaudeLoginPage,
  loginJson,
  loginPage,
  loginText,
  noLoginPage,
} from '../../views/claude/login.ts'
import type { AppContext } from '../context.ts'
import { maybe, text } from '../http/fields.ts'
import { formOf, sendPage } from '../http/respond.ts'
import { pageTypes, route } from '../http/route.ts'
import * as schemas from './schemas.ts'

const person = 'Only a person logs in at Anthropic.'

const pageOf = async (app: AppContext, environment: string): Promise<ClaudeLoginPage> => {
  const { claude } = app
  const target = claude.target(environment)
  return {
    now: app.clock.now(),
    timeZone: app.config.timeZone,
    environment: target.name,
    status: await claude.login.status(target),
    history: claude.login.history(target.name),
    isDemo: app.config.mode === 'lab',
    link: claude.login.pending(target),
  }
}

export const show = route(
  {
    method: 'get',
    path: paths.claudeLogin(),
    scope: 'operate',
    person,
    summary:
      'Whether an environment is logged in at Anthropic, and the link of a login that waits.',
    query: () => z.object({ environment: maybe(60) }),
    response: schemas.login,
    types: pageTypes,
  },
  async ({ c, query, send }, app) => {
    const first = app.claude.targets().find(({ settings }) => settings.auth === 'login')?.name
    const name = query.environment ?? first
    if (!name && formOf(c) === 'html') return sendPage(c, app, noLoginPage())
    if (!name)
      throw new AppError('not-found', 'No environment uses a subscription.', {
        next: 'Set claude.auth to login in the file of one.',
      })
    const page = await app.live.reuse(c, name, () => pageOf(app, name))
    return send({
      html: () => loginPage(page),
      text: () => loginText(page),
      json: () => loginJson(page),
    })
  },
)

export const change = route(
  {
    method: 'post',
    path: paths.claudeLogin(),
    scope: 'operate',
    person,
    summary: 'Gets a link, brings the code back, or cancels.',
    body: () =>
      z.strictObject({
        environment: text(60),
        step: z.enum(['begin', 'finish', 'cancel']),
        code: maybe(4000).meta({ description: 'Both parts, with # between them' }),
      }),
    response: schemas.login,
    outcomes: { 404: 'There is no such environment.', 502: 'Claude Code refused it.' },
  },
  async ({ caller, body, done }, app) => {
    const { environment, step, code = '' } = body
    const { login, target } = app.claude
    const found = target(environment)
    if (step !== 'cancel' && app.stop.state().pressed)
      throw new AppError('halted', 'STOP is pressed.')
    if (step === 'begin') await login.begin(found, caller.name)
    if (step === 'finish') await login.finish(found, code, caller.name)
    if (step === 'cancel') await login.cancel(found, caller.name)
    const { name: who, kind, from } = caller
    const entry = { who, kind, from, what: `claude.login.${step}`, target: `claude/${found.name}` }
    app.auditLog.write({ ...entry, verdict: 'run', outcome: 'done' })
    const page = await pageOf(app, environment)
    return done(paths.claudeLogin(environment), {
      json: () => loginJson(page),
      text: () => loginText(page),
    })
  },
)
