/** Reports that the database refuses writes, because its disk is full or for another reason. */

import { AppError, errorText, messageOf } from '../errors.ts'
import type { Bus } from '../event-bus.ts'
import type { Events } from '../events/types.ts'
import type { Log } from '../log.ts'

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
  let isTold = false
  let refusals = 0
  /** A write to another page proves nothing about a damaged one, so this lasts until a restart. */
  let isDamaged = false

  return {
    failure: () => message,
    refused(error) {
      const disk = error instanceof AppError ? error.details?.disk : undefined
      const text = error instanceof AppError ? errorText(error) : messageOf(error)
      message =
        disk === 'full'
          ? `${messageOf(error)} ${CONSEQUENCE}`
          : `Nothing can be stored: ${text} ${CONSEQUENCE}`
      isDamaged ||= disk === 'damaged'
      refusals += 1
      if (refusals === 1) log.error('db: nothing can be stored', { reason: messageOf(error) })
      if (isTold || (!disk && refusals < LASTING_REFUSALS)) return
      isTold = true
      bus.emit('disk.full', { text: disk === 'full' ? messageOf(error) : text })
    },
    stored() {
      if (message === undefined || isDamaged) return
      const wasTold = isTold
      message = undefined
      isTold = false
      refusals = 0
      log.info('db: storing again')
      if (wasTold) bus.emit('disk.back', {})
    },
  }
}

/** A lock of another program may pass, so it counts only after this many refusals in a row. */
const LASTING_REFUSALS = 6
const CONSEQUENCE = 'The pages are up to date, but new events are not stored.'

/** The result of a write, or of `instead` if the disk is full or takes no writes: people must still be able to log in and out. */
export const unlessFull = <T>(write: () => T, instead: () => T): T => {
  try {
    return write()
  } catch (thrown) {
    if (!isUnwritable(thrown)) throw thrown
    return instead()
  }
}

const isUnwritable = (thrown: unknown): boolean =>
  isDiskFull(thrown) ||
  (thrown instanceof AppError && (thrown.details?.disk !== undefined || isUnwritable(thrown.cause)))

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
