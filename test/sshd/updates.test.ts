/** The scripts of an update against real apt, dpkg and systemd, with packages from a local repository. */
import * as assert from 'uvu/assert'
import { systemClock } from '../../lib/base/clock.ts'
import { newRunName } from '../../lib/jobs/steps/detached.ts'
import { download, install, refreshWaiting } from '../../lib/jobs/updates/manager.ts'
import { readNeedsReboot, restartOldCode } from '../../lib/jobs/updates/old-code.ts'
import { describePackage, type Package } from '../../lib/jobs/updates/packages.ts'
import { missing, suiteNeeding } from '../support/requirements.ts'
import { until } from '../support/until.ts'
import { type RealGuest, startGuest } from './guest.ts'
import { noSshd } from './servers.ts'
import { noSystemd } from './systemd.ts'

const real = suiteNeeding(
  'updates with real apt and systemd',
  noSshd() ?? noSystemd() ?? missing('apt-get'),
)

const ref = { vmid: 300, node: 'pve', kind: 'lxc' }
let guest: RealGuest
const exec = async (_: string, words: string[]) => guest.run(words.slice(words.indexOf('sh')))
const site = { ssh: { exec }, clock: systemClock }
const newStep = (saved?: object) => {
  const step = {
    saved,
    signal: new AbortController().signal,
    log() {},
    save: (now: object) => Object.assign(step, { saved: now }),
  }
  return step
}

/** `publish SUITE NAME VERSION [FIELD]` packs what is in /tmp/NAME. The library is a copy of libm. */
const TOOLS = `set -e
publish() {
  mkdir -p /tmp/$2/DEBIAN /mnt/$1; cd /mnt/$1
  printf 'Package: %s\\nVersion: %s\\nArchitecture: all\\nMaintainer: t\\nDescription: t\\n%b' $2 $3 "\${4:+$4\\n}" >/tmp/$2/DEBIAN/control
  dpkg-deb -Znone -b /tmp/$2 $2_$3.deb >/dev/null
  { cat /tmp/$2/DEBIAN/control; echo "Filename: ./$2_$3.deb"; stat -c 'Size: %s' $2_$3.deb
    echo "SHA256: $(sha256sum <$2_$3.deb | cut -c-64)"; echo; } >>Packages
  printf 'Origin: Test\\nSuite: %s\\nDate: %s\\nSHA256:\\n %s %s Packages\\n' $1 "$(date -Ru)" $(sha256sum <Packages | cut -c-64) $(stat -c %s Packages) >Release
  echo "deb [trusted=yes] copy:/mnt/$1 ./" >/etc/apt/sources.list.d/$1.list
}
unit() {
  mkdir -p /tmp/$1/usr/lib/systemd/system
  printf '[Service]\\nType=exec\\nStandardOutput=null\\n%b\\n' "$3" >/tmp/$1/usr/lib/systemd/system/$2.service
}
`
const sh = (script: string): string => {
  const { code, stdout, stderr } = guest.run(['sh', '-c', TOOLS + script])
  assert.is(code, 0, stderr)
  return stdout.trim()
}
const waiting = async (...names: string[]): Promise<Package[]> =>
  (await refreshWaiting(site, ref, 'web')).packages.filter(({ name }) => names.includes(name))
const update = async (wanted: Package[]): Promise<string[]> => {
  const packages = await download(site, newStep(), ref, 'web', wanted, { isSubset: true })
  assert.not.ok(
    await install(site, newStep(), ref, { run: newRunName(), packages }, async () => {}),
  )
  return packages.map(describePackage)
}
const pidsOf = (units: string): string => sh(`systemctl show -P MainPID ${units}`)

