/** JSON responses of the routes for approvals, audit log, STOP, settings and protection. */

import * as z from 'zod'
import { moment } from '../../lib/base/output/encode.ts'
import { repairChoices } from '../../lib/base/requester.ts'
import { allowances } from '../../lib/safety/exceptions.ts'

export const stop = () =>
  z.strictObject({
    pressed: z.boolean(),
    by: z.string().nullable(),
    at: moment().nullable(),
    reason: z.string().nullable(),
  })

/** A pending approval. */
export const waiting = () =>
  z.strictObject({
    id: z.number(),
    card: z.string().meta({ description: 'Requests with the same value share one approval page' }),
    action: z.string(),
    tool: z.string(),
    args: z.record(z.string(), z.unknown()),
    target: z.string(),
    label: z.string(),
    tier: z.enum(['GREEN', 'YELLOW', 'RED', 'BLACK']),
    by: z.string().meta({ description: 'Who asks' }),
    kind: z.string().meta({ description: 'person, machine or wall' }),
    since: moment(),
    expires: moment(),
    url: z.string(),
  })

const level = () => z.number().int().min(1).max(5)
const hours = () => z.tuple([z.number(), z.number()]).nullable()

export const machines = () =>
  z.strictObject({
    level: level().describe('The configured level.'),
    counts: level().describe('The effective level: 1 while the circuit breaker is open.'),
    breaker: z.strictObject({ at: z.iso.datetime(), reason: z.string() }).nullable(),
    readOnly: z.boolean(),
    fixesWhenAway: z.boolean(),
    night: hours(),
    limits: z.strictObject({
      yellowPerNode: z.number(),
      redPerNode: z.number(),
      perTarget: z.number(),
      nodeActions: z.number(),
      perTool: z.number(),
      sameActions: z.number(),
    }),
    overrides: z.array(
      z.strictObject({
        id: z.string(),
        tier: z.enum(['GREEN', 'YELLOW', 'RED', 'BLACK']),
        why: z.string(),
        tool: z.string().nullable(),
        target: z.string().nullable(),
        hours: hours(),
      }),
    ),
    exceptions: z.array(
      z.strictObject({
        id: z.string(),
        vmid: z.number(),
        site: z.string().optional(),
        allows: z.enum(allowances),
        hours: hours(),
        why: z.string(),
      }),
    ),
    repairs: z.array(
      z.strictObject({
        name: z.string(),
        does: z.enum(repairChoices).meta({ description: 'What happens at present, by day' }),
        chosen: z
          .enum(repairChoices)
          .nullable()
          .meta({ description: 'null: it follows the level' }),
        whyNotByItself: z.string().nullable(),
      }),
    ),
    lastWeek: z.array(z.strictObject({ level: level(), alone: z.number(), asked: z.number() })),
    levels: z.array(
      z.strictObject({
        level: level(),
        name: z.string(),
        title: z.string(),
        meaning: z.string(),
        YELLOW: z.enum(['run', 'ask', 'refuse']),
        RED: z.enum(['ask', 'refuse']),
      }),
    ),
  })

export const protection = () =>
  z.strictObject({
    known: z.boolean().describe('False: every change needs a person.'),
    unknown: z.string().nullable().describe('Why it cannot be known.'),
    self: z.strictObject({ sentence: z.string(), isKnown: z.boolean() }),
    protected: z.array(
      z.strictObject({
        key: z.string(),
        label: z.string(),
        why: z.array(z.string()),
        sources: z.array(z.enum(['self', 'role', 'ha', 'name', 'tag', 'votes', 'mark'])),
        vital: z.boolean(),
        fixed: z.string().nullable().describe('Why it cannot be unmarked.'),
      }),
    ),
    edges: z.array(z.strictObject({ from: z.string(), to: z.string(), what: z.string() })),
    marked: z.record(z.string(), z.string()),
    unmarked: z.array(z.string()),
  })

const state = () => z.enum(['open', 'approved', 'used', 'denied', 'expired', 'void'])
const became = () => z.strictObject({ id: z.number(), url: z.string() }).nullable()

/** `/approvals` as JSON. */
export const approvals = () =>
  z.strictObject({
    waiting: z.array(waiting()),
    ended: z.array(
      waiting().extend({
        state: state(),
        text: z.string(),
        decidedBy: z.string().nullable(),
        endedAt: moment().nullable(),
        became: became(),
      }),
    ),
  })

/** `/approvals/:id` as JSON, without the secret that confirms it. */
export const approval = () =>
  waiting().extend({
    state: state(),
    rule: z.string(),
    why: z.string().meta({ description: 'Why it needs an approval, in one sentence' }),
    goes: z.string(),
    stays: z.string(),
    warnings: z.array(z.string()),
    checked: z.array(z.string()),
    calls: z.array(z.string()),
    listings: z.array(
      z.strictObject({ title: z.string(), lines: z.array(z.string()), why: z.string().nullable() }),
    ),
    expected: z.string().nullable(),
    undo: z.string().nullable(),
    typed: z.string().nullable().meta({ description: 'The text that a person has to type' }),
    reason: z.string().nullable().meta({ description: 'Written by the requester' }),
    outcome: z.strictObject({ is: z.string(), text: z.string() }).nullable(),
    decided: z.strictObject({ by: z.string().nullable(), at: moment() }).nullable(),
    became: became(),
    replacedBy: became().meta({
      description: 'The request with the new plan, if the plan has changed',
    }),
    together: z.array(z.number()),
  })

const text = () => z.string().nullable()
const number = () => z.number().nullable()

export const auditRow = () =>
  z.strictObject({
    id: z.number(),
    at: moment(),
    who: z.string(),
    kind: z
      .enum(['person', 'token', 'chat', 'command line', 'job', 'machine', 'wall', 'jarvis'])
      .nullable(),
    from: z.string(),
    what: z.string(),
    target: text(),
    args: z.record(z.string(), z.unknown()).nullable(),
    verdict: z.string(),
    tier: text(),
    rule: text(),
    reason: text(),
    outcome: text(),
    of: number().meta({ description: 'The row of the start that this row belongs to' }),
    approval: number(),
    action: number(),
    job: number().meta({ description: 'The job whose end is the end of this entry' }),
    askedBy: text().meta({ description: 'Who has asked for it, if `who` has approved it' }),
    task: text(),
    tookS: number().meta({ description: 'Seconds' }),
    before: text(),
    after: text(),
    previous: z.string(),
    hash: z.string(),
    sound: z.boolean().meta({ description: 'Whether the hash of this row is correct' }),
  })

export const auditChain = () =>
  z.strictObject({
    ok: z.boolean(),
    rows: z.number().meta({ description: 'Rows that are correct' }),
    brokenAt: number().meta({ description: 'The first row that is wrong' }),
    why: z.enum(['changed', 'missing', 'anchor']).nullable(),
    brokenRowAt: moment().nullable(),
    newest: z.strictObject({ id: z.number(), hash: z.string() }).nullable(),
    at: moment(),
    tookMs: z.number(),
    by: z.string(),
  })

export const auditPage = () =>
  z.strictObject({
    actions: z
      .array(z.array(auditRow()))
      .meta({ description: 'The start of each action, then its end' }),
    next: number().meta({ description: 'The `before` of the following page' }),
    tired: z.boolean().meta({ description: 'The search stopped early; `next` continues it' }),
    chain: auditChain().nullable().meta({ description: 'The last check; null: never checked' }),
    forgotten: z
      .strictObject({ through: z.number(), hash: z.string(), rows: z.number(), at: moment() })
      .nullable()
      .meta({ description: 'Rows deleted by retention' }),
  })
