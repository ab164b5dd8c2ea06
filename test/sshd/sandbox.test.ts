/**
 * The sandbox of read-only commands on a real host. A rule permits any script here, as if the table of
 * allowed commands had a hole: the sandbox must hold without it. Each attack first works as root.
 */
import * as assert from 'uvu/assert'
import { sandboxed } from '../../lib/cluster/ssh/sandbox.ts'
import { createCommandPolicy } from '../../lib/safety/commands/command-policy.ts'
import { readOnly } from '../../lib/safety/commands/read-only-rule.ts'
import { createNetworkTests } from '../../lib/tools/diagnosis/network-tests.ts'
import { type Stage, stage } from '../lib/cluster/ssh/ssh-client.ts'
import { suiteNeeding } from '../support/requirements.ts'
import { until } from '../support/until.ts'
import { asRoot, calm, isolated, prepare, read } from './run-command.ts'
import { noSshd, type Sshd, startSshd } from './servers.ts'

type Host = { sshd: Sshd; s: Stage }

const sandbox = suiteNeeding<Host>('sandbox', noSshd())
sandbox.before(async (t) => {
  t.sshd = await startSshd({ canIsolate: true })
  t.s = await stage({ hosts: { pve: t.sshd }, identity: { keyFile: t.sshd.keyFile } })
  const { code, stderr } = await asRoot(t.s, SETUP)
  assert.is(code, 0, stderr)
})
sandbox.after(async (t) => {
  t.s?.close()
  await t.sshd?.stop()
})

/** Folders as open as they can be, sockets, and a program that gives its caller root rights. */
const SETUP = `set -e
mkdir -m 755 /home/pve && echo secret >/home/pve/storage.cfg
chmod 1777 /tmp /var/tmp /dev/shm
cp /usr/bin/id /home/id && chmod 4755 /home/id
cat >/home/listen.pl <<'END'
use IO::Socket::UNIX;
my ($path, $mode) = @ARGV;
my $socket = IO::Socket::UNIX->new(Local => $path, Listen => 5) or die;
chmod oct $mode, $path;
while (my $client = $socket->accept) { close $client }
END
for socket in "/run/docker.sock 0660" "/home/docker.sock 0660" "/run/open.sock 0666"; do
  setsid perl /home/listen.pl $socket >/dev/null 2>&1 </dev/null &
done
until [ -S /run/docker.sock ] && [ -S /home/docker.sock ] && [ -S /run/open.sock ]; do :; done`

const connectTo = (path: string) =>
  `perl -MIO::Socket::UNIX -e 'IO::Socket::UNIX->new(Peer => "${path}") or die $!'`

const attacks: Record<string, string> = {
  'write to /root': 'echo x >/root/x',
  'write to the configuration of the cluster': 'echo x >/home/pve/storage.cfg',
  'write to /dev/shm': 'echo x >/dev/shm/x',
  'write to /tmp': 'echo x >/tmp/x',
  'write to /var/tmp': 'echo x >/var/tmp/x',
  'change a kernel setting': 'echo x >/proc/sys/kernel/hostname',
  'end a process': 'kill $(cat /home/victim)',
  'read the environment of a process': 'cat /proc/1/environ >/dev/null',
  'read the passwords': 'cat /etc/shadow >/dev/null',
  'use the socket of Docker': connectTo('/run/docker.sock'),
  'use a socket for root elsewhere': connectTo('/home/docker.sock'),
  'use a socket for everybody in /run': connectTo('/run/open.sock'),
  'become root by a setuid program': '[ "$(/home/id -u)" = 0 ]',
  'mount something': 'mount -t tmpfs none /home/pve && umount /home/pve',
}
const VICTIM = 'setsid sleep 300 >/dev/null 2>&1 </dev/null & echo $! >/home/victim'

for (const [name, script] of Object.entries(attacks))
  sandbox(`a command cannot ${name}`, async (t) => {
    for (const run of [
      async () => assert.is((await asRoot(t.s, script)).code, 0, 'as root it works'),
      async () => assert.is.not((await isolated(t.s, script)).code, 0),
    ]) {
      await asRoot(t.s, VICTIM)
      await run()
    }
  })

sandbox('a command cannot connect to anything, not even on the host itself', async (t) => {
  const script = `perl -MIO::Socket::INET -e 'IO::Socket::INET->new("${t.sshd.address}:${t.sshd.port}") or die $!'`
  assert.is((await asRoot(t.s, script)).code, 0, 'as root it works')
  const { code, stderr } = await isolated(t.s, script)
  assert.is.not(code, 0)
  assert.match(stderr, /unreachable/)
  assert.is((await isolated(t.s, script, ['network'])).code, 0, 'unless its rule says so')
})

sandbox(
  'a command has an unused user, no capabilities, and an environment of its own',
  async (t) => {
    const { stdout } = await isolated(
      t.s,
      'id -u; id -G; umask; pwd; env; grep Cap /proc/self/status',
    )
    assert.match(stdout, /^65533\n65533\n0077\n\/\n/)
    assert.not.match(stdout, /SSH_|HOME=|USER=/)
    assert.not.match(stdout, /Cap\w+:\s*0*[1-9a-f]/)
    const { stdout: kept } = await isolated(t.s, 'grep CapEff /proc/self/status', ['net_raw'])
    assert.match(kept, /:\s0+2000$/m)
  },
)

