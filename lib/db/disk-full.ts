/** Reports that the database refuses writes, until a write succeeds again. Reading still works. */

import { AppError, errorText, messageOf } from '../base/errors.ts'
import type { Bus } from '../base/event-bus.ts'
import type { Log } from '../base/log.ts'
import type { Events } from '../events/types.ts'

export type WriteFailures = {
  /** The text of the banner; undefined = no problem. */
  failure(): string | undefined
  refused(error: unknown): void
  stored(): void
}

export const createWriteFailures = (options: {
  log: Log
  bus: Pick<Bus<Events>, 'emit'>
}): WriteFailures => {
  const { log, bus } = options
  let message: string | undefined
  let full = false

  return {
    failure: () => message,
    refused(error) {
      const first = message === undefined
      const isFull = error instanceof AppError && error.details?.disk === 'full'
      message = isFull
        ? `${messageOf(error)} ${CONSEQUENCE}`
        : `Nothing can be stored: ${error instanceof AppError ? errorText(error) : messageOf(error)} ${CONSEQUENCE}`
      if (first) log.error('db: nothing can be stored', { reason: messageOf(error) })
      if (!isFull || full) return
      full = true
      bus.emit('disk.full', { text: messageOf(error) })
    },
    stored() {
      if (message === undefined) return
      const wasFull = full
      message = undefined
      full = false
      log.info('db: storing again')
      if (wasFull) bus.emit('disk.back', {})
    },
  }
}

const CONSEQUENCE = 'The pages are up to date, but new events are not stored.'

/** The result of a write, or of `instead` if the disk is full: people must still be able to log in and out. */
export const unlessFull = <T>(write: () => T, instead: () => T): T => {
  try {
    return write()
  } catch (thrown) {
    if (!isDiskFull(thrown)) throw thrown
    return instead()
  }
}

/** Whether a write to the database or to a file has failed for lack of room. */
export const isDiskFull = (thrown: unknown): boolean => {
  if (!(thrown instanceof Error)) return false
  if (thrown instanceof AppError && thrown.details?.disk === 'full') return true
  const { code = '' } = thrown as NodeJS.ErrnoException
  return ['ENOSPC', 'EDQUOT', 'SQLITE_FULL'].includes(code) || isDiskFull(thrown.cause)
}

/** `where`: a file or folder on that disk. */
export const diskFullError = (where: string, cause: unknown): AppError =>
  new AppError('broken', "Jarvis' own disk is full, so nothing can be stored.", {
    cause,
    next: `Free some space on the disk of ${where}.`,
    details: { disk: 'full' },
  })
