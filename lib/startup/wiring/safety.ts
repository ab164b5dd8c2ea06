import { join } from 'node:path'
import type { OnStop } from '../../base/cleanup.ts'
import { lazy } from '../../base/lazy.ts'
import { keyIn } from '../../base/sites.ts'
import { freshState } from '../../cluster/fresh-state.ts'
import type { AuditLog } from '../../safety/audit/audit-log.ts'
import { canonical, type Json } from '../../safety/audit/canonical.ts'
import { createKillSwitch, type StopChange } from '../../safety/kill-switch.ts'
import { createSafety } from '../../safety/safety.ts'
import type { Needs } from './services.ts'

type ForSafety = Needs<'config' | 'db' | 'clock' | 'log' | 'bus' | 'schedule' | 'auditLog'> &
  Needs<'machines' | 'sites'>

/** STOP and the policy. Pressing STOP ends all approvals that wait. */
export const openSafety = (connected: ForSafety & Needs<'incidents'>, onStop: OnStop) => {
  const stop = startKillSwitch(connected, onStop)
  const safety = createSafetyFor(connected)
  stop.onChange(({ state }) => {
    if (state.pressed) safety.approvals.cancelAll('STOP was pressed')
  })
  connected.schedule.at('safety: delete expired entries', '7 * * * *', () => safety.sweep())
  connected.incidents.watchProtection(
    () => safety.protection()?.protectedObjects.map(({ key }) => key) ?? [],
  )
  connected.incidents.watchOwn(() => {
    const { reason } = safety.limits.breaker() ?? {}
    return reason ? [{ part: 'breaker', text: `The circuit breaker has tripped: ${reason}.` }] : []
  })
  return { stop, safety }
}

const startKillSwitch = (connected: ForSafety, onStop: OnStop) => {
  const { config, db, clock, log, bus, auditLog, machines } = connected
  const file = join(config.data, 'STOP')
  const { stopFile: alsoObey } = machines
  const stop = createKillSwitch({ db, clock, log, bus, file, ...(alsoObey && { alsoObey }) })
  stop.onChange((change) => auditStop(auditLog, change))
  stop.start()
  onStop(() => stop.close())
  return stop
}

const createSafetyFor = ({ config, db, clock, bus, sites, machines }: ForSafety) =>
  createSafety({
    db,
    clock,
    canonical: (value) => canonical(value as Json),
    sites: sites.all.map(({ id }) => id),
    clusterObjects(id) {
      const site = sites.find(id)
      return site && freshState(site.cluster.snapshot(), site.inventory.of)
    },
    protectionSettings(id) {
      const found = sites.find(id)?.self.found()
      return { ...machines.marks, found: found && keyIn(id, found.key) }
    },
    hour: hourIn(config.timeZone),
    defaults: { level: 3, ...machines.safetyDefaults },
    onTrip: (text) => bus.emit('safety.tripped', { text }),
  })

/** Returns the local hour (0-23) of a moment. */
const hourIn = (timeZone: string) => {
  const format = lazy(
    () => new Intl.DateTimeFormat('en-GB', { timeZone, hour: '2-digit', hourCycle: 'h23' }),
  )
  return (at: number) => Number(format().format(at))
}

const auditStop = (auditLog: AuditLog, { state, by, from, reason }: StopChange) =>
  auditLog.write({
    who: by,
    from,
    what: state.pressed ? 'stop.press' : 'stop.release',
    verdict: 'run',
    outcome: 'done',
    reason,
  })
