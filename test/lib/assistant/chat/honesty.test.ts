/** What an answer says when it was cut, and what a paid model is sent, with a real client. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Requester } from '../../../../lib/base/requester.ts'
import { converse, openConversation, settled } from '../../../support/chat.ts'

type TestJarvis = Awaited<ReturnType<typeof openConversation>>
const honesty = suite<{ jarvis: TestJarvis }>('honesty')
honesty.before(async (t) => {
  t.jarvis = await openConversation({ llmConfig: { local: undefined } })
})
honesty.after((t) => t.jarvis.shut())
const lastBody = ({ llm }: TestJarvis) => JSON.stringify(llm.asked.at(-1)!.body)

honesty('a cut answer says why it stopped', async ({ jarvis }) => {
  for (const [stop, why] of [
    ['max_tokens', /length limit/],
    ['refusal', /declined/],
    ['pause_turn', /paused/],
  ] as const) {
    jarvis.llm.play({ claude: [{ text: 'The cause is', stop }] })
    const turn = await converse(jarvis, 'please tell me about the cause')
    assert.is(turn.state, 'done')
    assert.match(turn.why ?? '', why)
  }
})

honesty('thoughts go back unchanged, and the prompt knows the time', async ({ jarvis }) => {
  const look = { name: 'guest_status', args: { vmid: 303 } }
  jarvis.llm.play({
    claude: [{ thinking: 'Look first.', calls: [look] }, { text: 'All is well.' }],
  })
  const turn = await converse(jarvis, 'please judge how home assistant feels')
  assert.is(turn.state, 'done', turn.why)
  assert.match(lastBody(jarvis), /"type":"thinking","thinking":"Look first\.","signature":"c2ln"/)
  assert.match(lastBody(jarvis), /It is \w+,? \d+ \w+ \d{4}.{1,4}at \d\d:\d\d \(UTC\)/)
})

honesty('two conversations of one token that begin alike are never mixed', async ({ jarvis }) => {
  const token: Requester = { kind: 'machine', name: 'Open WebUI', scope: 'operate', from: '' }
  const ask = async (text: string, answer: string, history: [string, string][] = []) => {
    jarvis.llm.play({ claude: [{ text: answer }] })
    const sent = history.map(([question, answer]) => ({ question, answer }))
    const { id } = jarvis.chat.ask({ text, caller: token, origin: 'openai', history: sent })
    return settled(jarvis, id)
  }
  const first = 'explain what we spoke about, please'
  const one = await ask(first, 'Moving homeassistant.')
  const two = await ask(first, 'Deleting the old machine.')
  const next = await ask('explain how to do that then', 'So.', [[first, 'Moving homeassistant.']])
  assert.is(next.conversation, one.conversation)
  assert.is.not(next.conversation, two.conversation)
  assert.match(lastBody(jarvis), 'Moving homeassistant')
  assert.not.match(lastBody(jarvis), 'Deleting the old machine')
})

honesty('the calls of a refused answer never run', async ({ jarvis }) => {
  const calls = [{ name: 'guest_status', args: { vmid: 303 } }]
  jarvis.llm.play({ claude: [{ text: 'I shall look.', calls, stop: 'refusal' }] })
  const asked = jarvis.llm.asked.length
  const turn = await converse(jarvis, 'please tell me about the cause')
  assert.match(turn.why ?? '', 'declined')
  assert.is(jarvis.llm.asked.length, asked + 1)
})

honesty('a call that was cut off does not run, and the model hears why', async ({ jarvis }) => {
  for (const args of ['{"vmid":30', '']) {
    const cut = { calls: [{ name: 'guest_list', args }], stop: 'max_tokens' }
    jarvis.llm.play({ claude: [cut, { text: 'I see.' }] })
    await converse(jarvis, 'please tell me about the cause')
    const { messages } = JSON.parse(lastBody(jarvis))
    assert.match(JSON.stringify(messages.at(-1)), 'reached its length limit')
  }
})

honesty.run()
