/** The event log: stores events in batches, searches them and deletes old ones by kind. */

import { type Clock, days } from '../clock.ts'
import type { Db } from '../db/db.ts'
import type { WriteBuffer } from '../db/write-buffer.ts'
import type { Bus, News } from '../event-bus.ts'
import { type SiteId, siteOfKey } from '../sites.ts'
import { isOpenEvent, isOpenKind } from './open-events.ts'
import { type Copies, isAboutCopy, severityOf, subjectOf } from './severity.ts'
import { type EventKind, type Events, passing, type Severity } from './types.ts'

export type EventRow = {
  /** Increases with time; used for paging. */
  id: number
  /** Milliseconds since 1970. */
  at: number
  kind: EventKind
  severity: Severity
  /** `node/Home`, `guest/303`, `storage/Home/local`, `cluster` or `jarvis`. */
  subject: string
  payload: Events[EventKind]
}

export type EventQuery = {
  kinds?: EventKind[] | undefined
  /** Minimum severity. */
  severity?: Severity | undefined
  subject?: string | undefined
  /** Only those of one site. Those of Jarvis itself count for the site without an id. */
  of?: { site: SiteId } | undefined
  /** Earliest time (ms). */
  since?: number | undefined
  /** Only ids below this one: the previous page. */
  before?: number | undefined
  /** Only those that everybody may see; see open-events.ts. */
  openOnly?: boolean | undefined
  /** Leaves out new recommendations, of which a large cluster has hundreds. */
  newsOnly?: boolean | undefined
  limit: number
}

export type EventCount = Pick<EventQuery, 'kinds' | 'of' | 'openOnly'> & {
  severity: Exclude<Severity, 'info'>
  since: number
}

export type EventStore = {
  /** Newest first. */
  query(wanted: EventQuery): EventRow[]
  latest(n: number, options?: Pick<EventQuery, 'openOnly' | 'of'>): EventRow[]
  /** How many `query` would find without a limit. */
  count(wanted: EventCount): number
  /** Writes waiting events now. */
  flush(): void
  /** Deletes expired events; returns their number. */
  sweep(): number
  close(): void
}

export type EventStoreOptions = {
  db: Db
  bus: Pick<Bus<Events>, 'onAny'>
  clock: Pick<Clock, 'now'>
  buffer: Pick<WriteBuffer, 'add' | 'flush'>
  copies?: Copies | undefined
  /** `eventsDays` scales the retention of every kind. */
  keep?: { eventsDays: number } | undefined
}

/** Retention at the default of 90 days, by the first word of the kind; other kinds: 90 days. */
export const retention: Record<string, number> = {
  task: days(30),
  node: days(365),
  quorum: days(365),
  token: days(365),
  factor: days(365),
  disk: days(365),
  action: days(365),
  stop: days(365),
}
const DEFAULT_DAYS = 90
/** Maximum number of rows per query. */
const MAX_ROWS = 1000
/** Rows deleted per transaction; limited because each one blocks the event loop. */
const SWEEP_BATCH = 5000

const severityOrder: Severity[] = ['info', 'good', 'warn', 'crit']

export const createEvents = (options: EventStoreOptions): EventStore => {
  const { db, bus, clock, buffer, keep, copies } = options
  const store = (news: News<Events>) => {
    if (passing.has(news.kind) || (copies && isAboutCopy(news, copies))) return
    buffer.add('insert into events (at, kind, severity, subject, payload) values (?, ?, ?, ?, ?)', [
      clock.now(),
      news.kind,
      severityOrder.indexOf(severityOf(news)),
      subjectOf(news),
      JSON.stringify(news.payload),
    ])
  }
  const stopListening = bus.onAny(store)

  const query = (wanted: EventQuery): EventRow[] => {
    buffer.flush()
    if (!wanted.openOnly) return select(db, wanted).map(decoded)
    const found: EventRow[] = []
    let { before, kinds } = wanted
    for (;;) {
      const page = select(db, { ...wanted, before, kinds }).map(decoded)
      found.push(...page.filter(isOpenEvent))
      if (found.length >= wanted.limit || page.length < wanted.limit)
        return found.slice(0, wanted.limit)
      before = page.at(-1)!.id
      // A flood of failed logins is skipped, not read page by page.
      kinds = (kinds ?? (kindsStored(db) as EventKind[])).filter(isOpenKind)
    }
  }
  return {
    query,
    latest: (limit, options) => query({ ...options, limit }),
    count(wanted) {
      buffer.flush()
      return count(db, wanted)
    },
    flush: () => buffer.flush(),
    sweep: () => sweep(db, clock.now(), (keep?.eventsDays ?? DEFAULT_DAYS) / DEFAULT_DAYS),
    close() {
      stopListening()
      buffer.flush()
    },
  }
}

type Stored = {
  id: number
  at: number
  kind: string
  severity: number
  subject: string
  payload: string
}

const decoded = (row: Stored): EventRow => ({
  id: row.id,
  at: row.at,
  kind: row.kind as EventKind,
  severity: severityOrder[row.severity] ?? 'info',
  subject: row.subject,
  payload: JSON.parse(row.payload) as Events[EventKind],
})

/**
 * Every query uses an index ordered by id. Several kinds are searched separately, because `in (…)`
 * with an order would sort all rows of these kinds.
 */
