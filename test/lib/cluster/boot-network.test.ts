/** Bonds, VLANs and Open vSwitch need kernel modules, so their running state is written down here. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { judgeNetwork } from '../../../lib/cluster/boot/network.ts'

const IP = 'address 192.0.2.2/24'

/** Each link is `NAME:KIND:MASTER:PARENT`, and the first has the address. */
const judge = (file: string, running: string, more = ''): string => {
  const address = {
    local: '192.0.2.2',
    prefixlen: 24,
    scope: 'global',
    dynamic: file.includes('dhcp'),
  }
  const links = running.split(' ').map((one, index) => {
    const [ifname, info_kind, master, link] = one.split(':').map((word) => word || undefined)
    return {
      ifname,
      master,
      link,
      address: `mac-${ifname}`,
      linkinfo: { info_kind },
      addr_info: index ? [] : [address],
    }
  })
  const settings = file.split('; ').map((line, index) => `setting /file ${index + 1} ${line}`)
  const output = [
    ...settings,
    `links ${JSON.stringify(links)}`,
    'connection 192.0.2.9 1 192.0.2.2 22',
    more,
  ]
  return judgeNetwork(output.join('\n'), '7.0')
    .map(({ is, clause }) => `${is}: ${clause}`)
    .join()
}

const BRIDGE = `auto vmbr0; iface vmbr0; ${IP}; bridge-ports`
const PLAIN = 'vmbr0:bridge eno1::vmbr0 eno2'
const BONDED = 'vmbr0:bridge bond0:bond:vmbr0 eno1::bond0'
const AWARE = `auto vmbr0.10; iface vmbr0.10; ${IP}; iface vmbr0; bridge-ports eno1; bridge-vlan-aware yes; bridge-vids`
const TAGGED = `vmbr0.10:vlan::vmbr0 ${PLAIN}`

const WORKING = [
  [`iface bond0; bond-slaves eno1 eno2; ${BRIDGE} bond0`, BONDED],
  [
    `auto eno1; iface eno1; bond-master bond0; iface bond0; bond-slaves none; ${BRIDGE} bond0`,
    BONDED,
  ],
  [`${AWARE} 2-4094`, TAGGED],
  [`${AWARE} 5,10,20`, TAGGED],
  [
    `${BRIDGE} eno1.5; auto vmbr1; iface vmbr1; bridge-ports eno1`,
    'vmbr0:bridge eno1.5:vlan:vmbr0:eno1 eno1::vmbr1',
  ],
  [`${BRIDGE} eno1; auto vnet; iface vnet; bridge-ports vmbr0.20`, PLAIN],
  ['auto vmbr0; iface vmbr0 inet dhcp; bridge-ports eno1', PLAIN],
  [
    `iface lan; ovs-bridge vmbr0; ${IP}; iface bond0; ovs-bonds eno1; auto vmbr0; iface vmbr0; ovs-ports bond0 lan`,
    'lan:openvswitch vmbr0:openvswitch eno1::ovs-system',
  ],
  [`auto eno1; iface eno1; ${IP}; ${BRIDGE} none`, 'eno1 vmbr0:bridge'],
]

test('each kind of network passes, and fails once its card is mistyped', () => {
  for (const [file, running] of WORKING) {
    assert.not.match(judge(file, running), /fault|gap/, file)
    assert.match(judge(file.replaceAll('eno1', 'eno9'), running), /fault: /, file)
  }
})

test('a bridge must carry the VLAN of the node', () => {
  assert.match(judge(`${AWARE} 20-30`, TAGGED), /^fault: vmbr0 will not carry VLAN 10/)
})

test('what may be meant, or cannot be known, is no fault', () => {
  assert.match(judge(`${BRIDGE} eno2`, PLAIN), /^hazard: .*eno2/)
  assert.match(judge(`${BRIDGE} eno9`, PLAIN, 'file /file\nbooted network'), /^hazard: /)
  assert.match(judge(`${BRIDGE} regex en.*`, PLAIN), /^gap: /)
  assert.match(judge('', PLAIN, 'foreign NetworkManager'), /^gap: /)
  assert.match(
    judge(`${BRIDGE.replace('.2/', '.3/')} eno1`, PLAIN, 'resolves 192.0.2.3'),
    /^hazard: /,
  )
})

test('a card that the file leaves to another program needs no "auto" line', () => {
  assert.match(judge(`iface wlp1s0 inet manual; ${IP}`, 'wlp1s0'), /^gap: [^:]*$/)
  assert.match(judge(`iface eno1 inet static; ${IP}`, 'eno1'), /^fault: no "auto"/)
  assert.match(
    judge(`iface vmbr0 inet manual; ${IP}; bridge-ports eno1`, PLAIN),
    /^fault: no "auto"/,
  )
})

test('a second bridge is fatal only if it takes the only card', () => {
  const second = 'auto vmbr1; iface vmbr1; bridge-ports'
  assert.match(judge(`${BRIDGE} eno1; ${second} eno1`, PLAIN), /^fault: vmbr1 claims eno1/)
  assert.match(judge(`${BRIDGE} eno1 eno2; ${second} eno2`, PLAIN), /^hazard: /)
  assert.is(judge(`${BRIDGE} eno1 # LAN; ${second} eno2 # WAN`, PLAIN), '')
})

test('ovs_ports alone takes no card from the node', () => {
  const file = `auto eno1; iface eno1; ${IP}; auto vmbr0; iface vmbr0; ovs-ports eno1`
  assert.is(judge(file, 'eno1 vmbr0:openvswitch'), '')
})

test('a pinned name counts from the next boot', () => {
  const pin = 'rename /pin.link 5 nic0 mac-eno1'
  assert.is(judge(`${BRIDGE} nic0`, PLAIN, pin), '')
  assert.match(judge(`${BRIDGE} eno1`, PLAIN, pin), /^fault: .*another name/)
})

test('only the card of the node needs a driver, and only in the next kernel', () => {
  assert.is(judge(`${BRIDGE} eno1`, PLAIN, 'no-driver eno2 7.0\nno-driver eno1 6.8'), '')
  assert.match(judge(`${BRIDGE} eno1`, PLAIN, 'no-driver eno1 7.0'), /^fault: kernel 7.0/)
})

test.run()
