/** The names that `npm run test:real` and `npm run bench` take. */
import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'

const root = join(import.meta.dirname, '..')
const dispatch = (...args: string[]) =>
  spawnSync(process.execPath, ['--import', 'tsx', 'test/dispatch.ts', ...args], {
    cwd: root,
    encoding: 'utf8',
  })

test('no name, or a wrong one, lists the names', () => {
  const [none, wrong] = [dispatch('bench'), dispatch('test:real', 'constructor')]
  assert.equal([none.status, wrong.status], [2, 2])
  assert.match(none.stderr, /^Usage: npm run bench -- NAME.*^ {2}heavy /ms)
  assert.match(wrong.stderr, /^There is no "constructor".*^ {2}simulate /ms)
})

test('the program gets the further arguments, and gives the exit code', () => {
  const { status, stderr } = dispatch('bench', 'lines', '--runs', '0')
  assert.equal([status, stderr], [2, '--runs takes a whole number from 1.\n'])
})

test('every program exists', () => {
  const source = readFileSync(join(root, 'test/dispatch.ts'), 'utf8')
  for (const [path] of source.matchAll(/(?:test|bench)\/[\w./-]+\.ts/g))
    assert.ok(existsSync(join(root, path)), `${path} is missing`)
})

test.run()
