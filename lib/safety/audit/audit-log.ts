/**
 * The audit log: append-only rows of who did what, with which decision and result. Each row
 * contains the hash of the previous one, so that changed or deleted rows are detected.
 */

import type { Clock } from '../../base/clock.ts'
import type { Db } from '../../base/db/db.ts'
import { withoutInvisible } from '../../base/invisible.ts'
import type { Log } from '../../base/log.ts'
import type { RequesterKind } from '../../base/requester.ts'
import { canonical, type Json } from './canonical.ts'
import {
  type Anchor,
  type ChainResult,
  hashOf,
  highestId,
  lastAnchor,
  NO_HASH,
  type Stored,
  verifiedHead,
  verifyChain,
} from './chain.ts'
import { actionsOf, entryIn, partsOf } from './group-by-action.ts'
import { type JobEnding, listJobEnds } from './job-ends.ts'
import { masked, maskedOnReading } from './redact.ts'
import { sweep } from './retention.ts'
import { type AuditFilter, type Facet, valuesOf, wordsIn } from './search.ts'

export type AuditEntry = {
  /** Account, token name or `jarvis`. */
  who: string
  /** Who has asked for it, if `who` has approved it. */
  askedBy?: string | undefined
  /** What kind of caller it is. */
  kind?: RequesterKind | 'machine' | undefined
  /** Address, `local`, or the interface: `browser`, `mcp`. */
  from: string
  /** The tool or action: `guest_start`, `token.create`. */
  what: string
  /** Values that look like secrets are masked again here. */
  args?: Record<string, unknown> | undefined
  /** `run`, `ask` or `refuse`. */
  verdict: string
  outcome?: string | undefined
  /** `guest/303`. */
  target?: string | undefined
  tier?: string | undefined
  rule?: string | undefined
  reason?: string | undefined
  /** The id of the row that this one completes. */
  of?: number | undefined
  /** The id of the approval. */
  approval?: number | undefined
  /** The id of the action. */
  action?: number | undefined
  /** The id of the job whose end is the end of this entry. */
  job?: number | undefined
  /** The UPID of its Proxmox task. */
  task?: string | undefined
  /** Duration in seconds. */
  tookS?: number | undefined
  /** State of the target before, and as read back afterwards. */
  before?: string | undefined
  after?: string | undefined
}

export type AuditRow = AuditEntry & {
  id: number
  /** Milliseconds since 1970. */
  at: number
  hash: string
  /** The hash of the previous row. */
  previous: string
  /** The row matches its own hash. Only `verify` checks the whole chain. */
  isIntact: boolean
}

/** `text`: the entry as hashed, unless a secret in it `isMasked`. */
export type WholeRow = AuditRow & { text: string; isMasked?: boolean }

/** The first row of an action and the rows that complete it. */
export type AuditAction = { head: AuditRow; ends: AuditRow[] }
export type AuditActions = {
  actions: AuditAction[]
  /** The `before` for the next page; undefined = no more rows. */
  next: number | undefined
  /** The search reached its limit of rows; `next` continues it. */
  isIncomplete: boolean
}

/** Result of a verification. `at` and `took` in ms; `by`: who requested it. */
export type AuditVerification = { verdict: ChainResult; at: number; took: number; by: string }

export type AuditLog = {
  /** Adds a row and returns its id. The row is durable when this returns. */
  write(entry: AuditEntry): number
  /** Adds a last row to each entry that names the job. */
  endJob(ending: JobEnding): void
  /**
   * Verifies the whole chain synchronously: 0.5 s for 100,000 rows. If there are more than `quick`
   * rows, those verified earlier are only counted. A server should use `check`.
   */
  verify(how?: { quick?: number }): ChainResult
  /**
   * Verifies in small steps, so that the server can do other work, and stores the result.
   * Concurrent calls share one run.
   */
  check(by: string): Promise<AuditVerification>
  lastCheck(): AuditVerification | undefined
  forgotten(): Anchor | undefined
  /** Newest first; `before` is an id. */
  list(page: { limit: number; before?: number | undefined }): AuditRow[]
  /** The newest `limit` actions that match, below the row `before`. */
  find(wanted: AuditFilter, page: { limit: number; before?: number | undefined }): AuditActions
  /** All matching rows, oldest first, in parts; a part may be empty. */
  parts(wanted: AuditFilter): Generator<WholeRow[], void>
  /** Existing values for a filter: the first hundred in order. */
  values(facet: Facet): string[]
  /** Deletes rows past their retention; returns their number. */
  sweep(): Promise<number>
}

const MAX_ROWS = 1000
const MAX_VALUES = 100

type AuditLogOptions = {
  db: Db
  clock: Pick<Clock, 'now'>
  /** Days to keep rows; 0 or undefined = for ever. */
  keep?: { auditDays: number } | undefined
  /** Logs each verification with the newest hash, as evidence outside the database. */
  log?: Log | undefined
  /** Called when a verification finds the chain broken. */
  onBroken?: ((verdict: ChainResult) => void) | undefined
}

