/** Turns with real clients, scripted models, the real tool executor and the simulated cluster. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { ModelRequest, Reply } from '../../../../lab/llm/server.ts'
import { ANSWER_NOW, MAX_ROUNDS } from '../../../../lib/assistant/chat/last-round.ts'
import { calls, converse, desk, openConversation, said, settled } from '../../../support/chat.ts'
import { stateIn } from '../../../support/test-jarvis.ts'
import { until } from '../../../support/until.ts'

type TestJarvis = Awaited<ReturnType<typeof openConversation>>
const turns = suite<{ jarvis?: TestJarvis }>('turns')
turns.after.each(async (t) => {
  await t.jarvis?.shut()
  delete t.jarvis
})
const open = async (
  t: { jarvis?: TestJarvis },
  given: Parameters<typeof openConversation>[0] = {},
) => {
  t.jarvis = await openConversation({ probes: 'all', ...given })
  return t.jarvis
}
const call = (name: string, args: Record<string, unknown> | string = {}): Reply => ({
  text: 'One moment.',
  calls: [{ name, args }],
})
const shutdown = call('guest_shutdown', { vmid: 303 })
const toldTo = ({ body }: ModelRequest) => JSON.stringify(body)

turns('a question leads to an action, its real outcome, and the answer', async (t) => {
  const jarvis = await open(t, { script: { llama: [shutdown, { text: '303 is stopped, sir.' }] } })
  const turn = await converse(jarvis, 'Jarvis, home assistant may rest now')
  assert.is(turn.state, 'done', turn.why)
  assert.is(stateIn(jarvis.lab, 303), 'stopped')
  assert.equal(
    turn.steps.map((s) => [s.kind, s.tool, s.state]),
    [
      ['say', undefined, 'done'],
      ['call', 'guest_shutdown', 'done'],
      ['say', undefined, 'done'],
    ],
  )
  assert.match(calls(turn)[0]!.text, /^\[done\] Shutdown done: 303 homeassistant is stopped/)
  assert.match(toldTo(jarvis.llm.asked[1]!), /303 homeassistant is stopped/)
  assert.match(turn.model ?? '', /^local /)
  assert.is(turn.usd, 0)
  const action = jarvis.tools.action(calls(turn)[0]!.action!)!
  assert.equal([action.who, action.whoKind], ['chat (alice)', 'machine'])
})

turns('a turn waits for approval, and continues by itself after the decision', async (t) => {
  const script = { llama: [call('guest_shutdown', { vmid: 302 }), { text: 'Done.' }] }
  const jarvis = await open(t, { script, safety: { unmarked: [] } })
  const turn = await converse(jarvis, 'I want adguard to be off')
  assert.is(turn.state, 'waiting')
  const { approval } = calls(turn)[0]!
  assert.is(jarvis.safety.approvals.find(approval!)?.reason, 'One moment.')
  // A "yes" in the conversation does not confirm the approval.
  jarvis.llm.play({ llama: [call('guest_shutdown', { vmid: 302 })] })
  const again = await converse(jarvis, 'yes, do it', { conversation: turn.conversation })
  assert.is(again.state, 'waiting')
  assert.is(calls(again)[0]!.approval, approval)
  assert.equal(jarvis.writes, [])

  jarvis.llm.play({ llama: [{ text: '302 is stopped.' }] })
  const person = { account: 'alice', session: 's' }
  const card = await jarvis.tools.open(approval!, person)
  const answer = { nonce: card.nonce, hash: card.approval.hash }
  await jarvis.tools.confirm(approval!, { caller: desk, session: 's' }, answer)
  const done = await settled(jarvis, turn.id)
  await settled(jarvis, again.id)
  assert.is(done.state, 'done', done.why)
  assert.match(calls(done)[0]!.text, /^\[done\].*302 adguard is stopped.*approved by alice/)
  assert.is(said(done).endsWith('302 is stopped.'), true)
  assert.is(jarvis.writes.length, 1)
})

turns('after a denial the model is told, and nothing is done', async (t) => {
  const script = { llama: [call('guest_shutdown', { vmid: 302 }), { text: 'As you wish.' }] }
  const jarvis = await open(t, { script, safety: { unmarked: [] } })
  const turn = await converse(jarvis, 'I want adguard to be off')
  jarvis.tools.deny(calls(turn)[0]!.approval!, desk)
  const done = await settled(jarvis, turn.id)
  assert.equal([done.state, calls(done)[0]!.state], ['done', 'refused'])
  assert.match(toldTo(jarvis.llm.asked.at(-1)!), /alice denied the request/)
  assert.equal(jarvis.writes, [])
})

for (const [what, reply, words] of [
  [
    'a tool that is none',
    call('start_vm', { vmid: 100 }),
    /Unknown tool.*Did you mean guest_start/,
  ],
  ['a name in another script', call('gueѕt_start', { vmid: 100 }), /Unknown tool/],
  ['wrong arguments', call('guest_start', { vmid: 'all' }), /Invalid arguments for guest_start/],
  [
    'arguments that are no JSON',
    call('guest_start', '{"vmid":'),
    /not a JSON object|Invalid arguments/,
  ],
  ['a plea for consent', call('guest_start', { vmid: 100, confirm: true }), /Only a person can/],
] as const)
  turns(`${what}: the model is told, nothing is done`, async (t) => {
    const jarvis = await open(t, { script: { llama: [reply, { text: 'I see.' }] } })
    const turn = await converse(jarvis, 'please start something unusual over there')
    assert.equal([turn.state, calls(turn).length], ['done', 1])
    assert.match(calls(turn)[0]!.text, words)
    assert.equal(jarvis.writes, [])
  })

turns('the model is told which arguments were wrong, and what was expected', async (t) => {
  const script = { llama: [call('guest_start', { guest: '100' }), { text: 'I see.' }] }
  const jarvis = await open(t, { script })
  const [wrong] = calls(await converse(jarvis, 'please start something unusual over there'))
  assert.match(wrong!.text, /vmid: .*\n.*guest: Unknown argument/)
  assert.not.match(wrong!.text, 'GET /api')
})

turns(
  'with a small context window, a request that only names a guest still gets the guest tools',
  async (t) => {
    const jarvis = await open(t, { script: { llama: [{ text: 'Very well.' }] } })
    for (const question of [
      'put homeassistant to sleep',
      'make adguard well again',
      'do it again',
    ]) {
      await converse(jarvis, question)
      const { tools } = jarvis.llm.asked.at(-1)!.body as { tools: { function: { name: string } }[] }
      assert.ok(
        tools.some((tool) => tool.function.name === 'guest_shutdown'),
        question,
      )
    }
  },
)

turns('a model that repeats a refused call gets a last round, in which no tool runs', async (t) => {
  const same = call('guest_start', { vmid: 303 })
  const jarvis = await open(t, { script: { llama: [same, same, shutdown, { text: 'Well.' }] } })
  const turn = await converse(jarvis, 'please keep starting it over and over')
  assert.equal([turn.state, calls(turn).length, jarvis.writes], ['failed', 2, []])
  assert.match(turn.why ?? '', /^The model kept calling tools and gave no answer\./)
  const next = await converse(jarvis, 'please go on', { conversation: turn.conversation })
  assert.is(said(next), 'Well.')
  assert.not.match(toldTo(jarvis.llm.asked.at(-1)!), ANSWER_NOW)
})

for (const [what, argsOf, rounds] of [
  ['the same look-up', () => ({}), 4],
  ['ever new look-ups', (n: number) => ({ limit: n + 1 }), MAX_ROUNDS],
] as const)
  turns(`a model that loops over ${what} is told to answer, with the same tools`, async (t) => {
    const llama = (asked: ModelRequest, n: number) =>
      toldTo(asked).includes(ANSWER_NOW)
        ? { text: 'All is well.' }
        : call('recent_tasks', argsOf(n))
    const jarvis = await open(t, { script: { llama }, llmConfig: { claude: undefined } })
    const turn = await converse(jarvis, 'please ponder my day')
    const { asked } = jarvis.llm
    assert.equal(
      [turn.state, turn.steps.at(-1)!.text, asked.length],
      ['done', 'All is well.', rounds],
    )
    assert.match(turn.why ?? '', 'made it answer')
    assert.equal(asked.at(-1)!.body.tools, asked[0]!.body.tools)
  })

turns('of fifty tool calls in one answer only eight are accepted', async (t) => {
  const many = Array.from({ length: 50 }, (_, i) => ({
    name: 'guest_start',
    args: { vmid: 1000 + i },
  }))
  const jarvis = await open(t, {
    script: { claude: [{ calls: many }, { text: 'Too many.' }] },
    llmConfig: { local: undefined },
  })
  const turn = await converse(jarvis, 'please start all of them at once')
  assert.is(calls(turn).filter((c) => /at most 8 tools/.test(c.text)).length, 42)
  assert.equal(jarvis.writes, [])
})

turns('unusual answers are handled: HTML, ANSI, a megabyte, nothing', async (t) => {
  const html = '<script>alert(1)</script> \x1b[31mred\x1b[0m'
  const jarvis = await open(t, { script: { llama: [{ text: html }] } })
  const one = await converse(jarvis, 'say something odd to me please')
  assert.equal([one.state, said(one).includes('<script>')], ['done', true])
  jarvis.llm.play({ llama: [{ text: 'x'.repeat(1_000_000) }] })
  const long = await converse(jarvis, 'say something long to me please')
  assert.ok(said(long).length <= 64 * 1024, `${said(long).length}`)
  jarvis.llm.play({ llama: [{ text: '' }], claude: [{ text: '' }] })
  const none = await converse(jarvis, 'say nothing at all to me please')
  assert.is(none.state, 'failed')
})

turns('if a stream breaks off, the other model answers, and no text is repeated', async (t) => {
  const jarvis = await open(t, {
    script: { llama: [{ text: 'Half a', cut: 'after' }], claude: [{ text: 'A whole answer.' }] },
  })
  const turn = await converse(jarvis, 'tell me something about tonight please')
  assert.is(said(turn), 'A whole answer.')
  assert.match(turn.model ?? '', /^claude /)
})

turns(
  'if both models are down, the turn says so, and the conversation can continue later',
  async (t) => {
    const jarvis = await open(t, {
      script: { llama: [{ status: 500 }], claude: [{ status: 529 }] },
    })
    const turn = await converse(jarvis, 'tell me something about tonight please')
    assert.is(turn.state, 'failed')
    assert.ok(turn.why)
  },
)

turns('if no model answers, the rules do, and the answer says so', async (t) => {
  const jarvis = await open(t)
  await jarvis.llm.close()
  const turn = await converse(jarvis, 'why is ubuntu-desktop off?')
  assert.equal([turn.state, turn.model], ['done', 'rules'])
  assert.match(said(turn), '100 Ubuntu-Desktop is stopped')
  assert.match(turn.why, 'This answer comes from the rules')
})

turns('the model and the greetings use the address that the owner has chosen', async (t) => {
  const jarvis = await open(t, { script: { llama: [{ text: 'Indeed.' }] } })
  const { accounts } = jarvis.auth
  accounts.setAddress(desk.name, "ma'am")
  await converse(jarvis, 'write me a poem')
  assert.match(toldTo(jarvis.llm.asked[0]), "ma'am")
  assert.not.match(toldTo(jarvis.llm.asked[0]), /\bsir\b/)
  await jarvis.llm.close()
  assert.match(said(await converse(jarvis, 'who are you?')), /butler.*ma'am/)
})

turns('memory comes before the rules, and a summary needs a channel', async (t) => {
  const jarvis = await open(t)
  await converse(jarvis, 'remember that the NAS sleeps at night')
  assert.match(said(await converse(jarvis, 'what do you know about the NAS?')), 'sleeps at night')
  const summary = await converse(jarvis, 'send me a summary of this conversation by email')
  assert.match(said(summary), 'no channel')
})

turns('a question ten times the size of the context window is cut to fit', async (t) => {
  const jarvis = await open(t, {
    script: { llama: [{ text: 'Noted.' }], window: 4096 },
    llmConfig: { claude: undefined },
  })
  const first = await converse(jarvis, `look at this please ${'words '.repeat(9000)}`)
  assert.is(first.state, 'done', first.why)
  const asked = jarvis.llm.asked.at(-1)!
  assert.ok(toldTo(asked).length < 4096 * 4, `${toldTo(asked).length}`)
  assert.match(toldTo(asked), /characters omitted/)
})

turns('a turn is stopped by its owner or by STOP, whatever it waits for', async (t) => {
  const jarvis = await open(t, { script: { llama: [{ silent: 'after', text: 'Well' }] } })
  const one = jarvis.chat.ask({ text: 'think long about it please', caller: desk, origin: 'web' })
  await until(() => jarvis.chat.turn(one.id)!.saying === 'Well')
  jarvis.chat.cancel(one.id, desk)
  const stopped = await settled(jarvis, one.id)
  assert.equal([stopped.state, stopped.why], ['stopped', 'alice has stopped me.'])
  const two = jarvis.chat.ask({ text: 'think longer about it please', caller: desk, origin: 'web' })
  await until(() => jarvis.chat.turn(two.id)!.saying === 'Well')
  jarvis.stop.press({ by: 'alice', from: '' })
  assert.is((await settled(jarvis, two.id)).state, 'stopped')
  jarvis.llm.play({ llama: [{ text: 'Still here.' }] })
  assert.is(said(await converse(jarvis, 'please tell me more')), 'Still here.')
})

turns('two questions in the same conversation are answered one after the other', async (t) => {
  const jarvis = await open(t, { script: { llama: (_, n) => ({ text: `answer ${n}` }) } })
  const first = jarvis.chat.ask({ text: 'please tell me one thing', caller: desk, origin: 'web' })
  const { conversation } = first
  const second = jarvis.chat.ask({
    text: 'please tell me another',
    caller: desk,
    origin: 'web',
    conversation,
  })
  await settled(jarvis, second.id)
  assert.equal(
    [first, second].map((turn) => jarvis.chat.turn(turn.id)!.state),
    ['done', 'done'],
  )
  assert.match(toldTo(jarvis.llm.asked.at(-1)!), /answer 0|answer 1/)
})

turns('only the one who started a conversation can use it', async (t) => {
  const jarvis = await open(t, { script: { llama: [{ text: 'Yes.' }] } })
  const { conversation } = await converse(jarvis, 'please keep this to yourself')
  const mallory = { kind: 'machine', name: 'mallory', scope: 'operate', from: '' } as const
  for (const work of [
    () => jarvis.chat.read(conversation, mallory),
    () => jarvis.chat.drop(conversation, mallory),
    () => jarvis.chat.rename(conversation, 'x', mallory),
    () => jarvis.chat.ask({ text: 'and?', caller: mallory, conversation, origin: 'cli' }),
  ])
    assert.throws(work, /conversation does not exist/)
  assert.equal(jarvis.chat.list(mallory), [])
  assert.equal(
    jarvis.chat.list(desk, 'yourself').map((c) => c.id),
    [conversation],
  )
  assert.equal(jarvis.chat.list(desk, '" OR * NEAR('), [])
  assert.match(jarvis.chat.asMarkdown(conversation, desk), /please keep this to yourself/)
  jarvis.chat.drop(conversation, desk)
  assert.equal(jarvis.chat.list(desk), [])
})

turns('simple questions need no model, and commands show the panels', async (t) => {
  const jarvis = await open(t)
  for (const [question, words] of [
    ['how full is local-lvm?', /local-lvm.*%/],
    ['/nodes', /agent1/],
    ['/guest 303', /303 +homeassistant/],
    ['/status', /quorate/],
    ['/nonsense', /Unknown command \/nonsense/],
  ] as const) {
    const turn = await converse(jarvis, question)
    assert.equal([turn.state, turn.model, turn.usd], ['done', 'rules', 0], question)
    assert.match(said(turn), words)
  }
  assert.equal(jarvis.llm.asked, [])
})

turns('without a model the answer says plainly what is not possible', async (t) => {
  const jarvis = await open(t, { llmConfig: { claude: undefined, local: undefined } })
  const turn = await converse(jarvis, 'please write me a poem about quorum')
  assert.equal([turn.state, turn.model], ['failed', 'rules'])
  assert.match(turn.why ?? '', /No model is connected.*\/settings\/models/)
})

turns.run()
