/** Finds SSH hosts by name, alias or address, ignoring case. */

import type { SshHost } from '../../base/config/connections.ts'
import { AppError } from '../../base/errors.ts'
import { nearest } from '../../base/suggest.ts'

/** Throws `not-found` with the known names. */
export const findHost = (hosts: readonly SshHost[], wanted: string): SshHost => {
  const word = wanted.toLowerCase()
  const found =
    hosts.find((h) => h.name.toLowerCase() === word) ??
    hosts.find((h) => h.aliases.some((alias) => alias.toLowerCase() === word)) ??
    hosts.find((h) => h.address.toLowerCase() === word)
  if (found) return found
  const names = hosts.map((h) => h.name)
  const suggestion = nearest(wanted, names)
  throw new AppError('not-found', `There is no host ${wanted}.`, {
    next:
      (suggestion ? `Did you mean ${suggestion}? ` : '') +
      (names.length > 0 ? `Known hosts: ${names.join(', ')}.` : 'No host is configured.'),
  })
}
