/**
 * Logs people in at an OpenID Connect provider: authorization code with PKCE, state and nonce. Loaded with
 * the first such login.
 */
import {
  allowInsecureRequests,
  authorizationCodeGrant,
  buildAuthorizationUrl,
  type ClientAuth,
  ClientSecretBasic,
  ClientSecretPost,
  type Configuration,
  calculatePKCECodeChallenge,
  discovery,
  fetchUserInfo,
  None,
  randomNonce,
  randomPKCECodeVerifier,
  randomState,
} from 'openid-client'
import type { ProviderSettings } from '../../../base/config/login.ts'
import { explained } from './provider-errors.ts'

/** What the answer of the provider must match. Only the browser that began the login keeps it. */
export type OpenIdChallenge = { state: string; nonce: string; verifier: string }

/** A person as the provider describes them. `subject` is the only name that never changes. */
export type ProviderPerson = { issuer: string; subject: string; name: string; groups: string[] }

/** Seconds. */
const TIMEOUT = 10

export type OpenId = {
  /** The address at the provider where the person logs in; it returns to `redirect`. */
  begin(redirect: string): Promise<{ url: string; checks: OpenIdChallenge }>
  /** Reads the address to which the provider has returned. Throws errors that name the next step. */
  finish(answer: string, checks: OpenIdChallenge): Promise<ProviderPerson>
}

export const createOpenId = (settings: ProviderSettings): OpenId => {
  let known: Promise<Configuration> | undefined
  /** Asks the provider for its addresses, until it has answered once. */
  const provider = () => {
    known ??= discover(settings)
    known.catch(() => {
      known = undefined
    })
    return known
  }

  const begin = async (redirect: string) => {
    const config = await provider()
    const checks = {
      state: randomState(),
      nonce: randomNonce(),
      verifier: randomPKCECodeVerifier(),
    }
    const { scopes_supported: scopes = [] } = config.serverMetadata()
    // Some providers put groups behind a scope of this name; others refuse scopes that they do not know.
    const extra = scopes.includes(settings.claim) ? [settings.claim] : []
    const url = buildAuthorizationUrl(config, {
      redirect_uri: redirect,
      scope: ['openid', 'profile', ...extra].join(' '),
      state: checks.state,
      nonce: checks.nonce,
      code_challenge: await calculatePKCECodeChallenge(checks.verifier),
      code_challenge_method: 'S256',
    })
    return { url: url.href, checks }
  }

  const finish = async (
    answer: string,
    { state, nonce, verifier }: OpenIdChallenge,
  ): Promise<ProviderPerson> => {
    const config = await provider()
    const tokens = await authorizationCodeGrant(config, new URL(answer), {
      pkceCodeVerifier: verifier,
      expectedState: state,
      expectedNonce: nonce,
      idTokenExpected: true,
    })
    const { iss, sub, ...claims } = tokens.claims()!
    const hasMore = config.serverMetadata().userinfo_endpoint !== undefined
    // Strict providers name groups only here.
    const more = hasMore ? await fetchUserInfo(config, tokens.access_token, sub) : {}
    return personOf(iss, sub, { ...claims, ...more }, settings.claim)
  }

  const explain = (thrown: unknown) => {
    throw explained(thrown, settings)
  }
  return {
    begin: (redirect) => begin(redirect).catch(explain),
    finish: (answer, checks) => finish(answer, checks).catch(explain),
  }
}

const discover = ({ issuer, clientId, clientSecret }: ProviderSettings) =>
  discovery(new URL(issuer), clientId, undefined, authentication(clientSecret), {
    timeout: TIMEOUT,
    // The configuration allows http only for this machine.
    ...(issuer.startsWith('http:') && { execute: [allowInsecureRequests] }),
  })

/** In a header, as providers expect by default (OpenID Connect Core, 9), unless they only read the body. */
const authentication =
  (clientSecret: ProviderSettings['clientSecret']): ClientAuth =>
  (server, ...request) => {
    const secret = clientSecret()
    const methods = server.token_endpoint_auth_methods_supported ?? ['client_secret_basic']
    const inHeader = methods.includes('client_secret_basic')
    const use =
      secret === undefined
        ? None()
        : inHeader
          ? ClientSecretBasic(secret)
          : ClientSecretPost(secret)
    use(server, ...request)
  }

const personOf = (
  issuer: string,
  subject: string,
  claims: Record<string, unknown>,
  claim: string,
): ProviderPerson => {
  const names = [claims.preferred_username, claims.name, subject]
  const name = names.find((n): n is string => typeof n === 'string' && n !== '') ?? subject
  const groups = [claims[claim]].flat().filter((group) => typeof group === 'string')
  return { issuer, subject, name, groups }
}
