/**
 * What Jarvis remembers: facts, preferences, outcomes and conversations, each with source, age and
 * expiry. A tainted context can store only untrusted observations.
 */
import type { Clock } from '../../base/clock.ts'
import type { Db } from '../../base/db/db.ts'
import { messageOf } from '../../base/errors.ts'
import type { Log } from '../../base/log.ts'
import type { Editor, MemoryEntry, MemoryOfTools, MemoryTier } from '../../tools/memory/entries.ts'
import { ADVICE, createChanges } from './changes.ts'
import { type Consolidated, createConsolidate, type Summarise } from './consolidate.ts'
import {
  dropConversation,
  keepConversation,
  keepOutcome,
  type RememberedConversation,
  type RememberedOutcome,
} from './conversations.ts'
import { mayBeInvented } from './entry.ts'
import { renderEntries } from './markdown.ts'
import { candidates, fitBudget, type Recall, type Recalled, search, withPassage } from './recall.ts'
import { createMemoryStore, type MemoryPaging } from './store.ts'
import { tierNames, tiers, UNDO_MS } from './tiers.ts'
import { forgottenUntil } from './traces.ts'

export type MemoryEdit = {
  text?: string | undefined
  about?: string | undefined
  key?: string | undefined
}

export type Memory = MemoryOfTools & {
  /** Only for people. Tainted entries stay tainted. Throws `not-found`, `invalid`, `conflict`. */
  edit(id: number, change: MemoryEdit, who: Editor): MemoryEntry
  /**
   * Pinned entries are always recalled, never expire, and cannot be changed by machines. Throws
   * `conflict` for tainted ones.
   */
  pin(id: number, who: Editor): MemoryEntry
  unpin(id: number, who: Editor): MemoryEntry
  /** Confirms that the entry is still correct. */
  verify(id: number, who: Editor): MemoryEntry
  /**
   * Restores a deleted entry within 10 minutes. Throws `not-found`, or `conflict` if a newer entry
   * has replaced it.
   */
  restore(id: number): MemoryEntry
  /** The entries that it has replaced, newest first. */
  replacedBy(id: number): MemoryEntry[]
  /** Newest first. */
  list(page: MemoryPaging): MemoryEntry[]
  /** All current entries, by tier, newest first. */
  listAll(): MemoryEntry[]
  counts(): Record<MemoryTier, number>
  /** Deleted entries that can be restored, newest first. */
  forgotten(): MemoryEntry[]
  /** Entries for a prompt, as Markdown, with their taint. Counts as a use. */
  recall(question: string, request: Recall): Recalled
  /** These entries as Markdown, or all of them. Same format as `recall`. */
  asMarkdown(entries?: readonly MemoryEntry[]): string
  /** Stops a suggestion with this key, such as `backup-missing/guest/303`. */
  dismiss(advice: string, who: Editor): MemoryEntry
  isDismissed(advice: string): boolean
  /** Creates or updates the entry of a conversation. */
  keepConversation(said: RememberedConversation): MemoryEntry
  /** Keeps a cause and its cure longer than their conversation. */
  keepOutcome(outcome: RememberedOutcome): void
  /** What the conversation said up to this time (ms) was forgotten and must not be kept again. */
  forgottenUntil(conversation: number): number
  dropConversation(conversation: string | number): boolean
  /** Summarises expired conversations. Called by the schedule. */
  consolidate(): Promise<Consolidated>
  /** Deletes expired entries. Returns how many. */
  sweep(): number
  close(): void
}

export type MemoryOptions = {
  db: Db
  clock: Clock
  log: Log
  /** For dates in the Markdown. Default: UTC. */
  timeZone?: string | undefined
  /** A local model that summarises texts. Without it, a simple rule is used. */
  summarise?: Summarise | undefined
}

const MAX_RECALLED = 60
const MAX_LISTED = 200

export const createMemory = (options: MemoryOptions): Memory => {
  const { db, clock, log, timeZone = 'UTC' } = options
  const now = () => clock.now()
  const store = createMemoryStore({ db, now })
  const { consolidate } = createConsolidate({ ...options, store, timeZone })
  let cancelPurge = () => {}
  /** Deletes entries permanently when they can no longer be restored. */
  const schedulePurge = () => {
    const since = store.forgottenSince()
    cancelPurge()
    if (since === undefined) return
    cancelPurge = clock.after(Math.max(0, since + UNDO_MS - now()) + 1, () => {
      // Entries that could not be deleted are tried again every night.
      if (purge() > 0) schedulePurge()
    })
  }
  const purge = (): number => {
    try {
      return store.purge()
    } catch (error) {
      log.warn('memory: cannot delete forgotten entries', { reason: messageOf(error) })
      return 0
    }
  }

  const recall: Memory['recall'] = (
    question,
    { budgetTokens, standingTokens = 0, tainted = true, without },
  ) => {
    const all = candidates(store, question, now()).filter(
      (e) => (tainted || !e.tainted) && !mayBeInvented(e) && !without?.(e),
    )
    const isStanding = (e: MemoryEntry) => e.pinned || tiers[e.tier].isAlwaysRecalled
    const standing = fitBudget(all.filter(isStanding), standingTokens, timeZone)
    const best = all.slice(0, MAX_RECALLED).map((entry) => withPassage(entry, question))
    const ranked = new Set([...standing.entries, ...best])
    const recalled = fitBudget([...ranked], standing.tokens + budgetTokens, timeZone)
    const untrusted = recalled.entries.find((e) => e.tainted)
    recordUse(recalled.entries)
    return { ...recalled, tainted: untrusted !== undefined, taintedBy: untrusted?.source }
  }
  /** A database error, such as a full disk, must not prevent the recall. */
  const recordUse = (entries: readonly MemoryEntry[]) => {
    try {
      if (entries.length > 0) store.recordUse(entries.map((e) => e.id))
    } catch (error) {
      log.warn('memory: cannot record the use of an entry', { reason: messageOf(error) })
    }
  }

  const { requireEntry, ...changes } = createChanges({
    db,
    store,
    now,
    onDeleted: () => schedulePurge(),
  })

  // Handle entries that were deleted before the last restart.
  purge()
  schedulePurge()

  return {
    ...changes,
    find: requireEntry,
    replacedBy: (id) => store.listReplaced(requireEntry(id)),
    list: ({ limit, ...page }) =>
      store.list({ ...page, limit: Math.max(0, Math.min(MAX_LISTED, Math.floor(limit))) }),
    listAll,
    counts: () => store.counts(),
    forgotten: () => store.forgotten(),
    search: (question, limit, which) =>
      search(store, question, now(), MAX_LISTED)
        .filter((e) => which === 'all' || !mayBeInvented(e))
        .slice(0, limit),
    recall,
    asMarkdown: (entries) => renderEntries(entries ?? listAll(), timeZone),
    isDismissed: (advice) => store.findByKey('dismissal', ADVICE, advice) !== undefined,
    keepConversation: (said) => keepConversation({ db, store, now }, said),
    keepOutcome: (outcome) => keepOutcome({ db, store }, outcome),
    forgottenUntil: (conversation) => forgottenUntil(db, conversation),
    dropConversation(conversation) {
      const gone = dropConversation({ db, now }, conversation)
      if (gone) schedulePurge()
      return gone
    },
    consolidate,
    sweep: () => purge() + store.sweep(),
    close: () => cancelPurge(),
  }

  function listAll(): MemoryEntry[] {
    return tierNames.flatMap((tier) => store.list({ tier, limit: tiers[tier].maxEntries }))
  }
}
