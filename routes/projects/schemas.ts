/** JSON responses of the routes for projects. */
import * as z from 'zod'
import { moment } from '../../lib/base/output/encode.ts'

const RISKS = ['uncommitted', 'unpushed', 'no-backup'] as const

const host = () =>
  z.strictObject({
    id: z.string().meta({ description: 'node/pve, guest/302 or host/docker' }),
    kind: z.enum(['node', 'container', 'environment', 'host']),
    name: z.string(),
    node: z.string().optional(),
    vmid: z.number().optional(),
  })

const git = () =>
  z.strictObject({
    branch: z.string(),
    commit: z.string(),
    committedAt: moment(),
    remote: z.strictObject({ url: z.string(), host: z.string() }),
    uncommitted: z.number(),
    unpushed: z.number(),
    stashes: z.number(),
  })

const project = () =>
  z.strictObject({
    id: z.number(),
    host: host(),
    name: z.string(),
    path: z.string(),
    share: z.string().optional().meta({ description: 'The network storage that holds it' }),
    markers: z.array(z.string()),
    languages: z.array(z.string()),
    description: z.string(),
    bytes: z.number(),
    files: z.number(),
    modifiedAt: moment(),
    git: git().partial().optional().meta({ description: 'What is not known is left out' }),
    backup: z.enum(['yes', 'outdated', 'no', 'unknown']),
    risks: z.array(z.enum(RISKS)),
    advice: z.string().optional().meta({ description: 'Where it belongs instead, and why' }),
    firstSeen: moment(),
    lastSeen: moment(),
    goneAt: moment().optional(),
  })

const change = () =>
  z.strictObject({
    at: moment(),
    kind: z.enum(['new', 'changed', 'gone', ...RISKS]),
    project: z.number(),
  })

const scan = () =>
  z.strictObject({
    host: host(),
    at: moment(),
    outcome: z.enum(['complete', 'partial', 'failed', 'skipped']),
    reason: z.string().optional(),
    files: z.number(),
    tookMs: z.number(),
  })

export const registry = () =>
  z.strictObject({
    projects: z.array(project()),
    changes: z.array(change()),
    scans: z.array(scan()),
  })

export const details = () => project().extend({ readme: z.string(), history: z.array(change()) })

export const environmentFile = () => z.strictObject({ name: z.string(), url: z.string() })
