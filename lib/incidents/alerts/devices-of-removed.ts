import type { Bus } from '../../base/event-bus.ts'
import type { Events } from '../../base/events/types.ts'
import type { AuditLog } from '../../safety/audit/audit-log.ts'
import type { Secrets } from '../../safety/secrets/secrets.ts'
import type { Alerts } from './alerts.ts'
import { secretNameOf } from './secret-fields.ts'

type Options = {
  alerts: Pick<Alerts, 'channels' | 'remove'>
  secrets: Pick<Secrets, 'has' | 'remove'>
  auditLog: Pick<AuditLog, 'write'>
  bus: Pick<Bus<Events>, 'on'>
}

/**
 * Push messages go to one person's own browser, so they end with that account. Other channels belong to
 * the installation. Returns a function that stops listening.
 */
export const removeDevicesWithAccount = ({
  alerts,
  secrets,
  auditLog,
  bus,
}: Options): (() => void) =>
  bus.on('account.removed', ({ name, by, byKind }) => {
    for (const channel of alerts.channels()) {
      if (channel.kind !== 'push' || channel.madeBy !== name) continue
      alerts.remove(channel.id)
      if (secrets.has(secretNameOf(channel))) secrets.remove(secretNameOf(channel))
      auditLog.write({
        ...{ who: by, kind: byKind, from: '', what: 'alert-channel.remove' },
        ...{ args: { name: channel.name }, verdict: 'run', outcome: 'done' },
        reason: `The account ${name} was removed.`,
      })
    }
  })
