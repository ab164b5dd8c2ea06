/**
 * `POST /guests/bulk`: one action for several guests. Each is a separate call. Those that need an
 * approval are listed together, but each is confirmed separately.
 */

import { randomBytes } from 'node:crypto'
import * as z from 'zod'
import { paths } from '../../lib/base/urls.ts'
import { guestByRef } from '../../lib/cluster/sites/rows.ts'
import type { ExecutorResult } from '../../lib/tools/types.ts'
import {
  MOST_TOGETHER,
  type PlannedBulkAction,
  reviewPage,
  type TogetherResult,
  together,
  togetherPage,
} from '../../views/cluster/guests-bulk.ts'
import { shown } from '../../views/components/safe-text.ts'
import type { AppContext } from '../context.ts'
import { formOf, sendJson, sendPage, sendText, varies } from '../http/respond.ts'
import { route } from '../http/route.ts'
import { guestArgs, patienceFor } from './actions.ts'
import { actionsFor } from './guest.ts'
import { guestField } from './guest-field.ts'
import * as schemas from './schemas.ts'

const asked = () =>
  z.strictObject({
    verb: z.enum(together),
    vmid: z
      .preprocess(
        (one) => [one ?? []].flat(),
        z.array(guestField()).min(1, 'select at least one guest').max(MOST_TOGETHER),
      )
      .meta({ description: `Repeated in a form; ${MOST_TOGETHER} at most` }),
  })

export const reviewGuests = route(
  {
    method: 'post',
    path: paths.guestsTogetherReview(),
    scope: 'operate',
    taints: 'names',
    summary:
      'One card that says what an action would mean for each of several guests. Runs nothing.',
    body: asked,
    types: ['text/html'],
  },
  ({ c, caller, body: { verb, vmid: vmids } }, app) => {
    const planFor = (vmid: string): PlannedBulkAction => {
      const guest = guestByRef(app.cluster.snapshot(), vmid)
      if (!guest) return { vmid, label: vmid, whyNot: 'There is no such guest.' }
      const offer = actionsFor(app, guest, caller).offers.find((o) => o.verb === verb)
      const label = `${vmid} ${shown(guest.name, '')}`
      return { vmid, label, whyNot: offer?.whyNot, needsApproval: offer?.tier === 'RED' }
    }
    return sendPage(
      c,
      app,
      reviewPage(verb, [...new Set(vmids.map(String))].map(planFor), app.clock.now()),
    )
  },
)

export const actOnGuests = route(
  {
    method: 'post',
    path: paths.guestsTogether(),
    scope: 'operate',
    summary:
      'Runs an action on several guests: one call each, one list of results. Calls that need an approval are listed together.',
    body: asked,
    response: schemas.togetherResults,
    types: ['text/html', 'text/plain'],
    outcomes: {
      202: {
        summary: 'Some are still running or need an approval.',
        response: schemas.togetherResults,
      },
    },
  },
  async ({ c, caller, body: { verb, vmid } }, app) => {
    const card = randomBytes(8).toString('hex')
    const act = async (one: string): Promise<TogetherResult> => {
      const call = { tool: `guest_${verb}`, args: guestArgs(one), caller, card }
      return resultOf(app, one, await app.tools.call({ ...call, waitMs: patienceFor(c) }))
    }
    const results = await Promise.all([...new Set(vmid.map(String))].map(act))
    varies(c)
    const form = formOf(c)
    if (form === 'html') return sendPage(c, app, togetherPage(verb, results, app.clock.now()))
    const waits = results.some((r) => r.state === 'running' || r.state === 'needs-approval')
    const status = waits ? 202 : 200
    if (form === 'text') return sendText(c, results.map((r) => r.text).join('\n'), status)
    const success = results.every((r) => r.state === 'done' || r.state === 'warnings')
    return sendJson(c, { success, results: results.map(asJson) }, status)
  },
)

const resultOf = (app: AppContext, vmid: string, result: ExecutorResult): TogetherResult => {
  const { state, text, error, approval, id } = result
  const guest = guestByRef(app.cluster.snapshot(), vmid)
  return {
    vmid,
    site: result.site,
    label: `${vmid} ${shown(guest?.name, '')}`.trim(),
    state,
    text: shown(text),
    next: error?.next,
    approval: approval?.id,
    action: id,
  }
}

const asJson = ({ vmid, site, state, text, next, approval, action }: TogetherResult) => ({
  vmid: guestArgs(vmid).vmid,
  ...(site && { site }),
  state,
  text,
  next: next ?? null,
  approval: approval === undefined ? null : { id: approval, url: paths.approval(approval) },
  action: action === undefined ? null : { id: action, url: paths.action(action) },
})
