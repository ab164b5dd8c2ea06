/** Sends the browser to the OpenID Connect provider, to log in or to connect an account. */

import { AppError } from '../../../lib/base/errors.ts'
import { paths } from '../../../lib/base/urls.ts'
import type { LoginProvider } from '../../../lib/safety/accounts/provider/provider.ts'
import { toProviderPage } from '../../../views/account/factors/to-provider.ts'
import type { AppContext } from '../../context.ts'
import { type Ctx, sendPage } from '../../http/respond.ts'
import { hourOf } from '../login.ts'
import { keepStep } from './finish-login.ts'
import { siteOrigin } from './passkey-site.ts'

export const providerIn = ({ auth }: AppContext): LoginProvider => {
  if (auth.provider) return auth.provider
  throw new AppError('not-found', 'No OpenID Connect provider is configured.', {
    next: 'jarvis.example.yaml describes the setting login.oidc.',
  })
}

/** By a page that moves on by itself, because browsers do not let a form end on another site. */
export const goToProvider = async (
  c: Ctx,
  app: AppContext,
  request: Omit<Parameters<LoginProvider['begin']>[0], 'redirect'>,
) => {
  const provider = providerIn(app)
  const redirect = siteOrigin(c, app) + paths.providerAnswer()
  const { url, step } = await provider.begin({ redirect, ...request })
  keepStep(c, step)
  c.header('Refresh', `0; url=${url}`)
  return sendPage(c, app, toProviderPage({ name: provider.name, url, ...hourOf(app) }))
}
