/** The tasks that Jarvis has started: finding one whose answer was lost, stopping it, and judging its end. */

import type { TokenRole } from '../../../base/config/connections.ts'
import { AppError } from '../../../base/errors.ts'
import { harmless } from '../../../base/sanitize.ts'
import type { TaskRow, Upid, Write, WriteOutcome } from '../types.ts'
import type { Tasks } from './tasks.ts'

/** `root@pam`, or the id of a token. */
export const starterOf = ({ user, token }: TaskRow): string => (token ? `${user}!${token}` : user)

export type Sought = {
  types: readonly string[]
  /** The VMID, or the name of a service. */
  id: string | undefined
  /** As `starterOf` names them. */
  starters: readonly (string | undefined)[]
  /** What tells it from earlier ones: their ids, or else the time of the request (ms). */
  after: readonly Upid[] | number
}

/** Between the clocks of Jarvis and a node. */
const CLOCK_DIFFERENCE_S = 60

export const findOwnTask = (
  rows: readonly TaskRow[],
  { types, id, starters, after }: Sought,
): Upid | undefined => {
  const isNew = ({ upid, starttime }: TaskRow): boolean =>
    typeof after === 'number'
      ? Math.abs(starttime - after / 1000) <= CLOCK_DIFFERENCE_S
      : !after.includes(upid)
  return rows.find(
    (row) =>
      types.includes(row.type) && row.id === id && starters.includes(starterOf(row)) && isNew(row),
  )?.upid
}

/**
 * Cancel, STOP and a time-out of a job also stop its task. A server that stops aborts with another error
 * than an `AppError`, and follows the task again after its start.
 */
export const finishOrCancel = async (
  tasks: Pick<Tasks, 'stop'>,
  { upid, outcome }: Write,
  signal: AbortSignal,
  role: TokenRole,
): Promise<WriteOutcome> => {
  const cancel = (): void => {
    if (upid && signal.reason instanceof AppError)
      void tasks.stop(upid, { role }).catch(() => undefined)
  }
  if (signal.aborted) cancel()
  else signal.addEventListener('abort', cancel, { once: true })
  try {
    return await outcome
  } finally {
    signal.removeEventListener('abort', cancel)
  }
}

/** `said`: lines of its log. The exit status often names only the command that failed. */
export const requireSuccess = (outcome: WriteOutcome, said: readonly string[] = []): void => {
  if (outcome.result !== 'failed') return
  const reasons = said.filter((line) => !line.includes(outcome.text))
  const status = outcome.text.replace(/command '.*' failed/s, 'a command failed')
  const text = [status, ...reasons].map((line) => harmless(line, 300)).join('; ')
  const options = outcome.upid ? { details: { task: outcome.upid } } : {}
  throw new AppError(outcome.unknown ? 'unreachable' : 'failed', `Proxmox says: ${text}`, options)
}
