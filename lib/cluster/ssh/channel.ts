/** Opens SSH channels and retries while the server has no free session. */
import type { Client, ClientChannel } from 'ssh2'
import { type Clock, sleep } from '../../base/clock.ts'
import { AppError } from '../../base/errors.ts'

/** The connection was lost before anything was sent; another connection may be tried. */
export class NotStarted extends Error {}
/** The connection was lost while the command was being started: it may or may not run. */
export class ConnectionLost extends Error {}
/** Cancelled or timed out while the command was being started: it may or may not run. */
export class NoAnswer extends Error {}

export type OpenOptions = {
  clock: Clock
  /** How long to retry after refusals, in ms. */
  retryForMs: number
  /** How long to wait for any answer, in ms. */
  answerTimeoutMs: number
  signal?: AbortSignal | undefined
  /** Receives a channel that opens after the caller has given up; by default it is closed. */
  onLate?: (channel: ClientChannel) => void
}

// sshd frees a session only after it has processed the next request in the same batch, so the first
// retry comes 2 ms later (OpenSSH 9.2: 41 retries in 224 commands, none refused in the end).
const FIRST_PAUSE_MS = 2
const MAX_PAUSE_MS = 100

/**
 * How long a cancelled request waits for its channel, in ms. A command that has started is then
 * ended like any other, so that its outcome is known.
 */
const LAST_WAIT_MS = 500

export type Open = (done: (error: Error | undefined, channel: ClientChannel) => void) => void

/**
 * Calls `open` until it is accepted, and passes the channel to `use` synchronously: ssh2 may emit
 * output and exit code of a short command before a promise resolves (2 of 224 `echo` lost theirs).
 * Throws `NotStarted`, `ConnectionLost`, `Silent`, `busy` or the error of `open`.
 */
export const openChannel = async <T>(
  client: Client,
  open: Open,
  use: (channel: ClientChannel) => T,
  options: OpenOptions,
): Promise<T> => {
  const { clock, retryForMs, signal } = options
  const until = clock.monotonic() + retryForMs
  for (let pause = FIRST_PAUSE_MS; ; pause = Math.min(pause * 2, MAX_PAUSE_MS)) {
    try {
      return await openOnce(client, open, use, options)
    } catch (error) {
      if (!isRefusal(error)) throw error
    }
    if (clock.monotonic() >= until)
      throw new AppError('busy', 'The host refuses more sessions on this connection.', {
        next: 'Raise MaxSessions in its sshd_config (default: 10), or try again later.',
      })
    await sleep(clock, pause, signal)
  }
}

/** Like `openChannel`, but a refusal is thrown at once. */
export const openOnce = <T>(
  client: Client,
  open: Open,
  use: (channel: ClientChannel) => T,
  {
    clock,
    answerTimeoutMs,
    signal,
    onLate = (channel) => channel.close(),
  }: Omit<OpenOptions, 'retryForMs'>,
) =>
  new Promise<T>((resolve, reject) => {
    let isWaiting = true
    const settle = (how: () => void) => {
      if (!isWaiting) return
      isWaiting = false
      cancel()
      cancelLastWait?.()
      client.off('close', onClose)
      signal?.removeEventListener('abort', onAbort)
      how()
    }
    const fail = (error: unknown) => settle(() => reject(error))
    const onClose = () => fail(new ConnectionLost('The connection was lost.'))
    let cancelLastWait: (() => void) | undefined
    const onAbort = () => {
      const giveUp = () => fail(new NoAnswer('It was cancelled before it began.'))
      cancelLastWait = clock.after(LAST_WAIT_MS, giveUp)
    }
    // Keepalives detect a hanging host only after 150 s.
    const cancel = clock.after(answerTimeoutMs, () =>
      fail(new NoAnswer('The host does not answer.')),
    )
    client.once('close', onClose)
    signal?.addEventListener('abort', onAbort, { once: true })
    try {
      open((error, channel) => {
        if (error) return fail(error)
        channel.on('error', () => {})
        channel.stderr?.on('error', () => {})
        if (isWaiting) settle(() => resolve(use(channel)))
        else onLate(channel)
      })
    } catch (error) {
      // ssh2 throws here only before it has sent anything (client.js 1.17).
      fail(new NotStarted(String(error)))
    }
  })

/** Reason 2 is "connect failed", which sshd answers above MaxSessions; 4 is "resource shortage". */
const isRefusal = (error: unknown): boolean => {
  const { reason, message } = error as Error & { reason?: number | string }
  return reason === 2 || reason === 4 || /open failed/i.test(message)
}
