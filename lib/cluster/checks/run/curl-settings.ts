/** Writes the request of an HTTP check as a configuration file of curl, which keeps its secrets off command lines. */
import type { Check } from '../types.ts'
import { headersFor } from './http.ts'

/** curl has to set these itself, because they change with a redirect or depend on what it can unpack. */
const LEFT_TO_CURL = ['Content-Length', 'Accept-Encoding', 'Connection']
/** These are the escapes of a quoted value (man curl, `--config`). */
const ESCAPES: Record<string, string> = { '\\': '\\\\', '"': '\\"', '\n': '\\n', '\r': '\\r' }

const toLine = (name: string, value: string): string =>
  `${name} = "${value.replace(/[\\"\n\r]/g, (letter) => ESCAPES[letter]!)}"`

export const toCurlSettings = (check: Check): string => {
  const { http = '', body, method = body === undefined ? 'GET' : 'POST' } = check
  const headers = Object.entries(headersFor(check, new URL(http), body, true))
  const lines = headers
    .filter(([name]) => !LEFT_TO_CURL.includes(name))
    .map(([name, value]) => toLine('header', `${name}: ${value}`))
  if (body !== undefined || method === 'POST') lines.push(toLine('data-raw', body ?? ''))
  // With `request`, curl would keep the method after every redirect, which a check does not do for POST.
  if (method === 'HEAD') lines.push('head')
  else if (method !== 'POST') lines.push(toLine('request', method))
  return `${['compressed', ...lines].join('\n')}\n`
}
