/** Time-based one-time codes (RFC 6238: SHA-1, 30 seconds, 6 digits), as authenticator apps make them. */
import { HOTP, Secret, TOTP } from 'otpauth'

/** Length of a secret (RFC 4226, section 4). */
export const SECRET_BYTES = 20

const toSecret = (bytes: Buffer): Secret => Secret.fromHex(bytes.toString('hex'))

/** The code of a time step. */
export const codeAt = (secret: Buffer, step: number): string =>
  HOTP.generate({ secret: toSecret(secret), counter: step })

export const stepAt = (now: number): number => TOTP.counter({ timestamp: now })

/**
 * The time step whose code was typed: the current one, or the one before or after, because clocks differ.
 * Steps up to `last` are not accepted again. Undefined if the code is wrong.
 */
export const matchingStep = (
  secret: Buffer,
  typed: string,
  { now, last = -1 }: { now: number; last?: number | undefined },
): number | undefined => {
  if (!/^\d{6}$/.test(typed)) return undefined
  const delta = TOTP.validate({ token: typed, secret: toSecret(secret), timestamp: now, window: 1 })
  if (delta === null) return undefined
  const step = stepAt(now) + delta
  return step > last ? step : undefined
}

export const base32 = (bytes: Buffer): string => toSecret(bytes).base32

/** The link in the QR code. Apps show the product and the account. */
export const appLink = (account: string, secret: Buffer): string =>
  `otpauth://totp/Jarvis:${encodeURIComponent(account)}?secret=${base32(secret)}&issuer=Jarvis`
