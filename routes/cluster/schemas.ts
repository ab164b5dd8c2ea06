/** JSON responses of the routes for the cluster. */

import * as z from 'zod'
import { moment } from '../../lib/base/output/encode.ts'
import { panels } from '../../lib/base/urls.ts'
import {
  bytes,
  fraction,
  guest,
  node,
  orNull,
  reach,
  ref,
  seconds,
  site,
  storage,
  task,
} from '../../views/cluster/schemas.ts'
import { costRow } from '../chat/schemas.ts'
import { checkRow } from '../checks/schemas.ts'
import { row as environmentRow } from '../environments/schemas.ts'
import { incident } from '../incidents/schemas.ts'
import { stop, waiting } from '../safety/schemas.ts'

export const backupJobStatus = () =>
  z
    .enum(['scheduled', 'missed', 'off', 'none', 'unknown'])
    .meta({ description: 'missed: a run made no backup; off: all its jobs are switched off' })

export const backup = () =>
  z.strictObject({
    site: site(),
    ref: ref(),
    vmid: z.number(),
    name: z.string(),
    node: z.string(),
    last: orNull(z.strictObject({ at: moment(), storage: z.string(), size: orNull(bytes()) })),
    count: z.number(),
    uncovered: z.boolean().meta({ description: 'Not in any backup job' }),
    jobUnknown: z
      .boolean()
      .meta({ description: 'The guest is newer than the last reading of the jobs' }),
    job: backupJobStatus(),
  })

export const event = () =>
  z.strictObject({
    id: z.number(),
    at: moment(),
    kind: z.string(),
    severity: z.enum(['info', 'good', 'warn', 'crit']),
    subject: orNull(z.string()),
    words: z.string(),
    payload: z.record(z.string(), z.unknown()),
  })

export const vote = () =>
  z.strictObject({ node: z.string(), reach: reach(), votes: orNull(z.number()) })

const celsius = () => z.number().meta({ description: '°C' })

export const temperatureRow = () =>
  z.strictObject({
    node: z.string(),
    sensor: orNull(z.string()),
    celsius: orNull(celsius()),
    warnCelsius: orNull(celsius()),
    criticalCelsius: orNull(celsius()),
    state: z.enum(['well', 'warm', 'critical', 'unknown']),
    at: orNull(moment()),
    why: orNull(z.string()).meta({ description: 'Why there is no reading' }),
  })

export const powerRow = () =>
  z.strictObject({
    node: z.string(),
    aliases: z.array(z.string()),
    power: z.enum(['on', 'off', 'unknown']),
    since: moment(),
    uptimeS: orNull(seconds()),
    guestsRunning: orNull(z.number()),
    mac: orNull(z.string()),
    waking: orNull(z.strictObject({ since: moment(), by: z.string() })),
    lastTry: orNull(z.strictObject({ at: moment(), tookS: seconds(), words: z.string() })).meta({
      description: 'The last wake-up attempt; null: none since the node went off, or it succeeded',
    }),
    wakeable: z.boolean(),
    whyNot: orNull(z.string()).meta({ description: 'Why it cannot be woken' }),
  })

export const fact = () => z.strictObject({ what: z.string(), is: z.string() })

export const cluster = () =>
  z.strictObject({
    name: orNull(z.string()),
    standalone: z.boolean(),
    quorate: orNull(z.boolean()).meta({ description: 'null: cannot be known now' }),
    votes: orNull(
      z.strictObject({
        online: z.number(),
        total: z.number(),
        needed: z.number(),
        assumed: z.boolean().meta({ description: 'True: assumes one vote per node' }),
      }),
    ),
    entry: orNull(z.string()).meta({ description: 'The node that answers the requests of Jarvis' }),
  })

const part = () =>
  z.strictObject({
    at: orNull(moment()),
    ageS: orNull(seconds()),
    limitS: seconds(),
    stale: z.boolean(),
    failure: orNull(
      z.strictObject({
        kind: z.enum(['unreachable', 'unauthorized', 'forbidden', 'untrusted', 'failed']),
        text: z.string(),
        next: orNull(z.string()),
        since: moment(),
      }),
    ),
  })

/** The text of a wall screen, without its rows or tiles. */
export const wallScreen = () =>
  z.looseObject({
    band: z.enum(['well', 'amber', 'red', 'grey']),
    sentence: z.string(),
    rest: z.string(),
  })

export const state = () =>
  z.strictObject({
    version: z.number(),
    now: moment(),
    parts: z.strictObject({
      resources: part(),
      guests: part(),
      storages: part(),
      status: part(),
      tasks: part(),
      storage: part(),
      backups: part(),
      temperatures: part(),
    }),
    cluster: cluster().meta({ description: 'With several sites, that of the first' }),
    sites: z
      .array(
        z.strictObject({ id: z.string(), name: z.string(), cluster: cluster(), reading: part() }),
      )
      .optional()
      .meta({ description: 'Only with `clusters:`' }),
    nodes: z.array(node()),
    guests: z.array(guest()),
    storages: z.array(storage()),
    tasks: z.array(task()),
    backups: z.array(backup()),
    stop: stop(),
  })

