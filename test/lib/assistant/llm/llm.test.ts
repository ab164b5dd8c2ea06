/** Choice of model, failover and costs with real clients, real connections and a real database. */

import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type LlmLab, startLlmLab } from '../../../../lab/llm/server.ts'
import { createLlm, type Llm } from '../../../../lib/assistant/llm/llm.ts'
import type { LlmRequest } from '../../../../lib/assistant/llm/types.ts'
import type { LlmConfig } from '../../../../lib/base/config/model-settings.ts'
import type { Db } from '../../../../lib/base/db/db.ts'
import { AppError } from '../../../../lib/base/errors.ts'
import { createBus } from '../../../../lib/base/event-bus.ts'
import type { Events } from '../../../../lib/base/events/types.ts'
import { createLog } from '../../../../lib/base/log.ts'
import { type FakeClock, fakeClock } from '../../../support/clock.ts'
import { openTestDb } from '../../../support/database.ts'
import { guestStart, heard, question, streamOf, summed } from '../../../support/llm.ts'
import { until } from '../../../support/until.ts'

const root = join(import.meta.dirname ?? '.', '../../../..')

type TestJarvis = {
  lab: LlmLab
  clock: FakeClock
  db: Db
  llm: Llm
  told: string[]
  lines: string[]
}
const room = suite<TestJarvis>('llm')

/** With both models, unless a test sets something else. */
const open = (t: TestJarvis, change: Partial<LlmConfig> = {}) => {
  const bus = createBus<Events>((_, error) => {
    throw error
  })
  t.told = []
  t.lines = []
  bus.onAny(({ kind, payload }) => t.told.push(`${kind} ${JSON.stringify(payload)}`))
  t.llm = createLlm({
    hasConsent: () => true,
    config: {
      claude: {
        apiKey: 'k',
        baseUrl: t.lab.claudeUrl,
        models: { routine: 'claude-haiku-5-5', complex: 'claude-sonnet-5-5' },
      },
      local: { url: t.lab.llamaUrl, loadMinutes: 5, firstMinutes: 20, pauseSeconds: 120 },
      budget: { dayUsd: 1, monthUsd: 20 },
      private: 'any',
      ...change,
    },
    db: t.db,
    clock: t.clock,
    log: createLog(t.clock, { write: (line) => void t.lines.push(line) }),
    timeZone: 'UTC',
    bus,
  })
}
room.before.each(async (t) => {
  t.lab = await startLlmLab()
  t.clock = fakeClock()
  t.db = await openTestDb()
  open(t)
})
room.after.each(async (t) => {
  t.llm.close()
  await t.lab.close()
  t.db.close()
})

/** The parts of an answer, while the pauses between its tries pass. */
async function* retrying(t: TestJarvis, request: LlmRequest) {
  for await (const part of t.llm.stream(request)) {
    if (part.type === 'waiting') void t.clock.advance(2000)
    yield part
  }
}

const complex = (text = 'Why is it slow?') => question(text, { weight: 'complex' })

room('a routine request goes to the local model, costs nothing, and is recorded', async (t) => {
  t.lab.play({ llama: [{ text: ['Good ', 'evening.'], usage: { in: 100, out: 20 } }] })
  const got = await heard(t.llm.stream(question('How are you?', { conversation: 'c1' })))
  assert.equal(got.order, ['chosen', 'text', 'usage', 'done'])
  assert.equal(got.parts[0], {
    type: 'chosen',
    choice: { provider: 'local', model: 'local', window: undefined },
    reason: 'Routine request: local model.',
  })
  const { usd, choice } = got.usages[0] as { usd: number; choice: unknown }
  assert.is(usd, 0)
  assert.equal(choice, {
    provider: 'local',
    model: 'qwen2.5-7b-instruct-q4_k_m.gguf',
    window: 8192,
  })
  const [call] = t.llm.costs().calls
  assert.equal(
    [call!.provider, call!.in, call!.out, call!.usd, call!.outcome, call!.purpose],
    ['local', 100, 20, 0, 'done', 'chat'],
  )
  assert.is(t.llm.costOf('c1').calls, 1)
  assert.equal(t.told, ['llm.booked {"id":1}'])
})

