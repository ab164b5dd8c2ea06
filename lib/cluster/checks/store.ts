/** Added checks, what is learnt about each check, its hours and its outages, and the text of the status page. */
import type { CheckDefinition } from '../../base/config/checks.ts'
import type { Db } from '../../base/db/db.ts'
import type { CheckHour, CheckMemory, CheckOutage, StatusTexts } from './types.ts'

export const createCheckStore = (db: Db) => ({
  definitions: (): CheckDefinition[] =>
    db
      .all<{ definition: string }>('select definition from checks')
      .map(({ definition }) => JSON.parse(definition)),
  add(definition: CheckDefinition, by: string, at: number, isProvisional = false): void {
    db.run(
      'insert into checks (name, definition, made_by, made_at, is_provisional) values (?, ?, ?, ?, ?)',
      [definition.name, JSON.stringify(definition), by, at, Number(isProvisional)],
    )
  },
  listProvisional: (): string[] =>
    db
      .all<{ name: string }>('select name from checks where is_provisional')
      .map(({ name }) => name),
  /** Under a new name it keeps its history. */
  change(name: string, definition: CheckDefinition, isProvisional = false): void {
    const json = JSON.stringify(definition)
    db.run('update checks set name = ?, definition = ?, is_provisional = ? where name = ?', [
      definition.name,
      json,
      Number(isProvisional),
      name,
    ])
    for (const table of ['check_memory', 'check_hours', 'check_outages'])
      db.run(`update or replace ${table} set name = ? where name = ?`, [definition.name, name])
  },
  remove(name: string): void {
    for (const table of ['checks', 'check_memory', 'check_hours', 'check_outages'])
      db.run(`delete from ${table} where name = ?`, [name])
  },
  memoryOf: (name: string): string | undefined =>
    db.first<{ memory: string }>('select memory from check_memory where name = ?', [name])?.memory,
  remember(name: string, memory: CheckMemory): void {
    db.run('replace into check_memory (name, memory) values (?, ?)', [name, JSON.stringify(memory)])
  },
  /** The oldest first. */
  hours: (name: string, since: number): CheckHour[] =>
    db.all<CheckHour>(
      'select at, up, down, answers, ms from check_hours where name = ? and at >= ? order by at',
      [name, since],
    ),
  /** Sums for each day in UTC, the oldest first. */
  days: (name: string, until: number): CheckHour[] =>
    db.all<CheckHour>(
      `select min(at) as at, sum(up) as up, sum(down) as down, sum(answers) as answers, sum(ms) as ms
       from check_hours where name = ? and at < ? group by at / 86400000 order by 1`,
      [name, until],
    ),
  statusTexts: (): StatusTexts =>
    db.first<StatusTexts>('select title, note, noted_at as notedAt from status_page') ?? {
      title: '',
      note: '',
      notedAt: 0,
    },
  saveStatusTexts({ title, note, notedAt }: StatusTexts): void {
    db.run('replace into status_page values (1, ?, ?, ?)', [title, note, notedAt])
  },
  saveHour(name: string, { at, up, down, answers, ms }: CheckHour): void {
    db.run('replace into check_hours (name, at, up, down, answers, ms) values (?, ?, ?, ?, ?, ?)', [
      ...[name, at, up, down, answers, ms],
    ])
  },
  /** The newest first. */
  outages: (name: string, most: number): CheckOutage[] =>
    db.all<CheckOutage>(
      `select began_at as "from", ended_at as until, reason from check_outages
       where name = ? order by began_at desc limit ?`,
      [name, most],
    ),
  saveOutage(name: string, { from, until, reason }: CheckOutage): void {
    db.run('replace into check_outages (name, began_at, ended_at, reason) values (?, ?, ?, ?)', [
      name,
      from,
      until,
      reason,
    ])
  },
  sweep(before: number): number {
    db.run('delete from check_outages where ended_at < ?', [before])
    const { changes } = db.run('delete from check_hours where at < ?', [before])
    db.run(`delete from check_memory where name not in (select name from check_hours)
            and name not in (select name from checks) and json_extract(memory, '$.isPaused') is null`)
    return changes
  },
})
