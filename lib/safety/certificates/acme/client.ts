/**
 * Speaks ACME (RFC 8555) with Let's Encrypt or another authority: signed requests, nonces and errors.
 */
import { createHash, createPrivateKey, createPublicKey, type KeyObject, sign } from 'node:crypto'
import { request } from 'node:https'
import type { AcmeServer } from '../../../base/config/acme.ts'
import { AppError, messageOf } from '../../../base/errors.ts'
import { clean } from '../../../base/log.ts'

export type AcmeAnswer<T> = { body: T; text: string; location: string; retryAfterMs: number }

export type AcmeClient = {
  /** Sends a signed request; without a payload it reads (POST-as-GET). */
  post<T>(url: string, payload?: object): Promise<AcmeAnswer<T>>
  /** Text of the TXT record that proves control over a name (RFC 8555, 8.4). */
  proofOf(token: string): string
  newOrder: string
}

type Directory = { newNonce: string; newAccount: string; newOrder: string }
type Problem = { type?: string; detail?: string; subproblems?: { detail?: string }[] }
type Raw = { status: number; headers: Record<string, string | undefined>; text: string }

const TIMEOUT_MS = 30_000
const MAX_BYTES = 200_000
const MAX_TRIES = 8
const POLL_MS = 2000

/** Registers the key, or finds its account. Naming the server in the configuration accepts its terms. */
export const openAcme = async (
  server: AcmeServer,
  { key, email }: { key: string; email?: string | undefined },
): Promise<AcmeClient> => {
  const privateKey = createPrivateKey(key)
  const jwk = publicJwk(privateKey)
  const directory = JSON.parse((await send(server, 'GET', server.directory)).text) as Directory
  let nonce: string | undefined
  let account: string | undefined

  const freshNonce = async () =>
    nonce ?? (await send(server, 'HEAD', directory.newNonce)).headers['replay-nonce'] ?? ''

  const post = async <T>(url: string, payload?: object): Promise<AcmeAnswer<T>> => {
    for (let tries = 1; ; tries++) {
      const header = {
        alg: 'ES256',
        nonce: await freshNonce(),
        url,
        ...(account ? { kid: account } : { jwk }),
      }
      const answer = await send(server, 'POST', url, signed(privateKey, header, payload))
      nonce = answer.headers['replay-nonce']
      if (answer.status < 400) return asAnswer(answer)
      const problem = problemIn(answer)
      if (!problem.type?.endsWith(':badNonce') || tries >= MAX_TRIES) throw refused(server, problem)
    }
  }

  const contact = email ? { contact: [`mailto:${email}`] } : {}
  account = (await post(directory.newAccount, { termsOfServiceAgreed: true, ...contact })).location
  const thumbprint = createHash('sha256').update(JSON.stringify(jwk)).digest('base64url')
  return {
    post,
    newOrder: directory.newOrder,
    proofOf: (token) => createHash('sha256').update(`${token}.${thumbprint}`).digest('base64url'),
  }
}

/** Its members in this order and no others: the thumbprint is a hash over them (RFC 7638). */
const publicJwk = (key: KeyObject) => {
  const { crv, kty, x, y } = createPublicKey(key).export({ format: 'jwk' })
  return { crv, kty, x, y }
}

const encoded = (value: object) => Buffer.from(JSON.stringify(value)).toString('base64url')

const signed = (key: KeyObject, header: object, payload: object | undefined): string => {
  const head = encoded(header)
  const body = payload ? encoded(payload) : ''
  const signature = sign('sha256', Buffer.from(`${head}.${body}`), {
    key,
    dsaEncoding: 'ieee-p1363',
  })
  return JSON.stringify({
    protected: head,
    payload: body,
    signature: signature.toString('base64url'),
  })
}

const asAnswer = <T>({ headers, text }: Raw): AcmeAnswer<T> => ({
  text,
  body: (/json/.test(headers['content-type'] ?? '') ? JSON.parse(text) : undefined) as T,
  location: headers.location ?? '',
  retryAfterMs: Number(headers['retry-after']) * 1000 || POLL_MS,
})

const problemIn = ({ status, text }: Raw): Problem => {
  try {
    return JSON.parse(text) as Problem
  } catch {
    return { detail: `status ${status}` }
  }
}

const refused = ({ directory }: AcmeServer, { detail = '', subproblems = [] }: Problem) => {
  const reasons = [detail, ...subproblems.map((problem) => problem.detail ?? '')].filter(Boolean)
  const { hostname } = new URL(directory)
  return new AppError('failed', `${hostname} refused: ${clean(reasons.join(' ')).slice(0, 500)}`)
}

const send = ({ ca }: AcmeServer, method: string, url: string, body?: string) =>
  new Promise<Raw>((done, fail) => {
    const broken = (cause: unknown) =>
      fail(
        new AppError(
          'unreachable',
          `${new URL(url).hostname} does not answer: ${messageOf(cause)}`,
        ),
      )
    const headers = { 'user-agent': 'jarvis', 'content-type': 'application/jose+json' }
    const call = request(
      url,
      { method, headers, timeout: TIMEOUT_MS, ...(ca && { ca }) },
      (answer) => {
        let text = ''
        answer.setEncoding('utf8')
        answer.on('data', (chunk) => {
          text += chunk
          if (text.length > MAX_BYTES) answer.destroy(new Error('the answer is too long'))
        })
        answer.on('error', broken)
        answer.on('end', () => {
          const { statusCode: status = 0 } = answer
          done({ status, headers: answer.headers as Raw['headers'], text })
        })
      },
    )
    call.on('timeout', () => call.destroy(new Error('it took too long')))
    call.on('error', broken)
    call.end(body)
  })
