/** Creates random secrets and hashes them for storage. */
import { createHash, randomBytes } from 'node:crypto'

/** Returns `n` random bytes; tests pass their own. */
export type Random = (n: number) => Buffer

export const strongRandom: Random = (n) => randomBytes(n)

/** 256 bits as 43 characters that need no quoting in URLs, cookies and shells. */
export const newSecret = (random: Random): string => random(32).toString('base64url')

/** A short public id (72 bits) that cannot be used to log in. */
export const newId = (random: Random): string => random(9).toString('base64url')

/**
 * The stored hash of a secret. SHA-256 is enough for 256 random bits, and a lookup by hash leaks
 * nothing useful through its timing.
 */
export const fingerprint = (secret: string): Buffer => createHash('sha256').update(secret).digest()

/** Records a use and ignores errors, so that reading still works on a full disk. */
export const ignoreErrors = (write: () => void): void => {
  try {
    write()
  } catch {
    return
  }
}
