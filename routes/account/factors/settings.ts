/** The settings tab "Login": second factor, recovery codes, passkeys, and the provider. */

import * as z from 'zod'
import { errorText } from '../../../lib/base/errors.ts'
import { paths } from '../../../lib/base/urls.ts'
import type { FactorOwner } from '../../../lib/safety/accounts/factors/factor-settings.ts'
import {
  type LoginSettingsForm,
  type LoginSettingsPage,
  loginSettingsPage,
} from '../../../views/account/factors/settings.ts'
import {
  loginSettingsJson,
  loginSettingsText,
} from '../../../views/account/factors/settings-text.ts'
import { toPart } from '../../../views/account/parts.ts'
import type { AppContext } from '../../context.ts'
import { statusOf } from '../../http/errors.ts'
import { formIn } from '../../http/page-formats.ts'
import { personIn } from '../../http/request.ts'
import {
  type Ctx,
  type JsonOf,
  sendPage,
  sendText,
  sendUndeclaredJson,
  varies,
} from '../../http/respond.ts'
import { type Done, type FormMistake, route } from '../../http/route.ts'
import { readDone } from '../parts.ts'
import { passkeyScripts, passkeySite } from './passkey-site.ts'
import * as schemas from './schemas.ts'

/** Every person may change how they log in themselves. */
export const own = {
  scope: 'view',
  person: 'Only a person has ways to log in, not a token.',
} as const

/** The person who asks, and the session in which the password was entered. */
export const ownerIn = (c: Ctx, { auth }: AppContext): FactorOwner => {
  const { name, session } = personIn(c)
  return { account: auth.accounts.find(name)!, session }
}

const doneMessages: Record<string, string> = {
  app: 'The authenticator app is set up.',
  'no-app': 'The authenticator app is removed.',
  passkey: 'The passkey is stored.',
  'no-passkey': 'The passkey is removed.',
  'second-passkey': 'Jarvis asks for a passkey after your password.',
  'no-second-passkey': 'Jarvis does not ask for a passkey after your password any more.',
  provider: 'The accounts are connected.',
  'no-provider': 'The accounts are not connected any more.',
}

/** Redirects to the settings, which show the result. */
export const doneAs = (what?: string): [next: string, answer: Done<{ done: true }>] => [
  what === undefined ? paths.loginSettings() : `${paths.loginSettings()}?done=${what}`,
  { json: () => ({ done: true }) },
]

export const show = route(
  {
    method: 'get',
    path: paths.loginSettings(),
    ...own,
    summary: 'How the person logs in: second factor, recovery codes, passkeys.',
    query: () =>
      z.object({ done: z.string().optional().meta({ description: 'What was just changed.' }) }),
    response: schemas.loginSettings,
    types: ['text/html', 'text/plain'],
    movedTo: toPart('login'),
  },
  ({ c }, app) => showLoginSettings(c, app, {}),
)

type Status = 200 | 401 | 403 | 404 | 409 | 422 | 429 | 500 | 502 | 503 | 504

const modelOf = (c: Ctx, app: AppContext): LoginSettingsPage => {
  const { auth, clock, config } = app
  const { account, session } = ownerIn(c, app)
  const site = passkeySite(c, app)
  return {
    now: clock.now(),
    timeZone: config.timeZone,
    account: account.name,
    isUnlocked: auth.recentPasswords.isEntered(session),
    second: auth.secondFactors.of(account.id),
    isAppLost: auth.secondFactors.isAppLost(account.id),
    codesLeft: auth.recoveryCodes.count(account.id),
    passkeys: auth.passkeys.list(account.id),
    noPasskeys: 'why' in site ? site.why : undefined,
    provider: providerOf(app, account.id),
    scripts: passkeyScripts(app),
  }
}

export const loginPart = (c: Ctx, app: AppContext) =>
  loginSettingsPage({ ...modelOf(c, app), done: readDone(c, doneMessages, 'login') })

export const showLoginSettings = (
  c: Ctx,
  app: AppContext,
  more: Partial<LoginSettingsPage>,
  status: Status = 200,
) => {
  const model = { ...modelOf(c, app), ...more }
  varies(c)
  const form = formIn(c)
  if (form === 'json')
    return sendUndeclaredJson(
      c,
      loginSettingsJson(model) satisfies JsonOf<typeof schemas.loginSettings>,
      status,
    )
  if (form === 'text') return sendText(c, loginSettingsText(model), status)
  return sendPage(c, app, { ...loginSettingsPage(model), status })
}

const providerOf = ({ auth: { provider } }: AppContext, accountId: number) => {
  const identity = provider?.identities.of(accountId)
  return (
    provider && {
      name: provider.name,
      person: identity?.name,
      ownsAccount: identity?.ownsAccount ?? false,
      hasPassword: identity?.hasPassword ?? true,
    }
  )
}

/** Shows the page again, with the error at its form. */
export const againAt =
  (form: LoginSettingsForm) =>
  ({ c, error }: FormMistake, app: AppContext) =>
    showLoginSettings(c, app, { fault: { form, text: errorText(error) } }, statusOf[error.kind])
