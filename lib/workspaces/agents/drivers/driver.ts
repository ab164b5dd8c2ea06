/** What differs between agents. Runner, relay, limits and review are the same for all. */
import { type AgentId, agentOf, unsupportedSettings, type WithAgent } from '../../../base/agents.ts'
import { AppError } from '../../../base/errors.ts'
import type { ClaudeGrant } from '../access.ts'
import type { ClaudeEvent } from '../protocol.ts'
import type { Launch } from '../runner.ts'
import type { ClaudeRun, ClaudeTarget, RunOptions } from '../types.ts'
import { claudeCode } from './claude-code.ts'
import { openCode } from './opencode.ts'

export type Driver = {
  /** Other versions may work; pages show a warning for them. */
  testedVersions: readonly string[]
  /** `notes`: the CLAUDE.md of the repository. */
  launch(run: ClaudeRun, target: ClaudeTarget, grant: ClaudeGrant, notes?: string): Launch
  /** Reads one line of output; an unknown one gives no events. Never throws. */
  readEvents(line: string): ClaudeEvent[]
  /** How it says that it is done: with the event `result`, or with exit code 0. */
  success: 'result' | 'exit'
}

const DRIVERS: Record<AgentId, Driver> = { claude: claudeCode, opencode: openCode }

export const driverOf = (options: WithAgent): Driver => DRIVERS[agentOf(options).id]

/** Throws `conflict` if a run needs what the agent of its environment cannot do. */
export const requireSupport = (options: RunOptions, { name, settings }: ClaudeTarget): void => {
  const agent = agentOf(options)
  if (agent.id !== agentOf(settings).id)
    throw new AppError('conflict', `${name} no longer runs ${agent.name}.`, {
      next: 'Start a new task.',
    })
  if (options.inTerminal && !agent.isInteractive)
    throw new AppError('conflict', `${agent.name} cannot be taken over in a terminal.`, {
      next: 'Resume the run on its page.',
    })
  const [unsupported] = unsupportedSettings(settings)
  if (unsupported)
    throw new AppError('conflict', `${unsupported.reason}.`, {
      next: `Change claude.${unsupported.key} in the file of ${name}.`,
    })
}
