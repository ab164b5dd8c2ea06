import { hostname, networkInterfaces } from 'node:os'
import type { OnStop } from '../../base/cleanup.ts'
import { createAuth } from '../../safety/accounts/auth.ts'
import { createCertificates } from '../../safety/certificates/certificates.ts'
import { withClientSecret } from '../../safety/secrets/client-secret.ts'
import { createSecrets } from '../../safety/secrets/secrets.ts'
import type { Needs } from './services.ts'

/** scrypt parameters; tests use cheaper ones. */
export type PasswordCost = Parameters<typeof createAuth>[0]['cost']

/** Secrets, accounts and the certificate of this server. */
export const openAccess = (
  needs: Needs<'config' | 'clock' | 'log' | 'bus' | 'db' | 'schedule' | 'auditLog'>,
  cost: PasswordCost,
  onStop: OnStop,
): Needs<'secrets' | 'auth' | 'rights' | 'certificates'> => {
  const { config, clock, log, bus, db, schedule, auditLog } = needs
  const { data, server, sessions } = config
  const secrets = createSecrets({ ...config.secrets, data, clock, log, auditLog })
  onStop(() => secrets.close())
  const provider = withClientSecret(config.login, secrets)
  const auth = createAuth({ db, clock, bus, sessions, provider, ...(cost && { cost }) })
  onStop(() => auth.unconfirmed.count())
  schedule.at('auth: delete expired keys', '37 * * * *', () => auth.sweep())
  const certificates = createCertificates({
    server,
    data,
    clock,
    log,
    machine: hostname(),
    networkCards: networkInterfaces,
    acceptedNames: () =>
      auth.hosts.list().flatMap(({ kind, value }) => (kind === 'name' ? value : [])),
    secret: (name) => secrets.read(name, { usedBy: 'certificate' }),
  })
  onStop(() => certificates.close())
  return { secrets, auth, rights: auth.rights, certificates }
}
