/** Gives old actions, jobs and limits the fields and the names that they have today. */
import type { Db } from '../db.ts'
import { rewriteJson, type StoredFields } from './rewrite-json.ts'

export const rewriteOldWork = (db: Db): void => {
  addFacts(db, 'actions', factsOfAction)
  addFacts(db, 'jobs', factsOfJob)
  db.run(
    `update job_steps set facts = '{"hasFailed":true}' where facts is null and text glob 'failed:*'`,
  )
  for (const [tool, former, today] of TITLES)
    db.run(
      `update job_steps set name = replace(name, :former, :today)
       where (job, name) in (
         select jobs.id, (step.key + 1) || '. ' || :former from jobs, json_each(input, '$.steps') as step
         where kind = 'runbook' and step.value ->> 'tool' = :tool)`,
      { tool, former, today },
    )
  rewriteJson(db, ['safety_settings', 'value'], 'Deeds"', (limits) => {
    limits.nodeActions ??= limits.nodeDeeds
    limits.sameActions ??= limits.sameDeeds
    delete limits.nodeDeeds
    delete limits.sameDeeds
  })
}

type Row = { id: number; text: string; state: string; kind?: string; left_behind?: string | null }

/** Up to schema 52, these facts were stored only in sentences. */
const addFacts = (db: Db, table: string, factsOf: (row: Row) => StoredFields): void => {
  const rows = db.all<Row>(`select * from ${table} where facts is null and state != 'running'`)
  for (const row of rows) {
    const facts = JSON.stringify(factsOf({ ...row, text: row.text ?? '' }))
    db.run(`update ${table} set facts = ? where id = ?`, [facts, row.id])
  }
}

const factsOfAction = ({ text }: Row): StoredFields => {
  const job = / See \/jobs\/(\d+)\.$/.exec(text)?.[1]
  if (job) return { job: Number(job) }
  const doubt = text.split(': The task succeeded, but: ')[1]
  return doubt ? { seen: doubt, isInDoubt: true } : { seen: /^[\w -]+ done: (.*)/s.exec(text)?.[1] }
}

const factsOfJob = ({ kind, state, text, left_behind }: Row): StoredFields => {
  if (text.startsWith('Jarvis was restored from a backup')) return { code: 'restored' }
  if (text.endsWith('The problem persists.')) return { code: 'persists' }
  // A restore test without a result offered to be repeated.
  const hasResult = kind === 'restore-test' && !left_behind?.includes('"followUp"')
  return hasResult && state === 'failed' ? { code: 'bad-backup' } : {}
}

/** The job of a runbook resumes by the names of its steps, which contain the titles of their tools. */
const TITLES: readonly [tool: string, former: string, today: string][] = [
  ['guest_reboot', 'Restart a guest', 'Reboot a guest'],
  ['guest_stop', 'Force a guest off', 'Force stop a guest'],
  ['node_reboot', 'Restart a node', 'Reboot a node'],
  ['guest_memory_raise', 'Give a guest more memory', 'Increase the memory of a guest'],
  ['guest_disk_grow', 'Make the disk of a container larger', 'Resize the disk of a guest'],
  ['journal_trim', 'Trim the log of a node', 'Vacuum the journal of a node'],
  ['time_sync', 'Set the clock of a node', 'Sync the clock of a node'],
  [
    'certificate_restore',
    'Make a new cluster certificate for a node',
    'Regenerate the certificate of a node',
  ],
  ['offload_off', 'Switch the offloading of a network card off', 'Disable NIC offloading'],
  [
    'bridge_allow',
    'Let guests through the firewall of Docker',
    'Allow guest traffic in the Docker firewall',
  ],
  ['usb_reset', 'Plug a USB disk in again by software', 'Reset a USB disk'],
  ['share_release', 'Release a share that does not answer', 'Unmount a hung share'],
  ['crash_evidence', 'Switch crash evidence on or off', 'Enable or disable crash evidence'],
  ['claude_dispatch', 'Let Claude Code work', 'Run Claude Code'],
  ['change_revert', 'Revert a change in a guest', 'Revert a change'],
  ['guest_file_edit', 'Edit a file in a guest', 'Edit a file of a guest or node'],
  ['guest_unit_restart', 'Restart a service in a guest', 'Restart the service of an application'],
  ['guest_docker_start', 'Start a Docker container in a guest', 'Start a Docker container'],
  ['guest_docker_stop', 'Stop a Docker container in a guest', 'Stop a Docker container'],
  ['guest_docker_restart', 'Restart a Docker container in a guest', 'Restart a Docker container'],
]
