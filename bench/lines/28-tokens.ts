import type { LiveTurn } from '../../lib/assistant/chat/chat.ts'
import { readPrices } from '../../lib/assistant/llm/prices.ts'
import type { LlmConfig } from '../../lib/base/config/model-settings.ts'
import type { TokenUsage } from '../../lib/base/model-usage.ts'
import { converse, openConversation } from '../../test/support/chat.ts'
import { player, questions } from '../../test/support/played-models.ts'
import { atMost, type Line } from '../frame.ts'

const QUESTIONS_A_DAY = 8
/** Claude gets the last questions as the only model, so that a change of the routing moves no figure. */
const FOR_CLAUDE = 3
const NO_USAGE: TokenUsage = { in: 0, out: 0, cacheRead: 0, cacheWrite: 0, exact: true }

/** Real turns and tools, scripted models. The questions are hours apart, so each fills the cache anew. */
const askAll = async (asked: readonly string[], llmConfig: Partial<LlmConfig>) => {
  const jarvis = await openConversation({ probes: 'all', script: { window: 16_384 }, llmConfig })
  const turns: LiveTurn[] = []
  const paid: TokenUsage[] = []
  try {
    for (const question of asked) {
      const play = player()
      const claude: typeof play = (request) => {
        const reply = play(request)
        paid.push({ ...NO_USAGE, ...reply.usage })
        return reply
      }
      jarvis.llm.play({ llama: play, claude })
      const turn = await converse(jarvis, question)
      if (turn.state !== 'done') throw new Error(`${question}: ${turn.state} ${turn.why ?? ''}`)
      turns.push(turn)
    }
  } finally {
    await jarvis.shut()
  }
  return { turns, paid }
}

const sum = (values: number[]) => values.reduce((all, one) => all + one, 0)

/** Tokens (o200k) of a question with one tool call by who answers it, and the list price of a day. */
export const line: Line = {
  id: 28,
  name: 'tokens',
  async run() {
    const local = await askAll(questions.slice(0, -FOR_CLAUDE), { claude: undefined })
    const claude = await askAll(questions.slice(-FOR_CLAUDE), { local: undefined })
    const turns = [...local.turns, ...claude.turns]
    const { costOf } = readPrices()
    const by = (route: string) => turns.filter(({ model }) => model?.startsWith(route))
    const tokens = (id: string, route: string) => ({
      id,
      what: `tokens of a question, answered by: ${route}`,
      unit: 'tok' as const,
      value: sum(by(route).map((turn) => turn.tokens.in + turn.tokens.out)) / by(route).length,
    })
    const day = (id: string, model: string) => {
      const each =
        sum(claude.paid.map((usage) => costOf('claude', model, usage) ?? Number.NaN)) /
        by('claude').length
      const what = `a day of ${QUESTIONS_A_DAY} questions to ${model}`
      return {
        id,
        what,
        unit: 'USD' as const,
        value: each * QUESTIONS_A_DAY,
        note: `${each.toFixed(5)} USD each`,
      }
    }
    return [
      atMost(4000, tokens('28b', 'local')),
      atMost(4000, tokens('28c', 'claude')),
      atMost(0.1, day('28d', 'claude-sonnet-5-5')),
      atMost(0.01, day('28e', 'claude-haiku-5-5')),
    ]
  },
}
