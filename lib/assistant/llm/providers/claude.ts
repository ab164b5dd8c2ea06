/**
 * Claude, through the Anthropic SDK, which is loaded with the first request. Repeated parts of a
 * conversation are marked for the cache. The SDK does not retry; the router chooses another model
 * instead.
 */
import { createHash } from 'node:crypto'
import type Anthropic from '@anthropic-ai/sdk'
import { seconds } from '../../../base/clock.ts'
import type { TokenUsage } from '../../../base/model-usage.ts'
import { estimateTokens, limitLength, readAnswer, THINKING_TOKENS } from '../answer.ts'
import { readKey } from '../api-key.ts'
import { parseArguments } from '../arguments.ts'
import { ModelError } from '../failures.ts'
import type { AnswerWatch, SilenceLimits } from '../local-health.ts'
import {
  argumentsOf,
  notEmpty,
  replaceSurrogates,
  validId,
  validName,
  withCurrentData,
} from '../text.ts'
import type {
  LlmRequest,
  ModelMessage,
  ModelProvider,
  ModelStopReason,
  Prompt,
  RawPart,
} from '../types.ts'
import type { CloudOptions, CloudProvider } from './cloud.ts'

export type ClaudeProviderOptions = CloudOptions & { patience?: SilenceLimits }

const LIMITS: SilenceLimits = { firstMs: seconds(120), pauseMs: seconds(60) }
/** Disables the time-out of the SDK; ours uses a clock that tests can control. */
const NO_TIMEOUT_MS = 24 * 3_600_000

/** Answers with thoughts that can still be sent back. Each belongs to a running turn. */
const MAX_KEPT_ANSWERS = 50

export const createClaude = ({
  clock,
  config,
  facts,
  patience,
}: ClaudeProviderOptions): ModelProvider => {
  /**
   * Answers with thoughts and tool calls, by the digest of what preceded them and their first call. The API
   * takes them back only unchanged, and behind the same system prompt, tools and messages
   * (platform.claude.com/docs/build-with-claude/preserved-thinking). It accepts that they are missing.
   */
  const kept: KeptAnswers = new Map()
  let client: { key: string; sdk: Promise<Anthropic> } | undefined
  const open = async (apiKey: string) => {
    const { Anthropic } = await import('@anthropic-ai/sdk')
    return new Anthropic({
      apiKey,
      baseURL: config.baseUrl,
      maxRetries: 0,
      timeout: NO_TIMEOUT_MS,
      logLevel: 'off',
      openTelemetry: false,
    })
  }

  const connect = (key: string) => {
    if (client?.key !== key) client = { key, sdk: open(key) }
    return client.sdk
  }

  async function* ask(
    request: LlmRequest,
    model: string,
    key: string,
    watch: AnswerWatch,
  ): AsyncGenerator<RawPart> {
    const { window, thinking } = facts(model)
    const prompt = { ...request, ...request.fit?.({ provider: 'claude', model, window }) }
    const { messages } = await connect(key)
    const send = async (): Promise<{ data: Events; response: Response; prefix: string }> => {
      const { body, prefix, used } = bodyOf(prompt, model, kept)
      if (thinking) body.thinking = { type: thinking }
      else body.max_tokens += THINKING_TOKENS
      try {
        return { ...(await messages.create(body, { signal: watch.signal }).withResponse()), prefix }
      } catch (error) {
        // A block is also bound to its account, and a proxy may rewrite what precedes it.
        if (used.length === 0 || (error as { status?: number }).status !== 400) throw error
        for (const id of used) kept.delete(id)
        return send()
      }
    }
    const { data, response, prefix } = await send()
    watch.onActivity('answered')
    if (!/text\/event-stream/.test(response.headers.get('content-type') ?? ''))
      throw new ModelError('garbled', 'did not answer with an event stream. Check the address.')
    // From here on the prompt has been read and costs money.
    yield { type: 'usage', usage: { ...NO_USAGE, in: estimateTokens(prompt) } }
    yield* partsOf(data, prompt, watch, (call, content) => {
      kept.set(`${prefix} ${call}`, content)
      if (kept.size > MAX_KEPT_ANSWERS) kept.delete([...kept.keys()][0]!)
    })
  }

  return {
    stream(request, model) {
      let key: string | undefined
      return readAnswer({
        clock,
        signal: request.signal,
        limits: patience ?? LIMITS,
        modelName: `Claude (${model})`,
        secret: () => key,
        async *ask(watch) {
          key = readKey(config.apiKey, `Claude: ${request.purpose}`)
          if (!key) throw new ModelError('refused', 'has no API key any more.')
          yield* ask(request, model, key, watch)
        },
      })
    },
  }
}

