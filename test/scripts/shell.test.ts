/** Every shell script in lib/ passes `sh -n` and ShellCheck. */
import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import * as assert from 'uvu/assert'
import { parse } from 'yaml'
import { missing, suiteNeeding } from '../support/requirements.ts'
import { findScripts, type Script } from './find-scripts.ts'

const test = suiteNeeding('the shell scripts', missing('shellcheck'))
const excused: Record<string, number[]> = parse(
  readFileSync(new URL('excused.yaml', import.meta.url), 'utf8'),
)

/** The scripts write `name=` for an empty value. */
const EMPTY_ASSIGNMENT = 1007
/** These codes are about variables, numbers and functions that another part of a script may provide. */
const NEED_THE_WHOLE = [2034, 2154, 2170, 2218]

let scripts: Script[]
test.before(async () => {
  scripts = await findScripts()
})

const listComplaints = (program: string, argsOf: (script: Script) => string[]): string[] =>
  scripts.flatMap((script) => {
    const { place, text } = script
    const { status, stdout, stderr } = spawnSync(program, argsOf(script), {
      input: text,
      encoding: 'utf8',
    })
    return status === 0 ? [] : `${place}\n${stdout}${stderr}`
  })

test('scripts are found in private constants, probes and functions, with their parts filled in', () => {
  for (const words of [
    'Lists=/var/cache/apt/jarvis-release/lists',
    'smartctl',
    'byte_queue_limits',
  ])
    assert.ok(
      scripts.some(({ text }) => text.includes(words)),
      words,
    )
})

test('sh can parse each script', () => {
  const complaints = listComplaints('sh', () => ['-n'])
  assert.not.ok(complaints.length, complaints.join('\n'))
})

test('ShellCheck has no new warning', () => {
  const complaints = listComplaints('shellcheck', ({ place, text, isWhole }) => {
    const unknown = isWhole && !text.includes('VALUE') ? [] : NEED_THE_WHOLE
    const exclusions = [EMPTY_ASSIGNMENT, ...unknown, ...(excused[place] ?? [])].map(
      (code) => `--exclude=${code}`,
    )
    return ['--norc', '--shell=dash', '--severity=warning', '--format=gcc', ...exclusions, '-']
  })
  assert.not.ok(complaints.length, complaints.join('\n'))
})

test.run()
