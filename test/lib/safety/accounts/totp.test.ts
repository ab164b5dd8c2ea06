import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  appLink,
  base32,
  codeAt,
  matchingStep,
  stepAt,
} from '../../../../lib/safety/accounts/factors/totp.ts'
import { NOON } from '../../../support/clock.ts'

const totp = suite('one-time codes')

const secret = Buffer.from('12345678901234567890')

/** RFC 6238, appendix B: the last six digits of the codes for SHA-1. */
const vectors: [seconds: number, code: string][] = [
  [59, '287082'],
  [1111111109, '081804'],
  [1111111111, '050471'],
  [1234567890, '005924'],
  [2000000000, '279037'],
  [20000000000, '353130'],
]

totp('the codes are those of RFC 6238', () => {
  for (const [seconds, code] of vectors) assert.is(codeAt(secret, stepAt(seconds * 1000)), code)
})

totp('the code before and the next one are accepted, further ones are not', () => {
  const step = stepAt(NOON)
  const accepted = [-2, -1, 0, 1, 2].map((d) =>
    matchingStep(secret, codeAt(secret, step + d), { now: NOON }),
  )
  assert.equal(accepted, [undefined, step - 1, step, step + 1, undefined])
})

totp('a code is not accepted again, nor an older one', () => {
  const step = stepAt(NOON)
  const at = (d: number, last: number) =>
    matchingStep(secret, codeAt(secret, step + d), { now: NOON, last })
  assert.is(at(0, step), undefined)
  assert.is(at(-1, step), undefined)
  assert.is(at(1, step), step + 1)
})

totp('only six digits are a code', () => {
  for (const typed of ['', '12345', '1234567', 'abcdef', '١٢٣٤٥٦', '12 345'])
    assert.is(matchingStep(secret, typed, { now: NOON }), undefined, typed)
})

totp('the link for apps carries the secret in base32', () => {
  assert.is(base32(secret), 'GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ')
  assert.is(
    appLink('jörg', secret),
    'otpauth://totp/Jarvis:j%C3%B6rg?secret=GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ&issuer=Jarvis',
  )
})

totp.run()
