/**
 * Changes memory entries. A person may do everything. A machine may only add and delete entries,
 * and never change those that a person has pinned.
 */

import type { Db } from '../../base/db/db.ts'
import { AppError } from '../../base/errors.ts'
import type { Remembered } from '../../tools/memory/entries.ts'
import { type Editor, type MemoryEntry, rememberable } from '../../tools/memory/entries.ts'
import { cleanText, findErrors, isKey, validateEntry } from './entry.ts'
import type { Memory } from './memory.ts'
import type { MemoryStore } from './store.ts'
import { tierFor } from './tiers.ts'
import { forgetTraces, restoreTraces } from './traces.ts'

export const ADVICE = 'advice'

type Options = {
  db: Db
  store: MemoryStore
  now: () => number
  /** Called when an entry waits to be deleted permanently. */
  onDeleted: () => void
}

export const createChanges = ({ db, store, now, onDeleted }: Options) => {
  const requireEntry = (id: number): MemoryEntry => {
    const entry = Number.isSafeInteger(id) ? store.findCurrent(id) : undefined
    if (entry) return entry
    throw new AppError('not-found', 'This memory entry does not exist.', {
      next: 'It may have been deleted or have expired.',
    })
  }
  const update = (
    id: number,
    what: string,
    params: (string | number | null | undefined)[],
  ): MemoryEntry => {
    db.run(`update memories set ${what} where id = ?`, [...params, id])
    return store.find(id)!
  }
  const confirm = (old: MemoryEntry, confidence: number): MemoryEntry =>
    update(
      old.id,
      'checked_at = ?, confidence = max(confidence, ?), expires_at = ?',
      // Reading text written by others again does not extend its life.
      [now(), confidence, old.tainted ? old.expiresAt : store.expiryOf(old.tier)],
    )

  const remember: Memory['remember'] = (wanted, who) => {
    const fields = validateEntry(wanted)
    const tier = tierFor(wanted.tier, wanted.tainted)
    const { about, key, text } = fields
    return db.tx((): Remembered => {
      const old =
        about && key ? store.findByKey(tier, about, key) : store.findSame(tier, about, text)
      if (old?.text === text) return { entry: confirm(old, fields.confidence), was: 'known' }
      if (old) {
        requireMayChange(old, who)
        update(old.id, 'replaced_at = ?, replaced_by = 0', [now()])
      }
      const entry = store.insert({ ...fields, tier, madeBy: who.name })
      if (!old) return { entry, was: 'new' }
      const replaced = update(old.id, 'replaced_by = ?', [entry.id])
      const { pinned } = old
      return {
        entry: pinned
          ? update(entry.id, 'pinned_at = ?, pinned_by = ?', [pinned.at, pinned.by])
          : entry,
        was: 'new',
        replaced,
      }
    })
  }

  const edit: Memory['edit'] = (id, change, who) =>
    db.tx(() => {
      const old = requireEntry(id)
      // Only people may edit: a tainted machine could otherwise change what a person said.
      if (who.kind !== 'person')
        throw new AppError('conflict', 'Only a person can edit memory entries.')
      const text = change.text === undefined ? old.text : cleanText(change.text)
      const hasSubject = !old.tainted && (rememberable as readonly string[]).includes(old.tier)
      const { about, key } = hasSubject
        ? { about: fieldValue(change.about, old.about), key: fieldValue(change.key, old.key) }
        : old
      const mistakes = findErrors({ about, key })
      if (hasSubject && Object.keys(mistakes).length > 0)
        throw new AppError('invalid', 'The memory entry is invalid.', {
          details: mistakes,
          code: 'wrong-fields',
        })
      const holder = about && key ? store.findByKey(old.tier, about, key) : undefined
      if (holder && holder.id !== id)
        throw new AppError('conflict', `There is already an entry for ${key} of ${about}.`, {
          next: 'Edit or delete that entry first.',
        })
      return update(
        id,
        'text = ?, about = ?, key = ?, edited_at = ?, edited_by = ?, checked_at = ?',
        [text, about, key, now(), who.name, now()],
      )
    })

  const pin: Memory['pin'] = (id, who) => {
    const old = requireEntry(id)
    if (old.tainted)
      throw new AppError('conflict', 'Untrusted entries cannot be pinned.', {
        next: 'If it is true, add it in your own words.',
      })
    return old.pinned ? old : update(id, 'pinned_at = ?, pinned_by = ?', [now(), who.name])
  }

  const unpin: Memory['unpin'] = (id, who) => {
    const old = requireEntry(id)
    requireMayChange(old, who)
    return old.pinned
      ? update(id, 'pinned_at = null, pinned_by = null, expires_at = ?', [store.expiryOf(old.tier)])
      : old
  }

  const forget: Memory['forget'] = (id, who) => {
    requireMayChange(requireEntry(id), who)
    const gone = db.tx(() => {
      const entry = update(id, 'forgotten_at = ?, forgotten_by = ?', [now(), who.name])
      forgetTraces(db, entry, who, now())
      return entry
    })
    onDeleted()
    return gone
  }

  const restore: Memory['restore'] = (id) =>
    db.tx(() => {
      const old = store.forgotten().find((e) => e.id === id)
      if (!old)
        throw new AppError('not-found', 'This entry can no longer be restored.', {
          next: 'Add it again.',
        })
      if (old.about && old.key && store.findByKey(old.tier, old.about, old.key))
        throw new AppError('conflict', 'A newer entry has replaced it.')
      restoreTraces(db, old)
      return update(id, 'forgotten_at = null, forgotten_by = null', [])
    })

  const verify: Memory['verify'] = (id, who) => {
    const old = requireEntry(id)
    if (who.kind === 'machine' && old.tainted)
      throw new AppError('conflict', 'A machine cannot verify untrusted entries.')
    return update(id, 'checked_at = ?', [now()])
  }

  const dismiss: Memory['dismiss'] = (advice, who) => {
    if (!isKey(advice)) throw new AppError('invalid', 'This is not the key of a suggestion.')
    return db.tx(() => {
      const old = store.findByKey('dismissal', ADVICE, advice)
      if (old) return confirm(old, 1)
      return store.insert({
        tier: 'dismissal',
        text: `Do not suggest again: ${advice}`,
        about: ADVICE,
        key: advice,
        source: who.name,
        confidence: 1,
        tainted: false,
        madeBy: who.name,
      })
    })
  }

  return { requireEntry, remember, edit, pin, unpin, verify, forget, restore, dismiss }
}

/** Throws `conflict` if a machine tries to change an entry that a person has pinned. */
const requireMayChange = (entry: MemoryEntry, who: Editor) => {
  if (!entry.pinned || who.kind === 'person') return
  throw new AppError('conflict', `${entry.pinned.by} pinned this entry.`, {
    next: 'Only a person can change pinned entries.',
  })
}

/** An empty form field removes the old value. */
const fieldValue = (request: string | undefined, was: string | undefined): string | undefined =>
  request === undefined ? was : request.trim() || undefined
