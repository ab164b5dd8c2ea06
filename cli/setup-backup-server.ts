/** `jarvis setup --add backup-server`: connects a Proxmox Backup Server, or renews its token. */
import { resolve } from 'node:path'
import { PBS_PORT, parsePlace } from '../lib/base/address.ts'
import { seconds, sleep } from '../lib/base/clock.ts'
import type { BackupServerConfig } from '../lib/base/config/backup-servers.ts'
import type { Token } from '../lib/base/config/connections.ts'
import { editConfigFile } from '../lib/base/config/edit-file.ts'
import { backupServerName } from '../lib/base/config/schema.ts'
import { AppError } from '../lib/base/errors.ts'
import { clean } from '../lib/base/log.ts'
import { isTokenId } from '../lib/base/token-id.ts'
import { type PbsTarget, SHOW_FINGERPRINT } from '../lib/cluster/pbs/client.ts'
import { type PbsRole, roles } from '../lib/cluster/pbs/rights.ts'
import { formatPlace, learnCertificate } from '../lib/cluster/proxmox/tls.ts'
import {
  commandsFor,
  createToken,
  findToken,
  logInToPbs,
} from '../lib/startup/setup/backup-server.ts'
import { checkBackupServer } from '../lib/startup/setup/doctor/backup-servers.ts'
import { configOf, demandChangeable } from '../lib/startup/setup/site-file.ts'
import { demandWritable } from '../lib/startup/setup/write-config.ts'
import { type Args, textOf } from './command.ts'
import { exit, type Io } from './io.ts'
import { readPassword, readSecretFile } from './secret-input.ts'
import { confirmFingerprint } from './setup-questions.ts'

const isYes = (answer: string): boolean => /^y(es)?$/i.test(answer)

const rolesOf = async (args: Args, io: Io): Promise<PbsRole[]> => {
  for (const [name, { allows }] of Object.entries(roles)) io.err(`  ${name.padEnd(9)} ${allows}`)
  const asks = io.isTTY && !args.values.plan && !args.values.yes
  const typed = textOf(args, 'roles') ?? (asks ? await io.ask('Role:', 'audit') : 'audit')
  return (typed.match(/[^,\s]+/g) ?? []).map((word) => {
    if (Object.hasOwn(roles, word)) return word as PbsRole
    throw new AppError('invalid', `${clean(word)} is not a role for a backup server.`, {
      next: `Choose from ${Object.keys(roles).join(', ')}.`,
    })
  })
}

const tokenIdOf = (args: Args, before?: BackupServerConfig): string => {
  const name = textOf(args, 'token-name')
  const known = before?.token.id.startsWith('jarvis@pbs!') ? before.token.id : undefined
  const id =
    textOf(args, 'token-id') ?? (name ? `jarvis@pbs!${name}` : (known ?? 'jarvis@pbs!jarvis'))
  if (isTokenId(id)) return id
  throw new AppError('invalid', `${clean(id)} is not a token id, which is USER@REALM!NAME.`)
}

/** No password is sent before the certificate is verified or confirmed, or is the one in the file. */
const confirmServer = async (args: Args, io: Io, name: string, before?: BackupServerConfig) => {
  const typed = textOf(args, 'address')
  const place =
    before && !typed
      ? before.place
      : parsePlace(typed ?? (await io.ask('Address of the backup server:')), PBS_PORT)
  if (!place) throw new AppError('invalid', 'The address is no host and no host:port.')
  if (before && formatPlace(place) !== formatPlace(before.place) && !args.values.overwrite)
    throw new AppError('conflict', `The backup server ${name} is ${formatPlace(before.place)}.`, {
      next: 'Choose another --name, or add --overwrite to replace it.',
    })
  const named = textOf(args, 'fingerprint')
  if (before && !before.fingerprint && !named && !typed) return before
  const { leaf, isVerified } = await learnCertificate(formatPlace(place)).catch(
    (cause: AppError) => {
      throw new AppError(cause.kind, cause.message, { next: 'Check the address and port (8007).' })
    },
  )
  io.err(`Certificate of ${clean(leaf.subject)}\nSHA-256 ${leaf.fingerprint}`)
  // A fingerprint would end the connection at the next renewal.
  if (isVerified && !named) return { name, place }
  if (named || leaf.fingerprint !== before?.fingerprint)
    await confirmFingerprint(leaf.fingerprint, named, io, `${SHOW_FINGERPRINT} on the server`)
  return { name, place, fingerprint: leaf.fingerprint }
}

