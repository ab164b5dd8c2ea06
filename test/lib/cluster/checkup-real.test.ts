/** The check-up under real systemd. The daemons are stand-ins, which print the errors of Proxmox VE 9.2. */
import * as assert from 'uvu/assert'
import { parseCheckup } from '../../../lib/cluster/probes/checkup/parse.ts'
import { CHECKUP } from '../../../lib/cluster/probes/checkup/script.ts'
import { createWebFileJudge } from '../../../lib/cluster/probes/checkup/web-files.ts'
import { serviceStart } from '../../../lib/tools/cures/service-start.ts'
import { sshKeyCopy } from '../../../lib/tools/cures/spare-key.ts'
import { OWN_KEY, realNodeSuite } from '../../support/real-node.ts'

const { test, sh, ssh, prepare, cure } = realNodeSuite('the check-up of a real system')

const SET_UP = `systemctl is-system-running --wait || true
mkdir -p /etc/pve/own /etc/pve/priv /etc/corosync; cd /etc/systemd/system
echo "192.0.2.1 $(uname -n)" >/etc/hosts
openssl genpkey -algorithm ed25519 -out /etc/pve/own/pve-ssl.key; openssl req -x509 -subj /CN=pve -key /etc/pve/own/pve-ssl.key -out /etc/pve/own/pve-ssl.pem
for unit in pve-cluster pveproxy pvescheduler; do
  printf '[Install]\\nWantedBy=multi-user.target\\n[Unit]\\nStartLimitIntervalSec=0\\n[Service]\\nExecStart=sleep infinity\\n' >$unit.service
done
printf 'ExecStartPre=sh /root/pmxcfs\\nExecStopPost=rm -f /etc/pve/local\\n' >>pve-cluster.service
echo 'grep -q 192 /etc/hosts || { echo "[main] crit: Unable to resolve node name"; journalctl --sync; exit 1; }; ln -s own /etc/pve/local' >/root/pmxcfs
systemctl enable --now pve-cluster pveproxy pvescheduler`

const readOutput = async (depth: string) =>
  (await ssh.exec('pve', ['sh', '-c', CHECKUP, 'sh', depth])).stdout
const readFaults = async (depth = 'silent') => parseCheckup(await readOutput(depth)).faults
const listFaults = async (depth?: string) =>
  (await readFaults(depth)).map(({ cause, subject }) => `${cause} ${subject}`)

test('a node that is well has no fault, and a frozen daemon is one', async () => {
  await sh(SET_UP)
  assert.equal(await listFaults(), [])
  await sh('systemctl kill -s STOP pvescheduler')
  assert.equal(await listFaults('routine'), ['frozen pvescheduler'])
  await sh('systemctl kill -s CONT pvescheduler')
})

test('a pvescheduler that has ended is told from one that was stopped', async () => {
  const findEnded = async (end: string) => {
    await sh(`${end}; while systemctl -q is-active pvescheduler; do sleep 0.1; done`)
    const faults = await readFaults()
    await sh('systemctl start pvescheduler')
    return faults.map(({ cause, hasEnded }) => `${cause} ${hasEnded}`)
  }
  assert.equal(await findEnded('systemctl stop pvescheduler'), ['stopped undefined'])
  assert.equal(await findEnded('systemctl kill pvescheduler'), ['stopped true'])
  assert.equal(await findEnded('systemctl kill -s KILL pvescheduler'), ['failed true'])
  await sh(`cd /etc/systemd/system; mkdir pvescheduler.service.d
printf '[Service]\\nExecStop=sleep infinity\\nTimeoutStopSec=100ms\\n' >pvescheduler.service.d/slow.conf
systemctl daemon-reload`)
  assert.equal(await findEnded('systemctl stop pvescheduler'), ['failed undefined'])
  await sh('rm -r /etc/systemd/system/pvescheduler.service.d; systemctl daemon-reload')
})

test('a daemon that fails at each start has failed, although systemd keeps trying', async () => {
  await sh(`cd /etc/systemd/system; mkdir pveproxy.service.d
printf '[Service]\\nRestart=on-failure\\nExecStartPre=false\\n' >pveproxy.service.d/loop.conf
systemctl daemon-reload; systemctl restart --no-block pveproxy
until [ "$(systemctl show -P NRestarts pveproxy)" -gt 2 ]; do :; done`)
  assert.equal(await listFaults('routine'), ['failed pveproxy'])
  await sh(
    'rm -r /etc/systemd/system/pveproxy.service.d; systemctl daemon-reload; systemctl restart pveproxy',
  )
})

