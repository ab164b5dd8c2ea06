/** Where Jarvis runs: found by the cards of this machine among those of guests and nodes. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { hours, systemClock } from '../../../lib/base/clock.ts'
import { createBus, type News } from '../../../lib/base/event-bus.ts'
import type { Events } from '../../../lib/base/events/types.ts'
import { silentLog } from '../../../lib/base/log.ts'
import { freshState } from '../../../lib/cluster/fresh-state.ts'
import { createInventory, hardwareOf } from '../../../lib/cluster/guest-inventory.ts'
import { createSelf, findOwnLocation } from '../../../lib/cluster/own-location.ts'
import { buildProtection, isRemovable } from '../../../lib/safety/dependencies.ts'
import { fakeClock } from '../../support/clock.ts'
import { openTestJarvis, type TestJarvis } from '../../support/test-jarvis.ts'
import { until } from '../../support/until.ts'

const self = suite<{ jarvis: TestJarvis }>('self')
self.before(async (t) => {
  t.jarvis = await openTestJarvis()
})
self.after((t) => t.jarvis.close())

type Cards = Parameters<typeof findOwnLocation>[0]
const card = (mac: string, address = '10.9.9.9', internal = false): Cards => ({
  eth0: [{ address, netmask: '', family: 'IPv4', mac, internal, cidr: null }],
})

self('cards and disks are read out of both kinds of configuration', () => {
  assert.equal(
    hardwareOf('lxc', {
      net0: 'name=eth0,bridge=vmbr0,hwaddr=BC:24:11:0A:0B:0C,ip=192.168.1.103/24,ip6=fd00::7/64',
      net1: 'name=eth1,bridge=vmbr1,hwaddr=BC:24:11:0A:0B:0D,ip=dhcp',
      rootfs: 'local-lvm:vm-103-disk-0,size=8G',
      mp0: 'tank:subvol-103,mp=/data',
      mp1: '/mnt/media,mp=/media',
      onboot: '1',
      features: 'keyctl=1,nesting=1',
    }),
    {
      macs: ['bc:24:11:0a:0b:0c', 'bc:24:11:0a:0b:0d'],
      addresses: ['192.168.1.103', 'fd00::7'],
      storages: ['local-lvm', 'tank'],
      startsAtBoot: true,
      startOrder: Number.MAX_SAFE_INTEGER,
      isOci: false,
      hasNesting: true,
      isWindows: false,
      uid: undefined,
      leftOut: ['mp0', 'mp1'],
      binds: [{ source: '/mnt/media', target: '/media', isReadOnly: false, hasOwnIds: false }],
      mountPoints: { mp0: '/data', mp1: '/media' },
      bridges: ['vmbr0', 'vmbr1'],
      bindMounts: ['/mnt/media'],
      disks: [{ disk: 'rootfs', storage: 'local-lvm', size: 8 * 2 ** 30, mount: undefined }],
    },
  )
  assert.equal(
    hardwareOf('qemu', {
      net0: 'virtio=BC:24:11:00:00:01,bridge=vmbr0',
      ipconfig0: 'ip=10.0.0.5/24,gw=10.0.0.1',
      scsi0: 'nvme1:vm-100-disk-0,size=64G',
      efidisk0: 'local-lvm:vm-100-disk-1,efitype=4m',
      ide2: 'local:iso/debian.iso,media=cdrom',
      sata0: 'none,media=cdrom',
      scsihw: 'virtio-scsi-single',
    }),
    {
      macs: ['bc:24:11:00:00:01'],
      addresses: ['10.0.0.5'],
      storages: ['local-lvm', 'nvme1'],
      leftOut: [],
      mountPoints: {},
      bridges: ['vmbr0'],
      bindMounts: [],
      binds: [],
      disks: [{ disk: 'scsi0', storage: 'nvme1', size: 64 * 2 ** 30, mount: undefined }],
      startsAtBoot: false,
      startOrder: Number.MAX_SAFE_INTEGER,
      isOci: false,
      hasNesting: false,
      isWindows: false,
      uid: undefined,
    },
  )
})

self('a MAC outranks an address; loopback, tunnels and link-local addresses tell nothing', () => {
  const guest = (mac: string, address: string) => ({
    macs: [mac],
    addresses: [address],
    storages: [],
    startsAtBoot: false,
  })
  const guests = new Map([
    [103, guest('bc:24:11:00:00:03', '10.0.0.3')],
    [105, guest('bc:24:11:00:00:05', '10.0.0.5')],
  ])
  const nodes = [{ name: 'pve', address: '10.0.0.2' }]
  const at = (cards: Cards) => findOwnLocation(cards, guests, nodes)?.key
  assert.is(at(card('BC:24:11:00:00:05', '10.0.0.3')), 'guest/105')
  assert.is(at(card('02:42:00:00:00:01', '10.0.0.3')), 'guest/103')
  assert.is(at(card('02:42:00:00:00:01', '10.0.0.2')), 'node/pve')
  assert.is(at(card('02:42:00:00:00:01', '172.17.0.2')), undefined)
  assert.is(at(card('bc:24:11:00:00:05', '127.0.0.1', true)), undefined)
  assert.is(findOwnLocation(card('00:00:00:00:00:00', 'fe80::1'), guests, nodes), undefined)
  const odd = new Map([[9, guest('00:00:00:00:00:00', 'fe80::1')]])
  assert.is(findOwnLocation(card('00:00:00:00:00:00', 'fe80::1'), odd, nodes), undefined)
})

/** An inventory of the lab's guests with a clock that the test moves. */
const take = ({ jarvis }: { jarvis: TestJarvis }, cards: Cards, told?: string) => {
  const news: News<Events>[] = []
  const bus = createBus<Events>(() => {})
  bus.onAny((n) => void news.push(n))
  const clock = fakeClock(systemClock.now())
  const asked: number[] = []
  const inventory = createInventory({
    clock,
    log: silentLog,
    bus,
    source: {
      config(ref) {
        asked.push(ref.vmid)
        return jarvis.proxmox.guests.config(ref)
      },
    },
    snapshot: () => jarvis.cluster.snapshot(),
  })
  const found = createSelf({
    interfaces: () => cards,
    inventory,
    nodes: () => jarvis.cluster.snapshot().nodes,
    told,
    bus,
  })
  const poll = () => bus.emit('cluster.polled', { version: 1 })
  return {
    inventory,
    found,
    clock,
    asked,
    poll,
    told: () => news.filter((n) => n.kind === 'safety.elsewhere'),
  }
}

