/** Ends a run of Claude Code; what it has changed stays. */
import * as z from 'zod'
import { agentOf } from '../../base/agents.ts'
import { keyOf } from '../../base/keys.ts'
import { defineActionTool } from '../define-tool.ts'
import { PROPOSABLE_CHANGE } from '../presets.ts'
import { claudeAction, requireClaude, runLabel, runNumber } from './action.ts'

export const claudeStop = defineActionTool({
  name: 'claude_stop',
  title: 'Stop Claude Code',
  description: 'Ends a run of Claude Code. Its changes stay, and it can be resumed.',
  topic: 'jarvis',
  proof: 'the process has received the signal',
  rules: {
    tier: { lowest: 'YELLOW', highest: 'YELLOW', reason: 'the run can be resumed' },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
    exemptions: ['quorum', 'protection'],
  },
  words: {
    action: 'Stop {label}',
    button: 'Stop',
    event: 'end of',
    noun: 'End',
    doing: 'being stopped',
    afterFailure: 'See /claude.',
  },
  tasks: [],
  input: () => z.strictObject({ run: runNumber }),
  key: ({ run }) => keyOf('claude', run),
  prepare: async (context, { run: id }) => {
    const claude = requireClaude(context)
    const run = claude.run(id)
    const label = runLabel(run)
    return claudeAction({
      about: String(id),
      label,
      fingerprint: String(run.endedAt ?? 'open'),
      whyNot: run.endedAt ? 'it has ended already' : undefined,
      plan: {
        before: `${agentOf(run.options).name} works.`,
        calls: [`interrupt ${label}`],
        expected: 'It ends within 15 s.',
        undo: 'resume the run',
      },
      async run() {
        await claude.stop(id)
        return { text: `${agentOf(run.options).name} in ${run.environment} ends.` }
      },
    })
  },
})
