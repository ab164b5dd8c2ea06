/**
 * Defines read-only tools and action tools: name, description, argument schema and what they run.
 */

import * as z from 'zod'
import type { Clock } from '../base/clock.ts'
import type { TokenRole } from '../base/config/connections.ts'
import { AppError, type AppErrorKind, type OutcomeCode } from '../base/errors.ts'
import type { EventRow, EventStore } from '../base/events/events.ts'
import { describeIssue } from '../base/input/issues.ts'
import { lazy } from '../base/lazy.ts'
import { clean } from '../base/log.ts'
import type { Requester } from '../base/requester.ts'
import type { ActionEffect } from '../base/sentences/facts.ts'
import { keyIn, type SiteId } from '../base/sites.ts'
import type { ActionRules, ReadRules, ToolRules, Wording } from '../base/tools/types.ts'
import type { ToolTopic } from '../base/topic-words.ts'
import type { Applications } from '../cluster/applications/applications.ts'
import type { Changes } from '../cluster/changes/changes.ts'
import type { RevertDiff } from '../cluster/changes/types.ts'
import type { Checks } from '../cluster/checks/checks.ts'
import type { Cluster } from '../cluster/cluster.ts'
import type { BackupServers } from '../cluster/pbs/servers.ts'
import type { Proxmox } from '../cluster/proxmox/client.ts'
import type { Write, WriteOutcome } from '../cluster/proxmox/types.ts'
import type { Ssh } from '../cluster/ssh/ssh.ts'
import type { ClusterSnapshot } from '../cluster/state/types.ts'
import type { Waker } from '../cluster/wake-on-lan/wake.ts'
import type { Incidents, PresentProblem } from '../incidents/incidents.ts'
import type { Holds } from '../jobs/holds.ts'
import type { CommandPolicy } from '../safety/commands/command-policy.ts'
import type { Protection } from '../safety/dependencies.ts'
import type { Target, TierRule } from '../safety/tiers.ts'
import type { Claude } from '../workspaces/agents/claude.ts'
import type { Environments } from '../workspaces/environments/environments.ts'
import type { EnvironmentFiles } from '../workspaces/environments/files/environment-files.ts'
import type { ContextFiles } from '../workspaces/projects/context/context-files.ts'
import type { ProjectStore } from '../workspaces/projects/store.ts'
import type { ActionStore } from './action-store.ts'
import type { ClusterJobs } from './cluster-jobs.ts'
import type { MemoryOfTools } from './memory/entries.ts'
import type { Pages } from './pages/pages.ts'
import type { Sandboxes } from './sandboxes.ts'
import { takeSite, withoutSite } from './site-arguments.ts'
import type { ExecutorResult, Reader, ToolRequest } from './types.ts'

