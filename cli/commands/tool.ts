/**
 * `jarvis tool`: runs any tool through the same policy as the pages. The caller is a machine; with
 * `--as-operator` and a password it is that person.
 */

import { seconds, sleep } from '../../lib/base/clock.ts'
import { tierLabels, withoutPlan } from '../../lib/base/display-names.ts'
import { AppError, toAppError } from '../../lib/base/errors.ts'
import { clean } from '../../lib/base/log.ts'
import type { Tier } from '../../lib/base/tools/types.ts'
import { paths } from '../../lib/base/urls.ts'
import type { Tool } from '../../lib/tools/define-tool.ts'
import { nearestTool, scopeFor, toolNamed, tools } from '../../lib/tools/registry.ts'
import { type Args, type Command, textOf } from '../command.ts'
import { dataFolder } from '../data-folder.ts'
import { exit, type Io } from '../io.ts'
import { callServer } from '../socket.ts'
import { argsFor, argsHelp, type Signature } from '../tool-args.ts'

export const command: Command = {
  usage: ['', 'NAME [--ARGUMENT=VALUE …] [--dry-run] [--as-operator [--account NAME]]'],
  options: {
    'dry-run': {
      type: 'boolean',
      help: 'show what it would do and whether it is allowed; change nothing',
    },
    'as-operator': {
      type: 'boolean',
      help: 'act as yourself instead of as automation; asks for your password',
    },
    account: { type: 'string', value: 'NAME', help: 'which account, if there are several' },
  },
  words: 1,
  free: true,
  notes: [
    'Without a name it lists the tools. jarvis tool NAME --help shows the arguments of a tool.',
    'Exit code: 0 done (--dry-run: would run) · 1 refused, failed or waiting for approval ·',
    '           2 no such tool or argument · 3 no server.',
  ].join('\n'),
  help: ({ words: [name] }) => (name === undefined ? undefined : argsHelp(demandTool(name))),
  async run(args, io) {
    const [name] = args.words
    if (name === undefined) return list(args, io)
    const tool = await signatureOf(name, io)
    const request = { tool: name, args: argsFor(tool, args.extra ?? {}) }
    const server = args.values['as-operator'] ? await asOperator(args, io) : asMachine(io)
    try {
      if (args.values['dry-run']) return printPlan(await server.plan(request), args, io)
      return printAnswer(await waitForAction(await server.use(request), io), args, io)
    } catch (thrown) {
      throw withDetails(toAppError(thrown), name)
    }
  },
}

/** Adds every wrong argument to the message. */
const withDetails = (error: AppError, tool: string): AppError => {
  const { kind, message, details = {} } = error
  if (kind !== 'invalid') return error
  const mistakes = Object.entries(details).filter(([name]) => name !== 'rule')
  return new AppError(
    kind,
    [
      message,
      ...mistakes.map(([name, why]) => `${name}: ${String(why).replace(/\.?$/, '.')}`),
    ].join(' '),
    {
      next: `To see its arguments: jarvis tool ${tool} --help`,
      details,
    },
  )
}

/** Asking the server is faster than loading all tools. Without an answer, mistakes are still explained. */
const signatureOf = (name: string, io: Io): Promise<Signature> =>
  callServer<Signature>(dataFolder(io), 'GET', `/local/tools/${encodeURIComponent(name)}`).catch(
    () => demandTool(name),
  )

const demandTool = (name: string): Tool => {
  const tool = toolNamed(name)
  if (tool) return tool
  const suggestion = nearestTool(name)
  throw new AppError('invalid', `There is no tool ${clean(name)}.`, {
    next: suggestion ? `Did you mean ${suggestion}?` : 'To see all tools: jarvis tool',
  })
}

const list = ({ values }: Args, io: Io): number => {
  const rows = tools.map((tool) => ({ tool, right: scopeFor(tool) }))
  if (values.json) {
    io.out(
      JSON.stringify(rows.map(({ tool: t, right }) => ({ name: t.name, title: t.title, right }))),
    )
    return exit.ok
  }
  const width = Math.max(...rows.map(({ tool }) => tool.name.length))
  io.out(
    rows
      .map(({ tool, right }) => `${tool.name.padEnd(width)}  ${right.padEnd(7)}  ${tool.title}`)
      .join('\n'),
  )
  return exit.ok
}

