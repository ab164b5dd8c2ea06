/**
 * Sends calls to the cluster: chooses token and node, limits concurrency, retries and converts
 * errors. Reads may be repeated on another node; a write that may have reached a node is never
 * repeated.
 */

import type { Clock } from '../../base/clock.ts'
import { sleep } from '../../base/clock.ts'
import type { Token, TokenRole } from '../../base/config/connections.ts'
import { AppError } from '../../base/errors.ts'
import { clean, type Log } from '../../base/log.ts'
import { authorization } from './credentials.ts'
import { filled, row, rows } from './decode.ts'
import {
  describeCall,
  errorOf,
  type Method,
  messageIn,
  type ProxmoxCall,
  type ProxmoxResponse,
} from './errors.ts'
import type { EntryNode, Failover } from './failover.ts'
import type { CallLimiter, SlotClaim } from './limit.ts'
import { checkedPath, encode, isAnsweredByAnyNode, nodeInPath, type ProxmoxParams } from './path.ts'
import { MAX_FORM, MAX_IN_FLIGHT, type TransportFault, type TransportRequest } from './transport.ts'

export type CallOptions = {
  /** The role whose token is used; `audit` for reads, `operate` for writes by default. */
  role?: TokenRole | undefined
  signal?: AbortSignal | undefined
  /** Milliseconds per node, including the wait for a free slot. */
  timeout?: number | undefined
  /** Ask only this node. */
  node?: string | undefined
  /** Ask any node but this one. */
  notNode?: string | undefined
}

/** The `data` of a response, and the `total` of paged lists. */
export type PagedData = { data: unknown; total: number | undefined }

export type Calls = {
  page(
    method: Method,
    path: string,
    params?: ProxmoxParams,
    options?: CallOptions,
  ): Promise<PagedData>
  read(path: string, params?: ProxmoxParams, options?: CallOptions): Promise<unknown>
}

type Options = {
  failover: Failover
  limit: CallLimiter
  clock: Clock
  log: Log
  token: (role: TokenRole) => Token | undefined
  timeouts: { read: number; nodeRead: number; write: number }
  /** Its calls let others go first, so the wait for a slot does not count towards their limit. */
  isBackground?: boolean
}

/**
 * Listing containers may fail while one stops (2 of 3 attempts, measured); a retry always worked.
 */
const temporaryErrors = /failed to read from command socket|Connection reset by peer/
const RETRY_AFTER_MS = 200
/** Every poll reads it, and it costs the same on each node: a few ms. */
const PACE_PATH = '/cluster/status'
const SLOW_MS = 2000

