import { hours } from '../../base/clock.ts'
import { AppError } from '../../base/errors.ts'
import { parseDuration } from '../../base/input/values.ts'

/**
 * Parses a lifetime such as `12h`, `30d`, `8w` or `1y` into ms; undefined for an empty text or
 * `never`. Throws `invalid`.
 */
export const parseLifetime = (text: string | undefined): number | undefined => {
  const request = (text ?? '').trim()
  if (request === '' || request.toLowerCase() === 'never') return undefined
  const ms = parseDuration(request)
  // `6m` is more likely meant as months than as minutes.
  if (ms === undefined || ms < hours(1))
    throw new AppError('invalid', 'This is not a valid lifetime.', {
      next: 'Use 12h, 30d, 8w, 1y or never.',
      details: { field: 'expires' },
    })
  return ms
}
