/** The rules run in the real nftables, between two network namespaces of their own. */
import { spawnSync } from 'node:child_process'
import * as assert from 'uvu/assert'
import {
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
const STEPS = `list_open() { host=$1; shift; "$@" perl -MIO::Socket::INET -le 'print join " ", grep IO::Socket::INET->new(PeerAddr => "$ARGV[0]:$_", Timeout => 1), 3000 .. 3002' "$host"; }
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

test.run()
