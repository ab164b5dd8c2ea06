/** Ports that have left their bridge, with real links in a network namespace that leads nowhere. */
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import * as assert from 'uvu/assert'
import { loosePorts } from '../../../lib/incidents/problems/of-nodes/loose-ports.ts'
import { bridgeAttach } from '../../../lib/tools/cures/bridge-attach.ts'
import { recorded } from '../../support/recordings.ts'
import { missing, suiteNeeding } from '../../support/requirements.ts'
import { calmEvening } from '../../support/snapshots.ts'

const test = suiteNeeding(
  'ports of guests',
  missing('ip') ??
    missing('ping') ??
    (spawnSync('unshare', ['-nm', 'ip', 'tuntap', 'add', 'mode', 'tap']).status === 0
      ? undefined
      : 'no network namespaces'),
)

/** These stand-ins for the hooks of Proxmox take the same arguments. Guest 102 has a firewall, and 103 is a VM. */
const NODE = `mount -t tmpfs none /run
for top in /etc /usr; do
  mkdir -p /run/upper$top /run/work$top
  mount -t overlay -o lowerdir=$top,upperdir=/run/upper$top,workdir=/run/work$top overlay $top
done
mkdir -p /run/bin /etc/pve/local /etc/pve/lxc /etc/pve/qemu-server /usr/share/lxc /usr/libexec/qemu-server
ln -s /bin/true /run/bin/sleep
cat >/usr/share/lxc/lxcnetaddbr <<'END'
#!/bin/sh -e
[ "$LXC_NAME $2 $3 $4" = "$1 net up veth" ]
if [ $1 = 102 ]; then ip link set fwpr102p0 up master vmbr0; else ip link set $5 up master vmbr0; fi
END
printf '#!/bin/sh\\nip link set $1 up master vmbr0\\n' >/usr/libexec/qemu-server/pve-bridge
chmod 755 /usr/share/lxc/lxcnetaddbr /usr/libexec/qemu-server/pve-bridge
for name in vmbr0 fwbr102i0; do ip link add $name up type bridge; done
ip link add fwln102i0 up master fwbr102i0 type veth peer name fwpr102p0
ip link set fwpr102p0 up master vmbr0
guest() {
  ip netns add $1; ip link add veth$1i0 up master $2 type veth peer name eth0 netns $1
  ip -n $1 addr add 192.0.2.$1/24 dev eth0; ip -n $1 link set eth0 up
  printf 'net0: name=eth0,bridge=vmbr0,type=veth\\n\\n[old]\\nnet0: name=eth0,bridge=vmbr9\\n' >/etc/pve/lxc/$1.conf
}
guest 101 vmbr0; guest 102 fwbr102i0
ip tuntap add tap103i0 mode tap; ip link set tap103i0 up master vmbr0
echo 'net0: virtio=BC:24:11:00:00:03,bridge=vmbr0,tag=20' >/etc/pve/qemu-server/103.conf
echo ready; exec cat`

const RESTART = 'ip link delete vmbr0; ip link add vmbr0 up type bridge'

test.before.each(async (t) => {
  t.node = spawn('unshare', ['-nm', 'sh', '-ec', NODE], { stdio: ['pipe', 'pipe', 'inherit'] })
  const [said] = await Promise.race([once(t.node.stdout, 'data'), once(t.node, 'exit')])
  assert.is(`${said}`, 'ready\n')
  t.run = (command) => {
    const words = typeof command === 'string' ? ['sh', '-c', command] : command
    const options = { env: { PATH: `/run/bin:${process.env.PATH}` }, encoding: 'utf8' } as const
    const ran = spawnSync('nsenter', ['-t', `${t.node.pid}`, '-n', '-m', ...words], options)
    return { ...ran, code: ran.status }
  }
  t.list = () =>
    loosePorts.parse(t.run(loosePorts.script).stdout).map(({ state, port }) => `${state} ${port}`)
  const snapshot = calmEvening()
  const context = {
    snapshot: () => snapshot,
    clock: { now: () => snapshot.now, monotonic: () => 0 },
    ssh: { host: (name) => ({ name }), exec: async (_, command) => t.run(command) },
  }
  t.prepare = () => bridgeAttach.prepare(context, { node: 'pve' })
  t.attach = async () => {
    const action = await t.prepare()
    assert.is(action.whyNot, undefined)
    const { outcome } = await action.run({ stopped: new AbortController().signal })
    return [(await outcome).result, (await action.readBack(0, false)).asExpected]
  }
})
test.after.each((t) => void t.node.stdin.end())

test('the ports of a container, of its firewall and of a VM are attached again', async (t) => {
  assert.is(t.run(loosePorts.script).stdout, recorded('ip/ports-attached'))
  t.run(RESTART)
  assert.is(t.run(loosePorts.script).stdout, recorded('ip/ports-loose'))
  assert.equal(await t.attach(), ['ok', true])
  assert.is(t.run('ip netns exec 101 ping -c1 -w3 192.0.2.102').code, 0)
  assert.is((await t.prepare()).code, 'nothing-to-mend')
})

test('a guest is loose too if the bridge of its VLAN has lost the way to the card', (t) => {
  t.run(`ip link add vmbr0v20 up type bridge; ip link set tap103i0 master vmbr0v20
    ip link add eno1.20 up master vmbr0v20 type veth peer name switch`)
  assert.equal(t.list(), [])
  t.run('ip link set eno1.20 nomaster')
  assert.equal(t.list(), ['loose tap103i0'])
})

test('a card that is disconnected or routed on purpose is no finding, nor is a link without a guest', (t) => {
  t.run(`${RESTART}; sed -i '1s/$/,link_down=1/' /etc/pve/lxc/102.conf
    ip route add 192.0.2.101 dev veth101i0; rm /etc/pve/qemu-server/103.conf`)
  assert.equal(t.list(), [])
})

test('a VM with a pending change of its card is left alone, and the others are attached', async (t) => {
  t.run(
    `${RESTART}; printf '\\n[PENDING]\\nnet0: e1000,bridge=vmbr1\\n' >>/etc/pve/qemu-server/103.conf`,
  )
  assert.equal(await t.attach(), ['ok', true])
  assert.equal(t.list(), ['pending tap103i0'])
  assert.match((await t.prepare()).whyNot, 'pending')
})

test('a hook that fails does not keep the other guests off, and is no success', async (t) => {
  t.run(`${RESTART}; rm /usr/libexec/qemu-server/pve-bridge`)
  assert.equal(await t.attach(), ['warnings', false])
  assert.equal(t.list(), ['loose tap103i0'])
})

test('nothing is attached without the bridge, and nothing is known without /etc/pve', async (t) => {
  t.run('ip link delete vmbr0')
  assert.match((await t.prepare()).whyNot, 'The bridge does not exist')
  t.run('rm -r /etc/pve/*')
  assert.throws(t.list)
})

test.run()
