/** JSON responses of the routes for jobs. */
import * as z from 'zod'
import { moment } from '../../lib/base/output/encode.ts'

export const job = () =>
  z.strictObject({
    id: z.number(),
    kind: z.string().meta({
      description:
        'Such as runbook or environment.build. A repair takes the kind of its work once that begins.',
    }),
    target: z.string().meta({ description: 'What it works on, such as guest/303' }),
    title: z.string(),
    state: z.enum(['running', 'done', 'failed', 'cancelled']),
    text: z.string().nullable().meta({ description: 'How it ended' }),
    needsAttention: z.boolean().meta({ description: 'It ended badly, and has an open incident' }),
    by: z.string(),
    started: moment(),
    ended: moment().nullable(),
    steps: z.array(
      z.strictObject({
        name: z.string(),
        state: z.enum(['waiting', 'running', 'done', 'failed', 'skipped']),
        attempt: z.number(),
        text: z.string().nullable(),
        started: moment().nullable(),
        ended: moment().nullable(),
      }),
    ),
    url: z.string(),
  })

export const jobs = () => z.strictObject({ jobs: z.array(job()) })