test('a daemon whose start takes long is neither faulty nor well', async () => {
  await sh(`cd /etc/systemd/system; mkdir pveproxy.service.d
printf '[Service]\\nExecStartPre=sleep 600\\n' >pveproxy.service.d/slow.conf
systemctl daemon-reload; systemctl restart --no-block pveproxy`)
  assert.ok(parseCheckup(await readOutput('routine')).isChanging)
  await sh(`systemctl stop pveproxy; rm -r /etc/systemd/system/pveproxy.service.d
systemctl daemon-reload; systemctl start pveproxy`)
  assert.not.ok(parseCheckup(await readOutput('routine')).isChanging)
})

test('pve-cluster is started on a single node only', async () => {
  const args = { service: 'pve-cluster' }
  await sh('systemctl stop pve-cluster; touch /etc/corosync/corosync.conf')
  assert.equal(await listFaults(), ['stopped pve-cluster'])
  assert.is((await prepare(serviceStart, args)).minimum.tier, 'BLACK')
  await sh('rm /etc/corosync/corosync.conf')
  assert.is((await prepare(serviceStart, args)).minimum.tier, 'RED')
  await cure(serviceStart, args)
  assert.equal(await listFaults(), [])
})

test('pve-cluster that refuses every change is a fault, which its restart ends', async () => {
  await sh('mkdir -p /etc/pve/nodes/pve')
  assert.equal(await listFaults('routine'), [])
  await sh(`test -d /etc/pve/nodes/pve
printf '#!/bin/sh\\necho "rmdir: failed to remove $1: Input/output error" >&2; exit 1\\n' >/usr/local/bin/rmdir
chmod 755 /usr/local/bin/rmdir; echo 'rm -f /usr/local/bin/rmdir' >>/root/pmxcfs`)
  assert.equal(await listFaults('routine'), ['unwritable pve-cluster'])
  await cure(serviceStart, { service: 'pve-cluster' })
  assert.equal(await listFaults('routine'), [])
})

test('a module is damaged if a service fails in it and it differs from its package', async () => {
  await sh(`mkdir -p /tmp/deb/DEBIAN /tmp/deb/usr/share/perl5/PVE; cd /tmp/deb
echo 'use PVE::Server; 1;' >usr/share/perl5/PVE/Patched.pm; echo 'sub run { } 1;' >usr/share/perl5/PVE/Server.pm
printf 'Package: libpve-server-perl\\nVersion: 1\\nArchitecture: all\\nMaintainer: a\\nDescription: a\\n' >DEBIAN/control
dpkg-deb -b . /tmp/server.deb; dpkg -i /tmp/server.deb
echo '# temperatures' >>/usr/share/perl5/PVE/Patched.pm; echo 'sub run {' >/usr/share/perl5/PVE/Server.pm
echo 'ExecStartPre=sh -c "perl -MPVE::Patched -e1 || { journalctl --sync; exit 1; }"' >>/etc/systemd/system/pveproxy.service
systemctl daemon-reload; ! systemctl restart pveproxy`)
  const [first, unit] = await readFaults('routine')
  assert.ok(unit.cannotLoad)
  assert.equal(
    [first.cause, first.subject, first.package],
    ['damaged', '/usr/share/perl5/PVE/Server.pm', 'libpve-server-perl'],
  )
  await sh('dpkg -i /tmp/server.deb; systemctl restart pveproxy')
  assert.equal(await listFaults('routine'), [])
})

test('a missing module is found by its name', async () => {
  await sh('rm /usr/share/perl5/PVE/Server.pm; ! systemctl restart pveproxy')
  assert.is((await listFaults('routine'))[0], 'damaged /usr/share/perl5/PVE/Server.pm')
  await sh('dpkg -i /tmp/server.deb; systemctl restart pveproxy')
})

