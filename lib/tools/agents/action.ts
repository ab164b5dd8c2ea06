/** What the tools for Claude Code share. */
import * as z from 'zod'
import { errorText, toAppError } from '../../base/errors.ts'
import { harmless } from '../../base/sanitize.ts'
import type { Claude } from '../../workspaces/agents/claude.ts'
import type { ClaudeRun } from '../../workspaces/agents/types.ts'
import { type Plan, type PreparedAction, refusal, type ToolContext } from '../define-tool.ts'

export const runNumber = z.int().min(1).meta({ description: 'Number of the run.' })

export const requireClaude = ({ claude }: ToolContext): Claude => {
  if (claude) return claude
  throw refusal('claude', 'not-found', 'Claude Code needs environments.', 'See /environments.')
}

export const runLabel = ({ id, environment }: ClaudeRun) =>
  `run ${id} in ${harmless(environment, 60)}`

type Done = { text: string; data?: Record<string, unknown> }

type Action = {
  /** What it is about; limits count calls of machines for each. */
  about: string
  label: string
  plan: Plan
  whyNot?: string | undefined
  minimum?: PreparedAction['minimum']
  /** Changes with the state that the plan describes. */
  fingerprint: string
  /** Resolves with what is true now. */
  run(): Done | Promise<Done>
}

/** An action that has ended when `run` resolves; there is no task to follow. */
export const claudeAction = ({ run, whyNot, about, ...rest }: Action): PreparedAction => {
  let done: Done | undefined
  let hasFailed = false
  return {
    ...rest,
    targets: [{ kind: 'task', id: `claude/${about}` }],
    whyNot,
    async run() {
      try {
        done = await run()
        return { outcome: Promise.resolve({ result: 'ok' }) }
      } catch (error) {
        hasFailed = true
        return {
          outcome: Promise.resolve({ result: 'failed', text: errorText(toAppError(error)) }),
        }
      }
    },
    readBack: async () => ({
      asExpected: done !== undefined,
      text:
        done?.text ?? (hasFailed ? '' : `The outcome for ${rest.label} is unknown. See /claude.`),
      ...(done?.data && { data: done.data }),
    }),
  }
}