const select = (db: Db, wanted: EventQuery): Stored[] => {
  const { kinds, subject, severity = 'info', since, before } = wanted
  const limit = Math.max(0, Math.min(MAX_ROWS, Math.floor(wanted.limit)))
  const from = since === undefined ? 0 : firstSince(db, since)
  const to = before ?? Number.MAX_SAFE_INTEGER
  const least = severityOrder.indexOf(severity)
  const { inSite, patterns } = siteCondition(wanted.of)
  const isNews = wanted.newsOnly ? " and (severity > 0 or kind <> 'incident.opened')" : ''
  const search = (where: string, params: (string | number)[]) =>
    db.all<Stored>(
      `select id, at, kind, severity, subject, payload from events
       where ${where}${isNews}${inSite} and id >= ? and id < ? order by id desc limit ?`,
      [...params, ...patterns, from, to, limit],
    )
  if (subject !== undefined) {
    const among = kinds ? ` and kind in (${kinds.map(() => '?').join(', ')})` : ''
    return search(`subject = ? and severity >= ?${among}`, [subject, least, ...(kinds ?? [])])
  }
  // SQLite uses a partial index only if the query repeats its condition.
  const notable = least > 0 ? ' and severity > 0' : ''
  if (kinds)
    return newest(
      kinds.map((kind) => search(`kind = ? and severity >= ?${notable}`, [kind, least])),
      limit,
    )
  if (least > 0)
    return newest(
      [1, 2, 3].filter((s) => s >= least).map((s) => search(`severity = ?${notable}`, [s])),
      limit,
    )
  return search('severity >= ?', [least])
}

const siteCondition = (of: EventQuery['of']): { inSite: string; patterns: string[] } => {
  if (!of) return { inSite: '', patterns: [] }
  const id = of.site ?? '[a-z]*'
  return {
    inSite: ` and ${of.site ? '' : 'not '}(subject glob ? or subject glob ?)`,
    patterns: [`*/${id}:*`, `cluster/${id}`],
  }
}

const count = (db: Db, wanted: EventCount): number => {
  const { severity, since, of, openOnly } = wanted
  // A flood of failed logins is skipped, not read row by row.
  const kinds = wanted.kinds ?? (openOnly ? kindsStored(db).filter(isOpenKind) : undefined)
  const { inSite, patterns } = siteCondition(of)
  const among = kinds ? ` and kind in (${kinds.map(() => '?').join(', ')})` : ''
  const levels = [1, 2, 3].filter((level) => level >= severityOrder.indexOf(severity))
  const rows = `from events where severity > 0 and severity in (${levels.join(', ')})
    and id >= ?${among}${inSite}`
  const params = [firstSince(db, since), ...(kinds ?? []), ...patterns]
  if (!openOnly) return db.first<{ n: number }>(`select count(*) as n ${rows}`, params)!.n
  return db
    .all<{ kind: string; tool: unknown; n: number }>(
      `select kind, payload ->> 'tool' as tool, count(*) as n ${rows} group by kind, tool`,
      params,
    )
    .filter(({ kind, tool }) => isOpenEvent({ kind, payload: { tool } }))
    .reduce((sum, { n }) => sum + n, 0)
}

const newest = (lists: Stored[][], limit: number) =>
  lists
    .flat()
    .sort((a, b) => b.id - a.id)
    .slice(0, limit)

const firstSince = (db: Db, at: number): number =>
  db.first<{ id: number }>('select id from events where at >= ? order by at, id limit 1', [at])
    ?.id ?? Number.MAX_SAFE_INTEGER

const sweep = (db: Db, now: number, factor: number): number => {
  let gone = 0
  for (const kind of kindsStored(db)) {
    const kept = (retention[kind.slice(0, kind.indexOf('.'))] ?? days(DEFAULT_DAYS)) * factor
    const first = firstSince(db, now - kept)
    for (let n = SWEEP_BATCH; n === SWEEP_BATCH; gone += n)
      n = db.run(
        `delete from events where id in
           (select id from events where kind = ? and id < ? order by id limit ${SWEEP_BATCH})`,
        [kind, first],
      ).changes
  }
  return gone
}

/** Jumps from kind to kind in the index; `select distinct` would read all of it. */
const kindsStored = (db: Db): string[] => {
  const found: string[] = []
  for (let kind = ''; ; found.push(kind)) {
    const row = db.first<{ kind: string }>(
      'select kind from events where kind > ? order by kind limit 1',
      [kind],
    )
    if (!row) return found
    kind = row.kind
  }
}

/** Tasks in stored events, oldest first, with the last reported state. */
export const announcedTasks = (
  db: Db,
  most: number,
  site?: SiteId,
): Map<string, 'running' | 'ended'> => {
  const rows = newest(
    ['task.started', 'task.finished'].map((kind) =>
      db.all<Stored>('select * from events where kind = ? order by id desc limit ?', [kind, most]),
    ),
    most,
  ).filter(({ subject }) => siteOfKey(subject) === site)
  return new Map(
    rows
      .reverse()
      .map((row) => [
        (JSON.parse(row.payload) as { upid: string }).upid,
        row.kind === 'task.finished' ? 'ended' : 'running',
      ]),
  )
}
