/**
 * Protocol of a terminal's WebSocket: binary frames with their type in the first byte. Screen
 * output is not decoded, so that a character split between two frames stays intact.
 */
import { AppError } from '../../base/errors.ts'
import type { Way } from './store.ts'
import type { TmuxWindow } from './tmux.ts'

/** Server to browser. */
const DATA = 0
const EXIT = 1
const META = 2
/** Browser to server. */
const INPUT = 0
const RESIZE = 1
const ACK = 2
const PING = 3
const CONTROL = 4

/** Close codes in addition to the standard ones (1000 to 1011). The page explains each. */
export const closing = {
  stopping: 1001,
  sessionOver: 4401,
  notFound: 4404,
  /** The program has ended. */
  ended: 4410,
  /** Detached with a tmux key; the session goes on. */
  detached: 4411,
  tooMany: 4429,
  cannotOpen: 4500,
  /** The connection to the host was lost; with tmux the session goes on. */
  linkLost: 4502,
} as const

export type Meta = {
  state?: 'opening' | 'open'
  way?: Way
  mode?: 'work' | 'watch'
  /** Number of viewers, including this one. */
  viewers?: number
  windows?: TmuxWindow[]
  cols?: number
  rows?: number
  /** A message for the user, for example that the old session is gone. */
  notice?: string
  /** Clear the screen first: its whole content follows. */
  reset?: boolean
  error?: { text: string; next?: string | undefined }
}

export type TerminalControl =
  | { do: 'windows' }
  | { do: 'new' }
  | { do: 'select' | 'close'; id: string }
  | { do: 'rename'; id: string; name: string }
  /** Scrolls back to the last occurrence of this text. */
  | { do: 'find'; name: string }

export type ClientRequest =
  | { type: 'input'; bytes: Uint8Array }
  | { type: 'resize'; cols: number; rows: number }
  | { type: 'ack'; bytes: number }
  | { type: 'ping' }
  | { type: 'control'; control: TerminalControl }

export const dataFrame = (bytes: Uint8Array): Uint8Array => {
  const frame = Buffer.allocUnsafe(bytes.length + 1)
  frame[0] = DATA
  frame.set(bytes, 1)
  return frame
}
export const exitFrame = (code: number | null): Uint8Array => jsonFrame(EXIT, { code })
export const metaFrame = (meta: Meta): Uint8Array => jsonFrame(META, meta)
export const pongFrame = (): Uint8Array => Buffer.from([PING])

const jsonFrame = (type: number, value: unknown) =>
  Buffer.concat([Buffer.from([type]), Buffer.from(JSON.stringify(value))])

/** Parses a frame from the browser. Throws `invalid` if our page cannot have sent it. */
export const parseFrame = (frame: Uint8Array): ClientRequest => {
  const view = new DataView(frame.buffer, frame.byteOffset, frame.byteLength)
  const type = frame[0]
  if (type === INPUT) return { type: 'input', bytes: frame.subarray(1) }
  if (type === RESIZE && frame.length === 5)
    return { type: 'resize', cols: view.getUint16(1), rows: view.getUint16(3) }
  if (type === ACK && frame.length === 5) return { type: 'ack', bytes: view.getUint32(1) }
  if (type === PING && frame.length === 1) return { type: 'ping' }
  if (type === CONTROL && frame.length < 2000)
    return { type: 'control', control: controlIn(frame.subarray(1)) }
  throw unknownFrame()
}

const controlIn = (bytes: Uint8Array): TerminalControl => {
  let value: Record<string, unknown>
  try {
    value = JSON.parse(Buffer.from(bytes).toString('utf8'))
  } catch {
    throw unknownFrame()
  }
  const { do: verb, id, name } = value ?? {}
  if (verb === 'windows' || verb === 'new') return { do: verb }
  if (verb === 'find' && typeof name === 'string' && name.trim() !== '')
    return { do: 'find', name: cleanName(name) }
  // The id goes into a command line, so its format is strict. Names are quoted.
  if (typeof id !== 'string' || !/^@\d{1,9}$/.test(id)) throw unknownFrame()
  if (verb === 'select' || verb === 'close') return { do: verb, id }
  if (verb === 'rename' && typeof name === 'string' && name.trim() !== '')
    return { do: 'rename', id, name: cleanName(name) }
  throw unknownFrame()
}

/** A name for a tab: one line, without `#`, which starts a format in tmux. */
const cleanName = (name: string): string =>
  name
    .replace(/[\p{Cc}\p{Cf}]+/gu, ' ')
    .replaceAll('#', '')
    .trim()
    .slice(0, 60) || '?'

const unknownFrame = () =>
  new AppError('invalid', 'This frame does not belong to the terminal protocol.')

/** Whether a screen can have this size. */
export const isSize = (cols: number, rows: number): boolean =>
  cols >= 2 && cols <= 1000 && rows >= 2 && rows <= 500

/** Limits a size to what a screen can have. */
export const clampSize = (cols: number, rows: number): { cols: number; rows: number } => ({
  cols: Math.min(1000, Math.max(2, Math.floor(cols) || 80)),
  rows: Math.min(500, Math.max(2, Math.floor(rows) || 24)),
})
