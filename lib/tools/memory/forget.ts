/**
 * Deletes a memory entry. RED, because a manipulated model could otherwise erase what protects you.
 */

import * as z from 'zod'
import { toAppError } from '../../base/errors.ts'
import { keyOf } from '../../base/keys.ts'
import { harmless } from '../../base/sanitize.ts'
import { defineActionTool, type PreparedAction } from '../define-tool.ts'
import { PROPOSABLE_CHANGE } from '../presets.ts'
import { requireMemory } from './remember.ts'

const KEPT =
  'The audit log keeps the text of entries that a tool has stored, and conversations keep their messages until you delete them.'

export const forget = defineActionTool({
  name: 'forget',
  title: 'Delete a memory entry',
  description: 'Deletes one memory entry by its number from memory_search.',
  topic: 'jarvis',
  proof: 'the memory no longer has the entry',
  idempotent: true,
  rules: {
    tier: { lowest: 'RED', highest: 'RED', reason: 'a deleted memory entry is lost' },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
    // The memory is not part of the cluster.
    exemptions: ['quorum', 'protection'],
  },
  words: {
    action: 'Forget {label}',
    button: 'Forget',
    event: 'forgetting of',
    noun: 'Deletion',
    doing: 'being deleted',
    afterFailure: 'See /memory.',
  },
  tasks: [],
  input: () => z.strictObject({ id: z.int().min(1).meta({ description: 'Number of the entry.' }) }),
  key: ({ id }) => keyOf('memory', id),
  prepare: async (context, { id }, { by }): Promise<PreparedAction> => {
    const memory = requireMemory(context)
    const { tier, text, source, madeAt, edited, pinned } = memory.find(id)
    const label = `memory entry ${id}`
    return {
      label,
      targets: [],
      fingerprint: [id, madeAt, edited?.at ?? '', pinned?.at ?? ''].join('|'),
      plan: {
        before: `It is stored as ${tier}, from ${harmless(source, 60)}${pinned ? `, pinned by ${harmless(pinned.by, 60)}` : ''}.`,
        calls: [`forget ${id}: ${harmless(text, 400)}`],
        expected: 'The memory no longer has it.',
        undo: 'restore it on /memory within 10 minutes',
        goes: `This is deleted: ${harmless(text, 400)}`,
        stays: 'Other entries, except summaries that repeat it; the audit log; conversations',
      },
      whyNot: undefined,
      async run() {
        memory.forget(id, by)
        return { outcome: Promise.resolve({ result: 'ok' }) }
      },
      async readBack() {
        try {
          memory.find(id)
        } catch (thrown) {
          if (toAppError(thrown).kind === 'not-found')
            return { asExpected: true, text: `${label} is deleted. ${KEPT}`, data: { id } }
          throw thrown
        }
        return { asExpected: false, text: `${label} still exists.` }
      },
    }
  },
})
