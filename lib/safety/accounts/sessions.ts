/** Sessions of logged-in browsers. They expire after the times of the setting `sessions`. */
import { createHmac, timingSafeEqual } from 'node:crypto'
import { type Clock, days, hours, minutes } from '../../base/clock.ts'
import type { Db } from '../../base/db/db.ts'
import { unlessFull } from '../../base/db/disk-full.ts'
import type { Scope } from './auth.ts'
import { fingerprint, ignoreErrors, newId, newSecret, type Random } from './secret.ts'

export type LoginSession = {
  id: string
  accountId: number
  account: string
  role: Scope
  /**
   * The person decides only about approvals with a higher id; null = about none, because the login
   * is not confirmed yet.
   */
  approvesAfter: number | null
  /** Address of the last request. */
  address: string
  /** `Firefox on Linux`. */
  browser: string
  openedAt: number
  usedAt: number
  /** Until then it does not expire for lack of use; null = its device is not remembered. */
  rememberedUntil: number | null
}

export type NewSession = {
  accountId: number
  address: string
  browser: string
  /** Opened with a new password that nobody has confirmed yet. */
  isUnconfirmed?: boolean | undefined
  isRemembered?: boolean | undefined
}

export type LoginSessions = {
  /** Creates a session; the secret is for the cookie and is not stored. */
  open(who: NewSession): { id: string; secret: string }
  /** The session of a cookie, unless it has expired. Records its use once a minute. */
  find(secret: string, address: string): LoginSession | undefined
  /** By its id; undefined if it has ended. */
  get(id: string): LoginSession | undefined
  /** When it expires unless it is used, milliseconds since 1970; undefined if it has ended. */
  expiryOf(id: string): number | undefined
  /** A text for the pages of a session, with which they press STOP without its cookie. */
  stopProofOf(id: string): string | undefined
  /** The session of such a text, unless it has ended. */
  findByStopProof(proof: string): LoginSession | undefined
  /** Open sessions of one account or of all, most recently used first. */
  list(accountId?: number): LoginSession[]
  /** Ends a session, only of this account if given. Returns false if there was none. */
  end(id: string, accountId?: number): boolean
  /** Ends all sessions of an account except `keep`; returns their number. */
  endOthers(accountId: number, keep?: string): number
  /** Maximum age of the cookie in seconds. */
  readonly maxAgeS: number
  /** How long a device is remembered. The setting `absoluteDays` can shorten it. */
  readonly rememberedDays: number
  sweep(): void
}

type Options = {
  db: Db
  clock: Pick<Clock, 'now'>
  random: Random
  limits: { idleHours: number; absoluteDays: number }
}

// The use of a session is written at most once a minute.
const RECORD_USE_EVERY = minutes(1)
const REMEMBERED_DAYS = 30

const COLUMNS = `s.id, s.account_id as accountId, a.name as account, a.role, s.address, s.browser,
  s.opened_at as openedAt, s.used_at as usedAt,
  case when s.remembered and s.opened_at + :remembered > :now then s.opened_at + :remembered end as rememberedUntil,
  case when s.unconfirmed = 0 and not exists (
    select 1 from unconfirmed_logins u where u.account_id = a.id and u.password is null
  ) then a.approves_after end as approvesAfter`
const FIELDS = 'id, hash, account_id, address, browser, opened_at, used_at, unconfirmed, remembered'
const FROM = `from (select ${FIELDS} from sessions union all select ${FIELDS} from temp.spare_sessions) s
  join accounts a on a.id = s.account_id`
const OPEN =
  '(used_at > :idle or (remembered and opened_at + :remembered > :now)) and opened_at > :oldest'

