/**
 * Stores approvals. A request is open for a day. Opening its card checks it again and allows a
 * confirmation for two minutes; confirming checks it once more and works exactly once. A request
 * whose plan has changed meanwhile ends, and a new one with the new plan takes its place.
 */

import { createHash, randomBytes } from 'node:crypto'
import { type Clock, hours, seconds } from '../base/clock.ts'
import type { Db } from '../base/db/db.ts'
import { FILE_TOOLS, parseSealed, sealJson } from '../base/db/sealed-texts.ts'
import { AppError } from '../base/errors.ts'
import { QUESTION_MS } from '../base/limits.ts'
import { clean } from '../base/log.ts'
import { rankOf, type Tier } from './tiers.ts'

export type ApprovalState = 'open' | 'approved' | 'used' | 'denied' | 'expired' | 'void'

export type Approval = {
  id: number
  /** Several requests may share a card. Each is confirmed separately. */
  card: string
  tool: string
  args: Record<string, unknown>
  /** `guest/303` */
  target: string
  label: string
  /**
   * What will run, what it affects, and how to undo it. Four fields are about the request: `tainted`,
   * `isQuestion`, the sentence `whyAsked`, and the `job` that waits for it.
   */
  plan: Record<string, unknown>
  /** The reason given by the requester, shown last and marked as theirs. */
  reason?: string | undefined
  hash: string
  tier: Tier
  rule: string
  /** What must be typed to confirm, such as a VMID, for actions that cannot be undone. */
  typed?: string | undefined
  askedBy: string
  askedKind: string
  askedFrom: string
  /** The machine whose limits count: a token shares them with the machine that made it. */
  askedFamily?: string | undefined
  /** The id of the token that asked. */
  askedToken?: string | undefined
  state: ApprovalState
  /** Milliseconds since 1970. */
  askedAt: number
  expiresAt: number
  endedBy?: string | undefined
  endedAt?: number | undefined
  endedWhy?: string | undefined
  action?: number | undefined
  /** When the requesting machine was told the outcome. */
  toldAt?: number | undefined
  /** The earlier request for the same call, which ended because its plan had changed. */
  replaces?: number | undefined
}

export type NewApproval = Pick<
  Approval,
  'tool' | 'args' | 'target' | 'label' | 'plan' | 'reason' | 'tier' | 'rule' | 'typed'
> & {
  /** A fingerprint of the plan: any text that changes when what is done or lost changes. */
  targetState: string
  card?: string | undefined
  by: {
    name: string
    kind: string
    from: string
    family?: string | undefined
    tokenId?: string | undefined
  }
}

/** A logged-in person. A card can be used only in the session in which it was opened. */
export type ApprovingPerson = { account: string; session: string }

/** The result of checking the request again with current data. */
export type Rechecked = Pick<NewApproval, 'label' | 'plan' | 'typed' | 'targetState'> & {
  verdict: 'run' | 'ask' | 'refuse'
  tier: Tier
  reason: string
}
export type Recheck = (approval: Approval) => Rechecked | Promise<Rechecked>

export type OpenedCard = {
  approval: Approval
  /** One-time code for the form on the card. */
  nonce: string
  expiresAt: number
}

export type CardAnswer = { nonce: string; hash: string; typed?: string | undefined }