export const claude: CloudProvider = {
  name: 'claude',
  title: 'Claude',
  baseUrl: 'https://api.anthropic.com',
  window: 200_000,
  create: createClaude,
}

const NO_USAGE: TokenUsage = { in: 0, out: 0, cacheRead: 0, cacheWrite: 0, exact: false }

type KeptAnswers = Map<string, Anthropic.ContentBlockParam[]>
type Keep = (firstCall: string, content: Anthropic.ContentBlockParam[]) => void
type Events = AsyncIterable<Anthropic.RawMessageStreamEvent>
type Open = { id: string; name: string; raw: string }

async function* partsOf(
  events: Events,
  { tools }: Prompt,
  watch: AnswerWatch,
  keep: Keep,
): AsyncGenerator<RawPart> {
  const calls = new Map<number, Open>()
  const blocks = new Map<number, Anthropic.ContentBlockParam>()
  let usage = NO_USAGE
  let stop: ModelStopReason | undefined
  for await (const event of events) {
    watch.onActivity(event.type === 'message_start' ? 'answered' : undefined)
    if (event.type === 'message_start') {
      usage = usageOf(usage, event.message.usage)
      yield { type: 'usage', usage }
    } else if (event.type === 'content_block_start') {
      const block = event.content_block
      if (block.type === 'tool_use')
        calls.set(event.index, { id: block.id, name: block.name, raw: '' })
      if (block.type !== 'tool_use')
        blocks.set(event.index, { ...block } as Anthropic.ContentBlockParam)
      if (block.type === 'text' && block.text) yield { type: 'text', text: block.text }
    } else if (event.type === 'content_block_delta') {
      const { delta } = event
      const call = calls.get(event.index)
      addToBlock(blocks.get(event.index), delta)
      if (delta.type === 'text_delta') yield { type: 'text', text: delta.text }
      if (delta.type === 'input_json_delta' && call)
        call.raw = limitLength(call.raw + delta.partial_json)
    } else if (event.type === 'content_block_stop') {
      const call = calls.get(event.index)
      const schema = tools.find(({ name }) => name === call?.name)?.schema
      if (call) {
        const args = parseArguments(call.raw, schema)
        const { id, name } = call
        blocks.set(event.index, { type: 'tool_use', id, name, input: args ?? {} })
        yield { type: 'tool', ...call, args }
      }
    } else if (event.type === 'message_delta') {
      stop = stopOf(event.delta.stop_reason)
      usage = usageOf(usage, event.usage)
      yield { type: 'usage', usage: { ...usage, exact: true } }
    } else if (event.type === 'message_stop') {
      const [first] = calls.values()
      const content = [...blocks.values()].filter((b) => b.type !== 'text' || b.text.trim())
      if (first && content.some(isThought)) keep(first.id, content)
      yield { type: 'done', stop: stop ?? 'end' }
    }
  }
}

const isThought = ({ type }: Anthropic.ContentBlockParam) =>
  type === 'thinking' || type === 'redacted_thinking'

const addToBlock = (
  block: Anthropic.ContentBlockParam | undefined,
  delta: Anthropic.RawContentBlockDelta,
) => {
  if (block?.type === 'text' && delta.type === 'text_delta')
    block.text = limitLength(block.text + delta.text)
  if (block?.type === 'thinking' && delta.type === 'thinking_delta')
    block.thinking = limitLength(block.thinking + delta.thinking)
  if (block?.type === 'thinking' && delta.type === 'signature_delta')
    block.signature += delta.signature
}

