/** The table of what happened to the subscription logins of environments. Times in ms since 1970. */
import type { Clock } from '../../base/clock.ts'
import type { Db } from '../../base/db/db.ts'

export const loginEvents = [
  'begun',
  'cancelled',
  'failed',
  'logged-in',
  'logged-out',
  'warned',
] as const

export type LoginEntry = {
  at: number
  event: (typeof loginEvents)[number]
  who: string
  expiresAt: number | null
}

const SHOWN = 20
const SELECT =
  'select at, event, who, expires_at as expiresAt from claude_logins where environment = ?'

export const createLoginHistory = (db: Db, clock: Pick<Clock, 'now'>) => ({
  add: (environment: string, event: LoginEntry['event'], who: string, expiresAt?: number): void =>
    void db.run(
      'insert into claude_logins (environment, at, event, who, expires_at) values (?, ?, ?, ?, ?)',
      [environment, clock.now(), event, who, expiresAt],
    ),
  /** The newest first. */
  list: (environment: string) =>
    db.all<LoginEntry>(`${SELECT} order by id desc limit ${SHOWN}`, [environment]),
  /** The newest entry that says whether it is logged in. */
  state: (environment: string) =>
    db.first<LoginEntry>(
      `${SELECT} and event in ('logged-in', 'logged-out', 'warned') order by id desc limit 1`,
      [environment],
    ),
})
