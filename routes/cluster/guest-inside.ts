/** The buttons for units and Docker containers on the page of a guest, and their logs. */
import * as z from 'zod'
import { paths } from '../../lib/base/urls.ts'
import { logPage } from '../../views/cluster/guest-log.ts'
import { next } from '../http/fields.ts'
import { guestIn } from '../http/find-or-404.ts'
import { formIn } from '../http/page-formats.ts'
import { pageTypes, route } from '../http/route.ts'
import { actionOutcomes, answerAction, asFailure, guestArgs, patienceFor } from './actions.ts'
import * as schemas from './schemas.ts'

const LOG_LINES = 200

const params = { vmid: 'The number of the guest.' }
const action = {
  ...({ method: 'post', scope: 'operate', params } as const),
  response: schemas.actionDone,
  outcomes: actionOutcomes,
}
const name = (description: string) => z.string().max(200).meta({ description })

export const restartUnit = route(
  {
    ...action,
    path: paths.guestUnitRestart(':vmid'),
    summary: 'Restarts a systemd service inside a guest.',
    body: () => z.strictObject({ unit: name('Name of the service'), next: next() }),
  },
  async ({ c, caller, params: { vmid }, body: { unit, next } }, app) => {
    const args = { ...guestArgs(vmid), unit }
    const request = { tool: 'guest_unit_restart', args, caller, waitMs: patienceFor(c) }
    return answerAction(c, await app.tools.call(request), () => '', next ?? paths.guest(vmid))
  },
)

export const actOnContainer = route(
  {
    ...action,
    path: paths.guestDocker(':vmid'),
    summary: 'Starts, stops or restarts a Docker container inside a guest.',
    body: () =>
      z.strictObject({
        container: name('Name of the container'),
        action: z.enum(['start', 'stop', 'restart']).meta({ description: 'What to do' }),
        next: next(),
      }),
  },
  async ({ c, caller, params: { vmid }, body: { container, action, next } }, app) => {
    const args = { ...guestArgs(vmid), container }
    const request = { tool: `guest_docker_${action}`, args, caller, waitMs: patienceFor(c) }
    return answerAction(c, await app.tools.call(request), () => '', next ?? paths.guest(vmid))
  },
)

export const showLog = route(
  {
    method: 'get',
    path: paths.guestDockerLog(':vmid'),
    scope: 'operate',
    summary: 'The newest log lines of a Docker container inside a guest.',
    params,
    query: () => z.object({ container: name('Name of the container.') }),
    response: () => z.strictObject({ container: z.string(), lines: z.array(z.string()) }),
    types: pageTypes,
    outcomes: {
      404: 'There is no such guest or container.',
      409: 'The guest is off or locked, or cannot be reached.',
    },
  },
  async ({ caller, params: { vmid }, query: { container }, send }, app) => {
    const guest = guestIn(app.cluster.snapshot(), vmid)
    const args = { ...guestArgs(vmid), container, lines: LOG_LINES }
    const result = await app.tools.call({ tool: 'guest_docker_logs', args, caller })
    if (result.error) throw asFailure(result)
    const lines = result.data?.lines as string[]
    return send({
      html: () => logPage({ guest, container, lines: { value: lines }, now: app.clock.now() }),
      text: () => lines.join('\n'),
      json: () => ({ container, lines }),
    })
  },
)

export const showGuestLog = route(
  {
    method: 'get',
    path: paths.guestLog(':vmid'),
    scope: 'operate',
    summary: 'The newest lines of the journal or syslog inside a guest.',
    params,
    query: () =>
      z.object({
        lines: z.coerce
          .number()
          .int()
          .min(1)
          .max(LOG_LINES)
          .default(LOG_LINES)
          .meta({ description: 'How many lines.' }),
      }),
    response: () => z.strictObject({ lines: z.array(z.string()) }),
    types: pageTypes,
    outcomes: {
      404: 'There is no such guest.',
      409: 'The guest is off or locked, cannot be reached, or has no log.',
    },
  },
  async ({ c, caller, params: { vmid }, query, send }, app) => {
    const guest = guestIn(app.cluster.snapshot(), vmid)
    const args = { ...guestArgs(vmid), lines: query.lines }
    const result = await app.tools.call({ tool: 'guest_log', args, caller })
    // The page of the guest shows the reason in place of the lines.
    if (result.error && formIn(c) !== 'html') throw asFailure(result)
    const lines = result.data?.lines as string[]
    const got = result.error ? { error: asFailure(result) } : { value: lines }
    return send({
      html: () => logPage({ guest, lines: got, now: app.clock.now() }),
      text: () => lines.join('\n'),
      json: () => ({ lines }),
    })
  },
)
