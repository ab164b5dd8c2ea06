/**
 * Actions over HTTP: buttons on guests, tools for scripts, and the result of an action.
 * lib/tools/execute.ts runs them; this file turns their results into responses.
 */

import * as z from 'zod'
import { seconds } from '../../lib/base/clock.ts'
import { AppError } from '../../lib/base/errors.ts'
import { encode } from '../../lib/base/output/encode.ts'
import { guestRef, parseRef } from '../../lib/base/sites.ts'
import { type GuestAction, guestActions, paths } from '../../lib/base/urls.ts'
import type { Tool } from '../../lib/tools/define-tool.ts'
import { scopeFor, toolsFor } from '../../lib/tools/registry.ts'
import { type DryRun, type ExecutorResult, MAX_WAIT_MS } from '../../lib/tools/types.ts'
import { iso } from '../../views/components/panel-frame.ts'
import type { Html } from '../../views/layout.ts'
import { guestRow } from '../../views/panels/guest-table.ts'
import { guests } from '../../views/panels/guests.ts'
import type { AppContext } from '../context.ts'
import { maybe, next, onlyNext } from '../http/fields.ts'
import { nodeIn } from '../http/find-or-404.ts'
import { backTo, callerIn, idFrom, leadsBack } from '../http/request.ts'
import {
  type Ctx,
  formOf,
  type JsonOf,
  sendHtml,
  sendJson,
  sendText,
  varies,
} from '../http/respond.ts'
import { type Route, route } from '../http/route.ts'
import { isInPlace, sendActionProgress } from '../jobs/progress.ts'
import { extraOf } from './panel-data.ts'
import * as schemas from './schemas.ts'

/**
 * How long a page waits for an action. After that it returns and the row shows the running action.
 */
export const PATIENCE_OF_PAGES_MS = seconds(2)

/** Responses that every route of an action tool can give. */
export const actionOutcomes = {
  202: {
    summary: 'Still running after 25 s, or waiting for an approval.',
    response: schemas.actionStarted,
  },
  307: 'For a form whose action needs an approval: repeat the POST at this URL to open it.',
  404: 'There is no such target or tool; the response suggests the most similar.',
  409: 'Not possible now because of state, lock, quorum or another action; nothing was changed.',
  502: 'Proxmox refused or the task failed, with the message of Proxmox.',
  503: 'STOP is pressed, or the cluster does not answer.',
}

const summaries: Record<GuestAction, string> = {
  start: 'Starts a guest.',
  shutdown: 'Shuts a guest down.',
  reboot: 'Restarts a guest.',
  stop: 'Stops a guest immediately; unsaved data is lost.',
  snapshot: 'Takes a snapshot of a guest.',
  rollback: 'Rolls a guest back to a snapshot.',
  backup: 'Backs a guest up.',
  migrate: 'Migrates a guest to another node.',
  delete: 'Deletes a guest and its disks, after a person has typed its number.',
}

/** Arguments besides the guest; the tool checks their values. */
const argumentsOf = (action: GuestAction): Record<string, ReturnType<typeof maybe>> => {
  const one = (name: string, description: string) => ({
    [name]: maybe(1000).meta({ description }),
  })
  if (action === 'snapshot')
    return { ...one('name', 'Of the snapshot'), ...one('description', 'What it is for') }
  if (action === 'rollback') return one('snapshot', 'The name of the snapshot')
  if (action === 'backup') return one('storage', 'Where to; optional')
  return action === 'migrate' ? one('target', 'The node to move to') : {}
}

const actOnGuest = (action: GuestAction) =>
  route(
    {
      method: 'post',
      path: paths.guestAction(':vmid', action),
      scope: 'operate',
      summary: summaries[action],
      params: { vmid: 'The number of the guest.' },
      body: () => z.strictObject({ ...argumentsOf(action), next: next() }),
      response: schemas.actionDone,
      outcomes: actionOutcomes,
    },
    async ({ c, caller, params, body: { next, ...fields } }, app) => {
      const result = await app.tools.call({
        tool: `guest_${action}`,
        args: { ...guestArgs(params.vmid), ...fields },
        caller,
        waitMs: patienceFor(c),
      })
      return answerAction(c, result, () => rowOf(app, params.vmid), next)
    },
  )

