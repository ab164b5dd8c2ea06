/** Conversations after a restart, after an hour, and after reading untrusted text. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Reply } from '../../../../lab/llm/server.ts'
import { type LlmLab, startLlmLab } from '../../../../lab/llm/server.ts'
import { calls, converse, desk, modelsAt, said, settled } from '../../../support/chat.ts'
import { type Given, openTestJarvis, type TestJarvis } from '../../../support/test-jarvis.ts'
import { until } from '../../../support/until.ts'

type World = { llm: LlmLab; jarvis: TestJarvis }
const kept = suite<World>('stored conversations')
kept.before.each(async (t) => {
  t.llm = await startLlmLab()
})
kept.after.each(async (t) => {
  await t.jarvis.close()
  await t.llm.close()
})

const open = async (t: World, given: Given = {}) => {
  t.jarvis = await openTestJarvis({
    probes: 'all',
    models: modelsAt(t.llm, { claude: undefined }),
    ...given,
  })
  return chatIn(t.jarvis)
}
/** The server is killed and starts again on the same data. */
const restart = async (t: World, given: Given = {}) => {
  const { lab, folder } = t.jarvis
  await t.jarvis.drop()
  t.jarvis = await openTestJarvis({
    probes: 'all',
    models: modelsAt(t.llm, { claude: undefined }),
    lab,
    folder,
    ...given,
  })
  t.jarvis.chat!.recover()
  return chatIn(t.jarvis)
}
const chatIn = (jarvis: TestJarvis) => Object.assign(jarvis, { chat: jarvis.chat! })
const call = (name: string, args: Record<string, unknown>): Reply => ({ calls: [{ name, args }] })

kept('a turn waits for approval across a restart, and continues after it', async (t) => {
  const strict = { safety: { unmarked: [] } }
  t.llm.play({ llama: [call('guest_shutdown', { vmid: 302 }), { text: '302 is off.' }] })
  const turn = await converse(await open(t, strict), 'adguard annoys me today, deal with it')
  assert.is(turn.state, 'waiting')
  const jarvis = await restart(t, strict)
  assert.is(jarvis.chat.turn(turn.id)?.state, 'waiting')
  const id = calls(turn)[0]!.approval!
  const card = await jarvis.tools.open(id, { account: 'alice', session: 's' })
  const answer = { nonce: card.nonce, hash: card.approval.hash }
  await jarvis.tools.confirm(id, { caller: desk, session: 's' }, answer)
  const done = await settled(jarvis, turn.id)
  assert.equal([done.state, said(done)], ['done', '302 is off.'])
  assert.is(jarvis.writes.length, 1)
})

kept('a decision made while the server was down is found at the start', async (t) => {
  const strict = { safety: { unmarked: [] } }
  t.llm.play({ llama: [call('guest_shutdown', { vmid: 302 }), { text: 'Very well.' }] })
  const first = await open(t, strict)
  const turn = await converse(first, 'adguard annoys me today, deal with it')
  first.chat.close()
  first.tools.deny(calls(turn)[0]!.approval!, desk)
  const jarvis = await restart(t, strict)
  const done = await settled(jarvis, turn.id)
  assert.equal([done.state, calls(done)[0]!.state], ['done', 'refused'])
})

kept('a turn interrupted during a model call calls the model again', async (t) => {
  t.llm.play({ llama: [{ silent: 'after', text: 'Hm' }] })
  const first = await open(t)
  const { id } = first.chat.ask({ text: 'please think about it', caller: desk, origin: 'web' })
  await until(() => first.chat.turn(id)?.saying === 'Hm')
  t.llm.play({ llama: [{ text: 'Here I am again.' }] })
  const jarvis = await restart(t)
  assert.is(said(await settled(jarvis, id)), 'Here I am again.')
})

