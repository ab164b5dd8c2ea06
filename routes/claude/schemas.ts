/** JSON responses of the routes for Claude Code. */
import * as z from 'zod'
import { AGENT_IDS } from '../../lib/base/agents.ts'
import { moment } from '../../lib/base/output/encode.ts'
import { loginEvents } from '../../lib/workspaces/agents/login-history.ts'

const question = () =>
  z.strictObject({
    run: z.number(),
    id: z.string().meta({ description: 'To answer it' }),
    tool: z.string(),
    input: z.record(z.string(), z.unknown()),
    why: z.string().meta({ description: 'Written by Claude' }),
    asked: moment(),
    answer: z
      .strictObject({ allowed: z.boolean(), text: z.string(), by: z.string() })
      .nullable()
      .meta({ description: 'null while it waits' }),
  })

export const states = [
  'starting',
  'working',
  'waiting',
  'stuck',
  'done',
  'failed',
  'login',
  'budget',
  'turns',
  'interrupted',
  'lost',
] as const

export const run = () =>
  z.strictObject({
    id: z.number(),
    environment: z.string(),
    agent: z.enum(AGENT_IDS),
    state: z.enum(states),
    text: z.string().nullable().meta({ description: 'How it ended' }),
    warning: z.string().nullable(),
    prompt: z.string(),
    folder: z.string(),
    session: z.string(),
    usd: z.number(),
    budgetUsd: z.number(),
    turns: z.number(),
    by: z.string(),
    started: moment(),
    ended: moment().nullable(),
    url: z.string(),
  })

export const runs = () => z.strictObject({ runs: z.array(run()), questions: z.array(question()) })

export const runDetail = () =>
  run().extend({
    questions: z.array(question()),
    steps: z.array(
      z.strictObject({
        kind: z.enum(['said', 'tool', 'left-out']),
        text: z.string(),
        state: z.enum(['running', 'done', 'failed']).nullable(),
      }),
    ),
  })

export const changes = () =>
  z.strictObject({
    run: z.number(),
    branch: z.string(),
    isCut: z.boolean().meta({ description: 'The diff is longer than the review shows' }),
    commit: z.string().nullable().meta({ description: 'The newest commit of the run' }),
    outcome: z.enum(['committed', 'pushed', 'discarded']).nullable(),
    files: z.array(
      z.strictObject({
        path: z.string(),
        kind: z.enum(['changed', 'new', 'deleted']),
        added: z.number(),
        removed: z.number(),
      }),
    ),
  })

export const login = () =>
  z.strictObject({
    environment: z.string(),
    isLoggedIn: z.boolean().meta({ description: 'As Claude Code believes' }),
    expires: moment().nullable(),
    history: z.array(z.strictObject({ at: moment(), event: z.enum(loginEvents), by: z.string() })),
    link: z.string().nullable().meta({ description: 'To open, while a code is awaited' }),
  })
