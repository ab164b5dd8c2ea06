/** For forms: errors that a person can correct are shown on the page with the form. */
import { AppError, type AppErrorKind } from '../../lib/base/errors.ts'
import type { Ctx } from './respond.ts'

const correctable = new Set<AppErrorKind>([
  'unauthorized',
  'invalid',
  'conflict',
  'busy',
  'not-found',
])

export const canRetry = ({ kind }: AppError): boolean => correctable.has(kind)

/** Sets `Retry-After` if the error says when to try again. */
export const retryAfter = (c: Ctx, { details }: AppError): void => {
  if (details?.retryAfter) c.header('Retry-After', details.retryAfter)
}

export type FormAttempt<T> = { value: T; error?: undefined } | { error: AppError }

/** The value, or the error that it failed with. Internal errors are thrown. */
export const known = async <T>(work: Promise<T>): Promise<FormAttempt<T>> => {
  try {
    return { value: await work }
  } catch (error) {
    if (error instanceof AppError && canRetry(error)) return { error }
    throw error
  }
}
