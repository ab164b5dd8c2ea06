/**
 * The protocol of passkeys (WebAuthn, level 3): what a browser is asked, and whether its answer is genuine.
 * Everything here is loaded with the first passkey, because the package is large.
 */
import {
  type AuthenticationResponseJSON,
  generateAuthenticationOptions,
  generateRegistrationOptions,
  type PublicKeyCredentialCreationOptionsJSON,
  type PublicKeyCredentialRequestOptionsJSON,
  type RegistrationResponseJSON,
  verifyAuthenticationResponse,
  verifyRegistrationResponse,
} from '@simplewebauthn/server'
import type { Account } from '../accounts.ts'
import { fingerprint } from '../secret.ts'

/** The site as the browser sees it: its host name, and the origins that an answer may name. */
export type PasskeySite = { host: string; origins: string[] }

/** EdDSA, ES256 and RS256: what Node 20 can check too. */
const ALGORITHMS = [-8, -7, -257]

type Credential = { id: string; transports: string[] }

export const creationOptions = (
  { id, name, createdAt }: Account,
  { host }: PasskeySite,
  known: Credential[],
): Promise<PublicKeyCredentialCreationOptionsJSON> =>
  generateRegistrationOptions({
    rpName: 'Jarvis',
    rpID: host,
    userName: name,
    userDisplayName: name,
    // The same for all passkeys of an account, so that a device offers the account once.
    userID: new Uint8Array(fingerprint(`account ${id} of ${createdAt}`)),
    attestationType: 'none',
    excludeCredentials: known,
    authenticatorSelection: { residentKey: 'preferred', userVerification: 'preferred' },
    supportedAlgorithmIDs: ALGORITHMS,
  })

/** Without `among` the browser offers every passkey of the site, and asks for a fingerprint, face or PIN. */
export const requestOptions = (
  { host }: PasskeySite,
  among?: Credential[],
): Promise<PublicKeyCredentialRequestOptionsJSON> =>
  generateAuthenticationOptions({
    rpID: host,
    ...(among
      ? { allowCredentials: among, userVerification: 'discouraged' }
      : { userVerification: 'required' }),
  })

/** The answer of the browser as JSON, and what it must match. */
export type PasskeyAnswer = { response: string; challenge: string; site: PasskeySite }

/** The key of a new passkey. Throws if the answer is not genuine. */
export const createdKey = async ({ response, challenge, site }: PasskeyAnswer) => {
  const { verified, registrationInfo } = await verifyRegistrationResponse({
    response: JSON.parse(response) as RegistrationResponseJSON,
    expectedChallenge: challenge,
    expectedOrigin: site.origins,
    expectedRPID: site.host,
    requireUserVerification: false,
    supportedAlgorithmIDs: ALGORITHMS,
  })
  if (!verified) throw new Error('The signature is wrong.')
  return registrationInfo.credential
}

/** The new counter of a passkey that has signed. Throws if the answer is not genuine. */
export const signedCounter = async (
  { response, challenge, site }: PasskeyAnswer,
  credential: { id: string; publicKey: Uint8Array<ArrayBuffer>; counter: number },
  /** A fingerprint, face or PIN is needed, because there was no password. */
  needsPerson: boolean,
): Promise<number> => {
  const { verified, authenticationInfo } = await verifyAuthenticationResponse({
    response: JSON.parse(response) as AuthenticationResponseJSON,
    expectedChallenge: challenge,
    expectedOrigin: site.origins,
    expectedRPID: site.host,
    credential,
    requireUserVerification: needsPerson,
  })
  if (!verified) throw new Error('The signature is wrong.')
  return authenticationInfo.newCounter
}
