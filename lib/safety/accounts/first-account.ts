/**
 * Creates the first account with a one-time code that is printed on the console. Runs in one
 * transaction, so that only one of several simultaneous requests succeeds.
 */

import type { Clock } from '../../base/clock.ts'
import type { Db } from '../../base/db/db.ts'
import { AppError } from '../../base/errors.ts'
import type { Bus } from '../../base/event-bus.ts'
import type { Events } from '../../base/events/types.ts'
import { type Account, type Accounts, insertAccount, preparedAccount } from './accounts.ts'
import { type LoginThrottle, network } from './login-throttle.ts'
import type { Passwords } from './password.ts'
import { fingerprint, newSecret, type Random } from './secret.ts'

export type Welcome = {
  /** True while there is no account. */
  isOpen(): boolean
  /**
   * The code for the console; undefined once there is an account. Each start creates a new one,
   * because only its hash is stored.
   */
  code(): string | undefined
  /** This needs no throttle, because it logs nothing and a code of 256 bits cannot be guessed. */
  isRight(code: string): boolean
  /**
   * Throws `unauthorized` (wrong code), `busy` with `retryAfter`, `conflict` (too late) or
   * `invalid`.
   */
  accept(request: { code: string; name: string; password: string; from: string }): Promise<Account>
}

type Options = {
  db: Db
  clock: Pick<Clock, 'now'>
  bus?: Pick<Bus<Events>, 'emit'> | undefined
  random: Random
  passwords: Passwords
  tries: LoginThrottle
  accounts: Accounts
}

export const createWelcome = (options: Options): Welcome => {
  const { db, clock, bus, random, passwords, tries, accounts } = options
  let currentCode: string | undefined
  const isOpen = () => accounts.list().length === 0
  const isRight = (code: string) =>
    db.first('select 1 from welcome_code where hash = ?', [fingerprint(code)]) !== undefined

  const demandOpen = () => {
    if (!isOpen())
      throw new AppError(
        'conflict',
        'There is already an account, so this link is no longer valid.',
        {
          next: 'Log in. If you forgot the password, run this on the host: jarvis user password NAME',
        },
      )
  }
  const demandCode = (code: string, from: string) => {
    // The code has 256 bits and cannot be guessed; the delay only keeps attempts from filling the
    // log.
    const keys = [`address ${network(from)}`]
    const count = tries.claim(keys)
    if (isRight(code)) return tries.clear(keys)
    bus?.emit('session.refused', { from, tries: count })
    throw new AppError('unauthorized', 'The code is wrong.', {
      next: 'Use the link that was printed on the console at the last start. Each start prints a new one.',
    })
  }

  return {
    isOpen,
    isRight,
    code() {
      if (!isOpen()) return undefined
      if (currentCode && isRight(currentCode)) return currentCode
      currentCode = newSecret(random)
      db.run('insert or replace into welcome_code (id, hash, made_at) values (1, ?, ?)', [
        fingerprint(currentCode),
        clock.now(),
      ])
      return currentCode
    },
    async accept({ code, name, password, from }) {
      demandOpen()
      demandCode(code, from)
      const hash = await preparedAccount(passwords, name.trim(), password)
      return db.tx(() => {
        // Checked again inside the transaction.
        demandOpen()
        if (!isRight(code)) throw new AppError('unauthorized', 'The code is wrong.')
        return insertAccount(db, { name: name.trim() }, hash, clock.now())
      })
    },
  }
}
