/**
 * Manages tokens, accounts and backups for the command line, through the control socket or
 * directly.
 */

import type { Config } from '../../base/config/config.ts'
import { type BackupContents, backup } from '../../base/db/backup.ts'
import type { Db } from '../../base/db/db.ts'
import { AppError } from '../../base/errors.ts'
import type { Bus } from '../../base/event-bus.ts'
import type { Events } from '../../base/events/types.ts'
import type { By } from '../../base/requester.ts'
import type { Account } from '../../safety/accounts/accounts.ts'
import { type Auth, covers, type Scope } from '../../safety/accounts/auth.ts'
import { type Proven, unconfirmedLogin } from '../../safety/accounts/login.ts'
import type { Key } from '../../safety/accounts/tokens.ts'
import type { AuditLog } from '../../safety/audit/audit-log.ts'
import type { SecretInfo, Secrets } from '../../safety/secrets/secrets.ts'

/** The password of an existing account; the name can be left out if there is only one. */
export type PasswordProof = { name?: string | undefined; password: string }

export type NewToken = {
  name: string
  scope: Scope
  expiresAt?: number | undefined
  /** A token with the scope admin needs it. Without it, a token shares the limits of the command line. */
  proof?: PasswordProof | undefined
}
export type AccountRequest = {
  name: string
  password: string
  role?: Scope | undefined
  /** Without it, the account approves nothing for 24 hours. */
  proof?: PasswordProof | undefined
}
export type NewPassword = Omit<AccountRequest, 'role'>

/** The proof is the password of that account, or of an admin. */
export type LostFactor = { name: string; proof: { name: string; password: string } }
export type NewSecret = { name: string; value: string }

/** `isConfirmed`: whether the login may approve requests already. */
export type ChangedAccount = { account: Account; isConfirmed: boolean }

export type Admin = {
  /** Throws `forbidden` for the scope admin without a proof, or with that of a lesser role. */
  createToken(request: NewToken): Promise<{ key: Key; secret: string }>
  listTokens(): Promise<Key[]>
  /** By id or name. */
  revokeToken(idOrName: string): Promise<Key>
  listAccounts(): Promise<Account[]>
  /** Throws `unauthorized` for a wrong proof, and `forbidden` if it is not that of an admin. */
  addAccount(request: AccountRequest): Promise<ChangedAccount>
  /** The proof is that of the account itself or of an admin. */
  setPassword(request: NewPassword): Promise<ChangedAccount>
  /** Also ends its sessions and revokes its keys. Throws `conflict` for the last admin. */
  removeAccount(request: { name: string; proof: PasswordProof }): Promise<Account>
  removeLostFactor(request: LostFactor): Promise<Account>
  listSecrets(): Promise<SecretInfo[]>
  setSecret(request: NewSecret): Promise<void>
  removeSecret(name: string): Promise<void>
  /** Writes a copy to an absolute path that must not exist yet. */
  backup(file: string, options?: { withSecrets?: boolean | undefined }): Promise<BackupContents>
}

type Options = {
  auth: Auth
  auditLog: Pick<AuditLog, 'write'>
  db: Db
  /** Without it, backups hold no configuration. */
  config?: Config | undefined
  secrets: Pick<Secrets, 'list' | 'set' | 'remove'>
  /** Absent without a server. */
  bus?: Pick<Bus<Events>, 'emit'> | undefined
}

const BY = 'command line'

const byOf = (person: Proven | undefined): By =>
  person ? { by: person.name, byKind: 'person' } : { by: BY, byKind: BY }

export const createAdmin = ({ auth, auditLog, db, config, secrets, bus }: Options): Admin => {
  /**
   * Writes the audit row before the result is returned, so that no reported change lacks its row.
   */
  const audited = <T>(what: string, args: Record<string, string>, result: T, by?: Proven): T => {
    const { by: who, byKind: kind } = byOf(by)
    auditLog.write({ who, kind, from: 'local', what, args, verdict: 'run', outcome: 'ok' })
    return result
  }
  const personBy = async (proof: PasswordProof | undefined): Promise<Proven | undefined> => {
    if (!proof) return undefined
    const person = await auth.logins.prove({ ...proof, from: 'local' })
    if (!person.isConfirmed) throw unconfirmedLogin()
    return person
  }

  return {
    async createToken({ name, scope, expiresAt, proof }) {
      const person = await personBy(proof)
      if (person ? !covers(person.role, scope) : scope === 'admin') throw onlyAdmins()
      const made = auth.tokens.create({
        name,
        scope,
        ...byOf(person),
        family: person ? undefined : BY,
        expiresAt,
      })
      return audited('token.create', { name, scope }, made, person)
    },
    listTokens: async () => auth.tokens.list(),
    async revokeToken(idOrName) {
      const { children, ...key } = auth.tokens.revoke(idOrName, BY, BY)
      for (const { name } of children) audited('token.revoke', { which: name }, undefined)
      return audited('token.revoke', { which: idOrName }, key)
    },
    listAccounts: async () => auth.accounts.list(),
    async addAccount({ name, password, role = 'admin', proof }) {
      const isFirst = auth.accounts.list().length === 0
      if (isFirst && role !== 'admin')
        throw new AppError('invalid', 'The first account needs the role admin.')
      const person = isFirst ? undefined : await personBy(proof)
      if (person && person.role !== 'admin') throw onlyAdmins()
      const isConfirmed = isFirst || person !== undefined
      const by = person?.name ?? BY
      const request = { name, password, role, by, isFirst, isUnconfirmed: !isConfirmed }
      const account = await auth.accounts.create(request)
      bus?.emit('account.created', { name, role, isConfirmed, ...byOf(person) })
      return audited('account.create', { name, role }, { account, isConfirmed }, person)
    },
    async setPassword({ name, password, proof }) {
      const person = await personBy(proof)
      const isOwn = person?.name.toLowerCase() === name.toLowerCase()
      if (person && !isOwn && person.role !== 'admin') throw onlyAdmins()
      const account = person
        ? await auth.accounts.setPassword(name, password)
        : await auth.accounts.setUnconfirmedPassword(name, password)
      const isConfirmed = person !== undefined
      bus?.emit('account.password', { name: account.name, isConfirmed, ...byOf(person) })
      return audited('account.password', { name }, { account, isConfirmed }, person)
    },
    async removeAccount({ name, proof }) {
      const person = await personBy(proof)
      if (person?.role !== 'admin') throw onlyAdmins()
      const account = auth.accounts.find(name)
      if (!account) throw new AppError('not-found', 'There is no account with this name.')
      auth.people.remove(account, byOf(person))
      return audited('account.remove', { name: account.name }, account, person)
    },
    async removeLostFactor({ name, proof }) {
      const { account, by } = await auth.lostFactors.remove(name, { ...proof, from: 'local' })
      return audited('factor.remove', { account: account.name, confirmedBy: by.name }, account)
    },
    listSecrets: async () => secrets.list(),
    setSecret: async ({ name, value }) =>
      audited('secret.set', { name }, secrets.set(name, value, BY)),
    removeSecret: async (name) => audited('secret.remove', { name }, secrets.remove(name)),
    backup: async (file, options) =>
      audited(
        'database.backup',
        { file, ...(options?.withSecrets && { with: 'secrets' }) },
        await backup(db.file, file, { ...options, config }),
      ),
  }
}

const onlyAdmins = () =>
  new AppError('forbidden', 'This needs the password of an admin.', {
    next: 'Run it on a terminal and enter the password of an account with the role admin: --account NAME.',
  })
