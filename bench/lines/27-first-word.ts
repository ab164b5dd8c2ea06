import { OpenAI } from 'openai'
import { desk, openConversation, settled } from '../../test/support/chat.ts'
import { atMost, type Line, median, moment, ratio } from '../frame.ts'

const ASKS = 40

/**
 * The same question to the same model: through the client of OpenAI, and through a whole turn
 * (rows, memory, summary of the cluster, routing, client). The difference is the overhead of
 * Jarvis.
 */
export const line: Line = {
  id: 27,
  name: 'first word',
  async run({ quick }) {
    const jarvis = await openConversation({
      llmConfig: { claude: undefined },
      script: { llama: [{ text: ['Good ', 'evening.'] }], window: 16_384 },
    })
    const client = new OpenAI({
      apiKey: 'none',
      baseURL: `${jarvis.llm.llamaUrl}/v1`,
      maxRetries: 0,
    })
    const through = async (i: number): Promise<number> => {
      const since = moment()
      const text = `please tell me in one sentence how the cluster is, for the time ${i}`
      const { id } = jarvis.chat.ask({ text, caller: desk, origin: 'web' })
      const first = await new Promise<number>((done) => {
        const stop = jarvis.chat.follow(id, ({ type }) => {
          if (type !== 'text') return
          stop()
          done(moment() - since)
        })
      })
      await settled(jarvis, id)
      return first
    }
    const alone = async (): Promise<number> => {
      const { body } = jarvis.llm.asked.at(-1)!
      const since = moment()
      const stream = await client.chat.completions.create(body as never)
      let first: number | undefined
      for await (const part of stream as unknown as AsyncIterable<Chunk>)
        if (part.choices[0]?.delta.content) first ??= moment() - since
      return first!
    }
    try {
      const mine: number[] = []
      const theirs: number[] = []
      // The first requests open connections and load the client.
      for (let i = 0; i < (quick ? 5 : ASKS) + 2; i++) {
        mine.push(await through(i))
        theirs.push(await alone())
      }
      const added = mine.slice(2).map((ms, i) => ms - theirs[i + 2]!)
      return [
        atMost(5, {
          id: '27',
          what: 'time to the first word of a model that answers at once, to asking it directly',
          value: ratio(mine.slice(2), theirs.slice(2)),
          note: `adds ${median(added).toFixed(1)} ms; alone ${median(theirs.slice(2)).toFixed(1)} ms, through ${median(mine.slice(2)).toFixed(1)} ms`,
        }),
      ]
    } finally {
      await jarvis.shut()
    }
  },
}

type Chunk = { choices: { delta: { content?: string | null } }[] }
