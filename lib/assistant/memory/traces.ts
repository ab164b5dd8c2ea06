/** Forgets what Jarvis has written itself about a forgotten entry: summaries and outcomes. */
import type { Db } from '../../base/db/db.ts'
import type { Editor, MemoryEntry } from '../../tools/memory/entries.ts'
import { usefulWords } from './recall.ts'

/** A passage repeats an entry if it has this share of its words. Models rephrase. */
const SHARE = 0.7

const repeats = (text: string, words: ReadonlySet<string>): boolean => {
  const all = usefulWords(text)
  const passageAt = (i: number) => all.slice(i, i + 2 * words.size).filter((w) => words.has(w))
  return all.some((word, i) => words.has(word) && new Set(passageAt(i)).size >= SHARE * words.size)
}

const causeOf = ({ id }: MemoryEntry) => `the deletion of entry ${id}`

/** Call in the transaction that has forgotten the entry. Machines leave pinned entries alone. */
export const forgetTraces = (db: Db, entry: MemoryEntry, who: Editor, now: number): void => {
  const words = new Set(usefulWords(entry.text))
  const written = db.all<{ id: number; text: string; about: string }>(
    `select id, text, about from memories
     where about like 'conversation%' and forgotten_at is null and (? or pinned_at is null)`,
    [who.kind === 'person'],
  )
  // A summary is not the source of other summaries, however similar they are.
  const traces = entry.about?.startsWith('conversation')
    ? []
    : written.filter(({ text }) => repeats(text, words))
  for (const { id } of traces)
    db.run('update memories set forgotten_at = ?, forgotten_by = ? where id = ?', [
      now,
      causeOf(entry),
      id,
    ])
  for (const { about } of [entry, ...traces])
    if (about?.startsWith('conversation/'))
      db.run('insert or replace into memory_cutoffs (about, at) values (?, ?)', [about, now])
}

/** Leaves out those that a newer summary has replaced. */
export const restoreTraces = (db: Db, entry: MemoryEntry): void =>
  void db.run(
    'update or ignore memories set forgotten_at = null, forgotten_by = null where forgotten_by = ?',
    [causeOf(entry)],
  )

/** Milliseconds since 1970; 0 if nothing of the conversation was forgotten. */
export const forgottenUntil = (db: Db, conversation: number): number =>
  db.first<{ at: number }>('select at from memory_cutoffs where about = ?', [
    `conversation/${conversation}`,
  ])?.at ?? 0
