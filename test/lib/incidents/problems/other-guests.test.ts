/** Guests that are not Debian: OpenRC, mounts, and VMs whose agent runs no commands. */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { parseAgentLook } from '../../../../lib/cluster/inside/agent-look.ts'
import { SILENT, SLOW } from '../../../../lib/cluster/inside/agent-scripts.ts'
import { lookInto } from '../../../../lib/cluster/inside/look.ts'
import { parseLook } from '../../../../lib/cluster/inside/parse.ts'
import { LOOK } from '../../../../lib/cluster/inside/script.ts'
import type { Inside } from '../../../../lib/cluster/inside/types.ts'
import type { GuestRef } from '../../../../lib/cluster/proxmox/guests.ts'
import type { Ssh } from '../../../../lib/cluster/ssh/ssh.ts'
import { lookForProblems } from '../../../../lib/incidents/problems/problems.ts'
import { sceneOf } from '../../../support/incidents.ts'
import { recorded } from '../../../support/recordings.ts'
import { calmEvening } from '../../../support/snapshots.ts'

const [CONTAINER, VM] = [303, 103]

const judge = (look: Inside, vmid: number) =>
  lookForProblems(
    sceneOf(calmEvening(), { inside: (key) => (key === `guest/${vmid}` ? look : undefined) }),
  )
const found = (kind: string, look: Inside, vmid = VM) =>
  judge(look, vmid).problems.filter((problem) => problem.kind === kind)

const openRc = recorded('inside/openrc')

test('OpenRC: what has crashed is restarted, and what is stopped waits for a click', () => {
  const repairsIn = (output: string) =>
    Object.fromEntries(
      found('guest.unit-failed', { ...parseLook(output, 0), missingMounts: [] }).map((p) => [
        p.detail,
        p.mayRepair ?? true,
      ]),
    )
  const failed = { 'gives-up.service': true, 'vaultwarden.service': true, 'orphan.service': false }
  const stopped = { 'nginx.service': false, 'stopped-by-hand.service': false }
  assert.equal(repairsIn(openRc.replace(/^needs-nginx.*\n/m, '')), { ...failed, ...stopped })
  assert.equal(repairsIn(openRc.replace('booted\n', '')), failed, 'while it boots')
})

test('a service that fails together with a mount waits for a click', () => {
  const failed = found('guest.unit-failed', parseLook(openRc, 0))
  assert.equal([...new Set(failed.map(({ mayRepair }) => mayRepair))], [false])
})

test('a line of fstab that is not mounted is a warning; a container has no devices', () => {
  const missing = (vmid: number) =>
    found('guest.mount-missing', parseLook(openRc, 0), vmid).map((p) => `${p.severity} ${p.detail}`)
  assert.equal(missing(VM).sort(), ['warn /mnt/media', 'warn /mnt/my_photos', 'warn /srv/data'])
  assert.equal(missing(CONTAINER).sort(), ['warn /mnt/media', 'warn /mnt/my_photos'])
})

test('a failed mount unit is one warning with its line of fstab, unless it is of the system', () => {
  // The first name is what systemd-escape makes of the path.
  const units = [
    'mnt-my\\x2dm\\xc3\\xa9dia\\x20x',
    'srv-nas',
    'sys-kernel-debug',
    'dev-mqueue',
    'tmp',
  ]
  const output = [
    '== units',
    ...units.map((name) => `${name}.mount loaded failed`),
    'mnt-removed.mount not-found failed',
    'ok\n== mounts\nother /mnt/my-média\\040x\nok\n== links\nok\n== end\n',
  ].join('\n')
  const look = parseLook(output, 0)
  assert.equal(
    found('guest.mount-missing', look, CONTAINER).map(({ detail }) => detail),
    ['/mnt/my-m_dia_x', '/srv/nas'],
  )
  assert.equal(found('guest.unit-failed', look, CONTAINER), [])
})

test('a share that hangs or is stale is a warning, and the look ends', () => {
  const folder = mkdtempSync(`${tmpdir()}/shares-`)
  const shares = ['well nfs4', 'hangs\\040too cifs', 'hangs nfs', 'stale nfs4', 'denied nfs4']
  const mounts = [...shares, 'hangs-unasked fuse.sshfs'].map((one, i) => `nas:/${i} /mnt/${one} rw`)
  writeFileSync(`${folder}/mounts`, `${mounts.join('\n')}\n`)
  const stat = `#!/bin/sh
case $2 in
  /mnt/hangs*) exec tail -f /dev/null ;;
  /mnt/stale) echo 'stat: Stale file handle' >&2; exit 1 ;;
  /mnt/denied) echo 'stat: Permission denied' >&2; exit 1 ;;
esac`
  writeFileSync(`${folder}/stat`, stat, { mode: 0o755 })
  const script = LOOK.replace('PATH=', `PATH=${folder}:`)
    .replace('</proc/1', `<${folder}`)
    .replaceAll('/proc/mounts', `${folder}/mounts`)
    .replace('KILL 5', 'KILL 1')
    .replace(/^.*part (units|ports|mounts|containers)$/gm, ':')
  const output = execFileSync('sh', ['-c', script], { encoding: 'utf8', timeout: 20_000 })
  rmSync(folder, { recursive: true })
  assert.equal(
    found('guest.mount-missing', parseLook(output, 0), CONTAINER)
      .map((p) => `${p.severity} ${p.says}`)
      .sort(),
    ['hangs', 'hangs_too', 'stale'].map(
      (name) => `warn has a share that does not answer (/mnt/${name})`,
    ),
  )
})

