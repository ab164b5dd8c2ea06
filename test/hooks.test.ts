import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { root } from './cli/driver.ts'
import { buildTests } from './support/build.ts'

test('a before hook that fails says why, and passes no test', async () => {
  const folder = mkdtempSync(join(root, 'dist-test/hook-'))
  try {
    writeFileSync(
      join(folder, 'a.ts'),
      `import { suite } from 'uvu'
      const tests = suite('a')
      tests.before(() => { throw new Error('sshd did not start') })
      tests('never runs', () => {})
      tests.run()`,
    )
    await buildTests(folder, ['a.ts'], join(folder, 'built'))
    const { stdout } = spawnSync(process.execPath, [join(folder, 'built/a.js')], {
      encoding: 'utf8',
    })
    assert.match(stdout, 'A hook failed: Error: sshd did not start')
    assert.match(stdout, /Total: +1\s+Passed: +0/)
  } finally {
    rmSync(folder, { recursive: true })
  }
})

test.run()
