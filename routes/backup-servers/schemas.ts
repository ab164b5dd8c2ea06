import * as z from 'zod'
import { moment } from '../../lib/base/output/encode.ts'
import { jobKinds } from '../../lib/cluster/backups/words.ts'

const group = () =>
  z.strictObject({
    namespace: z.string(),
    type: z.string(),
    id: z.string(),
    snapshots: z.number().meta({ description: 'With unfinished ones' }),
    lastBackup: moment().nullable(),
    lastVerification: z.enum(['ok', 'failed', 'none']).nullable(),
    verified: z.number().nullable(),
    failed: z.array(moment()).nullable(),
  })

const datastore = () =>
  z.strictObject({
    name: z.string(),
    condition: z.enum(['available', 'unmounted', 'maintenance', 'no-rights', 'failing']),
    why: z.string().nullable(),
    isCache: z.boolean().meta({ description: 'The sizes are those of the local cache of S3' }),
    usedBytes: z.number().nullable(),
    totalBytes: z.number().nullable(),
    namespaces: z.array(z.string()).nullable(),
    groups: z.array(group()).nullable().meta({ description: 'null: unknown, not empty' }),
  })

const job = () =>
  z.strictObject({
    kind: z.enum(jobKinds),
    id: z.string(),
    datastore: z.string(),
    namespace: z.string(),
    isRunning: z.boolean(),
    schedule: z.string().nullable(),
    nextRun: moment().nullable(),
    lastRun: z
      .strictObject({
        at: moment(),
        result: z.enum(['ok', 'warnings', 'failed']),
        text: z.string(),
      })
      .nullable(),
  })

export const servers = () =>
  z.strictObject({
    now: moment(),
    servers: z.array(
      z.strictObject({
        name: z.string(),
        address: z.string(),
        condition: z.enum(['unread', 'online', 'asleep', 'failing']),
        at: moment().nullable(),
        error: z.string().nullable(),
        version: z.string().nullable(),
        missingRoles: z.array(z.strictObject({ path: z.string(), role: z.string() })),
        datastores: z.array(datastore()).nullable(),
        jobs: z.array(job()).nullable(),
      }),
    ),
  })

export const files = () =>
  z.strictObject({
    backup: z.string(),
    folder: z.string(),
    files: z.array(
      z.strictObject({
        name: z.string(),
        path: z.string().meta({ description: 'For ?path=' }),
        kind: z.enum(['folder', 'file', 'other']),
        sizeBytes: z.number().nullable(),
        modified: moment().nullable(),
        download: z.string().nullable(),
      }),
    ),
  })
