/** Gives a new demo a past, so that its first visitor sees Jarvis at work. */

import type { CheckDefinition } from '../../base/config/checks.ts'
import { createCheckStore } from '../../cluster/checks/store.ts'
import type { CheckHour, CheckOutage } from '../../cluster/checks/types.ts'
import type { RestoreTest } from '../../cluster/state/past.ts'
import type { Needs } from './services.ts'

export type DemoPast = {
  checks: { definition: CheckDefinition; hours: CheckHour[]; outages: CheckOutage[] }[]
  tested: { vmid: number; test: RestoreTest }
}

/** Call it before the checks are opened. A demo that somebody has used stays unchanged. */
export const storeDemoPast = (
  { db, auth, records }: Needs<'db' | 'auth' | 'records'>,
  past: DemoPast,
): void => {
  const store = createCheckStore(db)
  if (auth.accounts.list().length > 0 || store.definitions().length > 0) return
  db.tx(() => {
    for (const { definition, hours, outages } of past.checks) {
      store.add(definition, 'demo', hours[0]!.at)
      store.remember(definition.name, { hasPassed: true })
      for (const hour of hours) store.saveHour(definition.name, hour)
      for (const outage of outages) store.saveOutage(definition.name, outage)
    }
    records.tests.add(undefined, past.tested.vmid, past.tested.test)
  })
}
