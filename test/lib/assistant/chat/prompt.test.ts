/** The prompt of a local model only grows at its end. `npm run test:real -- model` has a real server count it. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { ModelRequest, Reply } from '../../../../lab/llm/server.ts'
import { changesSince, factsOf, summaryOf } from '../../../../lib/assistant/chat/cluster-summary.ts'
import { converse, openConversation } from '../../../support/chat.ts'
import { alice, said } from '../memory/memory-store.ts'
import { household } from './scenes.ts'

type TestJarvis = Awaited<ReturnType<typeof openConversation>>
const prompt = suite<{ jarvis?: TestJarvis }>('prompt')
prompt.after.each(async (t) => {
  await t.jarvis?.shut()
  delete t.jarvis
})

/** A conversation with a local model. `say` answers the question after these calls. */
const open = async (t: { jarvis?: TestJarvis }, window: number) => {
  const jarvis = await openConversation({ script: { window }, llmConfig: { claude: undefined } })
  t.jarvis = jarvis
  let conversation: number | undefined
  const say = async (question: string, calls: Reply[] = []) => {
    jarvis.llm.play({ llama: [...calls, { text: 'As far as I can see, all is well, sir.' }] })
    const turn = await converse(jarvis, question, { conversation })
    assert.is(turn.state, 'done', turn.why)
    conversation = turn.conversation
  }
  return { jarvis, asked: jarvis.llm.asked, say }
}

const call = (name: string, args = {}): Reply => ({ calls: [{ name, args }] })
const FIVE = [
  call('incident_list'),
  call('node_status', { node: 'pve' }),
  call('guest_status', { vmid: 303 }),
  call('storage_status'),
  call('recent_tasks'),
]
const textOf = ({ body }: ModelRequest) => JSON.stringify([body.tools, body.messages]).slice(0, -2)
const lastMessage = (asked: ModelRequest[]) =>
  (asked.at(-1)!.body.messages as { content: string }[]).at(-1)!.content
/** The numbers of the requests that do not begin with the one before. */
const cutsIn = (asked: ModelRequest[]) =>
  asked.flatMap((one, i) => (i > 0 && !textOf(one).startsWith(textOf(asked[i - 1]!)) ? [i] : []))

prompt('follow-ups only append: other tools named, new states, new memories, rules', async (t) => {
  const { jarvis, asked, say } = await open(t, 16_384)
  await say('please ponder my cluster', FIVE)
  await say('please ponder whether to migrate or back up')
  assert.match(lastMessage(asked), /If no listed tool fits, call find_tools/)
  await say('start 100')
  await jarvis.cluster.refresh()
  jarvis.memory.remember(said('Call me captain.', { tier: 'preference' }), alice)
  await say('please ponder it once more')
  assert.match(lastMessage(asked), /100 Ubuntu-Desktop \(VM on agent1\) running.*captain/s)
  assert.not.match(lastMessage(asked), 'adguard')
  await say('please ponder it a last time')
  assert.not.match(lastMessage(asked), 'captain')
  assert.equal(cutsIn(asked), [])
})

prompt('five look-ups fit into 4096 tokens without a cut', async (t) => {
  const { asked, say } = await open(t, 4096)
  await say('please ponder my cluster', FIVE)
  assert.equal([asked.length, cutsIn(asked)], [6, []])
})

prompt(
  'a long conversation is cut rarely, and keeps its summary and the last question',
  async (t) => {
    const { asked, say } = await open(t, 8192)
    for (let i = 0; i < 45; i++) await say(`please ponder matter ${i}`)
    const cuts = cutsIn(asked)
    assert.ok(cuts.length > 0 && cuts.length <= 3, cuts.join())
    const headOf = (one: ModelRequest) => textOf(one).split('</moment>')[0]
    for (const i of cuts) {
      assert.is(headOf(asked[i]!), headOf(asked[0]!))
      assert.match(textOf(asked[i]!), `matter ${i - 1}"`)
    }
  },
)

prompt('tools that the model finds join the end of the list, and stay', async (t) => {
  const { asked, say } = await open(t, 8192)
  await say('please ponder my cluster', [call('find_tools', { words: 'migrate guest' })])
  await say('please ponder it once more')
  const [first, ...later] = asked.map(({ body }) => JSON.stringify(body.tools).slice(0, -1))
  for (const tools of later) assert.ok(tools.startsWith(first!) && tools.includes('guest_migrate'))
  assert.equal(cutsIn(asked), [1])
})

prompt('a cut drops the results of a loop that gave no answer', async (t) => {
  const { jarvis, asked } = await open(t, 4096)
  jarvis.llm.play({ llama: [call('storage_status')] })
  const { state, conversation } = await converse(jarvis, 'please ponder my cluster')
  jarvis.llm.play({ llama: [{ text: 'So.' }] })
  await converse(jarvis, `please ponder ${'words '.repeat(240)}`, { conversation })
  assert.is(state, 'failed')
  assert.not.match(textOf(asked.at(-1)!), 'tool_call_id')
})

prompt('a guest that is gone is a change, and unreadable backups are not "none"', () => {
  const { snapshot } = household()
  const guests = snapshot.guests.filter(({ vmid }) => vmid !== 300).map((g) => ({ ...g, cpu: 1 }))
  assert.equal(changesSince(factsOf(snapshot), factsOf({ ...snapshot, guests })), [
    'Guest 300 is gone.',
  ])
  assert.match(summaryOf(snapshot), /WITHOUT a backup: 100 Ubuntu-Desktop\. .* at most 11\sd old/)
  const parts = { ...snapshot.parts, backups: { limit: 1 } }
  assert.match(summaryOf({ ...snapshot, parts, backups: [] }), 'Backups: unknown.')
})

prompt('a failed listing leaves only the backups of its node unknown', () => {
  const { snapshot } = household()
  const failure = { kind: 'failed', message: 'I/O error', since: 0, storages: ['pve/local'] }
  const parts = { ...snapshot.parts, backups: { ...snapshot.parts.backups, failure } }
  const backups = snapshot.backups.map((b) =>
    b.vmid === 300 ? { ...b, last: undefined, isIncomplete: true } : b,
  )
  assert.match(
    summaryOf({ ...snapshot, parts, backups }),
    /WITHOUT a backup: 100 Ubuntu-Desktop\. Unknown for: 300 /,
  )
})

prompt.run()
