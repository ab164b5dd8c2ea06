/** Turns each stored call of `guest_revert_change`, and each override of it, into one of `change_revert`. */
import { createHash } from 'node:crypto'
import type { Db } from '../db.ts'
import { rewriteJson, type StoredFields } from './rewrite-json.ts'

const FORMER = 'guest_revert_change'
const TODAY = 'change_revert'

const JSON_COLUMNS = [
  ['jobs', 'input'],
  ['jobs', 'left_behind'],
  ['incident_log', 'facts'],
  ['events', 'payload'],
  ['safety_settings', 'value'],
] as const

export const renameSettingsRevert = (db: Db): void => {
  // The job of a runbook resumes by the names of its steps.
  db.run(
    `update job_steps set name = replace(name, 'Revert a configuration change', 'Revert a change')
     where job in (select id from jobs where kind = 'runbook' and instr(input, ?))`,
    [FORMER],
  )
  for (const column of JSON_COLUMNS)
    rewriteJson(db, column, FORMER, (call) => {
      if (call.tool !== FORMER) return
      call.tool = TODAY
      if (call.args) call.args = argsOf(call.args as StoredFields)
    })
  // An announcement holds each call as a pair.
  rewriteJson(db, ['announced_repairs', 'change'], FORMER, (pair) => {
    if (pair[0] === FORMER) Object.assign(pair, [TODAY, argsOf(pair[1] as StoredFields)])
  })
  renameApprovals(db)
  for (const { id, args } of listCalls(db, 'actions'))
    db.run('update actions set tool = ?, args = ? where id = ?', [
      TODAY,
      JSON.stringify(argsOf(JSON.parse(args))),
      id,
    ])
  db.run('update machine_actions set tool = ? where tool = ?', [TODAY, FORMER])
}

/** The order of the arguments stays, because an announcement is compared as text. */
const argsOf = (args: StoredFields): StoredFields =>
  Object.fromEntries(
    Object.entries(args).map(([name, value]) =>
      name === 'change' ? ['changes', [value]] : [name, value],
    ),
  )

type Call = { id: number; args: string; target: string }

const listCalls = (db: Db, table: string): Call[] =>
  db.all<Call>(`select id, args, target from ${table} where tool = ?`, [FORMER])

/** An approval holds only for the call with its hash, which covers the sorted arguments, the target and the tool. */
const renameApprovals = (db: Db): void => {
  for (const { id, args: stored, target } of listCalls(db, 'approvals')) {
    const entries = Object.entries(argsOf(JSON.parse(stored)))
    const args = Object.fromEntries(entries.sort(([a], [b]) => (a < b ? -1 : 1)))
    const call = JSON.stringify({ args, target, tool: TODAY })
    db.run(
      `update approvals set tool = ?, args = ?, hash = ?,
         plan = json_set(plan, '$.needsOnlyOperate', json('true')) where id = ?`,
      [TODAY, JSON.stringify(args), createHash('sha256').update(call).digest('hex'), id],
    )
  }
}
