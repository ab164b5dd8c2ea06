/**
 * What an account asks for after its password: a code of an authenticator app, a passkey, or either. A
 * recovery code replaces both.
 */
import type { Clock } from '../../../base/clock.ts'
import { openAppSecret, sealAppSecret } from '../../../base/db/app-secrets.ts'
import type { Db } from '../../../base/db/db.ts'
import { isRecoveryCode, type RecoveryCodes } from './recovery-codes.ts'
import { matchingStep } from './totp.ts'

export type FactorKind = 'app' | 'passkey'

export type SecondFactors = {
  /** Since when each is asked for, milliseconds since 1970; empty = the password is enough. */
  of(accountId: number): Partial<Record<FactorKind, number>>
  isAsked(accountId: number): boolean
  /** A restore without secrets leaves an app that is still asked for, but whose codes cannot be checked. */
  isAppLost(accountId: number): boolean
  /** Stores the secret of an app, if the code shows that the app has it. Replaces an earlier app. */
  addApp(accountId: number, secret: Buffer, code: string): boolean
  /** Asks for a passkey after the password from now on. */
  addPasskeys(accountId: number): void
  /** With the last factor, the recovery codes go too. */
  remove(accountId: number, kind: FactorKind): void
  /** Checks a code of the app or a recovery code, and names it. Neither is accepted twice. */
  check(accountId: number, typed: string): Promise<CodeKind | undefined>
}

export type CodeKind = 'authenticator app' | 'recovery code'

type Options = { db: Db; clock: Pick<Clock, 'now'>; recoveryCodes: RecoveryCodes }

type App = { secret: Buffer; last: number }

export const createSecondFactors = ({ db, clock, recoveryCodes }: Options): SecondFactors => {
  const since = (accountId: number) =>
    db.all<{ kind: FactorKind; since: number }>(
      'select kind, since from second_factors where account_id = ?',
      [accountId],
    )
  const add = (accountId: number, kind: FactorKind, secret?: Buffer, step?: number) =>
    db.run('insert or replace into second_factors values (?, ?, ?, ?, ?)', [
      accountId,
      kind,
      clock.now(),
      secret && sealAppSecret(db, secret),
      step,
    ])

  const findApp = (accountId: number): { secret: Buffer | undefined; last: number } | undefined => {
    const app = db.first<App>(
      `select secret, last_step as last from second_factors where account_id = ? and kind = 'app'`,
      [accountId],
    )
    return app && { ...app, secret: openAppSecret(db, app.secret) }
  }

  /** The step of the code is stored before the code counts, so that it is accepted only once. */
  const isAppCode = (accountId: number, typed: string): boolean => {
    const app = findApp(accountId)
    const step = app?.secret && matchingStep(app.secret, typed, { now: clock.now(), ...app })
    if (step === undefined) return false
    const used = `update second_factors set last_step = :step
      where account_id = :accountId and kind = 'app' and last_step < :step`
    return db.run(used, { accountId, step }).changes === 1
  }

  return {
    of: (accountId) => Object.fromEntries(since(accountId).map((row) => [row.kind, row.since])),
    isAsked: (accountId) => since(accountId).length > 0,
    isAppLost(accountId) {
      const app = findApp(accountId)
      return app !== undefined && !app.secret
    },
    addApp(accountId, secret, code) {
      const step = matchingStep(secret, code, { now: clock.now() })
      if (step === undefined) return false
      add(accountId, 'app', secret, step)
      return true
    },
    addPasskeys: (accountId) => void add(accountId, 'passkey'),
    remove(accountId, kind) {
      db.tx(() => {
        db.run('delete from second_factors where account_id = ? and kind = ?', [accountId, kind])
        if (since(accountId).length === 0)
          db.run('delete from recovery_codes where account_id = ?', [accountId])
      })
    },
    async check(accountId, typed) {
      if (!isRecoveryCode(typed))
        return isAppCode(accountId, typed.replace(/\s/g, '')) ? 'authenticator app' : undefined
      return (await recoveryCodes.use(accountId, typed)) ? 'recovery code' : undefined
    },
  }
}
