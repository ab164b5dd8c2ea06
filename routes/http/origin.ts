/**
 * Checks the host name (against DNS rebinding) and the origin of requests (against request
 * forgery), also for streams and WebSockets.
 */

import { isIP } from 'node:net'
import { hostname } from 'node:os'
import type { Context } from 'hono'
import type { Config } from '../../lib/base/config/config.ts'
import { AppError } from '../../lib/base/errors.ts'
import { clean } from '../../lib/base/log.ts'
import { paths } from '../../lib/base/urls.ts'
import type { HttpEnv } from '../context.ts'
import type { HttpClient } from './client.ts'

type Server = Pick<Config['server'], 'hosts' | 'url'>

/**
 * Domains of home routers that do not exist in the public DNS, so no website can have a name in them.
 * `fritz.box` is not among them: `.box` is a public top-level domain.
 */
const HOME_DOMAINS = ['local', 'lan', 'home', 'home.arpa', 'internal', 'localdomain']

/** Whether a Host header is accepted. Addresses always are, because DNS rebinding needs a name. */
export const createHostRule = ({ hosts, url }: Server, machine: string = hostname()) => {
  const short = machine.split('.')[0]!
  const atHome = HOME_DOMAINS.map((domain) => `${short}.${domain}`)
  const known = new Set(
    ['localhost', machine, short, ...atHome, ...hosts, ...(url ? [new URL(url).host] : [])]
      .map(bareName)
      .filter((name) => name !== ''),
  )
  return (host: string): boolean => {
    const name = bareName(host)
    return isIP(name) > 0 || known.has(name) || name.endsWith('.localhost')
  }
}

/** Whether a website could have this name, and so point it at Jarvis. */
export const isPublicName = (host: string): boolean => {
  const name = bareName(host)
  return name.includes('.') && !HOME_DOMAINS.some((domain) => name.endsWith(`.${domain}`))
}

/** Lower case, without port, brackets and trailing dot. */
export const bareName = (host: string) =>
  host
    .toLowerCase()
    .replace(/:\d*$/, (port) => (/^[^[]*:.*:/.test(host) ? port : ''))
    .replace(/^\[(.*)\]$/, '$1')
    .replace(/\.$/, '')

/** The error names no address of Jarvis, because a page that uses DNS rebinding can read it. */
export const hostRefused = (host: string): AppError => {
  const name = clean(bareName(host)).slice(0, 100)
  return new AppError('forbidden', `I do not answer to the name ${JSON.stringify(name)}.`, {
    next: `If the name is yours, open me by my IP address and port, log in, and accept it under Settings, Server, Names and proxies (${paths.hosts()}). Or start me with the name in the variable JARVIS_HOSTS.`,
  })
}

const SAFE = /^(GET|HEAD|OPTIONS)$/
export const isSafe = (method: string) => SAFE.test(method)

/** A stream or a WebSocket: a GET that is checked like a write. */
export const isStream = (c: Context<HttpEnv>) =>
  c.req.header('upgrade') !== undefined ||
  (c.req.header('accept') ?? '').includes('text/event-stream')

/**
 * Why a request does not come from a page of this site, or undefined if it does. Browsers send
 * Sec-Fetch-Site only over https and to localhost, and no Origin with an ordinary GET, so each is
 * checked if it is present. JSON bodies are checked too, unlike in `hono/csrf`.
 */
export const foreignSender = (
  c: Context<HttpEnv>,
  client: HttpClient,
  { url }: Pick<Server, 'url'>,
): string | undefined => {
  const site = c.req.header('sec-fetch-site')
  const origin = c.req.header('origin')
  if (site !== undefined && site !== 'same-origin' && site !== 'none') return site
  if (origin !== undefined)
    return isOwnOrigin(origin, client, url) ? undefined : clean(origin).slice(0, 100)
  if (site !== undefined) return undefined
  // Firefox before 70 sends a Referer instead of an Origin with forms of the same site.
  const referer = c.req.header('referer')
  if (referer !== undefined) return isOwnOrigin(referer, client, url) ? undefined : 'another site'
  const mustTell = c.req.header('cookie') !== undefined && needsOrigin(c)
  return mustTell ? 'a sender that names no Origin' : undefined
}

/** Browsers always send an Origin with a WebSocket, but old ones do not with a stream. */
const needsOrigin = (c: Context<HttpEnv>) =>
  !isSafe(c.req.method) || c.req.header('upgrade') !== undefined

/** Whether an Origin or a Referer is that of the requested host, or of `url`. */
export const isOwnOrigin = (text: string, { host, https }: HttpClient, url?: string): boolean => {
  const sender = parsed(text)
  const own = parsed(`${https ? 'https' : 'http'}://${host}`)
  if (!sender || !own) return false
  if (url && sender.origin === new URL(url).origin) return true
  // Behind a proxy that is not configured, Jarvis sees http where the browser sees https.
  return sender.host === own.host && (sender.protocol === own.protocol || !https)
}

const parsed = (text: string) => {
  try {
    const url = new URL(text)
    return /^https?:$/.test(url.protocol) ? url : undefined
  } catch {
    return undefined
  }
}
