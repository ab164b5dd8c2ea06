/** Sends requests to a server with OpenAI's chat completions API. Loads the SDK on first use. */
import type OpenAI from 'openai'
import { estimateTokens } from '../answer.ts'
import { ModelError } from '../failures.ts'
import type { Fetch } from '../fetch-without-timeout.ts'
import type { AnswerWatch } from '../local-health.ts'
import {
  argumentsOf,
  notEmpty,
  replaceSurrogates,
  validId,
  validName,
  withCurrentData,
} from '../text.ts'
import type { ModelMessage, Prompt, RawPart } from '../types.ts'
import { type Extra, readChunks } from './chunks.ts'
import type { Habits } from './thoughts.ts'

type Options = {
  /** Up to `/chat/completions`. */
  url: string
  fetch: Fetch
  /** Updated with what the answers show. */
  habits?: Habits
  /** The `extra_content` of earlier calls for which the server has given none. */
  defaultExtra?: object | undefined
}

/** `fields`: the model, the length of the answer, and what else this server takes. */
type Completion = { prompt: Prompt; key: string; watch: AnswerWatch; fields: { model: string } }
type ExtraOf = (call: string) => Extra

/** Disables the time-out of the SDK; the watch has its own. */
const NO_TIMEOUT_MS = 24 * 3_600_000
const MAX_EXTRAS = 200

export const openClient = async (url: string, fetch: Fetch, apiKey: string): Promise<OpenAI> => {
  const { OpenAI } = await import('openai')
  return new OpenAI({
    apiKey,
    adminAPIKey: null,
    organization: null,
    project: null,
    baseURL: url,
    maxRetries: 0,
    timeout: NO_TIMEOUT_MS,
    logLevel: 'off',
    fetch,
  })
}

/** The function that it returns throws the errors of the SDK; `readAnswer` puts them into words. */
export const createCompletions = ({ url, fetch, defaultExtra, habits = {} }: Options) => {
  const extras = new Map<string, Extra>()
  const keepExtra = (call: string, extra: Extra) => {
    extras.set(call, extra)
    if (extras.size > MAX_EXTRAS) extras.delete([...extras.keys()][0]!)
  }
  return async function* complete({
    prompt,
    key,
    watch,
    fields,
  }: Completion): AsyncGenerator<RawPart> {
    const { chat } = await openClient(url, fetch, key)
    const extraOf: ExtraOf = (call) =>
      extras.get(call) ?? { content: defaultExtra, reasoning: undefined }
    const body = { ...bodyOf(prompt, extraOf), ...fields }
    const { data, response } = await chat.completions
      .create(body, { signal: watch.signal })
      .withResponse()
    watch.onActivity('answered')
    if (!/text\/event-stream/.test(response.headers.get('content-type') ?? ''))
      throw new ModelError('garbled', 'did not answer with an event stream.')
    const usage = { in: estimateTokens(prompt), out: 0, cacheRead: 0, cacheWrite: 0, exact: false }
    yield { type: 'usage', usage }
    yield* readChunks(data, { prompt, watch, habits, keepExtra })
  }
}

type Body = Omit<OpenAI.ChatCompletionCreateParamsStreaming, 'model'>

const bodyOf = (prompt: Prompt, extraOf: ExtraOf): Body => ({
  messages: [
    ...(prompt.system.stable.trim()
      ? [{ role: 'system' as const, content: replaceSurrogates(prompt.system.stable) }]
      : []),
    ...withCurrentData(prompt).flatMap((message) => messagesOf(message, extraOf)),
  ],
  stream: true,
  stream_options: { include_usage: true },
  ...(prompt.tools.length > 0 && {
    tools: prompt.tools.map(({ name, description, schema }) => ({
      type: 'function' as const,
      function: { name, description, parameters: schema },
    })),
  }),
})

const messagesOf = (
  message: ModelMessage,
  extraOf: ExtraOf,
): OpenAI.ChatCompletionMessageParam[] => {
  if (message.role === 'user') return [{ role: 'user', content: notEmpty(message.text) }]
  if (message.role === 'results')
    return message.results.map(({ id, text, failed }) => ({
      role: 'tool',
      tool_call_id: validId(id),
      content: failed ? `Failed: ${notEmpty(text)}` : notEmpty(text),
    }))
  const calls = (message.calls ?? []).map((call) => ({
    id: validId(call.id),
    type: 'function' as const,
    function: { name: validName(call.name), arguments: JSON.stringify(argumentsOf(call)) },
    extra_content: extraOf(call.id).content,
  }))
  const [first] = message.calls ?? []
  const reasoning = { reasoning_details: first && extraOf(first.id).reasoning }
  return [
    {
      ...reasoning,
      role: 'assistant',
      content: replaceSurrogates(message.text),
      ...(calls.length > 0 && { tool_calls: calls }),
    },
  ]
}