real.before(async () => {
  guest = await startGuest()
  sh(`mkdir -p /etc/apt/sources.list.d /tmp/libdemo/usr/lib /tmp/script/usr/bin
cp /usr/lib/*/libm.so.6 /tmp/libdemo/usr/lib/libdemo.so
uses='Environment=LD_PRELOAD=/usr/lib/libdemo.so\\nExecStart=/bin/sleep 1000'
unit web web "$uses\\nExecStartPre=/bin/test ! -e /usr/lib/bad"
unit web docker "$uses"
unit web getty@tty1 "$uses"
unit web nested 'ExecStart=/usr/bin/unshare --pid --fork env LD_PRELOAD=/usr/lib/libdemo.so sleep 1000'
unit web sessions 'KillMode=process\\nExecStart=/bin/sh -c "LD_PRELOAD=/usr/lib/libdemo.so sleep 1000 & exec sleep 1000"'
unit web unpacked 'ExecStartPre=/bin/cp /bin/sleep /tmp/sleep\\nExecStart=/tmp/sleep 1000\\nExecStartPost=/bin/rm /tmp/sleep'
unit web script 'ExecStart=/bin/sh /usr/bin/demo-script'
echo 'sleep 1000' >/tmp/script/usr/bin/demo-script
for name in libdemo script other; do publish stable $name 1; done
publish stable web 1 'Depends: libdemo'
apt-get update; apt-get -y install web script other
systemctl daemon-reload; systemctl start web docker getty@tty1 nested sessions unpacked script`)
})
real.after(() => guest?.stop())

real('a security update is installed alone, and only services with old code restart', async () => {
  assert.is(await readNeedsReboot(site, ref), undefined)
  sh(
    `publish stable-security libdemo 2 'Depends: libnew'; publish stable libnew 1; publish stable other 2`,
  )
  const security = (await waiting('libdemo', 'other')).filter(({ isSecurity }) => isSecurity)
  assert.equal(await update(security), ['libdemo 1 -> 2', 'libnew 1 (new)'])
  assert.is(sh('apt-mark showauto'), 'libdemo\nlibnew')
  assert.equal((await waiting('libdemo', 'other')).map(describePackage), ['other 1 -> 2'])

  const others = 'docker getty@tty1 nested sessions unpacked script dbus probe'
  const [before, step] = [pidsOf(others), newStep()]
  const needsReboot = 'docker.service still runs old code'
  const expected = { restarted: ['web.service'], failure: undefined, needsReboot }
  assert.equal(await restartOldCode(site, step, ref), expected)
  const web = pidsOf('web')
  assert.equal(await restartOldCode(site, newStep(step.saved), ref), expected)
  assert.equal([pidsOf('web'), pidsOf(others)], [web, before])
  assert.is(await readNeedsReboot(site, ref), needsReboot)
})

real('an interpreted program restarts, and a service that no longer starts is named', async () => {
  const second = sh('date +%s')
  await until(() => sh('date +%s') !== second)
  sh('touch /tmp/libdemo/usr/lib/bad; publish stable libdemo 3; publish stable script 2')
  await update(await waiting('libdemo', 'script'))
  const { restarted, failure } = await restartOldCode(site, newStep(), ref)
  assert.equal([restarted, failure], [['script.service'], 'web.service did not start again'])
})

real('a subset that needs another upgrade or a removal is refused', async () => {
  sh(`publish stable script 3 'Depends: other (>= 2)'`)
  assert.match(await update(await waiting('script')).catch(String), 'also install other 2')
  sh(`publish stable script 4 'Conflicts: other'; apt-get update`)
  const wanted = [{ name: 'script', from: '2', to: '4' }]
  assert.match(await update(wanted).catch(String), 'would remove other')
})

real('a virtual machine needs a reboot for a kernel, and any guest if a package asks', async () => {
  sh('systemctl stop docker; touch /boot/vmlinuz-9')
  assert.is(await readNeedsReboot(site, ref), undefined)
  const agent = async (_: string, words: string[]) => {
    const [script = '', ...args] = words.slice(words.indexOf('exec') + 1)
    const { stdout } = guest.run(['sh', '-c', script, ...args])
    const result = { exited: true, exitcode: 0, 'out-data': btoa(stdout) }
    return { code: 0, stdout: JSON.stringify({ return: result }) }
  }
  const vm = { ...ref, kind: 'qemu' }
  assert.is(await readNeedsReboot({ ssh: { exec: agent } }, vm), 'its kernel is new')
  sh('touch /run/reboot-required')
  assert.match(await readNeedsReboot(site, ref), 'asks for a reboot')
})

real('a repository that is down is named', async () => {
  sh('rm -r /mnt/stable-security')
  const { broken } = await refreshWaiting(site, ref, 'web')
  assert.match(broken[0].name, 'stable-security')
})

real.run()