export type Approvals = {
  /** Creates a request. The same call by the same caller reuses the open one, unless its plan has changed. */
  request(request: NewApproval): Approval
  find(id: number): Approval | undefined
  /** The request, or the last one that has taken its place. Use it to wait for an outcome. */
  current(id: number): Approval | undefined
  /** The newest request with the same call, whatever its state. */
  latest(request: Pick<Approval, 'tool' | 'args' | 'target'>, by: string): Approval | undefined
  /** Open requests, oldest first. */
  waiting(): Approval[]
  countWaiting(): number
  /** Counts those that pages announce, which leaves out the open questions. */
  countAnnounced(): number
  /** Requests that are no longer open, the last one to end first. */
  ended(limit: number): Approval[]
  list(limit: number): Approval[]
  /** Opens the card; that of a new request if the plan has changed. Throws `not-found`, or `conflict` with the reason. */
  open(id: number, person: ApprovingPerson, recheck: Recheck): Promise<OpenedCard>
  /**
   * Approves the request, so that it can be redeemed once. Throws `conflict`, `invalid`; with the code
   * `plan-changed` if a new request has taken its place.
   */
  confirm(
    id: number,
    person: ApprovingPerson,
    answer: CardAnswer,
    recheck: Recheck,
  ): Promise<Approval>
  /** Puts a request with other arguments in the place of an open one. Throws `not-found`, `conflict`. */
  amend(id: number, args: Approval['args'], recheck: Recheck): Promise<Approval>
  /** Uses the approval for exactly this call. True only once. */
  redeem(id: number, action: Pick<Approval, 'tool' | 'args' | 'target'>): boolean
  /** Links the approval to its action. */
  linkAction(id: number, action: number): void
  /** Closes an approved request whose action was refused after all. */
  cancelApproved(id: number, why: string): void
  /** Records that the requester knows the outcome. The same call is then a new request. */
  markReported(id: number): void
  deny(id: number, by: string): void
  /** Closes an open request that is no longer needed. False if it has ended. */
  withdraw(id: number, why: string): boolean
  /** Closes all open requests, for STOP. */
  cancelAll(why: string): number
  /** Closes expired requests. */
  sweep(): number
}

export const REQUEST_LIFETIME_MS = hours(24)
export const CONFIRM_TIMEOUT_MS = seconds(120)
/** Maximum time between the confirmation and the action. */
const REDEEM_TIMEOUT_MS = seconds(30)

type Options = {
  db: Db
  clock: Pick<Clock, 'now'>
  /** Serialises a value with sorted keys: lib/safety/audit. */
  canonical(value: unknown): string
}

type Row = {
  id: number
  card: string
  tool: string
  args: string
  target: string
  label: string
  plan: string
  reason: string | null
  hash: string
  tier: string
  rule: string
  typed: string | null
  asked_by: string
  asked_kind: string
  asked_from: string
  asked_family: string | null
  asked_token: string | null
  state: string
  asked_at: number
  expires_at: number
  nonce_hash: string | null
  opened_by: string | null
  opened_session: string | null
  state_hash: string
  nonce_expires_at: number | null
  ended_by: string | null
  ended_at: number | null
  ended_why: string | null
  action: number | null
  told_at: number | null
  replaces: number | null
}

const sha256 = (text: string) => createHash('sha256').update(text).digest('hex')