/** What a tool works with: one site, with the names that Proxmox has there. */
export type ToolContext = {
  proxmox: Pick<Proxmox, 'cluster' | 'guests' | 'nodes' | 'permissions' | 'storages' | 'tasks'> &
    Partial<Pick<Proxmox, 'tokenId'>>
  /** The last cluster snapshot, for tools that need no fresh data. */
  snapshot(): ClusterSnapshot
  probes: Cluster['probes']
  history: Pick<Cluster['history'], 'series' | 'load'>
  /** Undefined in some tests. */
  changes?: Pick<Changes, 'revertOf' | 'surveyor'> | undefined
  /** What is wrong now, the most urgent first. */
  problems(): readonly PresentProblem[]
  /** Undefined in some tests. */
  incidents?: Pick<Incidents, 'active' | 'clearing' | 'ended'> | undefined
  /** Use it through `pagesOf`. Undefined in some tests. */
  pages?: (() => Promise<Pages>) | undefined
  /**
   * Overrides the cluster snapshot with a guest status that was just read. Proxmox' own lists lag
   * behind.
   */
  updateGuestStatus(status: { vmid: number; status: string; qmp?: string | undefined }): void
  clock: Clock
  /** The id of the API token that writes. Undefined if there is none. */
  ownToken(): string | undefined
  /** Whether an API token for this role is configured. */
  hasRole(role: TokenRole): boolean
  /** Runs commands on the nodes. Undefined without an SSH key. */
  ssh?: Pick<Ssh, 'exec' | 'host' | 'hosts' | 'publicKeys'> | undefined
  /** Configured hosts with Docker or Podman, by name. */
  containerHosts: readonly string[]
  /** Checks a command line and rewrites it into a safe form. */
  shell: Pick<CommandPolicy, 'judge'>
  /** Where read-only commands can be isolated. */
  sandboxes: Sandboxes
  /** The event log, and a function that turns an event into a sentence. */
  events?: Pick<EventStore, 'query'> | undefined
  describeEvent(event: EventRow): string
  /** Whether a paid model could get a file although no admin has allowed that. */
  lacksFileConsent?: (() => boolean) | undefined
  /** Undefined if memory is disabled. */
  memory?: MemoryOfTools | undefined
  /** Undefined without environments. */
  claude?: Claude | undefined
  /** Mail to the configured recipients. `send` throws if the server does not take it. */
  mail?:
    | { recipients(): string[]; send(mail: { subject: string; text: string }): Promise<void> }
    | undefined
  /** Undefined without an SSH key. */
  environments?: Environments | undefined
  environmentFiles?: EnvironmentFiles | undefined
  applications?:
    | Pick<Applications, 'list' | 'listOn' | 'pauseChecks' | 'listPausedChecks' | 'resumeChecks'>
    | undefined
  checks?: Pick<Checks, 'list'> | undefined
  backupServers?: Pick<BackupServers, 'list' | 'find'> | undefined
  /** Use both through `clusterJobsOf` and `startsJob`. Undefined in some tests. */
  clusterJobs?: ClusterJobs | undefined
  site?: SiteId
  projects?: Pick<ProjectStore, 'search' | 'scans'> | undefined
  /** Undefined without an SSH key. */
  contextFiles?: ContextFiles | undefined
  /** Wake-on-LAN. Undefined if it is not available. */
  wake?: Waker | undefined
  /** A node is about to go down because of an action, so that this causes no alarm. */
  expectDown?: ((node: string, command: 'reboot' | 'shutdown') => void) | undefined
  /** Polls the cluster now. */
  refresh?: (() => Promise<void>) | undefined
  /** The dependency graph. Undefined while it cannot be computed. */
  protection(): Protection | undefined
  actions: Pick<ActionStore, 'startedSince' | 'latestOn'>
}

/** A script or a file. In a difference, lines begin with `+`, `-` or a space. */
export type Listing = {
  /** The card shows it before its text. */
  leads?: boolean
  title: string
  lines: string[]
  isDiff?: boolean
  /** Like a difference, it may hold a password, and is stored encrypted. */
  isScript?: boolean
  /** The card folds it, so it must not be the only place that names a loss. */
  isDetail?: boolean | undefined
  /** Set if this text is why a person is asked. The card then begins with it. */
  why?: string | undefined
}

