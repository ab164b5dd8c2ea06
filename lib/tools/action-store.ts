/**
 * Stores actions: a row is written before anything runs and closed with the outcome. An open row
 * locks its target, so two actions on one guest cannot run at once.
 */

import type { Clock } from '../base/clock.ts'
import { days } from '../base/clock.ts'
import type { Db } from '../base/db/db.ts'
import { parseSealed, sealJson } from '../base/db/sealed-texts.ts'
import { quotesFile } from '../base/hidden-commands.ts'
import { asWork, type Job } from '../base/job.ts'
import type { Requester } from '../base/requester.ts'
import type { ActionFacts } from '../base/sentences/facts.ts'
import type { Upid } from '../cluster/proxmox/types.ts'
import type { AuditLog } from '../safety/audit/audit-log.ts'
import { auditOutcome } from '../safety/audit/job-ends.ts'
import type { Tier } from '../safety/tiers.ts'

export type ActionState = 'running' | 'done' | 'warnings' | 'failed' | 'stopped' | 'unknown'

export type Action = ActionFacts & {
  id: number
  tool: string
  args: Record<string, unknown>
  /** `guest/303` */
  target: string
  /** `303 homeassistant` */
  label: string
  who: string
  whoKind: Requester['kind']
  upid?: Upid | undefined
  state: ActionState
  text?: string | undefined
  tier?: Tier | undefined
  /** The approval that allowed it, and who requested that approval. */
  approval?: number | undefined
  askedBy?: string | undefined
  /** Milliseconds since 1970. */
  startedAt: number
  endedAt?: number | undefined
  /** It is never stored, and set only for the requester. */
  output?: string | undefined
}

export type NewAction = Pick<
  Action,
  'tool' | 'args' | 'target' | 'label' | 'tier' | 'approval' | 'askedBy' | 'effect'
> & {
  caller: Requester
  /** The rule that allowed it, and the state of the target before; both go into the audit log. */
  rule?: string | undefined
  before?: string | undefined
}

export type ActionStore = {
  /**
   * Writes row and audit entry in one transaction. Undefined if another action runs on the target.
   */
  begin(action: NewAction): Action | undefined
  setUpid(id: number, upid: Upid): void
  /** Closes row and audit entry. Does nothing if the row is closed already. */
  end(id: number, state: ActionState, text: string, facts?: ActionFacts): void
  find(id: number): Action | undefined
  /** The action that runs on a target. */
  runningOn(target: string): Action | undefined
  /** The newest action on a target, running or ended. */
  latestOn(target: string): Action | undefined
  /** Running actions, oldest first. */
  running(): Action[]
  /** Actions that started after `since` (milliseconds since 1970), oldest first. */
  startedSince(since: number): Action[]
  /** Deletes actions that ended more than a year ago. The audit log keeps them. */
  deleteOld(): number
}

type Row = {
  id: number
  tool: string
  args: string
  target: string
  label: string
  who: string
  who_kind: string
  who_from: string
  upid: string | null
  state: string
  text: string | null
  started_at: number
  ended_at: number | null
  audit_id: number
  tier: string | null
  approval: number | null
  asked_by: string | null
  facts: string | null
}

const RETENTION_MS = days(365)

/** One statement, so that only one of two simultaneous calls gets the target. */
const INSERT_IF_IDLE = `
  insert into actions
    (tool, args, target, label, who, who_kind, who_from, state, started_at, audit_id, tier, approval,
     asked_by, facts)
  select :tool, :args, :target, :label, :who, :kind, :from, 'running', :now, 0, :tier, :approval,
    :askedBy, :facts
  where not exists (select 1 from actions where target = :target and ended_at is null)`

