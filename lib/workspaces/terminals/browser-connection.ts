/**
 * The connection between one browser and one terminal. Input of read-only viewers is dropped here,
 * whatever their page sends.
 */
import type { Clock } from '../../base/clock.ts'
import { AppError, errorText, messageOf, toAppError } from '../../base/errors.ts'
import type { Log } from '../../base/log.ts'
import {
  type ClientRequest,
  clampSize,
  closing,
  isSize,
  type Meta,
  metaFrame,
  parseFrame,
  pongFrame,
} from './protocol.ts'
import type { Size, ViewerConnection, Visit } from './viewer-types.ts'

export type SocketHandler = {
  receive(frame: Uint8Array): void
  /** Called when the socket has closed. */
  leave(): void
}

export type BrowserConnectionOptions = {
  clock: Clock
  log: Log
  visit: Visit
  /** Opens the terminal; throws an AppError that the page shows. */
  viewer(size: Size): Promise<ViewerConnection>
  /** Runs a request of the tab bar. */
  control(request: Extract<ClientRequest, { type: 'control' }>['control']): Promise<void>
  onLeave(): void
}

/** Bytes of input accepted before the terminal is open. */
const MAX_EARLY_BYTES = 64 * 1024
const RESIZE_AFTER_MS = 50

export type BrowserConnection = SocketHandler & {
  sendMeta(meta: Meta): void
  end(code: number, reason: string): void
}

export const createBrowserConnection = ({
  clock,
  log,
  visit,
  ...options
}: BrowserConnectionOptions): BrowserConnection => {
  const { socket: wire, mode } = visit
  let size = clampSize(visit.cols, visit.rows)
  let viewer: ViewerConnection | undefined
  let earlyInput: Uint8Array[] = []
  let earlyBytes = 0
  let isClosed = false
  let cancelResize: (() => void) | undefined

  const sendMeta = (meta: Meta) => {
    if (!isClosed) wire.send(metaFrame(meta))
  }
  const leave = () => {
    if (isClosed) return
    isClosed = true
    earlyInput = []
    cancelResize?.()
    viewer?.leave()
    options.onLeave()
  }
  const end = (code: number, reason: string) => {
    if (isClosed) return
    leave()
    // A close frame holds at most 123 bytes.
    wire.close(
      code,
      Buffer.from(reason)
        .subarray(0, 120)
        .toString('utf8')
        .replace(/\ufffd$/, ''),
    )
  }
  const fail = (thrown: unknown) => {
    const appError = toAppError(thrown)
    if (!(thrown instanceof AppError))
      log.error('terminals: could not open', { reason: messageOf(thrown) })
    sendMeta({ error: { text: appError.message, next: appError.next } })
    end(closing.cannotOpen, errorText(appError))
  }
  const open = async () => {
    sendMeta({ state: 'opening', mode })
    const openedSize = size
    const connection = await options.viewer(size)
    if (isClosed) return connection.leave()
    viewer = connection
    if (mode === 'work') {
      if (size !== openedSize) viewer.resize(size)
      for (const bytes of earlyInput) viewer.type(bytes)
    }
    earlyInput = []
  }
  const type = (bytes: Uint8Array) => {
    if (viewer) return viewer.type(bytes)
    earlyBytes += bytes.length
    if (earlyBytes <= MAX_EARLY_BYTES) earlyInput.push(Buffer.from(bytes))
  }
  const resize = (cols: number, rows: number) => {
    if (!isSize(cols, rows)) return
    size = { cols, rows }
    cancelResize?.()
    cancelResize = clock.after(RESIZE_AFTER_MS, () => viewer?.resize(size))
  }
  const handleRequest = (request: ClientRequest) => {
    if (request.type === 'ack') return viewer?.acked(request.bytes)
    if (request.type === 'ping') return wire.send(pongFrame())
    const isAllowedReadOnly =
      request.type === 'control' && ['windows', 'select'].includes(request.control.do)
    if (mode === 'watch' && !isAllowedReadOnly) return
    if (request.type === 'input') return type(request.bytes)
    if (request.type === 'resize') return resize(request.cols, request.rows)
    options.control(request.control).catch((error) => {
      sendMeta({ notice: errorText(toAppError(error)) })
    })
  }

  open().catch(fail)
  return {
    sendMeta,
    end,
    leave,
    receive(frame) {
      if (isClosed) return
      try {
        handleRequest(parseFrame(frame))
      } catch (error) {
        end(1003, messageOf(error))
      }
    },
  }
}
