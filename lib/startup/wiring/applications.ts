import type { OnStop } from '../../base/cleanup.ts'
import { type Applications, createApplications } from '../../cluster/applications/applications.ts'
import { createApplicationStore } from '../../cluster/applications/store.ts'
import type { Needs } from './services.ts'

export const openApplications = (
  { db, buffer, sites, checks, records }: Needs<'db' | 'buffer' | 'sites' | 'checks' | 'records'>,
  onStop: OnStop,
): Applications => {
  const store = createApplicationStore(db, buffer)
  const applications = createApplications({ store, sites, checks, isCopy: records.copies.has })
  onStop(applications.close)
  return applications
}
