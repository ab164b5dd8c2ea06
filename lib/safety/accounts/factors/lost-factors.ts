/** Takes a lost second factor away, on the host. Needs a password, like every decision of a person there. */
import { AppError } from '../../../base/errors.ts'
import type { Bus } from '../../../base/event-bus.ts'
import type { Events } from '../../../base/events/types.ts'
import type { Account, Accounts } from '../accounts.ts'
import { type LoginRequest, type Logins, type Proven, unconfirmedLogin } from '../login.ts'
import type { SecondFactors } from './second-factors.ts'

export type LostFactors = {
  /**
   * The password alone then opens the account. `proof` is the password of the account itself, or of an
   * admin. Throws `not-found`, `unauthorized`, `busy`, or `forbidden` for other accounts and for passwords
   * that are not confirmed yet.
   */
  remove(
    name: string,
    proof: Pick<LoginRequest, 'name' | 'password' | 'from'>,
  ): Promise<{ account: Account; by: Proven }>
}

type Options = {
  bus?: Pick<Bus<Events>, 'emit'> | undefined
  accounts: Pick<Accounts, 'find'>
  logins: Pick<Logins, 'prove'>
  secondFactors: Pick<SecondFactors, 'isAsked' | 'remove'>
}

export const createLostFactors = (options: Options): LostFactors => ({
  async remove(name, proof) {
    const { bus, accounts, logins, secondFactors } = options
    const by = await logins.prove(proof)
    if (!by.isConfirmed) throw unconfirmedLogin()
    const account = accounts.find(name)
    if (!account) throw new AppError('not-found', 'There is no account with this name.')
    if (by.id !== account.id && by.role !== 'admin')
      throw new AppError('forbidden', 'This needs the password of that account or of an admin.')
    if (!secondFactors.isAsked(account.id))
      throw new AppError('conflict', `${account.name} has no second factor.`)
    secondFactors.remove(account.id, 'app')
    secondFactors.remove(account.id, 'passkey')
    bus?.emit('factor.removed', { account: account.name, factor: 'second factor', by: by.name })
    return { account, by }
  },
})
