/** The scripts of an update beside the real apt and dpkg. */

import { existsSync } from 'node:fs'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { buildBootChecks } from '../../../../lib/cluster/boot/checks.ts'
import { securityUpdates } from '../../../../lib/incidents/problems/subjects/updates.ts'
import { describeLeftovers } from '../../../../lib/jobs/updates/leftovers.ts'
import { download, install, leftBy, refreshWaiting } from '../../../../lib/jobs/updates/manager.ts'
import { describeBoot } from '../../../../lib/jobs/updates/node-boot.ts'
import { WAITING } from '../../../../lib/jobs/updates/scripts.ts'
import { openAptRoot } from '../../../support/apt-root.ts'

const real = suite('beside the real apt')
const test = ['apt', 'gpg'].every((name) => existsSync(`/usr/bin/${name}`)) ? real : real.skip
const GUEST = { node: 'pve', kind: 'lxc', vmid: 100 }

let apt: ReturnType<typeof openAptRoot>
real.before.each(() => {
  apt = openAptRoot()
})
real.after.each(() => apt.remove())

const installed = (names: string) => names.split(' ').map((name) => [`${name} 1.0`])
const reasonsOf = ({ kept }) => Object.fromEntries(kept.map(({ name, reason }) => [name, reason]))

/** Also proves that what it leaves is what apt still lists. */
const update = async (wanted?) => {
  const step = apt.newStep()
  const packages = await download(apt.site, step, GUEST, 'web', wanted, { isSubset: !!wanted })
  const what = { run: 'install', packages }
  assert.is(await install(apt.site, apt.newStep(), GUEST, what, async () => {}), undefined)
  const left = leftBy(step, '')
  assert.equal(
    left.kept.map(({ name }) => name),
    apt.sh('apt list --upgradable').stdout.match(/^[\w-]+(?=\/)/gm),
  )
  return { names: packages.map(({ name }) => name), left }
}

test('each newer version is installed or named, and a fix stays one under a later update', async () => {
  apt.install([
    ...installed('ssl fixed codec6 held phased unmet'),
    ['media 1.0', 'Depends: codec6'],
  ])
  apt.publish('stable-security', [
    ['ssl 1.1'],
    ['fixed 1.0'],
    ['media 2', 'Depends: codec7'],
    ['codec7 1', 'Conflicts: codec6'],
  ])
  apt.publish('stable', [
    ['ssl 1.2'],
    ['fixed 1.1'],
    ['held 2'],
    ['phased 2', 'Phased-Update-Percentage: 0'],
    ['unmet 2', 'Depends: absent'],
  ])
  apt.sh('apt-mark hold held')
  const { packages } = await refreshWaiting(apt.site, GUEST, 'web')
  assert.is(securityUpdates.parse(apt.sh(securityUpdates.script).stdout), 2)
  const { names, left } = await update(packages.filter(({ isSecurity }) => isSecurity))
  assert.equal(names, ['ssl'])
  assert.equal(reasonsOf(left), {
    fixed: 'not-chosen',
    held: 'held',
    media: 'removal',
    phased: 'phased',
    unmet: 'dependencies',
  })
  assert.is(
    describeLeftovers(left)[0],
    'media 2 (security) is kept back, because the update would remove codec6. If you agree, run "apt install media".',
  )
})

test('an expired key, a changed label and a dead repository block no other', async () => {
  apt.install(installed('ssl vendor plugin pinned'))
  apt.write('etc/apt/preferences', 'Package: pinned\nPin: version 1.0\nPin-Priority: 1001\n')
  apt.publish('dead', [['vendor 2'], ['ssl 1.1']])
  apt.publish('label', [['other 1']])
  apt.sh('apt-get update && rm -r dead')
  apt.publish('label', [['other 2']], { label: 'new' })
  apt.publish('key', [['ssl 9']], { trust: `signed-by=${apt.root}/key.gpg` })
  apt.sh(`export GNUPGHOME=$PWD; gpg='gpg --batch --faked-system-time 20240101T000000! --passphrase='
$gpg --quick-gen-key vendor ed25519 sign never
gpg --batch -o key/dists/key/InRelease --clearsign key/dists/key/Release
$gpg --faked-system-time 20240102T000000! --quick-set-expire $(gpg -k --with-colons | awk -F: '/^fpr/ { print $10 }') 1d
gpg --export >key.gpg; gpgconf --kill gpg-agent`)
  assert.match(
    await refreshWaiting(apt.site, GUEST, 'web').catch(String),
    'cannot be refreshed: The repository',
  )

  apt.publish('stable-security', [
    ['ssl 1.1'],
    ['pinned 2'],
    ['plugin 2', 'Depends: vendor (>= 2)'],
  ])
  const { names, left } = await update()
  assert.equal([names, reasonsOf(left)], [['ssl'], { plugin: 'kept-back', vendor: 'repository' }])
  assert.equal(left.broken.map(({ name, cause }) => `${name.split(' ')[1]} ${cause}`).sort(), [
    'dead gone',
    'key key-expired',
    'label changed',
  ])
})

test('the password in the address of a repository is never shown', async () => {
  const { stdout } = apt.sh(
    `timeout() { echo "$error"; return 100; }; error=$3; exec 2>&1\n${WAITING}`,
    'sh',
    'guest',
    'refresh',
    // As apt 3.0.4 prints it.
    'E: Release file for http://u:secret@mirror/debian/dists/old/InRelease is expired (invalid since 44s).',
  )
  assert.match(stdout, 'broken http://mirror/debian old ')
  assert.not.match(stdout, 'secret')
})

test('a node is ready to boot only with all packages configured and an initrd for its next kernel', async () => {
  const whyNot = async () => {
    const { script, parse } = buildBootChecks(undefined, ['packages', 'initrd'])
    return describeBoot('pve', parse((await apt.site.ssh.exec('pve', script)).stdout)).whyNot
  }
  for (const file of ['vmlinuz-6.1-pve', 'initrd.img-6.1-pve', 'vmlinuz-6.2-pve'])
    apt.write(`boot/${file}`, 'x')
  apt.install([['kernel 6.2']], `test -e ${apt.root}/fixed`)
  // As dkms 3.2.2 writes it.
  apt.write(
    'var/lib/dkms/sriov/1.0/build/make.log',
    'DKMS (dkms-3.2.2) make.log for sriov/1.0 for kernel 6.2-pve (x86_64)\n',
  )
  assert.match(
    await whyNot(),
    /not configured kernel, and kernel 6.2-pve has no initrd.*module sriov/,
  )
  apt.sh('touch fixed; rm -r var/lib/dkms; apt-get -y -f install')
  assert.match(await whyNot(), /boot: kernel 6.2-pve has no initrd.*update-initramfs/)
  apt.write('etc/kernel/proxmox-boot-pin', '6.1-pve\n')
  assert.is(await whyNot(), undefined)
})

real.run()