room(
  'a request with several steps goes to Claude, and costs what the price list says',
  async (t) => {
    const usage = { in: 1000, out: 500, cacheRead: 20_000, cacheWrite: 4000 }
    t.lab.play({ claude: [{ text: 'Because.', usage }] })
    const got = await heard(t.llm.stream(complex()))
    // (1000 + 20000 × 0.05 + 4000 × 1.25) × 2 $ + 500 × 10 $, by the million.
    assert.is((got.usages[0] as { usd: number }).usd, 0.019)
    assert.is(t.llm.costs().month.usd, 0.019)
    assert.equal(t.lab.asked[0]!.body.thinking, { type: 'between_tools' })
  },
)

room('if a model breaks off after some text, the other one starts the answer again', async (t) => {
  t.lab.play({
    llama: [{ cut: 'after', text: ['303 is ', 'x'] }],
    claude: [{ text: '303 runs.' }],
  })
  const got = await heard(t.llm.stream(question('What of 303?')))
  assert.equal(got.order, ['chosen', 'text', 'usage', 'again', 'chosen', 'text', 'usage', 'done'])
  const again = got.parts.findIndex(({ type }) => type === 'again')
  assert.is(heardAfter(got.parts.slice(again)), '303 runs.')
  assert.match(
    (got.parts[again] as { reason: string }).reason,
    /^The local model has just failed\. Using Claude instead\.$/,
  )
  assert.is(got.ends, 1)
  assert.equal(
    t.llm.costs().calls.map(({ provider, outcome }) => [provider, outcome]),
    [
      ['claude', 'done'],
      ['local', 'cut'],
    ],
  )
})
const heardAfter = (parts: { type: string; text?: string }[]) =>
  parts.flatMap((p) => (p.type === 'text' ? p.text : [])).join('')

room('tool calls of an interrupted answer are dropped with its text', async (t) => {
  const calls = [
    { name: 'guest_start', args: { vmid: 303 } },
    { name: 'guest_start', args: { vmid: 100 } },
  ]
  t.lab.play({ claude: [{ cut: 'in-call', text: 'I start.', calls }], llama: [{ text: 'Wait.' }] })
  const got = await heard(t.llm.stream({ ...complex(), tools: [guestStart] }))
  const again = got.parts.findIndex(({ type }) => type === 'again')
  assert.ok(again > 0)
  assert.not.ok(got.parts.slice(again).some(({ type }) => type === 'tool'))
  assert.is(got.stop, 'end')
})

room('a model that failed is paused and tried again later', async (t) => {
  t.lab.play({ claude: [{ status: 529 }, { text: 'Back.' }], llama: [{ text: 'Here.' }] })
  assert.is((await heard(t.llm.stream(complex()))).text, 'Here.')
  const claudes = () => t.lab.asked.filter(({ face }) => face === 'claude').length
  const second = await heard(t.llm.stream(complex()))
  assert.is(claudes(), 1, 'he rests')
  assert.match((second.parts[0] as { reason: string }).reason, /internal error.*the local model/)
  await t.clock.advance(5000)
  assert.is((await heard(t.llm.stream(complex()))).text, 'Back.')
  assert.is(t.llm.status().providers[1]!.paused, undefined)
})

room('a pause requested by the server is respected', async (t) => {
  t.lab.play({ claude: [{ status: 429, headers: { 'retry-after': '90' } }, { text: 'Back.' }] })
  open(t, { local: undefined })
  const first = await heard(t.llm.stream(complex()))
  assert.is(first.failed?.kind, 'limited')
  assert.is(first.failed?.retryAfterMs, 90_000)
  await t.clock.advance(60_000)
  const second = await heard(t.llm.stream(complex()))
  assert.is(second.failed?.kind, 'none')
  assert.is(second.failed?.retryAfterMs, 30_000)
  assert.match(second.failed?.message ?? '', /rate limit.*paused for another 30/)
  await t.clock.advance(30_000)
  assert.is((await heard(t.llm.stream(complex()))).text, 'Back.')
})

room('if both models are down, one error gives both reasons', async (t) => {
  t.lab.play({ claude: [{ status: 401 }], llama: [{ status: 500 }] })
  const got = await heard(t.llm.stream(question()))
  assert.is(got.ends, 1)
  assert.match(
    got.failed?.message ?? '',
    /local model has an internal error.*Claude .* rejected the API key/,
  )
  assert.equal(got.order, ['chosen', 'again', 'chosen', 'failed'])
})

