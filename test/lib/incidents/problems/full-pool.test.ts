/** What the incident of a full ZFS pool lists, and what keeps an incident of its own. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { hardwareOf } from '../../../../lib/cluster/guest-inventory.ts'
import { GiB, MiB } from '../../../../lib/cluster/proxmox/guest-sizes.ts'
import { probed, problemsIn } from '../../../support/incidents.ts'
import { calmEvening } from '../../../support/snapshots.ts'

const [CONTAINER, VM] = [303, 103]
const withRoom = (free: number, total = 100 * GiB) => ({ used: total - free, total })

/** `mounts`: the free room of each file system in the container. */
const judge = ({ free = 0, disk = '', config = {}, mounts = {}, scene = {} }) => {
  const snapshot = calmEvening()
  const [node] = snapshot.nodes
  const use = withRoom(free)
  snapshot.nodes = [node]
  snapshot.storages = [
    { id: 'zfs', storage: 'zfs', plugin: 'zfspool', nodes: [node.name], use, content: [] },
  ].map((storage) => ({ ...storage, condition: 'available' }))
  snapshot.guests = snapshot.guests
    .filter(({ vmid }) => vmid === (disk ? VM : CONTAINER))
    .map((guest) => ({ ...guest, node: node.name, word: disk ? 'io-error' : 'running' }))
  const fileSystems = Object.entries(mounts).map(([mount, room]) => ({
    mount,
    bytes: withRoom(room, 50 * GiB),
  }))
  return problemsIn(snapshot, {
    probes: probed({
      zfsPools: [{ name: 'tank', health: 'ONLINE', space: use }],
      storageConfigs: [{ storage: 'zfs', dataset: 'tank/data', nodes: [] }],
    }),
    poolsOf: () => ['tank'],
    hardwareOf: () => (disk ? hardwareOf('qemu', { scsi0: disk }) : hardwareOf('lxc', config)),
    inside: () => ({ fileSystems }),
    ...scene,
  }).filter(({ kind }) => /^(?:pool\.|storage\.|guest\.(?:io-error|filesystem))/.test(kind))
}
const kinds = (given): string[] => judge(given).map(({ kind }) => kind)

const disk = 'zfs:vm-103-disk-0,size=8G'

test('a frozen VM is a victim of its pool, until there is room to resume it', () => {
  const [{ victims, evidence }, ...others] = judge({ disk })
  assert.equal([victims.length, others], [1, []])
  assert.ok(evidence.some(({ label }) => label === victims[0]))
  assert.ok(kinds({ disk, free: 300 * MiB }).includes('guest.io-error'))
  assert.ok(kinds({ disk: 'nas:103/disk.raw,size=8G' }).includes('guest.io-error'))
})

test('what is muted, or has a runbook of the owner, keeps its incident', () => {
  const isFrozen = ({ kind }) => kind === 'guest.io-error'
  for (const scene of [{ isMuted: isFrozen }, { hasOwnRunbook: isFrozen }])
    assert.ok(kinds({ disk, scene }).includes('guest.io-error'))
})

test('a volume or a folder of the pool is listed, wherever the pool is mounted', () => {
  for (const [mp0, room] of [
    ['zfs:subvol-303-disk-1,mp=/srv,size=80G', 0],
    ['/tank/media,mp=/srv', 900 * MiB],
    ['/mnt/media,mp=/srv', 0],
  ]) {
    const [{ evidence }, ...others] = judge({ config: { mp0 }, mounts: { '/srv': room } })
    assert.equal(others, [], mp0)
    assert.match(evidence.at(-1).value, '(/srv)')
  }
})

test('a full folder of another disk keeps its incident', () => {
  const config = { mp0: '/tank/media,mp=/srv', mp1: '/mnt/usb,mp=/usb' }
  const own = judge({ config, mounts: { '/srv': 0, '/usb': 900 * MiB } })
  assert.equal(own.map(({ detail }) => detail).sort(), ['/usb', 'tank'])
})

test.run()
