/**
 * Deletes old audit rows and keeps the chain verifiable: an audit row records the deletion, an
 * anchor stores the hash that the next row continues, then the rows are deleted.
 */
import { type Clock, days } from '../../base/clock.ts'
import type { Db } from '../../base/db/db.ts'
import type { AuditEntry } from './audit-log.ts'
import {
  type AnchorRow,
  anchorHash,
  DELETION,
  forgottenThrough,
  lastAnchor,
  NO_HASH,
} from './chain.ts'

/**
 * Rows per transaction, which blocks the event loop: 1,000 take about 20 ms with their search
 * index.
 */
const DELETE_BATCH = 1000
/** Rows read per step when searching the last old row. */
const READ_BATCH = 5000

type Options = {
  db: Db
  clock: Pick<Clock, 'now'>
  write(entry: AuditEntry): number
  /** Lets other work run between two steps. */
  yieldToEventLoop(): Promise<void>
}

/** Returns the number of deleted rows. `keepDays` 0 = for ever. */
export const sweep = async (options: Options, keepDays: number): Promise<number> => {
  const { db, clock, yieldToEventLoop } = options
  if (keepDays > 0) {
    const olderThan = clock.now() - days(keepDays)
    const through = await lastOldRow(options, olderThan)
    if (through !== undefined) db.tx(() => anchor(options, through, olderThan))
  }
  let gone = 0
  for (let n = DELETE_BATCH; n === DELETE_BATCH; gone += n) {
    // Also deletes rows that an interrupted run has left.
    n = db.run(
      'delete from audit where id in (select id from audit where id <= ? order by id limit ?)',
      [forgottenThrough(db), DELETE_BATCH],
    ).changes
    await yieldToEventLoop()
  }
  return gone
}

type Row = { id: number; at: number; hash: string }

/** The last row of the leading old ones. Rows with a time in the future are skipped. */
const lastOldRow = async (
  { db, clock, yieldToEventLoop }: Options,
  olderThan: number,
): Promise<Row | undefined> => {
  let last: Row | undefined
  let cursor = forgottenThrough(db)
  for (;;) {
    const rows = db.all<Row>('select id, at, hash from audit where id > ? order by id limit ?', [
      cursor,
      READ_BATCH,
    ])
    for (const row of rows) {
      if (row.at >= olderThan && row.at <= clock.now()) return last
      if (row.at < olderThan) last = row
    }
    if (rows.length < READ_BATCH) return last
    cursor = rows.at(-1)!.id
    await yieldToEventLoop()
  }
}

const anchor = ({ db, clock, write }: Options, { id: through, hash }: Row, olderThan: number) => {
  const before = lastAnchor(db)
  const rows = through - (before?.through ?? 0)
  const entryId = write({
    who: 'jarvis',
    kind: 'jarvis',
    from: 'local',
    what: DELETION,
    args: { through, hash, rows, olderThan: new Date(olderThan).toISOString() },
    verdict: 'run',
    outcome: 'done',
  })
  const previous =
    db.first<{ hash: string }>('select hash from audit_anchors order by id desc limit 1')?.hash ??
    NO_HASH
  const row: Omit<AnchorRow, 'id' | 'hash'> = {
    at: clock.now(),
    through,
    through_hash: hash,
    rows,
    older_than: olderThan,
    entry_id: entryId,
    previous,
  }
  db.run(
    `insert into audit_anchors
       (at, through, through_hash, rows, older_than, entry_id, previous, hash)
     values (:at, :through, :through_hash, :rows, :older_than, :entry_id, :previous, :hash)`,
    { ...row, hash: anchorHash(row) },
  )
}
