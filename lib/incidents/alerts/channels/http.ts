/** One POST with JSON, and what its failure means. */

import { seconds } from '../../../base/clock.ts'
import { percentDecoded } from '../../../base/mask/forms.ts'
import { withoutSecrets } from '../../../base/mask/mask.ts'
import { harmless } from '../../../base/sanitize.ts'
import { type ChannelServices, DeliveryError, type Post } from '../types.ts'
import { type ChannelResponse, fetchAt } from './fixed-address.ts'

const TIMEOUT_MS = seconds(10)
const MAX_BYTES = 20_000

/**
 * Returns the answer, or throws `DeliveryError`. Follows no redirects: the address was chosen by a person.
 * `secrets`: those in the request, which the answer may repeat.
 */
export const postJson = async (
  post: Post,
  secrets: readonly (string | undefined)[],
  findFallback: ChannelServices['findFallback'],
): Promise<string> => {
  const { url, body, headers = {}, retryAfter, failureIn, timeoutMs = TIMEOUT_MS } = post
  const masked = (text: string) => withoutSecrets(text, secrets)
  // Node 20 can collect a time-out that only `AbortSignal.any` refers to, and it then never fires.
  const ended = new AbortController()
  const signals = [AbortSignal.timeout(timeoutMs), post.signal]
  const end = () => ended.abort(signals.find((one) => one?.aborted)?.reason)
  for (const one of signals) one?.addEventListener('abort', end)
  if (post.signal?.aborted) end()
  let answer: ChannelResponse
  let whole: string
  try {
    const { address, login } = splitLogin(url)
    const fallback = await findFallback?.(address.hostname)
    const request = {
      method: 'POST',
      headers: { 'content-type': 'application/json', ...login, ...headers },
      body: JSON.stringify(body),
      signal: ended.signal,
    }
    answer = fallback
      ? await fetchAt(fallback, address, request)
      : await fetch(address, { ...request, redirect: 'manual' })
    whole = await answer.text().catch(() => '')
  } catch (cause) {
    throw new DeliveryError(`${hostOf(url)} cannot be reached: ${masked(reasonOf(cause))}`, false)
  } finally {
    for (const one of signals) one?.removeEventListener('abort', end)
  }
  const text = whole.slice(0, MAX_BYTES)
  const failure = failureIn?.(answer.status, text)
  if (failure) throw failure
  if (answer.ok) return whole
  const isFinal = answer.status < 500 && answer.status !== 429 && answer.status !== 408
  const header = Number(answer.headers.get('retry-after'))
  const wait = retryAfter?.(text) ?? (header > 0 ? seconds(header) : undefined)
  const said = harmless(masked(text).replace(/<[^>]*>/g, ' '), 120)
  throw new DeliveryError(
    `${hostOf(url)} answered ${answer.status}${said ? `: ${said}` : ''}`,
    isFinal,
    wait,
  )
}

/** The address of `path` on a server, which may have been copied from a browser with `/#/` at its end. */
export const below = (server: string, path: string): string => {
  const url = new URL(server)
  url.pathname = `${url.pathname.replace(/\/+$/, '')}/${path}`
  return url.href
}

/** `fetch` refuses `user:password@` in an address; browsers and curl send it as a header (RFC 7617). */
export const splitLogin = (url: string): { address: URL; login: Record<string, string> } => {
  const address = new URL(url)
  const pair = percentDecoded(`${address.username}:${address.password}`)
  address.username = ''
  address.password = ''
  const authorization = `Basic ${Buffer.from(pair).toString('base64')}`
  return { address, login: pair === ':' ? {} : { authorization } }
}

export const hostnameOf = (url = ''): string | undefined =>
  URL.canParse(url) ? new URL(url).hostname : undefined

/** Without the path, which may contain a key. */
const hostOf = (url: string) => (URL.canParse(url) ? new URL(url).host : 'The address')

export const reasonOf = (cause: unknown): string => {
  const { message, cause: inner } = cause as Error & { cause?: { code?: string } }
  return inner?.code ?? message
}

/** For an address in the settings, which pages and backups show. */
export const serverMistake = (url: string | undefined): string | undefined =>
  urlMistake(url) ??
  (new URL(url!).password ? 'The address of the server must not contain a password.' : undefined)

/** Why a URL cannot be used; undefined = it can. */
export const urlMistake = (url: string | undefined): string | undefined =>
  url && URL.canParse(url) && /^https?:$/.test(new URL(url).protocol)
    ? undefined
    : 'The address must begin with http:// or https://.'
