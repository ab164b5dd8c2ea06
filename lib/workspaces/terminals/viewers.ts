/** The browsers that are connected to terminals. */

import { randomBytes } from 'node:crypto'
import { AppError, messageOf } from '../../base/errors.ts'
import { auditVisit } from './audit-visits.ts'
import {
  type BrowserConnection,
  createBrowserConnection,
  type SocketHandler,
} from './browser-connection.ts'
import { closing, exitFrame } from './protocol.ts'
import { type TerminalSessions, whyEnded } from './sessions.ts'
import type { createTerminalStore, Terminal } from './store.ts'
import type { TerminalsOptions } from './terminals.ts'
import * as tmux from './tmux.ts'
import { connectToTmux } from './tmux-pty.ts'
import type { Size, ViewerConnection, Visit } from './viewer-types.ts'

const MAX_VIEWERS = 100

type Options = TerminalsOptions & {
  rows: ReturnType<typeof createTerminalStore>
  sessions: TerminalSessions
  demand(id: string): Terminal
  isOrphan(row: Terminal): boolean
}

/** Connects sockets to sessions, audits each visit, and tells viewers when a terminal ends. */
export const createViewers = (options: Options) => {
  const { ssh, clock, log, rows, sessions, demand, isOrphan } = options
  const connections = new Map<string, Set<BrowserConnection>>()
  const viewersOf = (id: string) => connections.get(id) ?? new Set<BrowserConnection>()
  const sendViewerCount = (id: string) => {
    const all = viewersOf(id)
    for (const connection of all) connection.sendMeta({ viewers: all.size })
  }
  /**
   * Logs a failed write instead of throwing: the callers are event handlers, where an exception
   * would end the server.
   */
  const tryWrite = (id: string, write: () => unknown) => {
    try {
      write()
    } catch (error) {
      log.error('terminals: the database could not be written', { id, reason: messageOf(error) })
    }
  }
  const closeViewers = (id: string, why: string, code: number = closing.ended) => {
    if (code === closing.ended) tryWrite(id, () => rows.end(id, why))
    for (const connection of [...viewersOf(id)]) connection.end(code, why)
  }

  /** The terminal was ended while its session was being created: end that session as well. */
  const demandNotEnded = async (row: Terminal, found: 'kept' | 'had' | 'made') => {
    const { endedAt, endedWhy } = demand(row.id)
    if (endedAt === undefined) return
    if (found !== 'kept') await sessions.endOnHost(row)
    throw new AppError('conflict', endedWhy ?? whyEnded.exit)
  }

  /** The tmux client of a viewer ended; checks whether the session still exists. */
  const onTmuxEnd =
    (row: Terminal, self: () => BrowserConnection, visit: Visit) =>
    async ({ lost, code }: { lost: boolean; code: number | null }) => {
      const linkLost = () => self().end(closing.linkLost, `The connection to ${row.host} was lost.`)
      if (lost) return linkLost()
      try {
        const { stdout } = await ssh.exec(row.host, tmux.hasSession(row.id))
        if (/^gone$/m.test(stdout)) {
          visit.socket.send(exitFrame(code))
          closeViewers(row.id, whyEnded.exit)
        } else if (/^had$/m.test(stdout))
          self().end(closing.detached, 'Detached. The session goes on.')
        else linkLost()
      } catch {
        linkLost()
      }
    }

  const attach = (id: string, visit: Visit): SocketHandler => {
    const row = rows.find(id)
    const refuse = (code: number, reason: string): SocketHandler => {
      visit.socket.close(code, reason)
      return { receive() {}, leave() {} }
    }
    if (!row) return refuse(closing.notFound, 'There is no such terminal.')
    if (row.endedAt !== undefined) return refuse(closing.ended, row.endedWhy ?? whyEnded.exit)
    if (isOrphan(row)) return refuse(closing.ended, whyEnded.gone)
    const all = [...connections.values()].reduce((sum, set) => sum + set.size, 0)
    if (all >= MAX_VIEWERS) return refuse(closing.tooMany, 'Too many terminals are being viewed.')

    const viewerId = randomBytes(4).toString('hex')
    let endVisit: (() => void) | undefined
    const openViewer = async (size: Size): Promise<ViewerConnection> => {
      // Audit first: a visit that cannot be audited is refused.
      endVisit = auditVisit(options, row, visit)
      const found = await sessions.prepare(row, size)
      await demandNotEnded(row, found)
      const wasOpenedBefore = row.way !== undefined
      // Stored before the viewer connects, so that ending the terminal finds the session.
      if (found !== 'kept') rows.setWay(id, 'tmux')
      const open = () => {
        if (found === 'kept') rows.setWay(id, 'kept')
        connection.sendMeta({ state: 'open', way: found === 'kept' ? 'kept' : 'tmux', ...size })
        if (found === 'made' && wasOpenedBefore)
          connection.sendMeta({
            notice: `This is a new shell: the old one ended when ${row.host} was restarted.`,
          })
        sendViewerCount(id)
      }
      if (found === 'kept') {
        const terminal = await sessions.serverPtyFor(row, size, (why) => closeViewers(id, why))
        open()
        return terminal.connect(visit, connection.sendMeta, size)
      }
      const onEnd = onTmuxEnd(row, () => connection, visit)
      const viewerConnection = await connectToTmux({
        clock,
        ssh,
        terminal: row,
        viewer: viewerId,
        visit,
        size,
        onEnd,
      })
      open()
      return viewerConnection
    }
    const connection: BrowserConnection = createBrowserConnection({
      clock,
      log,
      visit,
      viewer: openViewer,
      async control(control) {
        const windows = await sessions.control(row, viewerId, control)
        if (windows) connection.sendMeta({ windows })
      },
      onLeave() {
        const set = viewersOf(id)
        set.delete(connection)
        if (set.size === 0) connections.delete(id)
        sendViewerCount(id)
        endVisit?.()
        if (endVisit) tryWrite(id, () => rows.setSeen(id))
      },
    })
    connections.set(id, viewersOf(id).add(connection))
    return connection
  }

  return {
    attach,
    count: (id: string) => viewersOf(id).size,
    close: closeViewers,
    closeAll() {
      for (const set of [...connections.values()])
        for (const connection of [...set])
          connection.end(closing.stopping, 'Jarvis is being restarted.')
    },
  }
}