test('a pveproxy whose workers die is quoted, and its missing folder is named', async () => {
  await sh(`journalctl --rotate --vacuum-time=1s; cd /tmp/deb; mkdir -p var/log/pveproxy; dpkg-deb -b . /tmp/server.deb; dpkg -i /tmp/server.deb
echo '# sensors' >>/usr/share/perl5/PVE/Patched.pm
printf '#!/bin/sh\\ncase "$*" in *:8006*) exit 28 ;; esac\\n' | install /dev/stdin /usr/local/bin/curl
echo "ExecStartPre=sh -c \\"echo unable to open log file '/var/log/pveproxy/access.log' - No such file or directory at /usr/share/perl5/PVE/Patched.pm; journalctl --sync\\"" >>/etc/systemd/system/pveproxy.service
systemctl daemon-reload; systemctl restart pveproxy`)
  const [frozen, ...others] = await readFaults()
  assert.equal([frozen.cause, others], ['frozen', []])
  assert.match(frozen.line, 'unable to open log file')
  await sh('rmdir /var/log/pveproxy')
  assert.equal(await listFaults(), ['damaged /var/log/pveproxy', 'frozen pveproxy'])
  await sh('rm /usr/local/bin/curl; dpkg -i /tmp/server.deb')
})

test('a service that refuses to be started by hand is not offered', async () => {
  await sh(
    `printf '[Unit]\\nRefuseManualStart=true\\n[Service]\\nExecStart=true\\n' >/etc/systemd/system/early.service`,
  )
  assert.match((await prepare(serviceStart, { service: 'early' })).whyNot, 'starts only when')
})

test('pve-guests becomes active without starting anything, and keeps its own shutdown', async () => {
  await sh(`cd /etc/systemd/system; systemctl stop pvescheduler
printf '%s\\n' [Install] WantedBy=multi-user.target [Unit] RefuseManualStart=true RefuseManualStop=true Wants=pvescheduler.service \\
  [Service] Type=oneshot RemainAfterExit=yes 'ExecStart=touch /root/started' 'ExecStop=touch /root/stopped' >pve-guests.service
systemctl enable pve-guests`)
  assert.equal(await listFaults(), ['stopped pvescheduler', 'stopped pve-guests'])
  await cure(serviceStart, { service: 'pve-guests' })
  assert.equal(await listFaults(), ['stopped pvescheduler'])
  await sh('test ! -e /root/started && test ! -e /root/stopped && systemctl start pvescheduler')
  assert.is(await sh('systemctl show -P RefuseManualStart,DropInPaths pve-guests'), 'yes')
  await sh(`printf '%s\\n' [Unit] Conflicts=pve-guests.service After=pve-guests.service [Service] Type=oneshot ExecStart=true >/etc/systemd/system/end.service
systemctl start end`)
  await sh('test -e /root/stopped; systemctl disable pve-guests')
})

test('a node whose packages are gone is sick, although its daemons still run', async () => {
  await sh('install -D /dev/null /var/lib/pve-cluster/config.db')
  assert.equal(await listFaults('routine'), ['removed pve-manager'])
  await sh('touch /usr/bin/pveproxy')
  assert.equal(await listFaults('routine'), [])
})

test('a pmxcfs that never answers does not hold up the check-up', async () => {
  await sh('echo exec sleep infinity | install /dev/stdin /usr/local/bin/readlink')
  assert.equal(await listFaults(), ['frozen pve-cluster'])
  await sh('rm /usr/local/bin/readlink')
})

test('a host name without an address comes before the service that it ends', async () => {
  await sh('sed -i s/192.0.2/127.0.1/ /etc/hosts; ! systemctl restart pve-cluster')
  const faults = await readFaults()
  assert.equal(
    faults.map(({ cause }) => cause),
    ['name', 'failed'],
  )
  assert.match(faults[0].line, 'Unable to resolve node name')
  await sh('sed -i s/127.0.1/192.0.2/ /etc/hosts; systemctl start pve-cluster')
})

test('a key in the format of OpenSSH is named', async () => {
  await sh(
    'cd /etc/pve/local; touch pveproxy-ssl.pem; ssh-keygen -qN "" -t ed25519 -f pveproxy-ssl.key',
  )
  assert.equal(await listFaults(), ['key pveproxy-ssl.key'])
  await sh('rm /etc/pve/local/pveproxy-ssl.*')
})

test('a certificate that belongs to another key is named', async () => {
  await sh(`cd /etc/pve/local; cp pve-ssl.pem pveproxy-ssl.pem
openssl genpkey -algorithm ed25519 -out pveproxy-ssl.key`)
  assert.equal(await listFaults(), ['key pveproxy-ssl.pem'])
  await sh('rm /etc/pve/local/pveproxy-ssl.*')
})