export const createCalls = (options: Options): Calls => {
  const { failover, limit, clock, log, timeouts, token: tokenFor, isBackground = false } = options

  const timeoutOf = (method: Method, path: string): number => {
    if (method !== 'GET') return timeouts.write
    return nodeInPath(path) === undefined ? timeouts.read : timeouts.nodeRead
  }

  const page: Calls['page'] = async (method, given, params = {}, options = {}) => {
    const path = await withKnownNode(checkedPath(given), options)
    const role = options.role ?? (method === 'GET' ? 'audit' : 'operate')
    const token = tokenFor(role)
    const headers = authorization(role, token)
    const exchange = exchangeOf(method, path, params, {
      headers,
      timeout: options.timeout ?? timeoutOf(method, path),
      signal: options.signal,
    })
    const { answer, entry } = await ask(exchange, path, options)
    return pageOf({ method, path, host: entry.host, role, token }, answer)
  }

  /**
   * For an unknown node Proxmox spends 10 s on a name lookup (measured), so names are checked here.
   */
  const withKnownNode = async (path: string, options: CallOptions) => {
    const given = nodeInPath(path)
    if (given === undefined) return path
    if (failover.known(given) === undefined)
      await readMembers({ signal: options.signal, node: options.node })
    const name = failover.known(given)
    if (name === undefined)
      throw new AppError('not-found', `There is no node ${clean(given)} in the cluster.`)
    if (failover.isOffline(name) && !isAnsweredByAnyNode(path))
      throw new AppError('unreachable', `Node ${name} is offline.`, {
        next: 'Start the node, or wait until it is back.',
      })
    return path.replace(/^\/nodes\/[^/]+/, `/nodes/${encodeURIComponent(name)}`)
  }

  const readMembers = async (options: CallOptions) => {
    const list = rows((await page('GET', '/nodes', {}, options)).data)
    failover.updateMembers(
      list.flatMap((r) => {
        const name = filled(r.node)
        return name ? [{ name, fingerprint: filled(r.ssl_fingerprint) }] : []
      }),
    )
  }

  /** Tries the nodes in order until one answers. */
  const ask = async (exchange: TransportRequest, path: string, options: CallOptions) => {
    const faults: { entry: EntryNode; fault: TransportFault }[] = []
    const before = failover.current()
    const entries = entriesFor(options)
    const isForAnyNode = exchange.method === 'GET' && nodeInPath(path) === undefined
    for (const entry of entries) {
      const began = clock.monotonic()
      const reply = await askOne(entry, exchange, path).catch((thrown) => {
        // Reads about one node can fill the slots of a dead entry for longer than a poll may wait.
        const isQueued = thrown instanceof AppError && thrown.details?.sent === 'no'
        if (!isForAnyNode || !isQueued || entry === entries.at(-1)) throw thrown
      })
      if (!reply) continue
      const { answer, fault } = reply
      if (answer) {
        if (options.node || options.notNode) return { answer, entry }
        failover.served(entry, before)
        const took = clock.monotonic() - began
        if (path === PACE_PATH && took > SLOW_MS) void tryRival(entry, exchange, took)
        return { answer, entry }
      }
      if (fault.what === 'aborted') throw stopped(options.signal)
      faults.push({ entry, fault })
      const dead = entryIsDead(fault, path, entry)
      if (dead) {
        failover.failed(entry, fault.text)
        log.warn('proxmox: a node does not serve', { node: entry.host, reason: fault.text })
      }
      if (fault.sent && exchange.method !== 'GET') throw lost(exchange, path, entry, fault)
      const wasReplaced = entry === before && failover.current() !== before
      if (!dead && !wasReplaced && !(isForAnyNode && fault.isHurried)) break
    }
    throw unanswered(exchange.method, path, faults, failover.order().length)
  }

  /** A slow entry delays every alert. Nobody waits for the trial, so a firewall costs no time. */
  const tryRival = async (slow: EntryNode, exchange: TransportRequest, took: number) => {
    const rival = failover.rival()
    if (!rival) return
    const trial = { ...exchange, timeout: Math.round(took / 2) }
    const reply = await askOne(rival, trial, PACE_PATH).catch(() => undefined)
    if (reply?.answer?.status !== 200) return
    failover.served(rival, slow)
    log.info('proxmox: changed to a faster node', { from: slow.host, to: rival.host })
  }

  const entriesFor = ({ node, notNode }: CallOptions): EntryNode[] => {
    if (node === undefined)
      return failover.order().filter((e) => e.name.toLowerCase() !== notNode?.toLowerCase())
    const entry = failover.named(node)
    if (entry) return [entry]
    throw new AppError('not-found', `No address is known for node ${clean(node)}.`)
  }

  /** Asks one node; a read is repeated once. */
  const askOne = async (entry: EntryNode, exchange: TransportRequest, path: string) => {
    const claims = claimsOf(entry.name.toLowerCase(), nodeInPath(path)?.toLowerCase())
    const since = clock.monotonic()
    const send = () => sendWhenFree(claims, entry, exchange, since)
    const reply = await send()
    if (exchange.method !== 'GET') return reply
    if (reply.fault?.what === 'reset') return send()
    if (reply.answer?.status !== 500 || !temporaryErrors.test(messageIn(reply.answer))) return reply
    await sleep(clock, RETRY_AFTER_MS, exchange.signal)
    return send()
  }

  /** Waits for a free slot, then sends. The wait counts towards the time limit. */
  const sendWhenFree = async (
    claims: SlotClaim[],
    entry: EntryNode,
    exchange: TransportRequest,
    since: number,
  ) => {
    if (isBackground)
      return limit.run({ claims, isBackground }, exchange.signal, () => entry.line.send(exchange))
    const left = () => Math.max(1, exchange.timeout - Math.floor(clock.monotonic() - since))
    const patience = new AbortController()
    const leave = () => patience.abort(exchange.signal?.reason)
    const cancel = clock.after(left(), () => patience.abort(queueTimeout(exchange, entry)))
    const end = () => {
      cancel()
      exchange.signal?.removeEventListener('abort', leave)
    }
    if (exchange.signal?.aborted) leave()
    exchange.signal?.addEventListener('abort', leave, { once: true })
    try {
      return await limit.run({ claims, isBackground }, patience.signal, async () => {
        end()
        const timeout = left()
        const reply = await entry.line.send({ ...exchange, timeout })
        if (reply.fault) reply.fault.isHurried = timeout < exchange.timeout / 2
        return reply
      })
    } finally {
      end()
    }
  }

  return { page, read: async (...args) => (await page('GET', ...args)).data }
}

