/** JSON responses of the routes for backups. */
import * as z from 'zod'
import { moment } from '../../lib/base/output/encode.ts'
import { backupJobStatus } from '../cluster/schemas.ts'

const test = () =>
  z
    .strictObject({
      at: moment(),
      outcome: z.enum(['passed', 'failed', 'not-run']),
      proof: z.enum(['checks', 'boot', 'start']).nullable(),
      recoverS: z.number().nullable(),
      text: z.string(),
      backup: z.string().nullable(),
      job: z.number().nullable(),
    })
    .nullable()

const restorable = () =>
  z.strictObject({
    text: z.string().meta({
      description: 'Yes, from the backup of 02:00 on nas. A newer backup failed its test.',
    }),
    from: moment().nullable().meta({ description: 'The backup that the answer relies on' }),
  })

export const overview = () =>
  z.strictObject({
    guests: z.array(
      z.strictObject({
        guest: z.string().meta({ description: '303, or berlin:303' }),
        vmid: z.number(),
        name: z.string(),
        answer: z
          .string()
          .meta({ description: 'tested, untested, older, partly, old, corrupt, failed, none …' }),
        restorable: restorable(),
        job: backupJobStatus(),
        last: z
          .strictObject({ at: moment(), storage: z.string(), size: z.number().nullable() })
          .nullable(),
        verified: z.boolean(),
        kept: z.number(),
        test: test(),
        leftOut: z.array(z.string()).nullable(),
        uncovered: z.boolean(),
        nextRun: moment().nullable(),
      }),
    ),
    deleted: z.array(
      z.strictObject({
        guest: z.string(),
        vmid: z.number(),
        name: z.string().nullable().meta({ description: 'From the notes of the newest backup' }),
        last: z.strictObject({ at: moment(), storage: z.string(), size: z.number().nullable() }),
        kept: z.number(),
      }),
    ),
    schedules: z.array(
      z.strictObject({
        site: z.string().nullable(),
        everyDays: z.number(),
        hour: z.number(),
        vmids: z.array(z.number()).nullable(),
      }),
    ),
  })

export const ofGuest = () =>
  z.strictObject({
    guest: z.string(),
    name: z.string().nullable().meta({ description: 'null for a deleted guest' }),
    restorable: restorable().nullable(),
    job: backupJobStatus().nullable(),
    nextRun: moment().nullable(),
    error: z.string().nullable(),
    unread: z.array(z.string()).meta({ description: 'Storages that could not be read' }),
    backups: z.array(
      z.strictObject({
        volid: z.string(),
        storage: z.string(),
        at: moment(),
        size: z.number().nullable(),
        state: z.enum(['complete', 'verified', 'corrupt', 'unfinished']),
        protected: z.boolean(),
        foreign: z
          .boolean()
          .meta({ description: 'It is known to be of another guest with this VMID' }),
        savedState: z
          .boolean()
          .meta({ description: 'It holds the state that a restore has replaced' }),
        test: test(),
      }),
    ),
  })