const makeToken = async (args: Args, io: Io, target: PbsTarget, id: string, isOurs: boolean) => {
  io.err('The roles of a backup server:')
  const wanted = await rolesOf(args, io)
  io.err(`Jarvis will do the same as these commands:\n${commandsFor(id, wanted).join('\n')}`)
  if (!args.values.yes && !(io.isTTY && isYes(await io.ask('Go ahead? (yes/no)', 'no'))))
    throw new AppError('failed', 'Nothing was changed.', {
      next: 'Add --yes, or run the commands yourself and pass --token-id and --token-file.',
    })
  const user = textOf(args, 'user') ?? 'root@pam'
  const password = await readPassword(args, io, `Password of ${user} (used once, never stored):`)
  const askOtp = async () => textOf(args, 'otp') ?? io.ask('Six-digit code of the second factor:')
  const pbs = await logInToPbs(target, { user, password, askOtp }, io.clock)
  try {
    if (!isOurs && !args.values.overwrite && (await findToken(pbs, id)).token)
      throw new AppError('conflict', `The token ${id} exists; another Jarvis may be using it.`, {
        next: 'Nothing was changed. Choose another --token-name, or add --overwrite to replace it.',
      })
    return await createToken(pbs, id, wanted)
  } finally {
    pbs.close()
  }
}

const readToken = async (args: Args, io: Io, id: string): Promise<Token> => {
  const file = textOf(args, 'token-file')
  const secret = file
    ? readSecretFile(resolve(io.cwd, file))
    : await readPassword({ words: [], values: {} }, io, `Secret of token ${id}:`)
  return { id, secret: secret.trim() }
}

export const addBackupServer = async (file: string, args: Args, io: Io): Promise<number> => {
  if (args.values.plan) {
    io.out(commandsFor(tokenIdOf(args), await rolesOf(args, io)).join('\n'))
    return exit.ok
  }
  const { data: name, error } = backupServerName.safeParse(textOf(args, 'name') ?? 'pbs')
  if (error) throw new AppError('invalid', `--name: ${error.issues[0]?.message}.`)
  const { backupServers } = configOf({ ...io, file })
  // A new token would be lost if the file could not be written afterwards.
  demandWritable(file)
  demandChangeable(file)
  const before = backupServers.find((one) => one.name === name)
  const id = tokenIdOf(args, before)
  const target: PbsTarget = await confirmServer(args, io, name, before)
  const isGiven = textOf(args, 'token-id') !== undefined
  const token = isGiven
    ? await readToken(args, io, id)
    : await makeToken(args, io, target, id, before?.token.id === id)
  const check = () => checkBackupServer({ ...target, token, sleeps: false }, io.clock)
  let findings = await check()
  // The server keeps permissions in a cache for 5 s (measured on 4.2.3).
  if (!isGiven && findings.some(({ state }) => state !== 'ok'))
    findings = await sleep(io.clock, seconds(6)).then(check)
  for (const { text, mend } of findings) io.err(mend ? `${text}\n${mend}` : text)
  if (isGiven && findings[0]?.state === 'bad') return exit.failure
  const settings = {
    ...{ name, address: formatPlace(target.place), fingerprint: target.fingerprint, token },
    ...(args.values.sleeps && { sleeps: true }),
  }
  const at = `backupServers.${before ? backupServers.indexOf(before) : backupServers.length}`
  const changes = before
    ? Object.fromEntries(Object.entries(settings).map(([key, value]) => [`${at}.${key}`, value]))
    : backupServers.length > 0
      ? { [at]: settings }
      : { backupServers: [settings] }
  try {
    editConfigFile(file, changes)
  } catch (cause) {
    // Its advice would repeat the secret.
    throw new AppError('conflict', (cause as AppError).message, {
      next: 'Make it writable, and run this again with --overwrite.',
    })
  }
  io.out(args.values.json ? JSON.stringify({ file, name, token: id }) : `Written: ${file}`)
  io.err('Restart the server to use it.')
  return findings.some(({ state }) => state === 'bad') ? exit.failure : exit.ok
}
