/** The answers of Jarvis are streamed while they are written: to pages, and to `curl -N`. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Reply } from '../../../lab/llm/server.ts'
import { openConversation, settled } from '../../support/chat.ts'
import { until } from '../../support/until.ts'

type TestJarvis = Awaited<ReturnType<typeof openConversation>>
const live = suite<{ jarvis: TestJarvis }>('chat feed')
live.after.each((t) => t.jarvis.shut())

const open = async (t: { jarvis: TestJarvis }, llama: Reply[], safety?: { unmarked: [] }) => {
  t.jarvis = await openConversation({ script: { llama }, ...(safety && { safety }) })
  return t.jarvis
}
const ask = (jarvis: TestJarvis, text: string, converse?: number) =>
  jarvis.post(converse ? `/chat/${converse}` : '/chat', { as: 'alice', form: { text } })

/** Collects what has arrived, and can leave. */
const follow = async (
  jarvis: TestJarvis,
  path: string,
  as: 'alice' | 'view' | 'operate' = 'alice',
  headers: Record<string, string> = {},
) => {
  const answer = await jarvis.get(path, as, 'text/event-stream', headers)
  const all = { status: answer.status, text: '', over: false, leave: () => {} }
  const reader = answer.body?.getReader()
  const decoder = new TextDecoder()
  const read = async (): Promise<void> => {
    const part = await reader?.read()
    if (!part || part.done) {
      all.over = true
      return
    }
    all.text += decoder.decode(part.value, { stream: true })
    return read()
  }
  void read()
  all.leave = () => void reader?.cancel()
  return all
}

live('as text the answer grows word by word, and the stream ends with the turn', async (t) => {
  const jarvis = await open(t, [
    { text: 'One moment.', calls: [{ name: 'guest_status', args: { vmid: 303 } }] },
    { text: ['It is ', 'well, ', 'sir.'] },
  ])
  await ask(jarvis, 'please ponder home assistant')
  const heard = await follow(jarvis, '/chat/1/live?as=text')
  await until(() => heard.over)
  assert.match(
    heard.text,
    /^you {5}please ponder home assistant\njarvis {2}One moment\.\n {8}\[Read-only\] guest_status 303 {2}done, .* s\njarvis {2}It is well, sir\.\n {8}Looked up: guest_status 303\. Changed: nothing\.\n {8}\(local .* tokens, 0\.00 USD\)\n$/,
  )
})

