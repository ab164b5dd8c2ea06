/** The real client for local models, against a server that behaves like llama-server. */

import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  type LlmLab,
  type LlmLabOptions,
  type Reply,
  startLlmLab,
} from '../../../../lab/llm/server.ts'
import { createLocal, type Local } from '../../../../lib/assistant/llm/providers/local.ts'
import type { LlmRequest } from '../../../../lib/assistant/llm/types.ts'
import type { LocalConfig } from '../../../../lib/base/config/model-settings.ts'
import { type FakeClock, fakeClock } from '../../../support/clock.ts'
import { guestStart, heard, question, streamOf } from '../../../support/llm.ts'
import { until } from '../../../support/until.ts'

type Bench = { lab: LlmLab; clock: FakeClock; local: Local }
const local = suite<Bench>('llm: local')

const open = async (t: Bench, options: LlmLabOptions = {}, config: Partial<LocalConfig> = {}) => {
  await t.lab?.close()
  t.lab = await startLlmLab(options)
  t.clock = fakeClock()
  t.local = createLocal({
    clock: t.clock,
    config: {
      url: t.lab.llamaUrl,
      loadMinutes: 5,
      firstMinutes: 20,
      pauseSeconds: 120,
      ...config,
    },
  })
}
local.before.each(async (t) => {
  process.env.OPENAI_API_KEY = 'wrong'
  process.env.OPENAI_BASE_URL = 'http://127.0.0.1:9'
  await open(t)
})
local.after.each((t) => t.lab.close())

const ask = (t: Bench, reply: Reply, request?: LlmRequest) => {
  t.lab.play({ llama: [reply] })
  return heard(t.local.stream(request ?? question(), ''))
}
const withTools = question('Start 303', { tools: [guestStart] })

local('text and usage arrive, also from the chunk without choices', async (t) => {
  const got = await ask(t, { text: ['Good ', 'evening.'], usage: { in: 40, out: 7, cacheRead: 9 } })
  assert.is(got.text, 'Good evening.')
  assert.equal(got.order, ['text', 'usage', 'done'])
  assert.equal(got.usage, { in: 40, out: 7, cacheRead: 9, cacheWrite: 0, exact: true })
})

local('only Ollama is told not to think, until it refuses that field', async (t) => {
  await ask(t, { text: 'Yes.' })
  const { temperature, reasoning_effort } = t.lab.asked[0]!.body
  assert.equal([temperature, reasoning_effort], [0.2, undefined])
  const llama = [{ status: 400, error: { message: 'invalid think value' } }, { text: 'Yes.' }]
  await open(t, { window: 0, pages: { '/api/ps': { models: [] } }, llama }, { model: 'qwen3' })
  assert.is((await heard(t.local.stream(question(), ''))).text, 'Yes.')
  assert.equal(
    t.lab.asked.map(({ body }) => body.reasoning_effort),
    ['none', undefined],
  )
})

local('context size and name are read from the server, once a minute', async (t) => {
  assert.equal(t.local.choice(), { provider: 'local', model: 'local', window: undefined })
  await ask(t, { text: 'Yes.' })
  assert.equal(t.local.choice(), {
    provider: 'local',
    model: 'qwen2.5-7b-instruct-q4_k_m.gguf',
    window: 8192,
  })
  await ask(t, { text: 'Yes.' })
  assert.equal(t.lab.visits, ['/health', '/props', '/v1/chat/completions', '/v1/chat/completions'])
})

local('configured values override those of the server; the address may end with /v1', async (t) => {
  await open(t, { key: 'k1' })
  t.local = createLocal({
    clock: t.clock,
    config: {
      url: `${t.lab.llamaUrl}/v1/`,
      model: 'mine',
      contextTokens: 4096,
      apiKey: 'k1',
      loadMinutes: 1,
      firstMinutes: 1,
      pauseSeconds: 9,
    },
  })
  const fit: LlmRequest['fit'] = ({ window }) => question(`${window}`)
  const got = await ask(t, { text: 'Yes.' }, question('x', { fit }))
  assert.is(got.stop, 'end')
  assert.is(t.lab.asked[0]!.body.model, 'mine')
  assert.match(JSON.stringify(t.lab.asked[0]!.body.messages), /4096/)
})

