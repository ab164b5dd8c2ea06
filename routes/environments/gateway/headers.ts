/** Which headers pass between a browser and a service. Neither side is trusted. */
import type { IncomingHttpHeaders, OutgoingHttpHeaders } from 'node:http'
import type { HttpClient } from '../../http/client.ts'

/** They concern one connection (RFC 9110, 7.6.1). */
const HOP_BY_HOP = /^(connection|keep-alive|proxy-.*|te|trailer|upgrade|expect)$/
/** Applications believe these because a proxy sets them. CGI reads `_` as `-`. */
const SET_BY_PROXIES = /^(forwarded|x[-_]forwarded[-_].*|x[-_]real[-_]ip|remote[-_].*)$/
/** They act on the whole domain, outlast the environment, or command a proxy in front. */
const BEYOND_THE_SERVICE =
  /^(clear-site-data|strict-transport-security|alt-svc|x-accel-(?!buffering).*|x-sendfile)$/

/** With `=` in front, browsers store a cookie without a name and send its value as if it had one. */
const OUR_COOKIE = /^[\s=]*(__Host-|__Secure-)?jv_/i
const OUR_TOKEN = /^bearer +j[vw]_/i

/** The headers of a request without the cookies and tokens of Jarvis. */
export const headersToService = (
  { cookie = '', authorization, ...others }: IncomingHttpHeaders,
  { from, host, https }: HttpClient,
): OutgoingHttpHeaders => {
  const cookies = cookie.split(/; */).filter((one) => one !== '' && !OUR_COOKIE.test(one))
  return {
    ...without(others, SET_BY_PROXIES),
    ...(cookies.length > 0 && { cookie: cookies.join('; ') }),
    ...(authorization && !OUR_TOKEN.test(authorization) && { authorization }),
    host,
    'x-forwarded-for': from,
    'x-forwarded-host': host,
    'x-forwarded-proto': https ? 'https' : 'http',
  }
}

/** The headers of a response, with its cookies bound to the host name of the service. */
export const headersToBrowser = ({
  'set-cookie': cookies = [],
  'transfer-encoding': _,
  ...others
}: IncomingHttpHeaders): OutgoingHttpHeaders => ({
  ...without(others, BEYOND_THE_SERVICE),
  'set-cookie': cookies
    .filter((one) => !OUR_COOKIE.test(one))
    .map((one) => one.replace(/;\s*domain\s*=[^;]*/gi, '')),
})

const without = (headers: IncomingHttpHeaders, names: RegExp) =>
  Object.fromEntries(
    Object.entries(headers).filter(([name]) => !HOP_BY_HOP.test(name) && !names.test(name)),
  )
