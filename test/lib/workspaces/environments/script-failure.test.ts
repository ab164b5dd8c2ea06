import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { errorText } from '../../../../lib/base/errors.ts'
import { scriptFailure } from '../../../../lib/workspaces/environments/build/script-failure.ts'

const folder = join(import.meta.dirname, '../../../recordings/builds')
const textOf = (code: number, tail: string): string =>
  errorText(scriptFailure({ title: 'Install packages', code, limitMs: 60_000, tail }))

/** By the name of a recording, or by its reason. curl and git do not say why they cannot connect or write. */
const expected: Record<string, RegExp> = {
  certificate: /certificate of a server is not trusted/,
  clock: /clock is behind/,
  command: /command is not installed/,
  dependencies: /needs others/,
  disk: /disk of the container is full.*platform\.disk/,
  'disk.curl.txt': /could not be written.*platform\.disk/,
  dns: /cannot resolve names\. Set network\.dns/,
  lock: /holds the lock/,
  memory: /out of memory.*platform\.memory/,
  missing: /download does not exist/,
  package: /package does not exist/,
  refused: /cannot connect/,
  route: /cannot connect.*network\.gateway/,
  'route.apt.txt': /no route.*network\.gateway/,
}

const reasons = suite('reasons of failed builds')

for (const name of readdirSync(folder).filter((file) => file.endsWith('.txt')))
  reasons(name, () => {
    const recording = readFileSync(join(folder, name), 'utf8')
    const text = textOf(Number(/exit code (\d+)/.exec(recording)![1]), recording)
    assert.match(text, expected[name] ?? expected[name.split('.')[0]!]!, text)
    assert.not.match(text, /example\.org|localhost|tmux/)
  })

reasons('an unknown reason stays unknown, whatever was overcome earlier', () => {
  const tail = `Could not resolve host: a\n${'ok\n'.repeat(80)}Waiting for cache lock: Could not get lock`
  assert.is(textOf(3, tail), '"Install packages" ended with exit code 3. See the log.')
})

reasons('a killed script and a time-out get their reason too', () => {
  assert.match(textOf(137, ''), 'killed, probably for lack of memory')
  assert.match(textOf(124, 'Temporary failure resolving'), /1 min: .*cannot resolve names/)
})

reasons.run()
