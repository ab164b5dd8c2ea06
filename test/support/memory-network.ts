/**
 * Reaches simulated machines without sockets: their API without HTTP and TLS, which halves the work
 * of a test, and real SSH over streams. All other addresses are reached as usual.
 */
import { channel } from 'node:diagnostics_channel'
import { EventEmitter } from 'node:events'
import type { IncomingMessage } from 'node:http'
import https from 'node:https'
import { syncBuiltinESMExports } from 'node:module'
import { Duplex } from 'node:stream'
import type { Listen, Network } from '../../lab/network.ts'
import { isUp } from '../../lab/world/types.ts'
import { lazy } from '../../lib/base/lazy.ts'
import { loadSsh2 } from '../../lib/ssh/ssh2.ts'

/** No test listens on these, and the system gives none of them away. */
const [FIRST_PORT, PORTS] = [600, 400]
let portsTaken = 0
const nextPort = () => FIRST_PORT + (portsTaken++ % PORTS)
const isInMemory = (port: unknown) =>
  Number(port) >= FIRST_PORT && Number(port) < FIRST_PORT + PORTS

type Options = { host: string; port: number; method: string; path: string; headers: object }
type Reply = { status: number; reason: string; body: string | Buffer }
type Api = {
  isUp(): boolean
  answer(incoming: IncomingMessage): Promise<Reply>
  /** The functions that cut off its unanswered requests. */
  open: Set<() => void>
}

/** Both by `address:port`. */
const apis = new Map<string, Api>()
const sshServers = new Map<string, Parameters<Listen>[2]>()
const failure = (code: string) => Object.assign(new Error(code), { code })

/** A request or response of `node:http`, as far as its receiver reads it. */
const messageOf = (body: string | Buffer | undefined, fields: object) =>
  ({
    ...fields,
    async *[Symbol.asyncIterator]() {
      if (body) yield Buffer.from(body)
    },
  }) as unknown as IncomingMessage

/** The request that the simulated node receives for these options of `https.request`. */
export const incomingOf = ({ method, path, headers }: Options, body: string | undefined) => {
  const names = Object.entries(headers).map(([name, value]) => [name.toLowerCase(), value])
  return messageOf(body, { method, url: path, headers: Object.fromEntries(names) })
}

/** The response that Jarvis receives for a reply of the simulated node. */
export const responseOf = ({ status, reason, body }: Reply) => {
  const statusMessage = Buffer.from(reason).toString('latin1')
  return messageOf(body, { statusCode: status, statusMessage, headers: {}, complete: true })
}

const started = channel('http.client.request.start')

const requestInMemory = (options: Options) => {
  const request = new EventEmitter()
  const server = apis.get(`${options.host}:${options.port}`)
  let hasEnded = false
  const finish = (event?: string, value?: unknown) => {
    if (hasEnded) return
    hasEnded = true
    server?.open.delete(reset)
    if (event) request.emit(event, value)
    request.emit('close')
  }
  const reset = () => finish('error', failure('ECONNRESET'))
  const send = (body?: string) => {
    if (hasEnded) return
    if (!server?.isUp()) return finish('error', failure('ECONNREFUSED'))
    request.emit('socket')
    server.open.add(reset)
    server
      .answer(incomingOf(options, body))
      .then((reply) => finish('response', responseOf(reply)), reset)
  }
  const end = (body?: string) => {
    started.publish({ request })
    setImmediate(send, body)
  }
  const { method, path } = options
  return Object.assign(request, { method, path, end, destroy: () => finish() })
}

const interceptHttps = lazy(() => {
  const { request } = https
  const choose = (options: Options, ...more: unknown[]) =>
    isInMemory(options.port)
      ? requestInMemory(options)
      : Reflect.apply(request, https, [options, ...more])
  https.request = choose as typeof request
  syncBuiltinESMExports()
  return https
})

const openNodes: Network['openNodes'] = async ({ world, api }) => {
  interceptHttps()
  const port = nextPort()
  let isClosed = false
  const addressOf = (name: string) => `${world.node(name)!.ip}:${port}`
  const servers = world.nodes.map((node) => {
    const server: Api = {
      isUp: () => !isClosed && isUp(node) && !node.mute,
      answer: (incoming) => api.answer(incoming, node),
      open: new Set(),
    }
    apis.set(addressOf(node.name), server)
    return server
  })
  const follow = async () => {
    for (const server of servers) if (!server.isUp()) for (const reset of server.open) reset()
  }
  return {
    follow,
    addressOf,
    async close() {
      isClosed = true
      await follow()
      for (const { name } of world.nodes) apis.delete(addressOf(name))
    },
  }
}

const socketPair = (): [Duplex, Duplex] => {
  const socketTo = (other: () => Duplex) =>
    new Duplex({
      allowHalfOpen: false,
      read() {},
      write(chunk, _, done) {
        setImmediate(() => other().push(chunk))
        done()
      },
      final(done) {
        setImmediate(() => other().push(null))
        done()
      },
      destroy(error, done) {
        setImmediate(() => other().destroy())
        done(error)
      },
    })
  const near = socketTo(() => far)
  const far = socketTo(() => near)
  return [near, far]
}

let connections = 0

/** Without keepalives, whose real timers would never let Node be idle. */
const interceptSsh = lazy(async () => {
  const { Client, Server } = await loadSsh2()
  Server.KEEPALIVE_CLIENT_INTERVAL = 0
  const { connect } = Client.prototype
  Client.prototype.connect = function (config) {
    if (!isInMemory(config.port)) return connect.call(this, config)
    const accept = sshServers.get(`${config.host}:${config.port}`)
    if (!accept) {
      setImmediate(() => this.emit('error', failure('ECONNREFUSED')))
      return this
    }
    const [near, far] = socketPair()
    accept(Object.assign(far, { remotePort: ++connections }))
    return connect.call(this, { ...config, sock: near, keepaliveInterval: 0 })
  }
})

const listen: Listen = async (address, wanted, accept) => {
  await interceptSsh()
  const port = wanted || nextPort()
  sshServers.set(`${address}:${port}`, accept)
  return { port, close: async () => void sshServers.delete(`${address}:${port}`) }
}

const openControl = async () => ({ url: '', close: async () => {} })

export const inMemory: Network = { openNodes, openControl, listen }