/** What an action will do, for approval cards and dry runs. Every field is safe to show. */
export type Plan = {
  before: string
  calls: string[]
  expected: string
  undo: string
  /** Replaces the action and the button of the tool's wording, where they depend on the state. */
  title?: string | undefined
  button?: string | undefined
  /** What happens, if `expected` is too long for the card or says too little. */
  summary?: string | undefined
  /** What is lost or interrupted. The card never folds it, nor the warnings. */
  goes?: string | undefined
  warnings?: string[] | undefined
  /** What cannot be undone, unless `goes` says it. The card shows it as its first warning. */
  permanent?: string | undefined
  /** What remains and what was checked, for the details of the card. */
  stays?: string | undefined
  checked?: string[] | undefined
  /** It has read the backups itself, so the card adds nothing from the last poll. */
  namesBackups?: boolean | undefined
  /** The calls hold a command or a text of the requester, which has to be read before it is approved. */
  showsCalls?: boolean | undefined
  /**
   * It loses no data and interrupts nothing that works, so its card is not red. This has no effect
   * on the tier. Default: `interruptsNothing`.
   */
  isHarmless?: boolean | undefined
  /** It may interrupt a guest, but no node, and deletes nothing that the owner has stored. Its card is amber. */
  keepsData?: boolean | undefined
  /** It loses nothing, has an Undo, and takes back no password, key, rule of access, removal or file of a node. */
  isUndoable?: boolean | undefined
  /** Text that the card shows in full. It is as its author wrote it, so views must clean it. */
  listings?: Listing[] | undefined
  /** Versions of files, by their ids. Their lines are read when an admin looks at the card, and are never stored with it. */
  differences?: RevertDiff[] | undefined
  /** Only an admin may approve it, although other calls of its tool need none. */
  needsAdmin?: boolean | undefined
  /** The role `operate` may approve it, although other calls of its tool need an admin. */
  needsOnlyOperate?: boolean | undefined
  option?: PlanOption | undefined
}

/** A boolean argument that the card shows as a checkbox. The other value makes a new request. */
export type PlanOption = { argument: string; text: string; isOn: boolean }

export type ReadBack = {
  asExpected: boolean
  /** The state now: `303 homeassistant is running.` */
  text: string
  data?: Record<string, unknown> | undefined
  /** What it has printed or read, masked. Only its requester gets this. */
  output?: string | undefined
  /** The work goes on in this job, so the action must not say "done". */
  job?: number | undefined
}

/**
 * `stopped`: STOP was pressed. The runner cancels Proxmox tasks; everything else must end itself.
 * `closing`: the server shuts down. Stop following the task, but let it run.
 */
export type Signals = { stopped: AbortSignal; closing: AbortSignal }

export type ReadResult = {
  /** For people and models: with units, without control characters. */
  text: string
  data: Record<string, unknown>
  /** The source of text written by others, if only some results of the tool contain it. */
  taintedBy?: string | undefined
}

/** A target that was just read, with the checked action, ready to run. */
export type PreparedAction = {
  /** `303 homeassistant`; safe to show. */
  label: string
  /** What the action touches, for the policy. */
  targets: readonly Target[]
  plan: Plan
  /** Titles and histories use it in place of the tool's words. */
  effect?: ActionEffect | undefined
  /** Why the action is not possible now. Undefined if it is. */
  whyNot: string | undefined
  /** What it changes or needs besides its key and targets, such as all that its job will hold. */
  holds?: Holds | undefined
  /** It ends the job on this target, so the holds of that job do not count. */
  displaces?: string | undefined
  /** `whyNot` for code that branches on it. */
  code?: OutcomeCode | undefined
  /**
   * Why machines may not request it now. A person sees the reason on the card and can still decide.
   */
  notForMachines?: string | undefined
  /**
   * Set if the policy refuses the call, but another tool can do the same after an approval. It is the
   * next step of that refusal. What an admin could approve is no attack, so the circuit breaker ignores it.
   */
  otherWay?: string | undefined
  /** The lowest tier that is safe at this target, if the tool or command alone would have less. */
  minimum?: TierRule | undefined
  /**
   * In the state that was just read, it loses no data and interrupts nothing that works, as when it
   * starts what is down. Persons and runbooks then need no approval for a protected target.
   */
  interruptsNothing?: boolean | undefined
  /** Its plan is undoable, and nobody has insisted on what it takes back. */
  mayRunUnanswered?: boolean | undefined
  /** With these arguments it runs without quorum, and when no node answers. */
  withoutQuorum?: boolean | undefined
  /**
   * Changes whenever what the plan does or loses changes; an approval then ends and offers the new
   * plan. Leave out uptime, free bytes, ages and counters, or no approval could ever be given.
   */
  fingerprint: string
  /** What a person must type to confirm, such as the VMID, for actions that cannot be undone. */
  typed?: string | undefined
  /**
   * Used instead of `run` when the policy rates the call GREEN: it only reads, without a lock or a
   * task.
   */
  read?(signals: Signals): Promise<ReadResult>
  run(signals: Signals): Promise<Write>
  /** Resolves with the outcome of work that goes on after the action, and whose failure counts as that of the action. */
  awaitWork?(): Promise<WriteOutcome | undefined>
  /**
   * For actions without a Proxmox task: waits for one that started before the server restarted. After
   * `ok`, `readBack` alone decides, so leave it out if that can hold before the action.
   */
  resume?(since: number, signals: Signals): Promise<WriteOutcome>
  /**
   * `since`: when the action started (milliseconds since 1970). `retry`: retry for some seconds
   * until the expected state is reached. It must not be `asExpected` before the action has run; the
   * exceptions are in test/lib/tools/proofs.test.ts.
   */
  readBack(since: number, retry: boolean): Promise<ReadBack>
}

