/** Reads the token counts out of an answer of the Messages API while it passes by. */
import type { Pricing, TokenUsage } from '../../base/model-usage.ts'
import { createLineReader } from './lines.ts'

type Reported = {
  input_tokens?: number
  output_tokens?: number
  cache_read_input_tokens?: number
  cache_creation_input_tokens?: number
  cache_creation?: { ephemeral_1h_input_tokens?: number }
  server_tool_use?: { web_search_requests?: number }
}
type ApiEvent = {
  usage?: Reported
  message?: { usage?: Reported }
  delta?: { text?: string; thinking?: string; partial_json?: string }
}

/** Fewer than in ordinary text, so that estimates are too high rather than too low. */
export const CHARACTERS_PER_TOKEN = 3
/** Writing to the cache for an hour costs 2 times the input, for five minutes 1.25 times. */
const HOUR_SURCHARGE = 2 / 1.25 - 1
const SEARCH_USD = 0.01

/** Takes a stream of events, or one message as JSON. */
export const createUsageMeter = (model: string, prices: Pricing) => {
  const lines = createLineReader(0)
  const reported: Reported = {}
  let characters = 0
  let exact = false

  const take = ({ usage, message, delta }: ApiEvent) => {
    const counts = Object.entries(usage ?? message?.usage ?? {})
    Object.assign(reported, Object.fromEntries(counts.filter(([, value]) => value !== null)))
    characters += (delta?.text ?? delta?.thinking ?? delta?.partial_json ?? '').length
    if (usage) exact = true
  }
  const read = (piece: Uint8Array) => {
    for (const { text = '' } of lines.read(Buffer.from(piece))) take(parseEvent(text))
  }

  return {
    read,
    /** Takes a last line that has no line break. */
    end: () => read(Buffer.from('\n')),
    /** So far. `sent`: characters of the request, in case no count has arrived. */
    total(sent: number): TokenUsage & { usd: number } {
      const usage = {
        in: reported.input_tokens ?? Math.ceil(sent / CHARACTERS_PER_TOKEN),
        out: exact ? (reported.output_tokens ?? 0) : Math.ceil(characters / CHARACTERS_PER_TOKEN),
        cacheRead: reported.cache_read_input_tokens ?? 0,
        cacheWrite: reported.cache_creation_input_tokens ?? 0,
        exact,
      }
      const forAnHour = reported.cache_creation?.ephemeral_1h_input_tokens ?? 0
      const priced = { ...usage, cacheWrite: usage.cacheWrite + forAnHour * HOUR_SURCHARGE }
      const searches = reported.server_tool_use?.web_search_requests ?? 0
      return {
        ...usage,
        usd: (prices.costOf('claude', model, priced) ?? 0) + searches * SEARCH_USD,
      }
    },
  }
}

const parseEvent = (line: string): ApiEvent => {
  const json = line.replace(/^data: ?/, '')
  try {
    return json.startsWith('{') ? (JSON.parse(json) as ApiEvent) : {}
  } catch {
    return {}
  }
}
