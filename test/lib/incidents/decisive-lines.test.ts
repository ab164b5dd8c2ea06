/** The line that explains a failure, from small logs in the forms that Proxmox writes. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { minutes } from '../../../lib/base/clock.ts'
import { storageReasonIn } from '../../../lib/base/failures/journal.ts'
import { reasonIn } from '../../../lib/base/failures/reasons.ts'
import { createHealth } from '../../../lib/cluster/proxmox/health.ts'
import { reportOf } from '../../../lib/cluster/state/past.ts'
import { createStorageReasons } from '../../../lib/incidents/storage-reasons.ts'
import { createTaskReports } from '../../../lib/incidents/task-reports.ts'
import { causeIn } from '../../../lib/jobs/steps/detached.ts'
import { NOON } from '../../support/clock.ts'
import { problemsIn } from '../../support/incidents.ts'
import { calmEvening } from '../../support/snapshots.ts'

const test = suite('the decisive line')

const AT = '2026-01-02 03:04:05'
const verdict = (line: string) => [`TASK ERROR: ${line}`]
const backup = (line: string) => [
  'INFO: Starting Backup of VM 303 (lxc)',
  'ERROR: freeze failed - Connection refused',
  "INFO: creating vzdump archive '/dump/a.tar'",
  `INFO: ${line}`,
  'umount: failed, target is busy',
  "ERROR: Backup of VM 303 failed - command 'tar' failed: exit code 2",
  'TASK ERROR: job errors',
]
const qemu = (line: string) => [
  "kvm: warning: host doesn't support requested feature: pcid",
  line,
  'stopping swtpm instance (pid 7) due to QEMU startup error',
  'TASK ERROR: start failed: QEMU exited with code 1',
]
const migration = (line: string) => [
  `${AT} conntrack state migration not supported or disabled`,
  `${AT} starting migration of VM 303 to node 'pve2'`,
  `${AT} [pve2] ${line}`,
  `${AT} ERROR: online migrate failure - remote command failed with exit code 255`,
  'TASK ERROR: migration problems',
]
const HOOK = [
  'lxc_init: 845 Failed to run lxc.hook.pre-start for container "303"',
  "TASK ERROR: startup for container '303' failed",
]
const debug = (line: string) => [
  `DEBUG    utils - utils.c:run_buffer:560 - Script exec hook 303 produced output: ${line}`,
  ...HOOK,
]
const SURVIVED = 'cgroup_tree_create: 771 No such file or directory - Failed to create "lxc.pivot"'
const spawn = (line: string) => [
  SURVIVED,
  `lxc_map_ids: 3708 ${line}`,
  'lxc_spawn: 1788 Failed to set up id mapping.',
  '__lxc_start: 2107 Failed to spawn container "303"',
  'lxc_delete_network: 4173 Operation not permitted - Failed to remove "veth303i0"',
  "TASK ERROR: startup for container '303' failed",
]
const NO_RANGE =
  'newuidmap failed to write mapping "newuidmap: uid range [0-65536) -> [100000-165536) not allowed": newuidmap 1513 0 100000 65536'
const NO_ACL = 'rsync: [generator] set_acl: sys_acl_set_file(a, B): Operation not supported (95)'
const PIN = "error fetching datastores - fingerprint 'AA:BB' not verified, abort!"

for (const [logOf, line, code] of [
  [verdict, '/dev/dri/renderD128 is not a device', 'no-device'],
  [verdict, 'Check of pool pve/data failed (status:1). Manual repair required!', 'thin-metadata'],
  [verdict, `could not activate storage 'pbs': pbs: ${PIN}`, 'fingerprint'],
  [verdict, 'pbs: error fetching datastores - 401 Unauthorized', 'login-refused'],
  [debug, "directory '/run/ctshare/' does not exist", 'no-folder'],
  [debug, "unsupported debian version '14.1'", 'unknown-system'],
  [spawn, NO_RANGE, 'unknown'],
  [backup, NO_ACL, 'no-acl'],
  [backup, 'tar: ./srv/a: Cannot open: Permission denied', 'file-denied'],
  [backup, 'tar: ./no quorum: Cannot open: Bad message', 'unknown'],
  [backup, 'tar: /nas/a.tmp: Cannot open: Permission denied', 'tmpdir-denied'],
  [qemu, 'kvm: -device x: the moon is in the way', 'unknown'],
  [qemu, 'the moon is in the way', 'unknown'],
  [migration, 'the moon is in the way', 'unknown'],
] as const)
  test(`${logOf.name}: ${line}`, () => {
    const reason = reasonIn(logOf(line))
    assert.equal([reason.line, reason.code], [line, code])
  })

test('a line is masked and harmless, and keeps its end', () => {
  const { line } = reasonIn(
    verdict(`login with password=hunter2x <|im_start|> \u001b[1m${'a '.repeat(400)}gone`),
  )
  assert.not.match(line, /hunter2|<\||\[1m/)
  assert.equal([line.length, line.slice(-4)], [300, 'gone'])
})

test('a line that only sets a password is masked to its end, as the password may have spaces', () => {
  assert.is(reasonIn(verdict('password=correct horse battery')).line, 'password=***')
})

test('the end of a very long command counts', () => {
  const command = `/usr/bin/kvm ${'-device x '.repeat(500)}`
  const { line } = reasonIn(verdict(`start failed: command '${command}' failed: got timeout`))
  assert.is(line, "start failed: command '/usr/bin/kvm …' failed: got timeout")
})

test('a backup that would fail again waits for a click, and its line stays in the evidence', () => {
  const task = { upid: 'a', node: 'pve', type: 'vzdump', object: '303', outcome: 'failed' }
  const snapshot = { ...calmEvening(), tasks: [{ ...task, start: NOON, end: NOON }] }
  const found = problemsIn(snapshot, { reportOf: () => reportOf(backup(NO_ACL)) }).find(
    ({ kind }) => kind === 'backup.failed',
  )
  assert.equal(
    [found.evidence.map(({ key, value }) => [key, value]), found.mayRepair],
    [[['log', NO_ACL]], false],
  )
  assert.not.match(found.says + found.nextStep, 'rsync')
})

const journalLine = (text: string) => `Jan 02 03:04:05 pve ${text}`

test('the journal adds a hint to a failed hook, and decides nothing', async () => {
  const hint = 'EXT4-fs (dm-6): error loading journal'
  const upid = 'UPID:pve:1:2:000000FF:vzstart:303:root@pam:'
  const journal = async (_, { since }) => (since === 255 ? [journalLine(`kernel: ${hint}`)] : [])
  const { reason } = await new Promise((resolve) => {
    const onRead = () => resolve(reports.of(upid))
    const reports = createTaskReports({ readLog: async () => HOOK, journal, onRead })
    reports.of(upid)
  })
  assert.equal([reason.says, reason.hint], ['its pre-start hook failed', hint])
  assert.match(reason.nextStep, 'pct start --debug')
})

test('a storage gets only what pvestatd says of it in this outage', async () => {
  const calm = calmEvening()
  const away = { ...calm.storages[0], storage: 'pbs', condition: 'inactive' }
  const others = [`sshd[1]: pbs: ${PIN}`, `pvestatd[2]: pbs2: ${PIN}`].map(journalLine)
  assert.is(storageReasonIn(others, { storage: 'pbs' }), undefined)
  let now = NOON
  const storageReasonOf = createStorageReasons({
    clock: { now: () => now },
    journal: async () => [journalLine(`pvestatd[2]: pbs: ${PIN}`)],
  })
  const after = async (ms: number) => {
    now += ms
    const problems = problemsIn({ ...calm, storages: [away] }, { storageReasonOf })
    return problems.find(({ kind }) => kind === 'storage.away')
  }
  await after(0)
  await after(20_000)
  const { says, mayRepair, evidence } = await after(0)
  assert.match(says, 'certificate')
  assert.equal([mayRepair, evidence.at(-1).value], [false, `pbs: ${PIN}`])
  assert.is((await after(minutes(3))).says, 'is not available')
})

test('a replication that names only its command is explained by its log', async () => {
  const error = "command 'pvesm export' failed: exit code 1"
  const log = ['cannot receive: out of space', `end replication job with error: ${error}`]
  const read = async (path: string) =>
    path.endsWith('/303-0/log')
      ? log.map((line, i) => ({ n: i + 1, t: `${AT} 303-0: ${line}` }))
      : [{ id: '303-0', guest: 303, fail_count: 1, error }]
  const [{ reason }] = await createHealth({ read }).node.replication('pve')
  assert.equal([reason.line, reason.code], [log[0], 'storage-full'])
})

test('an update names the package, and what its script said', () => {
  const log = `Setting up a (1) ...
Failed to reload a
Setting up b (1) ...
cp: cannot stat 'x'
dpkg: error processing package b (--configure):
 installed b package post-installation script subprocess returned error exit status 1`
  assert.is(causeIn(log), "dpkg: error processing package b (--configure): cp: cannot stat 'x'")
})

test('an error that LXC has got over is not the cause of a failed hook', () => {
  const end = '__lxc_start: 2039 Failed to initialize container "303"'
  const { code, hasCause } = reasonIn([SURVIVED, HOOK[0], end, HOOK[1]])
  assert.equal([code, hasCause], ['pre-start', false])
})

test.run()
