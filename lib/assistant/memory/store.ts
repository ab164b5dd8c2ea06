/** Stores memory entries in the database. */

import type { Db } from '../../base/db/db.ts'
import { AppError } from '../../base/errors.ts'
import type { MemoryEntry, MemoryTier } from '../../tools/memory/entries.ts'
import { decodeEntry, type MemoryRow } from './entry.ts'
import { REPLACED_RETENTION_MS, tierNames, tiers, UNDO_MS } from './tiers.ts'

export type NewRow = Pick<
  MemoryEntry,
  'text' | 'about' | 'key' | 'source' | 'confidence' | 'tainted'
> & {
  tier: MemoryTier
  madeBy: string
}

export type MemoryPaging = {
  tier?: MemoryTier | undefined
  /** Only entries with a smaller id. */
  listReplaced?: number | undefined
  limit: number
}

const summarisedTiers = tierNames.filter((t) => tiers[t].isSummarised).map((t) => `'${t}'`)
/**
 * Current entries: not deleted, replaced or expired. `?1` is the current time. Conversations stay
 * until they are summarised.
 */
export const IS_CURRENT = `m.forgotten_at is null and m.replaced_at is null and
  (m.expires_at is null or m.expires_at > ?1 or m.pinned_at is not null or m.tier in (${summarisedTiers}))`

