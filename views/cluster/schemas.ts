/** The JSON of a node, a guest, a storage and a task, which panels, pages and the API share. */

import * as z from 'zod'
import { moment } from '../../lib/base/output/encode.ts'

export const fraction = () => z.number().meta({ description: 'Fraction, 1 = all of it' })
export const bytes = () => z.number().meta({ description: 'Bytes' })
export const seconds = () => z.number().meta({ description: 'Seconds' })
const use = () => z.strictObject({ used: bytes(), total: bytes() })
const net = () =>
  z.strictObject({ in: z.number(), out: z.number() }).meta({
    description: 'Bytes a second',
  })
export const orNull = <T extends z.ZodType>(shape: T) => shape.nullable()
export const reach = () => z.enum(['online', 'offline', 'unknown'])

export const site = () =>
  z
    .string()
    .optional()
    .meta({ description: 'The id of its site, or default. Only with `clusters:`' })
export const ref = () =>
  z
    .string()
    .optional()
    .meta({ description: 'For URLs and tools: berlin:303. Only with `clusters:`' })

export const node = () =>
  z.strictObject({
    site: site(),
    name: z.string(),
    aliases: z.array(z.string()),
    address: orNull(z.string()),
    reach: reach(),
    since: orNull(moment()).meta({
      description: 'When `reach` last changed, as far as known',
    }),
    permitted: z.boolean().meta({ description: 'False: the token may not read its metrics' }),
    cpu: orNull(fraction()),
    cores: orNull(z.number()),
    memory: orNull(use()),
    root: orNull(use()),
    uptimeS: orNull(seconds()),
    net: orNull(net()),
    mac: orNull(z.string()),
    votes: orNull(z.number()),
  })

export const guest = () =>
  z.strictObject({
    site: site(),
    ref: ref(),
    vmid: z.number(),
    kind: z.enum(['qemu', 'lxc']),
    name: z.string(),
    node: z.string(),
    condition: z.enum(['running', 'stopped', 'paused', 'unknown', 'other']),
    word: z.string().meta({ description: 'The value of Proxmox' }),
    why: orNull(z.string()).meta({ description: 'Why the condition is unknown' }),
    since: orNull(moment()).meta({
      description: 'When `condition` last changed, or earlier if Jarvis has not seen it',
    }),
    template: z.boolean(),
    tags: z.array(z.string()),
    lock: orNull(z.string()),
    ha: orNull(z.string()),
    cpu: orNull(fraction()),
    cores: orNull(z.number()),
    memory: orNull(use()),
    disk: orNull(use()),
    uptimeS: orNull(seconds()),
    net: orNull(net()),
  })

export const storage = () =>
  z.strictObject({
    site: site(),
    id: z.string(),
    storage: z.string(),
    nodes: z.array(z.string()),
    shared: z.boolean(),
    plugin: z.string(),
    content: z.array(z.string()),
    condition: z.enum(['available', 'inactive', 'unknown']),
    why: orNull(z.string()),
    use: orNull(use()),
    fullInDays: orNull(z.number()),
  })

export const task = () =>
  z.strictObject({
    site: site(),
    upid: z.string(),
    node: z.string(),
    type: z.string(),
    object: z.string(),
    user: z.string(),
    start: moment(),
    end: orNull(moment()),
    outcome: z.enum(['running', 'ok', 'warnings', 'stopped', 'failed']),
    text: orNull(z.string()),
  })
