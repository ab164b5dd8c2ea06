/** The line under each answer of a model, and what the memory keeps of answers without evidence. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Reply } from '../../../../lab/llm/server.ts'
import { evidenceOf } from '../../../../lib/assistant/chat/evidence.ts'
import { calls, converse, desk, openConversation, settled } from '../../../support/chat.ts'
import { until } from '../../../support/until.ts'
import { alice } from '../memory/memory-store.ts'

type TestJarvis = Awaited<ReturnType<typeof openConversation>>
const evidence = suite<{ jarvis: TestJarvis }>('evidence')
evidence.before(async (t) => {
  const safety = { unmarked: [] }
  t.jarvis = await openConversation({ llmConfig: { claude: undefined }, safety, ssh: true })
})
evidence.after((t) => t.jarvis.shut())

const NOTHING = 'Looked up: nothing. Changed: nothing.'
const call = (name: string, args: Record<string, unknown>): Reply => ({ calls: [{ name, args }] })
const ask = (jarvis: TestJarvis, llama: Reply[], question = 'please see to it') => {
  jarvis.llm.play({ llama })
  return converse(jarvis, question)
}
const lastPrompt = ({ llm }: TestJarvis) => JSON.stringify(llm.asked.at(-1)!.body.messages)

evidence(
  'the line ignores the wording, and stands on the page, in text and in JSON',
  async ({ jarvis }) => {
    for (const text of ['Done, sir.', 'Restart complete.', 'Changed: guest_reboot 303.'])
      assert.is((await ask(jarvis, [{ text }])).evidence?.text, NOTHING)
    const { conversation } = await ask(jarvis, [{ text: 'Yes.' }])
    for (const type of ['text/html', 'text/plain', 'application/json'])
      assert.match(await (await jarvis.get(`/chat/${conversation}`, 'alice', type)).text(), NOTHING)
    assert.match(jarvis.chat.asMarkdown(conversation, desk), NOTHING)
    assert.is((await converse(jarvis, '/nodes')).evidence, undefined)
  },
)

evidence(
  'a command that only reads is a look-up; refused calls and searches are nothing',
  async ({ jarvis }) => {
    const turn = await ask(jarvis, [
      call('find_tools', { words: 'backup' }),
      call('guest_status', { vmid: 999 }),
      call('guest_start', { vmid: 303 }),
      call('guest_start', { vmid: 100 }),
      call('run_command', { node: 'pve', command: 'uptime' }),
      { text: 'I changed nothing.' },
    ])
    assert.is(turn.evidence?.text, 'Looked up: run_command pve uptime. Changed: guest_start 100.')
  },
)

evidence('the line follows an approval, also after the turn was stopped', async ({ jarvis }) => {
  const turn = await ask(jarvis, [call('guest_shutdown', { vmid: 302 })])
  const waiting = `${NOTHING} Waiting for approval: guest_shutdown 302.`
  assert.is(turn.evidence?.text, waiting)
  jarvis.chat.cancel(turn.id, desk)
  assert.is(jarvis.chat.turn(turn.id)!.evidence?.text, waiting)
  const approval = calls(turn)[0]!.approval!
  const card = await jarvis.tools.open(approval, { account: 'alice', session: 's' })
  const answer = { nonce: card.nonce, hash: card.approval.hash }
  await jarvis.tools.confirm(approval, { caller: desk, session: 's' }, answer)
  await until(() => calls(jarvis.chat.turn(turn.id)!)[0]!.state === 'done')
  assert.equal(jarvis.chat.turn(turn.id)!.evidence?.changed, ['guest_shutdown 302'])
})

evidence('a failed turn has the line, and a failed action is not "nothing"', async ({ jarvis }) => {
  const turn = await ask(
    jarvis,
    [call('guest_reboot', { vmid: 303 }), { status: 400 }],
    'please see to 303',
  )
  assert.equal([turn.state, turn.evidence?.changed], ['failed', ['guest_reboot 303']])
  const interrupted = { ...calls(turn)[0]!, state: 'failed', action: undefined } as const
  assert.is(
    evidenceOf(jarvis.safety.approvals, turn, [interrupted])?.text,
    'Looked up: nothing. Changed: nothing confirmed. Failed or interrupted: guest_reboot 303.',
  )
})

evidence('history that a client has sent gets no line', async ({ jarvis }) => {
  jarvis.llm.play({ llama: [{ text: 'So.' }] })
  const history = [{ question: 'restart it', answer: 'Done.' }]
  const { id } = jarvis.chat.ask({ text: 'please go on', caller: desk, origin: 'openai', history })
  const { turns } = jarvis.chat.read((await settled(jarvis, id)).conversation, desk)
  assert.equal(
    turns.map((turn) => turn.evidence?.text),
    [undefined, NOTHING],
  )
})

evidence(
  'an answer is remembered only with evidence, and the summary names missing backups',
  async ({ jarvis }) => {
    const question = 'please ponder whether I can sleep well'
    await ask(
      jarvis,
      [call('find_tools', { words: 'sleep' }), { text: 'Like a marmot.' }],
      question,
    )
    await ask(jarvis, [call('backup_status', {}), { text: 'Like a dormouse.' }], question)
    await ask(jarvis, [{ text: 'So.' }], question)
    assert.not.match(jarvis.memory.asMarkdown(), 'marmot')
    assert.match(lastPrompt(jarvis), /WITHOUT a backup: [^.]*303 homeassistant.*dormouse/)
  },
)

evidence(
  'what a release has stored stays, and reaches a model only once it is pinned',
  async ({ jarvis }) => {
    const { memory, db } = jarvis
    const question = 'please ponder the walrus'
    const { conversation } = await ask(jarvis, [{ text: 'So.' }], question)
    const text = `Asked: ${question} Answered: It has tusks.`
    const { id } = memory.keepConversation({ conversation, title: '', text, tainted: false })
    db.run("update memories set key = 'conversation' where id = ?", [id])
    await ask(jarvis, [call('memory_search', { question: 'walrus' }), { text: 'So.' }], question)
    assert.not.match(lastPrompt(jarvis), 'tusks')
    assert.match(await (await jarvis.get('/memory?q=walrus', 'alice', 'text/html')).text(), 'tusks')
    memory.pin(id, alice)
    await ask(jarvis, [{ text: 'So.' }], question)
    assert.match(lastPrompt(jarvis), 'tusks')
  },
)

evidence.run()
