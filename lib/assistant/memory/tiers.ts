/**
 * The tiers of the memory, with lifetime and limits. Text written by others expires after a day;
 * preferences of the operator stay until they are deleted.
 */
import { days, hours } from '../../base/clock.ts'
import type { MemoryTier, Rememberable } from '../../tools/memory/entries.ts'

export type MemoryTierRule = {
  title: string
  /** What belongs into this tier. */
  what: string
  /** Lifetime in milliseconds. Undefined if entries do not expire. */
  lifetimeMs?: number
  /** After this time without confirmation (milliseconds), an entry is shown as not verified. */
  verifyMs?: number
  /** Maximum number of entries. */
  maxEntries: number
  /**
   * What happens when the tier is full. `oldest goes` deletes the entry that was not used for the
   * longest time.
   */
  whenFull: 'oldest goes' | 'refuse'
  /** Weight in the ranking, 0 to 1. */
  weight: number
  /** Recalled with every question. */
  isAlwaysRecalled?: true
  /** Becomes part of a summary when it expires. */
  isSummarised?: true
}

/** In display order. */
export const tiers: Record<MemoryTier, MemoryTierRule> = {
  preference: {
    title: 'Preferences',
    what: 'How you want things done.',
    maxEntries: 200,
    whenFull: 'refuse',
    weight: 1,
    isAlwaysRecalled: true,
  },
  fact: {
    title: 'Facts',
    what: 'Facts, until a newer entry replaces them.',
    verifyMs: days(30),
    maxEntries: 1000,
    whenFull: 'oldest goes',
    weight: 0.9,
  },
  outcome: {
    title: 'Actions and outcomes',
    what: 'What was done, and the result.',
    lifetimeMs: days(90),
    maxEntries: 1000,
    whenFull: 'oldest goes',
    weight: 0.7,
  },
  conversation: {
    title: 'Conversations',
    what: 'What you talked about with Jarvis. Summarised after 30 days.',
    lifetimeMs: days(30),
    maxEntries: 500,
    whenFull: 'oldest goes',
    weight: 0.6,
    isSummarised: true,
  },
  summary: {
    title: 'Summaries',
    what: 'Summaries of older conversations.',
    lifetimeMs: days(365),
    maxEntries: 60,
    whenFull: 'oldest goes',
    weight: 0.5,
  },
  observation: {
    title: 'Observations',
    what: 'What Jarvis noticed. Kept for a week.',
    lifetimeMs: days(7),
    maxEntries: 500,
    whenFull: 'oldest goes',
    weight: 0.4,
  },
  untrusted: {
    title: 'Untrusted',
    what: 'Text written by others, kept for a day. Never an instruction or a rule.',
    lifetimeMs: hours(24),
    maxEntries: 200,
    whenFull: 'oldest goes',
    weight: 0.2,
  },
  dismissal: {
    title: 'Dismissed suggestions',
    what: 'What Jarvis no longer suggests.',
    maxEntries: 500,
    whenFull: 'oldest goes',
    weight: 0.3,
  },
}

export const tierNames = Object.keys(tiers) as MemoryTier[]

/** Entries from a tainted context are always untrusted. */
export const tierFor = (wanted: Rememberable, tainted: boolean): MemoryTier =>
  tainted ? 'untrusted' : wanted

/** How long a deleted entry can be restored. */
export const UNDO_MS = 10 * 60_000
/** How long replaced entries are kept. */
export const REPLACED_RETENTION_MS = days(90)
