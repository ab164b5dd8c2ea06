/**
 * `GET /ws/terminal/:id`: upgrades to a WebSocket. Requests without session or ticket, or from
 * another site, get a plain 401 or 403 instead.
 */
import { EventEmitter } from 'node:events'
import { upgradeWebSocket, type WebSocketServerLike } from '@hono/node-server'
import type { WSContext } from 'hono/ws'
import type { WebSocket, WebSocketServer } from 'ws'
import * as z from 'zod'
import { type Clock, minutes, seconds } from '../../lib/base/clock.ts'
import { AppError } from '../../lib/base/errors.ts'
import { paths } from '../../lib/base/urls.ts'
import { type TimeLeft, timeLeftOf } from '../../lib/safety/accounts/expiry.ts'
import type { SocketHandler } from '../../lib/workspaces/terminals/browser-connection.ts'
import { closing } from '../../lib/workspaces/terminals/protocol.ts'
import { personIn } from '../http/request.ts'
import type { Ctx } from '../http/respond.ts'
import { route } from '../http/route.ts'

/** `WebSocket.OPEN`, without loading the package. */
const OPEN = 1
const PING_MS = seconds(25)
const CHECK_MS = minutes(1)
/** Largest message, bytes. Pages of this site send a paste in pieces of 16 kB. */
const MAX_FRAME = 64 * 1024

export const socket = route(
  {
    method: 'get',
    path: paths.terminalSocket(':id'),
    scope: 'admin',
    person: 'Only a person opens a terminal, not a token.',
    summary: 'The WebSocket of a terminal: binary frames; the first byte is the type.',
    params: { id: 'The id of the terminal.' },
    query: () =>
      z.object({
        ticket: z.string().default('').meta({ description: 'From POST /terminals/{id}/ticket.' }),
        cols: z.string().optional().meta({ description: 'Columns of the screen.' }),
        rows: z.string().optional().meta({ description: 'Rows of the screen.' }),
      }),
    status: 101,
    outcomes: { 403: 'A token, a foreign page, or a ticket that is used or too old.' },
  },
  async ({ c, caller, params: { id }, query }, app) => {
    if (c.req.header('upgrade')?.toLowerCase() !== 'websocket')
      throw new AppError('invalid', 'This URL accepts only WebSocket connections.', {
        next: 'Open the page of the terminal.',
      })
    const { terminals } = app
    const { name, from, session } = personIn(c)
    const mode = terminals.tickets.redeem(query.ticket, id, session)
    if (!mode)
      throw new AppError('forbidden', 'That ticket is used, too old, or for something else.', {
        next: 'Load the page again.',
      })
    const size = { cols: Number(query.cols), rows: Number(query.rows) }
    const attach = (wire: Wire) =>
      terminals.attach(id, { ...size, who: name, from, mode, socket: wire })
    const watch = (socket: Watched) =>
      watchOver(
        socket,
        app.clock,
        () => app.auth.holds(caller),
        app.live.onRecheck,
        timeLeftOf(app.auth, app.clock, caller),
      )
    return upgrade(c, watch, attach)
  },
)

type Wire = ReturnType<typeof wireTo>

const upgrade = async (
  c: Ctx,
  watch: (socket: Watched) => () => void,
  attach: (wire: Wire) => SocketHandler,
): Promise<Response> => {
  let visitor: SocketHandler | undefined
  let stopDuties: (() => void) | undefined
  const answer = await upgradeWebSocket(() => ({
    onOpen(_, context) {
      const socket = (context as WSContext<WebSocket>).raw!
      stopDuties = watch(socket)
      visitor = attach(wireTo(socket))
    },
    onMessage({ data }, { readyState }) {
      // After a logout, a client that ignores the close frame can still send.
      if (readyState !== OPEN) return
      if (data instanceof ArrayBuffer) visitor?.receive(new Uint8Array(data))
    },
    onClose() {
      stopDuties?.()
      visitor?.leave()
    },
    // Without a listener, one malformed frame ends the process. The close event that follows is
    // enough.
    onError() {},
  }))(c, async () => {})
  return answer as Response
}

const wireTo = (socket: WebSocket) => ({
  send(frame: Uint8Array) {
    if (socket.readyState === socket.OPEN) socket.send(frame, { binary: true }, () => {})
  },
  close: (code: number, reason: string) => socket.close(code, reason),
  pause: () => socket.pause(),
  resume: () => socket.resume(),
})

type Watched = Pick<WebSocket, 'on' | 'ping' | 'terminate' | 'close' | 'isPaused'>

/**
 * Sends pings, which keep proxies from closing the socket and detect dead ones. Closes it when the session has
 * ended: at once when it expires and after a request that may have ended it (`onRecheck`), else within a minute.
 */
export const watchOver = (
  socket: Watched,
  clock: Clock,
  isGood: () => boolean,
  onRecheck?: (check: () => void) => () => void,
  timeLeft: TimeLeft = (most) => most,
): (() => void) => {
  let heard = true
  let cancelPing = () => {}
  let cancelCheck = () => {}
  socket.on('pong', () => {
    heard = true
  })
  const ping = () => {
    // A paused socket does not receive its pong.
    if (!heard && !socket.isPaused) return socket.terminate()
    heard = false
    socket.ping()
    cancelPing = clock.after(PING_MS, ping)
  }
  const check = () => {
    cancelCheck()
    if (!isGood()) return socket.close(closing.sessionOver, 'You have been logged out.')
    cancelCheck = clock.after(timeLeft(CHECK_MS), check)
  }
  const stopRechecks = onRecheck?.(check)
  cancelPing = clock.after(PING_MS, ping)
  cancelCheck = clock.after(timeLeft(CHECK_MS), check)
  return () => {
    cancelPing()
    cancelCheck()
    stopRechecks?.()
  }
}

/**
 * The part of a WebSocket server that node-server needs. The ws package takes 20 ms to load (Node
 * 20), so it is loaded at the first upgrade.
 */
export const createSockets = (): WebSocketServerLike & { close(): void } => {
  const news = new EventEmitter()
  let server: WebSocketServer | undefined
  const load = async () => {
    const { WebSocketServer } = await import('ws')
    server ??= new WebSocketServer({ noServer: true, maxPayload: MAX_FRAME })
    return server
  }
  return Object.assign(news, {
    options: { noServer: true },
    handleUpgrade(...[request, socket, head, done]: Parameters<WebSocketServer['handleUpgrade']>) {
      load().then(
        (ws) => ws.handleUpgrade(request, socket, head, done),
        () => socket.destroy(),
      )
    },
    close: () => server?.close(),
  }) as unknown as WebSocketServerLike & { close(): void }
}
