/**
 * A shared connection to one host: opened on demand, closed when idle, reopened after a loss, and
 * paused after failures.
 */
import type { Client } from 'ssh2'
import { type Clock, isWithin } from '../../base/clock.ts'
import { AppError, toAppError } from '../../base/errors.ts'

export type ConnectionState = {
  state: 'closed' | 'connecting' | 'ready' | 'resting'
  /** Milliseconds since 1970. */
  since: number
  /** Why the last attempt failed. */
  failure?: AppError | undefined
  /** No new attempt before this time (ms). */
  retryAt?: number | undefined
}

export type SharedConnection = {
  /**
   * The open connection. Throws the connection error, immediately during a pause after a failure.
   */
  client(): Promise<Client>
  /** Keeps the connection open while idle, until the returned function is called. */
  hold(): () => void
  /** Accepts no new work on this connection; it closes when nobody uses it. */
  retire(client: Client): void
  /** Resets the pause after failures, so that the next request connects at once. */
  resetFailures(): void
  state(): ConnectionState
  close(): void
}

export type SharedConnectionOptions = {
  connect: () => Promise<Client>
  clock: Clock
  idleMs: number
  onLost: () => void
}

/** Seconds of pause after the first, second, … consecutive failure. */
const PAUSES_S = [1, 2, 5, 10, 30, 60]

export const createSharedConnection = ({
  connect,
  clock,
  idleMs,
  onLost,
}: SharedConnectionOptions): SharedConnection => {
  let current: Client | undefined
  let connecting: Promise<Client> | undefined
  let since = clock.now()
  let failures = 0
  let failure: AppError | undefined
  let failedAt = 0
  let pauseMs = 0
  let holders = 0
  let cancelIdle: (() => void) | undefined
  let closed = false
  const retired = new Set<Client>()

  const changed = () => {
    since = clock.now()
  }
  const closeWhenIdle = () => {
    cancelIdle?.()
    cancelIdle = undefined
    if (holders > 0) return
    for (const client of retired) client.end()
    retired.clear()
    if (current) cancelIdle = clock.after(idleMs, () => drop(current))
  }
  const drop = (client: Client | undefined) => {
    if (client && client === current) {
      current = undefined
      changed()
    }
    client?.end()
  }
  const isPaused = () => isWithin(failedAt, pauseMs, clock.now())
  const failed = (error: unknown): AppError => {
    failure = toAppError(error)
    failedAt = clock.now()
    pauseMs = PAUSES_S[Math.min(failures, PAUSES_S.length - 1)]! * 1000
    failures += 1
    return failure
  }
  const open = async (): Promise<Client> => {
    changed()
    try {
      const client = await connect()
      if (closed) {
        client.end()
        throw closedError()
      }
      failures = 0
      failure = undefined
      current = client
      client.once('close', () => {
        retired.delete(client)
        if (current !== client) return
        current = undefined
        cancelIdle?.()
        changed()
        onLost()
      })
      return client
    } catch (error) {
      throw failed(error)
    } finally {
      connecting = undefined
      changed()
      closeWhenIdle()
    }
  }

  return {
    async client() {
      if (closed) throw closedError()
      if (current) return current
      if (connecting) return connecting
      if (failure && isPaused()) throw pausedError(failure, failedAt + pauseMs - clock.now())
      connecting = open()
      return connecting
    },
    hold() {
      holders += 1
      cancelIdle?.()
      let held = true
      return () => {
        if (!held) return
        held = false
        holders -= 1
        closeWhenIdle()
      }
    },
    retire(client) {
      if (client !== current) return
      current = undefined
      retired.add(client)
      changed()
      closeWhenIdle()
    },
    resetFailures() {
      failure = undefined
      failures = 0
    },
    state() {
      const pauses = failure !== undefined && isPaused()
      const state = current ? 'ready' : connecting ? 'connecting' : pauses ? 'resting' : 'closed'
      return { state, since, failure, ...(pauses ? { retryAt: failedAt + pauseMs } : {}) }
    },
    close() {
      closed = true
      cancelIdle?.()
      for (const client of [current, ...retired]) client?.destroy()
      current = undefined
      retired.clear()
    },
  }
}

const closedError = () => new AppError('conflict', 'The SSH connections are being closed.')

const pausedError = ({ kind, message, next, details }: AppError, ms: number): AppError =>
  new AppError(kind, `${message} Next attempt in ${Math.ceil(ms / 1000)} s.`, {
    ...(next ? { next } : {}),
    ...(details ? { details } : {}),
  })
