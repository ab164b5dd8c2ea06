/**
 * Terminals that survive a closed browser, a lost network and a restart of this server: each is a
 * row in the database and a tmux session on its host. They are the operator's direct access, so no
 * policy applies; every visit is audited.
 */

import type { Clock } from '../../base/clock.ts'
import type { Db } from '../../base/db/db.ts'
import { AppError } from '../../base/errors.ts'
import { clean, type Log } from '../../base/log.ts'
import type { Ssh } from '../../cluster/ssh/ssh.ts'
import type { AuditLog } from '../../safety/audit/audit-log.ts'
import { auditVisit } from './audit-visits.ts'
import type { SocketHandler } from './browser-connection.ts'
import { createSessions, whyEnded } from './sessions.ts'
import { createTerminalStore, type Terminal } from './store.ts'
import { demandTarget, type TerminalMachines, type TerminalTarget, targetsOf } from './targets.ts'
import { createTickets, type Tickets } from './tickets.ts'
import type { Visit } from './viewer-types.ts'
import { createViewers } from './viewers.ts'

export type TerminalRequester = { name: string; from: string }

export type Terminals = {
  /** Where a terminal can be opened; empty without an SSH key. */
  targets(): TerminalTarget[]
  /** Open terminals, oldest first. */
  list(): TerminalWithViewers[]
  /** Throws `not-found`. */
  find(id: string): TerminalWithViewers
  /**
   * Creates the row; the shell starts with the first viewer. Throws `not-found`, `conflict` or
   * `busy`. An environment that has a terminal keeps it. A `command` runs in place of the shell, in a
   * terminal of its own.
   */
  open(target: string, who: TerminalRequester, name?: string, command?: string): Terminal
  rename(id: string, name: string): void
  /** Ends the program in it. Throws if the host cannot be reached. */
  end(id: string, who: TerminalRequester): Promise<void>
  /** Connects a socket to a terminal. Never throws: errors are sent to the socket. */
  attach(id: string, visit: Visit): SocketHandler
  /** Audits a reader of the text. Call the returned function when it leaves. */
  visit(id: string, who: TerminalRequester): () => void
  /**
   * The text of the screen and its scrollback. Throws `not-found`, `conflict`, or like `ssh.exec`.
   */
  text(id: string, lines: number): Promise<string>
  tickets: Tickets
  /** Deletes terminals that ended a week ago. */
  sweep(): number
  /** Closes all sockets with code 1001; tmux sessions go on. */
  close(): void
}

/** `viewers`: how many are connected now. */
export type TerminalWithViewers = Terminal & { viewers: number }

export type TerminalsOptions = {
  ssh: Ssh
  db: Db
  clock: Clock
  log: Log
  auditLog: Pick<AuditLog, 'write'>
  /** The current nodes and guests. */
  clusterState: () => TerminalMachines
  /** False without an SSH key. */
  hasSshKey: boolean
}

const MAX_OPEN = 60

export const createTerminals = (options: TerminalsOptions): Terminals => {
  const { ssh, clock, auditLog } = options
  const rows = createTerminalStore(options)
  rows.endServerPtys()
  const withViewers = (row: Terminal): TerminalWithViewers => ({
    ...row,
    viewers: viewers.count(row.id),
  })
  const demand = (id: string): Terminal => {
    const row = rows.find(id)
    if (row) return row
    throw new AppError('not-found', 'There is no such terminal.', { next: 'Open a new one.' })
  }
  const targets = () => (options.hasSshKey ? targetsOf(ssh.hosts(), options.clusterState()) : [])
  /** The terminal of a deleted environment; its VMID may belong to another guest by now. */
  const isOrphan = ({ target, host }: Terminal) =>
    target.startsWith('guest/') && !ssh.hosts().some(({ name }) => name === host)
  const openRows = () => rows.open().filter((row) => !isOrphan(row))
  const sessions = createSessions(options)
  const viewers = createViewers({ ...options, rows, sessions, demand, isOrphan })

  return {
    targets,
    list: () => openRows().map(withViewers),
    find: (id) => withViewers(demand(id)),
    open(key, who, name, command) {
      const target = { ...demandTarget(targets(), key), ...(command && { command }) }
      const existing = rows
        .open()
        .find((row) => row.host === target.host && row.command === target.command)
      if (existing && ssh.host(target.host).hasOneTerminal) return existing
      if (openRows().length >= MAX_OPEN)
        throw new AppError('busy', `${MAX_OPEN} terminals are open already.`, {
          next: 'End some of them first.',
        })
      const row = rows.add(target, who.name, cleanTitle(name) || target.label)
      auditLog.write({
        who: who.name,
        from: who.from,
        what: 'terminal.open',
        args: { terminal: row.id },
        target: row.target,
        verdict: 'run',
      })
      return row
    },
    rename(id, name) {
      const row = demand(id)
      rows.rename(id, cleanTitle(name) || row.label)
    },
    async end(id, who) {
      const row = demand(id)
      if (row.endedAt !== undefined) return
      const { name, from } = who
      const entry = { who: name, from, what: 'terminal.end', target: row.target, verdict: 'run' }
      auditLog.write({ ...entry, args: { terminal: id } })
      await sessions.end(row)
      viewers.close(id, `Ended by ${clean(name)}.`)
    },
    attach: viewers.attach,
    visit: (id, { name: who, from }) =>
      auditVisit(options, demand(id), { who, from, mode: 'text' }),
    async text(id, lines) {
      const row = demand(id)
      if (row.endedAt !== undefined)
        throw new AppError('conflict', row.endedWhy ?? whyEnded.exit, { next: 'Open a new one.' })
      return sessions.text(row, lines)
    },
    tickets: createTickets({ clock }),
    sweep() {
      for (const { id } of rows.open().filter(isOrphan)) viewers.close(id, whyEnded.gone)
      return rows.sweep()
    },
    close() {
      viewers.closeAll()
      sessions.close()
    },
  }
}

const cleanTitle = (name: string | undefined): string =>
  clean(name ?? '')
    .trim()
    .slice(0, 60)
