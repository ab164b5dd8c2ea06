/** The commands of `ceph` that Jarvis runs. Exit codes as in test/recordings/ceph/. */
import { canStop, cephOn, osdsOf } from '../world/ceph.ts'
import { type Answer, failure, type Place } from '../world/place.ts'
import type { World } from '../world/world.ts'

export const cephCommand = (args: string[], { node }: Place, world: World): Answer => {
  const [service = '', verb, ...rest] = args
  const ceph = cephOn(world, node.name)
  if (!ceph) return failure('Error initializing cluster client', 1)
  if (!ceph.answers) return { code: 124 }
  if (verb === 'ok-to-stop')
    return canStop(ceph, service, rest) ? { out: '' } : failure('Error EBUSY', 16)
  if (verb === 'info') {
    const osds = osdsOf(world, ceph).map(({ id, isUp }) => ({
      osd: Number(id),
      up: Number(isUp),
      state: ceph.noout.has(id) ? ['exists', 'noout'] : ['exists'],
    }))
    return { out: JSON.stringify(osds) }
  }
  if (verb !== 'set-group' && verb !== 'unset-group') return failure('Error EINVAL', 22)
  for (const id of rest.slice(1))
    if (verb === 'set-group') ceph.noout.add(id)
    else ceph.noout.delete(id)
  return { out: '' }
}
