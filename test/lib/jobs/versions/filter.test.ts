/** The run takes secrets out of older copies of programs, with the real tar on a small disk. */
import { execFileSync } from 'node:child_process'
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { KEPT_IN } from '../../../../lib/cluster/changes/types.ts'
import { programKeeper } from '../../../../lib/jobs/versions/program/keeper.ts'
import { buildStart, REPORT, RUN_IN } from '../../../../lib/jobs/versions/scripts.ts'
import { LIST_WITH_SECRETS } from '../../../support/older-copies.ts'
import { missing, suiteNeeding } from '../../../support/requirements.ts'
import { until } from '../../../support/until.ts'

const test = suiteNeeding(
  'the filter of older copies',
  process.getuid?.() === 0 ? missing('busybox') : 'root',
)
const LONG = `server/${'long'.repeat(30)}`
const SECRETS = `.env.production secrets.py 'server/.env.ü [1]' ${LONG}/.env.local server/keys/a`
let disk: string

const sh = (script: string, ...args: string[]): string => {
  const moved = script.replaceAll(KEPT_IN, disk).replaceAll(RUN_IN, `${disk}.run`)
  return execFileSync('sh', ['-c', moved, 'sh', ...args], { cwd: disk, encoding: 'utf8' }).trim()
}
/** `changes` are shell lines that follow the functions of the keeper. */
const start = (changes = '', copy: string[] = [], poolKib = 9_999_999): string => {
  const functions = `${programKeeper.functions}\n${changes}`
  return sh(buildStart({ program: { functions } }), `${poolKib}`, 'leave', 'a', ...copy)
}
const run = async (...call: Parameters<typeof start>): Promise<void> => {
  start(...call)
  await until(() => !sh(REPORT).includes('running'))
  assert.match(sh(REPORT), /^kept a .*^done/ms)
}
const countSecrets = (): number =>
  Number(sh('gzip -dc versions/a/program.tar.gz | grep -ac Quince7Jam || :'))
const sumCopy = (): string => sh('ls -A versions; md5sum versions/a/*')

test.before.each(async () => {
  disk = mkdtempSync(join(tmpdir(), 'filter-'))
  execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=600m', 'tmpfs', disk])
  sh(`umask 022; mkdir -p shop/${LONG} shop/server/keys; cd shop
    for n in 0 1 511 512 9728 10240 300000; do for at in . server ${LONG}; do head -c $n /dev/urandom >$at/$n.js; done; done
    for file in ${SECRETS}; do echo Quince7Jam >"$file"; done; chmod 600 server/keys/a; ln -s 1.js link.js`)
  await run(`${LIST_WITH_SECRETS}\nis_installed() { :; }`, ['program', 'a', '1', `1:${disk}/shop`])
  sh("echo newer >shop/1.js; touch -d '3 days ago' versions/a/manifest")
  assert.is(countSecrets(), 5)
})
test.after.each(() => {
  sh(REPORT, 'stop')
  execFileSync('umount', ['-l', disk])
  for (const folder of [disk, `${disk}.run`]) rmSync(folder, { recursive: true, force: true })
})

test('the copy of a replaced program loses its secrets once, and nothing else', async () => {
  const describe = (): string =>
    sh(`cd versions/a; stat -c %.9Y manifest; cut -f 2-6 manifest; grep '[.]js$' members
      tar -tvzf program.tar.gz | grep -E '[.]js$|/$'; tar -xOzf program.tar.gz --wildcards '*.js' | md5sum`)
  const before = describe()
  await run()
  assert.equal([countSecrets(), describe()], [0, before])
  assert.is(sh('grep -c . versions/a/data; grep -c Quince7Jam shop/.env.production'), '5\n1')
  assert.is(sh('cut -f 8 versions/a/manifest'), `${disk}/shop/server/keys`)
  const inode = sh("touch -d '1 day ago' versions/a/.jarvis-sums; ls -i versions/a")
  await run()
  assert.is(sh('ls -i versions/a'), inode)
})

test('only root can read a copy, before and after it is filtered', async () => {
  assert.is(sh('find versions -perm /077'), '')
  await run()
  assert.is(sh('find versions -perm /077'), '')
})

test('a file that only the copy still has stays for 14 days', async () => {
  sh('rm shop/.env.production')
  await run()
  await run()
  assert.is(countSecrets(), 1)
  assert.match(sh('cat versions/a/members'), '.env.production')
  sh("touch -d '15 days ago' versions/a/.jarvis-spared")
  await run()
  assert.is(countSecrets(), 0)
  assert.not.match(sh('cat versions/a/data'), '.env.production')
})

const OBSTACLES: Record<string, () => Promise<void>> = {
  'a full pool': () => run('', [], 0),
  'a disk that fills up': () =>
    run(`has_room() { fallocate -l $(($(df -Pk . | awk 'NR == 2 { print $4 }') - 200))K full; }`),
  'the tar of BusyBox': () => run('tar() { busybox tar "$@"; }'),
  'a tar that deletes too much': () =>
    run(
      `tar() { [ "$1" != --delete ] || set -- "$@" ${disk.slice(1)}/shop/512.js; command tar "$@"; }`,
    ),
  async 'a kill halfway'() {
    start(`sum_archive() { : >${disk}/begun; tail -f /dev/null; }`)
    await until(() => existsSync(join(disk, 'begun')))
    sh(REPORT, 'stop')
  },
}
for (const [name, meet] of Object.entries(OBSTACLES))
  test(`${name} leaves the copy as it was, and the next run filters it`, async () => {
    const before = sumCopy()
    await meet()
    assert.is(sumCopy(), before)
    await run()
    assert.is(countSecrets(), 0)
  })

test('the swap waits for going back, and the next run completes one that was killed', async () => {
  const before = sh('md5sum versions/a/*')
  const holder = sh(`exec 9<versions/a; flock 9; tail -f /dev/null >/dev/null 2>&1 & echo $!`)
  try {
    start()
    await until(() => existsSync(join(disk, 'versions/.filtered')))
    sh(REPORT, 'stop')
  } finally {
    process.kill(Number(holder))
  }
  assert.is(sh('md5sum versions/a/*'), before)
  sh('mv versions/.filtered/a/program.tar.gz versions/a')
  await run()
  assert.equal([countSecrets(), sh('ls -A versions')], [0, 'a'])
})

test.run()
