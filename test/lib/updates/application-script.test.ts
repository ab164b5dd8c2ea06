/** The script that runs an updater, in a real shell with small updaters of our own. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { days, systemClock } from '../../../lib/base/clock.ts'
import { readApplication, readVersions } from '../../../lib/updates/application/look.ts'
import { runUpdater } from '../../../lib/updates/application/run.ts'
import { FOLDER, newRunName } from '../../../lib/updates/detached.ts'
import { loneStep } from '../../support/job-step.ts'
import { createLocalShell } from '../../support/local-shell.ts'

const test = suite('an updater in a real shell')
const updater = 'https://github.com/community-scripts/ProxmoxVE/raw/main/ct/wiki.sh'
const ref = { node: 'pve', kind: 'lxc', vmid: 100 }
const shell = createLocalShell()
const { home } = shell
const local = (word) =>
  word
    .replaceAll('/usr/bin/update', `${home}/update`)
    .replaceAll(FOLDER, `${home}/runs`)
    .replaceAll('HOME=/root', `HOME=${home}`)
    .replaceAll('PATH=', `PATH=${home}/stubs:`)
const exec = (host, words, options) =>
  shell.exec(host, words.slice(words.indexOf('sh')).map(local), options)
const site = { ssh: { exec }, clock: systemClock }
const stub = (name, body) =>
  writeFileSync(`${home}/stubs/${name}`, `#!/bin/sh\n${body}`, { mode: 0o755 })
const runWith = (body, run = newRunName()) => {
  writeFileSync(`${home}/update`, `# ${updater}\n${body}`)
  return runUpdater(site, loneStep(), { ref, run, updater }, async () => {})
}

test.before(() => {
  mkdirSync(`${home}/stubs`)
  stub('systemd-run', 'exit 1')
  stub('curl', `echo 'check_for_gh_release "wiki" "a/b"'; echo '"tag_name": "v2.0"'`)
})
test.after(() => shell.close())

test('a question is a failure, and a refusal has changed nothing', async () => {
  for (const [body, says, isUnchanged] of [
    ['read -r answer </dev/tty || read -r answer', 'ended with code 1', false],
    ['echo "  ✖️  Too little memory"; exit 113', '(E: Too little memory)', true],
  ]) {
    const failure = await runWith(body)
    assert.match(failure.text, says)
    assert.is(failure.isUnchanged, isUnchanged)
  }
})

test('an error with code 0 is kept', async () => {
  const run = newRunName()
  assert.is(await runWith('echo 1.0 >~/.wiki; echo -e "✖️\\e[31mNot found!\\e[m"', run), undefined)
  const { version, error } = await readVersions(site, ref, 'wiki', { run })
  assert.equal([version, error], ['1.0', 'Not found'])
})

test('the internet is asked once a day and never if that is off, and nothing runs without it', async () => {
  assert.equal((await readApplication(site, ref, undefined, undefined)).waiting, [])
  const { application, waiting } = await readApplication(site, ref, undefined, days(1))
  assert.equal(waiting, [{ name: 'wiki', from: '1.0', to: '2.0' }])
  stub('curl', 'echo "Could not resolve host" >&2; exit 6')
  assert.equal((await readApplication(site, ref, application, days(1))).waiting, waiting)
  assert.match(
    (await readApplication(site, ref, application, 0)).application.fault,
    'Could not resolve',
  )
  assert.ok((await runWith('exit 0')).isUnchanged)
})

test.run()
