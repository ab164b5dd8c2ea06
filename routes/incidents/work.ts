/** A person keeps automatic repairs and updates away from a guest for some hours. */

import * as z from 'zod'
import { hours } from '../../lib/base/clock.ts'
import { AppError } from '../../lib/base/errors.ts'
import { keyOf } from '../../lib/base/keys.ts'
import { guestRef } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import { MOST_HOURS } from '../../lib/incidents/diagnosis/presence/announcements.ts'
import type { ExecutorResult } from '../../lib/tools/types.ts'
import { iso } from '../../views/components/panel-frame.ts'
import { workJson } from '../../views/incidents/work.ts'
import { guestArgs } from '../cluster/actions.ts'
import type { AppContext } from '../context.ts'
import { maybeWhole, wholeIn } from '../http/fields.ts'
import { guestIn } from '../http/find-or-404.ts'
import { callerIn } from '../http/request.ts'
import { type Ctx, formOf } from '../http/respond.ts'
import { route } from '../http/route.ts'
import { changed } from '../safety/record-change.ts'
import { announceWork, readWork } from './announce-work.ts'

const workRoute = {
  path: paths.guestWork(':vmid'),
  scope: 'operate',
  params: { vmid: 'The number of the guest.' },
  query: () =>
    z.object({
      incident: maybeWhole(1, 2 ** 31).meta({ description: 'The incident to return to.' }),
    }),
} as const

const workShape = () => z.object({ until: z.string().nullable(), by: z.string().nullable() })

/** With `ms` 0, it ends the announcement. */
const announce = (c: Ctx, app: AppContext, vmid: string, ms: number): void => {
  const target = keyOf('guest', vmid)
  const before = workJson(readWork(app, vmid)).until ?? 'none'
  announceWork(app, vmid, ms, callerIn(c).name)
  const after = workJson(readWork(app, vmid)).until ?? 'none'
  changed(c, app, { key: `work on ${target}`, before, after, target })
}

const takeSnapshot = async (c: Ctx, app: AppContext, vmid: string): Promise<ExecutorResult> => {
  const name = `before-work-${iso(app.clock.now()).slice(0, 19).replace(/[-:]/g, '')}Z`
  const args = { ...guestArgs(vmid), name }
  const result = await app.tools.call({ tool: 'guest_snapshot', args, caller: callerIn(c) })
  if (!result.error || result.approval) return result
  throw new AppError(result.error.kind, `No snapshot was taken. ${result.error.message}`, {
    next: 'Jarvis still leaves the guest alone for the time that you chose.',
  })
}

export const setWork = route(
  {
    ...workRoute,
    method: 'post',
    person: 'Only a person can announce work here. Scripts call the tool guest_hold.',
    summary: 'Holds automatic repairs and updates of a guest for some hours from now; 0 ends that.',
    body: () =>
      z.strictObject({
        hours: wholeIn('hours', 0, MOST_HOURS),
        snapshot: z
          .union([z.boolean(), z.stringbool()], { error: 'expected true or false' })
          .optional()
          .meta({ description: 'Also take a snapshot.' }),
      }),
    response: () =>
      workShape().extend({
        snapshot: z.object({ state: z.string(), text: z.string() }).nullable(),
      }),
    outcomes: {
      307: 'For a form whose snapshot needs an approval: repeat the POST at this URL to open it.',
      404: 'There is no such guest.',
      409: 'The work is announced, but no snapshot is possible now.',
      502: 'The work is announced, but the snapshot has failed.',
      503: 'The work is announced, but STOP or a silent cluster prevents the snapshot.',
    },
  },
  async ({ c, params, query: { incident }, body, done }, app) => {
    const vmid = guestRef(guestIn(app.cluster.snapshot(), params.vmid))
    if (body.snapshot && body.hours === 0)
      throw new AppError(
        'invalid',
        'A snapshot is taken when work begins, so give at least 1 hour.',
      )
    // The announcement comes first, so that no repair begins while the snapshot is taken.
    announce(c, app, vmid, hours(body.hours))
    const result = body.snapshot ? await takeSnapshot(c, app, vmid) : undefined
    if (result?.approval && formOf(c) === 'html')
      return c.redirect(paths.approvalOpen(result.approval.id), 307)
    // The page of the guest shows a snapshot that is still being taken.
    const page =
      incident && result?.state !== 'running' ? paths.incident(incident) : paths.guest(vmid)
    const snapshot = result ? { state: result.state, text: result.text } : null
    return done(page, { json: () => ({ ...workJson(readWork(app, vmid)), snapshot }) })
  },
)
