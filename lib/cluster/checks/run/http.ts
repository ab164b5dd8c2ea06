/** Loads the page of a check as a browser would. */
import { setMaxListeners } from 'node:events'
import { isIP } from 'node:net'
import { destinationOfUrl } from '../define.ts'
import type { Check, CheckResult } from '../types.ts'
import { type CheckAttempt, type Destination, lookUp } from './connection.ts'
import { faultIn } from './content.ts'
import { exchange, type Request } from './exchange.ts'
import { createJar, isInward, isTrusted, redirectOf, whoIsAt } from './redirects.ts'

/** As in browsers. */
const MOST_REDIRECTS = 20

/** Filters against bots refuse requests without these. Small devices know only this spelling. */
const USUAL_HEADERS = {
  'User-Agent': 'Mozilla/5.0 (compatible; Jarvis)',
  Accept: 'text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8',
  'Accept-Language': 'en-US,en;q=0.9',
  'Accept-Encoding': 'gzip, deflate, br',
  Connection: 'keep-alive',
}

const unproven = (text: string): CheckResult => ({
  code: 'cannot-run',
  text,
  advice:
    'This says nothing about the service behind it. Check the address and port of its own guest instead, or a page that needs no login.',
})

const spelled = (name: string): string =>
  name.toLowerCase().replace(/\b[a-z]/g, (letter) => letter.toUpperCase())

const typeOf = (body: string): string => {
  if (/^[[{]/.test(body)) return 'application/json'
  return body.startsWith('<') ? 'text/xml; charset=utf-8' : 'application/x-www-form-urlencoded'
}

/** `isOwn`: the request may have what the check sends. */
export const headersFor = (check: Check, url: URL, body: string | undefined, isOwn: boolean) => {
  const headers: Request['headers'] = { Host: url.host, ...USUAL_HEADERS }
  if (check.json) headers.Accept = 'application/json,*/*;q=0.8'
  if (body !== undefined) headers['Content-Type'] = typeOf(body)
  if (isOwn && check.login)
    headers.Authorization = `Basic ${Buffer.from(check.login).toString('base64')}`
  for (const [name, value] of Object.entries((isOwn && check.headers) || {}))
    headers[spelled(name)] = value
  delete headers['Content-Length']
  if (body !== undefined) headers['Content-Length'] = String(Buffer.byteLength(body))
  return headers
}

const destinationFor = async (
  attempt: CheckAttempt,
  url: URL,
  named: string,
): Promise<Destination> => {
  const { host, port } = destinationOfUrl(url)
  const isOwn = url.hostname === new URL(attempt.check.http ?? '').hostname
  const address = isOwn ? (attempt.address ?? '') : isIP(host) ? host : await lookUp(host)
  // A proxy that is asked by its IP address picks the certificate by the name in `Host`.
  return { host: isIP(host) ? named.replace(/:\d+$|[[\]]/g, '') : host, address, port }
}

export const askHttp = async (attempt: CheckAttempt): Promise<CheckResult> => {
  const { check } = attempt
  const own = new URL(check.http ?? '')
  const jar = createJar()
  let [url, body] = [own, check.body]
  let method: string = check.method ?? (body === undefined ? 'GET' : 'POST')
  let isElsewhere = false
  for (let redirects = 0; redirects <= MOST_REDIRECTS; redirects++) {
    const headers = headersFor(check, url, body, isTrusted(url, own))
    const cookies = [headers.Cookie ?? [], jar.cookiesFor(url)].flat()
    if (cookies.length > 0) headers.Cookie = cookies.join('; ')
    const to = await destinationFor(attempt, url, headers.Host!)
    if (redirects > 0 && isInward(to.address) && !isInward(attempt.address ?? ''))
      return { code: 'redirects', text: 'redirects to the machine of Jarvis' }
    const response = await exchange(attempt, to, { url, method, headers, body })

    const { status } = response
    const text = `HTTP ${status}`
    const isAccepted = check.status?.includes(status)
    // A tunnel reaches one port only.
    const next = isAccepted || attempt.tunnel ? undefined : redirectOf(response, url)
    if (!next) {
      if (!(isAccepted ?? status < 400))
        return { code: status >= 500 ? 'server-error' : 'status', text, status }
      const fault = await faultIn(response, check)
      // It may be a portal after all, and then no restart helps.
      if (fault?.code === 'keyword' && isElsewhere)
        return { code: 'redirects', text: `redirects to another host: ${fault.text}` }
      return { code: 'ok', text, status, ...fault }
    }

    const who = whoIsAt(next, url, status)
    if (who === 'portal') return unproven('only a redirect to a login portal')
    const canTell = check.json !== undefined || (check.keyword && !check.invertKeyword)
    if (who === 'unknown' && !canTell) return unproven('only a redirect to another host')
    isElsewhere ||= who === 'unknown'
    // Each connection listens for the end of the run.
    setMaxListeners(2 * (MOST_REDIRECTS + 1), attempt.signal)
    jar.keep(url, response)
    response.body.destroy()
    // Only these two repeat the request (RFC 9110, 15.4), and the body may hold a secret.
    if (!(status === 307 || status === 308) || !isTrusted(next, own)) {
      method = method === 'HEAD' ? method : 'GET'
      body = undefined
    }
    url = next
  }
  return { code: 'redirects', text: `more than ${MOST_REDIRECTS} redirects` }
}
