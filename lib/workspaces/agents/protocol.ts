/**
 * The stream-json protocol of Claude Code: reads its events and writes its messages. It is not
 * documented, so nothing else knows its format. Recorded with the versions in `TESTED_VERSIONS`.
 */
import { fields, type JsonFields, number, parseObject, text } from './json-fields.ts'

/** Other versions may work; pages show a warning for them. */
export const TESTED_VERSIONS = ['2.1.328', '2.1.358']

/** What the relay answers when nothing is left; Claude Code repeats it in its result. */
export const BUDGET_REFUSAL = 'The budget of this run, or a daily limit, is reached.'

/** Tokens and price of one model, as Claude Code counts them. */
export type ModelUsage = {
  model: string
  in: number
  out: number
  cacheRead: number
  cacheWrite: number
  /** US dollars at list price. */
  usd: number
}

/** How a turn ended. Claude Code reports `success` even for errors of the API, so this is computed. */
export type TurnOutcome = 'done' | 'failed' | 'login' | 'budget' | 'turns' | 'interrupted'

export type ClaudeEvent =
  | { type: 'start'; session: string; model: string; version: string; folder: string }
  /** From agents that name their sessions themselves. */
  | { type: 'session'; id: string }
  /** An answer of the model, from agents that leave the limit of turns to Jarvis. */
  | { type: 'turn'; isLast: boolean }
  /** From agents that write no `result`. */
  | { type: 'failure'; outcome: TurnOutcome; text: string }
  /** A finished paragraph. */
  | { type: 'text'; text: string }
  /** Part of a paragraph that is being written. */
  | { type: 'typing'; text: string }
  | { type: 'tool'; id: string; name: string; input: Record<string, unknown> }
  | { type: 'tool-result'; id: string; text: string; isError: boolean }
  /** Claude Code waits for `answerMessage` with the same `request`. */
  | {
      type: 'question'
      request: string
      tool: string
      input: Record<string, unknown>
      why: string
    }
  /** The question needs no answer any more. */
  | { type: 'withdrawn'; request: string }
  | { type: 'denied'; tool: string; reason: string }
  /** The API refused a request, and Claude Code tries again for up to several minutes. */
  | { type: 'retry'; attempt: number; of: number; status: number | undefined; reason: string }
  | {
      type: 'result'
      outcome: TurnOutcome
      text: string
      turns: number
      /** Since the last result. Undefined in versions that report only totals. */
      usage: ModelUsage[] | undefined
      /** US dollars of the whole session, also of its earlier processes. */
      sessionUsd: number
    }

/**
 * Reads one line of output. Unknown events, unknown fields and lines that are no JSON give no events,
 * because every version adds some. Never throws.
 */
export const readEvents = (line: string): ClaudeEvent[] => {
  const event = parseObject(line)
  switch (event.type) {
    case 'system':
      return readSystem(event)
    case 'stream_event':
      return readTyping(fields(event.event))
    case 'assistant':
      return isSynthetic(event) ? [] : contentOf(event).flatMap(readBlock)
    case 'user':
      return contentOf(event).flatMap(readToolResult)
    case 'control_request':
      return readQuestion(text(event.request_id), fields(event.request))
    case 'control_cancel_request':
      return [{ type: 'withdrawn', request: text(event.request_id) }]
    case 'result':
      return [readResult(event)]
    default:
      return []
  }
}

const readSystem = (event: JsonFields): ClaudeEvent[] => {
  switch (event.subtype) {
    case 'init':
      return [
        {
          type: 'start',
          session: text(event.session_id),
          model: text(event.model),
          version: text(event.claude_code_version),
          folder: text(event.cwd),
        },
      ]
    case 'permission_denied':
      return [{ type: 'denied', tool: text(event.tool_name), reason: text(event.message) }]
    case 'api_retry':
      return [
        {
          type: 'retry',
          attempt: number(event.attempt),
          of: number(event.max_retries),
          status: typeof event.error_status === 'number' ? event.error_status : undefined,
          reason: text(event.error),
        },
      ]
    default:
      return []
  }
}

const readTyping = ({ type, delta }: JsonFields): ClaudeEvent[] => {
  const { type: kind, text: part } = fields(delta)
  return type === 'content_block_delta' && kind === 'text_delta'
    ? [{ type: 'typing', text: text(part) }]
    : []
}

const readBlock = (block: JsonFields): ClaudeEvent[] => {
  if (block.type === 'text' && block.text) return [{ type: 'text', text: text(block.text) }]
  if (block.type !== 'tool_use') return []
  return [{ type: 'tool', id: text(block.id), name: text(block.name), input: fields(block.input) }]
}

