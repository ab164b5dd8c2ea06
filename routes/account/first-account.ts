/** Creates the first account with the code that the console printed. */
import * as z from 'zod'
import { AppError, errorText } from '../../lib/base/errors.ts'
import { paths } from '../../lib/base/urls.ts'
import { MIN_LENGTH } from '../../lib/safety/accounts/password.ts'
import { browserName } from '../../lib/safety/accounts/sessions.ts'
import { type WelcomePage, welcomePage } from '../../views/account/first-account.ts'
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

export const showWelcome = route(
  {
    method: 'get',
    path: paths.welcome(),
    scope: 'none',
    summary: 'The form for the first account.',
    query: () =>
      z.object({
        code: z
          .string()
          .default('')
          .meta({ description: 'The one-time code that the console printed.' }),
      }),
    types: ['text/html'],
  },
  ({ c, query: { code } }, app) => {
    const { welcome } = app.auth
    if (!welcome.isOpen()) return c.redirect(paths.login(), 303)
    if (code === '' || welcome.isRight(code)) return welcomeForm(c, app, { code })
    return welcomeForm(c, app, {
      code: '',
      fault:
        'This link is no longer valid. Open the link that Jarvis printed at its last start, or enter its code here.',
    })
  },
)

/** Longest accepted field, characters. */
const LONGEST = 10_000

export const createAccount = route(
  {
    method: 'post',
    path: paths.welcome(),
    scope: 'none',
    summary: 'Creates the first account.',
    body: () =>
      z.strictObject({
        code: text(LONGEST).default('').meta({ description: 'The one-time code' }),
        name: text(LONGEST).default('').meta({ description: 'The account' }),
        password: text(LONGEST).default('').meta({ description: 'Its password' }),
        again: maybe(LONGEST).meta({ description: 'The password once more' }),
      }),
    status: 303,
    outcomes: {
      401: 'The code is wrong or was used already.',
      429: 'Too many tries; Retry-After says when.',
    },
    again: ({ c, error, typed }, app) => {
      // A wrong code is not put back into the form, because the field is hidden once it has a
      // value.
      const code = error.kind === 'unauthorized' ? '' : (typed.code ?? '')
      const status = statusOf[error.kind] as 401 | 409 | 422 | 429
      return welcomeForm(c, app, { code, name: typed.name, fault: errorText(error) }, status)
    },
  },
  async ({ c, body }, app) => {
    const made = await known(accept(c, app, body))
    if (made.error) {
      recordRefusal(c, app, 'welcome', made.error)
      throw made.error
    }
    record(c, app, 'welcome', 'done', { who: made.value.account.name })
    keepCookie(c, 'session', made.value.session.secret, app.auth.sessions.maxAgeS)
    return c.redirect(paths.hud(), 303)
  },
)

type Request = { code: string; name: string; password: string; again?: string | undefined }

/** Creates the account and logs its owner in. */
const accept = async (c: Ctx, { auth }: AppContext, { code, name, password, again }: Request) => {
  if (again !== undefined && again !== password)
    throw new AppError('invalid', 'The passwords do not match.', { details: { field: 'again' } })
  const { from } = c.get('client')
  await auth.welcome.accept({ code, name, password, from })
  const browser = browserName(c.req.header('user-agent') ?? '')
  return auth.logins.open({ name, password, from, browser })
}

const welcomeForm = (
  c: Ctx,
  app: AppContext,
  page: Omit<WelcomePage, 'minLength' | 'time' | 'minute'>,
  status: 200 | 401 | 409 | 422 | 429 = 200,
) => {
  neverCompress(c)
  const model = { minLength: MIN_LENGTH, ...hourOf(app), ...page }
  return sendPage(c, app, { ...welcomePage(model), status })
}
