/**
 * From a proven password to a session: asks for the second factor where the account has one. Logins with a
 * passkey or at a provider end here too, so that all of them follow the same rules.
 */

import type { Db } from '../../../base/db/db.ts'
import { AppError } from '../../../base/errors.ts'
import type { Account, Accounts } from '../accounts.ts'
import { type AttemptCounter, countAttempt } from '../count-attempt.ts'
import {
  type LoginRequest,
  type Logins,
  type OpenedSession,
  type Proven,
  throttleKeys,
} from '../login.ts'
import { network } from '../login-throttle.ts'
import type { UnconfirmedLogins } from '../unconfirmed.ts'
import type { PasskeyOptions, Passkeys } from './passkeys.ts'
import type { SealedSteps } from './sealed-steps.ts'
import type { SecondFactors } from './second-factors.ts'
import type { PasskeySite } from './web-authn.ts'

/** What has been proven: `password`, `passkey`, the name of the provider. */
export type LoginProof = {
  with: string
  next?: string | undefined
  isRemembered?: boolean | undefined
}

/** What the browser keeps between two steps, sealed. */
export type LoginStep = { challenge?: string | undefined } & (
  | {
      who: Proven
      proof: LoginProof
      /** When the login was made, if it waits for a confirmation; see lib/safety/accounts/unconfirmed.ts. */
      waitsSince?: number | undefined
    }
  | { who?: undefined }
)

type LoginOrigin = Pick<LoginRequest, 'from' | 'browser'>
export type Finished = OpenedSession & LoginProof

export type LoginSteps = {
  /** Opens a session, or returns the step that the browser has to keep until the second factor. */
  proceed(who: Proven, proof: LoginProof, place: LoginOrigin): Finished | { step: string }
  /** The account that waits for its second factor; undefined if the step has expired. */
  waiting(step: string | undefined): Account | undefined
  /** Takes a code of the app or a recovery code. Throws `unauthorized` or `busy`. */
  finishWithCode(step: string | undefined, typed: string, place: LoginOrigin): Promise<Finished>
  /** Asks for a passkey: after a password for one of that account, else for any. */
  passkeyOptions(
    step: string | undefined,
    site: PasskeySite,
  ): Promise<{ options: PasskeyOptions; step: string }>
  /** Takes the browser's answer. Throws `unauthorized` or `busy`. */
  finishWithPasskey(
    step: string | undefined,
    answer: { response: string; site: PasskeySite; isRemembered?: boolean | undefined },
    place: LoginOrigin,
  ): Promise<Finished>
}

type Options = AttemptCounter & {
  db: Db
  steps: SealedSteps<LoginStep>
  accounts: Accounts
  logins: Pick<Logins, 'enter'>
  unconfirmed: Pick<UnconfirmedLogins, 'isNewAccount' | 'since'>
  secondFactors: SecondFactors
  passkeys: Passkeys
}

export const createLoginSteps = (options: Options): LoginSteps => {
  const { db, steps, accounts, logins, unconfirmed, secondFactors, passkeys } = options

  const waitsSince = ({ id, isConfirmed }: Proven) =>
    isConfirmed ? undefined : unconfirmed.since(id)

  /** A step is void if the account was removed or has a new password, or if the login was refused. */
  const opened = (text: string | undefined) => {
    const step = steps.open(text)
    if (!step?.who) return step
    const { who } = step
    const account = accounts.find(who.name)
    const isSame = account?.id === who.id && account.passwordAt === who.passwordAt
    return isSame && step.waitsSince === waitsSince(who) ? step : undefined
  }

  const enter = (who: Proven, proof: LoginProof, place: LoginOrigin): Finished => ({
    ...logins.enter(who, { ...place, with: proof.with, isRemembered: proof.isRemembered }),
    ...proof,
  })
  /** Each step opens one session. */
  const finish = (step: string, who: Proven, proof: LoginProof, place: LoginOrigin): Finished => {
    if (!steps.use(step)) throw expired()
    return enter(who, proof, place)
  }

  return {
    proceed: (who, proof, place) =>
      secondFactors.isAsked(who.id)
        ? { step: steps.seal({ who, proof, waitsSince: waitsSince(who) }) }
        : enter(who, proof, place),
    waiting: (step) => opened(step)?.who,
    async finishWithCode(text, typed, place) {
      const step = opened(text)
      if (!text || !step?.who) throw expired()
      const { who, proof } = step
      const { from } = place
      const keys = throttleKeys(db, who.name, from).map((key) => `code ${key}`)
      const kind = await countAttempt(options, { keys, from }, async () => {
        const found = await secondFactors.check(who.id, typed)
        if (found) return found
        throw new AppError('unauthorized', 'The code is wrong, too old or already used.')
      })
      return finish(text, who, withFactor(proof, kind), place)
    },
    async passkeyOptions(text, site) {
      const step = opened(text)
      const options = await passkeys.optionsToLogIn(site, step?.who?.id)
      const { challenge } = options
      return { options, step: steps.seal(step?.who ? { ...step, challenge } : { challenge }) }
    },
    async finishWithPasskey(text, { isRemembered, ...answer }, place) {
      const step = opened(text)
      if (!text || !step?.challenge) throw expired()
      const { challenge } = step
      const { from } = place
      const keys = [`address ${network(from)}`]
      const passkey = await countAttempt(options, { keys, from }, () =>
        passkeys.check({ ...answer, challenge }, step.who?.id),
      )
      if (step.who) return finish(text, step.who, withFactor(step.proof, 'passkey'), place)
      const account = accounts.list().find(({ id }) => id === passkey.accountId)!
      const isConfirmed = !unconfirmed.isNewAccount(account.id)
      return finish(text, { ...account, isConfirmed }, { with: 'passkey', isRemembered }, place)
    },
  }
}

const withFactor = (proof: LoginProof, factor: string): LoginProof => ({
  ...proof,
  with: `${proof.with}, ${factor}`,
})

const expired = () =>
  new AppError('unauthorized', 'This login took too long, or was finished already.', {
    next: 'Start over.',
  })
