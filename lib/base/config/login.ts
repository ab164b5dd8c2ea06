/** Reads the settings for logins besides the password: an OpenID Connect provider. */
import { isIP } from 'node:net'
import type { Scope } from '../requester.ts'
import type { Mistake } from '../yaml/parse-yaml.ts'
import type { FileReading } from './yaml-file.ts'

/** The setting `login.oidc`. */
export type ProviderSettings = {
  /** What people call it: `Authelia`. */
  name: string
  issuer: string
  clientId: string
  /** Read at each use; undefined for a public client. */
  clientSecret(): string | undefined
  /** The claim that lists a person's groups. */
  claim: string
  /** The groups that get an account, by its role. */
  roles: Record<Scope, readonly string[]>
}

/** The client secret is read from the secret store at each use. */
export type LoginConfig = { provider?: Omit<ProviderSettings, 'clientSecret'> | undefined }

/** The name of that secret. */
export const OIDC_SECRET = 'oidc-secret'

/** `reading` is undefined if there is no file. Adds mistakes to the list. */
export const loginOf = (reading: FileReading | undefined, mistakes: Mistake[]): LoginConfig => {
  const oidc = reading?.shape?.login.oidc
  if (!oidc) return {}
  const { name, issuer, clientId, claim, roles } = oidc
  const { protocol, hostname, host } = new URL(issuer)
  if (protocol === 'http:' && !isThisMachine(hostname))
    mistakes.push({
      line: reading.where(['login', 'oidc', 'issuer']),
      path: 'login.oidc.issuer',
      text: 'needs https, because logins go there',
      good: `https://${host}`,
    })
  return { provider: { name: name ?? host, issuer, clientId, claim, roles } }
}

const isThisMachine = (hostname: string) =>
  hostname === 'localhost' ||
  hostname === '[::1]' ||
  (isIP(hostname) === 4 && /^127\./.test(hostname))