local('a server without /props gets no options specific to llama-server', async (t) => {
  await open(t, { window: 0 })
  const got = await ask(t, { text: 'Yes.' })
  assert.is(got.stop, 'end')
  assert.is(t.local.choice().window, undefined)
  assert.not.ok('return_progress' in t.lab.asked[0]!.body)
})

local('the request has the format of llama-server', async (t) => {
  await ask(t, { text: 'Yes.' }, withTools)
  const { body } = t.lab.asked[0]!
  assert.equal(body.messages, [
    { role: 'system', content: 'You are Jarvis.' },
    { role: 'user', content: '<moment>\nAll is well.\n</moment>\n\nStart 303' },
  ])
  assert.is(body.parallel_tool_calls, false)
  assert.equal(body.stream_options, { include_usage: true })
  assert.equal(body.chat_template_kwargs, { enable_thinking: false })
  assert.is((body.tools as unknown[]).length, 1)
})

local('tool results are sent as answers to their calls', async (t) => {
  const call = { id: 'c1', name: 'guest_start', raw: '{"vmid": 30', args: undefined }
  await ask(
    t,
    { text: 'Yes.' },
    question('', {
      messages: [
        { role: 'user', text: 'Start it.' },
        { role: 'assistant', text: '', calls: [call] },
        { role: 'results', results: [{ id: 'c1', text: 'Not understood.', failed: true }] },
      ],
    }),
  )
  const messages = t.lab.asked[0]!.body.messages as Record<string, unknown>[]
  assert.equal(messages.slice(2), [
    {
      role: 'assistant',
      content: '',
      tool_calls: [
        { id: 'c1', type: 'function', function: { name: 'guest_start', arguments: '{}' } },
      ],
    },
    { role: 'tool', tool_call_id: 'c1', content: 'Failed: Not understood.' },
  ])
})

local('a tool call arrives complete, with types repaired by the schema', async (t) => {
  const got = await ask(
    t,
    { calls: [{ name: 'guest_start', args: { vmid: '303', wait: 'true' }, id: 'x1' }] },
    withTools,
  )
  assert.equal(got.tools[0]!.args, { vmid: 303, wait: true })
  assert.is(got.tools[0]!.id, 'x1')
  assert.is(got.stop, 'tools')
})

local('a tool call inside the text is found and removed from the text', async (t) => {
  const text = [
    'One moment.\n<tool',
    '_call>\n{"name": "guest_start", "arg',
    'uments": {"vmid": "303"}}\n</tool_call>',
  ]
  const got = await ask(t, { text }, withTools)
  assert.is(got.text, 'One moment.\n')
  assert.equal(got.tools[0]!.args, { vmid: 303 })
  assert.match(got.tools[0]!.id, /^call_[0-9a-f]{32}$/)
  assert.is(got.stop, 'tools')
})

local('without tools no calls are recognised, and thoughts are left out of the text', async (t) => {
  const tag = '<tool_call>{"name":"guest_delete","arguments":{}}</tool_call>'
  const got = await ask(t, { text: tag })
  assert.is(got.text, tag)
  assert.is(got.tools.length, 0)
  const thought = await ask(t, { thinking: 'Hm.', text: ['<thi', 'nk>He wants', '</think>Yes.'] })
  assert.is(thought.text, 'Yes.')
})

local('a model that is still loading is waited for, with one message', async (t) => {
  await open(t, { loading: 3 })
  const requester = heard(t.local.stream(question(), ''))
  for (let i = 0; i < 3; i++) {
    const seen = t.lab.visits.length
    await until(() => t.lab.visits.length > seen || t.lab.visits.length > i)
    await until(() => t.clock.waiting() > 1)
    await t.clock.advance(2000)
  }
  const got = await requester
  assert.equal(got.waiting, ['The local model is loading.'])
  assert.is(got.text, 'Good evening.')
})

local('cancelling while the model loads ends the requests', async (t) => {
  await open(t, { loading: 1e9 })
  for await (const part of t.local.stream(question(), '')) if (part.type === 'waiting') break
  const { length } = t.lab.visits
  await t.clock.advance(60_000)
  assert.is(t.lab.visits.length, length)
  assert.is(t.clock.waiting(), 0)
})

