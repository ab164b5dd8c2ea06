/**
 * Converts error responses of Proxmox to errors with a next step. Most are a 500 with the message
 * as reason phrase; since January 2025 the body contains the full message. Both are untrusted text.
 */

import type { Token, TokenRole } from '../../base/config/connections.ts'
import { AppError, type AppErrorKind } from '../../base/errors.ts'
import { clean } from '../../base/log.ts'
import { withoutKnownSecrets } from '../../base/mask/mask.ts'
import { tokenUser } from '../../base/token-id.ts'
import { row } from './decode.ts'
import { forbidden, sentence } from './grants.ts'

export type Method = 'GET' | 'POST' | 'PUT' | 'DELETE'

/** The call to name in an error. Without parameters, which may contain passwords. */
export type ProxmoxCall = {
  method: Method
  path: string
  /** `pve1 (10.0.0.11:8006)`. */
  host: string
  role: TokenRole
  token?: Token | undefined
}

export type ProxmoxResponse = { status: number; reason: string; text: string; json: unknown }

type Meaning = { kind: AppErrorKind; next?: string }

/**
 * Meaning of common messages of a 500; the first match counts. All but the last two were seen on
 * PVE 9.2.11.
 */
const meanings: [RegExp, Meaning][] = [
  [
    /^Configuration file '.*' does not exist/,
    {
      kind: 'not-found',
      next: 'The guest was deleted or has moved to another node; read where it is now.',
    },
  ],
  [
    /unable to activate storage/,
    { kind: 'failed', next: 'Check that the storage is mounted and responds, then try again.' },
  ],
  [/storage '[^']*' does not exist/, { kind: 'not-found', next: 'Check the name of the storage.' }],
  [
    /^hostname lookup '.*' failed|no such cluster node/,
    { kind: 'not-found', next: 'Check the name of the node.' },
  ],
  [/No such job/, { kind: 'not-found' }],
  [
    /no quorum/,
    {
      kind: 'conflict',
      next: 'Bring the other nodes back first; without a majority the cluster takes no changes.',
    },
  ],
  [
    // The cluster file system is read-only without quorum (measured with a config write).
    /\/etc\/pve\/.* - Permission denied/,
    {
      kind: 'conflict',
      next: 'The cluster file system is read-only, most likely because quorum is lost.',
    },
  ],
  [
    /can't lock file .* got timeout|got lock (request )?timeout/,
    { kind: 'conflict', next: 'Another task holds the lock; wait until it has ended.' },
  ],
  [
    // No API call removes the lock of a task that died (measured).
    /is locked \(/,
    {
      kind: 'conflict',
      next: 'Wait until its task has ended. If none is running, a failed task left the lock: remove it on the node with pct unlock or qm unlock.',
    },
  ],
  [
    /detected modified configuration/,
    {
      kind: 'conflict',
      next: 'It was changed in the meantime. Read it again, then repeat the change.',
    },
  ],
  [/already (running|exists)|already in use/, { kind: 'conflict' }],
  [/ not running|running container| is running|without --online/, { kind: 'conflict' }],
  [
    /protection mode enabled/,
    { kind: 'conflict', next: 'Remove the protection of the guest first.' },
  ],
  [
    /guest agent (is not running|configured)|No QEMU guest agent/i,
    {
      kind: 'conflict',
      next: 'Install qemu-guest-agent in the guest and switch it on in its options.',
    },
  ],
  [
    /No wake on LAN MAC address/,
    { kind: 'conflict', next: "Set the MAC in the node's options while it is up." },
  ],
]

/** The error for a response with status 300 or above, or without JSON. */
export const errorOf = (call: ProxmoxCall, answer: ProxmoxResponse): AppError => {
  const { status } = answer
  if (status === 401) return unauthorized(call, answer)
  if (status === 403) return forbidden(call, messageIn(answer))
  if (status === 400) return invalid(call, answer)
  if (status >= 300 && status < 400)
    return errorFor('invalid', call, answer, 'Use the https address of the node, port 8006.')
  if (status < 300)
    return errorFor('failed', call, answer, 'Is this the address of a Proxmox VE node?')
  if (isProxyFault(answer)) return unreachable(call, answer)
  if (status === 501 || status === 506)
    return errorFor('invalid', call, answer, 'This release of Proxmox VE does not know the call.')
  const meaning = meanings.find(([text]) => text.test(messageIn(answer)))?.[1]
  return errorFor(meaning?.kind ?? 'failed', call, answer, meaning?.next)
}

/**
 * 595 to 599 mean that the requested node did not answer the entry node; so does a 5xx without
 * text.
 */
const isProxyFault = ({ status, text, reason }: ProxmoxResponse) =>
  (status >= 595 && status <= 599) ||
  (status >= 502 && status !== 506 && text === '') ||
  (status === 500 && text === '' && reason === '')

/** The message of the response, cleaned and limited to 500 characters. */
export const messageIn = ({ reason, text, json }: ProxmoxResponse): string => {
  const message = row(json).message
  const words = typeof message === 'string' && message.trim() ? message : reason || text
  const safe = clean(withoutKnownSecrets(words)).replace(/\s+/g, ' ').trim()
  return safe.length > 500 ? `${safe.slice(0, 499)}…` : safe
}

const nodeIn = (path: string) => /^\/nodes\/([^/]+)/.exec(path)?.[1]

/** For messages: `GET /nodes on pve1 (10.0.0.11:8006)`. */
export const describeCall = ({
  method,
  path,
  host,
}: Pick<ProxmoxCall, 'method' | 'path' | 'host'>) => `${method} ${clean(path)} on ${host}`

const errorFor = (kind: AppErrorKind, call: ProxmoxCall, answer: ProxmoxResponse, next?: string) =>
  new AppError(
    kind,
    `${describeCall(call)}: ${answer.status} ${sentence(messageIn(answer) || 'no message')}`,
    { ...(next ? { next } : {}), details: { status: String(answer.status) } },
  )

const unreachable = (call: ProxmoxCall, answer: ProxmoxResponse) => {
  const node = nodeIn(call.path)
  const why = `${answer.status} ${messageIn(answer) || 'no message'}`
  return new AppError(
    'unreachable',
    `${node ? `Node ${node} does not answer` : 'The node does not answer'}: ${describeCall(call)}: ${sentence(why)}`,
    {
      next: 'Check that the node is on and that pveproxy runs on it.',
      details: { status: String(answer.status) },
    },
  )
}

/**
 * Proxmox does not say whether a token is wrong, unknown, malformed or expired, and delays each 401
 * by 3 s (measured).
 */
const unauthorized = (call: ProxmoxCall, answer: ProxmoxResponse) => {
  const id = call.token?.id
  const user = id && tokenUser(id)
  const who = id ? `the token ${clean(id)} (${call.role})` : 'the login'
  return new AppError(
    'unauthorized',
    `Proxmox does not accept ${who}: ${describeCall(call)}: 401 ${sentence(messageIn(answer) || 'Authentication failed')}`,
    {
      next: user
        ? `It is wrong, expired, disabled or deleted; Proxmox does not say which. See pveum user token list ${clean(user)} on a node, then jarvis setup.`
        : 'Check the name with its realm (root@pam) and the password.',
      details: { status: '401' },
    },
  )
}

/** Lists all wrong parameters. Some of them mean "not found" or "conflict". */
const invalid = (call: ProxmoxCall, answer: ProxmoxResponse) => {
  const details = Object.fromEntries(
    Object.entries(row(row(answer.json).errors)).map(([name, why]) => [
      clean(name).slice(0, 100),
      clean(withoutKnownSecrets(String(why)))
        .trim()
        .slice(0, 300),
    ]),
  )
  const listed = Object.entries(details).map(([name, why]) => `${name}: ${why}`)
  const said = listed.length > 0 ? listed.join('; ') : messageIn(answer)
  const kind =
    details.upid === 'no such task'
      ? 'not-found'
      : Object.values(details).some((why) => / already exists\.?$/.test(why))
        ? 'conflict'
        : 'invalid'
  return new AppError(kind, `${describeCall(call)}: 400 ${sentence(said)}`, { details })
}
