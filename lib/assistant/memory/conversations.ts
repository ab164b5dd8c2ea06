/** Keeps one memory entry per conversation, updated while it continues. */

import type { Db } from '../../base/db/db.ts'
import { AppError } from '../../base/errors.ts'
import type { MemoryEntry } from '../../tools/memory/entries.ts'
import { CHECKED, cleanText, isSubject } from './entry.ts'
import type { MemoryStore } from './store.ts'

export type RememberedConversation = {
  /** Id of the conversation: letters, digits, `-`, `_`. */
  conversation: string | number
  title: string
  /** A summary in a few sentences. */
  text: string
  /** The conversation has read text written by others. Stays true once set. */
  tainted: boolean
}

const KEY = `conversation${CHECKED}`

const subjectOf = (conversation: string | number): string => {
  const about = `conversation/${conversation}`
  if (isSubject(about)) return about
  throw new AppError('invalid', 'This is not the id of a conversation.')
}

export const keepConversation = (
  { db, store, now }: { db: Db; store: MemoryStore; now: () => number },
  conversation: RememberedConversation,
): MemoryEntry => {
  const about = subjectOf(conversation.conversation)
  const text = cleanText(
    conversation.title ? `${conversation.title}: ${conversation.text}` : conversation.text,
  )
  return db.tx(() => {
    const old = store.findByKey('conversation', about, KEY)
    const tainted = conversation.tainted || old?.tainted === true
    const confidence = tainted ? 0.3 : 0.8
    if (!old)
      return store.insert({
        tier: 'conversation',
        text,
        about,
        key: KEY,
        source: about,
        confidence,
        tainted,
        madeBy: 'jarvis',
      })
    // Tainted entries cannot be pinned.
    db.run(
      `update memories set text = ?1, tainted = ?2, confidence = ?3, checked_at = ?4, expires_at = ?5,
         pinned_at = case when ?2 then null else pinned_at end,
         pinned_by = case when ?2 then null else pinned_by end where id = ?6`,
      [text, tainted, confidence, now(), store.expiryOf('conversation'), old.id],
    )
    return store.find(old.id)!
  })
}

/** A cause and its cure. `key` tells several of one conversation apart. */
export type RememberedOutcome = Omit<RememberedConversation, 'title'> & { key: string }

/** Text of others never becomes an outcome: it is kept as a tainted summary. */
export const keepOutcome = (
  { db, store }: { db: Db; store: MemoryStore },
  { conversation, text, tainted, ...outcome }: RememberedOutcome,
): void => {
  const key = `${outcome.key}${CHECKED}`
  const about = subjectOf(conversation)
  const tier = tainted ? 'summary' : 'outcome'
  const origin = { source: about, madeBy: 'jarvis', tainted, confidence: tainted ? 0.3 : 0.8 }
  db.tx(() => {
    if (!store.findByKey(tier, about, key))
      store.insert({ tier, about, key, text: cleanText(text), ...origin })
  })
}

/** Deletes the entries of a deleted conversation. Returns whether there was one. */
export const dropConversation = (
  { db, now }: { db: Db; now: () => number },
  conversation: string | number,
): boolean =>
  db.run(
    `update memories set forgotten_at = ?, forgotten_by = 'its deletion'
     where about = ? and forgotten_at is null`,
    [now(), subjectOf(conversation)],
  ).changes > 0
