/**
 * One open stream. If a client has too many unread bytes, updates are skipped; when it has read
 * them, it gets one complete frame; after a minute it is disconnected. Without this limit, 47 MB
 * for a stalled client used 47 MB of memory (measured).
 */
import type { Clock } from '../clock.ts'
import type { StreamFormat } from './messages.ts'
import { gzipHead, type Packet, type Parcel, parcel } from './shared-buffer.ts'

/** Receives the bytes of a stream; `stream.ts` creates one for each kind of host. */
export type Sink = {
  write(packet: Packet): void
  /** Bytes that were written and not yet taken by the kernel. */
  pending(): number
  onDrain(hear: () => void): void
  onClose(hear: () => void): void
  /** Ends the body as the protocol requires, then the connection. */
  end(): void
  /** Ends the connection at once. */
  destroy(): void
}

export type Viewer = {
  readonly form: StreamFormat
  readonly owner: string | undefined
  /** A number that grows with each new viewer. */
  readonly since: number
  readonly gzip: boolean
  isStale(): boolean
  send(parcel: Parcel): void
  /** Ends the stream: cleanly if the client reads, else at once. */
  end(): void
  destroy(): void
}

export type ViewerOptions = {
  sink: Sink
  clock: Clock
  form: StreamFormat
  gzip: boolean
  owner: string | undefined
  since: number
  capBytes: number
  dropAfterMs: number
  /** Renders the complete current frame. */
  whole: () => Parcel
  onDrop: () => void
}

/** Frames and compresses the text once for all. */
export const sendAll = (viewers: Iterable<Viewer>, text: string): void => {
  const shared = parcel(text)
  for (const viewer of viewers) viewer.send(shared)
}

export const createViewer = (options: ViewerOptions): Viewer => {
  const { sink, clock, form, gzip, owner, capBytes, dropAfterMs } = options
  let stale = false
  let ended = false
  let cancelDrop: (() => void) | undefined

  const calm = () => {
    stale = false
    cancelDrop?.()
    cancelDrop = undefined
  }
  const stall = () => {
    stale = true
    cancelDrop = clock.after(dropAfterMs, () => {
      options.onDrop()
      sink.destroy()
    })
  }

  const send = (parcel: Parcel) => {
    if (stale || ended || parcel.isEmpty) return
    if (sink.pending() > capBytes) stall()
    else sink.write(gzip ? parcel.gzip() : parcel.plain())
  }

  sink.onDrain(() => {
    if (!stale || ended) return
    calm()
    send(options.whole())
  })
  sink.onClose(calm)
  if (gzip) sink.write(gzipHead)

  return {
    form,
    owner,
    since: options.since,
    gzip,
    isStale: () => stale,
    send,
    end() {
      ended = true
      if (stale) sink.destroy()
      else sink.end()
    },
    destroy: () => sink.destroy(),
  }
}
