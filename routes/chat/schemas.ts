/** JSON responses of the routes for chat, memory, costs and models. */

import * as z from 'zod'
import { moment } from '../../lib/base/output/encode.ts'

const head = () =>
  z.strictObject({
    id: z.int(),
    title: z.string(),
    origin: z.enum(['web', 'cli', 'openai', 'telegram']),
    made: moment(),
    changed: moment(),
  })

export const conversations = () => z.strictObject({ conversations: z.array(head()) })

const said = () =>
  z.strictObject({
    kind: z.literal('say'),
    text: z.string(),
    offers: z.array(z.string()).meta({ description: 'Messages that would work.' }),
    links: z
      .array(z.strictObject({ text: z.string(), href: z.string() }))
      .meta({ description: 'Pages that help with the incident of the answer.' }),
    page: z
      .strictObject({ text: z.string(), href: z.string() })
      .nullable()
      .meta({ description: 'The topic that the rules understood, and its page' }),
  })
const called = () =>
  z.strictObject({
    kind: z.literal('call'),
    tool: z.string(),
    args: z.string().meta({ description: 'As the model wrote them' }),
    state: z.enum(['pending', 'running', 'waiting', 'done', 'failed', 'refused']),
    tier: z.enum(['GREEN', 'YELLOW', 'RED', 'BLACK']).nullable(),
    result: z.string(),
    tookS: z.number().nullable(),
    approval: z
      .strictObject({ id: z.int(), url: z.string() })
      .nullable()
      .meta({ description: 'The pending approval of this call' }),
  })

const evidence = () =>
  z.strictObject({
    lookedUp: z.array(z.string()).meta({ description: 'Tool and target: guest_status 303' }),
    changed: z.array(z.string()),
    unconfirmed: z.array(z.string()).meta({ description: 'Failed or interrupted actions' }),
    running: z.array(z.string()),
    awaitingApproval: z.array(z.string()),
    text: z.string().meta({ description: 'The line under the answer' }),
  })

export const turn = () =>
  z.strictObject({
    id: z.int(),
    question: z.string(),
    state: z.enum(['queued', 'running', 'waiting', 'done', 'failed', 'stopped']),
    why: z.string().nullable(),
    evidence: evidence().nullable().meta({
      description: 'From the recorded tool calls; null while a model works, and for rules',
    }),
    steps: z.array(z.discriminatedUnion('kind', [said(), called()])),
    saying: z.string().nullable().meta({ description: 'The text of the current round' }),
    status: z.string().nullable().meta({ description: 'What Jarvis is doing now' }),
    model: z.string().nullable().meta({ description: 'Who answered; rules = no model' }),
    modelReason: z.string().nullable().meta({ description: 'Why this model was chosen' }),
    usd: z.number().nullable().meta({ description: 'null = not known' }),
    tokens: z.int().nullable(),
    started: moment(),
    ended: moment().nullable(),
  })

export const conversation = () =>
  head().extend({
    tokens: z.int().nullable(),
    usd: z.number().nullable(),
    older: z.boolean().meta({ description: 'Whether there are older turns' }),
    turns: z.array(turn()),
  })

export const asked = () =>
  z.strictObject({
    conversation: z.int(),
    turn: z.int(),
    url: z.string(),
    live: z.string().meta({ description: 'Its answer as a stream' }),
  })

const usd = () => z.number().meta({ description: 'US dollars' })
const sum = () => ({
  calls: z.int(),
  usd: usd(),
  unpriced: z.int().meta({ description: 'Calls with an unknown price, which no sum includes' }),
  in: z
    .int()
    .meta({ description: 'Tokens that were neither read from the cache nor written to it' }),
  out: z.int(),
  cacheRead: z.int(),
  cacheWrite: z.int(),
})
const provider = () => z.string().meta({ description: '`local`, or a paid one such as `claude`.' })
const ofSpan = () => z.enum(['day', 'month'])

/** A row of the costs panel. */
export const costRow = () =>
  z.strictObject({
    kind: z.enum(['today', 'month', 'forecast', 'purpose']),
    what: z.string(),
    usd: usd().nullable().meta({ description: 'null = too early to say' }),
    limitUsd: usd().nullable().meta({ description: 'null = no budget' }),
    calls: z.int(),
    unpriced: z.int(),
  })

const call = () =>
  z.strictObject({
    id: z.int(),
    at: moment(),
    provider: provider(),
    model: z.string(),
    purpose: z.string(),
    conversation: z.string().nullable(),
    in: z.int(),
    out: z.int(),
    cacheRead: z.int(),
    cacheWrite: z.int(),
    exact: z.boolean().meta({ description: 'False: estimated, because the call was interrupted' }),
    usd: usd().nullable().meta({ description: 'null = the price is not known' }),
    tookMs: z.int(),
    firstMs: z.int().nullable(),
    outcome: z.string().meta({ description: 'done, or the reason of the failure' }),
  })

export const costs = () =>
  z.union([
    z.strictObject({ at: z.null(), hasModel: z.literal(false) }),
    z.strictObject({
      at: moment(),
      today: z.strictObject(sum()),
      month: z.strictObject(sum()),
      hours: z.array(usd().nullable()).meta({ description: 'Today; null = in the future' }),
      days: z.array(z.strictObject({ day: z.string(), usd: usd().nullable(), calls: z.int() })),
      purposes: z.array(z.strictObject({ ...sum(), purpose: z.string() })),
      models: z.array(z.strictObject({ ...sum(), provider: provider(), model: z.string() })),
      atHome: z.int().meta({ description: 'Calls of the local model this month: no token costs' }),
      forecastUsd: usd()
        .nullable()
        .meta({ description: 'The whole month; null = too early to say' }),
      budget: z.array(
        z.strictObject({
          span: ofSpan(),
          limitUsd: usd().nullable(),
          spentUsd: usd(),
          unpriced: z.int(),
          until: moment(),
        }),
      ),
      exhausted: ofSpan().nullable().meta({ description: 'Until then, Claude is not used' }),
      calls: z.array(call()).meta({ description: 'The last ones, newest first' }),
      pricesOf: z.string().meta({ description: 'The date of the price list' }),
      hasModel: z.boolean(),
    }),
  ])

export const entry = () =>
  z.strictObject({
    id: z.int(),
    tier: z.enum([
      'preference',
      'fact',
      'outcome',
      'conversation',
      'summary',
      'observation',
      'untrusted',
      'dismissal',
    ]),
    text: z.string(),
    about: z.string().nullable().meta({ description: 'Its subject: guest/303' }),
    key: z.string().nullable().meta({ description: 'What of the subject: ip' }),
    source: z.string(),
    confidence: z.number().min(0).max(1),
    tainted: z.boolean().meta({ description: 'Whether it contains text of other people' }),
    verified: z.boolean(),
    made: moment(),
    made_by: z.string(),
    edited: moment().nullable(),
    checked: moment().meta({ description: 'When it was last verified' }),
    used: moment().nullable(),
    uses: z.int(),
    pinned: moment().nullable(),
    pinned_by: z.string().nullable(),
    expires: moment().nullable().meta({ description: 'null = never' }),
  })

export const entryPage = () => entry().extend({ before: z.array(entry()) })

export const memory = () =>
  z.strictObject({
    total: z.int(),
    entries: z.array(entry()),
    forgotten: z.array(entry().extend({ forgotten: moment().nullable() })),
  })
