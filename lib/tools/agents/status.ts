/** Lists runs of Claude Code and what they wait for. */
import * as z from 'zod'
import { harmless, quoted } from '../../base/sanitize.ts'
import { paths } from '../../base/urls.ts'
import { defineReadOnlyTool } from '../define-tool.ts'
import { joinLines, MAX_BYTES } from '../text-table.ts'
import { requireClaude, runNumber } from './action.ts'
import { askedFor } from './answer.ts'

export const claudeStatus = defineReadOnlyTool({
  name: 'claude_status',
  title: 'Runs of Claude Code',
  description:
    'Lists runs of Claude Code with state, cost and open questions. With a number: the end of what that run said.',
  topic: 'jarvis',
  rules: {
    tier: { lowest: 'GREEN', highest: 'GREEN', reason: 'reads the runs of Claude Code' },
    taint: 'if suspicious',
  },
  scope: 'operate',
  asked: [
    {
      title: 'Claude Code',
      words: 'claude',
      beside: 'code run running task job session doing',
      of: ['jarvis'],
      page: paths.claude(),
    },
  ],
  input: () => z.strictObject({ run: runNumber.optional() }),
  read: async (context, { run: id }) => {
    const claude = requireClaude(context)
    const runs = id === undefined ? claude.list({ limit: 10 }) : [claude.run(id)]
    const open = claude.openQuestions().filter((q) => runs.some((run) => run.id === q.run))
    const lines = runs.map(
      (run) =>
        `#${run.id} ${harmless(run.environment, 60)}: ${run.state}, $${run.usd.toFixed(2)}. ${harmless(run.options.prompt, 120)} ${harmless(run.text, 300)}`,
    )
    const asked = open.map((q) => `Run ${q.run} asks (${harmless(q.request, 100)}): ${askedFor(q)}`)
    const said = id === undefined ? [] : claude.said(id)
    return {
      text: joinLines([
        runs.length === 0 ? 'Claude Code has not run yet.' : lines.join('\n'),
        ...asked,
        quoted(said, MAX_BYTES - 2000).text,
      ]),
      data: {
        runs: runs.map(({ id, environment, state, usd }) => ({ id, environment, state, usd })),
        questions: open.map((q) => ({ run: q.run, question: q.request, asks: askedFor(q) })),
      },
      // What Claude writes may repeat what it has read.
      ...(runs.length > 0 && { taintedBy: 'claude_status' }),
    }
  },
})