room('without any model the answer gives the reason and is no error', async (t) => {
  open(t, { claude: undefined, local: undefined })
  const got = await heard(t.llm.stream(question()))
  assert.equal(got.parts, [
    {
      type: 'failed',
      kind: 'none',
      message: 'No model is configured.',
      said: false,
    },
  ])
  assert.equal(t.llm.status().providers, [])
  assert.is(t.llm.costs().calls.length, 0)
})

room('private text never leaves the server, not even if the local model fails', async (t) => {
  open(t, {
    private: 'local',
    claude: {
      apiKey: 'k',
      baseUrl: t.lab.claudeUrl,
      models: { routine: 'claude-haiku-5-5', complex: 'claude-sonnet-5-5' },
    },
  })
  t.lab.play({ llama: [{ cut: 'before' }] })
  const got = await heard(retrying(t, { ...complex(), isPrivate: true, localFailed: true }))
  assert.is(got.failed?.kind, 'cut')
  assert.not.ok(t.lab.asked.some(({ face }) => face === 'claude'))
})

room(
  'at 80 % of the budget there is one warning, at 100 % Claude is not used until midnight',
  async (t) => {
    const costs = (usd: number) => [{ text: 'So.', usage: { in: 0, out: usd * 100_000 } }]
    t.lab.play({ claude: costs(0.5) })
    const budget = () => t.told.filter((line) => line.startsWith('llm.budget'))
    await heard(t.llm.stream(complex()))
    assert.equal(budget(), [])
    t.lab.play({ claude: costs(0.35) })
    await heard(t.llm.stream(complex()))
    assert.is(budget().length, 1)
    assert.match(budget()[0]!, /"span":"day","percent":80/)
    t.lab.play({ claude: costs(0.2) })
    await heard(t.llm.stream(complex()))
    assert.is(budget().length, 2)
    assert.match(budget()[1]!, /"span":"day","percent":100/)
    const asked = t.lab.asked.length
    const down = await heard(t.llm.stream(complex()))
    assert.is(t.lab.asked.length, asked + 1)
    assert.is(t.lab.asked.at(-1)!.face, 'llama')
    assert.match(
      (down.parts[0] as { reason: string }).reason,
      /The day's 1\.00\u2009USD .*is spent/,
    )
    assert.is(t.llm.status().exhausted?.span, 'day')
    await t.clock.advance(12 * 3_600_000 + 1000)
    t.lab.play({ claude: costs(0.01) })
    assert.match(
      ((await heard(t.llm.stream(complex()))).parts[0] as { reason: string }).reason,
      /Complex request/,
    )
  },
)

room('read-only callers leave half of the budget to the others', async (t) => {
  open(t, { local: undefined, budget: { dayUsd: 0.03 } })
  t.lab.play({ claude: () => ({ text: 'So.', usage: { in: 0, out: 2000 } }) })
  const ask = (isForViewer: boolean) => heard(t.llm.stream({ ...complex(), isForViewer }))
  assert.is((await ask(true)).stop, 'end')
  assert.match((await ask(true)).failed?.message ?? '', 'Half of the budget is spent')
  assert.is((await ask(false)).stop, 'end')
})

room('ten simultaneous requests cannot exceed the budget together', async (t) => {
  open(t, { local: undefined, budget: { dayUsd: 0.05 } })
  t.lab.play({ claude: () => ({ text: 'So.', usage: { in: 0, out: 2000 } }) })
  // Each may cost up to 0.02 USD, so two or three fit and the others are refused.
  const all = await Promise.all(
    Array.from({ length: 10 }, () => heard(t.llm.stream({ ...complex(), maxTokens: 2000 }))),
  )
  const done = all.filter(({ stop }) => stop === 'end').length
  assert.ok(done >= 1 && done <= 3, `${done} were let through`)
  assert.ok(t.llm.costs().today.usd < 0.07)
})

