/** Questions of `jarvis setup` about the certificate, the login and the tokens. */
import { resolve } from 'node:path'
import type { TokenRole } from '../lib/base/config/connections.ts'
import { AppError, errorText } from '../lib/base/errors.ts'
import { fingerprintOf } from '../lib/cluster/proxmox/tls.ts'
import type { RoleToken } from '../lib/startup/setup/apply-plan.ts'
import {
  loginByPassword,
  loginByToken,
  type SessionOptions,
  type SetupSession,
} from '../lib/startup/setup/first-connection.ts'
import { rolesFrom } from '../lib/startup/setup/options.ts'
import type { SetupStep } from '../lib/startup/setup/plan.ts'
import { type Args, textOf } from './command.ts'
import type { Io } from './io.ts'
import { readPassword, readSecretFile } from './secret-input.ts'

/** The roles that get a token. `audit` is always included, because every read needs it. */
export const rolesOf = (args: Args): TokenRole[] =>
  rolesFrom((textOf(args, 'roles') ?? 'audit,operate').split(/[,\s]+/).filter(Boolean))

const ON_NODE = 'pvenode cert info on the node'

/** Throws `untrusted` unless the certificate matches `named` or the operator confirms it. */
export const confirmFingerprint = async (
  shown: string,
  named: string | undefined,
  io: Io,
  source = ON_NODE,
): Promise<void> => {
  if (named !== undefined) {
    if (fingerprintOf(named) === shown) return
    throw new AppError(
      'untrusted',
      `The certificate does not match --fingerprint: it is ${shown}.`,
      {
        next: `No password was sent. Compare it with the output of ${source}.`,
      },
    )
  }
  if (!io.isTTY)
    throw new AppError(
      'untrusted',
      'The certificate has to be confirmed, and there is no terminal to ask on.',
      {
        next: `Compare it with the output of ${source}, then add --fingerprint ${shown}`,
        details: { fingerprint: shown },
      },
    )
  if (source === ON_NODE) {
    io.err('Compare it with the output of this command on the node: pvenode cert info')
    io.err('It is the fingerprint of pveproxy-ssl.pem if there is one, else of pve-ssl.pem.')
  } else io.err(`Compare it with the output of ${source}.`)
  if (/^y(es)?$/i.test(await io.ask('Do the fingerprints match? (yes/no)', 'no'))) return
  throw new AppError(
    'untrusted',
    'Then another machine may be answering in its place. No password was sent.',
  )
}

export type LoggedIn = {
  session: SetupSession
  /** The token that was passed, if any. It is used without changes. */
  ownToken?: RoleToken | undefined
}

/** Logs in with the token if there is one, else with a password that is used only once. */
export const logIn = async (
  args: Args,
  io: Io,
  options: SessionOptions,
  roles: TokenRole[],
): Promise<LoggedIn> => {
  const loginOnly = textOf(args, 'login-token')
  const id = loginOnly ?? textOf(args, 'token-id')
  if (id) {
    const file = textOf(args, 'token-file')
    const secret = file
      ? readSecretFile(resolve(io.cwd, file)).trim()
      : await readPassword({ words: [], values: {} }, io, `Secret of token ${id}:`)
    const ownToken: RoleToken = { id, secret: secret.trim(), roles }
    return { session: loginByToken(options, ownToken), ownToken: loginOnly ? undefined : ownToken }
  }
  const user = textOf(args, 'user') ?? 'root@pam'
  return { session: await logInWithPassword(args, io, options, user) }
}

/** How often the password may be typed. */
const ATTEMPTS = 3

/** Asks again after a wrong password; one from a file or a pipe is tried once. */
const logInWithPassword = async (
  args: Args,
  io: Io,
  options: SessionOptions,
  user: string,
): Promise<SetupSession> => {
  const question = `Password of ${user} (used once, never stored):`
  const attempts = io.isTTY && !textOf(args, 'password-file') ? ATTEMPTS : 1
  for (let attempt = 1; ; attempt++) {
    const password = await readPassword(args, io, question)
    try {
      return await logInWithFactor(args, io, options, { user, password })
    } catch (error) {
      const isRefused = error instanceof AppError && error.kind === 'unauthorized'
      if (!isRefused || attempt === attempts) throw error
      io.err(errorText(error))
    }
  }
}

/** Asks for the second factor if the account has one. */
const logInWithFactor = async (
  args: Args,
  io: Io,
  options: SessionOptions,
  account: { user: string; password: string },
): Promise<SetupSession> => {
  try {
    return await loginByPassword(options, { ...account, otp: textOf(args, 'otp') })
  } catch (error) {
    const wanted = error instanceof AppError && error.details?.tfa === 'needed'
    if (!wanted || !io.isTTY) throw error
    const otp = await io.ask('Six-digit code of the second factor:')
    return loginByPassword(options, { ...account, otp })
  }
}

/** Asks for the secrets that the commands printed on the node. */
export const tokensByHand = async (steps: SetupStep[], io: Io): Promise<RoleToken[]> => {
  if (!io.isTTY)
    throw new AppError('failed', 'Nothing was changed in Proxmox.', {
      next: 'Add --yes to make the listed changes, or run the commands yourself and pass --token-id and --token-file.',
    })
  io.err('Run these commands in a root shell on a node, then enter the secrets they print.')
  const tokens: RoleToken[] = []
  for (const { token } of steps) {
    if (!token) continue
    const secret = (await io.askHidden(`Secret of ${token.id} ("value"):`)).trim()
    if (!secret) throw new AppError('invalid', 'The secret is missing.')
    tokens.push({ ...token, secret })
  }
  return tokens
}