export const createApprovals = ({ db, clock, canonical }: Options): Approvals => {
  const row = (id: number) => db.first<Row>('select * from approvals where id = ?', [id])
  const hashOf = ({ tool, args, target }: Pick<Approval, 'tool' | 'args' | 'target'>) =>
    sha256(canonical({ tool, args, target }))
  const sweep = () =>
    db.run(
      `update approvals set state = 'expired', ended_at = :now, nonce_hash = null
       where state = 'open' and expires_at <= :now`,
      { now: clock.now() },
    ).changes
  const close = (id: number, state: 'void' | 'denied', why: string, by?: string) =>
    db.run(
      `update approvals set state = ?, ended_at = ?, ended_why = ?, ended_by = ?, nonce_hash = null
       where id = ? and state = 'open'`,
      [state, clock.now(), why, by, id],
    ).changes

  /** The open request. Throws if it has ended. */
  const requireOpen = (id: number): Row => {
    sweep()
    const found = row(id)
    if (!found) throw new AppError('not-found', `There is no approval ${id}.`)
    if (found.state === 'void' && found.ended_why)
      throw conflict(`This request was cancelled: ${found.ended_why.replace(/\.$/, '')}.`)
    if (found.state !== 'open')
      throw conflict(`This request ${STATE_TEXTS[found.state as ApprovalState] ?? 'has ended'}.`)
    return found
  }

  /** Checks the request again. Closes it if its tier has risen. */
  const checkAgain = async (found: Row, recheck: Recheck): Promise<Rechecked> => {
    const now = await recheck(decodeApproval(db, found))
    if (now.tier === 'BLACK' || rankOf(now.tier) > rankOf(found.tier as Tier)) {
      close(found.id, 'void', `the risk has increased: ${now.reason}`)
      throw conflict(`The risk has increased since the request: ${now.reason}`)
    }
    if (now.verdict === 'refuse') throw conflict(`This is not possible now: ${now.reason}`)
    return now
  }

  const currentId = (id: number): number => {
    const next = db.first<{ id: number }>('select id from approvals where replaces = ?', [id])
    return next ? currentId(next.id) : id
  }

  /**
   * The open request with the present plan. A new one keeps the requester, the taint, the job and the
   * expiry of the old one, and the higher tier with its reason.
   */
  const withPresentPlan = (old: Row, now: Omit<Rechecked, 'verdict' | 'reason'>): Row =>
    sha256(now.targetState) === old.state_hash ? old : replace(old, now)

  /** `old` may carry other arguments than its stored row. */
  const replace = (old: Row, now: Omit<Rechecked, 'verdict' | 'reason'>): Row => {
    const { tainted, whyAsked, job, isQuestion } = decodeApproval(db, old).plan
    const isHigher = rankOf(now.tier) > rankOf(old.tier as Tier)
    return db.tx(() => {
      if (close(old.id, 'void', 'its plan has changed') !== 1)
        throw conflict('The request has just ended.')
      const { id } = db.run(
        `insert into approvals (card, tool, args, target, label, plan, reason, hash, state_hash, tier,
           rule, typed, asked_by, asked_kind, asked_from, asked_family, asked_token, state, asked_at,
           expires_at, told_at, replaces)
         select card, tool, :args, target, :label, :plan, reason, :hash, :stateHash, :tier,
           rule, :typed, asked_by, asked_kind, asked_from, asked_family, asked_token, 'open', asked_at,
           expires_at, told_at, id
         from approvals where id = :id`,
        {
          id: old.id,
          args: old.args,
          hash: old.hash,
          label: now.label,
          plan: encodePlan(db, old.tool, {
            ...now.plan,
            tainted,
            job,
            isQuestion,
            whyAsked: isHigher ? now.plan.whyAsked : whyAsked,
          }),
          stateHash: sha256(now.targetState),
          tier: isHigher ? now.tier : old.tier,
          typed: now.typed,
        },
      )
      return row(id)!
    })
  }

  return {
    request(request) {
      sweep()
      return db.tx(() => {
        const hash = hashOf(request)
        const old = db.first<Row>(
          "select * from approvals where hash = ? and asked_by = ? and state = 'open'",
          [hash, request.by.name],
        )
        if (old) return decodeApproval(db, withPresentPlan(old, request))
        return decodeApproval(db, row(insert(db, request, hash, clock.now(), canonical))!)
      })
    },
    find(id) {
      const found = row(id)
      return found && decodeApproval(db, found)
    },
    current(id) {
      const found = row(currentId(id))
      return found && decodeApproval(db, found)
    },
    latest(request, by) {
      const found = db.first<Row>(
        'select * from approvals where hash = ? and asked_by = ? order by id desc limit 1',
        [hashOf(request), by],
      )
      return found && decodeApproval(db, found)
    },
    waiting: () =>
      db
        .all<Row>("select * from approvals where state = 'open' and expires_at > ? order by id", [
          clock.now(),
        ])
        .map((one) => decodeApproval(db, one)),
    countWaiting: () =>
      db.first<{ n: number }>(
        "select count(*) as n from approvals where state = 'open' and expires_at > ?",
        [clock.now()],
      )!.n,
    countAnnounced: () =>
      db.first<{ n: number }>(
        `select count(*) as n from approvals where state = 'open' and expires_at > ?
           and (asked_at <= ? or json_extract(plan, '$.isQuestion') is null)`,
        [clock.now(), clock.now() - QUESTION_MS],
      )!.n,
    ended: (limit) =>
      db
        .all<Row>(
          "select * from approvals where state != 'open' order by ended_at desc, id desc limit ?",
          [limit],
        )
        .map((one) => decodeApproval(db, one)),
    list: (limit) =>
      db
        .all<Row>('select * from approvals order by id desc limit ?', [limit])
        .map((one) => decodeApproval(db, one)),

    async open(id, person, recheck) {
      const asked = requireOpen(currentId(id))
      const found = withPresentPlan(asked, await checkAgain(asked, recheck))
      const nonce = randomBytes(16).toString('hex')
      const expiresAt = Math.min(clock.now() + CONFIRM_TIMEOUT_MS, found.expires_at)
      // Opening the card again invalidates the one that was open elsewhere.
      const { changes } = db.run(
        `update approvals set nonce_hash = ?, opened_by = ?, opened_session = ?, nonce_expires_at = ?
         where id = ? and state = 'open' and expires_at > ?`,
        [sha256(nonce), person.account, sha256(person.session), expiresAt, found.id, clock.now()],
      )
      if (changes !== 1) throw conflict('The request has just ended.')
      return { approval: decodeApproval(db, found), nonce, expiresAt }
    },

    async confirm(id, person, answer, recheck) {
      const found = requireOpen(id)
      if (found.typed !== null && answer.typed?.trim() !== found.typed)
        throw new AppError('invalid', `Type ${found.typed} to confirm.`, {
          details: { typed: `expected ${found.typed}` },
        })
      const present = withPresentPlan(found, await checkAgain(found, recheck))
      if (present.id !== id) throw planChanged(present)
      if (!claimApproval(db, id, person, answer, clock.now()))
        throw conflict(whyRefused(found, person, clock.now()))
      return decodeApproval(db, row(id)!)
    },

    async amend(id, args, recheck) {
      const found = requireOpen(id)
      const amended = {
        ...found,
        args: sealJson(db, canonical(args)),
        hash: hashOf({ ...found, args }),
      }
      return decodeApproval(db, replace(amended, await checkAgain(amended, recheck)))
    },

    redeem: (id, action) =>
      db.run(
        `update approvals set state = 'used' where id = ? and state = 'approved' and hash = ?
           and ended_at > ?`,
        [id, hashOf(action), clock.now() - REDEEM_TIMEOUT_MS],
      ).changes === 1,
    linkAction: (id, action) =>
      void db.run('update approvals set action = ? where id = ?', [action, id]),
    cancelApproved: (id, why) =>
      void db.run(
        "update approvals set state = 'void', ended_why = ? where id = ? and state = 'approved'",
        [why, id],
      ),
    markReported: (id) =>
      void db.run('update approvals set told_at = ? where id = ? and told_at is null', [
        clock.now(),
        id,
      ]),
    deny(id, by) {
      requireOpen(id)
      close(id, 'denied', 'denied', by)
    },
    withdraw: (id, why) => close(id, 'void', why) === 1,
    cancelAll: (why) =>
      db.run(
        `update approvals set state = 'void', ended_at = ?, ended_why = ?, nonce_hash = null
         where state in ('open', 'approved')`,
        [clock.now(), why],
      ).changes,
    sweep,
  }
}