room('an unknown model has an unknown price, which is not zero', async (t) => {
  const claude = {
    apiKey: 'k',
    baseUrl: t.lab.claudeUrl,
    models: { routine: 'claude-next-9', complex: 'claude-next-9' },
  }
  open(t, { claude, budget: {} })
  const got = await heard(t.llm.stream(complex()))
  assert.is((got.usages[0] as { usd: unknown }).usd, null)
  const report = t.llm.costs()
  assert.is(report.month.unpriced, 1)
  assert.is(report.month.usd, 0)
  assert.is(report.calls[0]!.usd, null)
  assert.not.ok('thinking' in t.lab.asked[0]!.body, 'and nothing is assumed of it')
  open(t, { claude, budget: { dayUsd: 1 }, local: undefined })
  assert.match(
    (await heard(t.llm.stream(complex()))).failed?.message ?? '',
    /price of claude-next-9/,
  )
})

room('a refused call costs nothing; an unanswered one has unknown costs', async (t) => {
  open(t, { local: undefined })
  t.lab.play({ claude: [{ status: 500 }] })
  await heard(retrying(t, complex()))
  await t.clock.advance(60_000)
  t.lab.play({ claude: [{ cut: 'before' }] })
  await heard(retrying(t, complex()))
  const [cut, , , refused] = t.llm.costs().calls
  assert.is(refused!.usd, 0)
  assert.is(refused!.outcome, 'overloaded')
  assert.is(cut!.exact, false)
})

room('a call cancelled during the answer is recorded with estimated costs', async (t) => {
  t.lab.play({ claude: [{ silent: 'after', text: ['Well ', 'x'] }] })
  for await (const part of t.llm.stream(complex())) if (part.type === 'text') break
  const [call] = t.llm.costs().calls
  assert.is(call!.outcome, 'aborted')
  assert.is(call!.exact, false)
  assert.ok(call!.usd! > 0)
  assert.is(t.clock.waiting(), 0)
})

room('STOP ends running requests, and the next question is answered', async (t) => {
  t.lab.play({ claude: [{ silent: 'after', text: ['Well ', 'x'] }, { text: 'Here.' }] })
  const requester = heard(t.llm.stream(complex()))
  await until(() => t.lab.asked.length === 1)
  t.llm.cancelAll()
  const got = await requester
  assert.is(got.failed?.kind, 'aborted')
  assert.is((await heard(t.llm.stream(complex()))).text, 'Here.')
})

room('a request cancelled before it starts is neither sent nor recorded', async (t) => {
  const got = await heard(t.llm.stream(question('x', { signal: AbortSignal.abort() })))
  assert.is(got.failed?.kind, 'aborted')
  assert.is(t.lab.asked.length, 0)
  assert.is(t.llm.costs().calls.length, 0)
})

room('a prompt too long for one model is cut again for the other', async (t) => {
  t.lab.play({
    llama: [{ status: 400, error: { type: 'exceed_context_size_error', message: 'too long' } }],
    claude: [{ text: 'Read.' }],
  })
  const got = await heard(
    t.llm.stream(question('x', { fit: ({ window }) => question(`fits ${window}`) })),
  )
  assert.is(got.text, 'Read.')
  assert.match(JSON.stringify(t.lab.asked[0]!.body), /fits 8192/)
  assert.match(JSON.stringify(t.lab.asked[1]!.body), /fits 1000000/)
  assert.is(t.llm.status().providers[0]!.paused, undefined, 'that is no fault of his')
})

room(
  'if the disk is full, the answer still arrives and its costs still count for the budget',
  async (t) => {
    t.lab.play({ claude: [{ text: 'So.', usage: { in: 0, out: 100_000 } }] })
    const { run } = t.db
    t.db.run = () => {
      throw new AppError('broken', 'The disk is full; nothing can be stored.')
    }
    assert.is((await heard(t.llm.stream(complex()))).stop, 'end')
    t.db.run = run
    assert.ok(t.lines.some((line) => /cannot record the cost/.test(line)))
    assert.is(t.llm.status().exhausted?.span, 'day')
  },
)

room('an internal error ends the stream properly', async (t) => {
  const got = await heard(
    retrying(
      t,
      question('x', {
        fit: () => {
          throw new Error('boom')
        },
      }),
    ),
  )
  assert.is(got.ends, 1)
})

room('status makes no request, checkLocal does', async (t) => {
  const [local, claude] = t.llm.status().providers
  assert.is(local!.condition, undefined)
  assert.equal([claude!.model, claude!.complex], ['claude-haiku-5-5', 'claude-sonnet-5-5'])
  assert.is(t.lab.visits.length, 0)
  const looked = await t.llm.checkLocal()
  assert.is(looked.providers[0]!.condition, 'ready')
  assert.is(looked.providers[0]!.window, 8192)
  assert.is(t.lab.asked.length, 0)
  t.lab.play({ loading: 9 })
  assert.is((await t.llm.checkLocal()).providers[0]!.condition, 'loading')
})

