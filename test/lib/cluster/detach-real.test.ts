/** Detached runs in a real shell. */
import { execFile } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import * as assert from 'uvu/assert'
import { systemClock } from '../../../lib/base/clock.ts'
import { DETACH, RUN_CONTROL } from '../../../lib/cluster/detach.ts'
import { detachedScript } from '../../../lib/jobs/steps/detached.ts'
import { cancelScript, runScript } from '../../../lib/workspaces/environments/build/guest-script.ts'
import { suiteNeeding } from '../../support/requirements.ts'
import { until } from '../../support/until.ts'

const test = suiteNeeding('a detached run', process.platform !== 'linux' && 'It needs Linux.')

const WORK = `echo begun >>"$1/../starts"
for _ in $(seq 300); do [ -e "$1/../go-on" ] || sleep 0.1; done
echo 3 >"$1/exit"`
let folder: string

const sh = async (script: string, ...args: string[]): Promise<string> =>
  (await promisify(execFile)('sh', ['-c', script, 'sh', ...args], { cwd: folder })).stdout
const ask = async (): Promise<string> =>
  (await sh(detachedScript('test', WORK, folder), 'run', '0')).trim()
const assertEndsOnce = async (): Promise<void> => {
  writeFileSync(join(folder, 'go-on'), '')
  await until(async () => (await ask()) === 'exit 3')
  assert.is(readFileSync(join(folder, 'starts'), 'utf8'), 'begun\n')
}

test.before.each(() => {
  folder = mkdtempSync(join(tmpdir(), 'detached-'))
})
test.after.each(() => rmSync(folder, { recursive: true, force: true }))

test('three starts at once run the work once', async () => {
  assert.equal(await Promise.all([ask(), ask(), ask()]), ['running', 'running', 'running'])
  await assertEndsOnce()
})

test('a run that an earlier release has started is followed to its end', async () => {
  writeFileSync(join(folder, 'run.sh'), `mkdir "$1" || exit; echo $$ >"$1/pid"\n${WORK}`)
  await sh(`setsid sh "$1.sh" "$1" >/dev/null 2>&1 </dev/null &`, join(folder, 'run'))
  assert.is(await ask(), 'running')
  await assertEndsOnce()
})

test('a process that only has the number of a run is not that run', async () => {
  const script = `dir=$PWD/run; mkdir run; echo $$ >run/pid\n${DETACH}\nis_running || echo gone`
  assert.is(await sh(script, join(folder, 'run2')), 'gone\n')
  assert.is(await ask(), 'died')
})

const control = (command: string): Promise<string> =>
  sh(`dir=$PWD/run; mkdir -p run\n${RUN_CONTROL}\n${command}`)

test('a run gets its arguments and its prefix, and ends with all its processes', async () => {
  await control(`prefix='env MARK=set'; start_run 'two words' <<'END'
tail -f /dev/null & echo "$MARK $1" >seen; echo $! >inner; wait
END`)
  await until(async () =>
    (await control('cat inner 2>/dev/null; print_state')).match(/^\d+\nrunning/),
  )
  assert.is(await control('cat seen; end_run KILL; print_state'), 'set two words\ndied\n')
  await until(async () => !(await sh('cat "/proc/$(cat inner)/cmdline" 2>/dev/null; :')))
})

test('a build that an earlier release has started is ended by its child, and still writes its exit code', async () => {
  await control(`echo 'cd "$1"; timeout 60 sh -c ": >begun; exec tail -f /dev/null" & echo $! >child; wait $!; echo $? >exit' >run/go
detach sh "$dir/go" "$dir"; echo $! >run/pid`)
  await until(() => sh('[ -e run/begun ] && cat run/child; :'))
  assert.is(await control('end_run TERM; print_state'), 'exit 143\n')
})

test('the retry of a cancelled build starts anew, although the former run is slow to end', async () => {
  const here = (await sh('pwd')).trim()
  const shell = {
    async exec(_host: string, [, , script, ...args]: string[], { input = '' }) {
      const call = promisify(execFile)('sh', ['-c', script.replaceAll('/var/lib', here), ...args])
      call.child.stdin.on('error', () => {}).end(input)
      return { code: 0, bytes: Buffer.from((await call).stdout) }
    },
  }
  const text = `cd ${here}; [ ! -e begun ] || exit 0
trap ': >signalled' TERM; : >begun; while :; do tail -f /dev/null & wait; done`
  const run = () =>
    runScript(
      { name: 'slow', hash: 'same', text, user: 'root', timeoutMs: 60_000 },
      { shell, host: '', clock: systemClock, signal: new AbortController().signal, onOutput() {} },
    )
  const first = run().catch(() => undefined)
  await until(() => sh('ls begun 2>/dev/null; :'))
  const cancelled = cancelScript(shell, '', 'slow').catch(() => undefined)
  await until(() => sh('ls signalled 2>/dev/null; :'))
  assert.is(await run(), 0)
  await Promise.all([first, cancelled])
})

test.run()
