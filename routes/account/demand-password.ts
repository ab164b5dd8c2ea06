/** Asks people for their password again before what a stolen session must not do. */

import { AppError } from '../../lib/base/errors.ts'
import { unconfirmedLogin } from '../../lib/safety/accounts/login.ts'
import type { AppContext } from '../context.ts'
import { recordRefusal } from '../http/audit-log.ts'
import { maybe } from '../http/fields.ts'
import { known } from '../http/form-errors.ts'
import { personIn } from '../http/request.ts'
import type { Ctx } from '../http/respond.ts'

/** Longest accepted password field, characters. */
const LONGEST = 10_000

/** The field of a form that needs the password of the person who sends it. */
export const ownPassword = () => ({
  password: maybe(LONGEST).meta({ description: 'Your own password' }),
  username: maybe(LONGEST).meta({ description: 'For password managers; not read' }),
})

/** The message of a login speaks of a name too, which these forms do not have. */
export const asOwnPassword = (error: AppError, field: string): AppError =>
  error.kind === 'unauthorized'
    ? new AppError('unauthorized', 'That is not your password.', { details: { field } })
    : error

/** Checks it like a login. Throws `unauthorized`, `busy`, or `forbidden` for tokens. */
export const demandPassword = async (c: Ctx, app: AppContext, password = ''): Promise<void> => {
  const { name, from } = personIn(c)
  if (password === '')
    throw new AppError('unauthorized', 'Enter your password to confirm this.', {
      details: { field: 'password' },
    })
  const proven = await known(app.auth.logins.prove({ name, password, from }))
  if (proven.error) {
    recordRefusal(c, app, 'password.check', proven.error)
    throw asOwnPassword(proven.error, 'password')
  }
  if (!proven.value.isConfirmed) throw unconfirmedLogin()
}