test('a unit that systemd restarts forever is a problem, unless its runs end well', () => {
  const waiting = (result: string, restarts: number) => {
    const output = `== units
sonarr.service loaded activating
Type=simple
Result=${result}
NRestarts=${restarts}
ExecMainStatus=1
Id=sonarr.service
UnitFileState=enabled
ok\n== links\nok\n== end\n`
    return found('guest.unit-failed', parseLook(output, 0)).map((p) => [p.says, p.mayRepair])
  }
  assert.equal(waiting('exit-code', 40), [
    ['has a service in a restart loop (sonarr.service)', false],
  ])
  assert.equal([waiting('exit-code', 1), waiting('success', 40)], [[], []])
})

const volume = (mountpoint: string, type: string, used = 1000, name = mountpoint) => ({
  name,
  mountpoint,
  type,
  'total-bytes': 1000,
  'used-bytes': used,
})
const fullIn = (...volumes: unknown[]) =>
  found('guest.filesystem', parseAgentLook(volumes, 0)).map(
    ({ severity, detail }) => `${severity} ${detail}`,
  )

test('a full disk that the agent reports is an incident, but no disc, image or bind mount', () => {
  const discs = [volume('D:\\', 'CDFS'), volume('E:\\', 'UDF'), volume('System Reserved', 'NTFS')]
  assert.equal(fullIn(volume('C:\\', 'NTFS', 995), ...discs), ['crit C:\\'])
  const images = [volume('/', 'erofs'), volume('/snap/a', 'squashfs'), volume('/dev', 'devfs')]
  const data = ['/var/lib/docker', '/mnt/data'].map((path) => volume(path, 'ext4', 1000, 'sda8'))
  assert.equal(fullIn(...images, ...data), ['crit /mnt/data'])
  assert.equal(fullIn(null, 3, { mountpoint: '/', type: 'xfs' }, volume('/a', 'xfs', 2000)), [])
  assert.equal(fullIn(volume('C:\\<b> x', 'NTFS')), ['crit C:\\_b__x'])
})

test('what the agent cannot tell is unknown, and ends no incident', () => {
  const isOver = (answer: string, kind: string) =>
    judge(parseAgentLook(JSON.parse(answer), 0), VM).isOver({ kind, object: `guest/${VM}` })
  assert.ok(isOver('[]', 'guest.filesystem'))
  assert.not(isOver('[]', 'guest.unit-failed'))
  assert.not(isOver('{"error":{}}', 'guest.filesystem'))
})

test('a look tells a guest that refuses from one that is busy or silent', async () => {
  const said = (reply: object) => ({ code: 0, stdout: JSON.stringify(reply) })
  const obstacleOf = (
    kind: GuestRef['kind'],
    ran: object,
    other: object = said({ return: {} }),
  ) => {
    const exec = async (_: string, words: string[]) =>
      kind === 'lxc' || words.includes('exec') ? { stdout: '', stderr: '', ...ran } : other
    const guest = { kind, vmid: 100, node: 'pve' }
    return lookInto({ exec } as unknown as Ssh, guest, 0, new AbortController().signal)
  }
  const disabled = said({ error: { class: 'CommandNotFound', desc: 'has been disabled' } })
  const restarted = said({ error: { class: 'GenericError', desc: 'PID ld does not exist' } })
  const exit = (exitcode: number) => said({ return: { exited: true, exitcode } })
  assert.is(await obstacleOf('qemu', disabled), 'exec-disabled')
  assert.is(await obstacleOf('qemu', disabled, said({ return: 'frozen' })), 'frozen')
  assert.is(await obstacleOf('qemu', { code: SILENT }), 'agent-silent')
  assert.is(await obstacleOf('qemu', restarted), 'no-answer')
  assert.is(await obstacleOf('qemu', exit(75)), 'no-answer')
  assert.is(await obstacleOf('qemu', exit(1)), 'cannot-run')
  assert.is(await obstacleOf('qemu', exit(1), { code: SLOW }), 'no-answer')
  assert.is(await obstacleOf('lxc', { code: 127 }), 'cannot-run')
  assert.is(await obstacleOf('lxc', { code: 1 }), 'no-answer')
})

test.run()