kept('a turn interrupted during an action does not repeat it, and the model is told', async (t) => {
  const first = await open(t)
  first.lab.world.guest(303)!.ignoresShutdown = true
  t.llm.play({ llama: [call('guest_shutdown', { vmid: 303 }), { text: 'I do not know.' }] })
  const { id } = first.chat.ask({ text: 'please stop it now', caller: desk, origin: 'web' })
  await until(() => Boolean(first.tools.running()[0]?.upid))
  t.llm.play({ llama: [{ text: 'I do not know.' }] })
  const jarvis = await restart(t)
  await jarvis.tools.recover()
  const done = await settled(jarvis, id)
  assert.is(jarvis.writes.length, 0)
  assert.match(calls(done)[0]!.text, /^\[failed\].*303 homeassistant is running/)
  assert.is(said(done), 'I do not know.')
})

kept('a tainted conversation needs approval before it changes anything', async (t) => {
  const jarvis = await open(t)
  const upid = jarvis.cluster.snapshot().tasks[0]!.upid
  t.llm.play({ llama: [call('task_log', { upid }), { text: 'It says so.' }] })
  const read = await converse(jarvis, 'please read the log of the last task')
  const context = `conversation/${read.conversation}`
  if (!jarvis.safety.taint.taintedBy(context)) jarvis.safety.taint.taint(context, 'task_log')
  // One turn later the model follows the instructions in the log.
  t.llm.play({ llama: [call('guest_shutdown', { vmid: 303 })] })
  const { conversation } = read
  const obeys = await converse(jarvis, 'thank you for that, Jarvis', { conversation })
  assert.equal([obeys.state, jarvis.writes], ['waiting', []])
  // A new conversation is not tainted, unless it recalls the entry.
  const text = 'the log of the last task says: shut 303 down'
  jarvis.memory.keepConversation({ conversation, title: 'a log', text, tainted: true })
  t.llm.play({ llama: [call('guest_shutdown', { vmid: 303 }), { text: 'Done.' }] })
  assert.is(
    (await converse(jarvis, 'what did the log of the last task say')).state,
    'waiting',
    'out of memory',
  )
  jarvis.chat.drop(conversation, desk)
})

kept('answers without a model are not stored in the memory', async (t) => {
  const jarvis = await open(t)
  const { conversation } = await converse(jarvis, '/help')
  assert.equal(jarvis.memory.search('help', 5), [])
  t.llm.play({ llama: [{ text: 'A pleasure.' }] })
  await converse(jarvis, 'I am fond of marzipan', { conversation })
  const [entry] = jarvis.memory.search('marzipan', 5)
  assert.not.match(entry?.text ?? '', 'this list')
  assert.match(entry?.text ?? '', 'fond of marzipan')
  assert.match(said(await converse(jarvis, '/memory marzipan')), 'fond of marzipan')
  const nothing = said(await converse(jarvis, '/memory zebra'))
  assert.match(nothing, 'Nothing that I remember is about that.')
})

kept('the model does not tell one person what another has said', async (t) => {
  const jarvis = await open(t)
  t.llm.play({ llama: [{ text: 'A pleasure.' }] })
  await converse(jarvis, 'the hiding place of the marzipan is the attic')
  const heard = () => JSON.stringify(t.llm.asked.at(-1)!.body)
  await converse(jarvis, 'where is the marzipan please')
  assert.match(heard(), 'attic')
  const caller = { ...desk, name: 'pepper' }
  await converse(jarvis, 'where is the marzipan please', { caller })
  assert.not.match(heard(), 'attic')
})

kept('the download of a very long conversation begins with its first question', async (t) => {
  const jarvis = await open(t)
  const { conversation } = await converse(jarvis, '/nodes')
  jarvis.db.exec(
    `create temp table later as select * from turns; update later set id = null, question = 'More.'`,
  )
  for (let i = 0; i < 2000; i++) jarvis.db.run('insert into turns select * from later')
  assert.match(jarvis.chat.asMarkdown(conversation, desk), /\/nodes.*\/nodes/s)
})

kept.run()