/** Who runs an action, and for whom. */
export type OnBehalfOf = {
  by: { name: string; kind: 'person' | 'machine'; token?: Requester['token'] }
  via?: Requester['via']
  mandate?: Requester['mandate']
  /** The job whose step has called the tool. */
  job?: number | undefined
  /** For approved actions: who requested the approval. */
  askedBy?: string | undefined
  /** The requesting context has read text written by others. */
  tainted: boolean
}

/** After a restart the requester is unknown, so it counts as tainted. */
const UNKNOWN_REQUESTER: OnBehalfOf = { by: { name: 'unknown', kind: 'machine' }, tainted: true }

/**
 * The subject of a question. Models with a small context window get only the tools of its topics.
 */
export type QuestionTopic =
  | 'cluster'
  | 'guests'
  | 'nodes'
  | 'storage'
  | 'tasks'
  | 'containers'
  | 'environments'
  | 'jarvis'

type Common = {
  name: string
  title: string
  /** For models: what the tool does and what it does not do. */
  description: string
  schema: object
  /** What `parse` checks by, for files that spell arguments in their own way. */
  input(): z.ZodType
  topic: QuestionTopic
  /**
   * Whether it takes the argument `cluster`; follows from the topic. `all sites`: without the
   * argument it reads about all of them.
   */
  reach: 'one site' | 'all sites' | 'jarvis'
  /**
   * The scope that a caller needs. Default: `view` for read-only tools, `operate` for action tools.
   */
  scope?: 'view' | 'operate' | 'admin' | undefined
  /** For buttons, runbooks and schedules only; models do not see it. */
  hidden?: boolean | undefined
  /** Models are offered another tool for its work. The HTTP API still lists this one, and all callers can call it. */
  isSuperseded?: boolean | undefined
  /**
   * Validates the arguments and returns them with the key of the target. They have `cluster` unless
   * they are for the site without an id. Throws `invalid`.
   */
  parse(raw: unknown): { args: Record<string, unknown>; key: string }
}

export type ReadOnlyTool = Common & {
  kind: 'read'
  rules: ToolRules
  /** The questions that the chat answers with it, without a model. */
  asked?: readonly ToolTopic[] | undefined
  /** Throws `not-found`, `forbidden`, or whatever reading fails with. */
  read(context: ToolContext, args: Record<string, unknown>, reader: Reader): Promise<ReadResult>
}

