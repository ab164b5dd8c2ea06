/** Runs the real scripts on a small disk, with a keeper that runs the command in its arguments. */
import { execFileSync } from 'node:child_process'
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { KEPT_IN } from '../../../../lib/cluster/changes/types.ts'
import { INSTALLING } from '../../../../lib/cluster/inside/activity.ts'
import { buildStart, REPORT, RUN_IN } from '../../../../lib/jobs/versions/scripts.ts'
import { suiteNeeding } from '../../../support/requirements.ts'
import { until } from '../../../support/until.ts'

const test = suiteNeeding(
  'the run that keeps versions',
  process.getuid?.() === 0 ? undefined : 'root',
)
const START = buildStart({
  program: {
    functions:
      'measure() { echo "$1"; }\nkeep() { sh -c "$2"; }\nverify() { pwd >../../verified; false; }',
  },
})
let disk: string

const sh = (script: string, ...args: string[]): string => {
  const moved = script.replaceAll(KEPT_IN, disk).replaceAll(RUN_IN, `${disk}.run`)
  return execFileSync('sh', ['-c', moved, 'sh', ...args], { cwd: disk, encoding: 'utf8' })
}
const copy = (id: string, command = 'echo one >file', kib = 10): string[] => [
  'program',
  id,
  '2',
  `${kib}`,
  command,
]
const start = (wanted: string, copies: string[] = [], poolKib = 9_999_999): string =>
  sh(START, `${poolKib}`, 'leave', wanted, ...copies)
const run = async (...call: Parameters<typeof start>): Promise<string> => {
  start(...call)
  await until(() => !sh(REPORT).includes('running'))
  return sh(REPORT)
}
const listCopies = (): string[] => readdirSync(join(disk, 'versions')).sort()

test.before.each(() => {
  disk = mkdtempSync(join(tmpdir(), 'versions-'))
  execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=600m', 'tmpfs', disk])
})
test.after.each(() => {
  sh(REPORT, 'stop')
  execFileSync('umount', ['-l', disk])
  for (const folder of [disk, `${disk}.run`]) rmSync(folder, { recursive: true, force: true })
})

test('a version is copied once, at the lowest priority, and a failed copy leaves nothing', async () => {
  const report = await run('a b', [
    ...copy('b', 'echo half >file; false'),
    ...copy('a', 'nice >"a file"'),
  ])
  assert.match(report, /failed b\nkept a \d+ 10\ndone/)
  await run('a', copy('a', 'echo broken >"a file"'))
  assert.equal(listCopies(), ['a'])
  assert.is(readFileSync(join(disk, 'versions/a/a file'), 'utf8'), '19\n')
  assert.is(sh('stat -c %a versions/a'), '700\n')
})

test('a program of 8 GB, a full pool and a copy that outgrows its measure find no room', async () => {
  const growing = copy('growing', 'fallocate -l 100M file; tail -f /dev/null')
  const report = await run('', [...copy('huge', 'true', 8_000_000), ...growing, ...copy('small')])
  assert.match(report, /no-room huge\nno-room growing\nkept small/)
  assert.match(await run('small', copy('thin'), 0), 'no-room thin')
  assert.equal(listCopies(), ['small'])
})

test('a killed run leaves no copy, and its processes are nobody at work', async () => {
  const waiter = `wait${process.pid}`
  start(
    'a',
    copy('a', `cp /bin/sh ${waiter}; ./${waiter} -c ': >${disk}/begun; tail -f /dev/null; :'`),
  )
  await until(() => existsSync(join(disk, 'begun')))
  assert.is(sh(`${INSTALLING}\ninstalling ${waiter}`), '')
  assert.is(sh(REPORT, 'stop'), 'inspected\nend\n')
  assert.not.ok(listCopies().includes('a'))
  assert.match(await run('a', copy('a')), 'kept a')
  assert.equal(listCopies(), ['a'])
})

test('damaged and unwanted copies go, and a folder of the owner stays', async () => {
  await run(
    '',
    ['cut', 'flipped', 'old', 'whole'].flatMap((id) => copy(id)),
  )
  sh(
    "cd versions; mkdir own; : >cut/file; echo two >flipped/file; touch -d '1 day ago' */.jarvis-sums",
  )
  assert.match(await run('cut flipped whole gone'), /^kept whole \d+ 10\ninspected\ndone/)
  assert.equal(listCopies(), ['own', 'whole'])
  assert.match(sh('cat verified'), /whole$/m, 'the keeper has renewed the notes of the whole copy')
})

test('a program that was set aside is counted, and goes after a week', async () => {
  sh(`mkdir -p a-job-1/program a-job-1/files b-job-2/program0
    fallocate -l 1M b-job-2/program0/file; touch -d '8 days ago' a-job-1 b-job-2/program0`)
  assert.match(await run(''), /^aside 1024\ninspected/)
  assert.is(sh('echo *-job-*/*'), 'a-job-1/files b-job-2/program0\n')
})

test.run()
