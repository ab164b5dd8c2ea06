/**
 * Creates or reads the SSH key of Jarvis and reads the host key of each node. A host key is only
 * trusted after the operator has confirmed it.
 */

import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join, relative, resolve } from 'node:path'
import type { Client, ParsedKey } from 'ssh2'
import { type HostAndPort, isUserName } from '../../base/address.ts'
import { type Clock, seconds } from '../../base/clock.ts'
import type { Config } from '../../base/config/config.ts'
import type { IdentityConfig, SshHost } from '../../base/config/connections.ts'
import { AppError, toAppError } from '../../base/errors.ts'
import type { SiteId } from '../../base/sites.ts'
import { placeOf } from '../../cluster/proxmox/tls.ts'
import { type ConnectLogin, connect, readHostKey } from '../../cluster/ssh/connect.ts'
import type { HostKey, PinnedKey } from '../../cluster/ssh/host-keys.ts'
import { createIdentity } from '../../cluster/ssh/identity.ts'
import { loadSsh2 } from '../../cluster/ssh/ssh2.ts'
import type { FoundNode } from './nodes.ts'

/** User and port for all nodes. */
export type SshLogin = { user: string; port: number }

/** The host key of a node, or why it could not be read. */
export type HostKeyResult = {
  node: string
  key?: HostKey | undefined
  failure?: string | undefined
}

export type SshKey = IdentityConfig & {
  /** The line for `authorized_keys`. */
  line: string
  /** Other sites use it, so its settings stay. */
  isShared?: boolean
}

export type SshSetup = SshLogin &
  SshKey & {
    hostKeys: HostKeyResult[]
    /** Confirmed host keys by node. */
    confirmed: Map<string, HostKey>
    /** Login test by node: '' = it works, else the error. */
    loginErrors: Map<string, string>
    crashEvidence?: boolean
  }

const LIMITS = { connectMs: seconds(8), keepaliveMs: 0, keepaliveCount: 1 }

/** Where a new key is stored. */
export const newKeyFile = (configFile: string): string =>
  join(dirname(configFile), 'secrets', 'ssh_key')

/** Validates user and port. Throws `invalid`. */
export const loginFrom = (user: string, port: string): SshLogin => {
  if (!isUserName(user))
    throw new AppError('invalid', 'This is not a valid user name.', { next: 'Usually it is root.' })
  if (!/^[1-9]\d{0,4}$/.test(port) || Number(port) > 65_535)
    throw new AppError('invalid', 'This is not a valid port.', { next: 'Usually it is 22.' })
  return { user, port: Number(port) }
}

/**
 * The key to log in with: the file `named`, or our own beside the configuration, which is created
 * if it does not exist. Throws `unauthorized` if the file is not a private key, `failed` if it
 * cannot be written.
 */
export const keyFor = async (
  configFile: string,
  named: string | undefined,
): Promise<{ keyFile: string; line: string }> => {
  const keyFile = named ? resolve(dirname(configFile), named) : newKeyFile(configFile)
  if (!named && !existsSync(keyFile)) await createKey(keyFile)
  const credentials = await createIdentity({ keyFile }).credentials()
  const { privateKey } = credentials as { privateKey: ParsedKey }
  return { keyFile, line: lineOf(privateKey) }
}

/** The key that sites other than `id` use: Jarvis has one for all. */
export const sharedIdentity = (
  config: Config | undefined,
  id: SiteId,
): IdentityConfig | undefined => {
  const identity = config?.clusters.some((site) => site.id !== id) ? config.ssh.identity : undefined
  return identity?.keyFile || identity?.agent ? identity : undefined
}

/** Like `keyFor`, but a `shared` key is the only choice. Throws `conflict` if another is named. */
export const keyBeside = async (
  shared: IdentityConfig | undefined,
  configFile: string,
  named: string | undefined,
): Promise<SshKey> => {
  if (!shared) return keyFor(configFile, named)
  const identity = createIdentity(shared)
  if (named && resolve(dirname(configFile), named) !== shared.keyFile)
    throw new AppError('conflict', `Jarvis uses ${identity.description} for all sites.`, {
      next: 'Use it for this site too.',
    })
  const line = (await identity.publicKeys()).map((key) => `restrict,pty ${key}`).join('\n')
  return { ...shared, line, isShared: true }
}

