/**
 * Logins at an OpenID Connect provider. The browser keeps the unfinished login, sealed, so that only the
 * browser that began it can finish it.
 */

import type { ProviderSettings } from '../../../base/config/login.ts'
import { AppError } from '../../../base/errors.ts'
import type { Account, Accounts } from '../accounts.ts'
import { type AttemptCounter, countAttempt } from '../count-attempt.ts'
import type { FactorOwner } from '../factors/factor-settings.ts'
import type { SealedSteps } from '../factors/sealed-steps.ts'
import type { Proven } from '../login.ts'
import { network } from '../login-throttle.ts'
import type { UnconfirmedLogins } from '../unconfirmed.ts'
import type { Identities } from './identities.ts'
import type { OpenId, OpenIdChallenge } from './open-id.ts'

/** `redirect`: the address here to which the provider returns. */
export type ProviderStep = {
  redirect: string
  checks: OpenIdChallenge
  next?: string | undefined
  /** Connects this account instead of logging in. */
  connect?: { account: string; session: string } | undefined
}

export type LoginProvider = {
  name: string
  identities: Pick<Identities, 'disconnect' | 'of'>
  /** The address at the provider, and what the browser keeps meanwhile. */
  begin(request: {
    redirect: string
    next?: string | undefined
    connect?: FactorOwner | undefined
  }): Promise<{ url: string; step: string }>
  /**
   * Reads the query with which the provider has returned. `session` is that of the browser. Throws errors
   * that name the next step.
   */
  finish(
    step: string | undefined,
    answer: { query: string; from: string; session?: string | undefined },
  ): Promise<{ who: Proven; next?: string | undefined; isConnected: boolean }>
}

type Options = AttemptCounter & {
  settings: ProviderSettings
  steps: SealedSteps<ProviderStep>
  accounts: Pick<Accounts, 'find'>
  identities: Identities
  unconfirmed: Pick<UnconfirmedLogins, 'isNewAccount'>
}

export const createProvider = (options: Options): LoginProvider => {
  const { settings, steps, accounts, identities, unconfirmed } = options
  let client: Promise<OpenId> | undefined
  const openId = () => {
    client ??= import('./open-id.ts').then(({ createOpenId }) => createOpenId(settings))
    return client
  }
  const proven = (account: Account): Proven => ({
    ...account,
    isConfirmed: !unconfirmed.isNewAccount(account.id),
  })

  return {
    name: settings.name,
    identities,
    async begin({ redirect, next, connect }) {
      const { url, checks } = await (await openId()).begin(redirect)
      const owner = connect && { account: connect.account.name, session: connect.session }
      return { url, step: steps.seal({ redirect, checks, next, connect: owner }) }
    },
    async finish(text, { query, from, session }) {
      const keys = [`address ${network(from)}`]
      return countAttempt(options, { keys, from }, async () => {
        const step = steps.open(text)
        if (!text || !step || !steps.use(text)) throw foreign()
        const person = await (await openId()).finish(step.redirect + query, step.checks)
        const { connect, next } = step
        if (!connect)
          return { who: proven(await identities.admit(person)), next, isConnected: false }
        const account = accounts.find(connect.account)
        if (!account || session !== connect.session) throw foreign()
        identities.connect(person, account)
        return { who: proven(account), next, isConnected: true }
      })
    },
  }
}

const foreign = () =>
  new AppError('unauthorized', 'This answer does not belong to a login of this browser.', {
    next: 'Start over.',
  })
