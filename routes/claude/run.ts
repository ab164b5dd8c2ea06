/** `/claude/12`: one run, and its hand-over to a terminal. */

import { seconds } from '../../lib/base/clock.ts'
import { AppError, errorText, toAppError } from '../../lib/base/errors.ts'
import { paths } from '../../lib/base/urls.ts'
import { stepsOf } from '../../lib/workspaces/agents/steps.ts'
import { terminalCommandOf } from '../../lib/workspaces/agents/take-over.ts'
import type { ClaudeRun } from '../../lib/workspaces/agents/types.ts'
import { type RunPage, runDetailJson, runPage, runText } from '../../views/claude/run.ts'
import { runJson } from '../../views/claude/state.ts'
import type { AppContext } from '../context.ts'
import { noFields } from '../http/fields.ts'
import { idFrom } from '../http/request.ts'
import { type Ctx, formOf } from '../http/respond.ts'
import { pageTypes, route } from '../http/route.ts'
import { mayAct } from './claude.ts'
import * as schemas from './schemas.ts'
import { visibleQuestions, visibleRun, visibleSteps } from './visible.ts'

const id = { id: 'The number of the run.' }
/** The page does not wait longer for git. */
const CHANGES_MS = seconds(2)

export const show = route(
  {
    method: 'get',
    path: paths.claudeRun(':id'),
    scope: 'view',
    summary: 'What one run does, asks and costs.',
    params: id,
    response: schemas.runDetail,
    types: pageTypes,
    outcomes: { 404: 'There is no such run.' },
  },
  async ({ c, params, send }, app) => {
    const { claude } = app
    const run = claude.run(idFrom(params.id))
    const page = pageOf(c, app, run)
    // Git is asked over SSH, and has news only after the agent has written something.
    const readChanges = () =>
      app.live.reuse(c, `${run.state} ${run.readBytes}`, () => changesOf(app, run))
    const changes = formOf(c) === 'html' ? await readChanges() : ''
    return send({
      html: () => runPage(page, changes),
      text: () => runText(page),
      json: () => runDetailJson(page),
    })
  },
)

const pageOf = (c: Ctx, app: AppContext, run: ClaudeRun): RunPage => {
  const { claude } = app
  const questions = claude.questions(run.id)
  const target = claude.targets().find(({ name }) => name === run.environment)
  return {
    now: app.clock.now(),
    timeZone: app.config.timeZone,
    run: visibleRun(c, run),
    steps: visibleSteps(c, stepsOf(run, claude.output(run.id), questions)),
    charges: claude.charges(run.id),
    questions: visibleQuestions(c, questions),
    environment: target && { ...target, today: claude.spentToday(target) },
    next: claude
      .list({ environment: run.environment })
      .find(({ options }) => options.resumes === run.id)?.id,
    mayAct: mayAct(c),
    mayTakeOver: c.get('caller')?.scope === 'admin' && app.config.mode !== 'lab',
  }
}

/** The changes, or why they cannot be shown. */
const changesOf = (app: AppContext, run: ClaudeRun) =>
  new Promise<Parameters<typeof runPage>[1]>((resolve) => {
    if (run.state === 'starting') return resolve('Nothing yet.')
    const cancel = app.clock.after(CHANGES_MS, () =>
      resolve('Reading them takes longer: open the review.'),
    )
    app.claude.review
      .read(run.id)
      .then(resolve, (error) => resolve(errorText(toAppError(error))))
      .finally(cancel)
  })

export const takeOver = route(
  {
    method: 'post',
    path: paths.claudeAction(':id', 'terminal'),
    scope: 'admin',
    person: 'Only a person opens terminals.',
    summary: 'Resumes the session of an ended run in a terminal, as a new run.',
    params: id,
    body: noFields,
    response: schemas.run,
    outcomes: {
      404: 'There is no such run.',
      409: 'A run works in its folder, or the environment is off.',
    },
  },
  async ({ caller, params, done }, app) => {
    const { claude } = app
    const earlier = claude.run(idFrom(params.id))
    const { host, name, settings } = claude.target(earlier.environment)
    const { terminals } = app
    const place = terminals.targets().find((target) => target.host === host && !target.whyNot)
    if (!place)
      throw new AppError('conflict', `No terminal can be opened in ${name}.`, {
        next: 'Start it first.',
      })
    const prompt = `Run ${earlier.id}, taken over in a terminal`
    const run = claude.resume(
      earlier.id,
      { prompt, inTerminal: true, mode: 'manual', budgetUsd: settings.budget_usd },
      { kind: caller.kind, name: caller.name, scope: caller.scope, from: caller.from },
    )
    const terminal = terminals.open(
      place.key,
      caller,
      `Claude in ${name}`,
      terminalCommandOf(run.id),
    )
    return done(paths.terminal(terminal.id), { json: () => runJson(run) })
  },
)
