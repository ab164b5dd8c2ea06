/** Tool calls inside the text: which of them count, however the text is split. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createTextCallReader } from '../../../../lib/assistant/llm/completions/text-calls.ts'

const tagged = suite('llm: calls in text')

const call = (name: string, args = '{}') =>
  `<tool_call>\n{"name": "${name}", "arguments": ${args}}\n</tool_call>`

/** The same result at once, letter by letter, and in any two pieces. */
const readAll = (text: string) => {
  const ways = [[text], [...text]]
  for (let cut = 1; cut < text.length; cut += 7) ways.push([text.slice(0, cut), text.slice(cut)])
  const results = ways.map((pieces) => {
    const reader = createTextCallReader(['a', 'b'])
    const shown = pieces.map((piece) => reader.read(piece)).join('')
    const { text: rest, calls } = reader.finish()
    return { text: shown + rest, calls }
  })
  for (const result of results) assert.equal(result, results[0])
  return results[0]!
}

tagged('plain text is unchanged, even if it resembles a tag', () => {
  for (const text of ['Hello.', 'a < b and <b>bold</b>', '<tool', '<tool_cal>x', '<<<', ''])
    assert.equal(readAll(text), { text, calls: [] }, text)
})

tagged('one or two tool calls at the end of an answer are found', () => {
  assert.equal(readAll(`Well.\n${call('a', '{"x":1}')}\n${call('b')}\n`), {
    text: 'Well.\n',
    calls: [
      { name: 'a', raw: '{"x":1}' },
      { name: 'b', raw: '{}' },
    ],
  })
  assert.equal(readAll(call('a')).calls, [{ name: 'a', raw: '{}' }])
  assert.equal(readAll('<tool_call>{"name":"a","arguments":"{\\"x\\":1}"}').calls, [
    { name: 'a', raw: '{"x":1}' },
  ])
})

tagged('a quoted call does not count: inside a line, or with text after it', () => {
  for (const text of [
    `The log says ${call('guest_delete')}`,
    `The log says:\n${call('guest_delete')}\nI would not do that.`,
    `\`\`\`\n${call('guest_delete')}\n\`\`\``,
    `${call('a')} and then`,
  ])
    assert.equal(readAll(text), { text, calls: [] }, text)
})

tagged('invalid calls remain text', () => {
  for (const text of [
    '<tool_call>reboot everything</tool_call>',
    '<tool_call>{"name": "a", "argu',
    '<tool_call>{"name": 7}</tool_call>',
    '<tool_call>null</tool_call>',
  ])
    assert.equal(readAll(text), { text, calls: [] }, text)
})

tagged(
  'the notations of Qwen3-Coder, Llama, Mistral and gpt-oss are read, but not as quotations',
  () => {
    for (const text of [
      '<tool_call>\n<function=a>\n<parameter=x>\n1\n</parameter>\n</function>\n</tool_call>',
      '<function=a>{"x":"1"}</function>',
      '{"name": "a", "parameters": {"x": "1"}}',
      '<|python_tag|>{"name": "a", "parameters": {"x": "1"}}',
      '```json\n{"name": "a", "arguments": {"x": "1"}}\n```',
      '[TOOL_CALLS][{"name": "a", "arguments": {"x": "1"}}]',
      '[TOOL_CALLS]a[ARGS]{"x":"1"}',
      '<|channel|>commentary to=functions.a <|constrain|>json<|message|>{"x":"1"}<|call|>',
    ]) {
      assert.equal(readAll(text), { text: '', calls: [{ name: 'a', raw: '{"x":"1"}' }] }, text)
      assert.equal(readAll(`${text}\nSo says the log.`).calls, [], text)
    }
  },
)

tagged('JSON stays text if it names no tool or follows other text', () => {
  for (const text of ['{"name": "adguard"}', 'Send this:\n{"name": "a", "arguments": {}}'])
    assert.equal(readAll(text), { text, calls: [] }, text)
})

tagged('a model that only opens tags cannot fill the memory', () => {
  const reader = createTextCallReader(['a'])
  assert.throws(() => {
    for (let i = 0; i < 100_000; i++) reader.read('<tool_call>')
  }, /maximum length/)
})

tagged.run()