local('waiting ends after the configured minutes', async (t) => {
  await open(t, { loading: 1e9 }, { loadMinutes: 1, firstMinutes: 1 })
  const requester = heard(t.local.stream(question(), ''))
  let over = false
  void requester.then(() => {
    over = true
  })
  for (let i = 0; i < 40 && !over; i++) {
    await until(() => over || t.clock.waiting() > 1)
    await t.clock.advance(2000)
  }
  const got = await requester
  assert.is(got.failed?.kind, 'loading')
  assert.is(t.lab.asked.length, 0)
  assert.is(t.clock.waiting(), 0)
})

local('a server that restarts meanwhile is waited for as well', async (t) => {
  await ask(t, { text: 'Yes.' })
  t.lab.play({ llama: [{ text: 'Again.' }], loading: 1 })
  const requester = heard(t.local.stream(question(), ''))
  await until(() => t.clock.waiting() > 1)
  await t.clock.advance(2000)
  const got = await requester
  assert.equal(got.order, ['waiting', 'text', 'usage', 'done'])
  assert.is(got.text, 'Again.')
})

local('progress of reading the prompt is reported in steps', async (t) => {
  const got = await ask(t, { progress: [4, 12, 15, 55, 100], text: 'Read.' })
  assert.equal(got.waiting, [
    'The local model is reading the prompt, 4 %.',
    'The local model is reading the prompt, 15 %.',
    'The local model is reading the prompt, 55 %.',
    'The local model is reading the prompt, 99 %.',
  ])
})

local('reading the prompt may take long, a pause during the answer may not', async (t) => {
  await ask(t, { text: 'Warm.' })
  t.lab.play({ llama: [{ silent: 'before' }] })
  let over = false
  const slow = heard(t.local.stream(question(), '')).finally(() => {
    over = true
  })
  await until(() => t.lab.asked.length === 2)
  await t.clock.advance(19 * 60_000)
  assert.not.ok(over, 'still patient after 19 minutes')
  await t.clock.advance(61_000)
  assert.is((await slow).failed?.kind, 'timeout')
})

local('progress does not start the short limit; the first word does', async (t) => {
  const messageAfter = async (reply: Reply, patientMs: number) => {
    t.lab.play({ llama: [reply] })
    for await (const part of t.local.stream(question(), '')) {
      if (part.type === 'failed') return part.message
      if (part.type !== 'waiting' && part.type !== 'text') continue
      await t.clock.advance(patientMs - 1)
      assert.is(t.clock.waiting(), 1, 'the limit has not been reached')
      await t.clock.advance(1)
    }
    return undefined
  }
  assert.is(
    await messageAfter({ progress: [0], silent: 'before' }, 20 * 60_000),
    'The local model did not start to answer in time.',
  )
  assert.is(
    await messageAfter({ text: 'Well', silent: 'after' }, 120_000),
    'The local model stopped responding.',
  )
  assert.is((await ask(t, { text: 'Back.' })).text, 'Back.')
})

local('only a model that was seen thinking gets tokens for it', async (t) => {
  for (const thought of [{ thinking: 'Hm' }, { text: '<think>Hm' }]) {
    await open(t)
    assert.is((await ask(t, { text: 'Well', stop: 'length' })).stop, 'length')
    t.lab.play({ llama: [{ ...thought, stop: 'length' }, { text: 'Yes.' }] })
    assert.is((await heard(t.local.stream(question(), ''))).text, 'Yes.')
    assert.is((await ask(t, { ...thought, stop: 'length' })).failed?.kind, 'garbled')
    assert.equal(
      t.lab.asked.map(({ body }) => body.max_tokens),
      [500, 500, 6500, 6500],
    )
  }
})

local('a loop is cut off: in the answer, in a thought and in a tool call', async (t) => {
  const text = Array<string>(64).fill('The backup of guest 303 is recent enough. ')
  const looping = await ask(t, { text })
  assert.is(looping.stop, 'repeated')
  assert.ok(looping.text.length < 600)
  const call = { name: 'guest_start', args: `{"vmid": "${text.join('')}` }
  for (const reply of [{ thinking: text.join('') }, { calls: [call] }]) {
    const { failed, tools } = await ask(t, reply, withTools)
    assert.match(failed!.message, 'kept repeating itself')
    assert.equal(tools, [])
  }
  assert.is((await ask(t, { text }, question(`Quote this: ${text.join('')}`))).stop, 'end')
})

