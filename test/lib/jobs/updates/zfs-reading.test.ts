/** Readings of ZFS that are large, broken or impossible. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { deleteZfsSnapshots } from '../../../../lib/jobs/steps/destroy.ts'
import { readZfs } from '../../../../lib/jobs/steps/zfs.ts'
import { lossesOfVolumes, newerThan } from '../../../../lib/jobs/steps/zfs-losses.ts'

const test = suite('readings of ZFS')
const VOLUME = 'my tank/vm-101-disk-0'
const proxmox = { storages: async () => [{ storage: 'tank', dataset: 'my tank' }] }
const readWith = (result) =>
  readZfs({ proxmox, ssh: result && { exec: async () => result } }, 'pve', {
    scsi0: 'tank:base-100-disk-0/vm-101-disk-0,size=4G',
  })
const answer = (...lines) => ({
  code: 0,
  stdout: [`volume\t${VOLUME}\t-`, ...lines, '== end\n'].join('\n'),
})

test('ten thousand snapshots make a short card, and short commands', async () => {
  const lines = Array.from({ length: 10_000 }, (_, i) => `${VOLUME}@auto ${i}\t${i}\t${i}\t0\t`)
  const zfs = await readWith(answer(...lines))
  assert.match(lossesOfVolumes(zfs, [], 'UTC')[0], '(auto 0, auto 1, auto 2 and 9997 more)')
  const lists = []
  const exec = async (_, words) => {
    lists.push(words.at(-1))
    return { code: 0 }
  }
  await deleteZfsSnapshots({ exec }, 'pve', newerThan(zfs, 'auto 0'), () => {})
  assert.is(lists.flatMap((list) => list.split(',')).length, 9999)
  assert.ok(lists.every((list) => list.startsWith(`${VOLUME}@`) && list.length < 5000))
})

test('each volume is compared with its own snapshot, because they are not taken at once', () => {
  const volume = (dataset, snapshots) => ({
    dataset,
    snapshots: Object.entries(snapshots).map(([name, txg]) => ({ dataset, name, txg })),
  })
  const volumes = [volume('a', { update: 10, hourly: 20 }), volume('b', { hourly: 21, update: 30 })]
  assert.equal(newerThan({ volumes }, 'update'), [{ dataset: 'a', name: 'hourly', txg: 20 }])
})

test('what is cut off, slow, out of reach or of an unknown form is unseen, and the card says so', async () => {
  for (const result of [
    undefined,
    { timedOut: true },
    { code: 1, stdout: `volume\t${VOLUME}\t-\n` },
    answer(`${VOLUME}@first%last\t1\t1\t0\t`),
    answer('other/volume@name\t1\t1\t0\t'),
  ])
    assert.match(lossesOfVolumes(await readWith(result), [], 'UTC')[0], 'cannot be seen')
})

test('a pool that is suspended or missing is refused', async () => {
  const said = await readWith({ code: 69, stdout: '' }).catch(({ message }) => message)
  assert.is(said, 'The ZFS pool my tank on pve is suspended or missing.')
})

test.run()
