/** Makes an account with an invitation and logs its owner in. */
import * as z from 'zod'
import { AppError, errorText } from '../../lib/base/errors.ts'
import { paths } from '../../lib/base/urls.ts'
import { MIN_LENGTH } from '../../lib/safety/accounts/password.ts'
import { browserName } from '../../lib/safety/accounts/sessions.ts'
import { type InvitationPage, invitationPage } from '../../views/account/invitation.ts'
import { neverCompress } from '../compress.ts'
import type { AppContext } from '../context.ts'
import { record, recordRefusal } from '../http/audit-log.ts'
import { keepCookie } from '../http/cookies.ts'
import { statusOf } from '../http/errors.ts'
import { maybe, text } from '../http/fields.ts'
import { known } from '../http/form-errors.ts'
import { type Ctx, sendPage } from '../http/respond.ts'
import { route } from '../http/route.ts'
import { hourOf } from './login.ts'

export const showInvitation = route(
  {
    method: 'get',
    path: paths.invitation(),
    scope: 'none',
    summary: 'The form for an account by invitation.',
    query: () => z.object({ code: z.string().default('').meta({ description: 'From the link.' }) }),
    types: ['text/html'],
  },
  ({ c, query: { code } }, app) => invitationForm(c, app, { code }),
)

/** Longest accepted field, characters. */
const LONGEST = 10_000

export const acceptInvitation = route(
  {
    method: 'post',
    path: paths.invitation(),
    scope: 'none',
    summary: 'Makes the account and opens a session.',
    body: () =>
      z.strictObject({
        code: text(LONGEST).default('').meta({ description: 'From the link' }),
        name: text(LONGEST).default('').meta({ description: 'The account' }),
        password: text(LONGEST).default('').meta({ description: 'Its password' }),
        again: maybe(LONGEST).meta({ description: 'The password once more' }),
      }),
    status: 303,
    outcomes: {
      401: 'The link was used, withdrawn or has expired.',
      429: 'Too many tries; Retry-After says when.',
    },
    again: ({ c, error, typed }, app) => {
      const status = statusOf[error.kind] as 401 | 409 | 422 | 429
      const { code = '', name } = typed
      return invitationForm(c, app, { code, name, fault: errorText(error) }, status)
    },
  },
  async ({ c, body: { code, name, password, again } }, app) => {
    if (again !== undefined && again !== password)
      throw new AppError('invalid', 'The passwords do not match.', { details: { field: 'again' } })
    const { from } = c.get('client')
    const made = await known(app.auth.invitations.accept({ code, name, password, from }))
    if (made.error) {
      recordRefusal(c, app, 'invitation', made.error)
      throw made.error
    }
    const { role, madeBy } = made.value
    record(c, app, 'invitation', 'done', { who: made.value.name, role, by: madeBy ?? undefined })
    const browser = browserName(c.req.header('user-agent') ?? '')
    const who = { ...made.value, isConfirmed: true }
    const { session } = app.auth.logins.enter(who, { from, browser })
    keepCookie(c, 'session', session.secret, app.auth.sessions.maxAgeS)
    return c.redirect(paths.hud(), 303)
  },
)

const invitationForm = (
  c: Ctx,
  app: AppContext,
  page: Pick<InvitationPage, 'code' | 'name' | 'fault'>,
  status: 200 | 401 | 409 | 422 | 429 = 200,
) => {
  neverCompress(c)
  const invitation = app.auth.invitations.find(page.code)
  const model = {
    ...page,
    ...hourOf(app),
    minLength: MIN_LENGTH,
    invitation: invitation && { role: invitation.role, by: invitation.madeBy },
  }
  return sendPage(c, app, {
    ...invitationPage(model),
    status: invitation || status !== 200 ? status : 404,
  })
}
