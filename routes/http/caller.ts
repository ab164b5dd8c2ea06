/** Identifies the caller: control socket, bearer token, session cookie or wall cookie. */

import { days } from '../../lib/base/clock.ts'
import { AppError } from '../../lib/base/errors.ts'
import { paths } from '../../lib/base/urls.ts'
import { type Caller, personCaller } from '../../lib/safety/accounts/auth.ts'
import type { LoginSession } from '../../lib/safety/accounts/sessions.ts'
import type { Key } from '../../lib/safety/accounts/tokens.ts'
import type { AppContext } from '../context.ts'
import type { HttpClient } from './client.ts'
import { keepCookie, readCookies } from './cookies.ts'
import type { Ctx } from './respond.ts'

/** The caller and how it was authenticated. An unknown bearer token has no caller, nor have cookies of several accounts (`rivals`). */
export type CallerIdentity = {
  caller: Caller | undefined
  by: 'local' | 'bearer' | 'session' | 'wall' | 'rivals' | 'nothing'
}

/**
 * Our tokens begin with `jv_`, wall keys with `jw_`. Every other Authorization header belongs to a proxy
 * in front: browsers send its password, and some proxies add a token of their own.
 */
const OUR_TOKEN = /^bearer +(j[vw]_\S*) *$/i

const firstOf = <T>(values: readonly string[], find: (value: string) => T | undefined) => {
  for (const value of values) {
    const found = value ? find(value) : undefined
    if (found !== undefined) return found
  }
  return undefined
}

/** Undefined if the request has no token of ours. */
export const bearerOf = (
  c: Ctx,
  { auth }: Pick<AppContext, 'auth'>,
  { from }: HttpClient,
): CallerIdentity | undefined => {
  const secret = OUR_TOKEN.exec(c.req.header('authorization') ?? '')?.[1]
  if (secret === undefined) return undefined
  const key = auth.tokens.find(secret, from)
  return { by: 'bearer', caller: key && ofKey('machine', key, from) }
}

export const callerOf = (
  c: Ctx,
  { auth }: Pick<AppContext, 'auth'>,
  client: HttpClient,
): CallerIdentity => {
  const { from } = client
  // A token on the control socket (`jarvis mcp`) gives the rights of that token only.
  if (c.env?.local && c.req.header('authorization') === undefined)
    return { by: 'local', caller: commandLine }
  const bearer = bearerOf(c, { auth }, client)
  if (bearer) return bearer
  if (c.env?.local) return { by: 'bearer', caller: undefined }
  const proof =
    c.req.method === 'POST' && c.req.path === paths.stop() && c.req.header('x-stop-proof')
  const proven = proof && auth.sessions.findByStopProof(proof)
  const [session, ...more] = proven
    ? [proven]
    : readCookies(c, 'session').flatMap((v) => auth.sessions.find(v, from) ?? [])
  // Browsers do not tell who has set a cookie, so either of them may be planted.
  if (more.some(({ accountId }) => accountId !== session?.accountId))
    return { by: 'rivals', caller: undefined }
  if (session) return { by: 'session', caller: ofSession(session, from) }
  const key = firstOf(readCookies(c, 'wall'), (v) => auth.wallKeys.find(v, from))
  // On any other path, a key for the household counts as none, so that no error page shows it more.
  return key && (!key.statusOnly || c.req.path === paths.statusPage())
    ? { by: 'wall', caller: ofKey('wall', key, from) }
    : { by: 'nothing', caller: undefined }
}

const ofSession = ({ id, account: name, ...session }: LoginSession, from: string): Caller =>
  personCaller({ name, ...session }, { from, session: { id } })

/** The command line: anybody with a shell on this host. It counts as a machine, not as a person. */
export const commandLine: Caller = {
  kind: 'machine',
  name: 'command line',
  scope: 'operate',
  from: 'local',
}

const ofKey = (
  kind: 'machine' | 'wall',
  { id, family, name, scope, grantedScope, account }: Key,
  from: string,
): Caller => ({
  kind,
  name,
  scope: kind === 'wall' ? 'view' : scope,
  from,
  token: { id, family },
  ...(scope !== grantedScope && { limitedBy: account ?? undefined }),
})

/**
 * The longest that browsers keep a cookie (RFC 6265bis, 5.5); each visit with the key renews it.
 */
const WALL_AGE_S = days(400) / 1000

/**
 * `/wall?key=…` stores the key in a cookie and redirects to the URL without it, so that the key is
 * neither visible on a wall screen nor in its history. Returns an error for an unknown key and
 * undefined for every other request.
 */
export const exchangeWallKey = (c: Ctx, { auth }: Pick<AppContext, 'auth'>, client: HttpClient) => {
  const url = new URL(c.req.url)
  const key = url.searchParams.get('key')
  if (key === null || !/^\/(wall|jarvis)(\/|$)/.test(url.pathname) || c.req.method !== 'GET')
    return undefined
  url.searchParams.delete('key')
  if (!auth.wallKeys.find(key, client.from)) return unknownKey()
  keepCookie(c, 'wall', key, WALL_AGE_S)
  return c.redirect(url.pathname + url.search, 303)
}

const unknownKey = () =>
  new AppError('unauthorized', 'This wall key is unknown, revoked or expired.', {
    next: 'Make a new one under Settings, Access, Wall keys.',
  })
