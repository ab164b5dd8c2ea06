/** Calls the API of a Proxmox Backup Server over the verified connections of lib/cluster/proxmox. */
import type { Clock } from '../../base/clock.ts'
import type { BackupServerConfig } from '../../base/config/backup-servers.ts'
import type { Token } from '../../base/config/connections.ts'
import { AppError, type AppErrorKind } from '../../base/errors.ts'
import { harmless } from '../../base/sanitize.ts'
import { row } from '../proxmox/decode.ts'
import { type Method, messageIn, type ProxmoxResponse } from '../proxmox/errors.ts'
import { encode, type ProxmoxParams } from '../proxmox/path.ts'
import { formatPlace } from '../proxmox/tls.ts'
import { createLine, type TransportFault } from '../proxmox/transport.ts'

/** A 401 takes 3 s. */
const TIMEOUT_MS = 15_000

export const SHOW_FINGERPRINT = 'proxmox-backup-manager cert info'
export const SET_UP = 'jarvis setup --add backup-server'

export type PbsTarget = Pick<BackupServerConfig, 'name' | 'place' | 'ca' | 'fingerprint'>

export type Pbs = {
  /** The `data` of the answer. Throws an AppError; `timeout` means that the request has arrived. */
  call(method: Method, path: string, params?: ProxmoxParams, timeoutMs?: number): Promise<unknown>
  close(): void
}

/** Unlike in Proxmox VE, a colon precedes the secret. */
export const tokenHeader = ({ id, secret }: Token): Record<string, string> => ({
  Authorization: `PBSAPIToken=${id}:${secret.replace(/[^!-~]/g, '?')}`,
})

export const createPbs = (
  target: PbsTarget,
  headers: Record<string, string>,
  clock: Clock,
): Pbs => {
  const { name, place } = target
  const address = formatPlace(place)
  const line = createLine({ name, address }, place, target, clock)
  const closing = new AbortController()
  const who = `${name} (${address})`
  return {
    async call(method, path, params = {}, timeout = TIMEOUT_MS) {
      const coded = encode(params)
      const hasBody = method === 'POST' || method === 'PUT'
      const exchange = {
        ...{ method, headers, timeout, signal: closing.signal },
        target: `/api2/json${path}${coded && !hasBody ? `?${coded}` : ''}`,
        body: hasBody ? coded : undefined,
      }
      let reply = await line.send(exchange)
      if (method === 'GET' && reply.fault?.what === 'reset') reply = await line.send(exchange)
      const { answer, fault } = reply
      if (fault) throw errorOfFault(who, `${method} ${path}`, fault)
      if (answer.status !== 200 || answer.json === undefined)
        throw errorOfAnswer(who, `${method} ${path}`, answer)
      return row(answer.json).data
    },
    close() {
      closing.abort()
      line.close()
    },
  }
}

const errorOfFault = (
  who: string,
  call: string,
  { what, sent, text }: TransportFault,
): AppError => {
  if (what === 'untrusted')
    return new AppError('untrusted', text, {
      next: `Compare it with ${SHOW_FINGERPRINT} on the server. If it was renewed, correct the fingerprint in jarvis.yaml.`,
    })
  if (what === 'too-large') return new AppError('failed', `${call} on ${who}: ${text}`)
  if (what === 'timeout' && sent) return new AppError('timeout', `${call} on ${who}: ${text}.`)
  return new AppError(
    'unreachable',
    `${who} does not answer: ${harmless(text.replace('socket hang up', 'it closed the connection'))}.`,
    {
      next: 'Check that it is on, and that this machine can reach its port.',
    },
  )
}

const KINDS: Record<number, AppErrorKind> = {
  401: 'unauthorized',
  403: 'forbidden',
  404: 'not-found',
}

/** Errors are plain text, and 400 stands for faults of the server too. */
const errorOfAnswer = (who: string, call: string, answer: ProxmoxResponse): AppError => {
  const { status } = answer
  const said = harmless(messageIn(answer.text ? { ...answer, reason: '' } : answer), 300)
  const next = {
    401: `The token is wrong, expired, disabled or deleted. Create a new one: ${SET_UP}`,
    403: 'jarvis doctor names the roles that the token lacks.',
  }[status]
  return new AppError(KINDS[status] ?? 'failed', `${call} on ${who}: ${status} ${said}`, {
    ...(next && { next }),
  })
}
