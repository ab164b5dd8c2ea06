/**
 * Searches the audit log. The most selective filter uses its index; the other filters are applied
 * to a limited number of its rows, so that no query reads the whole log.
 */
import type { Db } from '../../base/db/db.ts'
import { forgottenThrough, type Stored } from './chain.ts'
import { auditNamesOf } from './former-names.ts'

/** Filters with an index in the database; must match the migration. */
export const facets = ['who', 'what', 'target', 'verdict', 'outcome', 'tier'] as const
export type Facet = (typeof facets)[number]

export type AuditFilter = Partial<Record<Facet, string | undefined>> & {
  /** From `since` (included) to `until` (excluded), in ms. */
  since?: number | undefined
  until?: number | undefined
  /** Words to find; each may be the beginning of a word. */
  text?: string | undefined
}

/** Rows between two ids, both excluded. */
export type IdRange = { above: number; below: number }
export type AuditChunk = {
  rows: Stored[]
  /** Where to continue; undefined = no more rows. */
  edge: number | undefined
}

/** Upper limit when counting to find the most selective filter. */
const COUNT_LIMIT = 2000
const MAX_WORDS = 8
/** A single letter matches half of all words. */
const MIN_WORD_LENGTH = 2
const NEWEST = Number.MAX_SAFE_INTEGER

const expression = (facet: Facet) => `entry ->> '$.${facet}'`

export const wordsIn = (text: string): string[] =>
  (text.match(/[\p{L}\p{N}]+/gu) ?? [])
    .filter((word) => word.length >= MIN_WORD_LENGTH)
    .slice(0, MAX_WORDS)

/** The query for the full-text index; undefined if there is no usable word. */
export const phrase = (text: string): string | undefined => {
  const words = wordsIn(text)
  return words.length > 0 ? words.map((word) => `"${word}"*`).join(' ') : undefined
}

type Condition = { sql: string; params: (string | number)[] }

const indexed = (facet: Facet, value: string, column = expression(facet)): Condition => {
  const params = facet === 'what' ? auditNamesOf(value) : [value]
  return { sql: `${column} in (${params.map(() => '?')})`, params }
}

/** The plus sign keeps SQLite from using the index of this condition. */
const unindexed = (facet: Facet, value: string): Condition =>
  indexed(facet, value, `+(${expression(facet)})`)

/**
 * The range of ids that can contain rows of this time. Only approximate, because clocks are
 * sometimes set back.
 */
export const spanOf = (db: Db, { since, until }: AuditFilter): IdRange => {
  const gone = forgottenThrough(db)
  const first = since === undefined ? undefined : bound(db, 'min', 'at >= ?', since)
  const last = until === undefined ? undefined : bound(db, 'max', 'at < ?', until)
  return {
    above: since === undefined ? gone : Math.max(gone, (first ?? NEWEST) - 1),
    below: until === undefined ? NEWEST : (last ?? 0) + 1,
  }
}

/** Looks at the thousand rows next to the time and the thousand farthest from it. */
const bound = (db: Db, end: 'min' | 'max', where: string, at: number): number | undefined => {
  const some = (order: 'asc' | 'desc') =>
    `select id from (select id from audit where ${where} order by at ${order} limit 1000)`
  return (
    db.first<{ id: number | null }>(
      `select ${end}(id) as id from (${some('asc')} union all ${some('desc')})`,
      [at, at],
    )?.id ?? undefined
  )
}

/** The filter whose index is used, and the remaining conditions. */
const leadingFilter = (
  db: Db,
  filter: AuditFilter,
): { lead: Condition | undefined; rest: Condition[] } => {
  const match = filter.text === undefined ? undefined : phrase(filter.text)
  const given = facets.filter((f) => filter[f] !== undefined)
  const rarest = match
    ? undefined
    : given.map((f) => [f, countOf(db, indexed(f, filter[f]!))] as const)
  const lead = rarest?.sort((a, b) => a[1] - b[1])[0]?.[0]
  const rest: Condition[] = given.filter((f) => f !== lead).map((f) => unindexed(f, filter[f]!))
  if (filter.since !== undefined) rest.push({ sql: '+at >= ?', params: [filter.since] })
  if (filter.until !== undefined) rest.push({ sql: '+at < ?', params: [filter.until] })
  if (match) return { lead: { sql: WORDS, params: [match] }, rest }
  return { lead: lead && indexed(lead, filter[lead]!), rest }
}

const WORDS = 'audit_words match ?'

const countOf = (db: Db, { sql, params }: Condition): number =>
  db.first<{ n: number }>(
    `select count(*) as n from (select 1 from audit where ${sql} limit ${COUNT_LIMIT})`,
    params,
  )?.n ?? 0

