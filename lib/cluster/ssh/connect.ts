/**
 * Opens an SSH connection: socket, host key and login, within a time limit. Every error names its
 * next step.
 */

import type { AnyAuthMethod, Client } from 'ssh2'
import { CONNECT_ERRORS } from '../../base/address.ts'
import type { Clock } from '../../base/clock.ts'
import type { SshHost } from '../../base/config/connections.ts'
import { AppError } from '../../base/errors.ts'
import { checkHostKey, type HostKey, hostKeyOf, type PinnedKey } from './host-keys.ts'
import type { Credentials, SshIdentity } from './identity.ts'
import { loadSsh2 } from './ssh2.ts'

export type ConnectLimits = {
  /** Time limit from the first packet to the login, in ms. */
  connectMs: number
  keepaliveMs: number
  /** The connection ends after this many unanswered keepalives. */
  keepaliveCount: number
}

/** Only the set-up logs in with a password, to install the key. */
type Proof = Credentials | { password: string }
export type ConnectLogin = Pick<SshIdentity, 'description'> & { credentials(): Promise<Proof> }

export type ConnectOptions = {
  host: SshHost
  identity: ConnectLogin
  pinned: () => PinnedKey | undefined
  clock: Clock
  limits: ConnectLimits
}

/**
 * Returns a connection that is logged in. Throws `unreachable`, `timeout`, `untrusted`,
 * `unauthorized` or `failed`.
 */
export const connect = async (options: ConnectOptions): Promise<Client> => {
  const { host, pinned } = options
  const credentials = await options.identity.credentials()
  const known = pinned()
  return handshake(options, {
    credentials,
    preferred: known?.algorithm,
    verify: (key) => checkHostKey(host.name, key, known),
  })
}

/** Reads the current host key without trusting it or logging in. */
export const readHostKey = async (options: Omit<ConnectOptions, 'identity'>): Promise<HostKey> => {
  let shown: HostKey | undefined
  const stop = new AppError('untrusted', 'Only asked for the key.')
  try {
    const verify = (key: HostKey) => {
      shown = key
      throw stop
    }
    const client = await handshake(options, { preferred: options.pinned()?.algorithm, verify })
    client.end()
  } catch (error) {
    if (!shown) throw error
  }
  if (!shown) throw new AppError('failed', `${options.host.name} showed no host key.`)
  return shown
}

type Handshake = {
  credentials?: Proof
  preferred?: string | undefined
  /** Throws if the key is not accepted. */
  verify(key: HostKey): void
}

const handshake = async (
  { host, clock, limits, identity }: Omit<ConnectOptions, 'identity'> & { identity?: ConnectLogin },
  { credentials, preferred, verify }: Handshake,
): Promise<Client> => {
  const { Client } = await loadSsh2()
  const client = new Client()
  return new Promise((resolve, reject) => {
    let denied: unknown
    const cancel = clock.after(limits.connectMs, () => fail(timeoutError(host, limits)))
    const fail = (error: unknown) => {
      cancel()
      client.destroy()
      reject(denied ?? toConnectError(host, identity, error))
    }
    // ssh2 may emit more errors after the first; without a listener they would end the process.
    client.on('error', fail)
    client.once('close', () => fail(new Error('Connection lost before handshake')))
    client.once('ready', () => {
      cancel()
      // Without it 95 of 100 commands are delayed by 40 ms through Nagle's algorithm (ssh2 issue
      // 1285).
      client.setNoDelay(true)
      client.removeAllListeners('close')
      client.removeAllListeners('error')
      client.on('error', () => {})
      client.setMaxListeners(0)
      resolve(client)
    })
    client.connect({
      host: host.address,
      port: host.port,
      username: host.user,
      authHandler: credentials ? [login(host.user, credentials)] : [],
      readyTimeout: 0,
      keepaliveInterval: limits.keepaliveMs,
      keepaliveCountMax: limits.keepaliveCount,
      algorithms: { serverHostKey: preferredTypes(preferred) },
      hostVerifier: (blob: Buffer) => {
        try {
          verify(hostKeyOf(blob))
          return true
        } catch (error) {
          denied = error
          return false
        }
      },
    })
  })
}

/**
 * An explicit method, because the option `privateKey` accepts only text and would decrypt it each
 * time.
 */
const login = (username: string, proof: Proof): AnyAuthMethod => {
  if ('password' in proof) return { type: 'password', username, password: proof.password }
  if ('agent' in proof) return { type: 'agent', username, agent: proof.agent }
  return { type: 'publickey', username, key: proof.privateKey }
}

/**
 * ssh2's default order. The type of the accepted key is moved to the front, so that a server with
 * several keys shows that one.
 */
const HOST_KEY_TYPES = [
  'ssh-ed25519',
  'ecdsa-sha2-nistp256',
  'ecdsa-sha2-nistp384',
  'ecdsa-sha2-nistp521',
  'rsa-sha2-512',
  'rsa-sha2-256',
] as const

const preferredTypes = (algorithm: string | undefined) => {
  const first = HOST_KEY_TYPES.filter((type) =>
    algorithm === 'ssh-rsa' ? type.startsWith('rsa-') : type === algorithm,
  )
  return [...first, ...HOST_KEY_TYPES.filter((type) => !first.includes(type))]
}

const describeHost = ({ name, address, port }: SshHost) => `${name} (${address}, port ${port})`

const timeoutError = (host: SshHost, { connectMs }: ConnectLimits) =>
  new AppError(
    'timeout',
    `The SSH login to ${describeHost(host)} took longer than ${connectMs / 1000} s.`,
    {
      next: 'Check that an SSH server listens on this port and that no firewall blocks it.',
    },
  )

const socketErrors: Record<string, string> = {
  ...CONNECT_ERRORS,
  ECONNREFUSED: 'refuses the connection: no SSH server listens there',
  ECONNRESET: 'closed the connection before the login',
  EPIPE: 'closed the connection before the login',
}

const toConnectError = (
  host: SshHost,
  identity: ConnectLogin | undefined,
  error: unknown,
): AppError => {
  if (error instanceof AppError) return error
  const { level, code, message } = error as Error & { level?: string; code?: string }
  if (level === 'client-authentication' || level === 'agent')
    return new AppError(
      'unauthorized',
      `${describeHost(host)} refuses the login of ${host.user} with ${identity?.description ?? 'no key'}.`,
      {
        next: `Install the public key: ssh-copy-id -i KEY.pub ${host.user}@${host.address}`,
        cause: error,
      },
    )
  const words = code && socketErrors[code]
  if (words) return new AppError('unreachable', `${describeHost(host)} ${words}.`, { cause: error })
  if (/lost before handshake/.test(message))
    return new AppError(
      'unreachable',
      `${describeHost(host)} closed the connection before the login.`,
      {
        next: 'Its SSH server may be overloaded (MaxStartups) or block this address.',
        cause: error,
      },
    )
  return new AppError('failed', `The SSH connection to ${describeHost(host)} failed: ${message}.`, {
    cause: error,
  })
}
