/**
 * A local model behind any server with OpenAI's chat completions API, such as llama-server. It may
 * be slow or still loading. Requests one tool call at a time, because parallel ones arrive garbled
 * (ggml-org/llama.cpp#14101, #28522).
 */
import { type Clock, minutes, seconds } from '../../../base/clock.ts'
import type { LocalConfig } from '../../../base/config/model-settings.ts'
import { messageOf } from '../../../base/errors.ts'
import { estimateTokens, readAnswer, THINKING_TOKENS } from '../answer.ts'
import { readKey } from '../api-key.ts'
import { createCompletions } from '../completions/client.ts'
import type { Habits } from '../completions/thoughts.ts'
import { ModelError } from '../failures.ts'
import { createFetchWithoutTimeout } from '../fetch-without-timeout.ts'
import type { AnswerWatch } from '../local-health.ts'
import type { LlmRequest, ModelChoice, ModelProvider, RawPart } from '../types.ts'
import { createLocalServer, type LocalServer, type ServerState } from './local-server.ts'

export type Local = ModelProvider & {
  choice(): ModelChoice
  state(): ServerState
  /** Asks the server for its state. Never throws. */
  check(signal?: AbortSignal): Promise<ServerState>
}

export const createLocal = ({ clock, config }: { clock: Clock; config: LocalConfig }): Local => {
  const base = config.url.replace(/\/+$/, '').replace(/\/v1$/, '')
  const fetch = createFetchWithoutTimeout(clock)
  const server = createLocalServer({
    clock,
    fetch,
    base,
    key: config.apiKey,
    model: config.model,
    loadMs: minutes(config.loadMinutes),
  })
  const habits: Habits = {}
  /** An Ollama that does not know the effort `none` refuses the whole request. */
  let refusesEffort = false
  const sendsEffort = (): boolean => server.state().isOllama === true && !refusesEffort
  const complete = createCompletions({ url: `${base}/v1`, fetch, habits })
  const choice = (): ModelChoice => ({
    provider: 'local',
    model: config.model ?? server.state().model ?? 'local',
    window: config.contextTokens ?? server.state().window,
  })

  /** Only a model that was seen thinking gets tokens for it: others would use them to ramble. */
  async function* sendWithRoom(
    prompt: LlmRequest,
    key: string,
    watch: AnswerWatch,
  ): AsyncGenerator<RawPart> {
    const hasRoom = habits.thinks
    const maxTokens = prompt.maxTokens + (hasRoom ? THINKING_TOKENS : 0)
    const fields = {
      ...fieldsOf({ ...prompt, maxTokens }, choice(), server.state()),
      reasoning_effort: sendsEffort() ? 'none' : undefined,
    }
    for await (const part of complete({ prompt, key, watch, fields })) {
      if (part.type === 'done' && part.stop === 'length' && habits.thinks && !hasRoom) {
        yield { type: 'again', reason: 'The model needs more tokens, because it thinks.' }
        watch.onActivity('waiting')
        yield* sendWithRoom(prompt, key, watch)
      } else yield part
    }
  }

  async function* ask(
    request: LlmRequest,
    key: string,
    watch: AnswerWatch,
  ): AsyncGenerator<RawPart> {
    yield* waitUntilLoaded(server, watch)
    if (watch.abortReason()) return
    if (!config.model && server.state().models?.length === 0)
      throw new ModelError('invalid', 'is missing: its server lists no chat model. Load one there.')
    const prompt = { ...request, ...request.fit?.(choice()) }
    const send = (prompt: LlmRequest) => sendWithRoom(prompt, key, watch)
    try {
      yield* send(prompt)
    } catch (thrown) {
      const status = (thrown as { status?: unknown })?.status
      if (status === 400 && sendsEffort() && /think|reasoning/i.test(messageOf(thrown))) {
        refusesEffort = true
        return yield* ask(request, key, watch)
      }
      const advice = adviceOnTools(thrown)
      if (advice) {
        yield { type: 'text', text: `This model cannot look anything up or act. ${advice}\n\n` }
        return yield* send({ ...prompt, tools: [] })
      }
      // The server was ready a moment ago but has restarted since.
      if (status !== 503) throw thrown
      server.update('loading')
      yield* waitUntilLoaded(server, watch)
      if (!watch.abortReason()) yield* send(prompt)
    }
  }

  return {
    choice,
    state: server.state,
    check: server.check,
    async *stream(request) {
      let key: string | undefined
      for await (const part of readAnswer({
        clock,
        signal: request.signal,
        limits: {
          firstMs: minutes(config.firstMinutes),
          pauseMs: seconds(config.pauseSeconds),
        },
        modelName: 'The local model',
        secret: () => key,
        async *ask(watch) {
          key = readKey(config.apiKey, `local model: ${request.purpose}`)
          yield* ask(request, key ?? 'none', watch)
        },
      })) {
        if (part.type === 'failed' && part.kind === 'unreachable') server.update('away')
        yield part
      }
    },
  }
}

/** Waits until the model is loaded, and reports once that it is loading. */
async function* waitUntilLoaded(server: LocalServer, watch: AnswerWatch): AsyncGenerator<RawPart> {
  let reportLoading = () => {}
  const loading = new Promise<boolean>((resolve) => {
    reportLoading = () => resolve(true)
  })
  const ready = server.ready(watch, reportLoading)
  if (await Promise.race([loading, ready.then(() => false)]))
    yield { type: 'waiting', message: 'The local model is loading.' }
  await ready
}

/** How Ollama, vLLM and llama-server refuse tools, and what helps. */
const TOOL_REFUSALS = [
  ['does not support tools', 'Choose a model that supports tools.'],
  [
    '--enable-auto-tool-choice',
    'Start vLLM with --enable-auto-tool-choice and --tool-call-parser.',
  ],
  ['--jinja', 'Start llama-server with --jinja.'],
] as const

const adviceOnTools = (thrown: unknown): string | undefined =>
  TOOL_REFUSALS.find(([words]) => messageOf(thrown).includes(words))?.[1]

/** Servers default to 0.8, at which a small model varies names and passages that it should copy. */
const TEMPERATURE = 0.2

const fieldsOf = (
  request: LlmRequest,
  { model, window }: ModelChoice,
  { isLlama }: ServerState,
) => ({
  model,
  max_tokens: answerTokens(request, window),
  temperature: TEMPERATURE,
  response_format: request.answerSchema && {
    type: 'json_schema',
    json_schema: { name: 'answer', schema: request.answerSchema },
  },
  ...(request.tools.length > 0 && { parallel_tool_calls: false }),
  // Thinking takes minutes at 10 tokens per second. Other servers would reject these options.
  ...(isLlama && { chat_template_kwargs: { enable_thinking: false }, return_progress: true }),
})

const MIN_ANSWER_TOKENS = 400
/** Tables and logs have more tokens than the estimate says. */
const ESTIMATE_MARGIN = 1.5

/** As far as the window has room: vLLM refuses a request that may not fit. */
const answerTokens = (request: LlmRequest, window = Number.POSITIVE_INFINITY): number => {
  const free = window - Math.ceil(ESTIMATE_MARGIN * estimateTokens(request))
  return Math.min(request.maxTokens, Math.max(MIN_ANSWER_TOKENS, free))
}
