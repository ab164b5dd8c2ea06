import { type Applications, createApplications } from '../applications/applications.ts'
import { createApplicationStore } from '../applications/store.ts'
import type { OnStop } from '../base/cleanup.ts'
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
