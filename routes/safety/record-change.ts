/**
 * Records a change of the safety settings in the audit log, with old and new value, and publishes
 * an event.
 */
import type { Events } from '../../lib/base/events/types.ts'
import { describeLeftAlone } from '../../views/panels/event-sentences.ts'
import type { AppContext } from '../context.ts'
import type { Ctx } from '../http/respond.ts'

export type SafetyChange = {
  /** `level`, `limits`, `mark guest/303`. */
  key: string
  before: string
  after: string
  target?: string | undefined
} & Pick<Events['safety.changed'], 'leftAlone'>

type Recorders = Pick<AppContext, 'auditLog' | 'bus'>

/** Does nothing if the value is the same. */
export const recordSafetyChange = (
  { auditLog, bus }: Recorders,
  { name, from }: { name: string; from: string },
  { key, before, after, target, leftAlone }: SafetyChange,
): void => {
  if (before === after) return
  auditLog.write({
    who: name,
    kind: 'person',
    from,
    what: 'safety.change',
    args: { key },
    target,
    verdict: 'run',
    outcome: 'done',
    reason: leftAlone && describeLeftAlone(name, leftAlone),
    before,
    after,
  })
  bus.emit('safety.changed', { key, by: name, ...(leftAlone && { leftAlone }) })
}

export const changed = (c: Ctx, app: Recorders, change: SafetyChange): void =>
  recordSafetyChange(app, c.get('caller')!, change)
