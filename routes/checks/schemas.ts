/** JSON responses of the routes for service checks. */
import * as z from 'zod'
import { checkTypes, protocols } from '../../lib/base/config/checks.ts'
import { moment } from '../../lib/base/output/encode.ts'

export const checkRow = () =>
  z.strictObject({
    name: z.string(),
    type: z.enum(checkTypes),
    target: z.string().meta({ description: 'A URL without its query, a host, or a name' }),
    protocol: z.enum(protocols).nullable(),
    connectTo: z.string().nullable(),
    uncached: z.boolean(),
    node: z.string().nullable(),
    guest: z.string().nullable(),
    origin: z.enum(['file', 'added', 'environment']),
    everySeconds: z.number(),
    schedule: z
      .string()
      .nullable()
      .meta({ description: 'Of a push check, in place of everySeconds' }),
    due: moment().nullable().meta({ description: 'The run of the schedule that is awaited' }),
    status: z.enum(['up', 'down', 'flapping', 'retrying', 'pending', 'maintenance', 'paused']),
    since: moment(),
    checked: moment().nullable(),
    result: z.string().nullable().meta({ description: 'ok, refused, timeout, keyword …' }),
    text: z.string().nullable(),
    responseS: z.number().nullable(),
    uptime24h: z.number().nullable().meta({ description: 'Fraction, 1 = no outage' }),
    certificateExpires: moment().nullable(),
    runBy: z.strictObject({ kind: z.enum(['unit', 'container']), name: z.string() }).nullable(),
  })

export const listQuery = () =>
  z.object({
    page: z.coerce.number().int().min(1).optional().meta({ description: 'For HTML only.' }),
  })

export const check = () =>
  checkRow().extend({
    pushUrl: z.string().nullable().meta({ description: 'For admins only' }),
    advice: z.string().nullable().meta({ description: 'What the owner has to do' }),
    results: z
      .array(
        z.strictObject({
          at: moment(),
          status: z.enum(['up', 'down', 'retrying', 'pending', 'maintenance']),
          result: z.string(),
          text: z.string(),
          responseS: z.number().nullable(),
        }),
      )
      .meta({ description: 'The last 50, the oldest first' }),
    outages: z
      .array(
        z.strictObject({
          start: moment(),
          end: moment().nullable(),
          lengthS: z.number(),
          reason: z.string(),
        }),
      )
      .meta({ description: 'The last 500 within 90 days, the newest first' }),
    hours: z.array(
      z.strictObject({
        at: moment(),
        upS: z.number(),
        downS: z.number(),
        responseS: z.number().nullable(),
      }),
    ),
  })

export const changed = () =>
  z.strictObject({
    names: z
      .array(z.string())
      .meta({ description: 'The checks that were added, changed or deleted' }),
    skipped: z.array(z.strictObject({ name: z.string(), why: z.string() })).optional(),
    differences: z
      .array(z.strictObject({ name: z.string(), why: z.string() }))
      .optional()
      .meta({ description: 'How imported checks differ from their monitors' }),
  })

export const statusPage = () =>
  z.strictObject({
    title: z.string(),
    note: z.string(),
    headline: z.string(),
    services: z.array(
      checkRow()
        .pick({ name: true, status: true })
        .extend({
          uptime: z.number().nullable().meta({ description: 'From 0 to 1, in 90 days.' }),
        }),
    ),
  })

export const pushed = () => z.strictObject({ ok: z.literal(true) })
