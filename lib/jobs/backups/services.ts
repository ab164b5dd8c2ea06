import type { Clock } from '../../base/clock.ts'
import type { SiteId } from '../../base/sites.ts'
import type { JobSite } from '../steps/types.ts'
import type { Records } from './records.ts'

/** What the jobs for restores and updates work with. */
export type JobServices = Records & {
  clock: Clock
  timeZone: string
  /** Throws `not-found` if the site was removed. */
  siteOf(id: SiteId): JobSite
}
