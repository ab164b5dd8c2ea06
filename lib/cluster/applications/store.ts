/** The table of what Jarvis remembers about the applications of each machine. */
import type { Db } from '../../base/db/db.ts'
import type { WriteBuffer } from '../../base/db/write-buffer.ts'
import type { ApplicationChoices } from './choices.ts'
import type { KnownId } from './ids.ts'
import type { ApplicationMember } from './types.ts'

export type MachineRecord = {
  members: readonly ApplicationMember[]
  ids: readonly KnownId[]
  choices?: ApplicationChoices | undefined
}

export type ApplicationStore = {
  read(object: string): MachineRecord
  /** Replaces these fields of the record, and writes only if that changes it. */
  save(object: string, fields: Partial<MachineRecord>): void
  remove(object: string): void
}

const EMPTY: MachineRecord = { members: [], ids: [] }

/** The first looks find the applications of hundreds of guests at once, so writes go through the buffer. */
export const createApplicationStore = (
  db: Db,
  buffer: Pick<WriteBuffer, 'add' | 'flush'>,
): ApplicationStore => {
  const rows = db.all<{ object: string; record: string }>('select * from machine_applications')
  const records = new Map<string, MachineRecord>(
    rows.map(({ object, record }) => [object, JSON.parse(record)]),
  )
  const read: ApplicationStore['read'] = (object) => records.get(object) ?? EMPTY
  return {
    read,
    save(object, fields) {
      const record = { ...read(object), ...fields }
      const text = JSON.stringify(record)
      if (text === JSON.stringify(read(object))) return
      records.set(object, record)
      buffer.add('insert or replace into machine_applications values (?, ?)', [object, text])
      // The next look would find the members again, but not what the owner has chosen.
      if (fields.choices) buffer.flush()
    },
    remove(object) {
      if (records.delete(object))
        buffer.add('delete from machine_applications where object = ?', [object])
    },
  }
}
