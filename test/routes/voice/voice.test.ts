/** Voice over HTTP: who may use the speech servers, their faults, and what a spoken order may do. */
import { parse } from 'acorn'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { promptWith, withNamesJoined } from '../../../lib/assistant/voice/names.ts'
import { createVoice } from '../../../lib/assistant/voice/voice.ts'
import { openConversation, settled } from '../../support/chat.ts'
import { fakeClock } from '../../support/clock.ts'
import { type SpeechServer, silence, startSpeechServer } from '../../support/speech-server.ts'
import { openTestJarvis } from '../../support/test-jarvis.ts'
import { until } from '../../support/until.ts'

type World = { jarvis: Awaited<ReturnType<typeof openConversation>>; server: SpeechServer }
const voice = suite<World>('voice')
voice.before(async (t) => {
  t.server = await startSpeechServer()
  t.jarvis = await openConversation({
    probes: 'all',
    voice: t.server.settings,
    safety: { level: 3 },
  })
  t.jarvis.secrets.set('transcription-key', 'for-whisper', 'alice')
})
voice.before.each((t) => void Object.assign(t.server, { fault: undefined, said: [], keys: [] }))
voice.after(async (t) => {
  await t.jarvis.shut()
  t.server.close()
})

const headers = { accept: 'application/json', origin: 'http://localhost' }
const upload = ({ jarvis: { auth, app } }: World, body: Buffer<ArrayBuffer> | string) => {
  const accountId = auth.accounts.find('alice')!.id
  const cookie = `jv_session=${auth.sessions.open({ accountId, address: '', browser: '' }).secret}`
  const request = { method: 'POST', headers: { ...headers, cookie }, body }
  return app.request('http://localhost/voice/transcript', request)
}
const order = async ({ jarvis }: World, text: string, input = 'spoken') => {
  const answer = await jarvis.post('/chat', { as: 'alice', form: { text, input }, headers })
  return settled(jarvis, ((await answer.json()) as { turn: number }).turn)
}

voice('while it is off, pages have nothing of it and no server is asked', async (t) => {
  const jarvis = await openTestJarvis({
    probes: 'all',
    voice: { ...t.server.settings, enabled: false },
  })
  try {
    for (const path of ['/', '/chat', '/wall?voice=on']) {
      const page = await jarvis.get(path, 'alice', 'text/html')
      assert.match(page.headers.get('permissions-policy')!, 'microphone=()')
      // The wall repeats its own address, from which it reloads.
      assert.not.match(await page.text(), /voice(?!=on)/)
      assert.match(await (await t.jarvis.get(path, 'alice', 'text/html')).text(), /voice\.\w+\.js/)
    }
    assert.is((await jarvis.get('/voice/headline')).status, 404)
  } finally {
    await jarvis.close()
  }
})

voice('a recording becomes one line, and each server gets only its own key', async (t) => {
  t.server.hears = ' [BLANK_AUDIO] How is\n the cluster?\n'
  assert.equal(await (await upload(t, silence(30))).json(), { text: 'How is the cluster?' })
  const sound = await t.jarvis.post('/voice/speech', { as: 'alice', form: { text: 'Well.' } })
  assert.ok(silence(0.125).equals(Buffer.from(await sound.arrayBuffer())))
  assert.equal(t.server.keys, ['Bearer for-whisper', undefined])
})

voice('the server is told the names, and a name in several words is joined', async (t) => {
  t.server.hears = 'Move Home Assistant from agent 1 to agent.'
  const heard = await (await upload(t, silence(1))).json()
  assert.equal(heard, { text: 'Move homeassistant from agent1 to agent.' })
  assert.match(String(t.server.prompts.at(-1)), /\bagent1, .*\badguard, /)
})

voice('only words that spell exactly one name are joined', () => {
  const names = ['agent', 'agent1', 'pi-hole', 'backup', 'web-1', 'web1']
  assert.is(withNamesJoined('Is Agent One up? Pi hole too?', names), 'Is agent1 up? pi-hole too?')
  for (const text of ['agent 12', 'agent, 1 more', 'back up agent', 'stop web 1', 'pie hole', ''])
    assert.is(withNamesJoined(text, names), text)
})