/** The SSH settings as they go into the configuration. */
export const draftOf = (configFile: string, ssh: SshSetup): SshSetup => ({
  ...ssh,
  keyFile: ssh.isShared || !ssh.keyFile ? undefined : keyFileFrom(configFile, ssh.keyFile),
})

/** `restrict,pty` allows commands and terminals, but no forwarding. */
const lineOf = (key: ParsedKey): string =>
  `restrict,pty ${key.type} ${key.getPublicSSH().toString('base64')} jarvis`

/**
 * Generates an Ed25519 key pair. `text` is the private key in OpenSSH format, `line` the line for
 * `authorized_keys`.
 */
const generateKey = async (): Promise<{ text: string; line: string }> => {
  const { utils } = await loadSsh2()
  for (;;) {
    const pair = utils.generateKeyPairSync('ed25519', { comment: 'jarvis' })
    // ssh2 1.17.0 sometimes writes a key that cannot be parsed.
    if (!(utils.parseKey(pair.private) instanceof Error))
      return { text: pair.private, line: pair.public }
  }
}

const createKey = async (file: string): Promise<void> => {
  const { text, line } = await generateKey()
  try {
    mkdirSync(dirname(file), { recursive: true, mode: 0o700 })
    writeFileSync(file, text, { mode: 0o600, flag: 'wx' })
    writeFileSync(`${file}.pub`, `${line}\n`, { mode: 0o644 })
  } catch (cause) {
    const { code } = cause as NodeJS.ErrnoException
    throw new AppError('failed', `${file} cannot be written (${code}).`, {
      cause,
      next: 'Create a key with ssh-keygen -t ed25519 and enter its file.',
    })
  }
}

/** The path as written in the configuration: relative if the key lies in a folder below it. */
export const keyFileFrom = (configFile: string, keyFile: string): string => {
  const relativePath = relative(dirname(configFile), keyFile)
  return relativePath.startsWith('..') ? keyFile : relativePath
}

export const hostOf = ({ name, address }: FoundNode, { user, port }: SshLogin): SshHost => {
  const { host }: HostAndPort = placeOf(address)
  return { name, aliases: [], address: host, port, user }
}

/** Reads the host keys of all nodes at once, without logging in. Never throws. */
export const readHostKeys = (
  nodes: FoundNode[],
  login: SshLogin,
  clock: Clock,
): Promise<HostKeyResult[]> =>
  Promise.all(nodes.map((node) => tryHostKey(hostOf(node, login), clock)))

const pinOf = (host: SshHost, key: HostKey): PinnedKey => ({
  ...key,
  host: host.name,
  acceptedAt: 0,
  acceptedBy: '',
})

/** Logs in only if the host proves that it has `key`. */
export const connectTo = (
  host: SshHost,
  key: HostKey,
  identity: ConnectLogin,
  clock: Clock,
): Promise<Client> =>
  connect({ host, identity, pinned: () => pinOf(host, key), clock, limits: LIMITS })

/** Reads a host key without logging in, of the type of `expected` if there is one. Never throws. */
export const tryHostKey = async (
  host: SshHost,
  clock: Clock,
  expected?: HostKey,
): Promise<HostKeyResult> => {
  try {
    const key = await readHostKey({
      host,
      pinned: () => expected && pinOf(host, expected),
      clock,
      limits: LIMITS,
    })
    return { node: host.name, key }
  } catch (error) {
    return { node: host.name, failure: toAppError(error).message }
  }
}

/** Tests the login with a confirmed host key. Returns '' if it works, else the error. */
export const testLogin = async (
  host: SshHost,
  key: HostKey,
  login: IdentityConfig,
  clock: Clock,
): Promise<string> => {
  try {
    const client = await connectTo(host, key, createIdentity(login), clock)
    client.end()
    return ''
  } catch (error) {
    return toAppError(error).message
  }
}
