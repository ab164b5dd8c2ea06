/** JSON responses of the routes for incidents. */
import * as z from 'zod'
import { moment } from '../../lib/base/output/encode.ts'
import { causes } from '../../lib/incidents/diagnosis/causes.ts'

export const incident = () =>
  z.strictObject({
    id: z.number(),
    kind: z.string().meta({ description: 'Such as guest.crashed' }),
    object: z.string().meta({ description: 'guest/303, node/pve, storage/nas, cluster, jarvis' }),
    name: z.string(),
    says: z.string().meta({ description: 'With the name before it, a sentence' }),
    headline: z.string().meta({ description: 'As people are told of it' }),
    severity: z.enum(['info', 'warn', 'crit']),
    state: z.enum(['open', 'acting', 'verifying', 'escalated', 'dismissed', 'resolved']),
    uncertain: z.boolean().meta({ description: 'Its object cannot be seen now' }),
    evidence: z.array(
      z.strictObject({
        label: z.string(),
        value: z.string(),
        count: z.number().optional(),
        code: z.string().optional(),
      }),
    ),
    nextStep: z.string().nullable(),
    since: moment(),
    ended: moment().nullable(),
    endedBy: z.string().nullable(),
    times: z.number().meta({ description: 'How often it came back' }),
    url: z.string(),
  })

export const incidents = () =>
  z.strictObject({
    open: z.array(incident()),
    recovered: z.array(incident()),
    ended: z.array(incident()),
  })

export const incidentDetail = () =>
  incident().extend({
    repair: z.string().nullable().meta({ description: 'Title of the runbook that can start now' }),
    cause: z
      .enum(causes)
      .nullable()
      .meta({ description: 'Of a failed check, while the problem is there' }),
    button: z
      .strictObject({ text: z.string(), method: z.enum(['GET', 'POST']), url: z.string() })
      .nullable()
      .meta({ description: 'Takes the next step; null while a repair runs, and if none is left' }),
    manual: z
      .strictObject({
        why: z.string().nullable().meta({ description: 'Why no runbook can fix it' }),
        on: z.string().meta({ description: 'Where the commands run' }),
        commands: z.array(z.strictObject({ does: z.string(), command: z.string() })),
        proxmox: z.strictObject({ title: z.string(), url: z.string() }).nullable(),
      })
      .nullable()
      .meta({
        description:
          'How a person fixes it; null once the problem is gone, and where only its next step helps',
      }),
    changes: z
      .array(
        z.strictObject({
          id: z.number(),
          object: z.string(),
          kind: z.enum(['configuration', 'packages', 'files', 'image', 'version']),
          earliest: moment(),
          latest: moment(),
          items: z.array(
            z.strictObject({
              name: z.string(),
              before: z.string().nullable(),
              after: z.string().nullable(),
              hidden: z.boolean(),
              how: z.string().optional(),
            }),
          ),
          revertible: z.boolean(),
        }),
      )
      .meta({ description: 'Of the week before it began, on its guest and its node' }),
    notes: z
      .array(z.strictObject({ id: z.number(), text: z.string(), by: z.string(), at: moment() }))
      .meta({ description: 'Kept for this problem on this object; empty with the scope view' }),
    log: z.array(
      z.strictObject({
        at: moment(),
        what: z.string(),
        text: z.string(),
        who: z.string().nullable(),
      }),
    ),
  })
