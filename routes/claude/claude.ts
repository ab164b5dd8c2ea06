/** `/claude`: runs of Claude Code. Everything that acts goes through its tools. */

import * as z from 'zod'
import { days } from '../../lib/base/clock.ts'
import { AppError } from '../../lib/base/errors.ts'
import { limits } from '../../lib/base/limits.ts'
import { paths } from '../../lib/base/urls.ts'
import { covers } from '../../lib/safety/accounts/auth.ts'
import { type RunsPage, runsJson, runsPage, runsText } from '../../views/claude/runs.ts'
import { actionOutcomes, answerAction, patienceFor } from '../cluster/actions.ts'
import * as actionSchemas from '../cluster/schemas.ts'
import type { AppContext } from '../context.ts'
import { amount, maybe, maybeWhole, noFields, text } from '../http/fields.ts'
import { idFrom } from '../http/request.ts'
import type { Ctx } from '../http/respond.ts'
import { pageTypes, route } from '../http/route.ts'
import * as schemas from './schemas.ts'
import { visibleQuestions, visibleRun } from './visible.ts'

const SHOWN_RUNS = 100

export const mayAct = (c: Ctx) => covers(c.get('caller')?.scope ?? 'view', 'operate')

const filters = () =>
  z.object({
    environment: maybe(60).meta({ description: 'Only runs in this one' }),
    state: z.enum(schemas.states).optional(),
    days: maybeWhole(1, 90).meta({ description: 'Only runs of the last days' }),
    before: maybeWhole(1, Number.MAX_SAFE_INTEGER).meta({
      description: 'Only runs with a lower number',
    }),
    saved: maybe(60).meta({ description: 'A prompt from its file, for the form' }),
  })
type Filters = z.infer<ReturnType<typeof filters>>

export const list = route(
  {
    method: 'get',
    path: paths.claude(),
    scope: 'view',
    summary: 'Runs of Claude Code in all environments, and what they ask.',
    query: filters,
    response: schemas.runs,
    types: pageTypes,
  },
  ({ c, query, send }, app) => {
    const page = listOf(c, app, query)
    return send({
      html: () => runsPage(page),
      text: () => runsText(page),
      json: () => runsJson(page),
    })
  },
)

const listOf = (c: Ctx, { claude, clock, config }: AppContext, chosen: Filters = {}): RunsPage => {
  const now = clock.now()
  const since = chosen.days && now - days(chosen.days)
  const runs = claude.list({ ...chosen, since, limit: SHOWN_RUNS + 1 })
  const targets = claude.targets().map((target) => ({
    ...target,
    today: claude.spentToday(target),
    login: claude.login.lastStatus(target.name),
  }))
  return {
    now,
    timeZone: config.timeZone,
    runs: runs.slice(0, SHOWN_RUNS).map((run) => visibleRun(c, run)),
    hasOlder: runs.length > SHOWN_RUNS,
    questions: visibleQuestions(c, claude.openQuestions()),
    targets,
    chosen,
    isDemo: config.mode === 'lab',
    mayAct: mayAct(c),
  }
}

const dollars = () =>
  amount(
    z.number('expected US dollars').min(0.01, 'at least 0.01').max(1000, 'at most 1000').optional(),
    { unit: 'dollars' },
  )
    .optional()
    .meta({ description: 'US dollars at most' })

const LONGEST_PROMPT = limits.prompt.most

export const dispatch = route(
  {
    method: 'post',
    path: paths.claude(),
    scope: 'operate',
    limits: { body: limits.prompt },
    summary: 'Starts Claude Code in an environment, by the tool claude_dispatch.',
    body: () =>
      z.strictObject({
        environment: text(60),
        prompt: text(LONGEST_PROMPT),
        model: maybe(100),
        mode: maybe(20).meta({ description: 'manual, plan, acceptEdits or dontAsk' }),
        budgetUsd: dollars(),
        maxTurns: maybeWhole(1, 1000),
        ownCopy: z.union([z.boolean(), z.literal('yes')]).optional(),
      }),
    response: actionSchemas.actionDone,
    outcomes: actionOutcomes,
  },
  async ({ c, caller, body }, app) => {
    const { model, mode, ownCopy, ...rest } = body
    const args = {
      ...rest,
      ...(model && { model }),
      ...(mode && { mode }),
      ...(ownCopy && { ownCopy: true }),
    }
    const result = await app.tools.call({
      ...{ tool: 'claude_dispatch', caller, waitMs: patienceFor(c) },
      args: withoutUndefined(args),
    })
    if (result.error) throw result.error
    return answerAction(c, result, () => '', pageOfRun(result.data?.run))
  },
)

const pageOfRun = (run: unknown) =>
  typeof run === 'number' ? paths.claudeRun(run) : paths.claude()

const withoutUndefined = (args: Record<string, unknown>) =>
  Object.fromEntries(Object.entries(args).filter(([, value]) => value !== undefined))

