/** Tokens of a question that needs one read-only tool, counted as OpenAI's models count (o200k). */

import { encode } from 'gpt-tokenizer/encoding/o200k_base'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { nodeInput } from '../../../../lib/tools/find-target.ts'
import { schemaForModels, searchTools, selectTools } from '../../../../lib/tools/find-tools.ts'
import { vmidInput } from '../../../../lib/tools/guests/target.ts'
import { toolsFor } from '../../../../lib/tools/registry.ts'
import { converse, openConversation, said } from '../../../support/chat.ts'

const tokens = suite('tokens')
const operate = toolsFor({ kind: 'machine', scope: 'operate' })
const namesFor = (question: string) => selectTools(operate, question, new Set()).map((t) => t.name)

tokens('a question that needs one read-only tool takes at most 4,000 tokens', async () => {
  const look = { name: 'guest_status', args: { vmid: 303 } }
  const jarvis = await openConversation({
    script: { claude: [{ calls: [look] }, { text: 'It feels well, sir: 4 % CPU, no errors.' }] },
    llmConfig: { local: undefined },
  })
  try {
    const turn = await converse(jarvis, 'please judge how home assistant feels')
    assert.match(said(turn), 'It feels well')
    const texts = jarvis.llm.asked.map(({ body: { system, tools, messages } }) =>
      JSON.stringify([system, tools, messages]),
    )
    const counts = texts.map((text) => encode(text).length)
    const sum = counts.reduce((all, one) => all + one, encode(said(turn)).length)
    console.log(`COUNT tokens of a question with one look: ${sum} (${counts.join(' + ')})`)
    assert.is(counts.length, 2)
    assert.ok(sum <= 4000, `${sum}`)
  } finally {
    await jarvis.shut()
  }
})

tokens('other tools come with their name in the question, or by search', () => {
  assert.ok(namesFor('how is it').length <= 14)
  assert.ok(namesFor('migrate adguard to agent1').includes('guest_migrate'))
  assert.not.ok(namesFor('how is adguard?').includes('guest_migrate'))
  const found = (words: string) => searchTools(operate, words).map((t) => t.name)
  assert.is(found('take a snapshot')[0], 'guest_snapshot')
  assert.ok(found('restart a docker container').includes('docker_restart'))
  assert.ok(found('wake a node').includes('wake_node'))
  assert.equal(found('poetry'), [])
})

tokens('models see types and descriptions, not what the tool executor checks', () => {
  const schema = JSON.stringify(operate.map((tool) => schemaForModels(tool.schema)))
  assert.not.match(schema, /"(pattern|minimum|maximum|additionalProperties)":/)
  assert.match(schema, /"lines":\{"type":"integer","description"/)
})

tokens('models get no example of a VMID or a node in each tool', () => {
  assert.equal(schemaForModels([vmidInput.meta(), nodeInput.meta()]), [{}, {}])
})

tokens.run()
