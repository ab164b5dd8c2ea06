/**
 * Stores a memory entry. Entries from a tainted context become untrusted observations that expire
 * after a day, even if a person approved them: approval does not make the text true.
 */
import * as z from 'zod'
import { harmless } from '../../base/sanitize.ts'
import { defineActionTool, type PreparedAction, refusal, type ToolContext } from '../define-tool.ts'
import { PROPOSABLE_CHANGE } from '../presets.ts'
import type { Remembered } from './entries.ts'
import { rememberable } from './entries.ts'

const NAME = /^[\w.:@%+/-]{1,120}$/

export const remember = defineActionTool({
  name: 'remember',
  title: 'Store a memory entry',
  description:
    'Stores one sentence: a preference, fact, outcome or observation. It replaces an entry with the same subject and key.',
  topic: 'jarvis',
  proof: 'the memory has the entry',
  idempotent: true,
  rules: {
    tier: { lowest: 'YELLOW', highest: 'YELLOW', reason: 'a memory entry can be deleted' },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
    // The memory is not part of the cluster.
    exemptions: ['quorum', 'protection'],
  },
  words: {
    action: 'Remember {label}',
    button: 'Remember',
    event: 'remembering of',
    noun: 'Entry',
    doing: 'being stored',
    afterFailure: 'See /memory.',
  },
  tasks: [],
  input: () =>
    z.strictObject({
      text: z.string().min(1).max(1000),
      kind: z.enum(rememberable),
      about: z
        .string()
        .regex(NAME, 'expected a subject such as guest/303')
        .optional()
        .meta({ description: 'guest/303, node/pve …' }),
      key: z
        .string()
        .regex(NAME, 'expected a short word such as ip')
        .optional()
        .meta({ description: 'Property of the subject, such as ip.' }),
    }),
  key: () => 'memory/new',
  prepare: async (
    context,
    { text, kind, about, key },
    { by, askedBy, tainted },
  ): Promise<PreparedAction> => {
    const memory = requireMemory(context)
    const label = `${kind === 'outcome' || kind === 'observation' ? 'an' : 'a'} ${kind}${about ? ` about ${about}` : ''}`
    const own = by.kind === 'person' && askedBy === undefined
    let stored: Remembered | undefined
    return {
      label,
      targets: [],
      fingerprint: 'new',
      plan: {
        before: 'The memory does not have it, or it was not confirmed recently.',
        calls: [`remember as ${tainted ? 'untrusted, for one day' : kind}: ${harmless(text, 400)}`],
        expected: 'The memory has the entry.',
        showsCalls: true,
        undo: 'delete the entry',
      },
      whyNot: undefined,
      async run() {
        const source = askedBy ?? by.name
        const confidence = own ? 1 : 0.8
        stored = memory.remember({ tier: kind, text, about, key, source, confidence, tainted }, by)
        return { outcome: Promise.resolve({ result: 'ok' }) }
      },
      async readBack() {
        if (!stored) return { asExpected: false, text: 'The entry was not stored.' }
        const { id, tier } = memory.find(stored.entry.id)
        const was = stored.was === 'known' ? ' It was already known.' : ''
        const data = { id, tier, was: stored.was, replaced: stored.replaced?.id ?? null }
        return {
          asExpected: true,
          text: `Stored as memory entry ${id} (${tier}).${was}`,
          data,
        }
      },
    }
  },
})

export const requireMemory = ({ memory }: ToolContext): NonNullable<ToolContext['memory']> => {
  if (memory) return memory
  throw refusal('memory', 'conflict', 'Memory is disabled on this server.')
}