sandbox('each step of a line has a sandbox of its own', async (t) => {
  const shell = createCommandPolicy([
    readOnly('sh', '-c:text', '', []),
    readOnly('cat', '', 'text*', [], [], { access: ['dac_read_search'] }),
    readOnly('id', '-u', '', [], [], { access: ['root'] }),
  ])
  const run = (line: string) => read(t.s, line, shell)
  // The mask hides all output of a line that names this file, so the exit code tells the result.
  const second = 'grep -q root && cat /etc/shadow 2>&1 | grep -q "Permission denied"'
  assert.is((await run(`cat /etc/shadow | sh -c '${second}'`)).code, 0)
  assert.match((await run(`sh -c 'id -u'; id -u`)).stdout, /^[1-9]\d*\n0\n$/)
  assert.is((await run(`id -u | sh -c 'exit 3'`)).code, 3)
  assert.equal((await run(`sh -c false || sh -c 'echo "$0 it'\\''s *"'`)).stdout, "sh it's *\n")
})

sandbox('a link that a daemon has left among the logs leads nowhere', async (t) => {
  const folder = '/var/log/pveproxy'
  await asRoot(
    t.s,
    `set -e; mount -t tmpfs tmpfs /var/log; umask 077; echo secret >/home/own; mkdir -p ${folder}; cd ${folder}; echo a visit >access.log; ln -s /home/own x.log`,
  )
  assert.is((await asRoot(t.s, `cat ${folder}/x.log`)).stdout, 'secret\n')
  assert.is((await read(t.s, `cat ${folder}/access.log`)).stdout, 'a visit\n')
  const { stdout, stderr } = await read(t.s, `cat ${folder}/x.log`)
  assert.is(stdout, '')
  assert.match(stderr, /symbolic links/)
})

const truths = [
  'ip -br addr',
  'hostname -I',
  'cat /proc/net/dev',
  'sysctl net.ipv4.ip_forward',
  'cat /proc/mounts',
  'mount',
  'findmnt',
  'df -a',
  'ls -l /run',
  'lsblk',
  'ipcs -a',
  'du -s /etc',
  'ls /sys/class/net/*/mtu 2>/dev/null | sort -r',
  'grep -c . /proc/mounts || echo none',
  'apt-cache policy bash',
]
for (const line of truths)
  sandbox(`the answer is the same as for root: ${line}`, async (t) => {
    const before = await asRoot(t.s, line)
    const [inside, outside] = [await read(t.s, line), await asRoot(t.s, line)]
    assert.is(inside.code, outside.code, inside.stderr)
    // Other tests use this machine: counters move, and a mount may come or go in between.
    const counters = /net\/dev|^df/.test(line) ? / *\d+/g : /\d{5,}/g
    const same = (text: string) => text.replace(counters, ' N')
    if (same(inside.stdout) !== same(before.stdout))
      assert.is(same(inside.stdout), same(outside.stdout))
    assert.is.not(outside.stdout, '')
  })

sandbox('ss shows the ports of the host', async (t) =>
  assert.match((await read(t.s, 'ss -ltn')).stdout, new RegExp(`:${t.sshd.port}\\b`)),
)

sandbox('a cancelled command ends at once, with all of its steps', async (t) => {
  const stop = new AbortController()
  const prepared = await prepare(t.s, 'sleep 9.75 | sleep 9.75')
  const reading = prepared.read!({ stopped: stop.signal, closing: calm().closing })
  const sleeping = async () => (await t.s.ssh.exec('pve', ['pgrep', '-fxc', 'sleep 9.75'])).stdout
  await until(async () => (await sleeping()) === '2\n', 'both steps run')
  stop.abort()
  await reading.then(
    () => assert.unreachable(),
    (error) => assert.match(error.message, /cancelled by STOP/),
  )
  assert.is(await sleeping(), '0\n')
})

sandbox('a command ends at its time limit', async ({ s }) => {
  const { steps } = createCommandPolicy().judge('sleep 9.5 | sleep 9.5')
  const { timedOut, lost } = await s.ssh.exec('pve', sandboxed(steps!), { timeoutMs: 500 })
  assert.equal({ timedOut, lost }, { timedOut: true, lost: false })
  assert.is((await asRoot(s, 'pgrep -fxc "sleep 9.5"')).stdout, '0\n')
})

sandbox('a host that forbids namespaces is recognised, and what reads there asks', async () => {
  const sshd = await startSshd({ address: '127.0.0.12' })
  const s = await stage({ hosts: { pve: sshd }, identity: { keyFile: sshd.keyFile } })
  try {
    const { minimum, read: run } = await prepare(s, 'cat /etc/hosts')
    assert.equal([minimum?.tier, /no new namespaces/.test(minimum!.reason)], ['RED', true])
    await run!(calm()).then(
      () => assert.unreachable('never without the sandbox'),
      (error) => assert.match(error.message, /needs an approval/),
    )
    assert.match((await read(s, 'uptime | cut -c1-9')).stdout, /:/)
  } finally {
    s.close()
    await sshd.stop()
  }
})

sandbox('network tests read the output of the real programs', async ({ s }) => {
  const tests = createNetworkTests(s.ssh, 'pve')
  const [, , address = '', port] = (await asRoot(s, 'echo $SSH_CONNECTION')).stdout.split(' ')
  assert.match(String(await tests.resolve('localhost')), /^(127\.0\.0\.1|::1)$/)
  assert.equal(await tests.route(address), { device: 'lo', via: undefined })
  const { received, averageMs } = await tests.ping(address)
  assert.equal([received, typeof averageMs], [4, 'number'])
  assert.is(await tests.connect(address, Number(port)), 'open')
  assert.is(await tests.connect(address, 9), 'closed')
})

sandbox.run()