export const createAuditLog = ({ db, clock, keep, log, onBroken }: AuditLogOptions): AuditLog => {
  const write = (entry: AuditEntry): number =>
    db.tx(() => {
      const last = db.first<Stored>('select * from audit where id = (select max(id) from audit)')
      // SQLite's counter also knows rows deleted at the end, so that their ids are not reused.
      const id = Math.max(last?.id ?? 0, highestId(db)) + 1
      const row = {
        id,
        at: clock.now(),
        entry: withoutInvisible(canonical(masked(entry) as Json)),
        previous: last?.hash ?? lastAnchor(db)?.throughHash ?? NO_HASH,
      }
      db.run('insert into audit (id, at, entry, previous, hash) values (?, ?, ?, ?, ?)', [
        row.id,
        row.at,
        row.entry,
        row.previous,
        hashOf(row),
      ])
      return id
    })

  const runCheck = async (by: string): Promise<AuditVerification> => {
    const began = clock.now()
    const steps = verifyChain(db)
    for (;;) {
      const step = steps.next()
      if (!step.done) {
        await yieldToEventLoop()
        continue
      }
      const verdict = step.value
      const check = { verdict, at: began, took: clock.now() - began, by }
      remember(db, check)
      const { rows, head, brokenAt, why } = verdict
      if (verdict.ok) log?.info('audit: the chain is whole', { rows, newest: head?.hash })
      else {
        log?.error('audit: the chain is broken', { row: brokenAt, why })
        onBroken?.(verdict)
      }
      return check
    }
  }
  let running: Promise<AuditVerification> | undefined

  return {
    write,
    endJob: (ending) => db.tx(() => listJobEnds(db, ending).forEach(write)),
    verify({ quick } = {}) {
      const seen = quick === undefined ? undefined : verifiedHead(db)
      const steps = verifyChain(db, seen && seen.id > quick! ? seen : undefined)
      for (;;) {
        const step = steps.next()
        if (step.done) return step.value
      }
    },
    check(by) {
      running ??= runCheck(by).finally(() => {
        running = undefined
      })
      return running
    },
    lastCheck: () => remembered(db, 'last'),
    forgotten: () => lastAnchor(db),
    list: ({ limit, before = Number.MAX_SAFE_INTEGER }) =>
      db
        .all<Stored>('select * from audit where id < ? order by id desc limit ?', [
          before,
          Math.max(0, Math.min(MAX_ROWS, Math.floor(limit))),
        ])
        .map(decoded),
    find(wanted, page) {
      const { actions, ...rest } = actionsOf(db, wanted, page)
      return {
        ...rest,
        actions: actions
          .filter(({ head, ends }) => [head, ...ends].every((row) => mayBeFound(row, wanted)))
          .map(({ head, ends }) => ({
            head: decoded(head),
            ends: ends.map(decoded),
          })),
      }
    },
    *parts(wanted) {
      for (const rows of partsOf(db, wanted))
        yield rows
          .filter((row) => mayBeFound(row, wanted))
          .map((row) => {
            const shown = maskedOnReading(row.entry)
            return {
              ...rowWith(row, shown),
              text: shown ?? row.entry,
              isMasked: shown !== undefined,
            }
          })
    },
    values: (facet) => valuesOf(db, facet, MAX_VALUES),
    sweep: () => sweep({ db, clock, write, yieldToEventLoop }, keep?.auditDays ?? 0),
  }
}

/** Lets other work in the event loop run first. */
const yieldToEventLoop = () => new Promise<void>((done) => void setImmediate(done))

/** The index of words knows what is masked on reading, so a search could spell it out letter by letter. */
const mayBeFound = ({ entry }: Stored, { text }: AuditFilter): boolean => {
  const shown = text === undefined ? undefined : maskedOnReading(entry)?.toLowerCase()
  return shown === undefined || wordsIn(text!.toLowerCase()).every((word) => shown.includes(word))
}

const decoded = (row: Stored): AuditRow => rowWith(row, maskedOnReading(row.entry))

/** A damaged row is shown as far as it can be read. */
const rowWith = ({ entry, ...row }: Stored, shown: string | undefined): AuditRow => ({
  ...entryIn(shown ?? entry),
  id: row.id,
  at: row.at,
  hash: row.hash,
  previous: row.previous,
  isIntact: row.hash === hashOf({ entry, ...row }),
})

const remember = (db: Db, { verdict, at, took, by }: AuditVerification) => {
  for (const name of verdict.ok ? ['last', 'sound'] : ['last'])
    db.run(
      `insert into audit_checks (name, at, took, by, id, hash, verdict)
       values (?, ?, ?, ?, ?, ?, ?)
       on conflict (name) do update set at = excluded.at, took = excluded.took, by = excluded.by,
         id = excluded.id, hash = excluded.hash, verdict = excluded.verdict`,
      [name, at, took, by, verdict.head?.id, verdict.head?.hash, JSON.stringify(verdict)],
    )
}

type CheckRow = {
  at: number
  took: number
  by: string
  id: number | null
  hash: string | null
  verdict: string
}

const checkRow = (db: Db, name: 'last' | 'sound') =>
  db.first<CheckRow>('select * from audit_checks where name = ?', [name])

const remembered = (db: Db, name: 'last' | 'sound'): AuditVerification | undefined => {
  const row = checkRow(db, name)
  return (
    row && {
      at: row.at,
      took: row.took,
      by: row.by,
      verdict: JSON.parse(row.verdict) as ChainResult,
    }
  )
}
