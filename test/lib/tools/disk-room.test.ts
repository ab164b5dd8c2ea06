/** The tools that enlarge a disk look at the room of its storage first. */

import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { GiB } from '../../../lib/cluster/proxmox/guest-sizes.ts'
import { callAllowed, findingsOf, person } from '../../support/actions.ts'
import { openTestJarvis, type TestJarvis } from '../../support/test-jarvis.ts'

const room = suite<{ jarvis: TestJarvis }>('room to enlarge a disk')
room.before.each(async (t) => {
  t.jarvis = await openTestJarvis({ ssh: true })
})
room.after.each(({ jarvis }) => jarvis.close())

const plan = async ({ tools }: TestJarvis, tool: string, args: unknown) => {
  const { plan, whyNot } = await tools.dryRun({ tool, args, caller: person })
  return { whyNot, checked: findingsOf(plan).replaceAll('\u2009', ' ') }
}
const growBoth = (jarvis: TestJarvis) =>
  Promise.all([
    plan(jarvis, 'guest_disk_grow', { vmid: 303 }),
    plan(jarvis, 'guest_configure', { vmid: 303, grow: { disk: 'rootfs', toGiB: 100 } }),
  ])
const setStorage = ({ proxmox }: TestJarvis, type: string, avail: number) => {
  const { storageStatus } = proxmox.nodes
  proxmox.nodes.storageStatus = async (...call) => ({
    ...(await storageStatus(...call)),
    type,
    avail,
  })
}

room(
  'the card shows the free room, and warns if a thin storage has too little',
  async ({ jarvis }) => {
    setStorage(jarvis, 'lvmthin', 500 * GiB)
    for (const { checked } of await growBoth(jarvis)) assert.match(checked, /has 500 GiB free$/)
    setStorage(jarvis, 'lvmthin', GiB)
    for (const { checked, whyNot } of await growBoth(jarvis)) {
      assert.match(checked, /CAREFUL: .* free, less than/)
      assert.is(whyNot, undefined)
    }
  },
)

room('a storage that cannot be read is named on the card', async ({ jarvis }) => {
  jarvis.proxmox.nodes.storageStatus = () => Promise.reject(new Error('no answer'))
  for (const { checked } of await growBoth(jarvis))
    assert.match(checked, /CAREFUL: .* cannot be read/)
})

room('a thick storage without room refuses', async ({ jarvis }) => {
  setStorage(jarvis, 'lvm', GiB)
  for (const { whyNot } of await growBoth(jarvis)) assert.match(whyNot ?? '', 'free, less than')
})

room('ZFS reserves the disk of a VM unless it is sparse', async ({ jarvis }) => {
  const grow = () =>
    plan(jarvis, 'guest_configure', { vmid: 100, grow: { disk: 'scsi0', toGiB: 900 } })
  assert.is((await grow()).whyNot, undefined)
  jarvis.lab.world.storage('nvme1')!.options.sparse = 0
  assert.match((await grow()).whyNot ?? '', 'free, less than')
})

room('a container whose ZFS pool is the limit is refused', async ({ jarvis }) => {
  const { guests } = jarvis.proxmox
  const { status } = guests
  setStorage(jarvis, 'zfspool', GiB)
  guests.status = async (...call) => ({ ...(await status(...call)), maxdisk: 2 * GiB })
  for (const { whyNot } of await growBoth(jarvis)) assert.match(whyNot ?? '', 'pool is the limit')
  guests.status = status
  setStorage(jarvis, 'zfspool', 200_000)
  for (const { whyNot } of await growBoth(jarvis)) assert.match(whyNot ?? '', 'pool is the limit')
})

room(
  'a mount point is enlarged by its path, and a folder of the node is not',
  async ({ jarvis }) => {
    const guest = jarvis.lab.world.guest(303)!
    const { size } = guest.disk
    guest.own = { mp0: '/tank/share,mp=/share', mp1: 'nvme1:subvol-303-disk-1,mp=/srv,size=4G' }
    const done = await callAllowed(jarvis, 'guest_disk_grow', { vmid: 303, mount: '/srv' })
    assert.is(done.state, 'done', done.text)
    assert.match(String(guest.own.mp1), 'size=6G')
    assert.is(guest.disk.size, size)
    const { whyNot } = await plan(jarvis, 'guest_disk_grow', { vmid: 303, mount: '/share' })
    assert.match(whyNot ?? '', 'has no volume at /share')
  },
)

room.run()
