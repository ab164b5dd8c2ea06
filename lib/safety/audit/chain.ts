/**
 * Verifies the hash chain of the audit log and finds the first row that was changed, deleted or
 * inserted.
 */
import { createHash } from 'node:crypto'
import type { Db } from '../../base/db/db.ts'

export type Stored = { id: number; at: number; entry: string; previous: string; hash: string }
/** The newest row of a chain. */
export type Head = { id: number; hash: string }

/** Rows up to `through` were deleted by retention. Times in ms since 1970. */
export type Anchor = {
  through: number
  throughHash: string
  rows: number
  at: number
  /** Everything older than this was deleted. */
  olderThan: number
  /** The audit row that records the deletion. */
  entryId: number
}

export type ChainResult = {
  ok: boolean
  /** Number of rows that match. */
  rows: number
  /** The first id that does not match. */
  brokenAt?: number | undefined
  why?: 'changed' | 'missing' | 'anchor' | undefined
  /** The time of the wrong row; for a missing row, the time of the row before it. */
  at?: number | undefined
  /** The newest row that matches. */
  head?: Head | undefined
  forgotten?: Anchor | undefined
  /** Rows up to this one were verified earlier (`at`) and only counted this time. */
  trusted?: { id: number; at: number } | undefined
}

export const NO_HASH = '0'.repeat(64)
const PAGE = 1000

export const hashOf = ({ id, at, entry, previous }: Omit<Stored, 'hash'>): string =>
  createHash('sha256').update(`${previous}\n${id}\n${at}\n${entry}`).digest('hex')

export const anchorHash = (a: Omit<AnchorRow, 'id' | 'hash'>): string =>
  createHash('sha256')
    .update(
      [a.previous, a.at, a.through, a.through_hash, a.rows, a.older_than, a.entry_id].join('\n'),
    )
    .digest('hex')

export type AnchorRow = {
  id: number
  at: number
  through: number
  through_hash: string
  rows: number
  older_than: number
  entry_id: number
  previous: string
  hash: string
}

export const lastAnchor = (db: Db): Anchor | undefined => {
  const row = db.first<AnchorRow>('select * from audit_anchors order by id desc limit 1')
  return row && decoded(row)
}

const decoded = (row: AnchorRow): Anchor => ({
  through: row.through,
  throughHash: row.through_hash,
  rows: row.rows,
  at: row.at,
  olderThan: row.older_than,
  entryId: row.entry_id,
})

/** Rows up to this id were deleted by retention. */
export const forgottenThrough = (db: Db): number =>
  db.first<{ through: number | null }>('select max(through) as through from audit_anchors')
    ?.through ?? 0

/**
 * A generator, so that the caller can do other work between pages; returns the result. `from`: the
 * newest row of an earlier successful verification; rows up to it are only counted.
 */
export function* verifyChain(db: Db, from?: Head & { at: number }): Generator<void, ChainResult> {
  let anchor = lastAnchor(db)
  const forged = forgedAnchor(db)
  if (forged) return forged
  let last = { id: anchor?.through ?? 0, hash: anchor?.throughHash ?? NO_HASH, at: 0 }
  const first = last.id
  const seen = verifiedHead(db)
  let announced = anchor === undefined
  let trusted: ChainResult['trusted']
  if (from && canTrust(db, last.id, from, anchor)) {
    trusted = { id: from.id, at: from.at }
    last = { ...from }
    announced = true
  }
  const found = (verdict: Pick<ChainResult, 'ok'> & Partial<ChainResult>): ChainResult => ({
    rows: last.id - first,
    ...(last.id > first && { head: { id: last.id, hash: last.hash } }),
    ...(anchor && { forgotten: anchor }),
    ...(trusted && { trusted }),
    ...verdict,
  })
  for (;;) {
    const page = db.all<Stored>('select * from audit where id > ? order by id limit ?', [
      last.id,
      PAGE,
    ])
    for (const row of page) {
      if (row.id !== last.id + 1) {
        // Retention may have deleted rows between two pages.
        const now = lastAnchor(db)
        if (now && now.through > last.id) return yield* verifyChain(db)
        return found({ ok: false, why: 'missing', brokenAt: last.id + 1, at: last.at || row.at })
      }
      // A chain rewritten from some row on is consistent in itself, but differs from what was
      // verified earlier.
      const rewritten = row.id === seen?.id && row.hash !== seen.hash
      if (row.previous !== last.hash || row.hash !== hashOf(row) || rewritten)
        return found({ ok: false, why: 'changed', brokenAt: row.id, at: row.at })
      if (row.id === anchor?.entryId) {
        if (!matchesAnchor(row, anchor))
          return found({ ok: false, why: 'anchor', brokenAt: row.id, at: row.at })
        announced = true
      }
      last = { id: row.id, hash: row.hash, at: row.at }
    }
    if (page.length < PAGE) break
    yield
    anchor = lastAnchor(db) ?? anchor
    if (anchor && anchor.through > last.id) return yield* verifyChain(db)
  }
  const missing = { ok: false, why: 'missing', at: last.at || undefined } as const
  // Rows deleted at the end leave a consistent chain, but SQLite's counter and earlier
  // verifications know about them.
  if (Math.max(highestId(db), seen?.id ?? 0) > last.id)
    return found({ ...missing, brokenAt: last.id + 1 })
  if (!announced) return found({ ...missing, why: 'anchor', brokenAt: anchor?.entryId ?? 1 })
  return found({ ok: true })
}

/** No row before `from` is missing, and `from` is unchanged. */
const canTrust = (db: Db, through: number, from: Head, anchor: Anchor | undefined): boolean => {
  if (from.id <= through || (anchor && anchor.entryId > from.id)) return false
  const there = db.first<Head>('select id, hash from audit where id = ?', [from.id])
  if (there?.hash !== from.hash) return false
  const highestId = db.first<{ n: number }>(
    'select count(*) as n from audit where id > ? and id <= ?',
    [through, from.id],
  )
  return highestId?.n === from.id - through
}

/** The newest row at the last successful verification. */
export const verifiedHead = (db: Db): (Head & { at: number }) | undefined =>
  db.first<Head & { at: number }>(
    "select id, hash, at from audit_checks where name = 'sound' and id is not null",
  )

/** The highest id ever used, from SQLite's counter. */
export const highestId = (db: Db): number =>
  db.first<{ seq: number }>("select seq from sqlite_sequence where name = 'audit'")?.seq ?? 0

/** Checks that each anchor matches the one before it. */
const forgedAnchor = (db: Db): ChainResult | undefined => {
  let previous = NO_HASH
  let through = 0
  for (const row of db.all<AnchorRow>('select * from audit_anchors order by id')) {
    const fits = row.previous === previous && row.hash === anchorHash(row) && row.through > through
    if (!fits) return { ok: false, rows: 0, why: 'anchor', brokenAt: through + 1, at: row.at }
    previous = row.hash
    through = row.through
  }
  return undefined
}

/** The audit row of the deletion must match the anchor. */
const matchesAnchor = ({ entry }: Stored, { through, throughHash }: Anchor): boolean => {
  const { what, args } = JSON.parse(entry) as { what?: string; args?: Record<string, unknown> }
  return what === DELETION && args?.through === through && args?.hash === throughHash
}

export const DELETION = 'audit.forget'
