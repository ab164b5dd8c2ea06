/**
 * Power state and wake-up of the nodes. Each wake-up is a separate action through
 * lib/tools/execute.ts; "wake all" returns a list of results.
 */

import * as z from 'zod'
import { seconds } from '../../lib/base/clock.ts'
import { AppError } from '../../lib/base/errors.ts'
import { paths } from '../../lib/base/urls.ts'
import type { NodeState } from '../../lib/cluster/state/types.ts'
import type { Caller } from '../../lib/safety/accounts/auth.ts'
import { type ExecutorResult, MAX_WAIT_MS } from '../../lib/tools/types.ts'
import { shownPanels } from '../../views/panels/index.ts'
import { power, powerRow } from '../../views/panels/power.ts'
import type { AppContext } from '../context.ts'
import { maybeWhole, next } from '../http/fields.ts'
import { nodeIn } from '../http/find-or-404.ts'
import { backTo } from '../http/request.ts'
import { type Ctx, sendJson, sendText } from '../http/respond.ts'
import { route } from '../http/route.ts'
import { actionOutcomes, answerAction, patienceFor } from './actions.ts'
import { extraOf } from './panel-data.ts'
import * as schemas from './schemas.ts'

const drawn = (app: AppContext) => [app.cluster.snapshot(), extraOf(app, false)] as const

export const statusText = route(
  {
    method: 'get',
    path: paths.powerStatus('txt'),
    bySite: true,
    scope: 'view',
    taints: 'names',
    summary: 'The rows of the page as text: one line a node.',
    types: ['text/plain'],
  },
  ({ c }, app) => sendText(c, shownPanels.power.text(...drawn(app))),
)

export const statusJson = route(
  {
    method: 'get',
    path: paths.powerStatus('json'),
    bySite: true,
    scope: 'view',
    taints: 'names',
    summary: 'The rows of the page as JSON.',
    response: () => schemas.panelShapes().power,
  },
  ({ c }, app) => sendJson(c, shownPanels.power.json(...drawn(app))),
)

const wakeForm = () =>
  z.strictObject({
    wait: maybeWhole(0, MAX_WAIT_MS / 1000, 'expected seconds from 0 to 25').meta({
      description: 'Seconds until an answer at the latest, 0 to 25; 25 unless said',
    }),
    next: next(),
  })

const patienceOf = (c: Ctx, wait: number | undefined): number =>
  wait === undefined ? patienceFor(c) : seconds(wait)

export const wakeOne = route(
  {
    method: 'post',
    path: paths.wakeNode(':node'),
    scope: 'operate',
    summary: 'Wakes a node with magic packets and waits until it is online, 3 min at most.',
    params: { node: 'Its name or alias.' },
    body: wakeForm,
    response: schemas.actionDone,
    outcomes: actionOutcomes,
  },
  async ({ c, caller, params, body: { next, wait } }, app) => {
    const { name } = nodeIn(app.cluster.snapshot(), params.node)
    const result = await wake(app, caller, name, patienceOf(c, wait))
    return answerAction(c, result, () => rowOf(app, name), next)
  },
)

export const wakeAll = route(
  {
    method: 'post',
    path: paths.wakeAll(),
    bySite: true,
    scope: 'operate',
    summary: 'Wakes all nodes that are not on: one action each, one list of results.',
    body: wakeForm,
    response: schemas.wakeResults,
    outcomes: {
      202: { summary: 'Some are still running.', response: schemas.wakeResults },
      409: 'No wake-up could be started; the details have the reason for each node.',
      503: 'STOP is pressed.',
    },
  },
  async ({ c, caller, body: { next, wait }, done }, app) => {
    const patience = patienceOf(c, wait)
    const results = await Promise.all(
      app.cluster.snapshot().nodes.map(async (node): Promise<Woken> => {
        if (node.reach === 'online') return alreadyOn(node)
        return { node: node.name, ...(await wake(app, caller, node.name, patience)) }
      }),
    )
    const asked = results.filter((r) => r.state !== 'on')
    if (asked.length > 0 && asked.every((r) => r.state === 'refused')) throw noneOf(asked)
    return done(backTo(c, next ?? paths.nodes()), {
      status: asked.some((r) => r.state === 'running') ? 202 : 200,
      text: () => results.map(lineOf).join('\n'),
      json: () => ({ success: results.every(isUp), results: results.map(resultOf) }),
    })
  },
)

type Woken = Omit<ExecutorResult, 'state'> & { node: string; state: ExecutorResult['state'] | 'on' }

const wake = (app: AppContext, caller: Caller, node: string, patienceMs: number) =>
  app.tools.call({ tool: 'wake_node', args: { node }, caller, waitMs: patienceMs })

const alreadyOn = ({ name }: NodeState): Woken => ({
  node: name,
  state: 'on',
  text: `${name} is on.`,
  took: 0,
})

const isUp = ({ state }: Woken) => state === 'on' || state === 'done' || state === 'warnings'

const resultOf = ({ node, state, text, error, id }: Woken) => ({
  node,
  state,
  text,
  next: error?.next ?? null,
  action: id === undefined ? null : { id, url: paths.action(id) },
})

const lineOf = ({ text, id, state }: Woken) =>
  state === 'running' ? `${text} Result: ${paths.action(id!)}` : text

/** The error if no node could be woken: the message of the first, with all in the details. */
const noneOf = (refused: Woken[]): AppError => {
  const first = refused[0]?.error ?? new AppError('failed', 'No node could be woken.')
  const details = Object.fromEntries(refused.map((r) => [r.node, r.text]))
  return new AppError(first.kind, first.message, {
    ...(first.next && { next: first.next }),
    details,
  })
}

const rowOf = (app: AppContext, name: string) => {
  const [snapshot, extra] = drawn(app)
  const row = power.model(snapshot, extra).rows.find((r) => r.source.name === name)
  return row ? powerRow(row) : ''
}
