/** Runs the command of a helping node in a network namespace whose only card leads nowhere. */
import { spawnSync } from 'node:child_process'
import * as assert from 'uvu/assert'
import { magicPacket } from '../../../../lib/cluster/wake-on-lan/magic-packet.ts'
import { relayCommand } from '../../../../lib/cluster/wake-on-lan/relay.ts'
import { missing, suiteNeeding } from '../../../support/requirements.ts'

const isolate = (command: string[]) =>
  spawnSync('unshare', ['--net', ...command], { encoding: 'utf8', timeout: 20_000 })

const relay = suiteNeeding(
  'a wake packet from a node',
  missing('ip') ??
    missing('perl') ??
    (isolate(['true']).status === 0 ? undefined : 'no network namespaces'),
)

const mac = 'bc:24:11:2e:5f:01'
const CARD =
  'ip link add lan type veth peer name far; ip addr add 192.0.2.1/24 dev lan; ip link set lan up; ip link set far up'
/** A packet socket (family 17, IPv4) on the far end of the cable prints the UDP port and payload that arrive. */
const LISTEN = `
socket(S, 17, 2, 8) or die $!;
bind(S, pack("S n i x12", 17, 0x800, int qx(ip -o link show far))) or die $!;
system(@ARGV) == 0 or exit 1;
recv(S, $frame, 200, 0);
print join " ", unpack("x22 n x4 H*", $frame);`

const hear = (network: string, command: string[]): string =>
  isolate(['sh', '-ec', `${network}; exec "$@"`, 'sh', 'perl', '-e', LISTEN, ...command]).stdout

relay('it leaves by the card of the node, the default route or a given address', () => {
  const packet = magicPacket(mac).toString('hex')
  assert.is(hear(CARD, relayCommand({ mac, address: '192.0.2.2' }, {})), `9 ${packet}`)
  assert.is(hear(`${CARD}; ip route add default dev lan`, relayCommand({ mac }, {})), `9 ${packet}`)
  assert.is(hear(CARD, relayCommand({ mac }, { broadcast: '192.0.2.255', port: 7 })), `7 ${packet}`)
})

relay('it fails if no packet can leave', () => {
  assert.is(isolate(relayCommand({ mac, address: '192.0.2.2' }, {})).status, 1)
})

relay.run()
