/** The settings tab "Login": second factor, recovery codes, passkeys, and the provider. */

import { paths } from '../../../lib/base/urls.ts'
import type { FactorOwner } from '../../../lib/safety/accounts/factors/factor-settings.ts'
import {
  type LoginSettingsPage,
  loginSettingsPage,
} from '../../../views/account/factors/settings.ts'
import {
  loginSettingsJson,
  loginSettingsText,
} from '../../../views/account/factors/settings-text.ts'
import { toPart } from '../../../views/account/parts.ts'
import type { AppContext } from '../../context.ts'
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
import { type Done, route } from '../../http/route.ts'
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

export const doneMessages: Record<string, string> = {
  password: 'You can now change how you log in.',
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
  paths.loginSettings(),
  { says: what && doneMessages[what], json: () => ({ done: true }) },
]

export const show = route(
  {
    method: 'get',
    path: paths.loginSettings(),
    ...own,
    summary: 'How the person logs in: second factor, recovery codes, passkeys.',
    response: schemas.loginSettings,
    types: ['text/html', 'text/plain'],
    movedTo: toPart('login'),
  },
  ({ c }, app) => showLoginSettings(c, app),
)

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

export const loginPart = (c: Ctx, app: AppContext) => loginSettingsPage(modelOf(c, app))

const showLoginSettings = (c: Ctx, app: AppContext) => {
  const model = modelOf(c, app)
  varies(c)
  const form = formIn(c)
  if (form === 'json')
    return sendUndeclaredJson(
      c,
      loginSettingsJson(model) satisfies JsonOf<typeof schemas.loginSettings>,
    )
  if (form === 'text') return sendText(c, loginSettingsText(model))
  return sendPage(c, app, loginSettingsPage(model))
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
