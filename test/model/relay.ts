/**
 * Stands between Jarvis and llama-server, and notes the server's own count of each prompt. For a
 * scripted answer the real server still reads the prompt; the simulated one then writes the answer.
 */
import { once } from 'node:events'
import { createServer, type IncomingMessage, request, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { createInterface } from 'node:readline'
import { text } from 'node:stream/consumers'
import { pipeline } from 'node:stream/promises'
import { type Reply, startLlmLab } from '../../lab/llm/server.ts'

/** Short answers keep the run short. */
const ANSWER_TOKENS = 60

/** `reread` is `timings.prompt_n`; `whole` includes what the cache had. */
export type Count = { reread: number; whole: number }

export const startRelay = async (llamaUrl: () => string) => {
  const lab = await startLlmLab()
  const counts: Count[] = []
  const script: Reply[] = []

  /** Counts before Jarvis gets the event, so that no count arrives after the end of its turn. */
  const countIn = (events: IncomingMessage) =>
    createInterface(events)
      .on('error', () => {})
      .on('line', (line) => {
        if (!line.includes('"prompt_n"') || !line.endsWith('}')) return
        const { prompt_n, cache_n } = JSON.parse(line.replace(/^data: /, '')).timings
        counts.push({ reread: prompt_n, whole: prompt_n + cache_n })
      })

  const relay = async (asked: IncomingMessage, response: ServerResponse) => {
    const given = await text(asked)
    const send = async (url: string, body: string): Promise<IncomingMessage> => {
      const sent = request(`${url}${asked.url}`, { method: asked.method, agent: false })
      response.once('close', () => sent.destroy())
      return (await once(sent.on('error', () => {}).end(body), 'response'))[0]
    }
    const isChat = asked.url === '/v1/chat/completions'
    const reply = isChat ? script.shift() : undefined
    const limits = { max_tokens: reply ? 1 : ANSWER_TOKENS, temperature: 0 }
    const body = isChat ? JSON.stringify({ ...JSON.parse(given), ...limits }) : given
    let answer = await send(llamaUrl(), body)
    if (reply && answer.statusCode === 200) {
      await once(countIn(answer), 'close')
      lab.play({ llama: [reply] })
      answer = await send(lab.llamaUrl, given)
    } else if (isChat) countIn(answer)
    response.writeHead(answer.statusCode!, { 'content-type': answer.headers['content-type'] })
    await pipeline(answer, response)
  }

  const server = createServer((asked, response) => {
    relay(asked, response).catch(() => response.destroy())
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    /** Of all requests, oldest first. */
    counts,
    /** The next answers. The model itself gives those after them. */
    play: (replies: Reply[]) => void script.splice(0, script.length, ...replies),
  }
}
