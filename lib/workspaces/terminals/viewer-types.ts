/** Types of the connection between a viewer and a terminal. */
import type { Pty } from '../../cluster/ssh/ssh.ts'
import type { Meta } from './protocol.ts'
import type { TerminalMode } from './tickets.ts'

/** The part of a WebSocket that a terminal needs. */
export type Socket = {
  send(frame: Uint8Array): void
  close(code: number, reason: string): void
  /** Stops reading from the browser until `go`, because the host accepts no more input. */
  pause(): void
  resume(): void
}

export type Size = { cols: number; rows: number }

/** A viewer who connects. */
export type Visit = Size & { who: string; from: string; mode: TerminalMode; socket: Socket }

export type ViewerConnection = {
  type(bytes: Uint8Array): void
  resize(size: Size): void
  acked(bytes: number): void
  leave(): void
}

export type SendMeta = (meta: Meta) => void

/**
 * Returns a function that types into a PTY. While the PTY is full, the browser is paused, so that
 * long pastes arrive complete.
 */
export const createInput = ({ stream }: Pty) => {
  const waiting = new Set<Socket>()
  stream.on('drain', () => {
    for (const socket of waiting) socket.resume()
    waiting.clear()
  })
  return (bytes: Uint8Array, socket: Socket): void => {
    if (stream.destroyed || stream.writableEnded) return
    if (stream.write(Buffer.from(bytes)) || waiting.has(socket)) return
    waiting.add(socket)
    socket.pause()
  }
}