const id = { id: 'The number of the run.' }

const action = (name: Parameters<typeof paths.claudeAction>[1]) =>
  ({
    method: 'post',
    path: paths.claudeAction(':id', name),
    scope: 'operate',
    params: id,
    response: actionSchemas.actionDone,
    outcomes: actionOutcomes,
  }) as const

/** The fields `choice0`, `own0`, `choice1` … as one answer for each question. */
const choicesIn = (fields: Record<string, unknown>): string[] =>
  Object.keys(fields)
    .flatMap((name) => /^(?:choice|own)(\d)$/.exec(name)?.[1] ?? [])
    .filter((index, at, all) => all.indexOf(index) === at)
    .sort()
    .map((index) => [fields[`own${index}`] || fields[`choice${index}`] || ''].flat().join(', '))

export const answer = route(
  {
    ...action('answer'),
    summary: 'Answers a question of Claude Code, by the tool claude_answer.',
    body: () =>
      z
        .object({
          question: text(100),
          answer: z.enum(['allow', 'allow-run', 'refuse', 'choose']),
          text: maybe(4000).meta({ description: 'Why not, or what to do instead' }),
        })
        .catchall(z.union([z.array(text(1000)).max(20), text(1000)])),
  },
  async ({ c, caller, params, body }, app) => {
    const { question, answer, text, ...fields } = body
    const run = idFrom(params.id)
    const choices = answer === 'choose' ? choicesIn(fields) : undefined
    const result = await app.tools.call({
      ...{ tool: 'claude_answer', caller, waitMs: patienceFor(c) },
      args: withoutUndefined({ run, question, answer, text: text || undefined, choices }),
    })
    return answerAction(c, result, () => '', paths.claudeRun(run))
  },
)

/** Comments on files become part of the prompt. */
const commentsIn = (fields: Record<string, unknown>): string[] =>
  Object.entries(fields).flatMap(([name, value]) => {
    const index = /^comment(\d+)$/.exec(name)?.[1]
    const comment = String(value).trim()
    return index && comment ? [`About ${fields[`file${index}`]}: ${comment}`] : []
  })

/** A run that continues another has only its last message as its prompt. */
const findFirstTask = (app: AppContext, id: number): string => {
  const { resumes, prompt } = app.claude.run(id).options
  return resumes === undefined ? prompt : findFirstTask(app, resumes)
}

export const resume = route(
  {
    ...action('resume'),
    limits: { body: limits.prompt },
    summary:
      'Goes on with the session of a run, or starts its task again. A working run gets the prompt at its end.',
    body: () =>
      z
        .object({
          prompt: maybe(LONGEST_PROMPT),
          budgetUsd: dollars(),
          maxTurns: maybeWhole(1, 1000),
          again: maybe(10).meta({ description: 'yes: a new session with the first task' }),
        })
        .catchall(text(20_000)),
  },
  async ({ c, caller, params, body }, app) => {
    const { prompt = '', budgetUsd, maxTurns: turns, again, ...fields } = body
    const { id, environment, options } = app.claude.run(idFrom(params.id))
    const said = [prompt.trim(), ...commentsIn(fields)].filter(Boolean).join('\n\n')
    if (!said && 'file0' in fields) throw new AppError('invalid', 'Write a comment first.')
    const next = said || 'Go on.'
    const { model, maxTurns, ownCopy } = options
    const mode = options.isModeChosen ? options.mode : undefined
    const args = again
      ? { prompt: findFirstTask(app, id), model, maxTurns, ownCopy, mode }
      : { prompt: next, resume: id }
    const result = await app.tools.call({
      ...{ tool: 'claude_dispatch', caller, waitMs: patienceFor(c) },
      args: withoutUndefined({
        environment,
        budgetUsd,
        ...args,
        ...(turns && { maxTurns: turns }),
      }),
    })
    return answerAction(c, result, () => '', pageOfRun(result.data?.run))
  },
)

export const stop = route(
  { ...action('stop'), summary: 'Ends a run; its changes stay.', body: noFields },
  async ({ c, caller, params }, app) => {
    const run = idFrom(params.id)
    const args = { tool: 'claude_stop', args: { run }, caller, waitMs: patienceFor(c) }
    return answerAction(c, await app.tools.call(args), () => '', paths.claudeRun(run))
  },
)

export const remove = route(
  {
    ...action('remove'),
    person: 'Only a person deletes runs.',
    summary: 'Deletes an ended run here and in its environment. Its changes to files stay.',
    body: noFields,
    response: schemas.runs,
    outcomes: { 404: 'There is no such run.', 409: 'It has not ended yet.' },
  },
  async ({ c, params, done }, app) => {
    await app.claude.remove(idFrom(params.id))
    return done(paths.claude(), { json: () => runsJson(listOf(c, app)) })
  },
)
