/** npm run test:real -- investigations: whether the investigation of each fault of the demo fits a real llama-server. */
import assert from 'node:assert/strict'
import { createFetchWithoutTimeout } from '../../lib/assistant/llm/fetch-without-timeout.ts'
import { systemClock } from '../../lib/base/clock.ts'
import { person } from '../support/actions.ts'
import type { Stage } from '../support/stage.ts'
import { openDemo, playFault } from './demo.ts'
import { startLlamaServer } from './llama-server.ts'

const WINDOW = 4096

/** Its answers are refused, so that the longer requests of the corrections are counted too. */
const model = [{ text: 'No idea.' }]
const openSimulated = () => openDemo({ model, window: WINDOW })

const recordRequests = async (stage: Stage, fault: string) => {
  const incidents = await playFault(stage, fault)
  for (const { id } of incidents) await stage.jobs.ended(stage.investigations.start(id, person).id)
  const requests = stage.models.asked.splice(0).map(({ body }) => body)
  assert.ok(requests.length >= incidents.length, `${fault} has not reached the model`)
  return { fault, requests, kinds: [...new Set(incidents.map(({ kind }) => kind))] }
}

let stage = await openSimulated()
const named = process.argv.slice(2)
const faults = named.length > 0 ? named : stage.scenarios.list().map(({ name }) => name)
// The clock of a stage runs in real time while another process is open, so the server starts afterwards.
const recorded = []
for (const fault of faults) {
  const one = await recordRequests(stage, fault).catch((error) => {
    console.error(`${fault} could not be played: ${error.message}`)
    process.exitCode = 1
    return { fault, requests: [], kinds: [] }
  })
  console.error(`${fault} has opened: ${one.kinds.join(', ') || 'nothing'}`)
  recorded.push(one)
  await stage.close()
  stage = await openSimulated()
}
await stage.close()

for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit(2))
const llama = await startLlamaServer(WINDOW)
const fetch = createFetchWithoutTimeout(systemClock)
const post = async (path: string, body: object) => {
  const response = await fetch(llama.url + path, { method: 'POST', body: JSON.stringify(body) })
  assert.ok(response.ok, await response.clone().text())
  return response.json()
}

const counted = []
for (const { fault, requests, kinds } of recorded) {
  const sizes = []
  for (const body of requests) {
    const { prompt } = await post('/apply-template', { messages: body.messages })
    const { tokens } = await post('/tokenize', { content: prompt, add_special: true })
    assert.ok(tokens.length + body.max_tokens <= WINDOW, `${fault} has ${tokens.length} tokens`)
    sizes.push(tokens.length)
    counted.push({ fault, body, tokens: tokens.length })
  }
  console.log(
    `${fault}: ${sizes.length > 0 ? `${Math.max(...sizes)} tokens (${kinds})` : 'no incident'}`,
  )
}

counted.sort((a, b) => b.tokens - a.tokens)
const withFile = counted.find(
  ({ body }) => body.response_format.json_schema.schema.properties.edits,
)
for (const { fault, body } of new Set([withFile, counted[0]].filter(Boolean))) {
  const { choices, usage } = await post('/v1/chat/completions', { ...body, stream: false })
  const { content } = choices[0].message
  console.log(`${fault}: ${usage.prompt_tokens} + ${usage.completion_tokens} tokens: ${content}`)
  assert.equal(typeof JSON.parse(content).diagnosis, 'string')
}
console.log(`All ${counted.length} requests fit. The longest has ${counted[0]?.tokens} tokens.`)
process.exit()
