/** The scripts with which Jarvis reads and deletes ZFS snapshots. */
import { type Answer, failure, lines, type Place } from '../world/place.ts'
import { poolFaultsOf } from '../world/pool-faults.ts'
import type { World } from '../world/world.ts'
import { dropForeign, snapshotsOn, whyNotDestroyed, zfsOf } from '../world/zfs.ts'
import { zfsVolumesOf } from '../world/zfs-volumes.ts'

/** The exit code of the script. */
const POOL_DOWN = 69

const volumeAt = (dataset: string, { node }: Place, world: World) =>
  world
    .guestsOn(node.name)
    .flatMap((guest) => zfsVolumesOf(world, guest).map((volume) => ({ guest, ...volume })))
    .find((volume) => volume.dataset === dataset)

const read = (datasets: string[], place: Place, world: World): Answer => {
  const faults = poolFaultsOf(place.node)
  if (faults.has('suspended') || faults.has('missing')) return { out: '', code: POOL_DOWN }
  const rows: string[] = []
  for (const dataset of datasets) {
    const { guest, volid = '' } = volumeAt(dataset, place, world) ?? {}
    if (!guest) continue
    const { held, cloned, properties } = zfsOf(guest)
    rows.push(`volume\t${dataset}\t-`)
    for (const [txg, { name, at }] of snapshotsOn(guest, volid).entries()) {
      const clone = cloned.has(name) ? `${dataset}-clone` : ''
      const figures = [txg, Math.floor(at / 1000), Number(held.has(name)), clone]
      rows.push([`${dataset}@${name}`, ...figures].join('\t'))
    }
    rows.push(...(guest.kind === 'lxc' ? ['refquota', 'xattr', 'acltype'] : ['volsize']))
    rows.push(...(properties[volid] ?? []))
  }
  return lines(...rows, '== end')
}

const destroy = ([list = '']: string[], place: Place, world: World): Answer => {
  const [dataset = '', given = ''] = list.split('@')
  const { guest, volid = '' } = volumeAt(dataset, place, world) ?? {}
  const names = given.split(',')
  if (!guest || !snapshotsOn(guest, volid).some(({ name }) => names.includes(name)))
    return failure('could not find any snapshots to destroy; check snapshot names.')
  const refusal = names.map((name) => whyNotDestroyed(guest, dataset, name)).find(Boolean)
  if (refusal) return failure(refusal)
  dropForeign(world, guest, volid, (name) => names.includes(name))
  guest.snapshots = guest.snapshots.filter(({ name }) => !names.includes(name))
  return { out: '' }
}

export const zfsScripts = { 'zfs-read': read, 'zfs-destroy': destroy }
