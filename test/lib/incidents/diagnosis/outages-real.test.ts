/** What real terminals, sshd, dpkg and systemd show of somebody's work. */

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { minutes } from '../../../../lib/base/clock.ts'
import { ACTIVITY, parseActivity } from '../../../../lib/cluster/inside/activity.ts'
import { parseLook } from '../../../../lib/cluster/inside/parse.ts'
import { LOOK } from '../../../../lib/cluster/inside/script.ts'
import { diagnoseDocker, diagnoseUpgradeStop } from '../../../../lib/incidents/diagnosis/needs.ts'
import {
  followActivity,
  judgeSighting,
  selectLongest,
} from '../../../../lib/incidents/diagnosis/presence/signs.ts'
import { noDocker, startDocker } from '../../../support/real-docker.ts'
import { suiteNeeding } from '../../../support/requirements.ts'
import { bootSystem, noSystemd } from '../../../support/systemd.ts'
import { until } from '../../../support/until.ts'

const test = suiteNeeding('signs of work with systemd', noSystemd())

/** `open` runs a program that reads the keys from /run/keys. `package` builds one with a unit and a postinst. */
const HELPERS = `open() { rm -f /run/keys; mkfifo /run/keys; systemd-run -qG -u person -E TERM=xterm -p KillSignal=KILL sh -c "exec $1 <>/run/keys >/dev/null"; }
unit() { printf '[Unit]\\n%s\\n[Service]\\nExecStart=sleep 999\\n[Install]\\nWantedBy=multi-user.target\\n' "$1"; }
package() {
  mkdir -p /run/$1/DEBIAN /run/$1/usr/lib/systemd/system; cd /run/$1
  unit >usr/lib/systemd/system/$1.service
  printf 'Package: %s\\nVersion: 1\\nArchitecture: all\\nMaintainer: x\\nDescription: x\\n' $1 >DEBIAN/control
  printf '#!/bin/sh\\n%s\\n' "$2" >DEBIAN/postinst; chmod 755 DEBIAN DEBIAN/postinst
  dpkg-deb -Znone -b . /run/$1.deb
}`

test.before(async (t) => {
  t.shared = mkdtempSync(join(tmpdir(), 'jarvis-work-'))
  writeFileSync(join(t.shared, 'activity'), ACTIVITY)
  writeFileSync(join(t.shared, 'look'), LOOK)
  t.system = await bootSystem(t.shared)
  t.sh = async (line) => (await t.system.sh(`${HELPERS}\n${line}`)).said
  t.runs = (name) => until(() => t.sh(`pgrep -x ${name}`), `${name} runs`)
  t.sign = async () => {
    const { code, said } = await t.system.sh('sh /mnt/activity')
    assert.is(code, 0, said)
    const sighting = followActivity(undefined, parseActivity(said, Date.now()), Date.now())
    return sighting && selectLongest(judgeSighting(sighting)).sign
  }
})
test.after.each(({ sh }) => sh('systemctl stop person'))
test.after(async ({ system, shared }) => {
  await system?.close()
  rmSync(shared, { recursive: true })
})

test('the stop of a failed unit leaves no trace', async ({ sh }) => {
  await sh('systemd-run -u broken false')
  await until(async () => (await sh('systemctl is-active broken')) === 'failed')
  const before = await sh('systemctl show broken | sort | grep -v ^Memory')
  assert.match(before, 'ActiveState=failed')
  assert.is(
    await sh('systemctl stop broken; systemctl show broken | sort | grep -v ^Memory'),
    before,
  )
})

test('a login over SSH counts while it is used or copies, and not once it is forgotten', async (t) => {
  const { sh, runs, sign } = t
  const forget = () => sh("touch -d '-1 hour' /dev/pts/[0-9]*")
  assert.is(await sign(), undefined)
  await sh(`mkdir -p /run/sshd; ssh-keygen -qt ed25519 -N '' -f /run/key
echo 'ProxyCommand /usr/sbin/sshd -i -f /dev/null -h /run/key -o AuthorizedKeysFile=/run/key.pub -o StrictModes=no' >/run/config
open 'ssh -tt -F /run/config -i /run/key -o StrictHostKeyChecking=no guest'`)
  await runs('bash')
  assert.is(await sign(), 'shell')
  await forget()
  assert.is(await sign(), undefined)
  for (const [name, line, expected] of [
    ['top', 'top -d 0.5', undefined],
    ['tail', 'tail -f /var/log/dpkg.log', undefined],
    ['cat', 'cat', undefined],
    ['dd', 'sleep 99 | dd of=/run/copy', 'command'],
    [
      'perl',
      `perl -e "print 1 x 1e5 and select undef, undef, undef, 0.1 for 1..999" >/dev/null`,
      'command',
    ],
  ]) {
    await sh(`echo '${line}' >/run/keys`)
    await runs(name)
    assert.ok(await sign(), line)
    await forget()
    assert.is(await sign(), expected, line)
    await sh("printf '\\003' >/run/keys")
    await until(async () => !(await sh(`pgrep -x ${name}`)))
  }
})

