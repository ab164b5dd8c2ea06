/**
 * The scripts that drive a package manager, in a real shell without systemd. apk is a stand-in that
 * repeats what apk-tools 2.14.10 and 3.0.6 printed in a container.
 */

import { execFileSync, spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { systemClock } from '../../../../lib/base/clock.ts'
import { nodeMachine } from '../../../../lib/cluster/machine.ts'
import { FOLDER } from '../../../../lib/jobs/steps/detached.ts'
import { download, install, readWaiting } from '../../../../lib/jobs/updates/manager.ts'
import { describePackage } from '../../../../lib/jobs/updates/packages.ts'
import { RUN } from '../../../../lib/jobs/updates/scripts.ts'
import { until } from '../../../support/until.ts'

const PROGRAMS = 'sh mkdir cat mv find rm setsid sleep tr tail head base64 grep md5sum awk'

const folders: string[] = []
test.after(() => {
  for (const folder of folders) rmSync(folder, { recursive: true })
})

/** `apk`: a script that runs in the folder of its database `installed`. */
const machineWith = (apk: string, installed = '') => {
  const folder = mkdtempSync(join(tmpdir(), 'jarvis-updates-'))
  folders.push(folder)
  const at = (name: string) => join(folder, name)
  for (const name of PROGRAMS.split(' '))
    symlinkSync(`${execFileSync('sh', ['-c', `command -v ${name}`])}`.trim(), at(name))
  writeFileSync(at('installed'), installed)
  writeFileSync(at('apk'), `#!/bin/sh\ncd ${folder}\n${apk}`, { mode: 0o755 })
  const local = (script: string) =>
    script
      .replaceAll(/PATH=\S+/g, `PATH=${folder}`)
      .replaceAll(FOLDER, at('runs'))
      .replaceAll('/lib/apk/db', folder)
  const exec = async (_: string, [, , script, ...args]: string[]) => {
    const ran = spawnSync('sh', ['-c', local(script), ...args], { encoding: 'utf8' })
    return { ...ran, code: ran.status }
  }
  const step = {
    ...{ signal: new AbortController().signal, log() {} },
    save: (saved: object) => Object.assign(step, { saved }),
  }
  return { at, local, step, site: { ssh: { exec }, clock: systemClock } }
}

const says = (output: string, code = 0) => `cat <<'END'\n${output}\nEND\nexit ${code}`

test('a run outlives its caller, begins once, and tells whether it changed something', async () => {
  const { at, local } = machineWith('echo began >>calls; cat go >>installed; echo ERROR; exit 99')
  execFileSync('mkfifo', [at('go')])
  const script = local(RUN)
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
})

test('the plan of apk is read, after lists of any age were refreshed', async () => {
  const { site, step } = machineWith(`case "$*" in
  *'-U update') : >fresh; exit ;; *update) exit ;; esac; [ -e fresh ] || exit 0
echo 'WARNING: This simulation is not reliable as apk-tools upgrade is available.' >&2
${says(`(1/4) Upgrading apk-tools (2.14.10-r0 -> 2.14.10-r1)
(2/4) Upgrading tool (1.0_rc1-r0 -> 1.0_p2-r0)
(3/4) Installing libstdc++ (14.2.0-r6)
(4/4) Purging libold (1.0-r0)
OK: 5 MiB in 6 packages`)}`)
  assert.equal((await download(site, step, nodeMachine('a'), 'a')).map(describePackage), [
    'apk-tools 2.14.10-r0 -> 2.14.10-r1',
    'libold 1.0-r0 (REMOVED)',
    'libstdc++ 14.2.0-r6 (new)',
    'tool 1.0_rc1-r0 -> 1.0_p2-r0',
  ])
})

test('a guest without package lists can be updated', async () => {
  const { site } = machineWith(`case "$*" in *--force-missing-repositories) exit; esac
exec >&2
${says('ERROR: Not continuing due to stale/unavailable repositories. Use --force-missing-repositories to continue.', 99)}`)
  assert.equal(await readWaiting(site, nodeMachine('a'), 'a'), { manager: 'apk', packages: [] })
})

test('a package that is marked as broken, or a repository that is down, is named', async () => {
  const marked = machineWith(says('1 error; 5 MiB in 6 packages', 1), 'P:flaky\nf:s\n\nP:web\n')
  assert.match(
    await readWaiting(marked.site, nodeMachine('a'), 'a').catch(String),
    /read: ERROR: An earlier installation of flaky has failed. Run: apk fix$/,
  )
  const { site, step } = machineWith(
    says(
      `WARNING: updating http://mirror/x86_64/APKINDEX.tar.gz: Transport endpoint is not connected
0 unavailable, 1 stale; 7 distinct packages available`,
      1,
    ),
  )
  assert.match(
    await download(site, step, nodeMachine('a'), 'a').catch(String),
    /unchanged.*http:..mirror/,
  )
})

test('an unchanged database of apk proves nothing once a package was begun', async () => {
  const begun = '(1/1) Upgrading tool (6.0-r0 -> 7.0-r0)\n'
  const unwritten =
    'ERROR: System state may be inconsistent: failed to write database: No space left on device'
  for (const [apk, isUnchanged, cause] of [
    [says(`${begun}OK: 5 MiB in 4 packages`), false, 'Is the disk full?'],
    [says(`${begun}${unwritten}\n1 error; 6026 KiB in 4 packages`, 1), false, 'No space left'],
    [says('ERROR: Unable to lock database: Interrupted system call', 99), true, 'Unable to lock'],
  ] as const) {
    const { site, step } = machineWith(apk)
    const failure = await install(
      site,
      step,
      nodeMachine('a'),
      { run: 'run', packages: [] },
      async () => {},
    )
    assert.is(failure?.isUnchanged, isUnchanged, apk)
    assert.match(failure.text, cause)
  }
  const { site, step } = machineWith(`echo V:7.0-r0 >installed; ${says(`${begun}OK`)}`)
  assert.is(
    await install(site, step, nodeMachine('a'), { run: 'run', packages: [] }, async () => {}),
    undefined,
  )
})

test.run()
