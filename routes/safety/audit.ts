/**
 * `/audit`: the audit log as page, text and JSON, exports (CSV, JSON lines), check of its hash
 * chain.
 */

import { encode } from '../../lib/base/output/encode.ts'
import { paths } from '../../lib/base/urls.ts'
import type { AuditVerification } from '../../lib/safety/audit/audit-log.ts'
import { facets } from '../../lib/safety/audit/search.ts'
import { type AuditPage, auditPage } from '../../views/safety/audit.ts'
import { chainWords } from '../../views/safety/audit-check.ts'
import { auditText, csvHead, csvOf, jsonLine } from '../../views/safety/audit-text.ts'
import type { AppContext } from '../context.ts'
import { noFields } from '../http/fields.ts'
import { formIn } from '../http/page-formats.ts'
import {
  type Ctx,
  type JsonOf,
  type ResponseFormat,
  sendJson,
  sendPage,
  sendText,
  varies,
} from '../http/respond.ts'
import { pageTypes, route } from '../http/route.ts'
import { auditFilters, auditPaging, wantedAudit } from './audit-query.ts'
import * as schemas from './schemas.ts'

export const showPage = route(
  {
    method: 'get',
    path: paths.audit(),
    scope: 'operate',
    summary: 'The audit log: who did what, why it was allowed, and the result, newest first.',
    query: auditPaging,
    response: schemas.auditPage,
    types: pageTypes,
  },
  ({ c }, app) => {
    varies(c)
    return show(c, app, formIn(c))
  },
)

export const showText = route(
  {
    method: 'get',
    path: paths.auditAs('txt'),
    scope: 'operate',
    summary: 'The same page as text.',
    query: auditPaging,
    types: ['text/plain'],
  },
  ({ c }, app) => sendText(c, auditText(auditOf(app, c.req.queries()))),
)

export const showJson = route(
  {
    method: 'get',
    path: paths.auditAs('json'),
    scope: 'operate',
    summary: 'The same page as JSON.',
    query: auditPaging,
    response: schemas.auditPage,
  },
  ({ c }, app) => show(c, app, 'json'),
)

export const auditOf = (app: AppContext, query: Record<string, string[]> = {}): AuditPage => {
  const request = wantedAudit(query, { now: app.clock.now(), timeZone: app.config.timeZone })
  const { auditLog } = app
  return {
    now: app.clock.now(),
    timeZone: app.config.timeZone,
    keepDays: app.config.keep.auditDays,
    query: request.query,
    ...auditLog.find(request.wanted, request),
    check: auditLog.lastCheck(),
    forgotten: auditLog.forgotten(),
  }
}

const show = (c: Ctx<JsonOf<typeof schemas.auditPage>>, app: AppContext, form: ResponseFormat) => {
  const page = auditOf(app, c.req.queries())
  if (form === 'text') return sendText(c, auditText(page))
  if (form === 'json') return sendJson(c, auditJson(page))
  const choices = Object.fromEntries(facets.map((name) => [name, app.auditLog.values(name)]))
  return sendPage(c, app, auditPage(page, choices))
}

export const auditJson = (page: AuditPage): JsonOf<typeof schemas.auditPage> =>
  encode(schemas.auditPage, {
    ...page,
    actions: page.actions.map(({ head, ends }) =>
      [head, ...ends].map((row) => ({ ...row, sound: row.isIntact })),
    ),
    tired: page.isIncomplete,
    chain: page.check && chainOf(page.check),
    forgotten: page.forgotten && { ...page.forgotten, hash: page.forgotten.throughHash },
  })

const chainOf = ({ verdict, at, took, by }: AuditVerification) => ({
  ...verdict,
  brokenRowAt: verdict.at,
  newest: verdict.head,
  at,
  tookMs: took,
  by,
})

export const exportCsv = route(
  {
    method: 'get',
    path: paths.auditAs('csv'),
    scope: 'operate',
    summary:
      'All matching rows as CSV, oldest first. Cells that begin like a formula get an apostrophe.',
    query: auditFilters,
    types: ['text/csv'],
  },
  ({ c }, app) => exportAs(c, app, 'csv'),
)

export const exportLines = route(
  {
    method: 'get',
    path: paths.auditAs('jsonl'),
    scope: 'operate',
    summary:
      'All matching rows, oldest first, one object per line. `hash` is the SHA-256 of previous, id, at and the entry as JSON with sorted keys and no spaces, with a line break between them. In a row with `masked`, a secret is replaced, so its entry differs from the hashed one.',
    query: auditFilters,
    types: ['application/jsonl'],
  },
  ({ c }, app) => exportAs(c, app, 'jsonl'),
)

const types = { csv: 'text/csv; charset=utf-8', jsonl: 'application/jsonl; charset=utf-8' }

/** Reads rows while sending, at the pace of the client. */
const exportAs = (c: Ctx, { auditLog, clock, config }: AppContext, as: 'csv' | 'jsonl') => {
  const { wanted } = wantedAudit(c.req.queries(), { now: clock.now(), timeZone: config.timeZone })
  function* lines() {
    if (as === 'csv') yield csvHead()
    for (const rows of auditLog.parts(wanted))
      yield as === 'csv' ? csvOf(rows) : rows.map(jsonLine).join('')
  }
  return c.body(streamed(lines()), 200, {
    'Content-Type': types[as],
    'Content-Disposition': `attachment; filename="audit.${as}"`,
  })
}

/** Lets other requests run between two parts; stops if the client disconnects. */
const streamed = (parts: Generator<string, void>): ReadableStream<Uint8Array> => {
  const encoder = new TextEncoder()
  return new ReadableStream(
    {
      async pull(controller) {
        for (;;) {
          const { value, done } = parts.next()
          if (done) return controller.close()
          await new Promise<void>((go) => void setImmediate(go))
          if (value) return controller.enqueue(encoder.encode(value))
        }
      },
      cancel: () => void parts.return(),
    },
    { highWaterMark: 0 },
  )
}

export const check = route(
  {
    method: 'post',
    path: paths.auditCheck(),
    scope: 'operate',
    summary: 'Checks the hash chain of the whole audit log and returns the first wrong row.',
    body: noFields,
    response: schemas.auditChain,
    types: ['text/plain'],
  },
  async ({ caller, done }, { auditLog, config, clock }) => {
    const found = await auditLog.check(caller.name)
    const moment = { now: clock.now(), timeZone: config.timeZone }
    return done(paths.audit(), {
      json: () => encode(schemas.auditChain, chainOf(found)),
      text: () => chainWords(found, moment).text.replace(/\u2009/g, ' '),
    })
  },
)
