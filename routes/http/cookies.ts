/** The cookies that prove who somebody is, that a login has begun (`step`), or whose input a form holds (`writer`). Their names depend on the scheme. */
import { deleteCookie, generateCookie, setCookie } from 'hono/cookie'
import type { HttpClient } from './client.ts'
import type { Ctx } from './respond.ts'

const names = {
  session: 'jv_session',
  wall: 'jv_wall',
  step: 'jv_step',
  service: 'jv_service',
  writer: 'jv_writer',
} as const
export type ProofCookie = keyof typeof names

/**
 * Over https `__Host-…`: browsers accept such a cookie from this very host over https only, so nobody
 * who can change plain http or another subdomain can plant one. Browsers refuse the prefix over plain
 * http, which therefore has names of its own; a cookie of one scheme is never read over the other.
 */
export const cookieName = (cookie: ProofCookie, { https }: Pick<HttpClient, 'https'>): string =>
  https ? `__Host-${names[cookie]}` : names[cookie]

/**
 * Browsers share cookies among the ports of a host, so a second Jarvis there replaces the plain one. A
 * copy with the port in its name stays. Programs, and logins of earlier releases, have only the plain one.
 */
const namesOf = (cookie: ProofCookie, client: HttpClient): string[] => {
  const name = cookieName(cookie, client)
  const port = /:(\d{1,5})$/.exec(client.host)?.[1] ?? (client.https ? 443 : 80)
  return ['session', 'wall', 'writer'].includes(cookie) ? [name, `${name}_${port}`] : [name]
}

/** No access for scripts and other sites. `__Host-` needs Secure and the path `/`, also to delete. */
const flagsFor = ({ https }: HttpClient) =>
  ({ path: '/', httpOnly: true, sameSite: 'Lax', secure: https }) as const

/** Each one is looked up in the database. Browsers keep 180 for a domain, so none can hide the right one. */
const MAX_COOKIES = 200

/**
 * The values of a cookie: a browser sends several of one name if another server on this host or domain
 * set one too.
 */
export const readCookies = (c: Ctx, cookie: ProofCookie): string[] => [
  ...new Set(
    namesOf(cookie, c.get('client')).flatMap((name) => cookieValues(c.req.header('cookie'), name)),
  ),
]

/** The same, from a Cookie header. */
export const cookieValues = (header: string | undefined, name: string): string[] =>
  (header ?? '')
    .split(/; */)
    .filter((one) => one.startsWith(`${name}=`))
    .map((one) => one.slice(name.length + 1))
    .slice(0, MAX_COOKIES)

/** A Set-Cookie header for a cookie that lasts until the browser closes. */
export const cookieLine = (cookie: ProofCookie, secret: string, client: HttpClient): string =>
  generateCookie(cookieName(cookie, client), secret, flagsFor(client))

export const keepCookie = (c: Ctx, cookie: ProofCookie, secret: string, maxAgeS: number): void => {
  const client = c.get('client')
  for (const name of namesOf(cookie, client))
    setCookie(c, name, secret, { ...flagsFor(client), maxAge: maxAgeS })
}

/** Each domain and path takes a header, and proxies accept 4 kB of them. */
const MOST_LEVELS = 3

/** Deletes cookies of this name that others have set: those with a domain, or with a longer path. */
export const dropPlantedCookies = (c: Ctx, cookie: ProofCookie): void => {
  const client = c.get('client')
  const labels = client.host.replace(/:\d+$/, '').split('.')
  const domains = labels.slice(0, -1).map((_, at) => labels.slice(at).join('.'))
  const folders = /^(?:\/[\w.-]{1,40})*/
    .exec(c.req.path)![0]
    .split('/')
    .slice(1, MOST_LEVELS + 1)
  const longer = folders.flatMap((_, at) => {
    const path = `/${folders.slice(0, at + 1).join('/')}`
    return [path, `${path}/`]
  })
  const names = namesOf(cookie, client)
  const doubled = names.filter((name) => cookieValues(c.req.header('cookie'), name).length > 1)
  const drop = (scope: string) => {
    for (const name of doubled.length > 0 ? doubled : names)
      c.header('Set-Cookie', `${name}=; Max-Age=0; ${scope}`, { append: true })
  }
  for (const path of longer) drop(`Path=${path}`)
  for (const domain of domains.filter((one) => /^[\w.-]*[a-z]$/i.test(one)).slice(-MOST_LEVELS))
    for (const path of ['/', ...longer]) drop(`Path=${path}; Domain=${domain}`)
}

export const dropCookie = (c: Ctx, cookie: ProofCookie): void => {
  const client = c.get('client')
  for (const name of namesOf(cookie, client)) deleteCookie(c, name, flagsFor(client))
}
