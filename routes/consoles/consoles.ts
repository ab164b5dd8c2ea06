/** The console of a guest: page, ticket and WebSocket. Like terminals, only for admins in person. */

import { upgradeWebSocket } from '@hono/node-server'
import type { WSContext } from 'hono/ws'
import type { WebSocket } from 'ws'
import * as z from 'zod'
import { AppError } from '../../lib/base/errors.ts'
import { keyOf } from '../../lib/base/keys.ts'
import { guestRef, parseRef } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import { timeLeftOf } from '../../lib/safety/accounts/expiry.ts'
import type { Consoles } from '../../lib/workspaces/terminals/consoles/consoles.ts'
import { consolePage } from '../../views/consoles/console.ts'
import { createRows } from '../../views/panels/guest-row.ts'
import { lastHourOf } from '../cluster/load-history.ts'
import { extraOf } from '../cluster/panel-data.ts'
import { neverCompress } from '../compress.ts'
import type { AppContext } from '../context.ts'
import { NOVNC } from '../http/browser-modules.ts'
import { noFields } from '../http/fields.ts'
import { guestIn } from '../http/find-or-404.ts'
import { personIn } from '../http/request.ts'
import { sendJson, sendPage } from '../http/respond.ts'
import { route } from '../http/route.ts'
import { assetsOf } from '../http/static-files.ts'
import { ticket } from '../terminals/schemas.ts'
import { watchOver } from '../terminals/socket.ts'
import { terminalFiles } from '../terminals/terminals.ts'

const access = {
  scope: 'admin',
  person: 'Only a person opens a console, not a token.',
  params: { vmid: 'The number of the guest.' },
} as const

const consolesOf = ({ consoles }: AppContext, guest: string): Consoles => {
  if (consoles.isConfigured(parseRef(guest).site)) return consoles
  throw new AppError('forbidden', 'Consoles need a Proxmox token with the role manage.', {
    next: 'Run jarvis setup --add manage, then restart the server.',
  })
}

export const show = route(
  {
    ...access,
    method: 'get',
    path: paths.console(':vmid'),
    summary: 'The screen of a virtual machine, or the login prompt of a container.',
    types: ['text/html'],
    outcomes: { 404: 'There is no such guest.' },
  },
  ({ c, params }, app) => {
    const { url } = assetsOf(app.config.root)
    const snapshot = app.cluster.snapshot()
    const guest = guestIn(snapshot, params.vmid)
    const now = app.clock.now()
    const page = consolePage({
      guest,
      now,
      figures: {
        row: createRows(snapshot, extraOf(app, false), true)(guest),
        hour: lastHourOf(app.cluster.history, guest, now),
        thresholds: app.incidents.thresholds.of(keyOf('guest', guestRef(guest))),
      },
      readAt: snapshot.parts.guests.at,
      viewers: app.consoles.viewers(guestRef(guest)),
      isConfigured: app.consoles.isConfigured(guest.site),
      script: url('console.js'),
      css: url('console.css'),
      screenFiles:
        guest.kind === 'qemu'
          ? { screen: url('console-vnc.js'), novnc: url(NOVNC) }
          : { screen: url('console-tty.js'), ...terminalFiles(app.config.root) },
    })
    return sendPage(c, app, page)
  },
)

export const makeTicket = route(
  {
    ...access,
    method: 'post',
    path: paths.consoleTicket(':vmid'),
    summary: 'A ticket that opens the WebSocket of a console once, within 30 s, for this session.',
    body: noFields,
    response: ticket,
    outcomes: { 404: 'There is no such guest.', 409: 'It is off.' },
  },
  ({ c, params }, app) => {
    const consoles = consolesOf(app, params.vmid)
    const guest = guestIn(app.cluster.snapshot(), params.vmid)
    const [vmid, condition] = [guestRef(guest), guest.condition]
    if (condition === 'stopped')
      throw new AppError('conflict', 'The guest is off.', { next: 'Start it first.' })
    neverCompress(c)
    const code = consoles.issueTicket(vmid, personIn(c).session)
    return sendJson(c, { ticket: code, socket: paths.consoleSocket(vmid) })
  },
)

export const socket = route(
  {
    ...access,
    method: 'get',
    path: paths.consoleSocket(':vmid'),
    summary:
      'The WebSocket of a console: RFB or terminal bytes in binary frames, its state as JSON.',
    query: () =>
      z.object({
        ticket: z
          .string()
          .default('')
          .meta({ description: 'From POST /guests/{vmid}/console/ticket.' }),
      }),
    status: 101,
    outcomes: { 403: 'A token, a foreign page, or a ticket that is used or too old.' },
  },
  async ({ c, caller, params, query }, app) => {
    if (c.req.header('upgrade')?.toLowerCase() !== 'websocket')
      throw new AppError('invalid', 'This URL accepts only WebSocket connections.', {
        next: 'Open the page of the console.',
      })
    const consoles = consolesOf(app, params.vmid)
    const { name: who, from, session } = personIn(c)
    const guest = guestIn(app.cluster.snapshot(), params.vmid)
    if (!consoles.redeemTicket(query.ticket, guestRef(guest), session))
      throw new AppError('forbidden', 'That ticket is used, too old, or for something else.', {
        next: 'Load the page again.',
      })
    const timeLeft = timeLeftOf(app.auth, app.clock, caller)
    const isLoggedIn = () => app.auth.holds(caller)
    const upgrade = upgradeWebSocket(() => ({
      onOpen(_, context) {
        const socket = (context as WSContext<WebSocket>).raw!
        socket.once('close', watchOver(socket, app.clock, isLoggedIn, app.live.onRecheck, timeLeft))
        void consoles.attach({ guest, who, from, socket })
      },
      // Without a listener, one malformed frame ends the process.
      onError() {},
    }))
    return (await upgrade(c, async () => {})) as Response
  },
)
