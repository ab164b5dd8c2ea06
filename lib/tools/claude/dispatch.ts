/** Starts Claude Code in an environment, or goes on with an earlier run. */
import { createHash } from 'node:crypto'
import * as z from 'zod'
import { agentOf } from '../../base/agents.ts'
import { AppError } from '../../base/errors.ts'
import { keyOf } from '../../base/keys.ts'
import { quoted } from '../../base/sanitize.ts'
import type { Dispatch } from '../../claude/claude.ts'
import type { ClaudeSettings } from '../../claude/types.ts'
import { defineActionTool } from '../define-tool.ts'
import { claudeAction, requireClaude, runNumber } from './action.ts'

export const claudeDispatch = defineActionTool({
  name: 'claude_dispatch',
  title: 'Run Claude Code',
  description:
    'Starts Claude Code in an environment with a task, within a budget. It asks a person before it does what its file does not allow.',
  topic: 'jarvis',
  proof: 'the run is recorded and started',
  rules: {
    tier: {
      lowest: 'YELLOW',
      highest: 'RED',
      when: 'if a machine asks for more than the environment file allows',
      reason: 'Claude Code works in its own container, within a budget',
    },
    taint: 'if suspicious',
    approver: 'operate',
    destroysGuest: false,
    takesNodeDown: false,
    // The task of an agent often says which commands to run.
    hiddenFromViewers: 'arguments',
    proposable: true,
    exemptions: ['quorum', 'protection'],
  },
  words: {
    action: 'Start {label}',
    button: 'Start',
    event: 'start of',
    noun: 'Claude',
    doing: 'being started',
    afterFailure: 'See /claude.',
  },
  tasks: [],
  input: () =>
    z.strictObject({
      environment: z.string().min(1).max(60),
      prompt: z.string().min(1).max(1_000_000).meta({ description: 'The task, complete.' }),
      resume: runNumber.optional().meta({ description: 'Go on with this run.' }),
      model: z
        .string()
        .regex(/^[\w.:-]{1,100}$/)
        .optional(),
      mode: z.enum(['manual', 'plan', 'acceptEdits', 'dontAsk']).optional(),
      budgetUsd: z.number().min(0.01).max(1000).optional().meta({ description: 'US dollars.' }),
      maxTurns: z.int().min(1).max(1000).optional(),
      ownCopy: z
        .boolean()
        .optional()
        .meta({ description: 'Work in a copy of the repository, on a branch.' }),
    }),
  key: ({ environment }) => keyOf('claude', environment),
  prepare: async (context, { resume, ...wanted }, { by }) => {
    const claude = requireClaude(context)
    const { name, settings } = claude.target(wanted.environment)
    const agent = agentOf(settings)
    const earlier = resume === undefined ? undefined : claude.run(resume)
    if (earlier && earlier.environment !== name)
      throw new AppError('invalid', `Run ${resume} belongs to ${earlier.environment}.`)
    const effective = { ...earlier?.options, ...wanted }
    const excess = by.kind === 'machine' && excessOf(effective, settings)
    const budget = effective.budgetUsd ?? settings.budget_usd
    const requester = { ...by, scope: 'operate', from: '' } as const
    return claudeAction({
      about: `${name}/${createHash('sha256').update(wanted.prompt).digest('hex')}`,
      label: `${agent.name} in ${name}`,
      fingerprint: JSON.stringify([settings, resume]),
      minimum: excess
        ? { tier: 'RED', reason: `${excess} goes beyond the file of ${name}` }
        : undefined,
      plan: {
        before: resume ? `Run ${resume} has ended.` : 'This task is not being worked on.',
        calls: [
          `${agent.id} in the mode ${effective.mode ?? settings.permission_mode}, for at most $${budget}:`,
          ...excerptOf(wanted.prompt),
        ],
        expected: `${agent.name} works, and ${agent.isInteractive ? 'asks before it does' : 'is refused'} what the file does not allow.`,
        showsCalls: true,
        undo: 'stop it, and discard its changes',
      },
      run() {
        const run = resume
          ? claude.resume(resume, wanted, requester)
          : claude.dispatch(wanted, requester)
        return { text: `Run ${run.id} has started in ${name}.`, data: { run: run.id } }
      },
    })
  },
})

const excerptOf = (prompt: string): string[] => {
  const { lines, left } = quoted(prompt.split('\n'), 2000)
  return left > 0 ? [`(The first ${left} lines of the task are not shown.)`, ...lines] : lines
}

const FREEDOM = { plan: 0, dontAsk: 1, manual: 2, acceptEdits: 3 }

/** What a run would get that its file does not give. Only a person decides that. */
const excessOf = ({ mode, budgetUsd = 0 }: Dispatch, settings: ClaudeSettings) => {
  if (mode && FREEDOM[mode] > FREEDOM[settings.permission_mode]) return `the mode ${mode}`
  return budgetUsd > settings.budget_usd ? 'this budget' : undefined
}
