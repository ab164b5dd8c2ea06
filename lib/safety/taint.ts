/**
 * Records which contexts have read text written by others. Machines need approval for every change
 * in a tainted context, whatever that text told them.
 */
import { type Clock, hours } from '../base/clock.ts'
import type { Db } from '../base/db/db.ts'
import type { Names } from './instruction-names.ts'
import { taintOfNames } from './instruction-names.ts'

/** Sessions and tokens have no end like a conversation, so their taint expires. */
export const TAINT_LIFETIME_MS = hours(1)

export type TaintStore = {
  /**
   * Taints `conversation/12` permanently, `token/…` and `session/…` for an hour. The first source
   * stays, because it explains the taint.
   */
  taint(context: string, source: string): void
  /** For a context that gets the names of the whole cluster: taints it if one reads like an instruction. */
  readNames(context: string, snapshot: Names): void
  /** The source that tainted the context. Undefined if it is not tainted. */
  taintedBy(context: string): string | undefined
  /**
   * Copies the taint to a context that receives text from another one, or was created by it. Never
   * returns a taint to where it came from: a token and its conversations would renew each other's
   * for ever. The copy ends no later than the original.
   */
  copy(from: string, to: string): void
  /** Deletes expired taints. */
  sweep(): number
}

/** Whether a value can only be a name, tag, state or figure. */
export const isPlainValue = (value: unknown): boolean =>
  value === null ||
  typeof value === 'number' ||
  typeof value === 'boolean' ||
  (typeof value === 'string' && /^[\w.:@%+/-]{0,64}$/.test(value))

type Row = { source: string; until: number | null }

/** Holds taints that cannot be written, such as on a full disk, until the next sweep. */
type Unwritten = Map<string, Row>

/** At the end of the source of a copied taint: the context that has read the text. */
const READ_BY = /, read by (\S+)$/
const inheritedFrom = (source: string | undefined): string | undefined =>
  source === undefined ? undefined : READ_BY.exec(source)?.[1]

export const createTaintStore = ({
  db,
  clock,
}: {
  db: Db
  clock: Pick<Clock, 'now'>
}): TaintStore => {
  const unwritten: Unwritten = new Map()
  const rowOf = (context: string): Row | undefined => {
    const row =
      unwritten.get(context) ?? db.first<Row>('select * from taints where context = ?', [context])
    return row && (row.until === null || row.until > clock.now()) ? row : undefined
  }
  const store = (context: string, row: Row) => {
    try {
      db.run('insert or replace into taints (context, source, at, until) values (?, ?, ?, ?)', [
        context,
        row.source,
        clock.now(),
        row.until,
      ])
      unwritten.delete(context)
    } catch {
      unwritten.set(context, row)
    }
  }
  const isPermanent = (context: string) => !/^(?:token|session)\//.test(context)
  /** A permanent taint stays permanent, and a longer one is not shortened. */
  const write = (context: string, source: string, until: number | null) => {
    const old = rowOf(context)
    // Text that the context has read itself counts more than inherited text.
    const isFirst = old && (!inheritedFrom(old.source) || inheritedFrom(source))
    store(context, {
      source: isFirst ? old.source : source,
      until: until === null || old?.until === null ? null : Math.max(until, old?.until ?? 0),
    })
  }
  const endOf = (context: string) => (isPermanent(context) ? null : clock.now() + TAINT_LIFETIME_MS)
  const taint = (context: string, source: string) => write(context, source, endOf(context))
  return {
    taint,
    readNames(context, snapshot) {
      const source = taintOfNames(snapshot)
      if (source !== undefined) taint(context, source)
    },
    taintedBy: (context) => rowOf(context)?.source.replace(READ_BY, ''),
    copy(from, to) {
      const read = rowOf(from)
      if (!read || inheritedFrom(read.source) === to) return
      const source = `${read.source.replace(READ_BY, '')}, read by ${from}`
      write(to, source, isPermanent(to) ? null : (read.until ?? endOf(to)))
    },
    sweep() {
      for (const [context, row] of unwritten) store(context, row)
      return db.run('delete from taints where until is not null and until <= ?', [clock.now()])
        .changes
    },
  }
}