export const createActionStore = (options: {
  db: Db
  clock: Pick<Clock, 'now'>
  auditLog: Pick<AuditLog, 'write'>
  findJob?: ((id: number) => Job | undefined) | undefined
}): ActionStore => {
  const { db, clock, auditLog } = options
  const row = (id: number) => db.first<Row>('select * from actions where id = ?', [id])
  const find = (id: number) => decodeAction(db, row(id))
  const runningOn = (target: string) =>
    decodeAction(
      db,
      db.first<Row>('select * from actions where target = ? and ended_at is null', [target]),
    )

  return {
    begin: ({ caller, rule, before, ...action }) =>
      db.tx(() => {
        const { changes, id } = db.run(INSERT_IF_IDLE, {
          tool: action.tool,
          args: sealJson(db, JSON.stringify(action.args)),
          target: action.target,
          label: action.label,
          who: caller.name,
          kind: caller.kind,
          from: caller.from,
          now: clock.now(),
          tier: action.tier,
          approval: action.approval,
          askedBy: action.askedBy,
          facts: action.effect && JSON.stringify({ effect: action.effect }),
        })
        if (changes !== 1) return undefined
        const { tier, approval, askedBy } = action
        const auditId = auditLog.write({
          ...auditEntry(action, caller),
          askedBy,
          verdict: 'run',
          tier,
          rule,
          approval,
          before,
          action: id,
        })
        db.run('update actions set audit_id = ? where id = ?', [auditId, id])
        return find(id)
      }),
    setUpid: (id, upid) => void db.run('update actions set upid = ? where id = ?', [upid, id]),
    end: (id, state, text, facts = {}) =>
      db.tx(() => {
        const action = row(id)
        if (!action || action.ended_at !== null) return
        db.run('update actions set state = ?, text = ?, facts = ?, ended_at = ? where id = ?', [
          state,
          text,
          JSON.stringify({ ...factsOf(action), ...facts }),
          clock.now(),
          id,
        ])
        const job = facts.job ? options.findJob?.(facts.job) : undefined
        auditLog.write({
          who: action.who,
          askedBy: action.asked_by ?? undefined,
          from: action.who_from,
          what: action.tool,
          target: action.target,
          verdict: 'run',
          ...(job
            ? { ...auditOutcome(asWork(job)), job: job.id }
            : { outcome: state, reason: text, after: text }),
          of: action.audit_id,
          tier: action.tier ?? undefined,
          approval: action.approval ?? undefined,
          action: id,
          task: action.upid ?? undefined,
          tookS: (clock.now() - action.started_at) / 1000,
        })
      }),
    find,
    runningOn,
    latestOn: (target) =>
      decodeAction(
        db,
        db.first<Row>('select * from actions where target = ? order by id desc limit 1', [target]),
      ),
    running: () =>
      db
        .all<Row>('select * from actions where ended_at is null order by id')
        .map((r) => decodeAction(db, r)!),
    startedSince: (since) =>
      db
        .all<Row>('select * from actions where started_at > ? order by id', [since])
        .map((r) => decodeAction(db, r)!),
    deleteOld: () =>
      db.run('delete from actions where ended_at < ?', [clock.now() - RETENTION_MS]).changes,
  }
}

/** The audit log is kept for good, and a mask can miss a password. */
const withoutPassages = (args: Record<string, unknown>): Record<string, unknown> =>
  JSON.parse(
    JSON.stringify(args, ['cluster', 'vmid', 'path', 'more', 'service', 'purpose', 'keep']),
  )

/** The fields of an audit entry that name requester, tool and target. */
export const auditEntry = (
  { tool, args, target }: { tool: string; args?: Record<string, unknown>; target?: string },
  caller: Pick<Requester, 'name' | 'from' | 'kind'>,
) => ({
  who: caller.name,
  from: caller.from,
  kind: caller.kind,
  what: tool,
  args: args && quotesFile(tool) ? withoutPassages(args) : args,
  target,
})

const factsOf = ({ facts }: Row): ActionFacts => JSON.parse(facts ?? '{}')

const decodeAction = (db: Db, row: Row | undefined): Action | undefined =>
  row && {
    id: row.id,
    tool: row.tool,
    args: parseSealed(db, row.args),
    target: row.target,
    label: row.label,
    who: row.who,
    whoKind: row.who_kind as Action['whoKind'],
    upid: row.upid ?? undefined,
    state: row.state as ActionState,
    text: row.text ?? undefined,
    tier: (row.tier as Tier | null) ?? undefined,
    approval: row.approval ?? undefined,
    askedBy: row.asked_by ?? undefined,
    startedAt: row.started_at,
    endedAt: row.ended_at ?? undefined,
    ...factsOf(row),
  }
