/** JSON responses of the routes for environments. */
import * as z from 'zod'
import { moment } from '../../lib/base/output/encode.ts'
import { run } from '../claude/schemas.ts'
import { job } from '../jobs/schemas.ts'

const file = () =>
  z.strictObject({
    name: z.string(),
    description: z.string(),
    abstract: z.boolean().meta({ description: 'Only others extend it' }),
    parents: z.array(z.string()).meta({ description: 'What it extends, nearest first' }),
    extended_by: z.array(z.string()),
    mistakes: z.number(),
    unreviewed: z.boolean().meta({ description: 'A token or a model has changed it' }),
    changed: moment(),
    url: z.string(),
  })

export const row = () =>
  z.strictObject({
    name: z.string(),
    file: z.string().nullable(),
    attention: z.string().nullable().meta({ description: 'Claude waits for an answer' }),
    state: z.string().meta({ description: 'running, stopped, building, failed …' }),
    description: z.string(),
    vmid: z.number().nullable(),
    node: z.string().nullable(),
    address: z.string().nullable(),
    uptime_s: z.number().nullable(),
    lease: z.string().nullable().meta({ description: 'is stopped in 3 h' }),
    usd: z.number().meta({ description: 'What Claude Code has spent in it' }),
    ends: moment().nullable(),
    created: moment(),
    created_by: z.string(),
    job: z.string().nullable(),
    url: z.string(),
  })

export const environments = () =>
  z.strictObject({ environments: z.array(row()), files: z.array(file()), runs: z.array(run()) })

const service = () =>
  z.strictObject({
    name: z.string(),
    port: z.number(),
    expose: z.enum(['none', 'lan', 'login', 'public']),
    url: z.string().nullable(),
    state: z.enum(['up', 'down', 'unknown']),
    health: z.string().nullable().meta({ description: '/healthz answers 200.' }),
    checked: moment().nullable(),
  })

export const environment = () =>
  row().extend({ services: z.array(service()), runs: z.array(run()), last_job: job().nullable() })

const check = {
  problems: () =>
    z.array(
      z.strictObject({
        line: z.number().nullable(),
        setting: z.string(),
        text: z.string(),
        good: z.string().nullable().meta({ description: 'An example' }),
        from: z.number().nullable().meta({ description: 'Characters from the beginning' }),
        to: z.number().nullable(),
        mend: z.string().nullable().meta({ description: 'Mends it in place of from to to' }),
      }),
    ),
  needs: () => z.array(z.strictObject({ setting: z.string(), reason: z.string() })),
}

export const fileCheck = () =>
  z.strictObject({
    problems: check.problems(),
    settings: z
      .looseObject({})
      .nullable()
      .meta({ description: 'Merged with what it extends; null while there are mistakes' }),
    needs_approval: check.needs(),
    missing_secrets: z.array(z.string()),
  })

export const environmentFile = () =>
  z.strictObject({
    ...file().shape,
    version: z.string().meta({ description: 'Send it back with a change' }),
    text: z.string(),
    ...fileCheck().shape,
    plan: z
      .strictObject({
        placement: z.looseObject({ node: z.string(), storage: z.string() }).nullable(),
        calls: z.array(z.strictObject({ call: z.string(), tier: z.enum(['YELLOW', 'RED']) })),
        scripts: z.array(z.string()),
        changed: z
          .array(z.looseObject({ setting: z.string() }))
          .nullable()
          .meta({ description: 'Since it was built; null if it was not' }),
        error: z.string().nullable(),
      })
      .nullable(),
  })
