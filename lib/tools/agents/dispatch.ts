/** Starts Claude Code in an environment, or goes on with an earlier run. */
import { createHash } from 'node:crypto'
import * as z from 'zod'
import { agentOf } from '../../base/agents.ts'
import { AppError } from '../../base/errors.ts'
import { keyOf } from '../../base/keys.ts'
import { quoted } from '../../base/sanitize.ts'
import type { Dispatch } from '../../workspaces/agents/claude.ts'
import type { ClaudeSettings } from '../../workspaces/agents/types.ts'
import { rereadForAgent } from '../../workspaces/environments/changed-file.ts'
import { defineActionTool, type ToolContext } from '../define-tool.ts'
import { reviewChanges } from '../environments/changed-file.ts'
import { PROPOSABLE_CHANGE } from '../presets.ts'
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
      when: 'if a machine asks for more than the environment file allows, or a change of that file is unreviewed or risky',
      reason: 'Claude Code works in its own container, within a budget',
    },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
    // The task of an agent often says which commands to run.
    hiddenFromViewers: 'arguments',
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
      resume: runNumber
        .optional()
        .meta({ description: 'Go on with this run. If it works, the prompt waits for its end.' }),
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
    const { name, settings: stored } = claude.target(wanted.environment)
    const { reread, review } = rereadFile(context, name)
    const settings = reread?.settings.claude ?? stored
    const agent = agentOf(settings)
    const earlier = resume === undefined ? undefined : claude.run(resume)
    if (earlier && earlier.environment !== name)
      throw new AppError('invalid', `Run ${resume} belongs to ${earlier.environment}.`)
    const mode = earlier?.options.isModeChosen ? earlier.options.mode : undefined
    const effective = { ...earlier?.options, mode, ...wanted }
    const excess = by.kind === 'machine' && excessOf(effective, settings)
    const budget = effective.budgetUsd ?? settings.budget_usd
    const requester = { ...by, scope: 'operate', from: '' } as const
    return claudeAction({
      about: `${name}/${createHash('sha256').update(wanted.prompt).digest('hex')}`,
      label: `${agent.name} in ${name}`,
      fingerprint: JSON.stringify([settings, resume]) + (review?.fingerprint ?? ''),
      minimum:
        review?.minimum ??
        (excess ? { tier: 'RED', reason: `${excess} goes beyond the file of ${name}` } : undefined),
      plan: {
        ...review?.plan,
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
        if (resume && !claude.run(resume).endedAt) {
          claude.queue(resume, wanted.prompt, requester)
          return { text: `The message waits for the end of run ${resume}.`, data: { run: resume } }
        }
        const task = { ...wanted, isApproved: review !== undefined }
        const run = resume
          ? claude.resume(resume, task, requester)
          : claude.dispatch(task, requester)
        return { text: `Run ${run.id} has started in ${name}.`, data: { run: run.id } }
      },
    })
  },
})

/** `review`: only if the changes of the file need an approval. */
const rereadFile = (context: ToolContext, name: string) => {
  const { environments } = context
  const environment = environments?.list().find((one) => one.name === name)
  const reread = environments && environment && rereadForAgent(environments.files, environment)
  const needsApproval = environment && reread && reread.redParts.length > 0
  return { reread, review: needsApproval ? reviewChanges(context, environment, reread) : undefined }
}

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
