/** Accounts of people who may log in, with their roles. */
import type { Clock } from '../../base/clock.ts'
import type { Db } from '../../base/db/db.ts'
import { AppError } from '../../base/errors.ts'
import type { Scope } from './auth.ts'
import { demandFreeName, isReserved } from './names.ts'
import { demandGoodPassword, type Passwords } from './password.ts'
import type { LoginSessions } from './sessions.ts'
import type { UnconfirmedLogins } from './unconfirmed.ts'

export type Account = {
  id: number
  name: string
  /** What its owner may do: the scopes of tokens. */
  role: Scope
  createdAt: number
  passwordAt: number
  /** The account that made it, or `command line`; null for the first account. */
  madeBy: string | null
  /** It decides only about approvals with a higher id: those requested after it was made. */
  approvesAfter: number
}

/** How Jarvis addresses a person; `name`: by account name. */
export const addresses = ['sir', "ma'am", 'name', 'nothing'] as const
export type FormOfAddress = (typeof addresses)[number]

export type NewAccount = {
  name: string
  password: string
  /** `admin` unless said, as for the first account. */
  role?: Scope | undefined
  by?: string | undefined
  /** Made without the password of an existing account: see lib/safety/accounts/unconfirmed.ts. */
  isUnconfirmed?: boolean | undefined
  /** Refused with `conflict` if there is an account already. */
  isFirst?: boolean | undefined
}

export type Accounts = {
  list(): Account[]
  find(name: string): Account | undefined
  wasRemoved(name: string): boolean
  /**
   * Throws `invalid` (name, password) or `conflict` (name taken). Makes the welcome code invalid.
   */
  create(request: NewAccount): Promise<Account>
  /**
   * Sets a new password without the old one. Ends the account's sessions and login delays. Throws
   * `not-found` or `invalid`.
   */
  setPassword(name: string, password: string): Promise<Account>
  /**
   * Sets a new password without any proof, after a forgotten one: it approves nothing until it is
   * confirmed. Throws `not-found` or `invalid`.
   */
  setUnconfirmedPassword(name: string, password: string): Promise<Account>
  /** Takes the same time for unknown names. Does not count as a login attempt. */
  isRight(name: string, password: string): Promise<boolean>
  address(name: string): FormOfAddress
  setAddress(name: string, address: FormOfAddress): void
}

type Options = {
  db: Db
  clock: Pick<Clock, 'now'>
  passwords: Passwords
  sessions: LoginSessions
  unconfirmed: UnconfirmedLogins
}

const COLUMNS = `id, name, role, created_at as createdAt, password_at as passwordAt,
  made_by as madeBy, approves_after as approvesAfter`

export const createAccounts = (options: Options): Accounts => {
  const { db, clock, passwords, sessions, unconfirmed } = options
  const find = (name: string) =>
    db.first<Account>(`select ${COLUMNS} from accounts where name = ?`, [name])
  const prepared = async (name: string, password: string) => {
    const account = find(name)
    if (!account) throw new AppError('not-found', 'There is no account with this name.')
    await demandGoodPassword(password, account.name)
    return { account, hash: await passwords.hash(password) }
  }

  return {
    list: () => db.all<Account>(`select ${COLUMNS} from accounts order by id`),
    find,
    wasRemoved: (name) =>
      db.first('select 1 from removed_accounts where name = ? collate nocase', [name]) !==
      undefined,
    async create(request) {
      const hash = await preparedAccount(passwords, request.name, request.password)
      return db.tx(() => {
        if (request.isFirst && db.first('select 1 from accounts'))
          throw new AppError('conflict', 'Another account was made at the same time.')
        const account = insertAccount(db, request, hash, clock.now())
        if (request.isUnconfirmed) unconfirmed.addAccount(account)
        return account
      })
    },
    async setPassword(name, password) {
      const { account, hash } = await prepared(name, password)
      storePassword(db, account, hash, clock.now())
      unconfirmed.forgetPassword(account.id)
      sessions.endOthers(account.id)
      clearDelays(db, account.name)
      return find(name)!
    },
    async setUnconfirmedPassword(name, password) {
      const { account, hash } = await prepared(name, password)
      unconfirmed.addPassword(account, hash)
      clearDelays(db, account.name)
      return account
    },
    isRight: (name, password) => passwords.matches(password, storedPassword(db, name)),
    address: (name) =>
      db.first<{ address: FormOfAddress }>('select address from accounts where name = ?', [name])
        ?.address ?? 'nothing',
    setAddress: (name, address) =>
      void db.run('update accounts set address = ? where name = ?', [address, name]),
  }
}

/** Validates name and password and returns the hash. Slow, so it runs outside of transactions. */
export const preparedAccount = async (passwords: Passwords, name: string, password: string) => {
  const details = { field: 'name' }
  if (!/^[\p{L}\p{N}][\p{L}\p{N}._-]{0,39}$/u.test(name))
    throw new AppError('invalid', 'The name must consist of letters and digits, at most 40.', {
      details,
    })
  if (isReserved(name))
    throw new AppError('invalid', `The name ${name} is reserved for Jarvis itself.`, { details })
  await demandGoodPassword(password, name)
  return passwords.hash(password)
}

/** Call it inside a transaction. */
export const insertAccount = (
  db: Db,
  { name, role = 'admin', by }: Omit<NewAccount, 'password'>,
  hash: string,
  now: number,
): Account => {
  demandFreeName(db, name)
  const { id } = db.run(
    `insert into accounts (name, password, role, created_at, password_at, made_by)
     values (?, ?, ?, ?, ?, ?)`,
    [name, hash, role, now, now, by],
  )
  db.run('delete from welcome_code')
  return db.first<Account>(`select ${COLUMNS} from accounts where id = ?`, [id])!
}

export const storedPassword = (db: Db, name: string): string | undefined =>
  db.first<{ password: string }>('select password from accounts where name = ?', [name])?.password

export const storePassword = (db: Db, { id }: Pick<Account, 'id'>, hash: string, now: number) =>
  db.run('update accounts set password = ?, password_at = ? where id = ?', [hash, now, id])

/** Removes all login delays of an account. */
const clearDelays = (db: Db, name: string) =>
  db.run(`delete from login_tries where key = :own or substr(key, 1, length(:near)) = :near`, {
    own: `account ${name.toLowerCase()}`,
    near: `account ${name.toLowerCase()} at `,
  })