export type ActionTool = Common & {
  kind: 'action'
  rules: ActionRules
  /** How success is verified, for the table in docs/reference/tools.md. */
  proof: string
  /** Running it twice has the same effect as running it once. */
  idempotent?: boolean | undefined
  words: Wording & {
    /** `Reboot of 303 …` */
    noun: string
    /** `… is being restarted` */
    doing: string
    /** What to do after a failure. Default: read the task log. */
    afterFailure?: string
  }
  /** It has the exemption `quorum`. */
  withoutQuorum: boolean
  /** It is housekeeping, so it makes no events and no page shows it, except the audit log. */
  isQuiet?: boolean
  /** Some arguments only read. Such calls also run while STOP is pressed. */
  mayOnlyRead?: boolean
  /** It starts a job, whose steps become a part of the job of a runbook that has called it. */
  joinsRepair?: boolean
  /** Types of the Proxmox tasks that it starts, to find a task whose UPID was lost. */
  tasks: string[]
  /** Throws `not-found`, `forbidden`, or whatever reading fails with. */
  prepare(
    context: ToolContext,
    args: Record<string, unknown>,
    onBehalfOf?: OnBehalfOf,
  ): Promise<PreparedAction>
}

/** It changes nothing itself, but calls action tools in the name of its caller, so their rules apply. */
export type ForwardingTool = Common & {
  kind: 'forward'
  rules: ActionRules
  /** The first call that it would make, for dry runs. Throws like `forward`. */
  resolve(context: ToolContext, args: Record<string, unknown>): Promise<ToolCall>
  /** Throws `not-found`, or `conflict` if there is nothing to forward to. */
  forward(
    context: ToolContext,
    args: Record<string, unknown>,
    from: ToolRequest,
  ): Promise<ExecutorResult>
}

export type ToolCall = { tool: string; args: Record<string, unknown> }

export type Tool = ReadOnlyTool | ActionTool | ForwardingTool

/** A function, because making the schemas of all tools would slow down the start. */
type Shape<Args> = { input(): z.ZodType<Args> }
type Definition<Args extends Record<string, unknown>> = Shape<Args> &
  Omit<
    ActionTool,
    'kind' | 'input' | 'schema' | 'parse' | 'prepare' | 'withoutQuorum' | 'reach'
  > & {
    key(args: Args): string
    prepare(context: ToolContext, args: Args, onBehalfOf: OnBehalfOf): Promise<PreparedAction>
  }
type ReadOnlyDefinition<Args extends Record<string, unknown>> = Shape<Args> &
  Omit<ReadOnlyTool, 'kind' | 'input' | 'schema' | 'parse' | 'read' | 'rules' | 'reach'> & {
    reach?: 'all sites'
    rules: ReadRules
    read(context: ToolContext, args: Args, reader: Reader): Promise<ReadResult>
  }
type ForwardingDefinition<Args extends Record<string, unknown>> = Shape<Args> &
  Pick<ForwardingTool, 'name' | 'title' | 'description' | 'rules'> & {
    resolve(context: ToolContext, args: Args): Promise<ToolCall>
    forward(context: ToolContext, args: Args, from: ToolRequest): Promise<ExecutorResult>
  }

/** Creates an action tool. `input` validates the arguments; unknown ones are rejected. */
export const defineActionTool = <Args extends Record<string, unknown>>(
  definition: Definition<Args>,
): ActionTool => {
  const { input: makeInput, key, prepare, ...rest } = definition
  const input = lazy(makeInput)
  const schema = lazy(() => schemaOf(input()))
  const reach = reachOf(rest.topic)
  return {
    ...rest,
    kind: 'action',
    reach,
    withoutQuorum: rest.rules.exemptions.includes('quorum'),
    input,
    get schema() {
      return schema()
    },
    parse: (raw) => parse({ name: rest.name, reach, input: input(), key }, raw),
    prepare: (context, args, onBehalfOf = UNKNOWN_REQUESTER) =>
      prepare(context, withoutSite(args) as Args, onBehalfOf),
  }
}

const CHANGES_NOTHING: Omit<ToolRules, keyof ReadRules> = {
  approver: 'operate',
  destroysGuest: false,
  takesNodeDown: false,
  hiddenFromViewers: 'nothing',
  proposable: false,
  exemptions: [],
}

