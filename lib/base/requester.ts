/** Who asks for something, as the audit log, events and pages tell it. */
export type RequesterKind =
  | 'person' // logged in with a browser, or with the password on a terminal
  | 'token' // a script or an MCP client
  | 'chat' // a model, in a conversation
  | 'command line' // a shell on this host, without a password
  | 'job' // a runbook or another job
  | 'wall' // a status screen
  | 'jarvis' // Jarvis itself

/** The name and kind of a requester in an event. */
export type By = { by: string; byKind: RequesterKind }

type Asking = Pick<Requester, 'kind' | 'via'> & { token?: object | undefined }

/** Safety knows people and machines; this tells which kind of machine it is. */
export const requesterKind = ({ kind, token, via }: Asking): RequesterKind =>
  kind !== 'machine' ? kind : (via ?? (token ? 'token' : 'command line'))

/** The fields of an event that name its requester. */
export const byOf = (requester: Asking & { name: string }): By => ({
  by: requester.name,
  byKind: requesterKind(requester),
})

/** The person behind a requester: themselves, or for whom a model acts as `chat (alice)`. */
export const accountOf = ({ kind, name, token }: Asking & { name: string }): string | undefined =>
  kind === 'person' ? name : token ? undefined : /^chat \((.+)\)$/.exec(name)?.[1]

/** The next step for a token that lacks a scope because of its owner's role; else undefined. */
export const limitAdvice = (caller: { scope: string; limitedBy?: string | undefined }) =>
  caller.limitedBy &&
  `It belongs to ${caller.limitedBy}, who has the role ${caller.scope}. An admin can change that under Settings, Access, Users.`

/** The name under which the schedule of updates acts. */
export const UPDATE_SCHEDULE = 'update schedule'

/** The family of the tokens of Claude Code in one environment; its runs share taint and limits. */
export const runFamilyOf = (environment: string): string => `claude/${environment}`

/** Whether a token was made for a run of Claude Code. */
export const isRunToken = (token: { family?: string | null | undefined } | undefined): boolean =>
  token?.family?.startsWith(runFamilyOf('')) === true

/**
 * `by-itself` only lifts the question of the level and of the night. Level 1, STOP, limits, overrides,
 * exceptions, protection and RED hold as before. `never`: the repair is neither started nor offered.
 */
export const repairChoices = ['by-itself', 'ask', 'never'] as const

export type RepairChoice = (typeof repairChoices)[number]

/** Who asks for a tool call. `Caller` of lib/safety/accounts fits this type. */
export type Requester = {
  kind: 'person' | 'machine' | 'wall'
  name: string
  scope: Scope
  from: string
  session?: { id: string } | undefined
  /** `family`: the machine whose taint and limits the token shares, because it made the token. */
  token?: { id: string; family?: string | null | undefined } | undefined
  /** The account whose role is lower than the scope that its token was made with. */
  limitedBy?: string | undefined
  /** A model or a job acts for this requester. */
  via?: 'chat' | 'job' | undefined
  /** A step of a runbook, which a person has read and enabled. */
  runbook?: boolean | undefined
  /** What the owner has chosen for the repair that this step belongs to. */
  choice?: RepairChoice | undefined
  /** Jarvis has announced this repair, and nobody has answered. Only a runbook sets this. */
  isUnanswered?: boolean | undefined
  /** An approved schedule. By default, its bounds take the place of the hourly limits. */
  isSchedule?: boolean | undefined
  /** An admin has let a model work in the guest with this key. `job` is that work; only Jarvis itself sets this. */
  mandate?: { guest: string; job?: number | undefined } | undefined
  /** Whether the hourly limits count. Default: they do, except for a schedule. */
  obeysLimits?: boolean | undefined
  /** False: no person asked; the machine acts on its own. */
  asked?: boolean | undefined
  /** Whether its HTTP request has been answered with a time-out. No action may begin after that. */
  hasTimedOut?: (() => boolean) | undefined
}

/** Each scope includes the previous one: read, run actions, change settings. */
export type Scope = 'view' | 'operate' | 'admin'
