/** Passkeys of the accounts. Each belongs to one host name and works only there. */
import type { Clock } from '../../../base/clock.ts'
import type { Db } from '../../../base/db/db.ts'
import { AppError } from '../../../base/errors.ts'
import { clean } from '../../../base/log.ts'
import type { Account } from '../accounts.ts'
import type { PasskeyAnswer, PasskeySite } from './web-authn.ts'

export type Passkey = {
  id: string
  accountId: number
  name: string
  /** The host name under which it works. */
  host: string
  madeAt: number
  usedAt: number | null
}

/** What the browser gets, as JSON. Its answer must contain the challenge. */
export type PasskeyOptions = { challenge: string }

export type Passkeys = {
  /** Those of one account, or all. */
  list(accountId?: number): Passkey[]
  optionsForNew(account: Account, site: PasskeySite): Promise<PasskeyOptions>
  /** Stores a new passkey. Throws `invalid` if the browser's answer is not genuine. */
  add(account: Account, name: string, answer: PasskeyAnswer): Promise<Passkey>
  /** For one account after its password, else for everybody. */
  optionsToLogIn(site: PasskeySite, accountId?: number): Promise<PasskeyOptions>
  /**
   * The passkey that gave the answer; `accountId` as for the options. Throws `unauthorized` if it is unknown,
   * of another account, or not genuine.
   */
  check(answer: PasskeyAnswer, accountId?: number): Promise<Passkey>
  /** Throws `not-found`. */
  remove(accountId: number, id: string): Passkey
}

type Stored = Passkey & { publicKey: Uint8Array; counter: number; transports: string }

const COLUMNS = 'id, account_id as accountId, name, host, made_at as madeAt, used_at as usedAt'
const KEY = 'public_key as publicKey, counter, transports'
const LONGEST_NAME = 64

// Loaded with the first passkey.
const protocol = () => import('./web-authn.ts')

export const createPasskeys = ({ db, clock }: { db: Db; clock: Pick<Clock, 'now'> }): Passkeys => {
  const list = (accountId?: number) =>
    db.all<Passkey>(
      `select ${COLUMNS} from passkeys where :account is null or account_id = :account
       order by made_at, id`,
      { account: accountId },
    )

  return {
    list,
    optionsForNew: async (account, site) =>
      (await protocol()).creationOptions(account, site, credentials(db, account.id, site)),
    async add(account, name, answer) {
      const { createdKey } = await protocol()
      const key = await createdKey(answer).catch((cause) => {
        throw new AppError('invalid', 'The browser did not create a valid passkey.', { cause })
      })
      if (db.first('select 1 from passkeys where id = ?', [key.id]))
        throw new AppError('conflict', 'This passkey is already stored.')
      db.run(
        `insert into passkeys (id, account_id, name, host, public_key, counter, transports, made_at)
         values (:id, :account, :name, :host, :publicKey, :counter, :transports, :now)`,
        {
          id: key.id,
          account: account.id,
          name: clean(name).trim().slice(0, LONGEST_NAME) || 'Passkey',
          host: answer.site.host,
          publicKey: key.publicKey,
          counter: key.counter,
          transports: (key.transports ?? []).join(' '),
          now: clock.now(),
        },
      )
      return list(account.id).find((passkey) => passkey.id === key.id)!
    },
    optionsToLogIn: async (site, accountId) =>
      (await protocol()).requestOptions(
        site,
        accountId === undefined ? undefined : credentials(db, accountId, site),
      ),
    async check(answer, accountId) {
      const stored = db.first<Stored>(`select ${COLUMNS}, ${KEY} from passkeys where id = ?`, [
        credentialId(answer.response),
      ])
      if (!stored || (accountId !== undefined && stored.accountId !== accountId))
        throw refused('Jarvis does not know this passkey.')
      const counter = await counterAfter(answer, stored, accountId === undefined)
      db.run('update passkeys set counter = ?, used_at = ? where id = ?', [
        counter,
        clock.now(),
        stored.id,
      ])
      return stored
    },
    remove(accountId, id) {
      const passkey = list(accountId).find((p) => p.id === id)
      if (!passkey) throw new AppError('not-found', 'There is no such passkey.')
      db.run('delete from passkeys where id = ?', [id])
      return passkey
    },
  }
}

/** What the browser needs to know about the passkeys of an account. */
const credentials = (db: Db, accountId: number, { host }: PasskeySite) =>
  db
    .all<Stored>('select id, transports from passkeys where account_id = ? and host = ?', [
      accountId,
      host,
    ])
    .map(({ id, transports }) => ({ id, transports: transports.split(' ').filter(Boolean) }))

/** Checks the signature. */
const counterAfter = async (answer: PasskeyAnswer, stored: Stored, needsPerson: boolean) => {
  const { signedCounter } = await protocol()
  const { id, counter } = stored
  const credential = { id, counter, publicKey: new Uint8Array(stored.publicKey) }
  return signedCounter(answer, credential, needsPerson).catch((cause) => {
    throw refused('The passkey was not accepted.', cause)
  })
}

const refused = (message: string, cause?: unknown) =>
  new AppError('unauthorized', message, {
    next: 'Try again, or log in with your password.',
    ...(cause !== undefined && { cause }),
  })

/** The credential id in an answer of a browser; undefined if it is not such an answer. */
const credentialId = (response: string): string | undefined => {
  try {
    const { id } = JSON.parse(response) as { id?: unknown }
    return typeof id === 'string' ? id : undefined
  } catch {
    return undefined
  }
}