const panelOf = <T extends z.ZodType>(row: T) =>
  z.strictObject({
    panel: z.enum(panels),
    title: z.string(),
    state: z.enum(['loading', 'fresh', 'stale', 'unknown', 'forbidden', 'error']),
    count: z.string(),
    notes: z.array(z.string()),
    next: orNull(z.string()),
    now: moment(),
    at: orNull(moment()).meta({ description: 'The last successful reading' }),
    ageS: orNull(seconds()),
    rows: z.array(row),
  })

/** The response of `/f/<panel>.json`. */
export const panelShapes = () => ({
  nodes: panelOf(node()),
  guests: panelOf(guest()),
  storage: panelOf(storage()),
  quorum: panelOf(vote()).extend({ cluster: cluster() }),
  tasks: panelOf(task()),
  temperatures: panelOf(temperatureRow()),
  backups: panelOf(backup()),
  power: panelOf(powerRow()),
  events: panelOf(event()),
  incidents: panelOf(incident()),
  jarvis: panelOf(fact()).extend({
    doing: z.string(),
    level: orNull(z.number()).describe('The effective level: 1 while the circuit breaker is open.'),
    waiting: orNull(z.number()),
    breaker: orNull(z.string()),
    day: z
      .array(orNull(fraction()))
      .meta({ description: 'Load since midnight, one value per 15 minutes' }),
  }),
  costs: panelOf(costRow()),
  environments: panelOf(environmentRow()),
  approvals: panelOf(waiting()),
  checks: panelOf(checkRow()),
})

export const eventsPage = () =>
  z.strictObject({
    events: z.array(event()),
    next: orNull(z.number()).meta({ description: 'The `before` of the following page' }),
  })

/** `/tasks` as JSON. */
export const tasksPage = () =>
  z.strictObject({
    at: orNull(moment()),
    failure: orNull(z.string()).meta({ description: 'Why the list may be incomplete' }),
    tasks: z.array(task()),
  })

export const tools = () =>
  z.strictObject({
    tools: z.array(
      z.strictObject({
        name: z.string(),
        title: z.string(),
        description: z.string(),
        right: z
          .enum(['view', 'operate', 'admin'])
          .meta({ description: 'the scope that the token needs' }),
        acts: z.boolean().meta({ description: 'false: read-only' }),
        input: z.record(z.string(), z.unknown()).meta({ description: 'JSON schema' }),
      }),
    ),
  })

export const needsApproval = () =>
  z.strictObject({
    site: site(),
    success: z.literal(false),
    text: z.string(),
    approval: z.strictObject({ id: z.number(), url: z.string(), expires: z.string() }),
  })

/** The response with status 202. */
export const actionStarted = () => z.union([z.lazy(() => actionRunning()), needsApproval()])

export const action = () =>
  z.strictObject({
    id: z.number(),
    tool: z.string(),
    args: z.record(z.string(), z.unknown()),
    target: z.string(),
    label: z.string(),
    who: z.string(),
    upid: orNull(z.string()),
    state: z.enum(['running', 'done', 'warnings', 'failed', 'stopped', 'unknown']),
    text: orNull(z.string()),
    output: z.string().optional().meta({ description: 'Masked, and only for its requester.' }),
    started: moment(),
    ended: orNull(moment()),
  })

export const actionDone = () =>
  z.strictObject({
    site: site(),
    success: z.literal(true),
    state: z.enum(['done', 'warnings']),
    result: z.strictObject({
      id: z.number().optional().meta({ description: 'Absent if the call only read' }),
      text: z.string(),
      data: orNull(z.record(z.string(), z.unknown())),
      tookS: seconds(),
    }),
  })

export const plan = () =>
  z.strictObject({
    site: site(),
    tool: z.string(),
    label: z.string(),
    plan: orNull(
      z.strictObject({
        before: z.string(),
        calls: z.array(z.string()),
        expected: z.string(),
        undo: z.string(),
      }),
    ).meta({ description: 'Only of action tools' }),
    whyNot: orNull(z.string()).meta({ description: 'Why it is not possible now' }),
    verdict: z.strictObject({
      tier: z.enum(['GREEN', 'YELLOW', 'RED', 'BLACK']),
      verdict: z.enum(['run', 'ask', 'refuse']),
      rule: z.string(),
      reason: z.string(),
      next: orNull(z.string()),
    }),
  })

export const actionRunning = () =>
  z.strictObject({
    site: site(),
    success: z.literal(false),
    running: z.strictObject({ id: z.number(), url: z.string() }),
  })

export const togetherResults = () =>
  z.strictObject({
    success: z.boolean().meta({ description: 'Whether all are done' }),
    results: z.array(
      z.strictObject({
        vmid: z.number(),
        site: site(),
        state: z.enum(['done', 'warnings', 'running', 'failed', 'refused', 'needs-approval']),
        text: z.string(),
        next: orNull(z.string()),
        approval: orNull(z.strictObject({ id: z.number(), url: z.string() })),
        action: orNull(z.strictObject({ id: z.number(), url: z.string() })),
      }),
    ),
  })

export const wakeResults = () =>
  z.strictObject({
    success: z.boolean().meta({ description: 'Whether all nodes are on' }),
    results: z.array(
      z.strictObject({
        node: z.string(),
        state: z.enum(['on', 'done', 'warnings', 'running', 'failed', 'refused', 'needs-approval']),
        text: z.string(),
        next: orNull(z.string()),
        action: orNull(z.strictObject({ id: z.number(), url: z.string() })),
      }),
    ),
  })