const actOnNode = (action: 'reboot' | 'shutdown') =>
  route(
    {
      method: 'post',
      path: paths.nodeAction(':node', action),
      scope: 'operate',
      summary: action === 'reboot' ? 'Restarts a node.' : 'Shuts a node down.',
      params: { node: 'Its name or alias.' },
      body: onlyNext,
      response: schemas.actionDone,
      outcomes: actionOutcomes,
    },
    async ({ c, caller, params, body }, app) => {
      const { name: node } = nodeIn(app.cluster.snapshot(), params.node)
      const result = await app.tools.call({
        tool: `node_${action}`,
        args: { node },
        caller,
        waitMs: patienceFor(c),
      })
      return answerAction(c, result, () => '', body.next ?? paths.node(node))
    },
  )

/** How long a caller waits for an action, milliseconds. */
export const patienceFor = (c: Ctx): number =>
  formOf(c) === 'html' ? PATIENCE_OF_PAGES_MS : MAX_WAIT_MS

const answerWith =
  <Json>(toJson: (result: ExecutorResult) => Json) =>
  (c: Ctx<Json>, result: ExecutorResult, row: () => Html | string, next: string | undefined) => {
    varies(c)
    const form = formOf(c)
    if (form === 'html') return asPage(c, result, row, next)
    if (result.error) throw asFailure(result)
    if (form === 'text') return sendText(c, textOf(result), statusFor(result))
    return sendJson(c, toJson(result), statusFor(result))
  }

/** The result of an action as redirect, text or JSON. `row` renders the updated row for htmx. */
export const answerAction = answerWith((result) => resultJson(result))
/** The same for an action that runs or waits for an approval. */
export const answerStarted = answerWith((result) => startedJson(result))

const call = () =>
  z.strictObject({
    tool: z.string().max(200).meta({ description: 'Its name' }),
    args: z
      .record(z.string(), z.unknown())
      .default({})
      .meta({ description: 'Arguments of the tool. None can confirm or force an action.' }),
  })

export const execute = route(
  {
    method: 'post',
    path: paths.execute(),
    // Read-only tools need the scope `view` only. The executor checks the scope of each tool.
    scope: 'view',
    summary: 'Runs a tool: JSON {"tool": "guest_start", "args": {"vmid": 303}}.',
    body: call,
    response: schemas.actionDone,
    outcomes: actionOutcomes,
  },
  async ({ c, caller, body }, app) => {
    const result = await app.tools.call({ ...body, caller })
    if (result.error) throw asFailure(result)
    return sendJson(c, resultJson(result), statusFor(result))
  },
)

export const plan = route(
  {
    method: 'post',
    path: paths.plan(),
    scope: 'view',
    summary: 'Returns the plan of a tool call and the decision of the safety policy. Runs nothing.',
    body: call,
    response: schemas.plan,
    outcomes: { 404: 'There is no such target or tool; the response suggests the most similar.' },
  },
  async ({ c, caller, body }, app) =>
    sendJson(c, planJson(await app.tools.dryRun({ ...body, caller }))),
)

export const planJson = ({ tool, site, label, plan, verdict: v, whyNot }: DryRun) => ({
  tool,
  ...(site && { site }),
  label,
  plan: plan
    ? { before: plan.before, calls: plan.calls, expected: plan.expected, undo: plan.undo }
    : null,
  whyNot: whyNot ?? null,
  verdict: {
    tier: v.tier,
    verdict: v.verdict,
    rule: v.rule,
    reason: v.reason,
    next: v.next ?? null,
  },
})

export const listTools = route(
  {
    method: 'get',
    path: paths.tools(),
    scope: 'view',
    taints: false,
    summary: 'The tools, with the schema of their arguments.',
    response: schemas.tools,
  },
  ({ c, caller }, app) => sendJson(c, { tools: toolsFor(caller).map((t) => toolJson(t, app)) }),
)

const toolJson = (tool: Tool, { tools }: AppContext) => ({
  name: tool.name,
  title: tool.title,
  description: tool.description,
  right: scopeFor(tool),
  acts: tool.kind !== 'read',
  input: { ...tools.schemaOf(tool) },
})

