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

type Requester = {
  kind: 'person' | 'machine' | 'wall'
  token?: object | undefined
  /** Set where a model or a job acts for somebody. */
  via?: 'chat' | 'job' | undefined
}

/** Safety knows people and machines; this tells which kind of machine it is. */
export const requesterKind = ({ kind, token, via }: Requester): RequesterKind =>
  kind !== 'machine' ? kind : (via ?? (token ? 'token' : 'command line'))

/** The fields of an event that name its requester. */
export const byOf = (requester: Requester & { name: string }): By => ({
  by: requester.name,
  byKind: requesterKind(requester),
})

/** The person behind a requester: themselves, or for whom a model acts as `chat (alice)`. */
export const accountOf = ({
  kind,
  name,
  token,
}: Requester & { name: string }): string | undefined =>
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
