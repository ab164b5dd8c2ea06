/** Connects to TCP ports of a host from inside it, as `ssh -L` does (RFC 4254, 7.2). */
import { Duplex } from 'node:stream'
import type { Client, ClientChannel } from 'ssh2'
import type { Clock } from '../../base/clock.ts'
import { AppError } from '../../base/errors.ts'
import { NoAnswer, openOnce } from './channel.ts'
import { createSlots } from './concurrency.ts'
import type { SharedConnection } from './connection.ts'

type Options = { link: SharedConnection; clock: Clock; openMs: number }

/** A tunnel whose reader stalls holds up to 2 MiB, the window of ssh2. */
const MAX_OPEN = 128
const MAX_WAITING = 1024
/** Reasons of a refusal (RFC 4254, 5.1). */
const PROHIBITED = 1
const CONNECT_FAILED = 2

/** Returns the function that opens a tunnel; see `Ssh.tunnel`. */
export const createTunnels = ({ link, clock, openMs }: Options) => {
  const slots = createSlots({
    maxRunning: MAX_OPEN,
    maxQueue: MAX_WAITING,
    queueFullError: () => new AppError('busy', 'Too many connections are open.'),
  })
  return async (port: number, signal: AbortSignal): Promise<Duplex> => {
    const release = await slots.take(signal)
    const stopHolding = link.hold()
    const leave = () => {
      stopHolding()
      release()
    }
    let client: Client | undefined
    try {
      client = await link.client()
      const stream = await openOnce(
        client,
        // By name, because development servers often listen on ::1 alone.
        (done) => client?.forwardOut('127.0.0.1', 0, 'localhost', port, done),
        streamOf,
        { clock, answerTimeoutMs: openMs, signal },
      )
      return stream.once('close', leave)
    } catch (error) {
      if (error instanceof NoAnswer && client && !signal.aborted) link.retire(client)
      leave()
      throw toTunnelError(error, port)
    }
  }
}

/** A channel of ssh2 does not close while it has unread data. This stream closes like a socket. */
const streamOf = (channel: ClientChannel): Duplex => {
  const stream = new Duplex({
    read: () => void channel.resume(),
    write: (chunk, _, done) => void channel.write(chunk, done),
    final: (done) => void channel.end(done),
    destroy(error, done) {
      channel.close()
      channel.resume()
      done(error)
    },
  })
  channel.on('data', (chunk: Buffer) => {
    if (!stream.destroyed && !stream.push(chunk)) channel.pause()
  })
  channel.once('end', () => stream.push(null))
  return stream.once('end', () => process.nextTick(() => stream.destroy()))
}

const toTunnelError = (cause: unknown, port: number): AppError => {
  if (cause instanceof AppError) return cause
  const { reason } = cause as { reason?: number }
  if (reason === CONNECT_FAILED) return new AppError('failed', `Nothing listens on port ${port}.`)
  if (reason === PROHIBITED)
    return new AppError('failed', 'Its SSH server does not forward ports.', {
      next: 'Set AllowTcpForwarding to local in its sshd_config.',
    })
  return new AppError('unreachable', 'Its SSH server does not answer.', { cause })
}
