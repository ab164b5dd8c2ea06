/** Conversations over HTTP: real forms, scripted models, the simulated cluster. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Reply } from '../../../lab/llm/server.ts'
import { converse, desk, openConversation, settled } from '../../support/chat.ts'
import { readField, readOutcome } from '../../support/visitor.ts'

type TestJarvis = Awaited<ReturnType<typeof openConversation>>
const chat = suite<{ jarvis: TestJarvis }>('chat over HTTP')
chat.after.each((t) => t.jarvis.shut())

const call = (name: string, args: Record<string, unknown>): Reply => ({
  text: 'One moment.',
  calls: [{ name, args }],
})
const open = async (
  t: { jarvis: TestJarvis },
  given: Parameters<typeof openConversation>[0] = {},
) => {
  t.jarvis = await openConversation(given)
  return t.jarvis
}
const page = async (jarvis: TestJarvis, path: string) =>
  (await jarvis.get(path, 'alice', 'text/html')).text()

chat('a form starts a conversation and opens it; the form there continues it', async (t) => {
  const jarvis = await open(t, { script: { llama: [{ text: 'All is **well**.' }] } })
  const asked = await jarvis.post('/chat', { as: 'alice', form: { text: 'please tell me a tale' } })
  assert.equal([asked.status, asked.headers.get('location')], [303, '/chat/1'])
  await settled(jarvis, 1)
  const shown = await page(jarvis, '/chat/1')
  assert.match(shown, 'please tell me a tale')
  assert.match(shown, 'All is <strong>well</strong>.')
  assert.match(shown, /class="model">local /)
  assert.not.match(shown, 'http-equiv="refresh"')
  const again = await jarvis.post('/chat/1', {
    as: 'alice',
    form: { text: 'and another one please' },
  })
  assert.is(again.headers.get('location'), '/chat/1')
  await settled(jarvis, 2)
  const clean = await jarvis.post('/chat/1', { as: 'alice', form: { text: ' /clear ' } })
  assert.is(clean.headers.get('location'), '/chat', 'a clean page for the next one')
  const list = await page(jarvis, '/chat')
  assert.match(list, /href="\/chat\/1">please tell me a tale</)
  assert.is(
    (await jarvis.get('/chat/last', 'alice', 'text/html')).headers.get('location'),
    '/chat/1',
  )
})

chat('rules answer questions about environments and repairs', async (t) => {
  const jarvis = await open(t)
  await jarvis.post('/chat', { as: 'alice', form: { text: 'list environments' } })
  await settled(jarvis, 1)
  await jarvis.post('/chat/1', { as: 'alice', form: { text: 'what did you repair today?' } })
  await settled(jarvis, 2)
  assert.match(await page(jarvis, '/chat/1'), /No environments yet.*I repaired nothing/s)
})

chat('the form on the HUD continues the newest conversation', async (t) => {
  const jarvis = await open(t, { script: { llama: [{ text: 'Indeed.' }] } })
  await jarvis.post('/chat', { as: 'alice', form: { text: 'please tell me a tale' } })
  await settled(jarvis, 1)
  const [, name, value] = /<form id="ask".*?type="hidden" name="(\w+)" value="(\d+)"/s.exec(
    await page(jarvis, '/'),
  )!
  const next = { text: 'and another one please', [name!]: value! }
  const asked = await jarvis.post('/chat', { as: 'alice', form: next })
  assert.is(asked.headers.get('location'), '/chat/1')
  await settled(jarvis, 2)
})

chat('two questions in a row each show their own token count', async (t) => {
  const usage = { in: 1000, out: 50 }
  const jarvis = await open(t, { script: { llama: [{ text: 'Indeed.', usage }] } })
  const ask = (converse?: number) =>
    jarvis.chat.ask({
      text: 'please tell a tale',
      caller: desk,
      conversation: converse,
      origin: 'web',
    })
  const first = ask()
  const second = ask(first.conversation)
  await settled(jarvis, second.id)
  const shown = await (await jarvis.get('/chat/1', 'alice', 'text/plain')).text()
  assert.equal(
    [...shown.matchAll(/(\d+) tokens, 0\.00/g)].map(([, n]) => n),
    ['1050', '1050'],
  )
})

chat('without JavaScript the page reloads during a turn; a form stops it', async (t) => {
  const jarvis = await open(t, { script: { llama: [{ silent: 'after', text: 'Hm' }] } })
  await jarvis.post('/chat', { as: 'alice', form: { text: 'please think about it' } })
  const thinking = await page(jarvis, '/chat/1')
  assert.match(thinking, '<noscript><meta http-equiv="refresh" content="3; url=/chat/1">')
  assert.match(thinking, 'action="/chat/1/turns/1/stop"')
  await jarvis.post('/chat/1/turns/1/stop', { as: 'alice' })
  const turn = await settled(jarvis, 1)
  assert.is(turn.state, 'stopped')
  assert.match(await page(jarvis, '/chat/1'), 'Stopped. alice has stopped me.')
})

chat('tools are lines with tier, target and result; a pending approval is a link', async (t) => {
  const jarvis = await open(t, {
    script: { llama: [call('guest_shutdown', { vmid: 302 }), { text: 'Done.' }] },
    safety: { unmarked: [] },
  })
  await converse(jarvis, 'I want adguard to be off')
  const shown = await page(jarvis, '/chat/1')
  assert.match(shown, /<summary><span class="tier medium">.*<code>guest_shutdown 302<\/code>/s)
  assert.match(shown, 'href="/approvals/1"')
  assert.match(shown, 'formaction="/approvals/1/deny" name="next" value="/chat/1">Deny')
  assert.match(shown, 'approval required; continues')
  const text = await (await jarvis.get('/chat/1', 'alice', 'text/plain')).text()
  assert.match(
    text,
    /\[Medium risk\] guest_shutdown 302 {2}approval required\n +Review: \/approvals\/1/,
  )
  const json = (await (await jarvis.get('/chat/1', 'alice')).json()) as {
    turns: { steps: { approval?: { id: number } }[] }[]
  }
  assert.is(json.turns[0]!.steps[1]!.approval?.id, 1)
})

chat('a conversation is visible to its owner alone, whatever the scope of others', async (t) => {
  const jarvis = await open(t, { script: { llama: [{ text: 'Well.' }] } })
  await converse(jarvis, 'please tell me something')
  assert.is((await jarvis.get('/chat/1', 'view')).status, 403)
  assert.is((await jarvis.get('/chat', 'view')).status, 403)
  assert.is((await jarvis.get('/chat/1', null)).status, 401)
  for (const path of ['/chat/1', '/chat/1/live', '/chat/1/conversation.md'])
    assert.is((await jarvis.get(path, 'operate')).status, 404, path)
  assert.is((await jarvis.post('/chat/1', { json: { text: 'me too' } })).status, 404)
  assert.is((await jarvis.post('/chat/1/delete')).status, 404)
  assert.equal((await (await jarvis.get('/chat', 'operate')).json()).conversations, [])
  const forged = { headers: { origin: 'http://evil.example' }, form: { text: 'hello there' } }
  assert.is((await jarvis.post('/chat', { as: 'alice', ...forged })).status, 403)
})

chat('a conversation can be named, found, downloaded as Markdown and deleted', async (t) => {
  const jarvis = await open(t, { script: { llama: [{ text: 'A plum tree.' }] } })
  await converse(jarvis, 'please tell me what is in the yard')
  await jarvis.post('/chat/1/name', { as: 'alice', form: { title: 'The <b>yard</b>' } })
  assert.match(await page(jarvis, '/chat?q=plum'), 'The &lt;b&gt;yard&lt;/b&gt;')
  assert.match(await page(jarvis, '/chat?q=pear'), 'No conversation matches.')
  const file = await jarvis.get('/chat/1/conversation.md', 'alice')
  assert.match(file.headers.get('content-disposition') ?? '', 'conversation-1.md')
  assert.match(await file.text(), /^# The &lt;b>yard&lt;\/b>\n.*A plum tree\./s)
  const gone = await jarvis.post('/chat/1/delete', { as: 'alice' })
  assert.is(gone.headers.get('location'), '/chat')
  assert.is((await jarvis.get('/chat/1', 'alice')).status, 404)
  assert.equal(
    jarvis
      .audit()
      .filter((row) => row.what === 'chat.delete')
      .map((row) => row.who),
    ['alice'],
  )
})

chat('a refused question comes back with its text', async (t) => {
  const jarvis = await open(t)
  const empty = await jarvis.visit().submit('/chat', '/chat', { text: ' ' })
  assert.equal([readOutcome(empty), readField(empty, 'text')], ['The question is empty.', [' ']])
  jarvis.chat.ask({ text: 'think', caller: desk, origin: 'web' })
  const missing = await jarvis.post('/chat', { json: { text: 'x', conversation: 77 }, as: 'alice' })
  assert.is(missing.status, 404)
})

chat('hostile text runs no script and loads nothing', async (t) => {
  const evil =
    '<script>alert(1)</script> [a](javascript:alert(1)) ![p](https://evil.example/p.png) [b](https://evil.example/?q=1) [c](https://pve@evil.example/) \u001b[31mred'
  const jarvis = await open(t, { script: { llama: [{ text: evil }] } })
  await converse(jarvis, '<img src=x onerror=alert(1)>')
  const shown = await page(jarvis, '/chat/1')
  const log = /<div id="conversation-log".*?<form id="ask"/s.exec(shown)![0]
  assert.not.match(log, /<(script|img|iframe)/)
  assert.equal(
    [...log.matchAll(/href="([^"]*)"/g)].map((m) => m[1]),
    ['https://evil.example/?q=1'],
  )
  assert.match(log, 'rel="noopener noreferrer nofollow"')
  assert.match(log, '(evil.example)')
  assert.not.match(log, '\u001b')
})

chat.run()
