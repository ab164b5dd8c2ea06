/** Every service by its name. `jarvis.ts` creates them; each file here names those that it takes. */

import type { Chat } from '../../assistant/chat/chat.ts'
import type { ChatSessions } from '../../assistant/chat/sessions.ts'
import type { Investigations } from '../../assistant/investigations/investigations.ts'
import type { Llm } from '../../assistant/llm/llm.ts'
import type { Memory } from '../../assistant/memory/memory.ts'
import type { Runbooks } from '../../assistant/runbooks/runbooks.ts'
import type { Clock } from '../../base/clock.ts'
import type { Config } from '../../base/config/config.ts'
import type { Db } from '../../base/db/db.ts'
import type { WriteBuffer } from '../../base/db/write-buffer.ts'
import type { Bus } from '../../base/event-bus.ts'
import type { EventStore } from '../../base/events/events.ts'
import type { Events } from '../../base/events/types.ts'
import type { Log } from '../../base/log.ts'
import type { Schedule } from '../../base/periodic/timer.ts'
import type { Applications } from '../../cluster/applications/applications.ts'
import type { Checks } from '../../cluster/checks/checks.ts'
import type { Cluster } from '../../cluster/cluster.ts'
import type { Self } from '../../cluster/own-location.ts'
import type { BackupServers } from '../../cluster/pbs/servers.ts'
import type { Proxmox } from '../../cluster/proxmox/client.ts'
import type { Sites } from '../../cluster/sites/types.ts'
import type { Ssh } from '../../cluster/ssh/ssh.ts'
import type { Alerts } from '../../incidents/alerts/alerts.ts'
import type { Presence } from '../../incidents/diagnosis/presence/presence.ts'
import type { Incidents } from '../../incidents/incidents.ts'
import type { Records } from '../../jobs/backups/records.ts'
import type { Jobs } from '../../jobs/jobs.ts'
import type { ProbationStore } from '../../jobs/updates/probation/store.ts'
import type { Auth } from '../../safety/accounts/auth.ts'
import type { Rights } from '../../safety/accounts/rights.ts'
import type { AuditLog } from '../../safety/audit/audit-log.ts'
import type { Certificates } from '../../safety/certificates/certificates.ts'
import type { KillSwitch } from '../../safety/kill-switch.ts'
import type { Safety } from '../../safety/safety.ts'
import type { Secrets } from '../../safety/secrets/secrets.ts'
import type { ClusterJobs } from '../../tools/cluster-jobs.ts'
import type { ToolExecutor } from '../../tools/types.ts'
import type { VersionWatch } from '../../tools/versions/watch.ts'
import type { Claude } from '../../workspaces/agents/claude.ts'
import type { Environments } from '../../workspaces/environments/environments.ts'
import type { EnvironmentFiles } from '../../workspaces/environments/files/environment-files.ts'
import type { ContextFiles } from '../../workspaces/projects/context/context-files.ts'
import type { Projects } from '../../workspaces/projects/projects.ts'
import type { Terminals } from '../../workspaces/terminals/terminals.ts'
import type { WiredMachines } from './machines.ts'

export type Needs<Name extends keyof Services> = Pick<Services, Name>

export type Services = {
  config: Config
  version: string
  clock: Clock
  log: Log
  bus: Bus<Events>
  db: Db
  buffer: WriteBuffer
  /** Why nothing can be stored, as a sentence for people; undefined if all is well. */
  failure(): string | undefined
  schedule: Schedule
  auditLog: AuditLog
  events: EventStore
  secrets: Secrets
  auth: Auth
  rights: Rights
  certificates: Certificates
  environmentFiles: EnvironmentFiles

  machines: WiredMachines
  sites: Sites
  /** Reads of pages take refs; every other call goes to the site without an id. */
  proxmox: Proxmox
  /** Hosts of all sites, by their refs. */
  ssh: Ssh
  hasSshKey: boolean
  /** All sites as one, with refs as names. */
  cluster: Cluster
  /** The MAC address that wakes a node. */
  macOf(node: string): string | undefined
  /** Where Jarvis itself runs. */
  self: Self
  checks: Checks
  applications: Applications
  backupServers: BackupServers
  /** Copies, restore tests, and the guests that a job works on. */
  records: Records
  probations: ProbationStore
  incidents: Incidents
  /** Who is at work in which guest. */
  presence: Presence

  stop: KillSwitch
  /** Settings, limits, protected objects and approvals. */
  safety: Safety
  llm: Llm
  memory: Memory
  alerts: Alerts
  /** Work in steps that survives a restart. */
  jobs: Jobs
  projects: Projects
  /** Undefined without an SSH key. */
  contextFiles: ContextFiles | undefined
  claude: Claude
  /** Undefined without an SSH key. */
  environments: Environments | undefined
  /** The jobs that restore and update. */
  clusterJobs: ClusterJobs
  versionWatch: VersionWatch
  /** The only way to run an action. */
  tools: ToolExecutor
  terminals: Terminals
  runbooks: Runbooks
  investigations: Investigations
  chat: Chat
  /** Which conversations need a summary. */
  sessions: ChatSessions
}
