/** Loops of a model are detected; tables, logs and lists are not. */
import { readdirSync, readFileSync } from 'node:fs'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createRepetitionCheck } from '../../../../lib/assistant/llm/completions/repetition.ts'

const test = suite('llm: repetition')

/** Streams the text in pieces of the size of a token. */
const isCut = (text: string, given: string[] = []) =>
  text.match(/.{1,4}/gs)!.some(createRepetitionCheck(given))
const lines = (count: number, line: (n: number) => string) =>
  Array.from({ length: count }, (_, n) => `${line(n + 1)}\n`).join('')

test('a repeated sentence, paragraph, word, list item or sign is a loop', () => {
  const paragraph = lines(12, (n) => `Guest ${300 + n} runs and has enough memory.`)
  for (const text of [
    `Sir, ${'the cluster is online. '.repeat(30)}`,
    paragraph.repeat(5),
    'very '.repeat(150),
    '集群在线。'.repeat(150),
    lines(30, (n) => `${n}. Check the backup of the guest.`),
    '!'.repeat(2100),
  ])
    assert.ok(isCut(text, ['The cluster is online.']), text.slice(0, 40))
})

test('tables, logs and lists with similar or equal lines are none', () => {
  const refused = 'pveproxy: connect to 10.0.0.2 failed: Connection refused'
  const log = lines(40, (n) => `Dec 26 07:00:${10 + n} pve ${refused}`)
  for (const text of [
    `|${' --- |'.repeat(100)}\n${lines(80, (n) => `| ${300 + n} | running | pve | no backup |`)}`,
    `${'-'.repeat(600)}\n${'0, '.repeat(300)}${' '.repeat(600)}`,
    log,
    lines(40, () => `- ${refused}`),
    lines(60, (n) => `${n}. Guest ${300 + n} is running.`),
    lines(5, () => 'Nothing to report.'),
  ])
    assert.not.ok(isCut(text, [log]), text.slice(0, 40))
})

test('no page of the manual is a loop', () => {
  const docs = new URL('../../../../docs/', import.meta.url)
  const pages = readdirSync(docs, { recursive: true, encoding: 'utf8' }).filter((name) =>
    name.endsWith('.md'),
  )
  assert.ok(pages.length > 10)
  assert.equal(
    pages.filter((name) => isCut(readFileSync(new URL(name, docs), 'utf8'))),
    [],
  )
})

test.run()
