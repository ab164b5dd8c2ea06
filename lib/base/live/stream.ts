/**
 * Connects streams to clients. The fastest way writes the shared, framed buffer directly to the
 * socket, at 25 to 75 % of the cost of Socket.IO; Node's chunked writer makes three writes per
 * update. Without such a socket (HTTP/2, HTTP/1.0, pipelined requests), it uses `outgoing.write`,
 * and without a Node response a web stream.
 */
import type { IncomingMessage, OutgoingHttpHeaders, ServerResponse } from 'node:http'
import type { Hub, Want } from './hub.ts'
import { isForm, type StreamFormat } from './messages.ts'
import { LAST_CHUNK } from './shared-buffer.ts'
import type { Sink } from './viewer.ts'

/**
 * The request for a stream, from query and headers. `join` checks whether panel and format exist.
 */
export const wantOf = (
  query: { panels?: string | undefined; as?: string | undefined },
  headers: { acceptEncoding?: string | undefined; lastEventId?: string | undefined },
  owner?: string,
): Want => ({
  panels: (query.panels ?? '').split(',').filter(Boolean),
  form: query.as !== undefined && isForm(query.as) ? query.as : 'html',
  gzip: takesGzip(headers.acceptEncoding ?? ''),
  lastEventId: headers.lastEventId,
  owner,
})

const takesGzip = (accepted: string) =>
  accepted.split(',').some((one) => /^\s*(x-)?gzip\s*(;\s*q=(1|0\.0*[1-9]).*)?$/i.test(one))

const headersFor = ({
  form,
  gzip,
}: {
  form: StreamFormat
  gzip: boolean
}): Record<string, string> => ({
  'Content-Type': `${form === 'text' ? 'text/plain' : 'text/event-stream'}; charset=utf-8`,
  'Cache-Control': 'no-store, no-transform',
  // Without this header, nginx delays the response until its buffer is full.
  'X-Accel-Buffering': 'no',
  Vary: 'Accept-Encoding',
  ...(gzip ? { 'Content-Encoding': 'gzip' } : {}),
})

/**
 * Streams on Node's own response; the route then returns RESPONSE_ALREADY_SENT. `extra` are the
 * security headers, which the guard cannot add to such a response. Throws before a byte is sent.
 */
export const streamTo = (
  hub: Pick<Hub, 'join'>,
  outgoing: ServerResponse,
  want: Want,
  extra: OutgoingHttpHeaders = {},
): void =>
  hub.join(want, () => {
    const one = outgoing.req?.httpVersionMajor === 1
    outgoing.writeHead(200, {
      ...extra,
      ...headersFor(want),
      ...(one ? { Connection: 'close' } : {}),
    })
    outgoing.flushHeaders()
    return one && outgoing.chunkedEncoding && outgoing.socket
      ? socketSink(outgoing.socket)
      : outgoingSink(outgoing)
  })

type Socket = NonNullable<ServerResponse<IncomingMessage>['socket']>

/** After this, `outgoing.write` must not be called, because chunks are framed here. */
export const socketSink = (socket: Socket): Sink => ({
  // Does not check `socket.writable`: the getter takes a tenth of the time of a write (2 of 15 us),
  // and a closed socket ignores writes.
  write: ({ framed }) => void socket.write(framed),
  pending: () => socket.writableLength,
  onDrain: (hear) => void socket.on('drain', hear),
  onClose(hear) {
    // Without a listener, an error of the socket would end the process. The server handles it.
    socket.on('error', () => {})
    closing(socket, hear)
  },
  end() {
    if (!socket.writable) return void socket.destroy()
    socket.write(LAST_CHUNK)
    // Sockets of an HTTP server stay half open after `end`. Not every host has `destroySoon`.
    if (typeof socket.destroySoon === 'function') socket.destroySoon()
    else socket.end()
  },
  destroy: () => void socket.destroy(),
})

export const outgoingSink = (outgoing: ServerResponse): Sink => ({
  write: ({ body }) => void (outgoing.writable && outgoing.write(body)),
  pending: () => outgoing.writableLength,
  onDrain: (hear) => void outgoing.on('drain', hear),
  onClose: (hear) => closing(outgoing, hear),
  end: () => void outgoing.end(),
  destroy: () => void outgoing.destroy(),
})

/** If the client has disconnected already, the event does not come again. */
const closing = (stream: Socket | ServerResponse, hear: () => void) => {
  if (stream.destroyed) queueMicrotask(hear)
  else stream.once('close', hear)
}

/** The stream as a web Response, for hosts without a Node response. */
export const streamResponse = (
  hub: Pick<Hub, 'join'>,
  want: Want,
  extra: Record<string, string> = {},
) => {
  let body: ReadableStream<Uint8Array> | undefined
  hub.join(want, () => {
    const web = webSink()
    body = web.body
    return web.sink
  })
  return new Response(body ?? null, { headers: { ...extra, ...headersFor(want) } })
}

/** Counts bytes, because the default strategy of a web stream counts chunks of any size. */
const webSink = (): { sink: Sink; body: ReadableStream<Uint8Array> } => {
  const heard = { drain: () => {}, close: [] as (() => void)[] }
  let controller: ReadableStreamDefaultController<Uint8Array>
  let open = true
  const close = () => {
    if (!open) return
    open = false
    for (const hear of heard.close) hear()
  }
  const body = new ReadableStream<Uint8Array>(
    {
      start(c) {
        controller = c
      },
      pull() {
        heard.drain()
      },
      cancel: close,
    },
    new ByteLengthQueuingStrategy({ highWaterMark: 1 }),
  )
  const sink: Sink = {
    write: ({ body: bytes }) => {
      if (open) controller.enqueue(bytes)
    },
    pending: () => (open ? 1 - (controller.desiredSize ?? 1) : 0),
    onDrain(hear) {
      heard.drain = hear
    },
    onClose: (hear) => void heard.close.push(hear),
    end() {
      if (open) controller.close()
      close()
    },
    destroy() {
      if (open) controller.error(new Error('The stream was closed.'))
      close()
    },
  }
  return { sink, body }
}