export const createSessions = ({ db, clock, random, limits }: Options): LoginSessions => {
  const rememberedDays = Math.min(REMEMBERED_DAYS, limits.absoluteDays)
  const open = () => ({
    now: clock.now(),
    remembered: days(rememberedDays),
    idle: clock.now() - hours(limits.idleHours),
    oldest: clock.now() - days(limits.absoluteDays),
  })
  // While the disk is full, new sessions live here until the server stops, and ended ones are remembered.
  db.exec(`pragma temp_store = memory;
    create temp table if not exists spare_sessions as select ${FIELDS} from sessions where false`)
  const ended = new Set<string>()
  const living = (session: LoginSession | undefined) =>
    session && !ended.has(session.id) ? session : undefined

  const remove = (where: string, values: Record<string, string | number | undefined>) => {
    const spare = db.run(`delete from temp.spare_sessions where ${where}`, values).changes
    return spare + db.run(`delete from sessions where ${where}`, values).changes
  }
  const recordUse = (session: LoginSession, address: string) => {
    if (clock.now() - session.usedAt < RECORD_USE_EVERY) return
    const { id } = session
    ignoreErrors(() =>
      db.run('update sessions set used_at = ?, address = ? where id = ?', [
        clock.now(),
        address,
        id,
      ]),
    )
  }

  const get = (id: string) =>
    living(
      db.first<LoginSession>(`select ${COLUMNS} ${FROM} where s.id = :id and ${OPEN}`, {
        id,
        ...open(),
      }),
    )
  /** Signed with the stored hash, so that it outlasts a restart and tells nothing about the cookie. */
  const stopProofOf = (id: string) => {
    const row = db.first<{ key: string }>(`select hex(s.hash) as key ${FROM} where s.id = ?`, [id])
    return row && `${id}.${createHmac('sha256', row.key).update('stop').digest('base64url')}`
  }

  const list = (accountId?: number) =>
    db
      .all<LoginSession>(
        `select ${COLUMNS} ${FROM}
         where ${OPEN} and (:account is null or s.account_id = :account)
         order by s.used_at desc, s.id`,
        { account: accountId, ...open() },
      )
      .filter(({ id }) => !ended.has(id))

  return {
    maxAgeS: limits.absoluteDays * 86_400,
    rememberedDays,
    open({ accountId, address, browser, isUnconfirmed = false, isRemembered = false }) {
      const secret = newSecret(random)
      const id = newId(random)
      const now = clock.now()
      const values = [id, fingerprint(secret), accountId, address, browser, now, now]
      const insertInto = (table: string) =>
        db.run(`insert into ${table} (${FIELDS}) values (?, ?, ?, ?, ?, ?, ?, ?, ?)`, [
          ...values,
          isUnconfirmed,
          isRemembered,
        ])
      unlessFull(
        () => insertInto('main.sessions'),
        () => insertInto('temp.spare_sessions'),
      )
      return { id, secret }
    },
    find(secret, address) {
      const session = living(
        db.first<LoginSession>(`select ${COLUMNS} ${FROM} where s.hash = :hash and ${OPEN}`, {
          hash: fingerprint(secret),
          ...open(),
        }),
      )
      if (session) recordUse(session, address)
      return session
    },
    get,
    expiryOf(id) {
      const session = get(id)
      return (
        session &&
        Math.min(
          Math.max(session.usedAt + hours(limits.idleHours), session.rememberedUntil ?? 0),
          session.openedAt + days(limits.absoluteDays),
        )
      )
    },
    stopProofOf,
    findByStopProof(proof) {
      const [id = ''] = proof.split('.')
      const right = stopProofOf(id)
      return right && timingSafeEqual(fingerprint(proof), fingerprint(right)) ? get(id) : undefined
    },
    list,
    end(id, accountId) {
      if (!list(accountId).some((session) => session.id === id)) return false
      unlessFull(
        () => void remove('id = :id', { id }),
        () => void ended.add(id),
      )
      return true
    },
    endOthers: (accountId, keep = '') =>
      remove('account_id = :account and id <> :keep', { account: accountId, keep }),
    sweep() {
      remove(`not (${OPEN})`, open())
      for (const id of ended) remove('id = :id', { id })
      ended.clear()
    },
  }
}

const BROWSERS: [RegExp, string][] = [
  [/Edg(e|A|iOS)?\//, 'Edge'],
  [/OPR\/|Opera/, 'Opera'],
  [/SamsungBrowser\//, 'Samsung Internet'],
  [/Firefox\/|FxiOS\//, 'Firefox'],
  [/Chrom(e|ium)\/|CriOS\//, 'Chrome'],
  [/Safari\//, 'Safari'],
  [/^curl\//i, 'curl'],
  [/^wget\//i, 'wget'],
]
const SYSTEMS: [RegExp, string][] = [
  [/iPhone|iPod/, 'an iPhone'],
  [/iPad/, 'an iPad'],
  [/Android/, 'Android'],
  [/CrOS/, 'ChromeOS'],
  [/Windows/, 'Windows'],
  [/Mac OS X|Macintosh/, 'a Mac'],
  [/Linux|X11/, 'Linux'],
]

/** `Firefox on Linux`, from the user agent; the full text is not stored. */
export const browserName = (userAgent: string): string => {
  const find = (table: [RegExp, string][]) => table.find(([sign]) => sign.test(userAgent))?.[1]
  const [browser, system] = [find(BROWSERS), find(SYSTEMS)]
  if (!browser) return system ? `A browser on ${system}` : 'An unknown browser'
  return system ? `${browser} on ${system}` : browser
}