type ToolRequest = { tool: string; args: Record<string, unknown> }
/** The server's response to an execute request. */
export type ToolAnswer = {
  success: boolean
  state?: string
  text?: string
  result?: { id: number | null; text: string; data: unknown; tookS: number }
  approval?: { id: number; url: string; expires: string }
  running?: { id: number; url: string }
}
type Planned = {
  label: string
  plan: { before: string; calls: string[]; expected: string; undo: string } | null
  whyNot: string | null
  verdict: { tier: Tier; verdict: string; rule: string; reason: string; next: string | null }
}
type Server = {
  use(request: ToolRequest): Promise<ToolAnswer>
  plan(request: ToolRequest): Promise<Planned>
}

const asMachine = (io: Io): Server => {
  const data = dataFolder(io)
  return {
    use: (request) => callServer(data, 'POST', paths.execute(), request),
    plan: (request) => callServer(data, 'POST', paths.plan(), request),
  }
}

/** A shell on the host is not enough to act as a person: it takes a terminal and the password. */
const asOperator = async (args: Args, io: Io): Promise<Server> => {
  if (!io.isTTY)
    throw new AppError('forbidden', '--as-operator needs a person at a terminal.', {
      next: 'Run it on a terminal, or leave out --as-operator.',
    })
  const data = dataFolder(io)
  // Check for a server first, so that nobody types a password in vain.
  await callServer(data, 'GET', '/local/status')
  const name = textOf(args, 'account')
  const password = await io.askHidden(`Password${name ? ` for ${clean(name)}` : ''}:`)
  const ask = <T>(request: ToolRequest, plan: boolean) =>
    callServer<T>(data, 'POST', '/local/tool', {
      ...request,
      plan,
      password,
      ...(name && { name }),
    })
  return { use: (request) => ask(request, false), plan: (request) => ask(request, true) }
}

const POLL_INTERVAL_MS = seconds(1)
type Action = { state: string; text: string | null; started: string; ended: string | null }

/** Polls an action that takes longer than 25 s until it ends. Ctrl-C ends only the polling. */
export const waitForAction = async (answer: ToolAnswer, io: Io): Promise<ToolAnswer> => {
  const { running } = answer
  if (!running) return answer
  io.err(`Action ${running.id} is running. Ctrl-C stops waiting; the action continues.`)
  for (;;) {
    await sleep(io.clock, POLL_INTERVAL_MS)
    const { state, text, started, ended } = await callServer<Action>(
      dataFolder(io),
      'GET',
      running.url,
    )
    if (state === 'running') continue
    const tookS = (Date.parse(ended ?? started) - Date.parse(started)) / 1000
    const success = state === 'done' || state === 'warnings'
    return { success, state, result: { id: running.id, text: text ?? '', data: null, tookS } }
  }
}

export const printAnswer = (answer: ToolAnswer, { values }: Args, io: Io): number => {
  const { success, result, approval, text = '' } = answer
  if (values.json) io.out(JSON.stringify(answer))
  else if (approval)
    io.out(
      `${cleanLines(text)}\nReview at ${approval.url}, or run: jarvis approvals show ${approval.id}`,
    )
  else io.out(cleanLines(result?.text ?? text))
  return success ? exit.ok : exit.failure
}

const printPlan = (planned: Planned, { values }: Args, io: Io): number => {
  const { label, plan, whyNot, verdict } = planned
  const wouldRun = verdict.verdict === 'run' && whyNot === null
  if (values.json) io.out(JSON.stringify(planned))
  else
    io.out(
      [
        `${label}`,
        ...(plan
          ? [
              `  now       ${plan.before}`,
              ...plan.calls.map((call, i) => `  ${i ? '         ' : 'would do '} ${call}`),
              `  then      ${plan.expected}`,
              `  undo      ${plan.undo}`,
            ]
          : []),
        `  verdict   ${tierLabels[withoutPlan(verdict.tier)]}, ${verdict.verdict} (${verdict.rule}): ${verdict.reason}`,
        ...(whyNot === null ? [] : [`  but       ${whyNot}`]),
        ...(verdict.next ? [`  next      ${verdict.next}`] : []),
      ]
        .map(clean)
        .join('\n'),
    )
  return wouldRun ? exit.ok : exit.failure
}

/** Removes control characters, keeps line breaks. */
export const cleanLines = (text: string) => text.split('\n').map(clean).join('\n')