/**
 * One conditional update, so that only one of several simultaneous confirmations succeeds (ASVS
 * 15.4.2).
 */
const claimApproval = (
  db: Db,
  id: number,
  person: ApprovingPerson,
  { nonce, hash }: CardAnswer,
  now: number,
) =>
  db.run(
    `update approvals set state = 'approved', nonce_hash = null, ended_by = :account, ended_at = :now
     where id = :id and state = 'open' and nonce_hash = :nonce and hash = :hash
       and opened_by = :account and opened_session = :session
       and nonce_expires_at > :now and nonce_expires_at <= :latest and expires_at > :now`,
    {
      id,
      account: person.account,
      session: sha256(person.session),
      nonce: sha256(nonce),
      hash,
      now,
      // A later end means that the clock was set back since the card was opened.
      latest: now + CONFIRM_TIMEOUT_MS,
    },
  ).changes === 1

const whyRefused = (found: Row, { account }: ApprovingPerson, now: number): string => {
  if (found.nonce_hash === null) return 'This confirmation was not opened.'
  if (found.opened_by !== account) return 'Someone else has opened this confirmation.'
  const left = (found.nonce_expires_at ?? 0) - now
  if (left <= 0 || left > CONFIRM_TIMEOUT_MS)
    return 'The two minutes for this confirmation have passed.'
  return 'This confirmation was opened again elsewhere.'
}

