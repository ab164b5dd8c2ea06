/** Mounts by fstab under real systemd, in a container. A tmpfs plays the disk. */
import * as assert from 'uvu/assert'
import { fstabMounts } from '../../../lib/cluster/probes/commands/fstab-mounts.ts'
import { mountStart } from '../../../lib/tools/cures/mount-start.ts'
import { realNodeSuite } from '../../support/real-node.ts'

const { test, sh, ssh, prepare, cure } = realNodeSuite('a disk that is not mounted')

const path = '/media/my disk'
const FSTAB = String.raw`# none /media/comment tmpfs defaults
none /media/my\040disk/ tmpfs nofail 0 0
/dev/disk/by-id/gone /media/gone ext4 nofail 0 0
none /media/rare tmpfs noauto 0 0
none /media/later tmpfs noauto,x-systemd.automount 0 0
/dev/pve/swap none swap sw 0 0`

const readMount = async (at: string) =>
  fstabMounts
    .parse((await ssh.exec('pve', fstabMounts.script)).stdout)
    .find((mount) => mount.path === at)
const readKeepers = async (at = path) => (await readMount(at))?.keepers
const readState = async (at: string) => (await readMount(at))?.state

test('only what fstab mounts at boot counts, and a disk that is gone is refused', async () => {
  await sh(
    `printf '%s\\n' '${FSTAB}' >/etc/fstab; mkdir -p '${path}/dump'; systemctl daemon-reload`,
  )
  const { stdout } = await ssh.exec('pve', fstabMounts.script)
  assert.equal(
    fstabMounts.parse(stdout).map(({ state }) => state),
    ['off', 'idle', 'unmounted', 'absent'],
  )
  assert.match((await prepare(mountStart, { path: '/media/gone' })).whyNot, 'not connected')
  assert.ok((await prepare(mountStart, { path: '/media/rare' })).whyNot)
})

test('empty folders are no stray files', async () => {
  assert.is(await cure(mountStart, { path }), 'ok')
  assert.is(await sh(`systemctl stop '${path}'; ls /media`), 'my disk')
})

test('nothing is mounted over a backup that is being written', async () => {
  await sh(`systemd-run -u writer -p Type=exec -p 'StandardOutput=file:${path}/dump/a' sleep 600`)
  assert.match((await prepare(mountStart, { path })).whyNot, 'A program writes')
  await sh('systemctl stop writer')
})

test('nothing is mounted over another disk', async () => {
  await sh(`mount -t tmpfs none '${path}/dump'`)
  const { whyNot } = await prepare(mountStart, { path })
  await sh(`umount '${path}/dump'`)
  assert.match(whyNot, 'something is mounted below it')
})

test('nothing is mounted over the disk image of a running container', async () => {
  await sh(`mount -t tmpfs none /sys/block; mkdir -p /sys/block/loop0/loop
    echo '${path}/images/101/vm-101-disk-0.raw' >/sys/block/loop0/loop/backing_file`)
  const { whyNot } = await prepare(mountStart, { path })
  await sh('umount /sys/block')
  assert.ok(whyNot)
})

test('stray files move aside, and never over those of an earlier time', async () => {
  for (const text of ['one', 'two']) {
    await sh(`echo ${text} >'${path}/.hidden'`)
    assert.is((await prepare(mountStart, { path })).minimum?.tier, 'RED')
    assert.is(await cure(mountStart, { path }), 'ok')
    assert.is(await sh(`mountpoint -q '${path}'; systemctl stop '${path}'; ls -A '${path}'`), '')
  }
  assert.is(await sh(`cat /media/*.stray-*/.hidden /media/*.stray-*/dump/a | sort`), 'one\ntwo')
})

test('a unit that has bound the bare folder keeps it until its restart, and one in a sandbox does not', async () => {
  const keepers = [{ kind: 'unit', name: 'pages.service' }]
  await sh('systemd-run -u plain -p Type=exec sleep 600')
  assert.is(await readKeepers(), undefined)
  await sh(`mount --make-rshared /; mkdir '${path}/pages'; touch '${path}/pages/stray'
    systemd-run -u pages -p Type=exec -p 'BindPaths="${path}/pages":/opt' sleep 600
    systemd-run -u sandbox -p Type=exec -p PrivateMounts=yes sleep 600`)
  assert.equal(await readKeepers(), keepers)
  assert.is(await cure(mountStart, { path }), 'ok')
  assert.equal(await readKeepers(), keepers)
  await sh(`mkdir '${path}/pages'; systemctl restart pages`)
  assert.is(await readKeepers(), undefined)
  await sh(`systemctl stop plain pages sandbox '${path}'`)
})

test('a unit that works in the bare folder keeps it until its restart', async () => {
  // With WorkingDirectory, systemd would mount the disk first.
  await sh(`systemd-run -u worker -p Type=notify -p NotifyAccess=all env -C '${path}' sh -c 'systemd-notify --ready; sleep 600'
    mount '${path}'`)
  assert.equal(await readKeepers(), [{ kind: 'unit', name: 'worker.service' }])
  await sh('systemctl restart worker')
  assert.is(await readKeepers(), undefined)
  await sh(`systemctl stop worker '${path}'`)
})

test('a unit keeps a disk that has dropped out and is mounted anew', async () => {
  // A tmpfs counts as no disk.
  await sh(`echo 'none /media/usb ramfs nofail 0 0' >>/etc/fstab; mkdir /media/usb; mount /media/usb
    mkdir /media/usb/films; systemd-run -u films -p Type=exec -p BindPaths=/media/usb/films:/opt sleep 600`)
  assert.is(await readKeepers('/media/usb'), undefined)
  await sh('umount -l /media/usb; mount /media/usb; mkdir /media/usb/films')
  assert.equal(await readKeepers('/media/usb'), [{ kind: 'unit', name: 'films.service' }])
  await sh('systemctl restart films')
  assert.is(await readKeepers('/media/usb'), undefined)
  await sh('systemctl stop films')
})

test('an enabled mount unit counts like a line of fstab, also when it has not failed', async () => {
  const at = '/media/data'
  await sh(`printf '[Mount]\\nWhat=none\\nWhere=${at}\\nType=tmpfs\\n[Install]\\nWantedBy=multi-user.target\\n' >/etc/systemd/system/media-data.mount
    mkdir -p ${at}; systemctl daemon-reload`)
  assert.is(await readState(at), undefined)
  await sh('systemctl enable media-data.mount')
  assert.is(await readState(at), 'unmounted')
  assert.is(await cure(mountStart, { path: at }), 'ok')
  assert.is(await readState(at), 'mounted')
})

test('the state of a mount point that hangs is unknown', async () => {
  await sh(`echo 'kill -KILL $$' >/usr/local/bin/mountpoint; chmod +x /usr/local/bin/mountpoint`)
  const state = await readState(path)
  await sh('rm /usr/local/bin/mountpoint')
  assert.is(state, 'unknown')
})

test('a mount that fails moves nothing', async () => {
  await sh(`touch '${path}/kept'; sed -i s/nofail/nofial/ /etc/fstab; systemctl daemon-reload`)
  assert.is(await cure(mountStart, { path }), 'failed')
  assert.is(await sh(`ls '${path}'`), 'kept')
})

test.run()