test('the line that makes Proxmox skip a storage is quoted, and no harmless warning', async () => {
  await sh(`install /dev/stdin /usr/bin/pvesh <<'END'
#!/bin/sh
printf 'file /etc/pve/storage.cfg line %s\\n' >&2 "3 (section 'local') - unable to parse value of 'maxfiles'" \\
  "9 (section 'nas') - unable to parse value of 'pth'" "10 (skip section 'nas'): missing value for required option 'path'"
END`)
  assert.equal(await listFaults(), [])
  assert.match((await readFaults('failing'))[0].line, 'line 9')
})

test('a line that Proxmox repeats from its file is left out', async () => {
  await sh(`install /dev/stdin /usr/bin/pvesh <<'END'
#!/bin/sh
printf 'file /etc/pve/storage.cfg line %s\\n' >&2 "9 (section 'nas') - ignore config line: share quincejelly" \\
  "10 (skip section 'nas'): missing value for required option 'share'"
END`)
  assert.match((await readFaults('failing'))[0].line, /line 9 .* ignore config line: \[left out\]$/)
})

test('a patched program of the web interface is a fault only if it no longer parses', async () => {
  const judge = createWebFileJudge(ssh)
  const countFaults = async (program: string) => {
    await sh(`touch /var/lib/dpkg/info/pve-manager.md5sums; mkdir -p /usr/share/pve-manager/js
echo '${program}' >/usr/share/pve-manager/js/pvemanagerlib.js`)
    return (await judge('pve', await readOutput('routine'))).length
  }
  assert.is(await countFaults('throw new Error("it has run")'), 0)
  assert.is(await countFaults('if (false {}'), 1)
  assert.is(await countFaults(''), 1)
  await sh('mkdir /root/away; mv /usr/bin/cat /root/away')
  assert.is(await countFaults('var well'), 1)
  await sh('mv /root/away/cat /usr/bin')
})

const SPARE = `from="192.0.2.9",restrict,pty ${OWN_KEY.replace('jarvis', 'spare jarvis')}`

test('the key is written once, for the present address, without a look into /etc/pve/priv', async () => {
  await sh(`mkdir -p /root/.ssh; cd /root/.ssh; ln -sf /etc/pve/priv/authorized_keys .
printf '%s\\nmine' '# ${OWN_KEY}' >authorized_keys2`)
  await cure(sshKeyCopy)
  assert.is(await sh('cat /root/.ssh/authorized_keys2'), `# ${OWN_KEY}\nmine\n${SPARE}`)
  assert.is((await prepare(sshKeyCopy)).code, 'nothing-to-mend')
})

test('its line for a former address is replaced, and a line of the owner stays', async () => {
  await sh('sed -i "1d; s/2.9/2.8/" /root/.ssh/authorized_keys2')
  await cure(sshKeyCopy)
  assert.is(await sh('cat /root/.ssh/authorized_keys2'), `mine\n${SPARE}`)
  await sh(`echo 'from="192.0.2.0/24" ${OWN_KEY}' >/root/.ssh/authorized_keys2`)
  assert.is((await prepare(sshKeyCopy)).code, 'nothing-to-mend')
})

test('no key is written for an sshd that would not read it', async () => {
  await sh(`mv /root/.ssh/authorized_keys2 /root/.ssh/before
echo 'echo authorizedkeysfile .ssh/authorized_keys' >/usr/local/bin/sshd; chmod +x /usr/local/bin/sshd`)
  assert.is(await cure(sshKeyCopy), 'failed')
  await sh(
    `test ! -e /root/.ssh/authorized_keys2; sed -i 's|$| .ssh/authorized_keys2|' /usr/local/bin/sshd`,
  )
  assert.is(await cure(sshKeyCopy), 'ok')
})

test('none of the several keys of an agent is written', async () => {
  await sh('rm /root/.ssh/authorized_keys2')
  ssh.publicKeys = async () => [OWN_KEY, 'ssh-rsa AAAAother jarvis']
  assert.is(await cure(sshKeyCopy), 'failed')
  await sh('test ! -e /root/.ssh/authorized_keys2')
})

test.run()
