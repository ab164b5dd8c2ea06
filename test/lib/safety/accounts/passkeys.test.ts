/** What the server demands of a passkey, with an authenticator that signs whatever a test wants. */
import { createHash, generateKeyPairSync, sign } from 'node:crypto'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { AppError } from '../../../../lib/base/errors.ts'
import { openAuth } from '../../../support/auth-site.ts'
import { alice, bob, desk } from '../../../support/cast.ts'

type World = Awaited<ReturnType<typeof openAuth>>
const passkeys = suite<World>('passkeys')

const site = { host: 'jarvis.home', origins: ['https://jarvis.home'] }
const place = { from: desk, browser: 'Firefox on Linux' }
const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })

/** The public key as COSE stores it (RFC 9053, 7.1): ES256 on P-256. */
const coseKey = () => {
  const { x = '', y = '' } = publicKey.export({ format: 'jwk' })
  const part = (label: string, value: string) =>
    Buffer.concat([Buffer.from(`${label}5820`, 'hex'), Buffer.from(value, 'base64url')])
  return Buffer.concat([Buffer.from('a5010203262001', 'hex'), part('21', x), part('22', y)])
}

passkeys.before.each(async (t) => {
  Object.assign(t, await openAuth())
  for (const person of [alice, bob]) await t.auth.accounts.create(person)
  for (const id of [1, 2])
    t.db.run(`insert into passkeys values (?, ?, 'key', ?, ?, 5, '', 0, null)`, [
      `key-${id}`,
      id,
      site.host,
      coseKey(),
    ])
})
passkeys.after.each((t) => t.db.close())

type Signed = { origin?: string; host?: string; flags?: number; counter?: number; id?: string }
const PRESENT = 1
const VERIFIED = 4

const answer = (challenge: string, signed: Signed = {}): string => {
  const { origin = site.origins[0], host = site.host, id = 'key-1' } = signed
  const { flags = PRESENT | VERIFIED, counter = 6 } = signed
  const client = Buffer.from(JSON.stringify({ type: 'webauthn.get', challenge, origin }))
  const data = Buffer.concat([sha256(host), Buffer.from([flags, 0, 0, 0, counter])])
  const encoded = (bytes: Buffer) => bytes.toString('base64url')
  return JSON.stringify({
    id,
    rawId: id,
    type: 'public-key',
    clientExtensionResults: {},
    response: {
      clientDataJSON: encoded(client),
      authenticatorData: encoded(data),
      signature: encoded(sign('sha256', Buffer.concat([data, sha256(client)]), privateKey)),
    },
  })
}
const sha256 = (value: string | Buffer) => createHash('sha256').update(value).digest()

/** A login without a password, or after the one in `step`. Returns the account, or why it was refused. */
const logIn = async ({ auth }: World, signed?: Signed, begun?: string): Promise<string> => {
  const { options, step } = await auth.loginSteps.passkeyOptions(begun, site)
  const response = answer(options.challenge, signed)
  return auth.loginSteps.finishWithPasskey(step, { response, site }, place).then(
    ({ account }) => account.name,
    ({ kind }: AppError) => kind,
  )
}

/** Alice has entered her password, and a passkey is asked for. */
const afterPassword = async ({ auth }: World): Promise<string> => {
  auth.secondFactors.addPasskeys(1)
  const who = await auth.logins.prove({ ...alice, from: desk })
  const progress = auth.loginSteps.proceed(who, { with: 'password' }, place)
  assert.ok('step' in progress)
  return progress.step
}

passkeys('the signature of the owner on this site opens the account, once', async (t) => {
  assert.is(await logIn(t), 'alice')
  assert.is(await logIn(t, { id: 'key-2' }), 'bob')
  const { options, step } = await t.auth.loginSteps.passkeyOptions(undefined, site)
  const response = answer(options.challenge, { counter: 7 })
  const again = () => t.auth.loginSteps.finishWithPasskey(step, { response, site }, place)
  await again()
  try {
    await again()
    assert.unreachable()
  } catch (error) {
    assert.is((error as AppError).kind, 'unauthorized')
  }
})

passkeys('another site, a copy of the key or an unknown key is refused', async (t) => {
  assert.is(await logIn(t, { origin: 'https://jarvis.home.evil.example' }), 'unauthorized')
  assert.is(await logIn(t, { host: 'evil.example' }), 'unauthorized')
  assert.is(await logIn(t, { counter: 5 }), 'unauthorized', 'the counter went back')
  assert.is(await logIn(t, { id: 'key-9' }), 'unauthorized')
  assert.equal(t.auth.sessions.list(), [])
  assert.is(t.kinds().filter((kind) => kind === 'session.refused').length, 4)
})

passkeys('alone it needs a fingerprint, face or PIN; after the password it does not', async (t) => {
  assert.is(await logIn(t, { flags: PRESENT }), 'unauthorized')
  assert.is(await logIn(t, { flags: PRESENT }, await afterPassword(t)), 'alice')
})

passkeys('after the password only a passkey of that account counts', async (t) => {
  assert.is(await logIn(t, { id: 'key-2' }, await afterPassword(t)), 'unauthorized')
})

passkeys('an answer to another challenge is refused', async (t) => {
  const one = await t.auth.loginSteps.passkeyOptions(undefined, site)
  const two = await t.auth.loginSteps.passkeyOptions(undefined, site)
  const response = answer(one.options.challenge)
  const login = t.auth.loginSteps.finishWithPasskey(two.step, { response, site }, place)
  assert.is(await login.catch(({ kind }: AppError) => kind), 'unauthorized')
})

passkeys.run()