test('a shell that enters from the host counts, although its terminal has no name inside', async (t) => {
  const enter = `nsenter --all --target=${t.system.pid} bash`
  const shell = spawn('script', ['-qc', enter, '/dev/null'], {
    stdio: ['pipe', 'ignore', 'ignore'],
  })
  const ended = once(shell, 'exit')
  try {
    await t.runs('bash')
    assert.is(await t.sign(), 'shell')
  } finally {
    shell.stdin.end('exit\n')
    await ended
  }
  assert.is(await t.sign(), undefined)
})

test('a getty does not count, and a console with autologin only from its first key', async (t) => {
  const { sh, runs, sign } = t
  await sh(`open 'script -qc "exec agetty -" /dev/null'`)
  await runs('agetty')
  assert.is(await sign(), undefined)
  await sh(`systemctl stop person; open 'script -qc "exec bash" /dev/null'`)
  await runs('bash')
  assert.is(await sign(), undefined)
  await until(async () => {
    await sh('touch -d "-1 min" /dev/pts/[0-9]*; echo >/run/keys')
    return (await sign()) === 'shell'
  })
})

test('dpkg counts while it runs, and the idle daemon of unattended-upgrades does not', async (t) => {
  const { sh, runs, sign } = t
  const daemon = '/usr/bin/unattended-upgrade-shutdown'
  await sh(`cp /usr/bin/perl ${daemon}; systemd-run ${daemon} -e sleep`)
  await runs('unattended-upgr')
  assert.is(await sign(), undefined)
  await sh(`package slow 'read answer'; open 'dpkg -i /run/slow.deb'`)
  await runs('dpkg')
  assert.is(await sign(), 'packages')
  assert.ok(parseLook(`${await sh('sh /mnt/look unit:slow.service')}\n`, 0).examined.isInstalling)
  await sh('echo >/run/keys')
  await until(async () => (await sign()) === undefined)
})

test('only the upgrade that has stopped a unit explains its stop', async ({ sh }) => {
  const diagnose = async () => {
    const inside = parseLook(`${await sh('sh /mnt/look unit:docker.service')}\n`, minutes(999))
    const docker = { kind: 'unit', name: 'docker.service' }
    return [diagnoseUpgradeStop(inside, docker)?.reason, diagnoseDocker(inside).reason]
  }
  await sh(`package containerd 'systemctl stop containerd; systemctl start containerd'; package other :
dpkg -i /run/containerd.deb /run/other.deb
unit 'Requires=containerd.service\nAfter=containerd.service' >/etc/systemd/system/docker.service
systemctl enable --now docker; dpkg -i /run/other.deb; systemctl stop docker`)
  const stoppedAt = await sh('date +%s')
  assert.equal(await diagnose(), [undefined, 'no-docker'])
  await until(async () => (await sh('date +%s')) > stoppedAt)
  await sh('dpkg -i /run/containerd.deb')
  assert.equal(await diagnose(), [undefined, 'no-docker'])
  await sh('systemctl start docker; dpkg -i /run/containerd.deb')
  assert.equal(await diagnose(), ['stopped-by-upgrade', 'docker-not-back'])
})

test.run()

const withDocker = suiteNeeding('signs of work with Docker', noDocker())

withDocker('the terminal of a container does not count, even with fresh input', async () => {
  const docker = await startDocker()
  try {
    writeFileSync(join(docker.home, 'activity'), ACTIVITY)
    await docker.sh(
      'publish app:1 :; docker run -dit --name app --network none 127.0.0.1:5000/app:1 sh',
    )
    const said = await docker.sh(`input=/proc/$(docker inspect -f '{{.State.Pid}}' app)/fd/0
readlink $input; touch -d '+5 sec' $input; sh activity`)
    assert.match(said, /^\/dev\/pts\/\d+\s*$/)
  } finally {
    await docker.close()
  }
})

withDocker.run()
