/**
 * Reads from the cluster that only one page needs: in parallel, 5 s at most. Failures become a
 * message on the page, so that no page waits for a node that hangs.
 */
import { randomBytes } from 'node:crypto'
import { type Clock, seconds } from '../../lib/base/clock.ts'
import { AppError } from '../../lib/base/errors.ts'
import type { Log } from '../../lib/base/log.ts'
import type { Got } from '../../views/cluster/loaded.ts'

const PATIENCE_MS = seconds(5)

export type LiveRead = <T>(ask: (options: { signal: AbortSignal }) => Promise<T>) => Promise<Got<T>>

/** Never rejects. Requests that take too long are aborted. */
export const createReader =
  ({ clock, log }: { clock: Clock; log: Log }): LiveRead =>
  async (ask) => {
    const limit = new AbortController()
    let cancel = () => {}
    const late = new Promise<never>((_, reject) => {
      cancel = clock.after(PATIENCE_MS, () => {
        const appError = new AppError('timeout', 'No answer within 5 s.')
        reject(appError)
        limit.abort(appError)
      })
    })
    try {
      return { value: await Promise.race([ask({ signal: limit.signal }), late]) }
    } catch (thrown) {
      return { error: thrown instanceof AppError ? thrown : ownFault(thrown, log) }
    } finally {
      cancel()
    }
  }

const ownFault = (thrown: unknown, log: Log): AppError => {
  const error = randomBytes(2).toString('hex').toUpperCase()
  const stack = thrown instanceof Error ? thrown.stack : String(thrown)
  log.error('site: a part of a page broke', { error, stack })
  return new AppError(
    'broken',
    `This panel failed with the internal error ${error}. The log has the details.`,
  )
}

/** The error for a request that is not sent, because the node is off. */
export const notAsked = (why: string): { error: AppError } => ({
  error: new AppError('unreachable', why),
})
