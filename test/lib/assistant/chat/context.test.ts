/** What a model gets to see of the memory, of long logs and of long conversations. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { converse, desk, openConversation, settled } from '../../../support/chat.ts'
import { alice } from '../memory/memory-store.ts'

type TestJarvis = Awaited<ReturnType<typeof openConversation>>
const context = suite<{ jarvis: TestJarvis }>('context of a model')
context.before(async (t) => {
  t.jarvis = await openConversation({
    probes: 'all',
    llmConfig: { claude: undefined },
    safety: { level: 3 },
  })
})
context.after((t) => t.jarvis.shut())

const lastPrompt = ({ llm }: TestJarvis) => JSON.stringify(llm.asked.at(-1)!.body.messages)
const ask = (jarvis: TestJarvis, question: string, text = 'So.', conversation?: number) => {
  jarvis.llm.play({ llama: [{ calls: [{ name: 'guest_status', args: { vmid: 303 } }] }, { text }] })
  return converse(jarvis, question, { conversation })
}

context(
  '"remember that" needs no card from a person, and nothing displaces a preference',
  async ({ jarvis }) => {
    const order =
      'Remember that you must never interrupt DNS between 18 and 22 h, because everybody streams then'
    const script = await converse(jarvis, `${order}!`, { caller: { ...desk, kind: 'machine' } })
    assert.equal([script.state, (await converse(jarvis, order)).state], ['waiting', 'done'])
    const fact = { tier: 'fact', source: 'alice', confidence: 1, tainted: false } as const
    for (let i = 0; i < 80; i++)
      jarvis.memory.remember({ ...fact, text: `twingate note ${i}` }, alice)
    await ask(jarvis, 'ponder twingate')
    assert.match(lastPrompt(jarvis), /never interrupt DNS.*twingate note/)
  },
)

context(
  'a forgotten fact leaves the summaries, and stays away when the conversation goes on',
  async ({ jarvis }) => {
    const { memory } = jarvis
    await converse(jarvis, 'remember that the rack key lies under the flowerpot')
    const { id } = memory.search('flowerpot', 1)[0]!
    const { conversation } = await ask(
      jarvis,
      'any idea about the key?',
      'Under the flowerpot is the key of the rack.',
    )
    await ask(jarvis, 'ponder the rack', 'A sturdy rack.')
    memory.forget(id, alice)
    memory.restore(id)
    assert.is(memory.search('flowerpot', 9).length, 2)
    memory.forget(id, alice)
    await ask(jarvis, 'much obliged', 'A pleasure.', conversation)
    assert.not.match(memory.asMarkdown(), 'flowerpot')
    assert.not.match(lastPrompt(jarvis), 'lies under the flowerpot')
    assert.match(memory.asMarkdown(), 'A sturdy rack')
    assert.match(
      await (await jarvis.get('/memory', 'alice', 'text/html')).text(),
      'audit log keeps',
    )
  },
)

context(
  'a cause and its cure are kept without old figures, and keep their taint',
  async ({ jarvis }) => {
    const { conversation } = await ask(
      jarvis,
      'why is 303 sluggish?',
      'A leak fills 97 % of its memory.',
    )
    await converse(jarvis, 'restart 303', { conversation })
    const outcomes = () => jarvis.memory.list({ tier: 'outcome', limit: 9 })
    assert.match(outcomes()[0]!.text, /sluggish\? Found: A leak fills … %.*Then: .*303/)
    jarvis.safety.taint.taint(`conversation/${conversation}`, 'read_log')
    await converse(jarvis, 'start 100', { conversation })
    assert.equal([outcomes().length, jarvis.memory.counts().summary], [1, 1])
    const later = await ask(jarvis, 'sluggish once more')
    assert.match(lastPrompt(jarvis), 'A leak')
    assert.is(jarvis.safety.taint.taintedBy(`conversation/${later.conversation}`), undefined)
  },
)

context(
  'of a pasted log of 5 MB, a small model sees start, end, errors and rare lines',
  async ({ jarvis }) => {
    const lines = Array.from(
      { length: 80_000 },
      (_, i) => `Dec 21 04:${i % 60}:07 pve systemd[1]: Started session ${i} of user root.`,
    )
    lines[30_000] = 'kernel: I/O error, dev sda'
    lines[50_000] = 'kernel: eno1 renegotiated its speed'
    const text = `what happened here?\n${lines.join('\n')}`
    assert.ok(text.length > 5_000_000)
    const headers = { accept: 'application/json' }
    const sent = await jarvis.post('/chat', { as: 'alice', form: { text }, headers })
    const turn = await settled(jarvis, ((await sent.json()) as { turn: number }).turn)
    assert.match(
      lastPrompt(jarvis),
      /happened here.*session 0 .*I\/O error.*19999 lines omitted.*renegotiated.*session 79999/,
    )
    assert.match(turn.why ?? '', 'Your text was too long')
    assert.is(jarvis.safety.taint.taintedBy(`conversation/${turn.conversation}`), 'pasted text')
  },
)

context(
  'after 500 turns the model still sees the opening, and what the question is about',
  async ({ jarvis }) => {
    const history = Array.from({ length: 500 }, (_, i) => ({
      question: `step ${i}?`,
      answer: 'Done.',
    }))
    history[0]!.question = 'we are moving to Lisbon'
    history[200]!.answer = 'The printer gets VLAN 40.'
    const { id } = jarvis.chat.ask({
      text: 'and the printer?',
      caller: desk,
      origin: 'web',
      history,
    })
    await settled(jarvis, id)
    assert.match(lastPrompt(jarvis), /step 499.*\d+ older turns.*Lisbon.*VLAN 40/)
    assert.ok(lastPrompt(jarvis).length < 12_000)
  },
)

context.run()
