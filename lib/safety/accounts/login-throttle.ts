/**
 * Counts wrong logins and delays further attempts from the fifth on: 5 s, 10 s, 20 s, up to 15
 * minutes. Stored in the database, so that a restart does not reset it. Attempts during a delay are
 * refused immediately and not counted.
 */
import { type Clock, days, minutes, seconds } from '../../base/clock.ts'
import type { Db } from '../../base/db/db.ts'
import { unlessFull } from '../../base/db/disk-full.ts'
import { AppError } from '../../base/errors.ts'
import { duration } from '../../base/format.ts'

export type LoginThrottle = {
  /**
   * Counts an attempt for each key before the password is checked, so that parallel guesses all
   * count. Returns the highest count. Throws `busy` with `retryAfter` (seconds) during a delay.
   */
  claim(keys: string[]): number
  /** Clears the counts after a correct login. */
  clear(keys: string[]): void
  sweep(): void
}

const FREE_TRIES = 5
const FIRST_DELAY = seconds(5)
const MAX_DELAY = minutes(15)
const FORGET_AFTER = days(1)

type Row = { key: string; tries: number; tried_at: number; free_at: number }

export const createLoginThrottle = ({
  db,
  clock,
}: {
  db: Db
  clock: Pick<Clock, 'now'>
}): LoginThrottle => {
  /** Attempts while the disk is full, so that it does not let anybody guess. */
  const spare = new Map<string, Row>()
  const known = (key: string, now: number): Row => {
    const row = spare.get(key) ?? db.first<Row>('select * from login_tries where key = ?', [key])
    // An attempt in the future was made while the clock was wrong; its delay could last for years.
    return row && row.tried_at > now - FORGET_AFTER && row.tried_at <= now
      ? row
      : { key, tries: 0, tried_at: now, free_at: 0 }
  }

  return {
    claim(keys) {
      const now = clock.now()
      const rows = keys.map((key) => known(key, now))
      const wait = Math.max(...rows.map((r) => r.free_at - now))
      if (wait > 0) throw tooEarly(wait)
      const counted = rows.map(({ key, tries }) => ({
        key,
        tries: tries + 1,
        tried_at: now,
        free_at: now + delayAfter(tries + 1),
      }))
      unlessFull(
        () => db.tx(() => void counted.map((row) => store(db, row))),
        () => void counted.map((row) => spare.set(row.key, row)),
      )
      return Math.max(...counted.map(({ tries }) => tries))
    },
    clear(keys) {
      for (const key of keys) {
        spare.delete(key)
        unlessFull(
          () => void db.run('delete from login_tries where key = ?', [key]),
          () => void spare.set(key, { key, tries: 0, tried_at: clock.now(), free_at: 0 }),
        )
      }
    },
    sweep() {
      spare.clear()
      db.run('delete from login_tries where tried_at < ? or tried_at > ?', [
        clock.now() - FORGET_AFTER,
        clock.now(),
      ])
    },
  }
}

const store = (db: Db, { key, tries, tried_at, free_at }: Row) =>
  db.run(
    `insert into login_tries (key, tries, tried_at, free_at) values (?, ?, ?, ?)
     on conflict (key) do update set
       tries = excluded.tries, tried_at = excluded.tried_at, free_at = excluded.free_at`,
    [key, tries, tried_at, free_at],
  )

/** Delay in ms after this many wrong attempts. */
export const delayAfter = (tries: number): number =>
  tries < FREE_TRIES ? 0 : Math.min(MAX_DELAY, FIRST_DELAY * 2 ** (tries - FREE_TRIES))

const tooEarly = (wait: number) => {
  const s = Math.ceil(wait / 1000)
  return new AppError('busy', `Too many failed attempts. Try again in ${duration(s)}.`, {
    details: { retryAfter: String(s) },
  })
}

/**
 * The network that one customer usually gets: the IPv4 address itself, or the first 64 bits of an
 * IPv6 address, because an attacker with a /64 has 2^64 addresses.
 */
export const network = (address: string): string => {
  if (!address.includes(':')) return address
  const [head = '', tail] = address.replace(/%.*$/, '').split('::')
  const groups = (part: string) => (part === '' ? [] : part.split(':'))
  const before = groups(head)
  const after = tail === undefined ? [] : groups(tail)
  const zeros = Array<string>(Math.max(0, 8 - before.length - after.length)).fill('0')
  const first = [...before, ...zeros, ...after].slice(0, 4)
  return `${first.map((g) => Number.parseInt(g, 16).toString(16)).join(':')}::/64`
}
