/** `/cluster/backup`: the nightly job, and the guests that it does not cover. */

import { groupOf, prunedBy, ruleOf } from '../../../world/retention.ts'
import type { Guest } from '../../../world/types.ts'
import { storageOn } from '../../../world/volumes.ts'
import type { World } from '../../../world/world.ts'
import { items, oneOf, text, vmid } from '../../parameters.ts'
import { forbidden, wrongParameters } from '../../response.ts'
import { type Call, type Kit, type Route, remote, route } from '../../routing.ts'

const audit = ['/', ['Sys.Audit']] as const

export const backupJobRoutes = ({ world, access }: Kit): Route[] => {
  const notBackedUp = () => {
    const { node, pool } = world.nightlySettings
    const isCovered = (g: Guest): boolean =>
      (node ?? g.node) === g.node && (pool ? g.pool === pool : world.nightly.includes(g.vmid))
    return world.guests
      .filter((g) => !isCovered(g))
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

const pruneMarks = (world: World, { values, node }: Call) => {
  const storage = storageOn(world, values.storage!, node)
  const rule = values['prune-backups'] ?? ruleOf(storage)
  const kinds = (['lxc', 'qemu'] as const).filter((kind) => (values.type ?? kind) === kind)
  const groups = kinds.map((kind) => groupOf(storage, node, kind, Number(values.vmid)))
  const own = groups.flat()
  const going = groups.flatMap((group) => prunedBy(rule, group))
  return own.map((one) => ({
    volid: one.volid,
    vmid: one.vmid,
    type: one.subtype,
    ctime: Math.floor(one.at / 1000),
    mark: one.protected ? 'protected' : going.includes(one) ? 'remove' : 'keep',
  }))
}

/** The nightly job; homeassistant (303) is missing in it on purpose. */
const backupJobs = ({ now, nightly, nightlySettings }: World) => {
  const day = 86_400_000
  const at = now()
  const tonight = at - (at % day) + 2 * 3_600_000
  return [
    {
      id: 'backup-nightly',
      type: 'vzdump',
      enabled: 1,
      schedule: '02:00',
      // The lab computes no other schedule.
      'next-run': nightlySettings.schedule
        ? undefined
        : Math.floor((tonight > at ? tonight : tonight + day) / 1000),
      storage: 'cluster-backup',
      vmid: nightlySettings.pool ? undefined : nightly.join(','),
      mode: 'snapshot',
      compress: 'zstd',
      'notes-template': '{{guestname}}',
      'prune-backups': { 'keep-daily': '7', 'keep-weekly': '4' },
      ...nightlySettings,
    },
  ]
}
