/** The script that runs an updater, in a real shell with small updaters of our own. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { days, systemClock } from '../../../../lib/base/clock.ts'
import { FOLDER, newRunName } from '../../../../lib/jobs/steps/detached.ts'
import { readApplication, readVersions } from '../../../../lib/jobs/updates/application/look.ts'
import { runUpdater } from '../../../../lib/jobs/updates/application/run.ts'
import { loneStep } from '../../../support/job-step.ts'
import { createLocalShell } from '../../../support/local-shell.ts'

const test = suite('an updater in a real shell')
const updater = 'https://github.com/community-scripts/ProxmoxVE/raw/main/ct/wiki.sh'
const ref = { node: 'pve', kind: 'lxc', vmid: 100 }
const shell = createLocalShell()
const { home } = shell
const local = (word) =>
  word
    .replaceAll('/usr/bin/update', `${home}/update`)
    .replace(/\/opt \/srv .*?\/installed/, `${home}/opt`)
    .replaceAll('/etc/os-release', `${home}/os-release`)
    .replace('find /etc ', `find ${home}/etc `)
    .replaceAll('/usr/local/community-scripts', home)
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

const SCRIPT = `APP="wiki"
var_os="debian"
var_version="13"
function update_script() {
  check_for_gh_release "wiki" "a/b"
}`
const serve = () =>
  stub(
    'curl',
    `case $* in *breaking-changes?slug=wiki) exec cat ${home}/advisories; esac\ncat <<'END'\n${SCRIPT}\n"tag_name": "v2.0"\nEND`,
  )
const readWith = async (entry) => {
  serve()
  writeFileSync(`${home}/update`, entry)
  return readApplication(site, ref, undefined, 0)
}
/** It has the form that docs/updates.md of community-scripts/core describes. */
const currentEntry = (base) => `#!/usr/bin/env bash
export SCRIPT_SLUG="wiki"
export UPDATE_SCRIPT_NAME="wiki"
export COMMUNITY_SCRIPTS_URL="${base}/ProxmoxVE/main"
export COMMUNITY_SCRIPTS_CORE_URL="${base}/core/main"
bash -c "$(curl -fsSL "\${COMMUNITY_SCRIPTS_CORE_URL}/misc/update.sh")"`
const OFFICIAL = 'https://raw.githubusercontent.com/community-scripts'

test.before(() => {
  mkdirSync(`${home}/stubs`)
  stub('systemd-run', 'exit 1')
  mkdirSync(`${home}/opt`)
  writeFileSync(`${home}/os-release`, 'ID=debian\nVERSION_ID="13"\n')
  stub('systemctl', `case $1 in list-units) echo wiki.service ;; *) cat ${home}/state; esac`)
  stub('docker', 'exit 1')
  serve()
})
test.after(() => shell.close())

test('a failure needs a rollback only if a program or a process has changed', async () => {
  for (const [body, says, isUnchanged] of [
    [`touch -d tomorrow ~/opt/new; false`, 'ended with code 1', false],
    [`rm ~/opt/new; touch -d yesterday ~/opt; echo off >~/state; false`, 'with code 1', false],
    ['echo "  ✖️  Too little memory"; exit 113', '(E: Too little memory)', true],
  ]) {
    const failure = await runWith(body)
    assert.match(failure.text, says)
    assert.is(failure.isUnchanged, isUnchanged)
  }
})

test('a failure that is no proven refusal never counts as unchanged', async () => {
  for (const body of [
    'read -r answer </dev/tty || read -r answer',
    'echo migrated >~/wiki.db; false',
    'echo restarted >~/state; exit 75',
  ]) {
    const run = newRunName()
    assert.is(await runWith(body, run), undefined)
    const { hasFailed, error } = await readVersions(site, ref, 'wiki', { run })
    assert.ok(hasFailed)
    assert.match(error, 'ended with code')
  }
})

test('an error with code 0 is kept', async () => {
  const run = newRunName()
  assert.is(await runWith('echo 1.0 >~/.wiki; echo -e "✖️\\e[31mNot found!\\e[m"', run), undefined)
  const { version, error } = await readVersions(site, ref, 'wiki', { run })
  assert.equal([version, error], ['1.0', 'Not found'])
})

test('the reason of a withdrawn script is kept', async () => {
  const run = newRunName()
  assert.is(await runWith('echo " ✘ 2fauth: this script has been removed."', run), undefined)
  const { error } = await readVersions(site, ref, 'wiki', { run })
  assert.is(error, '2fauth: this script has been removed')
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

test('the current /usr/bin/update is read, with the helper that it runs', async () => {
  const { application, waiting } = await readWith(currentEntry(OFFICIAL))
  assert.equal(
    [application.url, application.helper, waiting.length],
    [`${OFFICIAL}/ProxmoxVE/main/ct/wiki.sh`, `${OFFICIAL}/core/main/misc/update.sh`, 1],
  )
})

test('an advisory blocks with both forms of /usr/bin/update, until the engine has passed it', async () => {
  const advisory = { pr_number: 7, summary: 'A "new"\ndatabase', action: 'block' }
  writeFileSync(`${home}/advisories`, JSON.stringify([advisory], null, 2))
  for (const entry of [`# ${updater}`, currentEntry(OFFICIAL)]) {
    const { application, waiting } = await readWith(entry)
    assert.equal([application.advisories.map(({ id }) => id), waiting], [['7'], []])
  }
  writeFileSync(`${home}/breaking-changes.seen`, '7\n')
  const { application, waiting } = await readWith(currentEntry(OFFICIAL))
  assert.equal(
    [application.advisories, application.hasAllAdvisories, waiting.length],
    [[], true, 1],
  )
})

test('another /usr/bin/update is not understood, and its report holds no password', async () => {
  for (const [entry, line] of [
    [currentEntry('https://me:secret@git.example.org'), /COMMUNITY_SCRIPTS_URL="https:\/\/git/],
    ['#!/bin/sh\napt-get upgrade', /apt-get upgrade$/],
    ['', /no command$/],
  ]) {
    const { application, waiting } = await readWith(entry)
    assert.match(application.obstacle, 'does not understand')
    assert.match(application.obstacle, line)
    assert.equal([application.url, waiting], ['', []])
  }
})

test('an updater for another release is known before it runs', async () => {
  writeFileSync(`${home}/os-release`, 'ID=debian\nVERSION_ID="12"\n')
  const { application, waiting } = await readWith(currentEntry(OFFICIAL))
  assert.equal(
    [application.obstacle, waiting],
    ['Its updater needs Debian 13, and the guest has Debian 12.', []],
  )
})

test.run()
