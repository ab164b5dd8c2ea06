/**
 * `jarvis judge`: reads tool calls as JSON lines and prints the policy's decision for each. Needs
 * no server; runs nothing.
 */

import { createCommandPolicy } from '../../lib/safety/commands/command-policy.ts'
import { createPolicy, type Policy, type PolicyQuestion } from '../../lib/safety/policy.ts'
import type { Target } from '../../lib/safety/tiers.ts'
import type { Command } from '../command.ts'
import { exit, type Io } from '../io.ts'

export const command: Command = {
  usage: ['< CALLS.jsonl'],
  options: {},
  words: 0,
  notes: [
    'In:  {"tool":"run_command","args":{"node":"pve","command":"df -h"}}',
    'Out: {"tier":"GREEN","verdict":"run","rule":"df","reason":"…"}',
    'Assumes a model at level 4, a cluster with quorum, and no protected objects.',
  ].join('\n'),
  async run(_args, io) {
    const judge = createPolicy({ shell: createCommandPolicy() })
    let hasInvalid = false
    for await (const lines of io.lines()) {
      const answers = lines.filter((line) => line.trim() !== '').map((line) => decide(judge, line))
      hasInvalid ||= answers.includes(INVALID_LINE)
      print(io, answers)
    }
    return hasInvalid ? exit.usage : exit.ok
  },
}

/** One write per batch of lines: a write per line is slow. */
const print = (io: Io, answers: string[]) => {
  if (answers.length > 0) io.out(answers.join('\n'))
}

const INVALID_LINE = JSON.stringify({
  tier: 'RED',
  verdict: 'refuse',
  rule: 'json',
  reason: 'This line is not a tool call in JSON: {"tool":…,"args":{…}}.',
})

const decide = (judge: Policy, line: string): string => {
  const call = parseCall(line)
  if (!call) return INVALID_LINE
  const { tier, verdict, rule, reason, next } = judge(question(call))
  return JSON.stringify({ tier, verdict, rule, reason, next })
}

type Call = { tool: string; args: Record<string, unknown> }

const parseCall = (line: string): Call | undefined => {
  try {
    const { tool, args = {} } = JSON.parse(line) as Partial<Call>
    const isObject = typeof args === 'object' && args !== null && !Array.isArray(args)
    return typeof tool === 'string' && isObject ? { tool, args } : undefined
  } catch {
    return undefined
  }
}

const question = ({ tool, args }: Call): PolicyQuestion => ({
  tool,
  args,
  targets: targetsOf(args),
  caller: { kind: 'machine', scope: 'operate' },
  context: {
    level: 4,
    tainted: false,
    quorate: true,
    protection: { of: () => undefined, protectedObjects: [], runsIn: [], edges: [] },
    readOnly: false,
    stopped: false,
    hour: 12,
  },
})

const targetsOf = ({ vmid, node }: Record<string, unknown>): Target[] => {
  const on = typeof node === 'string' ? { node } : {}
  if (typeof vmid === 'number' || typeof vmid === 'string')
    return [{ kind: 'guest', id: String(vmid), ...on }]
  return typeof node === 'string' ? [{ kind: 'node', id: node, ...on }] : []
}