local('each refusal has a kind, a prompt that is too long too', async (t) => {
  const kinds: [Reply, string][] = [
    [{ status: 401, error: { message: 'Invalid API Key' } }, 'refused'],
    [{ status: 400, error: { message: 'bad tool' } }, 'invalid'],
    [{ status: 500, error: { message: 'boom' } }, 'overloaded'],
    [
      {
        status: 400,
        error: {
          type: 'exceed_context_size_error',
          message: 'the request exceeds the available context size',
          n_prompt_tokens: 81_920,
          n_ctx: 8192,
        },
      },
      'too-long',
    ],
    [{ breaks: { type: 'server_error', message: 'CUDA' }, text: ['Well ', 'x'] }, 'overloaded'],
    [{ page: '<html>nginx</html>' }, 'garbled'],
    [{ text: '' }, 'garbled'],
    [{ raw: Buffer.from('data: {"choices":[{"del\n\n') }, 'garbled'],
  ]
  for (const [reply, kind] of kinds) {
    const before = t.lab.asked.length
    const got = await ask(t, reply)
    assert.is(got.failed?.kind, kind, JSON.stringify(reply))
    assert.is(got.ends, 1)
    assert.is(t.lab.asked.length, before + 1)
  }
})

local('an interrupted stream fails once, wherever it breaks', async (t) => {
  for (const how of ['cut', 'hush'] as const)
    for (const place of ['before', 'after', 'in-call'] as const) {
      const got = await ask(
        t,
        {
          [how]: place,
          text: ['Well, ', 'sir.'],
          calls: [{ name: 'guest_start', args: { vmid: 303 } }],
        },
        withTools,
      )
      assert.is(got.failed?.kind, 'cut', `${how} ${place}`)
      assert.is(got.tools.length, 0)
      assert.is(got.ends, 1)
      assert.is(got.failed?.said, place !== 'before')
      assert.not.ok(got.usage?.exact)
    }
})

local('a megabyte of text is rejected; invalid UTF-8 is marked', async (t) => {
  const much = await ask(t, {
    text: Array.from({ length: 256 }, (_, i) => `${'x'.repeat(4096)}${i}`),
  })
  assert.is(much.failed?.kind, 'garbled')
  const raw = (text: Buffer) =>
    Buffer.concat([
      Buffer.from('data: {"choices":[{"index":0,"delta":{"content":"'),
      text,
      Buffer.from('"},"finish_reason":"stop"}]}\n\ndata: [DONE]\n\n'),
    ])
  const bad = await ask(t, { raw: raw(Buffer.from([0x6f, 0x6b, 0xff])) })
  assert.is(bad.text, 'ok\ufffd')
  const held = await ask(
    t,
    {
      text: [
        '<tool_call>{"name":"a',
        ...Array.from({ length: 200 }, (_, i) => `${'<'.repeat(1000)}${i}`),
      ],
    },
    withTools,
  )
  assert.is(held.tools.length, 0)
  assert.ok(held.text.length > 100_000, 'what was held back is let go')
})

local('the caller cancels, the server does not answer, or nothing listens', async (t) => {
  const stop = new AbortController()
  t.lab.play({ llama: [{ silent: 'before' }] })
  const requester = heard(t.local.stream(question('x', { signal: stop.signal }), ''))
  await until(() => t.lab.asked.length === 1)
  stop.abort()
  assert.is((await requester).failed?.kind, 'aborted')
  await until(() => t.lab.left() > 0)
  assert.is(t.lab.left(), 1, 'the server is told, so it stops computing')

  await t.lab.close()
  const cold = createLocal({
    clock: t.clock,
    config: { url: t.lab.llamaUrl, loadMinutes: 1, firstMinutes: 1, pauseSeconds: 9 },
  })
  const got = await heard(cold.stream(question(), ''))
  assert.is(got.failed?.kind, 'unreachable')
  assert.match(got.failed?.message ?? '', /^The local model does not answer \(ECONNREFUSED\)\.$/)
  assert.is(cold.state().condition, 'away')
  assert.is(t.clock.waiting(), 0)
})

local('a check never throws, and never loads a model', async (t) => {
  const seen = await t.local.check()
  assert.is(seen.condition, 'ready')
  assert.is(seen.window, 8192)
  assert.equal(t.lab.visits, ['/health', '/props'])
  await t.lab.close()
  assert.is((await t.local.check()).condition, 'away')
})