const macOf = ({ jarvis }: { jarvis: TestJarvis }, vmid: number) =>
  String(jarvis.lab.world.guest(vmid)!.net.hwaddr).toLowerCase()

self('found by MAC in the lab, each guest is asked once an hour', async (t) => {
  const { inventory, found, clock, asked, poll } = take(t, card(macOf(t, 302)))
  poll()
  await until(() => inventory.isComplete())
  assert.equal(found.found(), { key: 'guest/302', by: 'MAC' })
  assert.is(asked.length, t.jarvis.cluster.snapshot().guests.length)
  poll()
  await clock.advance(hours(1) - 1000)
  poll()
  assert.is(asked.length, t.jarvis.cluster.snapshot().guests.length)
  await clock.advance(2000)
  poll()
  await until(() => asked.length === 2 * t.jarvis.cluster.snapshot().guests.length)
  inventory.close()
})

self(
  'where configuration and finding disagree both are protected, and it is said once',
  async (t) => {
    const { inventory, found, poll, told } = take(t, card(macOf(t, 303)), 'guest/103')
    poll()
    await until(() => inventory.isComplete())
    assert.equal(told(), [
      { kind: 'safety.elsewhere', payload: { told: 'guest/103', found: 'guest/303', by: 'MAC' } },
    ])
    const world = freshState(t.jarvis.cluster.snapshot(), inventory.of)
    const protection = buildProtection(world, { self: found.told(), found: found.found()!.key })!
    for (const id of ['103', '303']) {
      const protectedObject = protection.of({ kind: 'guest', id })!
      assert.ok(protectedObject.vital, id)
      assert.is(isRemovable(protectedObject), false)
    }
    const lies = protection.edges.filter((e) => e.from === 'guest/303' && e.what === 'has disks on')
    assert.ok(lies.length > 0)
    for (const { to } of lies)
      assert.match(
        protection.of({ kind: 'storage', id: to.slice('storage/'.length) })!.why.join(),
        'which has disks on',
      )
    inventory.close()
  },
)

self.run()
