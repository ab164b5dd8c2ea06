/** The table of terminals. It survives restarts of the server. */
import { randomBytes } from 'node:crypto'
import { type Clock, days } from '../../base/clock.ts'
import type { Db } from '../../base/db/db.ts'
import type { TerminalTarget } from './targets.ts'

export type Terminal = {
  id: string
  /** `node/pve`, `guest/303` or `host/nas`. */
  target: string
  /** The target as displayed: `303 homeassistant`. */
  label: string
  /** The SSH host that leads to it. */
  host: string
  /** The command that runs in it; undefined = the login shell. */
  command?: string | undefined
  /** Chosen by the user; the label by default. */
  name: string
  /** What keeps the session; undefined = never opened. */
  way?: Way | undefined
  /** Milliseconds since 1970. */
  openedAt: number
  openedBy: string
  /** When a viewer last connected or left. */
  seenAt?: number | undefined
  endedAt?: number | undefined
  endedWhy?: string | undefined
}

/** `tmux`: on the host. `kept`: by this server, so it ends with the server. */
export type Way = 'tmux' | 'kept'

type Row = {
  id: string
  target: string
  label: string
  host: string
  command: string | null
  name: string
  way: Way | null
  opened_at: number
  opened_by: string
  seen_at: number | null
  ended_at: number | null
  ended_why: string | null
}

const KEEP_ENDED_MS = days(7)

export const createTerminalStore = ({ db, clock }: { db: Db; clock: Pick<Clock, 'now'> }) => ({
  add(target: TerminalTarget, who: string, name: string): Terminal {
    const id = randomBytes(5).toString('hex')
    db.run(
      `insert into terminals (id, target, label, host, command, name, opened_at, opened_by)
       values (?, ?, ?, ?, ?, ?, ?, ?)`,
      [id, target.key, target.label, target.host, target.command, name, clock.now(), who],
    )
    return fromRow(db.first<Row>('select * from terminals where id = ?', [id])!)
  },
  find(id: string): Terminal | undefined {
    const row = db.first<Row>('select * from terminals where id = ?', [id])
    return row && fromRow(row)
  },
  /** Open terminals, oldest first, so that tabs keep their order. */
  open: (): Terminal[] =>
    db
      .all<Row>('select * from terminals where ended_at is null order by opened_at, id')
      .map(fromRow),
  rename: (id: string, name: string) =>
    void db.run('update terminals set name = ? where id = ?', [name, id]),
  setWay: (id: string, way: Way) =>
    void db.run('update terminals set way = ?, seen_at = ? where id = ?', [way, clock.now(), id]),
  setSeen: (id: string) =>
    void db.run('update terminals set seen_at = ? where id = ?', [clock.now(), id]),
  /** Returns false if it had already ended. */
  end: (id: string, why: string): boolean =>
    db.run('update terminals set ended_at = ?, ended_why = ? where id = ? and ended_at is null', [
      clock.now(),
      why,
      id,
    ]).changes > 0,
  /** Called at the start: terminals kept by the previous server process have ended. */
  endServerPtys: () =>
    void db.run(
      `update terminals set ended_at = ?, ended_why = ? where way = 'kept' and ended_at is null`,
      [clock.now(), 'It ended when Jarvis was restarted, because its host has no tmux.'],
    ),
  /** Deletes terminals that ended a week ago; their audit rows stay. */
  sweep: (): number =>
    db.run('delete from terminals where ended_at < ?', [clock.now() - KEEP_ENDED_MS]).changes,
})

const fromRow = (row: Row): Terminal => ({
  id: row.id,
  target: row.target,
  label: row.label,
  host: row.host,
  command: row.command ?? undefined,
  name: row.name,
  way: row.way ?? undefined,
  openedAt: row.opened_at,
  openedBy: row.opened_by,
  seenAt: row.seen_at ?? undefined,
  endedAt: row.ended_at ?? undefined,
  endedWhy: row.ended_why ?? undefined,
})
