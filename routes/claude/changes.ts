/** `/claude/12/changes`: what a run has changed, and what becomes of it. */

import * as z from 'zod'
import { AppError } from '../../lib/base/errors.ts'
import { withoutInvisible } from '../../lib/base/invisible.ts'
import { paths } from '../../lib/base/urls.ts'
import { changesJson, changesPage, changesText } from '../../views/claude/changes.ts'
import { actionOutcomes, answerAction, patienceFor } from '../cluster/actions.ts'
import * as actionSchemas from '../cluster/schemas.ts'
import { noFields, text } from '../http/fields.ts'
import { idFrom } from '../http/request.ts'
import { sendFile } from '../http/respond.ts'
import { pageTypes, route } from '../http/route.ts'
import { assetsOf } from '../http/static-files.ts'
import { mayAct } from './claude.ts'
import * as schemas from './schemas.ts'
import { visibleRun } from './visible.ts'

const id = { id: 'The number of the run.' }
const outcomes = {
  404: 'There is no such run.',
  409: 'Its folder is no git repository, or the changes cannot be sent.',
  503: 'The environment does not answer.',
}

export const show = route(
  {
    method: 'get',
    path: paths.claudeChanges(':id'),
    scope: 'view',
    summary: 'What a run has changed since its start, line by line.',
    params: id,
    query: () =>
      z.object({
        view: z.enum(['split']).optional().meta({ description: 'Side by side' }),
        done: z.enum(['commit']).optional().meta({ description: 'Has no effect' }),
      }),
    response: schemas.changes,
    types: pageTypes,
    outcomes,
  },
  async ({ c, params, query, send }, app) => {
    const { claude } = app
    const run = visibleRun(c, claude.run(idFrom(params.id)))
    const changes = await claude.review.read(run.id)
    const page = { run, changes, mayAct: mayAct(c) }
    return send({
      html: () => changesPage(page, query.view && assetsOf(app.config.root).url('merge-view.js')),
      text: () => changesText(page),
      json: () => changesJson(page),
    })
  },
)

export const patch = route(
  {
    method: 'get',
    path: paths.claudeChanges(':id', 'patch'),
    scope: 'view',
    summary: 'The same as a file for `git apply`.',
    params: id,
    types: ['text/x-diff'],
    outcomes,
  },
  async ({ c, params }, app) => {
    const run = idFrom(params.id)
    const { claude } = app
    const exact = await claude.review.patch(run)
    const file = mayAct(c) ? exact : claude.mask(run, exact)
    // Without them it would change other lines than it shows.
    if (withoutInvisible(file) !== file)
      throw new AppError('conflict', 'These changes contain invisible characters.', {
        next: 'Read them in a terminal before you use them.',
      })
    return sendFile(c, file, 'text/x-diff', `run-${run}.patch`)
  },
)

const action = (name: 'commit' | 'push' | 'discard' | 'undo-discard') =>
  ({
    method: 'post',
    path: paths.claudeAction(':id', name),
    scope: 'operate',
    params: id,
    response: actionSchemas.actionDone,
    outcomes: actionOutcomes,
  }) as const

export const commit = route(
  {
    ...action('commit'),
    summary: 'Commits the changes on a branch, by the tool claude_commit. Pushes nothing.',
    body: () => z.strictObject({ branch: text(100), message: text(5000) }),
  },
  async ({ c, caller, params, body }, app) => {
    const run = idFrom(params.id)
    const args = { run, ...body }
    const call = { tool: 'claude_commit', args, caller, waitMs: patienceFor(c) }
    const result = await app.tools.call(call)
    return answerAction(c, result, () => '', paths.claudeChanges(run))
  },
)

export const discard = route(
  {
    ...action('discard'),
    summary: 'Takes back the changes of the run, after an approval.',
    body: noFields,
  },
  async ({ c, caller, params }, app) => {
    const run = idFrom(params.id)
    const call = { tool: 'claude_discard', args: { run }, caller, waitMs: patienceFor(c) }
    return answerAction(c, await app.tools.call(call), () => '', paths.claudeChanges(run))
  },
)

export const undoDiscard = route(
  {
    ...action('undo-discard'),
    summary: 'Brings back the discarded changes of the run.',
    body: noFields,
  },
  async ({ c, caller, params }, app) => {
    const run = idFrom(params.id)
    const call = { tool: 'claude_undo_discard', args: { run }, caller, waitMs: patienceFor(c) }
    return answerAction(c, await app.tools.call(call), () => '', paths.claudeChanges(run))
  },
)

export const push = route(
  {
    ...action('push'),
    summary: 'Pushes the commits of the run to a branch of origin, after an approval.',
    body: () => z.strictObject({ branch: text(100) }),
  },
  async ({ c, caller, params, body: { branch } }, app) => {
    const run = idFrom(params.id)
    const call = { tool: 'claude_push', args: { run, branch }, caller, waitMs: patienceFor(c) }
    return answerAction(c, await app.tools.call(call), () => '', paths.claudeChanges(run))
  },
)
