/** What is too deep or too large is refused with its limit, and what is just within it is read. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { findExceededLimit } from '../../../../lib/base/input/json.ts'
import { limits } from '../../../../lib/base/limits.ts'
import { documentOf } from '../../../../lib/base/yaml/document.ts'
import { parseYaml } from '../../../../lib/base/yaml/parse-yaml.ts'
import { compileQuery } from '../../../../lib/cluster/checks/run/query.ts'
import { createCommandPolicy } from '../../../../lib/safety/commands/command-policy.ts'
import { openTestJarvis } from '../../../support/test-jarvis.ts'

const test = suite('nesting')

const YAML_FORMS: Record<string, (levels: number) => string> = {
  sequences: (levels) => `${'- '.repeat(levels)}x`,
  keys: (levels) => `${'? '.repeat(levels)}x`,
  flowSequences: (levels) => `${'['.repeat(levels)}x${']'.repeat(levels)}`,
  flowMaps: (levels) => `${'{a: '.repeat(levels)}x${'}'.repeat(levels)}`,
  indentation: (levels) =>
    `${Array.from({ length: levels }, (_, at) => `${' '.repeat(at)}a:`).join('\n')} x`,
}

for (const [form, nest] of Object.entries(YAML_FORMS))
  test(`YAML is refused beyond 64 levels of ${form}`, () => {
    assert.equal(parseYaml(nest(64)).mistakes, [])
    assert.is(documentOf(nest(66)).contents, null)
    const [mistake, more] = parseYaml(`# first\n${nest(65)}`).mistakes
    assert.is(mistake?.text, 'is nested too deeply: the limit for nesting in YAML is 64 levels')
    assert.equal([mistake?.line, more], [form === 'indentation' ? 66 : 2, undefined])
  })

const nestedJson = (levels: number): string => `${'{"a":'.repeat(levels)}1${'}'.repeat(levels)}`

test('brackets count as levels of JSON only outside of strings', () => {
  const exceeded = (text: string) => findExceededLimit(text, limits.jsonValues)
  assert.is(exceeded(nestedJson(128)), undefined)
  assert.is(exceeded(nestedJson(129)), limits.jsonDepth)
  assert.is(exceeded(JSON.stringify([`"${'['.repeat(200)}`])), undefined)
  assert.is(exceeded(`["\\\\",${nestedJson(128)}]`), limits.jsonDepth)
})

test('a request that is too deep or has too many values is told the limit', async () => {
  const jarvis = await openTestJarvis()
  const authorization = `Bearer ${jarvis.tokenOf('operate')}`
  const answerTo = async (path: string, body: string, type = 'application/json') => {
    const headers = { accept: 'application/json', 'content-type': type, authorization }
    const answer = await jarvis.app.request(`http://localhost${path}`, {
      method: 'POST',
      body,
      headers,
    })
    return `${answer.status} ${await answer.text()}`
  }
  try {
    const many = JSON.stringify({ a: Array(100_001).fill(0) })
    const part = '--b\r\nContent-Disposition: form-data; name="a"\r\n\r\n\r\n'
    const multipart = 'multipart/form-data; boundary=b'
    assert.match(await answerTo('/chat', nestedJson(129)), /^422 .*nesting in JSON is 128/s)
    assert.match(await answerTo('/mcp', nestedJson(129)), /^400 .*nesting in JSON is 128/s)
    assert.match(await answerTo('/chat', many), /^422 .*100,000/s)
    assert.match(await answerTo('/mcp', many), /^400 .*100,000/s)
    assert.match(await answerTo('/chat', 'a&'.repeat(100_001), 'text/plain'), /^422 .*100,000/s)
    assert.match(await answerTo('/chat', part.repeat(100_002), multipart), /^422 .*100,000/s)
  } finally {
    await jarvis.close()
  }
})

test('a command that expands too far to be checked is forbidden', () => {
  const { judge } = createCommandPolicy()
  const { tier, reason } = judge(`echo ${'{a,b}'.repeat(14)}`)
  assert.equal([tier, reason], ['BLACK', 'it expands to more text than can be checked'])
  assert.is(judge('mkdir -p /srv/{a,b}/{c,d}').tier, 'RED')
})

test('regular expressions in a JSON query match as usual', async () => {
  const evaluate = await compileQuery(
    '$join($match(name, /A(\\d)/i).groups) & $replace(name, /\\d/, "")',
  )
  // The time limit of a query goes by this clock, and a busy machine can stand still for longer.
  const { now } = Date
  Date.now = () => 0
  try {
    assert.is(await evaluate({ name: 'a1 a2' }), '12a a')
  } finally {
    Date.now = now
  }
})

test.run()