const readToolResult = (block: JsonFields): ClaudeEvent[] => {
  if (block.type !== 'tool_result') return []
  const { content } = block
  const parts = Array.isArray(content) ? content.map((part) => text(fields(part).text)) : []
  const said = typeof content === 'string' ? content : parts.join('\n')
  return [
    {
      type: 'tool-result',
      id: text(block.tool_use_id),
      text: said,
      isError: block.is_error === true,
    },
  ]
}

const readQuestion = (request: string, asked: JsonFields): ClaudeEvent[] => {
  if (asked.subtype !== 'can_use_tool' || !request) return []
  const { tool_name: tool, input, description } = asked
  return [
    {
      type: 'question',
      request,
      tool: text(tool),
      input: fields(input),
      why: text(description),
    },
  ]
}

const readResult = (event: JsonFields): ClaudeEvent => {
  const errors = Array.isArray(event.errors) ? event.errors.map(text).join(' ') : ''
  const said = text(event.result) || errors
  const since = event.model_usage_since_last_result
  return {
    type: 'result',
    outcome: outcomeOf(event, said),
    text: said,
    turns: number(event.num_turns),
    usage: since === undefined || since === null ? undefined : Object.entries(since).map(readUsage),
    sessionUsd: number(event.total_cost_usd),
  }
}

/** `subtype` is "success" for errors of the API, too; only `is_error` tells. */
const outcomeOf = (event: JsonFields, said: string): TurnOutcome => {
  const { subtype, terminal_reason: reason, api_error_status: status } = event
  if (subtype === 'error_max_budget_usd') return 'budget'
  if (subtype === 'error_max_turns') return 'turns'
  if (/^aborted/.test(text(reason))) return 'interrupted'
  if (subtype === 'success' && event.is_error !== true) return 'done'
  if (said.includes(BUDGET_REFUSAL)) return 'budget'
  return status === 401 || /not logged in|\/login/i.test(said) ? 'login' : 'failed'
}

const readUsage = ([model, value]: [string, unknown]): ModelUsage => {
  const usage = fields(value)
  return {
    model,
    in: number(usage.inputTokens),
    out: number(usage.outputTokens),
    cacheRead: number(usage.cacheReadInputTokens),
    cacheWrite: number(usage.cacheCreationInputTokens),
    usd: number(usage.costUSD),
  }
}

/** Claude Code repeats errors of the API as a message of this model; the result has them, too. */
const isSynthetic = (event: JsonFields) => fields(event.message).model === '<synthetic>'

const contentOf = (event: JsonFields): JsonFields[] => {
  const { content } = fields(event.message)
  return Array.isArray(content) ? content.map(fields) : []
}

/*
 * Messages to Claude Code, each one line with its line feed. JSON.stringify escapes line feeds in
 * texts, so a message can never become two.
 */

const lineOf = (message: unknown) => `${JSON.stringify(message)}\n`

/** Must come first; without it Claude Code asks no questions. */
export const initializeMessage = (id: string) =>
  lineOf({ type: 'control_request', request_id: id, request: { subtype: 'initialize' } })

export const promptMessage = (prompt: string) =>
  lineOf({
    type: 'user',
    message: { role: 'user', content: [{ type: 'text', text: prompt }] },
    parent_tool_use_id: null,
    session_id: '',
  })

export type PermissionAnswer =
  | { behavior: 'allow'; updatedInput: Record<string, unknown> }
  /** Claude reads the message. */
  | { behavior: 'deny'; message: string }

export const answerMessage = (request: string, answer: PermissionAnswer) =>
  lineOf({
    type: 'control_response',
    response: { subtype: 'success', request_id: request, response: answer },
  })

export type ClaudeChoice = {
  question: string
  /** One or two words. */
  title: string
  options: { label: string; description: string }[]
  severalAllowed: boolean
}

/** The questions of the tool AskUserQuestion. */
export const choicesOf = (input: Record<string, unknown>): ClaudeChoice[] =>
  (Array.isArray(input.questions) ? input.questions : []).map(fields).map((one) => ({
    question: text(one.question),
    title: text(one.header),
    severalAllowed: one.multiSelect === true,
    options: (Array.isArray(one.options) ? one.options : []).map(fields).map((option) => ({
      label: text(option.label),
      description: text(option.description),
    })),
  }))

/** The answer to AskUserQuestion: what was chosen or written, by question. */
export const chosenAnswer = (
  input: Record<string, unknown>,
  answers: Record<string, string>,
): PermissionAnswer => ({ behavior: 'allow', updatedInput: { ...input, answers } })
