/** Explains errors of OpenID Connect: what went wrong, and what to do about it. */

import { AppError, type AppErrorKind, messageOf } from '../../../base/errors.ts'
import { clean } from '../../../base/log.ts'
import { withoutSecrets } from '../../../base/mask/mask.ts'

type Explained = [kind: AppErrorKind, message: string, next?: string]

/** The parts of the package's errors that tell them apart (openid-client 6). */
type Cause = { code?: string; error?: string; error_description?: string; cause?: unknown }

const AGAIN = 'Start the login again.'

export const explained = (thrown: unknown, { name }: { name: string }): AppError => {
  if (thrown instanceof AppError) return thrown
  const [kind, message, next] = explain(thrown as Cause, name)
  return new AppError(kind, message, { cause: thrown, ...(next && { next }) })
}

const explain = (thrown: Cause, name: string): Explained =>
  ofProvider(thrown, name) ?? ofPackage(thrown, name) ?? ofNetwork(thrown, name)

/** What the provider itself answers (RFC 6749, 4.1.2.1 and 5.2). */
const ofProvider = ({ error, error_description }: Cause, name: string): Explained | undefined => {
  if (error === undefined) return undefined
  if (error === 'access_denied') return ['unauthorized', `${name} did not let you in.`, AGAIN]
  if (error === 'invalid_grant')
    return ['unauthorized', 'This login was used already, or took too long.', AGAIN]
  if (error === 'invalid_client' || error === 'unauthorized_client') return wrongClient(name)
  const said = clean(withoutSecrets([error, error_description].filter(Boolean).join(': '))).slice(
    0,
    200,
  )
  return ['failed', `${name} refused the login: ${said}.`]
}

const wrongClient = (name: string): Explained => [
  'failed',
  `${name} does not accept Jarvis as a client.`,
  'Compare clientId and the client secret (login.oidc) with those of the provider.',
]

const ofPackage = ({ code }: Cause, name: string): Explained | undefined => {
  if (code === 'OAUTH_INVALID_RESPONSE')
    return ['unauthorized', 'This answer does not belong to a login of this browser.', AGAIN]
  // With a header WWW-Authenticate instead of the error above.
  if (code === 'OAUTH_WWW_AUTHENTICATE_CHALLENGE') return wrongClient(name)
  if (code === 'OAUTH_TIMEOUT') return ['timeout', `${name} takes too long to answer.`, AGAIN]
  if (code === 'OAUTH_JWT_TIMESTAMP_CHECK_FAILED')
    return ['failed', `The clocks of ${name} and of this server differ.`, 'Correct the time.']
  if (code === 'OAUTH_JSON_ATTRIBUTE_COMPARISON_FAILED')
    return [
      'failed',
      `${name} calls itself by another address.`,
      'Set login.oidc.issuer to the issuer that it names.',
    ]
  if (code?.startsWith('OAUTH_'))
    return [
      'failed',
      `${name} gave an answer that Jarvis does not understand.`,
      'Check login.oidc.issuer in the configuration.',
    ]
  return undefined
}

const UNTRUSTED = /CERT|SELF_SIGNED|UNABLE_TO_(VERIFY|GET)|ALTNAME/

/** `fetch` hides the reason in `cause`. */
const ofNetwork = (thrown: Cause, name: string): Explained => {
  const code = (thrown.cause as Cause | undefined)?.code ?? ''
  if (UNTRUSTED.test(code))
    return [
      'untrusted',
      `The certificate of ${name} is not trusted (${code}).`,
      'If it comes from your own CA, start Jarvis with NODE_EXTRA_CA_CERTS=ca.pem.',
    ]
  if (thrown instanceof TypeError && /fetch failed/.test(messageOf(thrown)))
    return [
      'unreachable',
      `${name} does not answer${code && ` (${code})`}.`,
      'Log in with your password.',
    ]
  return ['failed', `The login at ${name} failed.`]
}
