/** The types of tool requests and results, and the interface of the tool executor. */

import type { Clock } from '../base/clock.ts'
import type { Db } from '../base/db/db.ts'
import type { AppError, OutcomeCode } from '../base/errors.ts'
import type { Bus } from '../base/event-bus.ts'
import type { Events } from '../base/events/types.ts'
import type { Log } from '../base/log.ts'
import type { Requester } from '../base/requester.ts'
import type { SiteId } from '../base/sites.ts'
import type { Cluster } from '../cluster/cluster.ts'
import type { Proxmox } from '../cluster/proxmox/client.ts'
import type { Waker } from '../cluster/wake-on-lan/wake.ts'
import type { Incidents } from '../incidents/incidents.ts'
import type { Rights } from '../safety/accounts/rights.ts'
import type { ApprovingPerson, CardAnswer, OpenedCard } from '../safety/approvals.ts'
import type { AuditLog } from '../safety/audit/audit-log.ts'
import type { KillSwitch } from '../safety/kill-switch.ts'
import type { Decision } from '../safety/policy.ts'
import type { Safety } from '../safety/safety.ts'
import type { Action } from './action-store.ts'
import type { Approver } from './approvers.ts'
import type { Plan, Tool, ToolContext } from './define-tool.ts'

/** Who reads the text of the cluster. A machine can become tainted by it. */
export type Reader = Pick<ToolRequest, 'caller' | 'context'>

export type ToolRequest = {
  tool: string
  args: unknown
  caller: Requester
  /**
   * The conversation, such as `conversation/12`, for taint. Default: the caller's own token or
   * session.
   */
  context?: string | undefined
  /** The job whose step makes this call. */
  job?: number | undefined
  /** A machine's own reason, shown last on the approval card and marked as such. */
  reason?: string | undefined
  /** Why the person may not have meant this call of a machine, as a clause. It then needs an approval. */
  doubt?: string | undefined
  /** Requests with the same value share one approval card. */
  card?: string | undefined
  /**
   * How long the caller waits for the end, in milliseconds. After that, the result is `running`.
   */
  waitMs?: number | undefined
}

export type ExecutorResult = {
  state: 'done' | 'warnings' | 'failed' | 'refused' | 'running' | 'needs-approval'
  /** Id of the action. Read-only calls and refusals have none. */
  id?: number | undefined
  text: string
  data?: Record<string, unknown> | undefined
  /** The id of its site, or `default`. Absent with one site that has no id, and for tools of Jarvis itself. */
  site?: string | undefined
  /** Seconds. */
  took: number
  /** The source of text written by others in this result, if the tool knows it. */
  taintedBy?: string | undefined
  /** For `refused` and `failed`: kind, next step, and `details.rule` if a rule refused the call. */
  error?: AppError | undefined
  /** The pending approval; `expires` in milliseconds since 1970. */
  approval?: { id: number; expires: number } | undefined
}

/** What a call would do. */
export type DryRun = {
  tool: string
  site?: ExecutorResult['site']
  label: string
  plan?: Plan | undefined
  verdict: Decision
  /** Why the action is not possible now. */
  whyNot?: string | undefined
  code?: OutcomeCode | undefined
}

export type ToolExecutor = {
  /** Runs a tool. Rejects only on an internal error; all other failures are results. */
  call(request: ToolRequest): Promise<ExecutorResult>
  /** The JSON schema of its arguments, with `cluster` where there are several sites. */
  schemaOf(tool: Tool): object
  /** Checks and plans a call without running it. Throws what reading the target throws. */
  dryRun(request: ToolRequest): Promise<DryRun>
  /**
   * A person opens an approval card; the request is checked again. If its plan has changed, the card is
   * that of a new request. Throws `not-found`, `conflict`.
   */
  open(id: number, person: ApprovingPerson): Promise<OpenedCard>
  /** A person ticks or unticks the checkbox of a card, which makes a new request. Throws like `confirm`. */
  setOption(id: number, by: ConfirmingPerson['caller'], isOn: boolean): Promise<void>
  /**
   * A person confirms: checks the request again and runs it. Throws `not-found`, `conflict`,
   * `invalid`, and `forbidden` if this person may not approve it.
   */
  confirm(id: number, person: ConfirmingPerson, answer: CardAnswer): Promise<ExecutorResult>
  /** Throws `not-found`, or `conflict` if the request has ended. */
  deny(id: number, by: Requester): void
  /** The action with its outcome, which can taint the reader. */
  action(id: number, reader?: Reader): Action | undefined
  /** The newest action on a target such as `node/pve`, running or ended. */
  last(target: string): Action | undefined
  /** Running actions. */
  running(): Action[]
  /** Actions that started after this time (milliseconds since 1970), oldest first. */
  since(at: number): Action[]
  /** Withdraws the pending approvals of those who lost their rights. */
  endWithoutRights(): void
  /** After a restart: finds out how the running actions ended, and withdraws the approvals of removed sites. */
  recover(): Promise<void>
  sweep(): number
  /** Stops following tasks without cancelling them. `recover` picks them up at the next start. */
  close(): void
}

export type ConfirmingPerson = { caller: Approver; session: string; waitMs?: number | undefined }

/** How tools reach one site. */
export type ToolSite = {
  id?: SiteId
  proxmox: ToolContext['proxmox'] & Pick<Proxmox, 'cluster'>
  cluster: Pick<Cluster, 'reportStatus' | 'pollFast' | 'snapshot' | 'probes' | 'history'> &
    Partial<Pick<Cluster, 'refresh' | 'expectDown'>>
  ownToken(): string | undefined
  hasRole?: ToolContext['hasRole'] | undefined
  /** Undefined without an SSH key. */
  ssh?: ToolContext['ssh']
  changes?: ToolContext['changes']
  containerHosts?: readonly string[] | undefined
  /** Wake-on-LAN. Without it, no node can be woken. */
  wake?: Waker | undefined
}

export type ToolExecutorOptions = {
  /** The site without an id, which the tools of Jarvis itself get. */
  home: ToolSite
  /** The configured sites. Default: `home` alone. */
  sites?: readonly ToolSite[] | undefined
  stop: Pick<KillSwitch, 'state' | 'signal'>
  safety: Safety
  db: Db
  clock: Clock
  log: Log
  auditLog: Pick<AuditLog, 'write'>
  bus: Pick<Bus<Events>, 'emit'>
  rights?: Rights | undefined
  incidents?: (NonNullable<ToolContext['incidents']> & Pick<Incidents, 'problemsIn'>) | undefined
  events?: ToolContext['events']
  pages?: ToolContext['pages']
  tell?: ToolContext['describeEvent'] | undefined
  memory?: ToolContext['memory']
  claude?: ToolContext['claude']
  projects?: ToolContext['projects']
  applications?: ToolContext['applications']
  checks?: ToolContext['checks']
  backupServers?: ToolContext['backupServers']
  clusterJobs?: ToolContext['clusterJobs']
  contextFiles?: ToolContext['contextFiles']
  lacksFileConsent?: ToolContext['lacksFileConsent']
  mail?: ToolContext['mail']
  environments?: ToolContext['environments']
  environmentFiles?: ToolContext['environmentFiles']
}

/** After this time, HTTP answers with 202. */
export const MAX_WAIT_MS = 25_000
