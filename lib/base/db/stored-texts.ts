/** Goes through the texts of edits in all tables, for an upgrade and for a backup without secrets. */
import type { Db, SqlValue } from './db.ts'
import {
  changeTexts,
  FILE_TOOLS,
  isSealed,
  LOST_TEXT,
  SIGNS_OF_TEXTS,
  seal,
} from './sealed-texts.ts'

const COLUMNS = [
  { table: 'approvals', column: 'args' },
  { table: 'approvals', column: 'plan' },
  { table: 'actions', column: 'args' },
  { table: 'jobs', column: 'input' },
  { table: 'jobs', column: 'outer_job' },
  { table: 'job_steps', column: 'saved', keys: ['job', 'position'] },
  { table: 'known_fixes', column: 'fix' },
  { table: 'steps', column: 'args', isWhole: true },
  { table: 'steps', column: 'text', isWhole: true },
]

/** Returns the number of changed cells. The database of a backup can be older than a table. */
const changeStored = (db: Db, change: (text: string) => string): number => {
  let changes = 0
  for (const { table, column, keys = ['id'], isWhole } of COLUMNS) {
    if (!db.first('select 1 from pragma_table_info(?) where name = ?', [table, column])) continue
    const hasTool = !table.startsWith('job') && table !== 'known_fixes'
    const wanted = hasTool ? FILE_TOOLS : SIGNS_OF_TEXTS
    const tests = wanted.map(() => (hasTool ? 'tool = ?' : `instr(${column}, ?)`))
    const rows = db.all<Record<string, SqlValue> & { cell: string }>(
      `select ${keys}, ${column} as cell from ${table} where (${tests.join(' or ')}) and ${column} != ''`,
      wanted,
    )
    for (const row of rows) {
      const cell = isWhole ? change(row.cell) : changeTexts(row.cell, change)
      if (cell === row.cell) continue
      db.run(`update ${table} set ${column} = ? where (${keys}) = (${keys.map(() => '?')})`, [
        cell,
        ...keys.map((key) => row[key]),
      ])
      changes += 1
    }
  }
  return changes
}

/** 0.5.0 stored the texts as they are. SQL cannot encrypt, so this migration runs at each start. */
export const sealFormerTexts = (db: Db): void => {
  db.exec('pragma secure_delete = on')
  changeStored(db, (text) => (isSealed(text) || text === LOST_TEXT ? text : seal(db, text)))
  db.exec('pragma secure_delete = off')
}

/** The hashes of a request would let a password be guessed, and the request cannot run without its text. */
export const removeTexts = (copy: Db): void => {
  if (changeStored(copy, () => LOST_TEXT) === 0) return
  copy.exec(`update approvals set hash = '', state_hash = '', opened_hash = null where tool in ('guest_file_edit', 'guest_script');
    update approvals set state = 'void', ended_at = asked_at, ended_why = 'its text was not in the backup'
    where tool in ('guest_file_edit', 'guest_script') and state in ('open', 'approved')`)
}
