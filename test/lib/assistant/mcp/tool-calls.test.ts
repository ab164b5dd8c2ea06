/** How long an MCP call waits, and how its outcome is reported. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { toMcpResult } from '../../../../lib/assistant/mcp/outcome.ts'
import { createCalls } from '../../../../lib/assistant/mcp/tool-calls.ts'
import { minutes, seconds } from '../../../../lib/base/clock.ts'
import { createLog } from '../../../../lib/base/log.ts'
import type { Requester } from '../../../../lib/base/requester.ts'
import type { Action } from '../../../../lib/tools/action-store.ts'
import type { ExecutorResult } from '../../../../lib/tools/types.ts'
import { fakeClock, NOON } from '../../../support/clock.ts'

const calls = suite('MCP tool calls')

const butler: Requester = { kind: 'machine', name: 'butler', scope: 'operate', from: '' }
const running: ExecutorResult = { state: 'running', id: 7, text: '303 is being moved.', took: 25 }
const migration: Action = {
  id: 7,
  tool: 'guest_migrate',
  args: { vmid: 303 },
  target: 'guest/303',
  label: '303 homeassistant',
  who: 'butler',
  whoKind: 'machine',
  state: 'running',
  startedAt: NOON,
}

const stage = (answer: () => Promise<ExecutorResult> = async () => running) => {
  const clock = fakeClock()
  const lines: string[] = []
  const log = createLog(clock, { write: (line) => void lines.push(line) })
  const action = { ...migration }
  const call = createCalls({ tools: { call: answer, action: () => action }, clock, log })
  const base = { tool: 'guest_migrate', args: {}, caller: butler }
  return { clock, lines, action, call, base }
}

calls(
  'a client without progress is told that the action runs, and where to read its outcome',
  async () => {
    const { call, base } = stage()
    const result = await call({ ...base, signal: new AbortController().signal })
    assert.is(result.state, 'running')
    const { content, structuredContent, isError } = toMcpResult(result, 'https://jarvis.home:4000')
    assert.equal(structuredContent.action, {
      id: 7,
      uri: 'jarvis://action/7',
      url: 'https://jarvis.home:4000/api/actions/7',
    })
    assert.match(
      content[0]!.text,
      /Read jarvis:\/\/action\/7 for the outcome; do not call the tool again/,
    )
    assert.is(isError, undefined)
  },
)

calls('a client with progress waits for the outcome, and gets the seconds so far', async () => {
  const { call, base, clock, action } = stage()
  const heard: number[] = []
  const end = call({
    ...base,
    signal: new AbortController().signal,
    progress: (s) => void heard.push(s),
  })
  await clock.advance(seconds(7))
  assert.equal(heard, [2, 4, 6])
  Object.assign(action, { state: 'done', text: '303 is on agent2.', endedAt: clock.now() })
  await clock.advance(seconds(1))
  const { state, text, took } = await end
  assert.equal([state, text, took], ['done', '303 is on agent2.', 7])
  assert.is(clock.waiting(), 0)
})

calls('waiting ends after ten minutes, and when the client disconnects', async () => {
  for (const hangsUp of [false, true]) {
    const { call, base, clock } = stage()
    const line = new AbortController()
    const end = call({ ...base, signal: line.signal, progress: () => {} })
    await clock.advance(seconds(5))
    if (hangsUp) line.abort()
    else await clock.advance(minutes(10))
    assert.is((await end).state, 'running')
    assert.is(clock.waiting(), 0)
  }
})

calls('an internal error shows only its number', async () => {
  const { call, base, lines } = stage(async () => {
    throw new Error('SQLITE: plum')
  })
  const result = await call({ ...base, signal: new AbortController().signal, progress: () => {} })
  const answer = JSON.stringify(toMcpResult(result, ''))
  assert.match(answer, /Internal error [0-9A-F]{4}/)
  assert.match(answer, /"isError":true/)
  assert.not.match(answer, /plum/)
  assert.match(lines.join(), /plum/)
})

calls.run()
