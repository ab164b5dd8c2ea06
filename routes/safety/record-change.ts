/**
 * Records a change of the safety settings in the audit log, with old and new value, and publishes
 * an event.
 */
import type { AppContext } from '../context.ts'
import type { Ctx } from '../http/respond.ts'

export type SafetyChange = {
  /** `level`, `limits`, `mark guest/303`. */
  key: string
  before: string
  after: string
  target?: string | undefined
}

/** Does nothing if the value is the same. */
export const changed = (
  c: Ctx,
  { auditLog, bus }: Pick<AppContext, 'auditLog' | 'bus'>,
  { key, before, after, target }: SafetyChange,
): void => {
  if (before === after) return
  const { name, from } = c.get('caller')!
  auditLog.write({
    who: name,
    kind: 'person',
    from,
    what: 'safety.change',
    args: { key },
    target,
    verdict: 'run',
    outcome: 'done',
    before,
    after,
  })
  bus.emit('safety.changed', { key, by: name })
}
