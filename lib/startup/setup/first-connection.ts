/**
 * Connects to one node before there is a configuration. The operator has confirmed its certificate.
 * The login is a token, or a ticket from a password that is used once and never stored.
 */

import type { HostAndPort } from '../../base/address.ts'
import type { Clock } from '../../base/clock.ts'
import type { Token } from '../../base/config/connections.ts'
import { AppError } from '../../base/errors.ts'
import { errorOf, type Method, type ProxmoxCall } from '../../cluster/proxmox/errors.ts'
import { formatPlace, type Trust } from '../../cluster/proxmox/tls.ts'
import { createLine } from '../../cluster/proxmox/transport.ts'

/** Milliseconds. Proxmox delays a refused login by 3 s, and a lock may take 10 s (measured). */
const READ_MS = 8000
const WRITE_MS = 15_000

export type SetupParams = Record<string, string | number | boolean | undefined>

export type SetupSession = {
  /** `root@pam`, or the id of a token. */
  user: string
  clock: Clock
  call<T>(method: Method, path: string, params?: SetupParams): Promise<T>
  close(): void
}

export type SessionOptions = {
  place: HostAndPort
  trust: Trust
  clock: Clock
  /**
   * The node's own name, if known: its certificate may be issued for that instead of the address.
   */
  name?: string | undefined
}

/**
 * Logs in with a password. If the user has a second factor and `otp` is missing, throws
 * `unauthorized` with `details.tfa`.
 */
export const loginByPassword = async (
  options: SessionOptions,
  { user, password, otp }: { user: string; password: string; otp?: string | undefined },
): Promise<SetupSession> => {
  const connection = openConnection(options)
  try {
    const requestTicket = (params: SetupParams) =>
      exchange<Ticket>(connection, options.place, 'POST', '/access/ticket', params, {})
    let answer = await requestTicket({ username: user, password })
    if (answer.NeedTFA || answer.ticket.startsWith('PVE:!tfa!')) {
      if (!otp)
        throw new AppError('unauthorized', `${user} needs a second factor.`, {
          next: 'Enter the six-digit code of your authenticator app as well.',
          details: { tfa: 'needed' },
        })
      const second = { 'tfa-challenge': answer.ticket, password: `totp:${otp}` }
      answer = await requestTicket({ username: user, ...second })
    }
    const headers = {
      Cookie: `PVEAuthCookie=${encodeURIComponent(answer.ticket)}`,
      CSRFPreventionToken: answer.CSRFPreventionToken ?? '',
    }
    return sessionOf(connection, options, answer.username, headers)
  } catch (error) {
    connection.close()
    throw error
  }
}

type Ticket = {
  ticket: string
  CSRFPreventionToken?: string
  username: string
  NeedTFA?: number | boolean
}

/** Uses a token. Sends nothing before the first call. */
export const loginByToken = (options: SessionOptions, token: Token): SetupSession =>
  sessionOf(
    openConnection(options),
    options,
    token.id,
    { Authorization: `PVEAPIToken=${token.id}=${token.secret}` },
    token,
  )

const openConnection = ({ place, trust, clock, name = place.host }: SessionOptions) =>
  createLine({ name, address: formatPlace(place) }, place, trust, clock)

type Connection = ReturnType<typeof createLine>

const sessionOf = (
  connection: Connection,
  { place, clock }: SessionOptions,
  user: string,
  headers: Record<string, string>,
  token?: Token,
): SetupSession => ({
  user,
  clock,
  call: (method, path, params = {}) => {
    return exchange(connection, place, method, path, params, headers, token)
  },
  close: () => connection.close(),
})

const exchange = async <T>(
  connection: Connection,
  place: HostAndPort,
  method: Method,
  path: string,
  params: SetupParams,
  headers: Record<string, string>,
  token?: Token,
): Promise<T> => {
  const inQuery = method === 'GET' || method === 'DELETE'
  const form = formOf(params)
  const reply = await connection.send({
    method,
    target: `/api2/json${path}${inQuery && form ? `?${form}` : ''}`,
    headers,
    body: inQuery ? undefined : form,
    timeout: method === 'GET' ? READ_MS : WRITE_MS,
  })
  const host = formatPlace(place)
  if (reply.fault) {
    if (reply.fault.error) throw reply.fault.error
    const kind = reply.fault.what === 'timeout' ? 'timeout' : 'unreachable'
    throw new AppError(kind, `${host} does not answer: ${reply.fault.text}.`, {
      next: 'Check the address, and that pveproxy runs on the node.',
    })
  }
  const { answer } = reply
  const call: ProxmoxCall = { method, path, host, role: 'audit', token }
  if (answer.status !== 200 || answer.json === undefined) throw errorOf(call, answer)
  return (answer.json as { data: T }).data
}

/** Proxmox refuses `true` in a form with 400 (pve-common JSONSchema.pm); booleans are 0 and 1. */
const formOf = (params: SetupParams): string => {
  const form = new URLSearchParams()
  for (const [name, value] of Object.entries(params))
    if (value !== undefined)
      form.set(name, typeof value === 'boolean' ? String(+value) : String(value))
  return form.toString()
}