voice('the prompt of a large cluster has its first names, whole', () => {
  const prompt = promptWith(Array.from({ length: 2000 }, (_, n) => `guest${1000 + n}`))
  assert.match(prompt, /^guest1000(, guest\d{4}){40,49}\.$/)
})

voice('long recordings, other files and long texts do not reach the server', async (t) => {
  assert.is((await upload(t, silence(40))).status, 413)
  assert.is((await upload(t, '#EXTM3U')).status, 422)
  const form = { text: 'a'.repeat(501) }
  assert.is((await t.jarvis.post('/voice/speech', { as: 'alice', form })).status, 422)
  assert.equal(t.server.keys, [])
})

voice('faults of the server are named, without its own words', async (t) => {
  const faults = { refuses: 'HTTP 401', floods: 'too large', garbles: 'not a transcript' }
  for (const [fault, message] of Object.entries(faults)) {
    Object.assign(t.server, { fault })
    const answer = await (await upload(t, silence(1))).text()
    assert.match(answer, message)
    assert.not.match(answer, 'for-whisper')
  }
})

voice(
  'a server that takes a minute holds four requests, each for 15 s',
  async ({ server, jarvis }) => {
    const clock = fakeClock()
    const { speak } = createVoice({ ...jarvis, clock })
    server.fault = 'slow'
    const kinds = [1, 2, 3, 4, 5].map(() => speak('Well.').catch((error) => error.kind))
    await until(() => server.keys.length === 4)
    await clock.advance(15_000)
    assert.equal(await Promise.all(kinds), ['timeout', 'timeout', 'timeout', 'timeout', 'busy'])
    server.fault = undefined
    assert.ok(await speak('Well.'))
  },
)

voice('a wall key gets the headline, made once, and nothing else', async ({ jarvis, server }) => {
  const { secret } = jarvis.auth.wallKeys.create({ name: 'hall', scope: 'view', by: 'alice' })
  const wall = { ...headers, cookie: `jv_wall=${secret}` }
  for (const text of ['one', 'two'])
    assert.is((await jarvis.get(`/voice/headline?text=${text}`, null, '*/*', wall)).status, 200)
  for (const path of ['/voice/speech', '/voice/transcript'])
    assert.is(
      (await jarvis.post(path, { as: null, form: { text: 'a' }, headers: wall })).status,
      401,
    )
  const { sentence } = (await (await jarvis.get('/wall')).json()) as { sentence: string }
  assert.equal(server.said, [sentence])
})

voice('the script for walls is ES5', async ({ jarvis }) => {
  parse(await (await jarvis.get('/static/wall-voice.js')).text(), { ecmaVersion: 5 })
})

voice('a spoken draft that comes back with an error is still spoken', async ({ jarvis }) => {
  for (const input of ['spoken', 'typed']) {
    const form = { text: 'Shut down 303.', input, conversation: 'none' }
    const { html } = await jarvis.visit().post('/chat', '/chat', form)
    assert.match(html, new RegExp(`Shut down 303.*name="input"[^>]* value="${input}"`, 's'))
  }
})

voice('a misheard name is offered, not acted on', async (t) => {
  const { steps, conversation } = await order(t, 'Shut down home assistent.')
  assert.equal(
    steps.map(({ kind }) => kind),
    ['say'],
  )
  const page = await t.jarvis.get(`/chat/${conversation}`, 'alice', 'text/html')
  assert.match(await page.text(), /name="text" value="[^"]*(homeassistant|303)/)
})

voice(
  'a spoken order waits for an approval that speech cannot give; a typed one runs',
  async (t) => {
    assert.is((await order(t, 'Shut down Home Assistant.')).state, 'waiting')
    for (const words of ['Yes.', 'Approve 1.', 'Shut down 303 in 5 minutes.'])
      assert.is.not((await order(t, words)).state, 'waiting')
    assert.equal([t.jarvis.safety.approvals.waiting().length, t.jarvis.writes], [1, []])
    assert.is((await order(t, 'Shut down Home Assistant.', 'typed')).state, 'done')
    assert.match(t.jarvis.writes.join(), '303/status/shutdown')
  },
)

voice.run()