local(
  'Ollama, LM Studio and vLLM: the loaded chat model is chosen, with the window it is served with',
  async (t) => {
    const list = (more = {}) => ({
      '/v1/models': {
        data: [{ id: 'nomic-embed-text' }, { id: 'gemma' }, { id: 'qwen3', ...more }],
      },
    })
    const loaded = { id: 'qwen3', max_context_length: 131_072, loaded_context_length: 4096 }
    for (const pages of [
      { ...list(), '/api/ps': { models: [{ name: 'qwen3', context_length: 4096 }] } },
      {
        ...list(),
        '/props': { error: 'Unexpected endpoint' },
        '/api/v0/models': { data: [loaded] },
      },
      list({ max_model_len: 4096 }),
    ]) {
      await open(t, { window: 0, pages })
      await ask(t, { thinking: 'Hm.', text: 'Yes.' })
      await ask(t, { text: 'Yes.' })
      assert.equal(t.local.choice(), { provider: 'local', model: 'qwen3', window: 4096 })
      const room = t.lab.asked[1]!.body.max_tokens as number
      assert.ok(room > 3000 && room < 4096, 'thoughts get what the window has left')
    }
    await open(t, { window: 0, model: 'bge-m3:latest' })
    assert.match((await ask(t, {})).failed!.message, 'lists no chat model')
  },
)

local('two calls with the same index stay two', async (t) => {
  const call = (vmid: number) => ({
    tool_calls: [
      {
        index: 0,
        id: `c${vmid}`,
        function: { name: 'guest_start', arguments: `{"vmid":${vmid}}` },
      },
    ],
  })
  const { tools } = await ask(t, { raw: streamOf(call(302), call(303)) }, withTools)
  assert.equal(
    tools.map(({ args }) => args),
    [{ vmid: 302 }, { vmid: 303 }],
  )
})

local('thoughts are hidden in every notation, however the text is split', async (t) => {
  for (const text of [
    '<think>\nHm, <b>303</b>.\n</think>\nYes.',
    '<thinking>Hm.</thinking>Yes.',
    '<|channel|>analysis<|message|>Hm.<|end|><|start|>assistant<|channel|>final<|message|>Yes.',
  ])
    for (const pieces of [text, [...text]]) assert.is((await ask(t, { text: pieces })).text, 'Yes.')
  assert.is((await ask(t, { text: 'I <think> so.</think>' })).text, 'I <think> so.</think>')
  assert.is((await ask(t, { text: '<think>never ending' })).text, '')
})

local('a thought without its start is taken back once, and held back from then on', async (t) => {
  const reply = { text: [...'Be brief.\n</think>\n\nYes.'] }
  assert.equal((await ask(t, reply)).order, ['text', 'again', 'text', 'usage', 'done'])
  assert.is((await ask(t, reply)).text, 'Yes.')
  assert.is((await ask(t, { text: ['No ', 'thought.'] })).text, 'No thought.')
})

local(
  'a server that refuses tools is asked without them, and the answer says what helps',
  async (t) => {
    const message = '"auto" tool choice requires --enable-auto-tool-choice'
    t.lab.play({ llama: [{ status: 400, error: { message } }, { text: '303 runs.' }] })
    const { text } = await heard(t.local.stream(withTools, ''))
    assert.match(text, /cannot look anything up.*Start vLLM with.*303 runs/s)
    assert.is(t.lab.asked[1]!.body.tools, undefined)
  },
)

local('an error inside the stream is quoted', async (t) => {
  const raw = Buffer.from('data: {"error":{"message":"The model has crashed"}}\n\n')
  assert.match((await ask(t, { raw })).failed!.message, 'The model has crashed')
})

local('calls are dropped unless the answer has ended in a known way', async (t) => {
  const calls = [{ name: 'guest_status', args: { vmid: 303 } }]
  const ends = { content_filter: 'declined', SAFETY: 'declined', error: 'unknown' }
  for (const [stop, expected] of Object.entries(ends)) {
    const got = await ask(t, { text: 'Well', calls, stop })
    assert.equal([got.stop, got.tools], [expected, []])
  }
})

local.run()
