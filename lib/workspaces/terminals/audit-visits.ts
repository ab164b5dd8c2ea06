/** Writes two audit rows per viewer of a terminal: when it connects and when it leaves. */

import type { Clock } from '../../base/clock.ts'
import { messageOf } from '../../base/errors.ts'
import { duration } from '../../base/format.ts'
import type { Log } from '../../base/log.ts'
import type { AuditLog } from '../../safety/audit/audit-log.ts'
import type { Terminal } from './store.ts'
import type { TerminalMode } from './tickets.ts'

type Options = { auditLog: Pick<AuditLog, 'write'>; clock: Pick<Clock, 'now'>; log: Log }
/** `text`: reads the screen as text and cannot type. */
type Visit = { who: string; from: string; mode: TerminalMode | 'text' }

/**
 * Writes the first row. Call the returned function when the viewer leaves. Throws if the row cannot
 * be written.
 */
export const auditVisit = (
  { auditLog, clock, log }: Options,
  { id, target }: Pick<Terminal, 'id' | 'target'>,
  { who, from, mode }: Visit,
): (() => void) => {
  const startedAt = clock.now()
  const entry = { who, from, args: { terminal: id, mode }, target, verdict: 'run' }
  const attachId = auditLog.write({ ...entry, what: 'terminal.attach' })
  return () => {
    const reason = `after ${duration((clock.now() - startedAt) / 1000)}`
    try {
      auditLog.write({ ...entry, what: 'terminal.leave', outcome: 'done', reason, of: attachId })
    } catch (error) {
      // Called from a socket's close event, where an exception would end the server.
      log.error('terminals: the end of a visit was not audited', { id, reason: messageOf(error) })
    }
  }
}