export const createMemoryStore = ({ db, now }: { db: Db; now: () => number }) => {
  const decode = (row: MemoryRow | undefined): MemoryEntry | undefined =>
    row && decodeEntry(row, now())
  const decodeAll = (rows: MemoryRow[]): MemoryEntry[] => rows.map((row) => decodeEntry(row, now()))
  const expiryOf = (tier: MemoryTier): number | null => {
    const { lifetimeMs } = tiers[tier]
    return lifetimeMs === undefined ? null : now() + lifetimeMs
  }

  const makeRoom = (tier: MemoryTier) => {
    const { maxEntries: most, whenFull: full, title } = tiers[tier]
    const count = (where: string, ...params: number[]) =>
      db.first<{ n: number }>(`select count(*) n from memories m where m.tier = ?2 and ${where}`, [
        now(),
        tier,
        ...params,
      ])!.n
    for (let over = count(IS_CURRENT) - most; over >= 0; over--) {
      const gone =
        full === 'oldest goes' &&
        db.run(
          `delete from memories where id =
             (select m.id from memories m where m.tier = ?2 and m.pinned_at is null and ${IS_CURRENT}
              order by max(m.made_at, coalesce(m.used_at, 0)), m.id limit 1)`,
          [now(), tier],
        ).changes > 0
      if (gone) continue
      throw new AppError('conflict', `The memory is full: ${most} ${title.toLowerCase()}.`, {
        next: 'Delete one of them first.',
      })
    }
    const past = 'm.forgotten_at is not null or m.replaced_at is not null'
    const tooMany = count(`(${past})`) - most
    if (tooMany > 0)
      db.run(
        `delete from memories where id in
           (select m.id from memories m where m.tier = ? and (${past}) order by m.id limit ?)`,
        [tier, tooMany],
      )
  }

  return {
    expiryOf,
    /** Call inside a transaction. Throws `conflict` if the tier is full. */
    insert(row: NewRow): MemoryEntry {
      makeRoom(row.tier)
      const { id } = db.run(
        `insert into memories (tier, text, about, key, source, confidence, tainted, made_at, made_by,
           checked_at, expires_at) values (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)`,
        [
          row.tier,
          row.text,
          row.about,
          row.key,
          row.source,
          row.confidence,
          row.tainted,
          now(),
          row.madeBy,
          now(),
          expiryOf(row.tier),
        ],
      )
      return this.find(id)!
    },
    /** Also finds deleted and replaced entries. */
    find: (id: number) =>
      decode(db.first<MemoryRow>('select * from memories where id = ?', [Math.trunc(id)])),
    findCurrent: (id: number) =>
      decode(
        db.first<MemoryRow>(`select m.* from memories m where m.id = ?2 and ${IS_CURRENT}`, [
          now(),
          Math.trunc(id),
        ]),
      ),
    /** The current entry for a subject and key. */
    findByKey: (tier: MemoryTier, about: string, key: string) =>
      decode(
        db.first<MemoryRow>(
          `select * from memories where tier = ? and about = ? and key = ?
             and forgotten_at is null and replaced_at is null`,
          [tier, about, key],
        ),
      ),
    /** An entry without a key that has the same subject and text. */
    findSame: (tier: MemoryTier, about: string | undefined, text: string) =>
      decode(
        db.first<MemoryRow>(
          `select m.* from memories m where m.tier = ?2 and m.about is ?3 and m.key is null
             and m.text = ?4 and ${IS_CURRENT}`,
          [now(), tier, about, text],
        ),
      ),
    /** Newest first. */
    list: ({ tier, listReplaced, limit }: MemoryPaging): MemoryEntry[] =>
      decodeAll(
        db.all<MemoryRow>(
          `select m.* from memories m where (?2 is null or m.tier = ?2) and m.id < ?3 and ${IS_CURRENT}
           order by m.id desc limit ?4`,
          [now(), tier, listReplaced ?? Number.MAX_SAFE_INTEGER, limit],
        ),
      ),
    /** Entries that are always recalled: pinned ones, and those of certain tiers. */
    listAlwaysRecalled: (limit: number): MemoryEntry[] =>
      decodeAll(
        db.all<MemoryRow>(
          `select m.* from memories m where (m.pinned_at is not null or m.tier in (${alwaysRecalled}))
             and ${IS_CURRENT} order by m.pinned_at is null, m.id desc limit ?2`,
          [now(), limit],
        ),
      ),
    /** Best match first, ranked by FTS5 (smaller is better). `match` is an FTS5 query. */
    search: (match: string, limit: number): { entry: MemoryEntry; rank: number }[] =>
      db
        .all<MemoryRow & { rank: number }>(
          `select m.*, bm25(memories_words, 1.0, 2.0) rank
           from memories_words join memories m on m.id = memories_words.rowid
           where memories_words match ?2 and ${IS_CURRENT} order by rank limit ?3`,
          [now(), match, limit],
        )
        .map(({ rank, ...row }) => ({ entry: decodeEntry(row, now()), rank })),
    counts(): Record<MemoryTier, number> {
      const rows = db.all<{ tier: MemoryTier; n: number }>(
        `select m.tier, count(*) n from memories m where ${IS_CURRENT} group by m.tier`,
        [now()],
      )
      const none = Object.fromEntries(tierNames.map((t) => [t, 0])) as Record<MemoryTier, number>
      return Object.assign(none, Object.fromEntries(rows.map((r) => [r.tier, r.n])))
    },
    /** Entries that can still be restored, newest first. */
    forgotten: (): MemoryEntry[] =>
      decodeAll(
        db.all<MemoryRow>(
          'select * from memories where forgotten_at > ? order by forgotten_at desc, id desc limit 50',
          [now() - UNDO_MS],
        ),
      ),
    /** When the oldest deleted entry was deleted. Undefined if there is none. */
    forgottenSince: (): number | undefined =>
      db.first<{ at: number | null }>('select min(forgotten_at) at from memories')?.at ?? undefined,
    /** The entries that it has replaced, newest first. */
    listReplaced: ({ id, tier, about, key }: MemoryEntry): MemoryEntry[] =>
      decodeAll(
        db.all<MemoryRow>(
          `select * from memories where tier = ? and about is ? and key is ? and id <> ?
             and key is not null and replaced_at is not null order by id desc limit 20`,
          [tier, about, key, id],
        ),
      ),
    recordUse(ids: readonly number[]): void {
      db.tx(() => {
        for (const id of ids)
          db.run('update memories set used_at = ?, uses = uses + 1 where id = ?', [now(), id])
      })
    },
    /** Deletes entries permanently and removes their text from the database file. */
    purge(): number {
      const gone = () =>
        db.run('delete from memories where forgotten_at <= ?', [now() - UNDO_MS]).changes
      const some = db.first('select 1 from memories where forgotten_at <= ? limit 1', [
        now() - UNDO_MS,
      ])
      if (!some) return 0
      db.exec('pragma secure_delete = on')
      try {
        return db.tx(() => {
          const n = gone()
          // FTS5 keeps the words of a deleted row in its old segments until they are merged. Its own
          // `secure-delete` fails `integrity-check` in SQLite 3.45.1.
          db.run("insert into memories_words (memories_words) values ('optimize')")
          return n
        })
      } finally {
        db.exec('pragma secure_delete = off')
      }
    },
    sweep: (): number =>
      db.tx(
        () =>
          db.run(
            `delete from memories where expires_at <= ? and pinned_at is null
               and forgotten_at is null and tier not in (${summarisedTiers})`,
            [now()],
          ).changes +
          db.run('delete from memories where replaced_at <= ?', [now() - REPLACED_RETENTION_MS])
            .changes,
      ),
  }
}

export type MemoryStore = ReturnType<typeof createMemoryStore>

const alwaysRecalled = tierNames.filter((t) => tiers[t].isAlwaysRecalled).map((t) => `'${t}'`)
