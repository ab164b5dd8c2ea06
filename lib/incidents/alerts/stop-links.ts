/**
 * Codes for links that press STOP without a login. A code is random, works once, and expires; the
 * database has only its hash, so that a copy of the database presses nothing.
 */
import { createHash, randomBytes } from 'node:crypto'
import { type Clock, days } from '../../base/clock.ts'
import type { Db } from '../../base/db/db.ts'

/** People read mail on the next day, too. */
const LIFETIME_MS = days(2)

const hashOf = (code: string) => createHash('sha256').update(code).digest()

export type StopLinks = ReturnType<typeof createStopLinks>

export const createStopLinks = ({ db, clock }: { db: Db; clock: Pick<Clock, 'now'> }) => ({
  create(): string {
    const code = randomBytes(24).toString('base64url')
    db.run('delete from stop_links where expires_at <= ?', [clock.now()])
    db.run('insert into stop_links values (?, ?)', [hashOf(code), clock.now() + LIFETIME_MS])
    return code
  },
  isValid: (code: string): boolean =>
    db.first('select 1 from stop_links where hash = ? and expires_at > ?', [
      hashOf(code),
      clock.now(),
    ]) !== undefined,
  /** True only once for each code. */
  use: (code: string): boolean =>
    db.run('delete from stop_links where hash = ? and expires_at > ?', [hashOf(code), clock.now()])
      .changes === 1,
})
