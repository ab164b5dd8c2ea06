/**
 * The protocol of Claude Code, with samples written by hand. CLAUDE_RECORDINGS names a folder with
 * recorded streams, which are read as well.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { DOTS } from '../../../../lib/base/mask/mask.ts'
import { createCommandPolicy } from '../../../../lib/safety/commands/command-policy.ts'
import {
  answerMessage,
  type ClaudeEvent,
  choicesOf,
  chosenAnswer,
  promptMessage,
  readEvents,
} from '../../../../lib/workspaces/agents/protocol.ts'
import { decideAlone } from '../../../../lib/workspaces/agents/questions.ts'
import { suiteNeeding } from '../../../support/requirements.ts'

const protocol = suite('claude protocol')

const result = (more: object) =>
  readEvents(JSON.stringify({ type: 'result', subtype: 'success', is_error: false, ...more }))[0]!
const outcomeOf = (event: ClaudeEvent | undefined) =>
  event?.type === 'result' ? event.outcome : undefined

protocol('an error of the API is a failure, although its subtype is success', () => {
  const low = { is_error: true, api_error_status: 400, result: 'Credit balance is too low' }
  assert.is(outcomeOf(result(low)), 'failed')
  assert.is(
    outcomeOf(result({ is_error: true, result: 'Not logged in · Please run /login' })),
    'login',
  )
  assert.is(outcomeOf(result({ is_error: true, api_error_status: 401 })), 'login')
})

protocol('the end of a turn says why it ended', () => {
  assert.is(outcomeOf(result({ result: 'All green.' })), 'done')
  assert.is(outcomeOf(result({ subtype: 'error_max_turns', is_error: true })), 'turns')
  assert.is(outcomeOf(result({ subtype: 'error_max_budget_usd', is_error: true })), 'budget')
  const aborted = { subtype: 'error_during_execution', terminal_reason: 'aborted_tools' }
  assert.is(outcomeOf(result({ ...aborted, is_error: true })), 'interrupted')
})

protocol('broken lines, unknown events and wrong types give nothing', () => {
  const odd = [
    '',
    '{"type":"assist',
    'null',
    '[]',
    '7',
    '{"type":"new_thing"}',
    '{"type":"system"}',
  ]
  for (const line of [...odd, '{"type":"assistant","message":{"content":"text"}}'])
    assert.equal(readEvents(line), [], line)
  assert.is(readEvents('{"type":"result","num_turns":"many"}').length, 1)
})

protocol('a prompt with quotes, line feeds and a megabyte stays one line', () => {
  const prompt = `say "it's"\nand \u2028 this\r\n${'x'.repeat(1_000_000)}`
  const message = promptMessage(prompt)
  assert.is(message.indexOf('\n'), message.length - 1)
  assert.is(JSON.parse(message).message.content[0].text, prompt)
})

protocol('a question is answered with its own input', () => {
  const input = {
    questions: [{ question: 'Which one?', header: 'Way', options: [{ label: 'A' }] }],
  }
  const [asked] = readEvents(
    JSON.stringify({
      type: 'control_request',
      request_id: 'q1',
      request: { subtype: 'can_use_tool', tool_name: 'AskUserQuestion', input },
    }),
  )
  assert.equal(asked, { type: 'question', request: 'q1', tool: 'AskUserQuestion', input, why: '' })
  assert.equal(choicesOf(input), [
    {
      question: 'Which one?',
      title: 'Way',
      severalAllowed: false,
      options: [{ label: 'A', description: '' }],
    },
  ])
  const answer = JSON.parse(answerMessage('q1', chosenAnswer(input, { 'Which one?': 'A' })))
  assert.equal(answer.response.response.updatedInput, { ...input, answers: { 'Which one?': 'A' } })
})

protocol('a question with a masked secret is refused, so that the mask is never written', () => {
  const decide = (content: string) =>
    decideAlone({ tool: 'Write', input: { file_path: '.env', content } }, createCommandPolicy())
  assert.is(decide(`TOKEN=${DOTS}`)?.behavior, 'deny')
  assert.is(decide('PORT=80'), undefined)
})

protocol.run()

const folder = process.env.CLAUDE_RECORDINGS
const recorded = suiteNeeding(
  'recorded streams of Claude Code',
  folder ? undefined : 'CLAUDE_RECORDINGS is not set',
)
const linesOf = (file: string) =>
  readFileSync(join(folder!, file), 'utf8')
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line))

recorded('a run with one command', () => {
  const events = linesOf('stream-json-sample.jsonl').flatMap((line) =>
    readEvents(JSON.stringify(line)),
  )
  assert.equal(
    events.filter((e) => e.type !== 'typing').map((e) => e.type),
    ['start', 'text', 'tool', 'tool-result', 'text', 'result'],
  )
  const typed = events.map((e) => (e.type === 'typing' ? e.text : '')).join('')
  assert.is(typed, 'I will run a command.All done: the command printed hello.')
})

recorded('every case ends as it did', () => {
  const outcomes: Record<string, string | undefined> = {}
  for (const { case: name, event } of linesOf('stream-json-cases.jsonl'))
    for (const e of readEvents(JSON.stringify(event)))
      outcomes[name] = e.type === 'result' ? e.outcome : e.type === 'retry' ? `${e.status}` : ''
  assert.equal(outcomes, {
    resume: 'done',
    denied: 'done',
    max_turns: 'turns',
    budget: 'budget',
    api_error: 'failed',
    retry401: '401',
    no_session: 'failed',
    not_logged_in: 'login',
  })
})

recorded(
  'our messages are what Claude Code was sent, and the second turn counts only itself',
  () => {
    const lines = linesOf('stream-json-control.jsonl') as { dir: string; line: object }[]
    const sent = lines
      .filter(({ dir }) => dir === 'in')
      .map(({ line }) => `${JSON.stringify(line)}\n`)
    const events = lines
      .filter(({ dir }) => dir === 'out')
      .flatMap(({ line }) => readEvents(JSON.stringify(line)))
    const question = events.find((e) => e.type === 'question')!
    assert.is(sent[1], promptMessage('SLOW CURLTOOL'))
    assert.is(sent[2], answerMessage(question.request, { behavior: 'deny', message: 'no' }))
    const costs = events.flatMap((e) =>
      e.type === 'result' ? [e.usage![0]!.usd, e.sessionUsd] : [],
    )
    assert.equal(costs, [0.0114, 0.0114, 0.0057, 0.0171])
  },
)

recorded.run()
