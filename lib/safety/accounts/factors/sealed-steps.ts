/**
 * A login that is not finished yet is kept by the browser, encrypted, not by the server: strangers can begin
 * any number of logins without filling memory or disk. The key lasts until the server stops.
 */
import { createCipheriv, createDecipheriv } from 'node:crypto'
import { type Clock, isWithin, minutes } from '../../../base/clock.ts'
import type { Random } from '../secret.ts'

export type SealedSteps<Step> = {
  /** Text for a cookie, valid for ten minutes. */
  seal(step: Step): string
  /** The step, unless the text is forged, too old, used, or of another start of the server. */
  open(text: string | undefined): Step | undefined
  /** Marks a text as used. Returns false if it was used before. */
  use(text: string): boolean
}

/** How long an unfinished login is valid. */
export const STEP_LASTS = minutes(10)

const IV_BYTES = 12
const TAG_BYTES = 16

export const createSealedSteps = <Step extends object>({
  clock,
  random,
}: {
  clock: Pick<Clock, 'now'>
  random: Random
}): SealedSteps<Step> => {
  const key = random(32)
  /** Used texts by their random part, with the time at which they expire by themselves. */
  const used = new Map<string, number>()
  const idOf = (text: string) =>
    Buffer.from(text, 'base64url').subarray(0, IV_BYTES).toString('base64url')

  const decrypted = (text: string): { at: number; step: Step } | undefined => {
    const bytes = Buffer.from(text, 'base64url')
    if (bytes.length <= IV_BYTES + TAG_BYTES) return undefined
    const decipher = createDecipheriv('aes-256-gcm', key, bytes.subarray(0, IV_BYTES))
    decipher.setAuthTag(bytes.subarray(IV_BYTES, IV_BYTES + TAG_BYTES))
    try {
      const body = decipher.update(bytes.subarray(IV_BYTES + TAG_BYTES))
      return JSON.parse(Buffer.concat([body, decipher.final()]).toString())
    } catch {
      return undefined
    }
  }

  return {
    seal(step) {
      const iv = random(IV_BYTES)
      const cipher = createCipheriv('aes-256-gcm', key, iv)
      const body = cipher.update(JSON.stringify({ at: clock.now(), step }))
      const last = cipher.final()
      return Buffer.concat([iv, cipher.getAuthTag(), body, last]).toString('base64url')
    },
    open(text) {
      const found = text === undefined ? undefined : decrypted(text)
      if (!found || !isWithin(found.at, STEP_LASTS, clock.now())) return undefined
      return used.has(idOf(text!)) ? undefined : found.step
    },
    use(text) {
      const id = idOf(text)
      if (used.has(id)) return false
      for (const [old, until] of used) if (until <= clock.now()) used.delete(old)
      used.set(id, clock.now() + STEP_LASTS)
      return true
    },
  }
}
