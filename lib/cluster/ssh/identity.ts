/**
 * Our SSH identity: a private key file, optionally encrypted, or an agent. Read for each
 * connection, so that the key can be replaced while the server runs.
 */

import { statSync } from 'node:fs'
import type { ParsedKey } from 'ssh2'
import type { IdentityConfig } from '../../base/config/connections.ts'
import { AppError } from '../../base/errors.ts'
import { readTextFile, tidyPem } from '../../base/input/text.ts'
import { loadSsh2 } from './ssh2.ts'

/** The parsed key or the agent to log in with. */
export type Credentials = { privateKey: ParsedKey } | { agent: string }

export type SshIdentity = {
  /** Throws `unauthorized` if the key cannot be used. */
  credentials(): Promise<Credentials>
  /**
   * What a host needs in `authorized_keys` so that this identity can log in, one line each. Throws
   * `unauthorized` if the key cannot be used.
   */
  publicKeys(): Promise<string[]>
  /** For messages: `the key /root/.ssh/jarvis`, `the agent`. */
  readonly description: string
}

/**
 * Decrypting takes 0.1 s or more (bcrypt in JavaScript), so the key is cached until its file
 * changes.
 */
export const createIdentity = (config: IdentityConfig): SshIdentity => {
  const { keyFile, passphraseFile, agent } = config
  let cached: { stamp: string; key: ParsedKey } | undefined
  const fromFile = async (file: string): Promise<Credentials> => {
    const stamp = fileVersion(file)
    if (cached?.stamp !== stamp) cached = { stamp, key: await readKey(file, passphraseFile) }
    return { privateKey: cached.key }
  }
  const credentials = async (): Promise<Credentials> => {
    if (keyFile) return fromFile(keyFile)
    if (agent) return { agent }
    throw new AppError('unauthorized', 'Commands, terminals and temperatures need an SSH key.', {
      next: 'Connect SSH at /settings/ssh, or add a key to jarvis.yaml: ssh: { keyFile: secrets/ssh_key }',
    })
  }
  return {
    description: keyFile ? `the key ${keyFile}` : agent ? `the agent ${agent}` : 'no key',
    credentials,
    async publicKeys() {
      const given = await credentials()
      const keys = 'agent' in given ? await keysOfAgent(given.agent) : [given.privateKey]
      return keys.map((key) => `${key.type} ${key.getPublicSSH().toString('base64')} jarvis`)
    },
  }
}

const keysOfAgent = async (socket: string): Promise<ParsedKey[]> => {
  const { createAgent } = await loadSsh2()
  return new Promise((resolve, reject) =>
    createAgent(socket).getIdentities((error, keys) => {
      if (!error) return resolve((keys ?? []) as ParsedKey[])
      const message = `The SSH agent does not answer: ${error.message}.`
      reject(new AppError('unauthorized', message, { cause: error }))
    }),
  )
}

const fileVersion = (file: string): string => {
  const { mtimeMs, size, ino } = statOrError(file)
  return `${mtimeMs} ${size} ${ino}`
}

const statOrError = (file: string) => {
  try {
    return statSync(file)
  } catch (cause) {
    throw unreadable(file, cause)
  }
}

const readKey = async (file: string, passphraseFile: string | undefined): Promise<ParsedKey> => {
  const { utils } = await loadSsh2()
  const passphrase = passphraseFile && readText(passphraseFile).replace(/\r?\n$/, '')
  const parsed: unknown = utils.parseKey(tidyPem(readText(file)), passphrase)
  const key = Array.isArray(parsed) ? parsed[0] : parsed
  if (key instanceof Error) throw badKey(file, passphraseFile, key)
  if (!(key as ParsedKey).isPrivateKey())
    throw new AppError('unauthorized', `${file} is a public key.`, {
      next: 'Use the private key: the file without .pub.',
    })
  return key as ParsedKey
}

const readText = (file: string): string => {
  try {
    return readTextFile(file)
  } catch (cause) {
    throw cause instanceof AppError
      ? new AppError('unauthorized', cause.message)
      : unreadable(file, cause)
  }
}

const unreadable = (file: string, cause: unknown) =>
  new AppError(
    'unauthorized',
    `${file} cannot be read (${(cause as NodeJS.ErrnoException).code}).`,
    {
      next: 'The file must belong to the user that Jarvis runs as (chown), with mode 600.',
      cause,
    },
  )

/**
 * ssh2 reports a wrong passphrase as `bad passphrase`, or for PEM files as malformed data (1.17.0).
 */
const badKey = (file: string, passphraseFile: string | undefined, { message }: Error): AppError => {
  if (/no passphrase given/.test(message))
    return new AppError('unauthorized', `The key ${file} is encrypted.`, {
      next: 'Write its passphrase to a file and add it to jarvis.yaml: ssh: { passphraseFile: secrets/ssh_passphrase }',
    })
  if (passphraseFile && /passphrase|integrity|decrypt|malformed/i.test(message))
    return new AppError(
      'unauthorized',
      `The passphrase in ${passphraseFile} is wrong for ${file}.`,
      {
        next: `Test it by hand: ssh-keygen -y -f ${file}`,
      },
    )
  return new AppError('unauthorized', `${file} is not a usable SSH key: ${message}.`, {
    next: 'Create one: ssh-keygen -t ed25519 -f FILE',
  })
}
