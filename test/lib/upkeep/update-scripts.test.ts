/** The script that detaches a package manager, in a real shell without systemd. apk is a stand-in. */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { FOLDER, RUN } from '../../../lib/upkeep/updates/scripts.ts'
import { until } from '../../support/test-jarvis.ts'

const PROGRAMS = 'sh mkdir cat mv find rm setsid sleep tr tail head base64 grep cp cmp'.split(' ')

test('a run outlives its caller, begins once, and tells whether it changed something', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'jarvis-updates-'))
  const at = (name: string) => join(folder, name)
  for (const name of PROGRAMS)
    symlinkSync(`${execFileSync('sh', ['-c', `command -v ${name}`])}`.trim(), at(name))
  execFileSync('mkfifo', [at('go')])
  writeFileSync(at('installed'), '')
  const apk = `echo began >>${at('calls')}; cat ${at('go')} >>${at('installed')}; exit 99`
  writeFileSync(at('apk'), `#!/bin/sh\n${apk}`, { mode: 0o755 })
  const script = RUN.replaceAll(/PATH=\S+/g, `PATH=${folder}`)
    .replaceAll(FOLDER, at('runs'))
    .replaceAll('/lib/apk/db', folder)
  const stateOf = (name: string) =>
    `${execFileSync('sh', ['-c', script, 'sh', name, '0', 'install'])}`.split('\n')[0]

  for (const [name, change, end] of [
    ['locked', '', 'exit 75'],
    ['halfway', 'musl', 'exit 1'],
  ] as const) {
    assert.equal([stateOf(name), stateOf(name)], ['running', 'running'])
    writeFileSync(at('go'), change)
    await until(() => stateOf(name) !== 'running')
    assert.is(stateOf(name), end)
  }
  assert.is(readFileSync(at('calls'), 'utf8'), 'began\nbegan\n')
  rmSync(at('runs/halfway/exit'))
  assert.is(stateOf('halfway'), 'died')
  rmSync(folder, { recursive: true })
})

test.run()
