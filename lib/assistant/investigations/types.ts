/** What the parts of investigations share. */
import type { Clock } from '../../base/clock.ts'
import type { Bus } from '../../base/event-bus.ts'
import type { Events } from '../../base/events/types.ts'
import type { Job } from '../../base/job.ts'
import type { SiteId } from '../../base/sites.ts'
import type { Fixer } from '../../base/tools/model-permissions.ts'
import type { Sites } from '../../cluster/sites/types.ts'
import type { Presence } from '../../incidents/diagnosis/presence/presence.ts'
import type { Incidents } from '../../incidents/incidents.ts'
import type { Jobs } from '../../jobs/jobs.ts'
import type { JobSite } from '../../jobs/steps/types.ts'
import type { AutomationLevel } from '../../safety/levels.ts'
import type { Safety } from '../../safety/safety.ts'
import type { FixRequest } from '../../tools/pages/pages.ts'
import type { ToolExecutor } from '../../tools/types.ts'
import type { Llm } from '../llm/llm.ts'
import type { Runbooks } from '../runbooks/runbooks.ts'
import type { FailedService } from './briefing.ts'
import type { InvestigationDiagnosis } from './diagnosis.ts'
import type { InvestigateOptions } from './investigate.ts'
import type { KnownFixes } from './known-fixes.ts'
import type { RemoteServers } from './remote-servers.ts'

export const STEP = 'Look for the cause'

/** `guest` is the key of the one guest in which the model may run scripts. */
export type Mandate = FixRequest & { guest: string; fixer: Fixer; service: FailedService }

/** With `isFromMemory`, it asks no model, and proposes the script that has ended the same error before. */
export type Input = {
  incident: number
  text: string
  isHard?: boolean
  isOfOutage?: boolean
  isFromMemory?: boolean
  mandate?: Mandate
}

/** `diagnosis` is set once the job is done. `tried` is the job that has carried out its proposal. */
export type Investigation = {
  job: Job
  mandate?: Mandate | undefined
  diagnosis?: InvestigationDiagnosis | undefined
  proposal?: string | undefined
  tried?: Job | undefined
}

export type InvestigationContext = InvestigateOptions & {
  llm: Pick<Llm, 'costOf' | 'paidForPrivate'>
  safety: Pick<Safety, 'settings' | 'protectionIn'>
  tools: Pick<ToolExecutor, 'call' | 'dryRun'>
  sites: Pick<Sites, 'find'>
  siteOf(id: SiteId): JobSite
  jobs: Jobs
  incidents: Pick<
    Incidents,
    'problems' | 'find' | 'note' | 'keptNotes' | 'isOnHold' | 'repairsMuted'
  >
  runbooks: Pick<Runbooks, 'planFor' | 'start' | 'jobOf' | 'isRepairAhead'>
  presence: Pick<Presence, 'read' | 'of'>
  knownFixes: KnownFixes
  remoteServers: RemoteServers
  bus: Pick<Bus<Events>, 'on' | 'emit'>
  clock: Clock
  level(): AutomationLevel
  isStopped(): boolean
  /** None starts by itself while there were so many within 24 hours. Without it, money limits those of outages. */
  perDay: number | undefined
}

export const inputOf = ({ input }: Job): Input => input as Input

export const targetOf = (incident: number): string => `incident/${incident}`
