/** Records in the audit log which secret was read for what, and finds the last time there. */

import { type Clock, hours } from '../../base/clock.ts'
import { messageOf } from '../../base/errors.ts'
import type { Log } from '../../base/log.ts'
import type { AuditLog } from '../audit/audit-log.ts'

/** `at`: milliseconds since 1970. */
export type LastUse = { at: number; usedFor: string }

export type SecretUses = {
  /**
   * Throws if the first use of an hour cannot be recorded: a secret is not given away unseen. Only an
   * urgent use is recorded later.
   */
  add(name: string, usedFor: string, isUrgent?: boolean): void
  last(name: string): LastUse | undefined
  /** Writes what was counted since the last row. */
  close(): void
}

type Options = { clock: Clock; log: Log; auditLog: Pick<AuditLog, 'write' | 'find'> }
type Counted = LastUse & { name: string; more: number; end(): void }

const COUNT_FOR_MS = hours(1)
const WHAT = 'secret.use'
const targetOf = (name: string) => `secret/${name}`

/**
 * The first use for a purpose gets its row at once. Those of the following hour are counted and get one
 * row at its end: a conversation reads the key of its model with every request.
 */
export const createSecretUses = ({ clock, log, auditLog }: Options): SecretUses => {
  const counted = new Map<string, Counted>()
  const latest = new Map<string, LastUse>()

  const write = (name: string, args: Record<string, unknown>) =>
    auditLog.write({
      who: 'jarvis',
      kind: 'jarvis',
      from: 'local',
      what: WHAT,
      target: targetOf(name),
      args,
      verdict: 'run',
      outcome: 'done',
    })
  const finishLater = (key: string) => clock.after(COUNT_FOR_MS, () => finish(key, true))
  const finish = (key: string, mayRetry = false): void => {
    const use = counted.get(key)!
    const { name, usedFor, more, at, end } = use
    counted.delete(key)
    end()
    if (more === 0) return
    try {
      write(name, { usedFor, uses: more, lastAt: at })
    } catch (error) {
      if (mayRetry) counted.set(key, { ...use, end: finishLater(key) })
      log.error('secrets: uses are not in the audit log', { name, more, reason: messageOf(error) })
    }
  }

  return {
    add(name, usedFor, isUrgent) {
      const key = `${name} ${usedFor}`
      const use = { at: clock.now(), usedFor }
      const known = counted.get(key)
      if (known) Object.assign(known, { at: use.at, more: known.more + 1 })
      else {
        let more = 0
        try {
          write(name, { usedFor })
        } catch (error) {
          if (!isUrgent) throw error
          more = 1
        }
        counted.set(key, { ...use, name, more, end: finishLater(key) })
      }
      latest.set(name, use)
    },
    last: (name) => latest.get(name) ?? lastRow(auditLog, name),
    close() {
      for (const key of [...counted.keys()]) finish(key)
    },
  }
}

/** The last use before this start. */
const lastRow = (auditLog: Options['auditLog'], name: string): LastUse | undefined => {
  const wanted = { what: WHAT, target: targetOf(name) }
  const row = auditLog.find(wanted, { limit: 1 }).actions[0]?.head
  if (!row) return undefined
  const { lastAt, usedFor } = row.args ?? {}
  return { at: typeof lastAt === 'number' ? lastAt : row.at, usedFor: String(usedFor) }
}
