/** Runs of Claude Code, and what they need to know about environments. Times in ms since 1970. */

import type { WithAgent } from '../../base/agents.ts'
import type { JobRequester } from '../../base/job.ts'
import type { EnvironmentSettings } from '../environments/files/schema.ts'
import type { TurnOutcome } from './protocol.ts'

export type ClaudeSettings = NonNullable<EnvironmentSettings['claude']>

/** An environment in which Claude Code can run. */
export type ClaudeTarget = {
  /** Of the environment. */
  name: string
  /** As `Ssh.exec` takes it; commands run as the user of the environment. */
  host: string
  settings: ClaudeSettings
}

export type ClaudeTargets = {
  list(): ClaudeTarget[]
  /** Throws `not-found`, and `conflict` if the environment is not ready. */
  named(name: string): ClaudeTarget
}

export type RunOptions = WithAgent & {
  prompt: string
  /** Where it works. */
  folder: string
  /** It works in a copy of the repository in `folder`, on a branch of its own. */
  ownCopy: boolean
  model?: string | undefined
  mode: ClaudeSettings['permission_mode']
  /** US dollars for this run. */
  budgetUsd: number
  maxTurns: number
  /** It goes on with the session of an earlier run. */
  resumes?: number | undefined
  /** The id of that session, if the agent has chosen it. */
  agentSession?: string | undefined
  /** Its requests go through Jarvis, which counts them. */
  isRelayed?: boolean | undefined
  /** A person leads the session in a terminal. */
  inTerminal?: boolean | undefined
  /** A subscription pays for it, so no dollars are counted. */
  isSubscription?: boolean | undefined
  /** Somebody has asked for its mode. Otherwise the mode follows the file. */
  isModeChosen?: boolean | undefined
}

/**
 * `waiting`: for an answer. `stuck`: the API or the environment does not answer. `lost`: the process
 * vanished. The others say how it ended.
 */
export type RunState = 'starting' | 'working' | 'waiting' | 'stuck' | 'lost' | TurnOutcome

export type ClaudeRun = {
  id: number
  environment: string
  session: string
  options: RunOptions
  startedBy: string
  state: RunState
  text?: string | undefined
  warning?: string | undefined
  /** US dollars, as far as they are known. */
  usd: number
  turns: number
  /** The id of its token of Jarvis, while it has one. */
  token?: string | undefined
  /** Bytes of its output that are stored. */
  readBytes: number
  /** Messages that wait for its end. */
  queued?: { text: string; by: JobRequester } | undefined
  startedAt: number
  endedAt?: number | undefined
}

/** US dollars that were counted at a moment. */
export type Spending = { at: number; usd: number }

export type ClaudeQuestion = {
  run: number
  request: string
  tool: string
  input: Record<string, unknown>
  /** What Claude says it is for: text of a machine. */
  why: string
  askedAt: number
  /** A person has allowed the same for the rest of the run. */
  isForRun?: boolean | undefined
  /** Undefined while it waits. */
  answer?: { allowed: boolean; text: string; by: string; at: number } | undefined
}
