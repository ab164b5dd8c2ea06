/**
 * Which account a person of the OpenID Connect provider opens: one that was connected with them, or made for
 * them. Never one that merely has the same name or e-mail address.
 */
import type { Clock } from '../../../base/clock.ts'
import type { ProviderSettings } from '../../../base/config/login.ts'
import type { Db } from '../../../base/db/db.ts'
import { AppError } from '../../../base/errors.ts'
import type { Bus } from '../../../base/event-bus.ts'
import type { Events } from '../../../base/events/types.ts'
import { clean } from '../../../base/log.ts'
import type { By } from '../../../base/requester.ts'
import { type Account, type Accounts, insertAccount } from '../accounts.ts'
import type { Scope } from '../auth.ts'
import type { Passwords } from '../password.ts'
import type { People } from '../people.ts'
import { newSecret, type Random } from '../secret.ts'
import type { LoginSessions } from '../sessions.ts'
import type { ProviderPerson } from './open-id.ts'

/** A person of the provider who may open an account. */
export type ProviderIdentity = {
  accountId: number
  /** The name at the provider when it was connected. */
  name: string
  /** The account was made for this person, and takes its role from the provider. */
  ownsAccount: boolean
  /** False while nobody knows the password of such an account. */
  hasPassword: boolean
}

export type Identities = {
  /**
   * The account that the person opens. Makes one for members of the configured groups. Throws
   * `forbidden` for everybody else.
   */
  admit(person: ProviderPerson): Promise<Account>
  /** Lets the person open this account. Throws `conflict` if they open another one. */
  connect(person: ProviderPerson, account: Account): void
  /** Throws `conflict` for an account that was made for its person. */
  disconnect(accountId: number): void
  of(accountId: number): ProviderIdentity | undefined
}

type Options = {
  settings: ProviderSettings
  db: Db
  clock: Pick<Clock, 'now'>
  random: Random
  passwords: Passwords
  accounts: Accounts
  sessions: LoginSessions
  people: Pick<People, 'revokeKeysOf'>
  bus?: Pick<Bus<Events>, 'emit'> | undefined
}

export const createIdentities = (options: Options): Identities => {
  const { settings, db, clock, bus, accounts, sessions, people } = options
  const { name, roles } = settings
  const identityOfPerson = ({ issuer, subject }: ProviderPerson) =>
    identityIn(db, 'issuer = ? and subject = ?', [issuer, subject])
  const identityOfAccount = (accountId: number) => identityIn(db, 'account_id = ?', [accountId])

  const accountOf = ({ accountId }: ProviderIdentity) =>
    accounts.list().find(({ id }) => id === accountId)!

  /** The role of an account that was made for a person is the one that the provider names now. */
  const updateRole = (account: Account, role: Scope | undefined) => {
    if (role === account.role) return
    const by: By = { by: name, byKind: 'jarvis' }
    if (role) {
      db.run('update accounts set role = ? where id = ?', [role, account.id])
      bus?.emit('account.role', { name: account.name, role, ...by })
      return
    }
    sessions.endOthers(account.id)
    people.revokeKeysOf(account, by)
    bus?.emit('account.left', { name: account.name, ...by })
  }

  return {
    async admit(person) {
      const identity = identityOfPerson(person)
      const role = roleIn(person.groups, roles)
      if (identity?.ownsAccount) updateRole(accountOf(identity), role)
      if (!role && (!identity || identity.ownsAccount)) throw notAdmitted(person, settings)
      if (!identity) return makeAccount(options, person, role!)
      db.run('update identities set used_at = ? where issuer = ? and subject = ?', [
        clock.now(),
        person.issuer,
        person.subject,
      ])
      return accountOf(identity)
    },
    connect(person, account) {
      const identity = identityOfPerson(person)
      if (identity?.accountId === account.id) return
      if (identity)
        throw new AppError('conflict', `This person of ${name} already opens another account.`)
      db.tx(() => {
        db.run('delete from identities where account_id = ?', [account.id])
        insertIdentity(options, person, { accountId: account.id, ownsAccount: false })
      })
    },
    disconnect(accountId) {
      if (identityOfAccount(accountId)?.ownsAccount)
        throw new AppError('conflict', `This account was made at the first login at ${name}.`)
      db.run('delete from identities where account_id = ?', [accountId])
    },
    of: identityOfAccount,
  }
}

const identityIn = (
  db: Db,
  where: string,
  values: (string | number)[],
): ProviderIdentity | undefined => {
  const row = db.first<{ accountId: number; name: string; owns: number; changed: number }>(
    `select i.account_id as accountId, i.name, i.owns_account as owns,
       a.password_at > a.created_at as changed
     from identities i join accounts a on a.id = i.account_id where ${where}`,
    values,
  )
  if (!row) return undefined
  const { accountId, name, owns, changed } = row
  return { accountId, name, ownsAccount: owns === 1, hasPassword: !owns || changed === 1 }
}

const insertIdentity = (
  { db, clock }: Pick<Options, 'db' | 'clock'>,
  { issuer, subject, name }: ProviderPerson,
  { accountId, ownsAccount }: Pick<ProviderIdentity, 'accountId' | 'ownsAccount'>,
) =>
  db.run(
    `insert into identities (issuer, subject, account_id, name, owns_account, linked_at)
     values (?, ?, ?, ?, ?, ?)`,
    [issuer, subject, accountId, name, ownsAccount, clock.now()],
  )

const makeAccount = async (
  options: Options,
  person: ProviderPerson,
  role: Scope,
): Promise<Account> => {
  const { settings, db, clock, bus, random, passwords } = options
  const request = { name: accountNameOf(person.name), role, by: settings.name }
  // A password that nobody knows.
  const hash = await passwords.hash(newSecret(random))
  try {
    const account = db.tx(() => {
      const made = insertAccount(db, request, hash, clock.now())
      insertIdentity(options, person, { accountId: made.id, ownsAccount: true })
      return made
    })
    const { name } = account
    bus?.emit('account.created', {
      name,
      role,
      isConfirmed: true,
      by: settings.name,
      byKind: 'jarvis',
    })
    return account
  } catch (error) {
    const isTaken = error instanceof AppError && error.kind === 'conflict'
    throw isTaken ? nameTaken(error, settings.name) : error
  }
}

/** The highest role of the person's groups. */
const roleIn = (groups: readonly string[], roles: ProviderSettings['roles']): Scope | undefined =>
  (['admin', 'operate', 'view'] as const).find((role) =>
    roles[role].some((group) => groups.includes(group)),
  )

/** `mia` of `mia@home.example`, without characters that names of accounts cannot have. */
const accountNameOf = (name: string): string =>
  name
    .replace(/@.*$/, '')
    .replace(/[^\p{L}\p{N}._-]+/gu, '-')
    .replace(/^[._-]+/, '')
    .slice(0, 40) || 'person'

const nameTaken = ({ message }: AppError, provider: string) =>
  new AppError('forbidden', message, {
    next: `If the account is yours, log in with its password and connect it with ${provider} in the settings. Otherwise ask an admin for an invitation.`,
  })

const notAdmitted = ({ name, groups }: ProviderPerson, settings: ProviderSettings) =>
  new AppError(
    'forbidden',
    `${settings.name} knows ${clean(name).slice(0, 60)}, but no account here belongs to them.`,
    {
      next:
        groups.length === 0
          ? `An administrator can name groups in login.oidc.roles; ${settings.name} reported none.`
          : 'An administrator can add one of their groups to login.oidc.roles.',
    },
  )
