/**
 * The streams of one hub and their owners. A stream lasts longer than the check of its request, so
 * the rights of its owner are checked again: after each revocation, at the expiry, and every 30 s.
 */
import type { OutgoingHttpHeaders, ServerResponse } from 'node:http'
import { RESPONSE_ALREADY_SENT } from '@hono/node-server/utils/response'
import { seconds } from '../../lib/base/clock.ts'
import { AppError } from '../../lib/base/errors.ts'
import type { Hub, Want } from '../../lib/base/live/hub.ts'
import { forms, isForm, type StreamFormat } from '../../lib/base/live/messages.ts'
import { streamResponse, streamTo, wantOf } from '../../lib/base/live/stream.ts'
import type { Caller } from '../../lib/safety/accounts/auth.ts'
import { type TimeLeft, timeLeftOf } from '../../lib/safety/accounts/expiry.ts'
import type { AppContext } from '../context.ts'
import { jarvisHeaders } from '../http/headers.ts'
import { type Ctx, formOf } from '../http/respond.ts'

export type Streams = {
  /** Opens a stream of these panels, comma-separated. */
  open(c: Ctx, panels: string, how?: LiveStreamOptions): Response
  /** Ends the streams of callers who have lost their rights. */
  check(): void
  close(): void
}

export type LiveStreamOptions = {
  /** The default format for readers of server-sent events; `html` without it. */
  as?: StreamFormat
  /** Called when the stream has ended. */
  onEnd?: () => void
}

const CHECK_MS = seconds(30)
/** Browsers open six connections per server over HTTP/1.1, for all windows together. */
const MOST_OF_A_BROWSER = 4

export const createStreams = (
  { auth, bus, clock }: Pick<AppContext, 'auth' | 'bus' | 'clock'>,
  hub: Hub,
): Streams => {
  const callers = new Map<string, { caller: Caller; timeLeft: TimeLeft }>()
  let cancelCheck: (() => void) | undefined
  let checkAt = Infinity

  const checkWithin = (ms: number) => {
    if (clock.monotonic() + ms >= checkAt) return
    cancelCheck?.()
    checkAt = clock.monotonic() + ms
    cancelCheck = clock.after(ms, check)
  }

  /** Ends the stream with an event. A later attempt gets a plain 401. */
  const check = () => {
    cancelCheck?.()
    checkAt = Infinity
    const open = new Set(hub.owners())
    for (const [owner, { caller, timeLeft }] of callers) {
      if (open.has(owner) && auth.holds(caller)) checkWithin(timeLeft(CHECK_MS))
      else {
        hub.dismiss(owner, 'logout')
        callers.delete(owner)
      }
    }
  }
  const stopListening = bus.on('token.revoked', check)

  const wantIn = (c: Ctx, panels: string, form: StreamFormat | undefined): Want => {
    const caller = c.get('caller')
    const owner = caller && ownerOf(caller)
    if (owner && caller) {
      const timeLeft = timeLeftOf(auth, clock, caller)
      callers.set(owner, { caller, timeLeft })
      checkWithin(timeLeft(CHECK_MS))
    }
    const headers = {
      acceptEncoding: c.req.header('accept-encoding'),
      lastEventId: c.req.header('last-event-id') ?? c.req.query('since'),
    }
    const isBrowser = caller?.kind !== 'machine'
    return {
      ...wantOf({ panels, as: formIn(c, form) }, headers, owner),
      ...(isBrowser && { mostOfOwner: MOST_OF_A_BROWSER }),
    }
  }

  return {
    open: (c, panels, { as, onEnd } = {}) =>
      streamFor(c, onEnd ? heard(hub, onEnd) : hub, wantIn(c, panels, as)),
    check,
    close() {
      stopListening?.()
      cancelCheck?.()
    },
  }
}

type Joinable = Pick<Hub, 'join'>

const heard = (hub: Joinable, onEnd: () => void): Joinable => ({
  join: (want, open) =>
    hub.join(want, () => {
      const sink = open()
      sink.onClose(onEnd)
      return sink
    }),
})

/** By `as`, else by Accept and User-Agent, as for the panels. */
const formIn = (c: Ctx, streamed: StreamFormat = 'html'): StreamFormat => {
  const as = c.req.query('as')
  if (as !== undefined && isForm(as)) return as
  if (as !== undefined)
    throw new AppError('invalid', 'Streams do not have this format.', {
      next: `There are: ${forms.join(', ')}.`,
    })
  const isStream = (c.req.header('accept') ?? '').includes('text/event-stream')
  return isStream ? streamed : formOf(c)
}

const ownerOf = ({ kind, session, token }: Caller): string | undefined =>
  session ? `session ${session.id}` : token && `${kind} ${token.id}`

/** Whether the owner of a stream is a wall key, whose screen visitors can read. */
export const isWallKey = (owner = ''): boolean => owner.startsWith('wall ')

/** The stream over the Node socket, or as web response. */
const streamFor = (c: Ctx, hub: Joinable, want: Want): Response => {
  const outgoing = c.env?.outgoing as ServerResponse | undefined
  if (!outgoing) return streamResponse(hub, want)
  const extra: OutgoingHttpHeaders = jarvisHeaders({
    // The page around the stream has told the browser.
    hsts: false,
    requestId: c.get('requestId'),
  })
  streamTo(hub, outgoing, want, extra)
  return RESPONSE_ALREADY_SENT
}
