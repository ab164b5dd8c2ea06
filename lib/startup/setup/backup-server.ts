/** Creates the user and the token of Jarvis on a backup server. The password is used once. */
import type { Clock } from '../../base/clock.ts'
import type { Token } from '../../base/config/connections.ts'
import { AppError } from '../../base/errors.ts'
import { tokenUser } from '../../base/token-id.ts'
import { createPbs, type Pbs, type PbsTarget } from '../../cluster/pbs/client.ts'
import { type PbsGrant, type PbsRole, roles } from '../../cluster/pbs/rights.ts'
import { filled, row, rows } from '../../cluster/proxmox/decode.ts'
import { type ProxmoxParams, path } from '../../cluster/proxmox/path.ts'

type Account = { user: string; password: string; askOtp(): Promise<string> }

export const logInToPbs = async (
  target: PbsTarget,
  account: Account,
  clock: Clock,
): Promise<Pbs> => {
  const { user, password, askOtp } = account
  const anonymous = createPbs(target, {}, clock)
  const ticketFor = async (params: ProxmoxParams) =>
    row(await anonymous.call('POST', '/access/ticket', { username: user, ...params }))
  try {
    let answer = await ticketFor({ password })
    const challenge = String(answer.ticket)
    if (challenge.startsWith('PBS:!tfa!'))
      answer = await ticketFor({ 'tfa-challenge': challenge, password: `totp:${await askOtp()}` })
    if (!String(answer.ticket).startsWith('PBS:'))
      throw new AppError('invalid', 'This is no Proxmox Backup Server.', {
        next: 'Check the address and the port (8007).',
      })
    const headers = {
      Cookie: `PBSAuthCookie=${encodeURIComponent(String(answer.ticket))}`,
      CSRFPreventionToken: String(answer.CSRFPreventionToken),
    }
    return createPbs(target, headers, clock)
  } catch (error) {
    if (!(error instanceof AppError) || error.kind !== 'unauthorized') throw error
    throw new AppError('unauthorized', `The server refuses the login of ${user}.`, {
      next: 'Check the name with its realm (root@pam), the password and the second factor.',
    })
  } finally {
    anonymous.close()
  }
}

const grantsOf = (wanted: readonly PbsRole[]): PbsGrant[] =>
  [...new Set(['audit' as const, ...wanted])].flatMap(
    (role): readonly PbsGrant[] => roles[role].grants,
  )

const nameOfToken = (id: string): string => id.slice(id.lastIndexOf('!') + 1)

/** A token has only what both it and its user were granted. */
export const commandsFor = (id: string, wanted: readonly PbsRole[]): string[] =>
  [
    `user create ${tokenUser(id)}`,
    `user generate-token ${tokenUser(id)} ${nameOfToken(id)}`,
    ...grantsOf(wanted).flatMap(({ path, role }) =>
      [tokenUser(id), `'${id}'`].map((who) => `acl update ${path} ${role} --auth-id ${who}`),
    ),
  ].map((words) => `proxmox-backup-manager ${words}`)

/** Whether the user and the token of this id exist. */
export const findToken = async (pbs: Pbs, id: string) => {
  const users = rows(await pbs.call('GET', '/access/users', { include_tokens: true }))
  const user = users.find(({ userid }) => userid === tokenUser(id))
  return { user: Boolean(user), token: rows(user?.tokens).some(({ tokenid }) => tokenid === id) }
}

/** Replaces a token of that id; the new one has these roles and no others. */
export const createToken = async (
  pbs: Pbs,
  id: string,
  wanted: readonly PbsRole[],
): Promise<Token> => {
  const user = tokenUser(id)
  const address = path`/access/users/${user}/token/${nameOfToken(id)}`
  const exists = await findToken(pbs, id)
  if (!exists.user) await pbs.call('POST', '/access/users', { userid: user, comment: 'Jarvis' })
  if (exists.token) await pbs.call('DELETE', address)
  const secret = filled(row(await pbs.call('POST', address)).value)
  if (!secret) throw new AppError('failed', `The server sent no secret for ${id}.`)
  // Older releases keep the permissions of a deleted token for the next one of its name.
  for (const old of rows(await pbs.call('GET', '/access/acl')).filter(({ ugid }) => ugid === id)) {
    const entry = { path: String(old.path), role: String(old.roleid), 'auth-id': id }
    await pbs.call('PUT', '/access/acl', { ...entry, delete: true })
  }
  for (const { path, role } of grantsOf(wanted))
    for (const who of [user, id])
      await pbs.call('PUT', '/access/acl', { path, role, 'auth-id': who })
  return { id, secret }
}
