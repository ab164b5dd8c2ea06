/** Asks a model through OpenAI's Responses API, the only way in which its current models take tools. */
import type OpenAI from 'openai'
import type { TokenUsage } from '../../../base/model-usage.ts'
import { estimateTokens, limitLength, THINKING_TOKENS } from '../answer.ts'
import { parseArguments } from '../arguments.ts'
import type { AnswerWatch } from '../local-health.ts'
import {
  argumentsOf,
  notEmpty,
  replaceSurrogates,
  validId,
  validName,
  withCurrentData,
} from '../text.ts'
import type { ModelMessage, ModelStopReason, Prompt, RawPart } from '../types.ts'

type Item = OpenAI.Responses.ResponseInputItem
type Question = {
  prompt: Prompt
  model: string
  maxTokens: number
  watch: AnswerWatch
  /** The models that have labelled a message with its phase. Only they get phases back. */
  withPhases: Set<string>
}

/** A call goes back without the id of its item, because the API would then ask for the reasoning before it. */
const toItems = (message: ModelMessage, hasPhases: boolean): Item[] => {
  if (message.role === 'user') return [{ role: 'user', content: notEmpty(message.text) }]
  if (message.role === 'results')
    return message.results.map(({ id, text, failed }) => ({
      type: 'function_call_output',
      call_id: validId(id),
      output: failed ? `Failed: ${notEmpty(text)}` : notEmpty(text),
    }))
  const items: Item[] = (message.calls ?? []).map((call) => ({
    type: 'function_call',
    call_id: validId(call.id),
    name: validName(call.name),
    arguments: JSON.stringify(argumentsOf(call)),
  }))
  if (!message.text.trim()) return items
  const said: OpenAI.Responses.EasyInputMessage = {
    type: 'message',
    role: 'assistant',
    content: replaceSurrogates(message.text),
  }
  // A stored message has no phase, but words before a call are commentary, and all others end a turn.
  if (hasPhases) said.phase = items.length > 0 ? 'commentary' : 'final_answer'
  return [said, ...items]
}

const buildBody = ({
  prompt,
  model,
  maxTokens,
  withPhases,
}: Question): OpenAI.Responses.ResponseCreateParamsStreaming => ({
  model,
  stream: true,
  // OpenAI would otherwise keep the conversation.
  store: false,
  max_output_tokens: maxTokens + THINKING_TOKENS,
  instructions: replaceSurrogates(prompt.system.stable),
  input: withCurrentData(prompt).flatMap((message) => toItems(message, withPhases.has(model))),
  // The strict mode would make every argument required.
  tools: prompt.tools.map(({ name, description, schema }) => ({
    type: 'function',
    name,
    description,
    parameters: schema,
    strict: false,
  })),
})

const toUsage = (reported: OpenAI.Responses.ResponseUsage): TokenUsage => {
  const cacheRead = reported.input_tokens_details?.cached_tokens ?? 0
  const cacheWrite = reported.input_tokens_details?.cache_write_tokens ?? 0
  return {
    in: Math.max(0, reported.input_tokens - cacheRead - cacheWrite),
    out: reported.output_tokens,
    cacheRead,
    cacheWrite,
    exact: true,
  }
}

/** Throws the errors of the SDK, which `readAnswer` puts into words. */
export async function* askResponses(
  { responses }: OpenAI,
  question: Question,
): AsyncGenerator<RawPart> {
  const { prompt, watch } = question
  const events = await responses.create(buildBody(question), { signal: watch.signal })
  watch.onActivity('answered')
  yield {
    type: 'usage',
    usage: { in: estimateTokens(prompt), out: 0, cacheRead: 0, cacheWrite: 0, exact: false },
  }
  let stop: ModelStopReason = 'end'
  for await (const event of events) {
    if (event.type.endsWith('.delta')) watch.onActivity()
    if (event.type === 'response.output_text.delta') yield { type: 'text', text: event.delta }
    if (event.type === 'response.refusal.done') stop = 'declined'
    if (
      event.type === 'response.output_item.done' &&
      event.item.type === 'message' &&
      event.item.phase
    )
      question.withPhases.add(question.model)
    if (event.type === 'response.output_item.done' && event.item.type === 'function_call') {
      const { call_id: id, name, arguments: raw } = event.item
      const schema = prompt.tools.find((tool) => tool.name === name)?.schema
      if (stop === 'end') stop = 'tools'
      yield { type: 'tool', id, name, raw, args: parseArguments(limitLength(raw), schema) }
    }
    if (event.type === 'error' || event.type === 'response.failed')
      throw Object.assign(new Error(event.type), {
        error: event.type === 'error' ? event : event.response.error,
      })
    if (event.type === 'response.completed' || event.type === 'response.incomplete') {
      const { usage, incomplete_details: cut } = event.response
      if (usage) yield { type: 'usage', usage: toUsage(usage) }
      if (cut && stop !== 'declined') stop = cut.reason === 'content_filter' ? 'declined' : 'length'
      yield { type: 'done', stop }
    }
  }
}
