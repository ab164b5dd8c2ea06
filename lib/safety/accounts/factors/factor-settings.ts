/** Changes to the factors of an account, by its owner. All of them need the password. */
import { AppError } from '../../../base/errors.ts'
import type { Bus } from '../../../base/event-bus.ts'
import type { Events } from '../../../base/events/types.ts'
import type { Account } from '../accounts.ts'
import type { Random } from '../secret.ts'
import type { Passkey, PasskeyOptions, Passkeys } from './passkeys.ts'
import type { RecentPasswords } from './recent-password.ts'
import type { RecoveryCodes } from './recovery-codes.ts'
import type { SealedSteps } from './sealed-steps.ts'
import type { FactorKind, SecondFactors } from './second-factors.ts'
import { SECRET_BYTES } from './totp.ts'
import type { PasskeySite } from './web-authn.ts'

/** The person, and the browser session in which the password was entered. */
export type FactorOwner = { account: Account; session: string }

type AppSettings = {
  /** A new secret for an authenticator app, sealed for the browser until the app is confirmed. */
  beginApp(owner: FactorOwner): string
  /** The secret in such a step, for the page that shows it to its owner. */
  secretIn(step: string | undefined, account: Account): Buffer | undefined
  /** Throws `invalid` for a wrong code. Returns recovery codes if there were none. */
  finishApp(
    step: string | undefined,
    owner: FactorOwner,
    code: string,
  ): Promise<string[] | undefined>
}

type PasskeySettings = {
  passkeyOptions(
    owner: FactorOwner,
    site: PasskeySite,
  ): Promise<{ options: PasskeyOptions; step: string }>
  addPasskey(
    step: string | undefined,
    owner: FactorOwner,
    made: { name: string; response: string; site: PasskeySite },
  ): Promise<Passkey>
  /** With the last passkey, none is asked for after the password any more. */
  removePasskey(owner: FactorOwner, id: string): Passkey
}

export type FactorSettings = AppSettings &
  PasskeySettings & {
    /** Asks for a passkey after the password. Returns recovery codes if there were none. */
    askForPasskey(owner: FactorOwner): Promise<string[] | undefined>
    /** Stops asking for one of the second factors. */
    remove(owner: FactorOwner, kind: FactorKind): void
    newRecoveryCodes(owner: FactorOwner): Promise<string[]>
  }

/** What the browser keeps while a factor is set up. */
export type SetUpStep = { account: number; secret?: string; challenge?: string }

type Options = {
  random: Random
  bus?: Pick<Bus<Events>, 'emit'> | undefined
  steps: SealedSteps<SetUpStep>
  recentPasswords: Pick<RecentPasswords, 'demand'>
  secondFactors: SecondFactors
  recoveryCodes: RecoveryCodes
  passkeys: Passkeys
}

const names: Record<FactorKind, string> = {
  app: 'authenticator app',
  passkey: 'passkey after the password',
}

export const createFactorSettings = (options: Options): FactorSettings => {
  const { bus, recentPasswords, secondFactors, recoveryCodes, passkeys, steps } = options
  const shared: Shared = {
    ...options,
    tell: (change, { name }, factor) =>
      bus?.emit(`factor.${change}`, { account: name, factor, by: name }),
    codesIfNone: async ({ id }) =>
      recoveryCodes.count(id) === 0 ? recoveryCodes.make(id) : undefined,
    stepOf(text, { id }) {
      const step = steps.open(text)
      return step?.account === id ? step : undefined
    },
  }
  return {
    ...appSettings(shared),
    ...passkeySettings(shared),
    async askForPasskey({ account, session }) {
      recentPasswords.demand(session)
      if (passkeys.list(account.id).length === 0)
        throw new AppError('conflict', 'There is no passkey yet.', { next: 'Add one first.' })
      secondFactors.addPasskeys(account.id)
      shared.tell('added', account, names.passkey)
      return shared.codesIfNone(account)
    },
    remove({ account, session }, kind) {
      recentPasswords.demand(session)
      secondFactors.remove(account.id, kind)
      shared.tell('removed', account, names[kind])
    },
    async newRecoveryCodes({ account, session }) {
      recentPasswords.demand(session)
      const codes = await recoveryCodes.make(account.id)
      shared.tell('added', account, 'recovery codes')
      return codes
    },
  }
}

type Shared = Options & {
  tell(change: 'added' | 'removed', account: Account, factor: string): void
  codesIfNone(account: Account): Promise<string[] | undefined>
  /** The step, if it belongs to this account. */
  stepOf(text: string | undefined, account: Account): SetUpStep | undefined
}

const appSettings = (shared: Shared): AppSettings => {
  const { random, steps, recentPasswords, secondFactors, tell, codesIfNone, stepOf } = shared
  const secretIn: AppSettings['secretIn'] = (text, account) => {
    const secret = stepOf(text, account)?.secret
    return secret === undefined ? undefined : Buffer.from(secret, 'base64')
  }
  return {
    secretIn,
    beginApp({ account, session }) {
      recentPasswords.demand(session)
      return steps.seal({ account: account.id, secret: random(SECRET_BYTES).toString('base64') })
    },
    async finishApp(text, { account, session }, code) {
      recentPasswords.demand(session)
      const secret = secretIn(text, account)
      if (!text || !secret) throw expired()
      if (!secondFactors.addApp(account.id, secret, code.replace(/\s/g, ''))) throw wrongCode()
      steps.use(text)
      tell('added', account, names.app)
      return codesIfNone(account)
    },
  }
}

const passkeySettings = (shared: Shared): PasskeySettings => {
  const { steps, recentPasswords, secondFactors, passkeys, tell, stepOf } = shared
  return {
    async passkeyOptions({ account, session }, site) {
      recentPasswords.demand(session)
      const options = await passkeys.optionsForNew(account, site)
      const { challenge } = options
      return { options, step: steps.seal({ account: account.id, challenge }) }
    },
    async addPasskey(text, { account, session }, { name, response, site }) {
      recentPasswords.demand(session)
      const challenge = stepOf(text, account)?.challenge
      if (!text || !challenge || !steps.use(text)) throw expired()
      const passkey = await passkeys.add(account, name, { response, challenge, site })
      tell('added', account, 'passkey')
      return passkey
    },
    removePasskey({ account, session }, id) {
      recentPasswords.demand(session)
      const passkey = passkeys.remove(account.id, id)
      if (passkeys.list(account.id).length === 0) secondFactors.remove(account.id, 'passkey')
      tell('removed', account, 'passkey')
      return passkey
    },
  }
}

const expired = () =>
  new AppError('invalid', 'This took too long, or was finished already.', { next: 'Start over.' })

const wrongCode = () =>
  new AppError('invalid', 'The code is wrong.', {
    next: 'Type the newest one. If it stays wrong, the clock of the phone or of this server is not right.',
    details: { field: 'code' },
  })