room('no client is loaded before the first question', () => {
  const files = readdirSync(join(root, 'lib/assistant/llm'), {
    recursive: true,
    encoding: 'utf8',
  }).filter((name) => name.endsWith('.ts'))
  const early = files.filter((name) =>
    /^import (?!type)(?:[\w*, ]*\{[^}]*\}|[^\n{]*) from '(openai|@anthropic-ai\/sdk)'/m.test(
      readFileSync(join(root, 'lib/assistant/llm', name), 'utf8'),
    ),
  )
  assert.equal(early, [])
})

room('the only model is tried twice more, but not after it has said a word', async (t) => {
  open(t, { local: undefined })
  t.lab.play({ claude: [{ status: 529 }, { cut: 'before' }, { text: 'Back.' }] })
  assert.is((await heard(retrying(t, complex()))).text, 'Back.')
  t.lab.play({ claude: [{ status: 529 }] })
  assert.is((await heard(retrying(t, complex()))).failed?.kind, 'overloaded')
  assert.is(t.lab.asked.length, 6)
  t.lab.play({ claude: [{ cut: 'after', text: ['Well ', 'x'] }] })
  await heard(retrying(t, complex()))
  assert.is(t.lab.asked.length, 7)
})

const openCloud = (t: TestJarvis, provider: string) => {
  const cloud = { provider, model: 'm', apiKey: 'k', price: { in: 2, out: 10 } }
  open(t, {
    local: undefined,
    private: 'local',
    cloud: { ...cloud, baseUrl: `${t.lab.llamaUrl}/v1` },
  })
}

room('another paid provider keeps to privacy and budget', async (t) => {
  assert.throws(() => openCloud(t, 'opneai'), /no provider called opneai/)
  openCloud(t, 'openai')
  t.lab.play({ llama: [{ text: 'So.', usage: { in: 500_000, out: 1000 } }] })
  assert.is((await heard(t.llm.stream(question('x', { isPrivate: true })))).failed?.kind, 'none')
  assert.is((await heard(t.llm.stream(question()))).text, 'So.')
  const { max_tokens, max_completion_tokens } = t.lab.asked[0]!.body
  assert.equal(
    [max_tokens, max_completion_tokens, t.llm.costs().today.usd],
    [undefined, 6500, 1.01],
  )
  assert.match((await heard(t.llm.stream(question()))).failed!.message, 'is spent')
})

