/** The upgrade to Debian 13 with the real apt and dpkg, and a repository of a few packages. */
import * as assert from 'uvu/assert'
import { downloadRelease, installRelease } from '../../../../lib/jobs/updates/release/run.ts'
import { openAptRoot } from '../../../support/apt-root.ts'
import { missing, suiteNeeding } from '../../../support/requirements.ts'

const test = suiteNeeding('the next release with the real apt', missing('/usr/bin/apt-get'))
const GUEST = { ref: { node: 'pve', kind: 'lxc', vmid: 100 }, label: 'web', run: 'install' }
const FOLDERS_OF_GUEST = /(?<=[\s="'>])\/(?:etc|var|opt|srv|root|home|usr\/local)\b/g
const PHP = ['php8.2-fpm 1', 'Section: php', '/lib/systemd/system/php8.2-fpm.service [Service]']

const baseFiles = (version: number, ...more: string[]) => [
  `base-files ${version}`,
  `/etc/os-release ID=debian\nVERSION_ID="${Math.floor(version)}"\n`,
  ...more,
]

let apt: ReturnType<typeof openAptRoot>

/** A unit of systemd would lose the variables that keep apt in its folder. */
const exec = async (_: string, words: string[]) => {
  const [script, ...args] = words.slice(words.indexOf('-c') + 1)
  const local = script.replace(FOLDERS_OF_GUEST, `${apt.root}$&`).replaceAll('systemd-run', 'false')
  return apt.sh(local, ...args)
}
const proxmox = {
  guests: { config: async () => ({ all: { features: 'nesting=1' } }) },
}
const getSite = () => ({ ...apt.site, ssh: { exec }, proxmox })
const download = () => downloadRelease(getSite(), apt.newStep(), GUEST)
const install = () => installRelease(getSite(), apt.newStep(), GUEST, async () => {})

const setActiveUnit = (unit: string): void =>
  apt.write('usr/local/sbin/systemctl', `#!/bin/sh\necho "$*" | grep -oF ${unit}`, 0o755)
const readState = (): string =>
  apt.sh(
    'find etc var/lib/dpkg/status var/lib/apt/lists -type f ! -name lock -exec md5sum {} + | sort',
  ).stdout

const assertRefused = async (words: string | RegExp): Promise<void> => {
  const before = readState()
  const refusal = await download().catch((error) => error)
  assert.is(refusal?.kind, 'conflict')
  assert.match(refusal.message, words)
  assert.is(readState(), before)
}

test.before.each(() => {
  apt = openAptRoot()
  apt.install([
    baseFiles(12),
    ['pve-container 5.3.1'],
    ['libssl3 1', 'Section: libs'],
    ['web 1', 'Depends: libssl3'],
  ])
  apt.publish('bookworm', [baseFiles(12.1)])
  apt.publish('trixie', [
    baseFiles(13, 'Essential: yes', 'Breaks: php8.2-fpm'),
    ['libssl3t64 2', 'Provides: libssl3', 'Replaces: libssl3', 'Breaks: libssl3 (<< 2)'],
    ['web 2', 'Depends: libssl3t64'],
  ])
  apt.sh(
    'mkdir mirror; cp -r bookworm/* mirror; cp -r trixie/* mirror; rm etc/apt/sources.list.d/*',
  )
  apt.write(
    'etc/apt/sources.list',
    `deb [arch=all trusted=yes] copy:${apt.root}/mirror bookworm main\n`,
  )
  setActiveUnit('web.service')
})
test.after.each(() => apt.remove())

test('the download changes nothing, and the installation brings Debian 13', async () => {
  apt.install([PHP])
  apt.sh('apt-mark auto php8.2-fpm; mkdir etc/sysctl.d')
  apt.write('etc/sysctl.conf', 'net.ipv4.ip_forward=1\n')
  apt.write('opt/own/.venv/pyvenv.cfg', 'home = /opt/python/bin\n')
  apt.write('usr/local/lib/python3.11/dist-packages/pip-25.0.dist-info/RECORD', '')
  const before = readState()
  await download()
  assert.is(readState(), before)
  assert.is(await install(), undefined)
  assert.is(
    apt.sh('dpkg-query -W').stdout,
    'base-files\t13\nlibssl3t64\t2\npve-container\t5.3.1\nweb\t2\n',
  )
  assert.match(apt.sh('cat etc/apt/sources.list etc/sysctl.d/*').stdout, / trixie main\nnet\.ipv4/)
})

test('a package that was installed by hand, or whose unit runs, is not removed', async () => {
  apt.install([PHP])
  await assertRefused('would remove php8.2-fpm.')
  apt.sh('apt-mark auto php8.2-fpm')
  setActiveUnit('php8.2-fpm.service')
  await assertRefused('would remove php8.2-fpm.')
})

test('such a package also stops the installation if it came after the download', async () => {
  await download()
  apt.install([PHP])
  const before = readState()
  assert.equal([(await install())?.isUnchanged, readState()], [true, before])
})

test('modules from pip and environments of the old Python stop the upgrade', async () => {
  apt.write('usr/local/lib/python3.11/dist-packages/deluge-2.1.dist-info/RECORD', '')
  await assertRefused('deluge from pip')
  apt.write('root/.local/pipx/venvs/app/pyvenv.cfg', 'home = /usr/bin\n')
  await assertRefused('pipx/venvs/app')
})

test('an appliance is left to its own procedure, but its client is no obstacle', async () => {
  apt.install([['proxmox-backup-client 3']])
  await download()
  apt.install([['proxmox-backup-server 3']])
  await assertRefused('Upgrade from 3 to 4')
  apt.install([['openmediavault 7']])
  await assertRefused('omv-release-upgrade')
})

test('a repository without the next release leaves the guest as it was', async () => {
  apt.sh('rm -r mirror/dists/trixie')
  await assertRefused('the download failed')
})

test.run()
