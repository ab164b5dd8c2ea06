/** The question for an address, with real cards in network namespaces that lead nowhere. */
import { spawnSync } from 'node:child_process'
import * as assert from 'uvu/assert'
import { ASK_ADDRESS } from '../../../../lib/incidents/diagnosis/evidence/ask-address.ts'
import { missing, suiteNeeding } from '../../../support/requirements.ts'

const test = suiteNeeding(
  'the cards that answer for an address',
  missing('ip') ??
    missing('perl') ??
    (spawnSync('unshare', ['-nm', 'true']).status === 0 ? undefined : 'no network namespaces'),
)

/** Takes the script, and the address of the second device. */
const NETWORK = `mount -t tmpfs none /run; ip netns add other
ip link add eth0 up type veth peer name eth0 address 02:00:00:00:00:07 netns other
ip address add 192.0.2.10/24 dev eth0
ip -n other address add "$2/24" dev eth0; ip -n other link set eth0 up
until ip link show eth0 | grep -q 'state UP' && ip -n other link show eth0 | grep -q 'state UP'; do :; done
exec sh -c "$1" sh '' 192.0.2.10`

const ask = (other: string): string =>
  spawnSync('unshare', ['-nm', 'sh', '-ec', NETWORK, 'sh', ASK_ADDRESS, other], {
    encoding: 'utf8',
  }).stdout

test('a device with the same address answers, and one with another does not', () => {
  assert.is(ask('192.0.2.10'), '02:00:00:00:00:07\n')
  assert.is(ask('192.0.2.11'), '')
})

test.run()