export type Direction = 'newest' | 'oldest'

/** Searches the next `size` rows of the leading filter; returns at most `most` matching ones. */
export const searchPart = (
  db: Db,
  filter: AuditFilter,
  span: IdRange,
  { direction, size, most }: { direction: Direction; size: number; most: number },
): AuditChunk => {
  const { lead, rest } = leadingFilter(db, filter)
  const order = direction === 'newest' ? 'desc' : 'asc'
  const named = candidates(lead, order)
  const far = db.first<{ n: number; edge: number | null }>(
    `select count(*) as n, ${direction === 'newest' ? 'min' : 'max'}(id) as edge from (${named})`,
    [...(lead?.params ?? []), span.above, span.below, size],
  )
  if (!far || far.edge === null) return { rows: [], edge: undefined }
  const among: IdRange =
    direction === 'newest'
      ? { above: far.edge - 1, below: span.below }
      : { above: span.above, below: far.edge + 1 }
  const rows = db.all<Stored>(
    `select id, at, entry, previous, hash from audit
     where id in (${named}) ${rest.map((c) => `and ${c.sql}`).join(' ')}
     order by id ${order} limit ?`,
    [
      ...(lead?.params ?? []),
      among.above,
      among.below,
      size,
      ...rest.flatMap((c) => c.params),
      most,
    ],
  )
  if (rows.length === most) return { rows, edge: rows.at(-1)!.id }
  return { rows, edge: far.n === size ? far.edge : undefined }
}

/** Ids that match the leading filter, in order. */
const candidates = (lead: Condition | undefined, order: 'asc' | 'desc'): string =>
  lead?.sql === WORDS
    ? `select rowid as id from audit_words where ${WORDS} and rowid > ? and rowid < ?
       order by rowid ${order} limit ?`
    : `select id from audit where ${lead ? `${lead.sql} and ` : ''}id > ? and id < ?
       order by id ${order} limit ?`

/** Which of these rows match all filters. */
export const matching = (db: Db, filter: AuditFilter, ids: readonly number[]): Set<number> => {
  if (ids.length === 0) return new Set()
  const match = filter.text === undefined ? undefined : phrase(filter.text)
  const conditions: Condition[] = facets
    .filter((f) => filter[f] !== undefined)
    .map((f) => unindexed(f, filter[f]!))
  if (filter.since !== undefined) conditions.push({ sql: '+at >= ?', params: [filter.since] })
  if (filter.until !== undefined) conditions.push({ sql: '+at < ?', params: [filter.until] })
  const among = JSON.stringify(ids)
  const found = db.all<{ id: number }>(
    `select id from audit where id in (select value from json_each(?))
     ${conditions.map((c) => `and ${c.sql}`).join(' ')}`,
    [among, ...conditions.flatMap((c) => c.params)],
  )
  if (!match) return new Set(found.map((r) => r.id))
  const named = db.all<{ id: number }>(
    `select rowid as id from audit_words
     where audit_words match ? and rowid >= ? and rowid <= ?`,
    [match, Math.min(...ids), Math.max(...ids)],
  )
  const worded = new Set(named.map((r) => r.id))
  return new Set(found.map((r) => r.id).filter((id) => worded.has(id)))
}

/** Rows by their ids. */
export const byIds = (db: Db, ids: readonly number[]): Stored[] =>
  db.all<Stored>(
    `select id, at, entry, previous, hash from audit
     where id in (select value from json_each(?)) and id > ?`,
    [JSON.stringify(ids), forgottenThrough(db)],
  )

/** Rows that complete one of these rows. */
export const endsOf = (db: Db, ids: readonly number[]): Stored[] =>
  db.all<Stored>(
    `select id, at, entry, previous, hash from audit
     where entry ->> '$.of' in (select value from json_each(?)) order by id`,
    [JSON.stringify(ids)],
  )

/** The first `most` values of a filter, by jumping through its index. */
export const valuesOf = (db: Db, facet: Facet, most: number): string[] => {
  const value = expression(facet)
  const found: string[] = []
  let id = 0
  while (found.length < most) {
    // Compares by row instead of value, because libsql fails with some characters in parameters.
    const from = id === 0 ? `> ''` : `> (select ${value} from audit where id = :id)`
    const row = db.first<{ id: number; entry: string }>(
      `select id, entry from audit where ${value} ${from} order by ${value} limit 1`,
      { id },
    )
    if (!row) return found
    id = row.id
    found.push(String((JSON.parse(row.entry) as Record<string, unknown>)[facet]))
  }
  return found
}
