/**
 * Runs the tool calls of MCP clients. Clients that ask for progress wait for the end; others get
 * the result `running` after a while.
 */
import { randomBytes } from 'node:crypto'
import { type Clock, minutes, seconds, sleep } from '../../base/clock.ts'
import { AppError, toAppError } from '../../base/errors.ts'
import type { Log } from '../../base/log.ts'
import type { Requester } from '../../base/requester.ts'
import { endedResult } from '../../tools/approval-flow.ts'
import type { ExecutorResult, ToolExecutor } from '../../tools/types.ts'

const PROGRESS_INTERVAL_MS = seconds(2)
const POLL_INTERVAL_MS = seconds(1)
/** Maximum wait; a migration may take hours. */
const MAX_WAIT_MS = minutes(10)

export type McpCall = {
  tool: string
  args: unknown
  caller: Requester
  /** Aborted when the client cancels or disconnects. The action continues. */
  signal: AbortSignal
  /** Seconds since the call. Only if the client asked for progress. */
  progress?: ((tookS: number) => void) | undefined
}

type Options = {
  tools: Pick<ToolExecutor, 'call' | 'action'>
  clock: Clock
  log: Pick<Log, 'error'>
}

export const createCalls = ({ tools, clock, log }: Options) => {
  const follow = async (
    under: ExecutorResult,
    { caller, signal }: Pick<McpCall, 'caller' | 'signal'>,
  ): Promise<ExecutorResult> => {
    const until = clock.monotonic() + MAX_WAIT_MS
    while (clock.monotonic() < until && !signal.aborted) {
      const action = tools.action(under.id!, { caller })
      if (action && action.state !== 'running') return endedResult(action)
      await sleep(clock, POLL_INTERVAL_MS, signal).catch(() => undefined)
    }
    return under
  }

  /** Never rejects. Hides the details of internal errors. */
  return async ({ tool, args, caller, signal, progress }: McpCall): Promise<ExecutorResult> => {
    const since = clock.monotonic()
    const stopProgress =
      progress && repeat(clock, () => progress((clock.monotonic() - since) / 1000))
    try {
      const result = await tools.call({ tool, args, caller })
      if (result.state !== 'running' || !progress) return result
      return await follow(result, { caller, signal })
    } catch (thrown) {
      const appError = toClientError(thrown, log, tool)
      return {
        state: 'failed',
        text: appError.message,
        took: (clock.monotonic() - since) / 1000,
        error: appError,
      }
    } finally {
      stopProgress?.()
    }
  }
}

/** Replaces an internal error with a number that is also in the log. */
export const toClientError = (thrown: unknown, log: Pick<Log, 'error'>, what: string): AppError => {
  const appError = toAppError(thrown)
  if (appError.kind !== 'broken') return appError
  const error = randomBytes(2).toString('hex').toUpperCase()
  const cause = appError.cause instanceof Error ? appError.cause : appError
  log.error('mcp: a request failed', { error, what, stack: cause.stack ?? cause.message })
  return new AppError('broken', `Internal error ${error}.`, {
    next: 'See the server log. Check whether the action was done before you try again.',
  })
}

const repeat = (clock: Clock, tick: () => void) => {
  let cancel = () => {}
  const next = () => {
    cancel = clock.after(PROGRESS_INTERVAL_MS, () => {
      tick()
      next()
    })
  }
  next()
  return () => cancel()
}
