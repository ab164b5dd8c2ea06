/** Masks secrets in a copy of the database, for a backup without them. */
import { createHash } from 'node:crypto'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { valueWithoutSecrets, withoutSecrets } from '../mask/mask.ts'
import { removePlainAppSecrets } from './app-secrets.ts'
import type { Db, SqlValue } from './db.ts'
import { schemaVersion } from './migrate.ts'
import { removeTexts } from './stored-texts.ts'

/**
 * Columns that record what was typed or answered. Settings, notes and the input of jobs must stay exact to
 * work after a restore, and the audit log to keep its chain.
 */
const HISTORY: Record<string, readonly string[]> = {
  actions: ['args', 'label', 'text', 'facts'],
  alert_channels: ['error'],
  alerts: ['subject', 'text', 'html', 'error'],
  approvals: ['args', 'label', 'plan', 'reason', 'ended_why'],
  claude_output: ['line'],
  claude_questions: ['input', 'why', 'answer'],
  claude_runs: ['options', 'text', 'warning'],
  conversation_words: ['text'],
  conversations: ['title'],
  // Before schema 15, the names of actions and conversation_words.
  deeds: ['args', 'label', 'text'],
  talk_words: ['text'],
  events: ['payload'],
  incident_log: ['text', 'facts'],
  incidents: ['evidence', 'words'],
  job_log: ['text'],
  job_steps: ['text'],
  jobs: ['text'],
  steps: ['text', 'args'],
  turns: ['question', 'why'],
}
/** Between two parts the server does other work. */
const ROWS_PER_PART = 200

export const maskCopy = async (db: Db): Promise<void> => {
  // Otherwise the old text would stay in free parts of the file.
  db.exec('pragma secure_delete = on; pragma synchronous = off')
  removeTexts(db)
  removePlainAppSecrets(db)
  let changes = 0
  for (const [table, columns] of Object.entries(HISTORY))
    changes += await maskTable(db, table, columns)
  // An index of words keeps deleted ones until it is merged.
  for (const index of ['conversation_words', 'talk_words'])
    if (changes > 0 && hasTable(db, index))
      db.exec(`insert into ${index} (${index}) values ('optimize')`)
  if (hasTable(db, 'alert_channels')) maskOldChannels(db)
  if (hasTable(db, 'checks')) maskChecks(db)
  db.exec('pragma synchronous = full')
}

const hasTable = (db: Db, name: string): boolean =>
  db.first('select 1 from sqlite_schema where name = ?', [name]) !== undefined

/** Until its first start with this program, a database has topics of ntfy, and before schema 38 addresses in errors. */
const maskOldChannels = (db: Db): void => {
  db.exec(`update alert_channels set settings = json_remove(settings, '$.topic')`)
  if (schemaVersion(db) < 38)
    db.exec(`update alert_channels set error = '***' where error is not null;
      update alerts set error = '***' where error is not null`)
}

/** Such a check waits for its owner after a restore. A push URL keeps working, by the digest of its token. */
const maskChecks = (db: Db): void => {
  for (const row of db.all<{ name: string; definition: string }>('select * from checks')) {
    const { headers, body, login, ...check } = JSON.parse(row.definition)
    if (headers || body || login || /^[^#]*\?./s.test(check.http ?? '')) check.lacksSecrets = true
    for (const key of ['http', 'tcp', 'certificate', 'server'])
      check[key] = check[key]?.replace(/[?#].*/s, '')
    db.run('update checks set definition = ? where name = ?', [JSON.stringify(check), row.name])
  }
  for (const row of db.all<{ name: string; memory: string }>('select * from check_memory')) {
    const { token, ...memory } = JSON.parse(row.memory)
    if (!token) continue
    memory.tokenDigest = createHash('sha256').update(token).digest('hex')
    db.run('update check_memory set memory = ? where name = ?', [JSON.stringify(memory), row.name])
  }
}

/** Returns the number of changed cells. */
const maskTable = async (db: Db, table: string, wanted: readonly string[]): Promise<number> => {
  const all = db.all<{ name: string; pk: number }>(
    'select name, pk from pragma_table_info(?) order by pk',
    [table],
  )
  const columns = wanted.filter((column) => all.some(({ name }) => name === column))
  if (columns.length === 0) return 0
  const primary = all.filter(({ pk }) => pk > 0).map(({ name }) => name)
  const keys = primary.length > 0 ? primary : ['rowid']
  const compared = (sign: string) => `(${keys}) ${sign} (${keys.map(() => '?')})`
  let changes = 0
  for (let last: SqlValue[] = []; ; await nextTurn()) {
    const rows: Record<string, SqlValue>[] = db.all(
      `select ${[...keys, ...columns]} from ${table} ${last.length > 0 ? `where ${compared('>')}` : ''}
       order by ${keys} limit ${ROWS_PER_PART}`,
      last,
    )
    if (rows.length === 0) return changes
    for (const row of rows) {
      last = keys.map((key) => row[key])
      for (const column of columns) {
        const cell = row[column]
        const shown = typeof cell === 'string' ? maskedCell(cell) : cell
        if (shown === cell) continue
        db.run(`update ${table} set ${column} = ? where ${compared('=')}`, [shown, ...last])
        changes += 1
      }
    }
  }
}

/** JSON stays valid. */
const maskedCell = (text: string): string => {
  if (!/^[{["]/.test(text)) return withoutSecrets(text)
  try {
    const value: unknown = JSON.parse(text)
    const shown = JSON.stringify(valueWithoutSecrets(value))
    return shown === JSON.stringify(value) ? text : shown
  } catch {
    return withoutSecrets(text)
  }
}
