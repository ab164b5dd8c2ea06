/** `/cluster/backup`: the nightly job, and the guests that it does not cover. */

import { storageOn } from '../../../world/volumes.ts'
import type { World } from '../../../world/world.ts'
import { items, oneOf, text, vmid } from '../../parameters.ts'
import { forbidden, wrongParameters } from '../../response.ts'
import { type Call, type Kit, type Route, remote, route } from '../../routing.ts'

const audit = ['/', ['Sys.Audit']] as const

export const backupJobRoutes = ({ world, access }: Kit): Route[] => {
  const notBackedUp = () => {
    const covered = new Set(backupJobs(world).flatMap((job) => items(job.vmid).map(Number)))
    return world.guests
      .filter((g) => !covered.has(g.vmid))
      .map((g) => ({ vmid: g.vmid, type: g.kind, name: g.name }))
  }
  const job = ({ values }: Call) => {
    const found = backupJobs(world).find((j) => j.id === values.id)
    if (!found) throw wrongParameters({ id: `No such job '${values.id}'` })
    return found
  }

  return [
    route('GET', '/cluster/backup', audit, () => backupJobs(world)),
    route('GET', '/cluster/backup/{id}', audit, job),
    route(
      'PUT',
      '/cluster/backup/{id}',
      ['/', ['Sys.Modify']],
      (call) => {
        const path = `/storage/${job(call).storage}`
        if (!access.can(call.caller, path, ['Datastore.Allocate']))
          throw forbidden(path, ['Datastore.Allocate'])
        world.nightly.splice(0, world.nightly.length, ...items(call.values.vmid).map(Number))
        return null
      },
      { privileged: true, rules: { vmid: text() } },
    ),
    remote(
      'storage/{storage}/prunebackups',
      ['/storage/{storage}', ['Datastore.Audit', 'Datastore.AllocateSpace'], 'any'],
      (call) => pruneMarks(world, call),
      {
        privileged: true,
        rules: { vmid, type: oneOf('qemu', 'lxc'), 'prune-backups': text() },
      },
    ),
    route('GET', '/cluster/backup-info/not-backed-up', audit, notBackedUp, { privileged: true }),
  ]
}

/** The lab has one backup a day, and counts every `keep-` option as `keep-last`. */
const pruneMarks = (world: World, { values, node }: Call) => {
  const { volumes, options } = storageOn(world, values.storage!, node)
  const rule = values['prune-backups'] ?? String(options['prune-backups'] ?? 'keep-all=1')
  const most = items(rule).reduce((sum, part) => sum + Number(part.split('=')[1]), 0)
  const own = volumes
    .filter((one) => one.content === 'backup' && String(one.vmid) === values.vmid)
    .sort((a, b) => b.at - a.at)
  const going = rule.includes('keep-all=1') ? [] : own.filter((one) => !one.protected).slice(most)
  return own.map((one) => ({
    ...{ volid: one.volid, vmid: one.vmid, type: one.subtype, ctime: Math.floor(one.at / 1000) },
    mark: one.protected ? 'protected' : going.includes(one) ? 'remove' : 'keep',
  }))
}

/** The nightly job; homeassistant (303) is missing in it on purpose. */
const backupJobs = ({ now, nightly }: World) => {
  const day = 86_400_000
  const at = now()
  const tonight = at - (at % day) + 2 * 3_600_000
  return [
    {
      id: 'backup-nightly',
      type: 'vzdump',
      enabled: 1,
      schedule: '02:00',
      'next-run': Math.floor((tonight > at ? tonight : tonight + day) / 1000),
      storage: 'cluster-backup',
      vmid: nightly.join(','),
      mode: 'snapshot',
      compress: 'zstd',
      'notes-template': '{{guestname}}',
      'prune-backups': { 'keep-daily': '7', 'keep-weekly': '4' },
    },
  ]
}
