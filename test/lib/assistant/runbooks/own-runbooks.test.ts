/** Runbooks that the owner writes: every mistake has its line, and a good one mends. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { readOwnRunbook } from '../../../../lib/assistant/runbooks/own-runbooks.ts'
import { openTestJarvis, type TestJarvis } from '../../../support/test-jarvis.ts'

const GOOD = `title: Start Home Assistant by hand
problem: guest.stopped
object: guest/303
steps:
  - tool: guest_start
    args: { vmid: 303 }
`

const own = suite<{ jarvis: TestJarvis }>('own runbooks')
own.before(async (t) => {
  t.jarvis = await openTestJarvis({ probes: 'all' })
  mkdirSync(join(t.jarvis.folder, 'runbooks'))
})
own.after(({ jarvis }) => jarvis.close())

const broken: [name: string, text: string, line: number, says: string][] = [
  ['not YAML', 'title: "x\nsteps: [', 2, ''],
  ['an unknown key', `${GOOD}when: always\n`, 7, 'when'],
  ['an unknown problem', GOOD.replace('guest.stopped', 'guest.stoped'), 2, 'problem'],
  ['an unknown tool', GOOD.replace('guest_start', 'guest_strat'), 5, 'did you mean guest_start'],
  ['a tool that only reads', GOOD.replace('guest_start', 'guest_status'), 5, 'only reads'],
  ['a wrong argument', GOOD.replace('vmid: 303', 'vmid: tv'), 6, 'vmid'],
  ['an argument that approves', GOOD.replace('vmid: 303', 'vmid: 303, force: true'), 6, 'force'],
  ['no steps', GOOD.replace(/steps:[\s\S]*/, 'steps: []\n'), 4, 'steps'],
  ['a title that is too long', GOOD.replace('by hand', 'x'.repeat(99)), 1, 'title'],
]
for (const [name, text, line, says] of broken)
  own(`${name} is told with its line`, () => {
    const { mistakes, runbook } = readOwnRunbook('mine', text)
    assert.is(runbook, undefined)
    assert.is(mistakes[0]?.line, line, JSON.stringify(mistakes))
    assert.match(`${mistakes[0]?.path} ${mistakes[0]?.text}`, says)
  })

own('a file is read when it changes, and its page shows what it would do', async ({ jarvis }) => {
  const file = join(jarvis.folder, 'runbooks', 'start-303.yaml')
  writeFileSync(file, 'title: 3')
  const page = async () => (await jarvis.get('/runbooks/start-303', 'view', 'text/plain')).text()
  assert.match(await page(), 'line 1')
  writeFileSync(file, GOOD)
  assert.match(await page(), 'guest_start 303 homeassistant: not now')
  assert.match(
    await (await jarvis.get('/settings/automation', 'alice', 'text/html')).text(),
    'by hand',
  )
  assert.is((await jarvis.get('/runbooks/nothing')).status, 404)
})

const readWith = (problem: string, rest: string) =>
  readOwnRunbook('mine', `${GOOD.replace(/^problem: .*/m, `problem: ${problem}`)}${rest}\n`)

own('`contains` finds a problem by a part of its sentence', ({ jarvis }) => {
  const stepsFor = (words: string) =>
    readWith('guest.memory', `contains: ${words}`).runbook!.steps(
      { object: 'guest/303', says: 'is low on memory' } as never,
      { snapshot: jarvis.cluster.snapshot() } as never,
    )?.length
  assert.equal(['low on memory', 'memory', 'swap'].map(stepsFor), [1, 1, undefined])
})

own('words that only an earlier release has said are a mistake that names the new ones', () => {
  for (const [problem, words, expected] of [
    ['guest.memory', 'hardly any memory', 'now says "is low on memory"'],
    ['guest.crashed', 'stopped, cause unknown', 'now says "for an unknown reason"'],
    ['node.hot', 'k10temp_Tctl', 'now says "CPU"'],
    ['check.down', 'in 303 web, nginx.service has failed', 'copy the words'],
  ]) {
    const { runbook, mistakes } = readWith(problem, `contains: ${words}`)
    assert.equal([runbook, mistakes[0].path, mistakes[0].line > 1], [undefined, 'contains', true])
    assert.match(mistakes[0].text, expected)
  }
  assert.equal(readWith('check.down', 'contains: does not answer').mistakes, [])
})

own('a removed tool is a mistake that names its successor', () => {
  const { runbook, mistakes } = readOwnRunbook(
    'mine',
    GOOD.replace(/tool: \w+/, 'tool: guest_revert_change'),
  )
  assert.is(runbook, undefined)
  assert.match(mistakes[0].text, 'use change_revert, with changes: [ID]')
})

own.run()