room('Gemini gets the signature of its call back, and a placeholder for other calls', async (t) => {
  openCloud(t, 'gemini')
  const extra_content = { google: { thought_signature: 'c2ln' } }
  const signed = { id: 'g1', function: { name: 'guest_start', arguments: '{}' }, extra_content }
  t.lab.play({ llama: [{ raw: streamOf({ tool_calls: [signed] }) }] })
  const { tools } = await heard(t.llm.stream(question()))
  const calls = [...tools, { id: 'other', name: 'guest_start', raw: '{}' }]
  await heard(t.llm.stream(question('', { messages: [{ role: 'assistant', text: '', calls }] })))
  assert.match(JSON.stringify(t.lab.asked[1]!.body), /"g1".*"c2ln".*"other".*"skip_thought/)
})

room('OpenRouter gets its reasoning details back, with their pieces joined', async (t) => {
  openCloud(t, 'openrouter')
  const text = { type: 'reasoning.text', index: 0 }
  const encrypted = { type: 'reasoning.encrypted', index: 1, data: 'c2ln' }
  const pieces = [{ ...text, text: 'Start ' }, { ...text, text: 'it.', signature: 's' }, encrypted]
  const call = { id: 'o1', function: { name: 'guest_start', arguments: '{}' } }
  t.lab.play({ llama: [{ raw: streamOf({ reasoning_details: pieces, tool_calls: [call] }) }] })
  const { tools: calls } = await heard(t.llm.stream(question()))
  await heard(t.llm.stream(question('', { messages: [{ role: 'assistant', text: '', calls }] })))
  const said = t.lab.asked[1].body.messages.find(({ role }) => role === 'assistant')
  assert.equal(said.reasoning_details, [{ ...text, text: 'Start it.', signature: 's' }, encrypted])
})

// The bodies are shortened from reports of users: leookun/cursor-byok#112, open-webui/computer#293,
// reVrost/go-openrouter#21.
room('errors of Gemini and OpenRouter keep their reason and get the right kind', async (t) => {
  const gemini = (message: string) => [
    { error: { code: 400, message, status: 'INVALID_ARGUMENT' } },
  ]
  const routed = (raw: string) => ({
    error: { message: 'Provider returned error', metadata: { raw } },
  })
  for (const [provider, body, kind, reason] of [
    ['gemini', gemini('Invalid JSON payload received.'), 'invalid', 'Invalid JSON payload'],
    ['gemini', gemini('API key not valid. Please pass a valid API key.'), 'refused', 'not valid'],
    ['gemini', gemini('The input token count (34000) exceeds the maximum'), 'too-long', '34000'],
    ['gemini', [], 'invalid', 'rejected the request (400).'],
    ['openrouter', routed('m is rate-limited upstream.'), 'invalid', 'rate-limited upstream'],
    [
      'openrouter',
      routed('{"error":{"message":"Invalid schema"}}'),
      'invalid',
      ': Invalid schema.',
    ],
    ['openrouter', routed('<html>'), 'invalid', 'Provider returned error'],
  ] as const) {
    openCloud(t, provider)
    t.lab.play({ llama: [{ status: 400, body }] })
    const { failed } = await heard(t.llm.stream(question()))
    assert.is(failed?.kind, kind, reason)
    assert.match(failed!.message, reason)
  }
})

// As reported in BerriAI/litellm#34569 and ItzCrazyKns/Vane#1173.
room(
  'an OpenAI model that takes tools only without reasoning is asked so from then on',
  async (t) => {
    openCloud(t, 'openai')
    const message = 'Function tools with reasoning_effort are not supported for gpt-5.6'
    const refusal = { status: 400, error: { message, param: 'reasoning_effort' } }
    const ask = () => heard(t.llm.stream(question('x', { tools: [guestStart] })))
    t.lab.play({ llama: [refusal, { text: 'So.' }] })
    assert.equal([(await ask()).text, (await ask()).text], ['So.', 'So.'])
    assert.equal(
      t.lab.asked.map(({ body }) => body.reasoning_effort),
      [undefined, 'none', 'none'],
    )
  },
)

const investigation = () => question('Why is it hot?', { background: 'an investigation' })

room(
  'background work gives way to a question, and starts over when the model is idle',
  async (t) => {
    t.lab.play({
      llama: [{ text: 'Half', silent: 'after' }, { text: 'Fine.' }, { text: 'The fan.' }],
    })
    const work = heard(t.llm.stream(investigation()))
    await until(() => t.lab.asked.length === 1)
    const asked = await heard(t.llm.stream(question()))
    assert.equal(asked.waiting, ['Waiting for the local model to put aside an investigation.'])
    assert.is(asked.text, 'Fine.')
    await until(() => t.lab.left() === 1)
    await t.clock.advance(29_000)
    assert.equal([t.lab.left(), t.lab.asked.length], [1, 2])
    await t.clock.advance(1000)
    const { parts, stop, ends } = await work
    const after = summed(parts.slice(parts.findIndex(({ type }) => type === 'again')))
    assert.equal([after.text, stop, ends], ['The fan.', 'end', 1])
    assert.is(t.llm.status().providers[0]!.paused, undefined)
  },
)

room('background work waits for a running question, and STOP ends both', async (t) => {
  t.lab.play({ llama: [{ silent: 'before' }] })
  const first = heard(t.llm.stream(question()))
  await until(() => t.lab.asked.length === 1)
  const work = heard(t.llm.stream(investigation()))
  await t.clock.advance(60_000)
  const second = heard(t.llm.stream(question()))
  await until(() => t.lab.asked.length === 2)
  t.llm.cancelAll()
  assert.match((await first).waiting.join(), /^Waiting for the local model\. It may be/)
  assert.equal((await second).waiting, ['The local model is also answering another question.'])
  assert.is((await work).failed?.kind, 'aborted')
  assert.not.match(JSON.stringify(t.lab.asked), 'Why is it hot?')
  assert.is(t.clock.waiting(), 0)
})

room.run()
