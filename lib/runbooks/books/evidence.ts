import { parseKey } from '../../base/keys.ts'
import type { Runbook } from '../types.ts'

export const addCrashEvidence: Runbook = {
  name: 'crash-evidence',
  title: 'Switch crash evidence on',
  when: 'A node logs the same for a crash and a shutdown. Starts by itself only with repairs.crashEvidence.',
  kinds: ['node.no-evidence'],
  tools: ['crash_evidence'],
  steps: ({ object }) => [{ tool: 'crash_evidence', args: { node: parseKey(object).ref } }],
}
