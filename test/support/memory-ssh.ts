/**
 * The SSH servers of the in-memory network. A direct server passes each command to the simulated shell
 * without packets and ciphers. Jarvis still checks its host key, logs in, queues and ends commands as usual.
 */
import { Duplex, PassThrough } from 'node:stream'
import type { Client, ConnectConfig, ParsedKey, SyncHostVerifier } from 'ssh2'
import { type OpenSshServer, openServer, type ServerOptions } from '../../lab/ssh/server.ts'
import { type Scene, serveShell } from '../../lab/ssh/shell.ts'
import { lazy } from '../../lib/base/lazy.ts'
import { loadSsh2 } from '../../lib/cluster/ssh/ssh2.ts'
import { isInMemory, nextPort, socketError } from './memory-ports.ts'

/** A server that speaks the protocol returns the socket for the client. */
type Accept = (client: Client, config: ConnectConfig) => Duplex | undefined

/** The servers by `address:port`. */
const servers = new Map<string, Accept>()

/** Keepalives are off, because their real timers would never let Node be idle. */
const interceptSsh = lazy(async () => {
  const { Client, Server } = await loadSsh2()
  Server.KEEPALIVE_CLIENT_INTERVAL = 0
  const { connect } = Client.prototype
  Client.prototype.connect = function (config) {
    if (!isInMemory(config.port)) return connect.call(this, config)
    const accept = servers.get(`${config.host}:${config.port}`)
    if (!accept) setImmediate(() => this.emit('error', socketError('ECONNREFUSED')))
    const sock = accept?.(this, config)
    return sock ? connect.call(this, { ...config, sock, keepaliveInterval: 0 }) : this
  }
})

const listen = async (address: string, wanted: number, accept: Accept) => {
  await interceptSsh()
  const port = wanted || nextPort()
  servers.set(`${address}:${port}`, accept)
  return { port, close: async () => void servers.delete(`${address}:${port}`) }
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

export const openProtocolServer: OpenSshServer = (options) =>
  openServer(
    (address, port, accept) =>
      listen(address, port, () => {
        const [near, far] = socketPair()
        accept(Object.assign(far, { remotePort: ++connections }))
        return near
      }),
    options,
  )

/** The two ends of a session, as far as Jarvis and the simulated shell use those of ssh2. */
const channelPair = () => {
  const endTo = (other: () => Duplex) =>
    new Duplex({
      autoDestroy: false,
      read() {},
      write(chunk, _, done) {
        other().push(chunk)
        done()
      },
      final(done) {
        other().push(null)
        done()
      },
    })
  const near = endTo(() => far)
  const far = endTo(() => near)
  const stderr = new PassThrough()
  const close = (): void => {
    near.destroy()
    far.destroy()
  }
  const exit = (code: number | string): void => {
    if (near.destroyed) return
    if (typeof code === 'number') near.emit('exit', code)
    else near.emit('exit', null, `SIG${code}`)
  }
  // The turn in between lets the client read the rest of standard error.
  near.once('end', () => setImmediate(close))
  return {
    near: Object.assign(near, { stderr, close }),
    far: Object.assign(far, { stderr, exit }),
  }
}

const refuseWithoutProtocol = (): never => {
  throw new Error("A test of terminals or tunnels needs the option ssh: 'real'.")
}

/** Replaces the methods of a client that would send packets. */
const connectDirectly = (client: Client, scene: Scene): void => {
  const sessions = new Set<{ close(): void }>()
  let isOpen = true
  const end = (): void => {
    if (!isOpen) return
    isOpen = false
    for (const session of sessions) session.close()
    setImmediate(() => client.emit('close'))
  }
  const exec = (line: string, done: (error: undefined, channel: Duplex) => void): void => {
    if (typeof done !== 'function') refuseWithoutProtocol()
    if (!isOpen) throw new Error('Not connected')
    setImmediate(() => {
      if (!isOpen) return
      const { near, far } = channelPair()
      sessions.add(near)
      near.once('close', () => sessions.delete(near))
      done(undefined, near)
      serveShell(far, scene, line)
    })
  }
  Object.assign(client, {
    exec,
    end,
    destroy: end,
    shell: refuseWithoutProtocol,
    forwardOut: refuseWithoutProtocol,
  })
}

const mayLogIn = ({ allowed, user }: ServerOptions, config: ConnectConfig): boolean => {
  const [login] = config.authHandler as { key?: ParsedKey }[]
  const key = login?.key?.getPublicSSH()
  const isKnown = allowed.some((known) => key?.equals(known.getPublicSSH()))
  return isKnown && (user === undefined || config.username === user)
}

export const openDirectServer: OpenSshServer = async (options) => {
  const { utils } = await loadSsh2()
  const clients = new Set<Client>()
  const logIn = (client: Client, config: ConnectConfig): boolean => {
    const scene = options.scene()
    const hostKey = (utils.parseKey(options.hostKey) as ParsedKey).getPublicSSH()
    const fail = (error: Error): boolean => client.emit('error', error)
    if (!scene) return fail(socketError('ECONNRESET'))
    if (!(config.hostVerifier as SyncHostVerifier)(hostKey)) return fail(new Error('Host denied'))
    if (!mayLogIn(options, config))
      return fail(Object.assign(new Error('Login refused'), { level: 'client-authentication' }))
    connectDirectly(client, { ...scene, isTerminal: false })
    clients.add(client)
    return client.emit('ready')
  }
  const server = await listen(
    options.address,
    options.port,
    (client, config) => void setImmediate(logIn, client, config),
  )
  return {
    port: server.port,
    close() {
      for (const client of clients) client.end()
      return server.close()
    },
  }
}