/**
 * Needs slots of the entry node and of the target node. One slot of the entry node is reserved for
 * calls about itself, because calls to others may hang.
 */
const claimsOf = (entry: string, node: string | undefined): SlotClaim[] => {
  const own = { name: entry, max: MAX_IN_FLIGHT }
  if (node === undefined || node === entry) return [own]
  const through = { name: `through ${entry}`, max: MAX_IN_FLIGHT - 1 }
  return [own, through, { name: node, max: MAX_IN_FLIGHT }]
}

const exchangeOf = (
  method: Method,
  path: string,
  params: ProxmoxParams,
  rest: Pick<TransportRequest, 'headers' | 'timeout' | 'signal'>,
): TransportRequest => {
  const coded = encode(params)
  // pveproxy answers GET and DELETE with a body with 501, so parameters go into the query.
  if (method === 'GET' || method === 'DELETE')
    return { method, target: `/api2/json${path}${coded ? `?${coded}` : ''}`, ...rest }
  if (Buffer.byteLength(coded) > MAX_FORM)
    throw new AppError('invalid', 'Proxmox takes at most 512 KiB of parameters in one call.')
  return { method, target: `/api2/json${path}`, body: coded, ...rest }
}

/**
 * Whether the entry node itself failed. A late response about another node does not count: the
 * entry node waits up to 30 s for a dead one (measured).
 */
const entryIsDead = (fault: TransportFault, path: string, entry: EntryNode) => {
  if (fault.what === 'too-large' || (fault.what === 'timeout' && fault.isHurried)) return false
  if (fault.what !== 'timeout' || !fault.sent) return true
  const node = nodeInPath(path)
  return node === undefined || node.toLowerCase() === entry.name.toLowerCase()
}

const pageOf = (call: ProxmoxCall, answer: ProxmoxResponse): PagedData => {
  const good = answer.status >= 200 && answer.status < 300
  if (good && answer.text.trim() === '') return { data: null, total: undefined }
  if (!good || answer.json === undefined) throw errorOf(call, answer)
  const { data, total } = row(answer.json)
  return { data, total: typeof total === 'number' ? total : undefined }
}

const stopped = (signal: AbortSignal | undefined) =>
  signal?.reason instanceof Error ? signal.reason : new AppError('timeout', 'The call was stopped.')

const queueTimeout = ({ method, timeout }: TransportRequest, { host }: EntryNode) =>
  new AppError(
    'timeout',
    `${method} was not sent: the calls before it to ${host} took ${timeout / 1000} s and more.`,
    { next: 'Nothing was changed. Try again in a few seconds.', details: { sent: 'no' } },
  )

const lost = (exchange: TransportRequest, path: string, entry: EntryNode, fault: TransportFault) =>
  new AppError(
    'timeout',
    `The answer to ${describeCall({ method: exchange.method, path, host: entry.host })} was lost (${clean(fault.text)}). It may or may not have been done.`,
    { next: 'Check the current state before you try again.', details: { sent: 'yes' } },
  )

const unanswered = (
  method: Method,
  path: string,
  faults: { entry: EntryNode; fault: TransportFault }[],
  nodes: number,
) => {
  const certificateError = faults.find(({ fault }) => fault.error)?.fault.error
  if (certificateError) return certificateError
  const about = nodeInPath(path)
  const why = faults.map(({ entry, fault }) => `${entry.host}: ${clean(fault.text)}`).join('; ')
  const last = faults.at(-1)
  if (last?.fault.what === 'timeout' && last.fault.sent && about && about !== last.entry.name)
    return new AppError(
      'timeout',
      `Node ${about} is too slow to answer: ${method} ${path}, asked through ${why}.`,
    )
  const slow = faults.length > 0 && faults.every(({ fault }) => fault.what === 'timeout')
  const isOnlySome = faults.length > 0 && faults.length < nodes
  const who = isOnlySome
    ? `Node ${last?.entry.name} does not answer`
    : 'No node of the cluster answers'
  return new AppError(
    slow ? 'timeout' : 'unreachable',
    `${who} ${method} ${path}: ${why || 'none is known'}.`,
    { next: 'Check that the nodes are on, and that this machine can reach their port 8006.' },
  )
}
