/** The boot checks beside the real kernel, mount and ip, in namespaces of their own. test/apps also boots its edits. */
import { execFileSync, spawnSync } from 'node:child_process'
import * as assert from 'uvu/assert'
import { buildBootChecks, describeRemark } from '../../../lib/cluster/boot/checks.ts'
import type { BootPart } from '../../../lib/cluster/boot/types.ts'
import { connectedBridges } from '../../../lib/cluster/probes/commands/bridges.ts'
import { suiteNeeding } from '../../support/requirements.ts'

const BRIDGE = `ip link add vmbr0 up type bridge; ip link add nic0 up master vmbr0 type veth peer name far
ip link set far up; ip address add 192.0.2.2/24 dev vmbr0; ip route add default via 192.0.2.1`
const OWN_FILES = `mount -t tmpfs none /mnt; mkdir /mnt/upper /mnt/work /mnt/disk
mount -t overlay -o lowerdir=/etc,upperdir=/mnt/upper,workdir=/mnt/work none /etc
mount -t tmpfs none /usr/local/sbin; ln -s /bin/true /usr/local/sbin/ifquery; mkdir -p /etc/network/own`

const toArgs = (commands: string): string[] => [
  '-mn',
  'sh',
  '-ec',
  `${OWN_FILES}\n${BRIDGE}\n${commands}`,
]
const test = suiteNeeding(
  'boot checks beside real programs',
  spawnSync('unshare', toArgs('losetup -f; command -v mkfs.ext4')).status === 0
    ? undefined
    : 'root, namespaces, ip and loop devices',
)

const runAfter = (commands: string, script: string): string =>
  execFileSync('unshare', [...toArgs(`${commands}\nsh -c "$0"`), script], { encoding: 'utf8' })

const check = (part: BootPart, commands: string): string[] => {
  const { script, parse } = buildBootChecks(undefined, [part])
  return parse(runAfter(commands, script)).remarks.map((one) => `${one.is}: ${describeRemark(one)}`)
}

const checkFstab = (lines: string): string[] =>
  check(
    'mounts',
    `mkfs.ext4 -q /mnt/image 8M >/dev/null; mount /mnt/image /mnt/disk
disk=$(findmnt -no SOURCE /mnt/disk); echo "${lines}" > /etc/fstab`,
  )

test('a required mount needs its disk, its type and options that the kernel knows', () => {
  const faults = {
    '$disk /mnt/disk ext4 defaults,nofial 0 2': 'option that the kernel rejects',
    '$disk / ext4 errors=remount-r0 0 1': 'option that the kernel rejects',
    '$disk /mnt/disk xfs defaults 0 2': 'file system type',
    '$disk /mnt/my disk ext4 defaults 0 2': 'does not know',
    '/mnt/a:/mnt/b /mnt/pool fuse.nomergerfs defaults 0 0': 'does not know',
    'UUID=1111-2222 /mnt/usb ext4 defaults, nofail 0 2': 'not there',
    '/dev/sdzz1 /mnt/usb ext4 defaults 0 2': 'not there',
  }
  for (const [line, said] of Object.entries(faults))
    assert.match(
      checkFstab(`# disks\n${line}`).join(),
      new RegExp(`^fault: .*${said}.*line 2 of`),
      line,
    )
})

test('shares, optional disks and good options raise nothing', () => {
  const lines = `$disk /mnt/disk/ ext4 rw,users,acl,discard,commit=60,x-systemd.device-timeout=5 0 2
UUID=1111-2222 /mnt/usb ext4 nofail 0 2
/dev/sdzz2 none swap sw 0 0
nas:/a /mnt/a nfs4 hard 0 0
//nas/b /mnt/b cifs password=Medlar 0 0
/mnt/a/c /mnt/c none bind 0 0
tmpfs /mnt/d tmpfs size=10%,mode=1777 0 0`
  assert.equal(checkFstab(lines), [])
})

test('the usual options of a root on btrfs or xfs are no fault', () => {
  for (const rest of ['btrfs subvol=@,compress=zstd:1,space_cache=v2', 'xfs inode64,pquota'])
    assert.not.match(checkFstab(`$disk / ${rest} 0 1`).join(), 'fault')
})

test('an image on another disk is not touched, and is told as unchecked', () => {
  assert.equal(checkFstab('/mnt/disk/gone.img /mnt/e ext4 loop 0 0'), ['gap: the mount of /mnt/e'])
})

const writeNetwork = (port: string): string => `cd /etc/network; echo 'source own/*' > interfaces
printf 'auto vmbr0\\niface vmbr0\\n address 192.0.2.2/24\\n gateway 192.0.2.1\\n bridge_ports ${port}\\n wpa-psk Medlar\\n' > own/lan`

test('a fault is found in an included file and in a pending one, and no password is read', () => {
  assert.equal(check('network', writeNetwork('nic0')), [])
  assert.equal(check('network', writeNetwork('nic1')), [
    'fault: vmbr0 needs nic1, which will not exist (line 5 of /etc/network/own/lan)',
  ])
  const pending = `${writeNetwork('nic0')}; sed 1d own/lan > interfaces.new`
  assert.match(check('network', pending).join(), /^fault: no "auto".*interfaces\.new/)
  assert.not.match(runAfter(pending, buildBootChecks(undefined, ['network']).script), 'Medlar')
})

test('a program that fails leaves a gap, and no fault', () => {
  const broken = `${writeNetwork('nic1')}; ln -s /bin/false /usr/local/sbin/ip`
  assert.equal(check('network', broken), ['gap: its network configuration'])
})

test('an initrd that takes too long to unpack is unread, so its fault does not count as fixed', () => {
  const { script, parse } = buildBootChecks('9.9', ['initrd'])
  const slow = `mount -t tmpfs none /boot; echo a | tee /boot/vmlinuz-9.9 >/boot/initrd.img-9.9
printf '#!/bin/sh\\nexit 124' >/usr/local/sbin/lsinitramfs; chmod +x /usr/local/sbin/lsinitramfs`
  assert.equal(parse(runAfter(slow, script)).unread, ['initrd'])
})

test('a disk that does not answer makes its part late, so its fault does not count as fixed', () => {
  const { script, parse } = buildBootChecks(undefined, ['mounts'])
  const fstab = 'echo /dev/null /mnt/e ext4 defaults 0 0 >/etc/fstab'
  assert.equal(parse(runAfter(fstab, script)).late, [])
  const killed = `printf '#!/bin/sh\\nkill -9 $$' | install /dev/stdin /usr/local/sbin/udevadm`
  assert.equal(parse(runAfter(`${fstab}\n${killed}`, script)).late, ['mounts'])
})

test('files that lie hidden below /etc/pve are a fault, and its own files are none', () => {
  const bare = 'ln -s /bin/true /usr/local/sbin/systemctl; mkdir -p /etc/pve'
  const mounted = 'mount -t tmpfs none /etc/pve; touch /etc/pve/storage.cfg'
  assert.equal(check('units', `${bare}; ${mounted}`), [])
  assert.match(check('units', `${bare}; mkdir /etc/pve/lxc; ${mounted}`).join(), /^fault: .*pve/)
})

test('a bridge with only the ports of guests has no card', () => {
  const second = 'ip link add vmbr1 type bridge; ip link add veth101i0 master vmbr1 type veth'
  assert.equal(connectedBridges.parse(runAfter(second, connectedBridges.script)), ['vmbr0'])
})

test.run()
