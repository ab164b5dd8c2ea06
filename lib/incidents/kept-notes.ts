/**
 * What people learnt from an incident, kept on its object for the next time. Not part of the memory,
 * where entries expire and models may replace them.
 */
import type { Clock } from '../base/clock.ts'
import type { Db } from '../base/db/db.ts'
import { AppError } from '../base/errors.ts'
import { clean } from '../base/log.ts'
import type { Incident } from './store.ts'

export type KeptNote = Pick<Incident, 'object' | 'kind' | 'name' | 'says'> & {
  id: number
  text: string
  /** Where it was written; null once that incident is deleted. */
  incident: number | null
  madeBy: string
  /** In ms since 1970. */
  madeAt: number
}

export type KeptNotes = {
  /** The same text is kept once. Throws `invalid` for an empty one, `conflict` if there are too many. */
  keep(incident: Incident, text: string, by: string): void
  /** All notes on an object such as `guest/303`, the newest first. */
  on(object: string): KeptNote[]
  /** The notes for this kind of problem on this object, the newest first. */
  about(problem: Pick<Incident, 'object' | 'kind'>): KeptNote[]
  /** Returns the deleted note. Throws `not-found`. */
  remove(id: number): KeptNote
}

/** All notes about a problem must fit into one alert. */
const MAX_NOTES = 5
const SELECT =
  'select id, object, kind, name, says, text, incident, made_by madeBy, made_at madeAt from kept_notes'

export const createKeptNotes = ({
  db,
  clock,
}: {
  db: Db
  clock: Pick<Clock, 'now'>
}): KeptNotes => {
  const on: KeptNotes['on'] = (object) =>
    db.all<KeptNote>(`${SELECT} where object = ? order by id desc`, [object])
  const about: KeptNotes['about'] = ({ object, kind }) =>
    on(object).filter((note) => note.kind === kind)
  return {
    on,
    about,
    keep({ id, object, kind, name, says }, given, by) {
      const text = clean(given).trim()
      if (!text) throw new AppError('invalid', 'The note is empty.')
      const kept = about({ object, kind })
      if (kept.some((note) => note.text === text)) return
      if (kept.length >= MAX_NOTES)
        throw new AppError('conflict', `This problem has ${MAX_NOTES} notes already.`, {
          next: 'Delete one of them first.',
        })
      db.run(
        `insert into kept_notes (object, kind, name, says, text, incident, made_by, made_at)
         values (?, ?, ?, ?, ?, ?, ?, ?)`,
        [object, kind, name, says, text, id, by, clock.now()],
      )
    },
    remove(id) {
      const note = db.first<KeptNote>(`${SELECT} where id = ?`, [id])
      if (!note) throw new AppError('not-found', 'There is no such note.')
      db.run('delete from kept_notes where id = ?', [id])
      return note
    },
  }
}