const conflict = (message: string, next = 'Review the approval again.') =>
  new AppError('conflict', message, {
    next,
    details: { rule: 'approval' },
  })

const planChanged = ({ id, label }: Row) =>
  new AppError(
    'conflict',
    `The plan for ${clean(label)} has changed since the confirmation was opened. Nothing was done.`,
    {
      next: `Review the new plan in request ${id}.`,
      code: 'plan-changed',
      details: { rule: 'approval' },
    },
  )

const STATE_TEXTS: Record<ApprovalState, string> = {
  open: 'is open',
  approved: 'is already approved',
  used: 'was already carried out',
  denied: 'was denied',
  expired: 'has expired after a day',
  void: 'was cancelled',
}

const encodePlan = (db: Db, tool: string, plan: Approval['plan']): string =>
  FILE_TOOLS.includes(tool) ? sealJson(db, JSON.stringify(plan)) : JSON.stringify(plan)

const insert = (
  db: Db,
  request: NewApproval,
  hash: string,
  now: number,
  canonical: Options['canonical'],
) =>
  db.run(
    `insert into approvals (card, tool, args, target, label, plan, reason, hash, state_hash, tier,
       rule, typed, asked_by, asked_kind, asked_from, asked_family, asked_token, state, asked_at,
       expires_at)
     values (:card, :tool, :args, :target, :label, :plan, :reason, :hash, :stateHash, :tier,
       :rule, :typed, :by, :kind, :from, :family, :token, 'open', :now, :expires)`,
    {
      card: request.card ?? randomBytes(8).toString('hex'),
      tool: request.tool,
      args: sealJson(db, canonical(request.args)),
      target: request.target,
      label: request.label,
      plan: encodePlan(db, request.tool, request.plan),
      reason: request.reason,
      hash,
      stateHash: sha256(request.targetState),
      tier: request.tier,
      rule: request.rule,
      typed: request.typed,
      by: request.by.name,
      kind: request.by.kind,
      from: request.by.from,
      family: request.by.family,
      token: request.by.tokenId,
      now,
      expires: now + REQUEST_LIFETIME_MS,
    },
  ).id

const decodeApproval = (db: Db, row: Row): Approval => ({
  id: row.id,
  card: row.card,
  tool: row.tool,
  args: parseSealed(db, row.args),
  target: row.target,
  label: row.label,
  plan: parseSealed(db, row.plan),
  reason: row.reason ?? undefined,
  hash: row.hash,
  tier: row.tier as Tier,
  rule: row.rule,
  typed: row.typed ?? undefined,
  askedBy: row.asked_by,
  askedKind: row.asked_kind,
  askedFrom: row.asked_from,
  askedFamily: row.asked_family ?? undefined,
  askedToken: row.asked_token ?? undefined,
  state: row.state as ApprovalState,
  askedAt: row.asked_at,
  expiresAt: row.expires_at,
  endedBy: row.ended_by ?? undefined,
  endedAt: row.ended_at ?? undefined,
  endedWhy: row.ended_why ?? undefined,
  action: row.action ?? undefined,
  toldAt: row.told_at ?? undefined,
  replaces: row.replaces ?? undefined,
})
