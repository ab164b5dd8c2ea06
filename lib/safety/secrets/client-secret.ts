/** Connects the OpenID Connect provider to its client secret in the secret store. */
import type { ProviderSettings } from '../../base/config/login.ts'
import { type LoginConfig, OIDC_SECRET } from '../../base/config/login.ts'
import type { Secrets } from './secrets.ts'

/** Read for each use, so a new secret counts at once. */
export const withClientSecret = (
  { provider }: LoginConfig,
  secrets: Pick<Secrets, 'read'>,
): ProviderSettings | undefined =>
  provider && {
    ...provider,
    clientSecret: () => secrets.read(OIDC_SECRET, { usedBy: `login at ${provider.name}` }),
  }
