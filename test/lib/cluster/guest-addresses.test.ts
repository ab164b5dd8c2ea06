import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { minutes } from '../../../lib/base/clock.ts'
import { createGuestAddresses } from '../../../lib/cluster/guest-addresses.ts'
import { hardwareOf } from '../../../lib/cluster/guest-inventory.ts'
import type { GuestState } from '../../../lib/cluster/state/types.ts'

const dhcp = suite('address of a guest with DHCP')
const mac = 'BC:24:11:00:00:01'

const open = async () => {
  const guest = { vmid: 303, condition: 'running', uptime: 9000 } as GuestState
  const world = { now: 0, lease: '192.168.1.9/24' }
  let polled = () => {}
  const addresses = createGuestAddresses({
    clock: { now: () => world.now },
    log: { debug() {} },
    bus: {
      on(_, listener) {
        polled = listener as () => void
        return () => {}
      },
    },
    inventory: { of: () => hardwareOf('lxc', { net0: `hwaddr=${mac},ip=dhcp` }) },
    snapshot: () => ({ guests: [guest] }),
    source: {
      async interfaces() {
        if (!world.lease) throw new Error('QEMU guest agent is not running')
        return [
          { name: 'docker0', mac: '02:42:00:00:00:01', addresses: ['172.17.0.1/16'] },
          { name: 'eth0', mac, addresses: ['<b>', 'fe80::1/64', world.lease] },
        ]
      },
    },
  })
  const after = async (passed: number) => {
    world.now += minutes(passed)
    polled()
    await addresses.watch()
    return addresses.of(303)
  }
  assert.is(await after(0), '192.168.1.9')
  return { guest, world, after }
}

dhcp('is that of its own card, and is read again after half an hour', async () => {
  const { world, after } = await open()
  world.lease = 'fd00::9/64'
  assert.is(await after(29), '192.168.1.9')
  assert.is(await after(2), 'fd00::9')
})

dhcp('is forgotten when the guest stops', async () => {
  const { guest, after } = await open()
  Object.assign(guest, { condition: 'stopped' })
  assert.is(await after(0), undefined)
})

dhcp('is forgotten when the guest no longer answers', async () => {
  const { world, after } = await open()
  world.lease = ''
  assert.is(await after(31), undefined)
})

dhcp.run()
