/** API keys of models: fixed, or read from the secret store for each use. */

import type { ApiKey } from '../../base/config/model-settings.ts'
import { toAppError } from '../../base/errors.ts'
import { ModelError } from './failures.ts'

/** Whether there is a key now; does not count as a use. */
export const hasKey = (key: ApiKey | undefined): boolean =>
  typeof key === 'object' ? key.exists() : Boolean(key)

/** The key, or undefined if there is none. Throws `ModelError` if it cannot be read. */
export const readKey = (key: ApiKey | undefined, usedBy: string): string | undefined => {
  if (typeof key !== 'object') return key
  try {
    return key.read(usedBy)
  } catch (error) {
    throw new ModelError('refused', `has no key: ${toAppError(error).message}`)
  }
}
