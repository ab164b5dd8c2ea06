/** The rules run in the real nftables, between two network namespaces of their own. */
import { spawnSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import * as assert from 'uvu/assert'
import { quote } from '../../../../lib/cluster/ssh/command.ts'
import {
  buildNodeClosing,
  buildPortReading,
  findPortsToClose,
  OPENING_SCRIPT,
  writeClosingScript,
} from '../../../../lib/workspaces/environments/services/closed-ports.ts'
import { missing, suiteNeeding } from '../../../support/requirements.ts'

const noNamespaces = spawnSync('unshare', ['-nm', 'true']).status === 0 ? undefined : 'needs root'
const test = suiteNeeding('closed ports', missing('nft') ?? missing('systemctl') ?? noNamespaces)

const services = [
  { port: 3000, expose: 'login' },
  { port: 3001, expose: 'lan' },
  { port: 3002, expose: 'public' },
]

/** Perl listens on all addresses, and then runs the command, so that no test waits for a port. */
const NETWORK = `set -e
mount -t tmpfs none /run; mkdir /run/up /run/work
mount -t overlay none -o lowerdir=/etc,upperdir=/run/up,workdir=/run/work /etc
ip netns add visitor; ip link add eth0 type veth peer name eth0 netns visitor
ip link set lo up; ip link set eth0 up; ip -n visitor link set eth0 up
for net in 192.168.77 203.0.113; do ip addr add $net.1/24 dev eth0; ip -n visitor addr add $net.2/24 dev eth0; done
exec perl -MIO::Socket::INET -e '@all = map IO::Socket::INET->new(LocalPort => $_, Listen => 50), 3000 .. 3002; exit system("sh", "-ec", $ARGV[0]) >> 8' "$1"`
const LIST_OPEN = `list_open() { host=$1; shift; "$@" perl -MIO::Socket::INET -le 'print join " ", grep IO::Socket::INET->new(PeerAddr => "$ARGV[0]:$_", Timeout => 1), 3000 .. 3002' "$host"; }`
const STEPS = `${LIST_OPEN}
list_open 192.168.77.1 ip netns exec visitor
sh -c "$CLOSE"; sh -c "$CLOSE"
list_open 192.168.77.1 ip netns exec visitor
list_open 203.0.113.1 ip netns exec visitor
list_open 127.0.0.1
nft flush ruleset
[ -L /etc/systemd/system/nftables.service.wants/jarvis-ports.service ]
$(sed -n 's/^ExecStart=//p' /etc/systemd/system/sysinit.target.wants/jarvis-ports.service)
list_open 192.168.77.1 ip netns exec visitor
sh -c "$OPEN"; sh -c "$OPEN"
[ ! -L /etc/systemd/system/sysinit.target.wants/jarvis-ports.service ]
list_open 192.168.77.1 ip netns exec visitor`

test('a service on all addresses is reached only from its container, also after a boot', () => {
  const { stdout, stderr } = spawnSync('unshare', ['-nm', 'sh', '-c', NETWORK, 'sh', STEPS], {
    encoding: 'utf8',
    env: {
      ...process.env,
      CLOSE: writeClosingScript(findPortsToClose(services)),
      OPEN: OPENING_SCRIPT,
    },
  })
  const [all, lan] = ['3000 3001 3002', '3001 3002']
  assert.equal(stdout.trim().split('\n'), [all, lan, '3002', all, lan, all], stderr)
})

/** Each file has the output of `nft -nn list table inet jarvis` for these services, from Debian's package of that version. */
const RECORDINGS = fileURLToPath(new URL('../../../recordings/nft', import.meta.url))
const CHAIN = 'inet jarvis services'
const CHANGES = [
  `nft insert rule ${CHAIN} accept`,
  `nft insert rule ${CHAIN} tcp dport 8080 tcp dport set 3000 return`,
  `nft replace rule ${CHAIN} handle 2 iifname eth0 accept`,
  `nft replace rule ${CHAIN} handle 5 tcp dport 3000 ip ttl 1 drop`,
  `nft delete rule ${CHAIN} handle 7`,
  `nft add table inet jarvis '{ flags dormant; }'`,
  'sed s/prerouting/output/ /etc/jarvis-ports.nft | nft -f -',
]

const readAfter = (steps: string): string[] => {
  const ports = findPortsToClose(services)
  const { script, args } = buildPortReading(ports)
  const look = `look() { echo $(sh -c "$READ" sh ${args.map((one) => quote(one)).join(' ')}); }`
  const { stdout, stderr } = spawnSync(
    'unshare',
    ['-nm', 'sh', '-c', NETWORK, 'sh', `${look}\n${steps}`],
    {
      encoding: 'utf8',
      env: {
        ...process.env,
        READ: script,
        CLOSE: writeClosingScript(ports),
        OLDER: writeClosingScript({ 3000: 'lan', 3001: 'login', 30000: 'login' }),
      },
    },
  )
  assert.is(stderr, '')
  return stdout.trim().split('\n')
}

test('the reading finds rules that are lost or older, and has no answer if nft fails', () => {
  const lines = readAfter(`look; sh -c "$CLOSE"; look; sh -c "$OLDER"; look; nft flush ruleset; look
    mount -t tmpfs none /usr/local/sbin; cd /usr/local/sbin
    echo 'echo initializing' >systemctl; chmod +x systemctl; look
    mv systemctl nft; echo 'exit 139' >nft; look
    echo 'exit 1' >nft; look; echo 'exit 127' >nft; look
    rm nft; mount --bind /dev/null "$(command -v nft)"; look`)
  const open = 'open end'
  assert.equal(lines, [open, 'end', open, open, '', '', '', '', open])
})

test('any change to the table counts as open, until a closing has replaced it', () => {
  const steps = CHANGES.map((change) => `${change}; look; sh -c "$CLOSE"; look`)
  assert.equal(
    readAfter(['sh -c "$CLOSE"', ...steps].join('\n')),
    CHANGES.flatMap(() => ['open end', 'end']),
  )
})

test('the reading knows the table as each version of nft prints it', () => {
  const lines = readAfter(`mount -t tmpfs none /usr/local/sbin; cd /usr/local/sbin
    for recording in ${quote(RECORDINGS)}/*.txt; do
      echo "[ \\$2 = tables ] && echo table inet jarvis || cat '$recording'" >nft; chmod +x nft; look
    done`)
  assert.equal(lines, ['end', 'end'])
})

/** Container 100 has a shell and no nftables, and belongs to user 100000. Only the programs of Proxmox and LXC are played. */
const NODE = `${LIST_OPEN}
mount -t tmpfs none /var/lib; mount -t tmpfs none /usr/local/sbin
root=/var/lib/lxc/100/rootfs
mkdir -p $root/etc/systemd/system $root/usr/local/lib; : >/run/config; : >/run/pid
cp -L --parents /bin/sh /usr/bin/env $(ldd /bin/sh | grep -o '/[^ ]*') $root; chown -R 100000:100000 $root
cd /usr/local/sbin
echo 'cat /run/pid' >lxc-info; echo : >lxc-attach
echo 'case $1 in config) cat /run/config ;; mount) echo "lock: mounted" >/run/config; [ ! -e /run/fatal ] || kill -9 $PPID; [ ! -e /run/broken ] ;;
  unmount) [ ! -e /run/busy ] && : >/run/config ;; esac' >pct
sed -i '1i #!/bin/sh' ./*; chmod +x ./*
close() { sh -c "$SCRIPT" sh 100 "$RULES" "$UNIT" "$WRITER" 2>&1 || echo failed; }
visit() { list_open 192.168.77.1 ip netns exec visitor; }`

const runOnNode = (steps: string): string[] => {
  const { script, args } = buildNodeClosing(100, findPortsToClose(services))
  const [, RULES, UNIT, WRITER] = args
  const { stdout, stderr } = spawnSync(
    'unshare',
    ['-nm', 'sh', '-c', NETWORK, 'sh', `${NODE}\n${steps}`],
    { encoding: 'utf8', env: { ...process.env, SCRIPT: script, RULES, UNIT, WRITER } },
  )
  assert.is(stderr, '')
  return stdout.trim().split('\n')
}

test('a stopped container without nftables gets all that its next boot needs from its node', () => {
  const lines = runOnNode(`close; close; cat /run/config; find $root ! -uid 100000; visit
    unit=$(readlink $root/etc/systemd/system/sysinit.target.wants/jarvis-ports.service)
    chroot $root $(sed -n 's/^ExecStart=//p' $root$unit); visit`)
  assert.equal(lines, ['end', 'end', '3000 3001 3002', '3001 3002'])
})

test('a running container is closed at once, and keeps the rules on its disk', () => {
  const lines = runOnNode(`mkfifo /run/ready
    chroot $root /bin/sh -c 'echo; read -r line' <>/run/ready >/run/begun &
    until [ -s /run/begun ]; do :; done; echo $! >/run/pid; : >/run/broken
    close; kill $!; visit; grep -c 'dport 3000' $root/etc/jarvis-ports.nft`)
  assert.equal(lines, ['end', '3001 3002', '1'])
})

test('a link in the container leads to no file of the node', () => {
  const lines = runOnNode(`mkdir -m 777 /run/outside
    ln -s /run/outside $root/etc/systemd/system/sysinit.target.wants
    close | tail -n 1; ls /run/outside; cat /run/config`)
  assert.equal(lines, ['failed'])
})

test("a mount that fails leaves no lock, and the owner's own mount stays", () => {
  const lines = runOnNode(`: >/run/broken; close; cat /run/config; rm /run/broken
    echo 'lock: mounted' >/run/config; close; cat /run/config`)
  assert.equal(lines, ['failed', 'The container is locked.', 'failed', 'lock: mounted'])
})

test('the next try removes the lock that a kill has left, also if the container runs by then', () => {
  const lines =
    runOnNode(`die() { : >/run/fatal; close >/dev/null 2>&1; rm /run/fatal; cat /run/config; }
    die; close; cat /run/config
    die; echo $$ >/run/pid; echo 'exit 1' >perl; chmod +x perl; close; cat /run/config
    : >/run/pid; echo 'lock: mounted' >/run/config; close`)
  const [left, owners] = ['lock: mounted', ['The container is locked.', 'failed']]
  assert.equal(lines, [left, 'end', left, 'failed', ...owners])
})

test('an unmount that fails is no success, so a later try makes up for it', () => {
  const lines = runOnNode(': >/run/busy; close; rm /run/busy; close; cat /run/config')
  assert.equal(lines, ['failed', 'end'])
})

test('a link in the place of a new file is not followed', () => {
  const lines = runOnNode(`echo mine >$root/other; chown 100000 $root/other
    chown 0 $root/etc; ln -s /other $root/etc/jarvis-ports.nft.new
    close | tail -n 1; head -n 1 $root/other`)
  assert.equal(lines, ['failed', 'mine'])
})

test.run()