/** The figures are totals, so the last event that has one counts. */
const usageOf = (
  before: TokenUsage,
  reported: Partial<Record<keyof Anthropic.MessageDeltaUsage, unknown>> | undefined,
): TokenUsage => {
  const figure = (name: keyof Anthropic.MessageDeltaUsage, known: number) => {
    const value = reported?.[name]
    return typeof value === 'number' && value >= 0 ? value : known
  }
  return {
    in: figure('input_tokens', before.in),
    out: figure('output_tokens', before.out),
    cacheRead: figure('cache_read_input_tokens', before.cacheRead),
    cacheWrite: figure('cache_creation_input_tokens', before.cacheWrite),
    exact: false,
  }
}

const stopOf = (reason: Anthropic.StopReason | null): ModelStopReason => {
  if (reason === 'tool_use') return 'tools'
  if (reason === 'refusal') return 'declined'
  if (reason === 'pause_turn') return 'paused'
  return reason === 'max_tokens' || reason === 'model_context_window_exceeded' ? 'length' : 'end'
}

type Body = Anthropic.MessageCreateParamsStreaming
const cached = { cache_control: { type: 'ephemeral' as const } }

/** Two cache marks: after tools and persona, and within a turn after the tool results. `used`: keys of `kept`. */
const bodyOf = (
  request: Prompt & { maxTokens: number },
  model: string,
  kept: KeptAnswers,
): { body: Body; prefix: string; used: string[] } => {
  const { system, tools, maxTokens } = request
  const digest = createHash('sha256').update(JSON.stringify([model, system.stable, tools]))
  const messages: Anthropic.MessageParam[] = []
  const used: string[] = []
  for (const message of withCurrentData(request)) {
    const call = message.role === 'assistant' ? message.calls?.[0]?.id : undefined
    const id = `${digest.copy().digest('hex')} ${call}`
    const content = kept.get(id)
    if (content) used.push(id)
    messages.push(content ? { role: 'assistant', content } : messageOf(message))
    digest.update(JSON.stringify(messages.at(-1)))
  }
  const last = messages.at(-1)
  if (last && request.messages.at(-1)?.role === 'results')
    last.content = (last.content as Anthropic.ContentBlockParam[]).map((block, i, all) =>
      i === all.length - 1 ? ({ ...block, ...cached } as Anthropic.ContentBlockParam) : block,
    )
  const body: Body = {
    model,
    stream: true,
    max_tokens: maxTokens,
    messages,
    ...(system.stable.trim() && {
      system: [{ type: 'text', text: replaceSurrogates(system.stable), ...cached }],
    }),
    ...(tools.length > 0 && {
      tools: tools.map(({ name, description, schema }) => ({
        name,
        description,
        input_schema: { type: 'object', ...schema } as Anthropic.Tool.InputSchema,
      })),
    }),
  }
  return { body, prefix: digest.digest('hex'), used }
}

const messageOf = (message: ModelMessage): Anthropic.MessageParam => {
  if (message.role === 'user')
    return { role: 'user', content: [{ type: 'text', text: notEmpty(message.text) }] }
  if (message.role === 'results')
    return {
      role: 'user',
      content: message.results.map(({ id, text, failed }) => ({
        type: 'tool_result',
        tool_use_id: validId(id),
        content: notEmpty(text),
        ...(failed && { is_error: true }),
      })),
    }
  const calls = (message.calls ?? []).map((call) => ({
    type: 'tool_use' as const,
    id: validId(call.id),
    name: validName(call.name),
    input: argumentsOf(call),
  }))
  const text = message.text.trim() || calls.length === 0 ? notEmpty(message.text.trimEnd()) : ''
  return {
    role: 'assistant',
    content: [...(text ? [{ type: 'text' as const, text }] : []), ...calls],
  }
}