export const show = route(
  {
    method: 'get',
    path: paths.action(':id'),
    scope: 'view',
    // The tool executor knows which outcomes taint their reader.
    taints: false,
    summary: 'The state and result of an action.',
    params: { id: 'Its id.' },
    response: schemas.action,
  },
  ({ c, caller, params }, app) => {
    const action = app.tools.action(idFrom(params.id), { caller })
    if (!action) throw new AppError('not-found', 'There is no such action.')
    if (isInPlace(c)) return sendActionProgress(c, app, action)
    return sendJson(
      c,
      encode(schemas.action, { ...action, started: action.startedAt, ended: action.endedAt }),
    )
  },
)

export type StartedJson = JsonOf<typeof schemas.actionStarted>

export const resultJson = (
  result: ExecutorResult,
): JsonOf<typeof schemas.actionDone> | StartedJson => {
  const { state, id, text, data, took, approval } = result
  if (approval || (state !== 'done' && state !== 'warnings')) return startedJson(result)
  return {
    success: true,
    ...siteOf(result),
    state,
    result: { id, text, data: data ?? null, tookS: took },
  }
}

const siteOf = ({ site }: ExecutorResult): { site?: string } => (site === undefined ? {} : { site })

const startedJson = (result: ExecutorResult): StartedJson => {
  const { state, id, text, approval } = result
  if (approval) return { success: false, ...siteOf(result), text, approval: approvalJson(approval) }
  if (state !== 'running' || id === undefined) throw asFailure(result)
  return { success: false, ...siteOf(result), running: { id, url: paths.action(id) } }
}

const approvalJson = ({ id, expires }: NonNullable<ExecutorResult['approval']>) => ({
  id,
  url: paths.approval(id),
  expires: iso(expires),
})

export const textOf = ({ state, text, id, approval }: ExecutorResult) => {
  if (approval) return `${text} Review: ${paths.approval(approval.id)}`
  return state === 'running' ? `${text} Result: ${paths.action(id!)}` : text
}

export const statusFor = ({ state }: ExecutorResult) =>
  state === 'running' || state === 'needs-approval' ? 202 : 200

/** Includes the id of the action, so that scripts can look it up. */
export const asFailure = ({ error, id, text, site }: ExecutorResult): AppError => {
  const p = error ?? new AppError('failed', text)
  const details = {
    ...p.details,
    ...(id !== undefined && { action: String(id) }),
    ...(site && { site }),
  }
  return new AppError(p.kind, p.message, {
    ...(p.next && { next: p.next }),
    details,
    code: p.code,
  })
}

/** Redirects a form back to its page; htmx gets the row, or the error. */
const asPage = (
  c: Ctx,
  result: ExecutorResult,
  row: () => Html | string,
  next: string | undefined,
) => {
  const asked = c.req.header('hx-request') !== undefined
  if (result.approval) return toCard(c, result.approval.id, asked)
  if (result.id !== undefined && isInPlace(c)) return c.redirect(paths.action(result.id), 303)
  if (result.error) throw asFailure(result)
  if (asked) return sendHtml(c, row())
  const page = backTo(c, next)
  if (leadsBack(c, page)) c.set('success', result.text)
  return c.redirect(page, 303)
}

/**
 * Redirects to the approval of an action that needs one. After a click of a person, 307 repeats the
 * POST, so that the approval is opened by that click and never by a GET.
 */
const toCard = (c: Ctx, id: number, asked: boolean) => {
  if (!asked && callerIn(c).session) return c.redirect(paths.approvalOpen(id), 307)
  if (!asked) return c.redirect(paths.approval(id), 303)
  c.header('HX-Redirect', paths.approval(id))
  return c.body(null, 204)
}

const rowOf = (app: AppContext, ref: string) => {
  const snapshot = app.cluster.snapshot()
  const only = { ...snapshot, guests: snapshot.guests.filter((g) => guestRef(g) === ref) }
  const row = guests.model(only, extraOf(app, false)).rows[0]
  return row ? guestRow(row) : ''
}

/** `303` or `berlin:303` as arguments of a tool. */
export const guestArgs = (ref: string): { vmid: number; cluster?: string } => {
  const { site, name } = parseRef(ref)
  if (/^[1-9]\d{2,8}$/.test(name)) return { vmid: Number(name), ...(site && { cluster: site }) }
  throw new AppError('not-found', 'The number of a guest is a whole number from 100 on.')
}

/** One route for each action on a guest. */
export const onGuest: readonly Route[] = guestActions.map(actOnGuest)
export const onNode: readonly Route[] = [actOnNode('reboot'), actOnNode('shutdown')]