live('as JSON each message is the whole turn, and the end is announced', async (t) => {
  const jarvis = await open(t, [{ text: 'Well.' }])
  await ask(jarvis, 'please say how you are')
  await settled(jarvis, 1)
  const heard = await follow(jarvis, '/chat/1/live?as=json')
  await until(() => heard.over)
  const [, turn] = /^data: (\{"id".*)$/m.exec(heard.text) ?? []
  assert.is((JSON.parse(turn!) as { state: string }).state, 'done')
  assert.match(heard.text, /event: end\ndata: \n\n$/)
})

live('a turn that needs an approval sends the link to it', async (t) => {
  const jarvis = await open(
    t,
    [{ text: 'May I?', calls: [{ name: 'guest_shutdown', args: { vmid: 302 } }] }],
    { unmarked: [] },
  )
  await ask(jarvis, 'please stop adguard')
  const heard = await follow(jarvis, '/chat/1/live?as=text')
  await until(() => heard.over)
  assert.match(heard.text, /approval required\n +Review: \/approvals\/1\n/)
  assert.match(heard.text, 'continues automatically')
})

live('a page streams the newest conversation, turn by turn, and then the next one', async (t) => {
  const jarvis = await open(t, [{ silent: 'after', text: 'Hm. **Let' }])
  const heard = await follow(jarvis, '/live?panels=conversation&as=html')
  await until(() => heard.text.includes('At your service'))
  await ask(jarvis, 'please think about it')
  await until(() => heard.text.includes('Hm. **Let'))
  assert.match(heard.text, 'hx-target="#conversation-log" hx-swap="outerMorph"')
  assert.match(heard.text, 'data-conversation="1"')
  await ask(jarvis, 'and this one waits, please', 1)
  await until(() => heard.text.includes('queued'))
  await jarvis.post('/chat/1/turns/2/stop', { as: 'alice' })
  await jarvis.post('/chat/1/turns/1/stop', { as: 'alice' })
  await until(() => heard.text.includes('Stopped. alice has stopped me.'))
  jarvis.llm.play({ llama: [{ text: 'Anew.' }] })
  await ask(jarvis, 'please begin anew with something else')
  await until(() => heard.text.includes('data-conversation="2"'))
  heard.leave()
})

live('a client that reconnects gets what it has missed', async (t) => {
  const jarvis = await open(t, [{ text: 'First.' }])
  await ask(jarvis, 'please say the first thing')
  await settled(jarvis, 1)
  const first = await follow(jarvis, '/live?panels=conversation-1&as=html')
  await until(() => first.text.includes('First.'))
  const id = /id: (\S+)/.exec(first.text)![1]!
  first.leave()
  jarvis.llm.play({ llama: [{ text: 'Second.' }] })
  await ask(jarvis, 'please say the second thing', 1)
  await settled(jarvis, 2)
  const second = await follow(jarvis, '/live?panels=conversation-1&as=html', 'alice', {
    'last-event-id': id,
  })
  await until(() => second.text.includes('Second.'))
  assert.match(second.text, 'Second.')
  // Another user gets none of it.
  const other = await follow(jarvis, '/live?panels=conversation-1&as=html', 'operate')
  await until(() => other.text.includes('conversation-log'))
  assert.match(other.text, 'This conversation no longer exists.')
  assert.not.match(other.text, 'First.')
  other.leave()
  second.leave()
})

live('the internal name of a conversation opens nothing, not even for its owner', async (t) => {
  const jarvis = await open(t, [{ text: 'First.' }])
  await ask(jarvis, 'please say the first thing')
  const hers = await follow(jarvis, '/live?panels=conversation&as=html')
  await until(() => hers.text.includes('conversation-log'))
  for (const as of ['view', 'operate', 'alice'] as const) {
    const other = await follow(
      jarvis,
      '/live?panels=conversation-newest-of-person_2falice&as=json',
      as,
    )
    assert.is(other.status, 404)
    other.leave()
    const list = await follow(jarvis, '/live?panels=nothing', as)
    await until(() => list.over)
    // A page names its own reader.
    assert.not.match(list.text.replace(`data-who="${as}"`, ''), 'alice')
  }
  hers.leave()
})

live('a read-only token cannot follow a conversation', async (t) => {
  const jarvis = await open(t, [{ text: 'First.' }])
  await ask(jarvis, 'please say the first thing')
  assert.is((await follow(jarvis, '/live?panels=conversation', 'view')).status, 403)
  assert.is((await follow(jarvis, '/live?panels=nodes,conversation-1', 'view')).status, 403)
  assert.is((await follow(jarvis, '/chat/1/live', 'view')).status, 403)
  assert.is((await follow(jarvis, '/chat/1/live', 'operate')).status, 404)
})

live(
  'a token that carries the name of a person follows its own conversations, not theirs',
  async (t) => {
    const jarvis = await open(t, [{ text: 'For alice.' }])
    await ask(jarvis, 'please say something to me')
    const hers = await follow(jarvis, '/live?panels=conversation&as=html')
    await until(() => hers.text.includes('For alice.'))
    // As tokens could be named until accounts took their names.
    const { secret, key } = jarvis.auth.tokens.create({
      name: 'kitchen',
      scope: 'operate',
      by: 'eve',
    })
    jarvis.db.run('update keys set name = ? where id = ?', ['alice', key.id])
    const authorization = `Bearer ${secret}`
    const first = await follow(jarvis, '/live?panels=conversation&as=html', 'operate', {
      authorization,
    })
    await until(() => first.text.includes('conversation-log'))
    assert.not.match(first.text, 'For alice.')
    jarvis.llm.play({ llama: [{ text: 'For the token.' }] })
    await jarvis.post('/chat', {
      form: { text: 'please say it again' },
      headers: { authorization },
    })
    await until(() => first.text.includes('For the token.'))
    assert.not.match(hers.text, 'For the token.')
    first.leave()
    hers.leave()
  },
)

live.run()