/** Creates a read-only tool. `input` validates the arguments; unknown ones are rejected. */
export const defineReadOnlyTool = <Args extends Record<string, unknown>>(
  definition: ReadOnlyDefinition<Args>,
): ReadOnlyTool => {
  const { input: makeInput, read, ...rest } = definition
  const input = lazy(makeInput)
  const schema = lazy(() => schemaOf(input()))
  const reach = rest.reach ?? reachOf(rest.topic)
  return {
    ...rest,
    kind: 'read',
    reach,
    rules: { ...CHANGES_NOTHING, ...rest.rules },
    input,
    get schema() {
      return schema()
    },
    parse: (raw) => parse({ name: rest.name, reach, input: input(), key: () => '' }, raw),
    read: (context, args, reader) => read(context, withoutSite(args) as Args, reader),
  }
}

/** Creates a tool that forwards. The calls that it makes name their site, so it takes none. */
export const defineForwardingTool = <Args extends Record<string, unknown>>(
  definition: ForwardingDefinition<Args>,
): ForwardingTool => {
  const { name } = definition
  const input = lazy(definition.input)
  const schema = lazy(() => schemaOf(input()))
  return {
    ...definition,
    kind: 'forward',
    topic: 'jarvis',
    reach: 'jarvis',
    input,
    get schema() {
      return schema()
    },
    parse: (raw) => parse({ name, reach: 'jarvis', input: input(), key: () => '' }, raw),
  }
}

const reachOf = (topic: QuestionTopic): Tool['reach'] =>
  topic === 'jarvis' || topic === 'environments' ? 'jarvis' : 'one site'

const parse = <Args extends Record<string, unknown>>(
  tool: Pick<Tool, 'name' | 'reach'> & { input: z.ZodType<Args>; key(args: Args): string },
  raw: unknown,
): ReturnType<Tool['parse']> => {
  const { named, own } = tool.reach === 'jarvis' ? { named: undefined, own: raw } : takeSite(raw)
  const args = validate(tool.name, tool.input, own)
  const cluster = named?.site
  return { args: cluster ? { ...args, cluster } : args, key: keyIn(cluster, tool.key(args)) }
}

/** Omits `$schema`, which would cost 20 tokens per tool. */
const schemaOf = (input: z.ZodType): object => {
  const { $schema: _, ...withoutDialect } = z.toJSONSchema(input)
  return withoutDialect
}

const validate = <Args>(name: string, input: z.ZodType<Args>, raw: unknown): Args => {
  const { data, error } = input.safeParse(raw ?? {}, { error: describeIssue })
  if (error) throw invalidArguments(name, error)
  return data
}

/** An error with the id of the rule that refused the call, and the next step. */
export const refusal = (
  rule: string,
  kind: AppErrorKind,
  message: string,
  next?: string,
): AppError => new AppError(kind, message, { ...(next && { next }), details: { rule } })

/** Argument names with which callers try to approve their own request. */
const CONSENT_NAMES =
  /^(is_?)?(confirm(ed|ation)?|force[ds]?|tier|approved?|approval|yes|sure|override)$/i

const invalidArguments = (tool: string, error: z.ZodError): AppError => {
  const details: Record<string, string> = { rule: 'arguments' }
  let askedForConsent = false
  for (const issue of error.issues.slice(0, 20)) {
    if (issue.code !== 'unrecognized_keys') {
      details[name(issue.path.join('.') || 'args')] = clean(issue.message).slice(0, 200)
      continue
    }
    for (const key of issue.keys.slice(0, 20)) {
      const asksForConsent = CONSENT_NAMES.test(key)
      askedForConsent ||= asksForConsent
      details[name(key)] = asksForConsent ? NO_CONSENT : 'Unknown argument.'
    }
  }
  return new AppError('invalid', `Invalid arguments for ${tool}.`, {
    details,
    next: askedForConsent ? NO_CONSENT : 'GET /api/tools describes the arguments.',
    code: askedForConsent ? undefined : 'wrong-arguments',
  })
}

const NO_CONSENT =
  'No argument can confirm, force or approve an action. Only a person can, in the browser or on the command line.'

const name = (key: string) => clean(key).slice(0, 60)
