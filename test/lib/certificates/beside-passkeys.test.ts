/** Two versions of @peculiar/x509 share one registry of algorithms, and the one loaded second fails. */
import { spawnSync } from 'node:child_process'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { root } from '../../cli/driver.ts'

test('a certificate can be made after the library of passkeys was loaded', () => {
  const program = `await import('@simplewebauthn/server')
    const { createAuthority } = await import('./lib/certificates/authority.ts')
    console.log((await createAuthority({ name: 'x', domains: ['home'], now: Date.now() })).cert)`
  const args = ['--import', 'tsx', '--input-type=module', '--eval', program]
  const { stdout, stderr } = spawnSync(process.execPath, args, { cwd: root, encoding: 'utf8' })
  assert.match(stdout, 'BEGIN CERTIFICATE', stderr)
})

test.run()
